package trace

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"strings"

	"raftkv/sim/internal/text"
	"raftkv/sim/record"
)

type content interface {
	// list names the fields of the line, in their order. It is the one place that knows them, for
	// the code that writes, reads or explains a line.
	list(l *line)
}

// line is a line in the making or, if it binds, the fields that one can have.
type line struct {
	text    []byte
	mistake string

	binds  bool
	fields []Field
}

// Field is a field of a line. It shares its value with what the line is made of.
type Field struct {
	Name  string
	has   bool // something, when the field was bound
	value value
}

// fieldsOf returns the fields that a line of some content can have.
func fieldsOf(of content) []Field {
	l := line{binds: true}
	of.list(&l)
	return l.fields
}

// field adds a field to the line, if the field has something.
func (l *line) field(name string, has bool, v value) {
	if has || l.binds {
		l.add(Field{name, has, v})
	}
}

// name is field for a value of an enumeration.
func (l *line) name(field string, has bool, v *uint8, of enumeration) {
	if l.binds {
		l.add(Field{field, has, &name{v, of}})
	} else if has {
		text, ok := of.appendJSON(l.key(field), *v)
		if !ok {
			l.refuse(text)
		}
		l.text = text
	}
}

func (l *line) add(f Field) {
	if l.binds {
		l.fields = append(l.fields, f)
		return
	}
	text, ok := f.value.appendJSON(l.key(f.Name))
	if !ok {
		l.refuse(text)
	}
	l.text = text
}

func (l *line) key(name string) []byte {
	return append(append(append(l.text, `,"`...), name...), `":`...)
}

func (l *line) refuse(text []byte) {
	if l.mistake == "" {
		l.mistake = fmt.Sprintf("invalid field %s", text[len(l.text)+1:])
	}
}

// recordLine is a line for a record.
type recordLine record.Record

func (r *recordLine) list(l *line) {
	// the number of the step of the event loop, from 1; several records may share it
	l.field("event", true, (*number)(&r.Event))
	l.field("at_ns", true, (*integer)(&r.At))      // the moment, in virtual time since the start
	l.name("kind", true, (*uint8)(&r.Kind), kinds) // what happened, one of the words below
	// where it happened, as "n1"; of a message, the sender
	l.name("server", r.Server != 0, (*uint8)(&r.Server), identities)
	// the other server: the addressee, the leader, or the candidate that gets the vote
	l.name("peer", r.Peer != 0, (*uint8)(&r.Peer), identities)
	// the server's current term; of a message, the term it carries: of a PreVote and what grants
	// it, the next one
	l.field("term", r.Term != 0, (*number)(&r.Term))
	// its type, as Figure 2 of the Raft paper or the thesis names it: "RequestVote",
	// "RequestVoteResponse", "AppendEntries", "AppendEntriesResponse", "PreVote",
	// "PreVoteResponse", "TimeoutNow", "InstallSnapshot", "InstallSnapshotResponse"
	l.name("message", r.Message != 0, (*uint8)(&r.Message), messages)
	// of the log entry concerned, from 1; of a request, the entry that opened its session; of an
	// answer to one that needed no entry, the last that its store had applied
	l.field("index", r.Index != 0, (*number)(&r.Index))
	// the term of that entry; none where a request needed no entry
	l.field("entry_term", r.EntryTerm != 0, (*number)(&r.EntryTerm))
	l.name("entry", r.Entry != 0, (*uint8)(&r.Entry), entries) // "noop", "command", "configuration"
	// how many entries a message or a write has, or how many bytes of a snapshot; at the end, how
	// many requests are open; of a request that a server took or refused, which copy of the
	// attempt, 0 for the original; of one that returned, how many deliveries of it may still arrive
	l.field("count", r.Count != 0, (*count)(&r.Count))
	l.field("commit", r.Commit != 0, (*number)(&r.Commit)) // the leaderCommit of a message
	// true: the vote is granted, the entries are accepted; a snapshot is complete, or the log keeps
	// the entries after it; a request in a session is carried out, and not answered a second time
	// or refused; a fault finds a server to strike; a leader is about to hand over, or to change
	// the configuration; the servers that do not heal are cut off
	l.field("success", r.Success, (*boolean)(&r.Success))
	l.field("client", r.Client != 0, (*count)(&r.Client)) // the number of the client, from 1
	// the number of the client's request, from 1; to open a session is one too
	l.field("operation", r.Operation != 0, (*count)(&r.Operation))
	// "ok", "key exists", "key missing", "refused" or "unknown"; for its session it can be refused
	// as of "no such session" or as "superseded"
	l.name("outcome", r.Outcome != 0, (*uint8)(&r.Outcome), outcomes)
	l.name("ending", r.Ending != 0, (*uint8)(&r.Ending), endings) // why the run ended, in words
	// what is asked: "put", "get", "delete", "write" or "open session"
	l.name("action", r.Action != 0, (*uint8)(&r.Action), actions)
	// what a fault does, as scenarios write it: "crash"
	l.name("verb", r.Verb != 0, (*uint8)(&r.Verb), verbs)
	l.field("key", r.Key != "", (*words)(&r.Key)) // the key asked for
	// to be put, or read; of one of more than 65536 bytes its beginning, and then how many bytes it
	// has and their digest, as in "c1-1... (4194304 bytes, 0123456789abcdef)"
	l.field("value", r.Value != "", (*words)(&r.Value))
	// of a write, a message on its link, a fault, a timer, a request in its session, an attempt, a
	// read of the server's life or the reason of a refusal, depending on the kind
	l.field("number", r.Number != 0, (*number)(&r.Number))
	// of a command, 64 bits in 16 hexadecimal digits
	l.field("digest", r.Digest != 0, (*digest)(&r.Digest))
	// the digest of a server's store after it applied an entry, or of that in a snapshot, in 16
	// hexadecimal digits
	l.field("state", r.State != 0, (*digest)(&r.State))
	l.field("text", r.Text != "", (*words)(&r.Text)) // for people: a fault or a reason
	// the names of the servers that heal, that a fault strikes, or to which links are blocked from
	// now on (and to no others), as "n1 n2 n3"
	l.field("servers", r.Servers != 0, (*servers)(&r.Servers))
	// how long the healed cluster has to settle; how long a fault lasts, if nothing ends it before;
	// none if it has no time of its own
	l.field("bound_ns", r.Bound != 0, (*integer)(&r.Bound))
	// the servers that vote, as "n1 n2 n3", in the configuration of an entry or a snapshot, or in
	// one that is asked for
	l.field("voters", r.Membership.Voters != 0, (*servers)(&r.Membership.Voters))
	// of a joint configuration, the servers that vote in the one before it
	l.field("outgoing", r.Membership.Outgoing != 0, (*servers)(&r.Membership.Outgoing))
	// the servers that get the log, and do not vote
	l.field("learners", r.Membership.Learners != 0, (*servers)(&r.Membership.Learners))
}

// mark is a line that is no record. It stands for records that are left out, or ends the file.
type mark struct {
	skipped uint64
	before  Hash // the running hash before them
	end     bool
	records uint64
	hash    Hash // the running hash here
}

func (m *mark) list(l *line) {
	// how many records are left out here
	l.field("skipped", m.skipped != 0, (*number)(&m.skipped))
	// the running hash before them, 16 hexadecimal digits
	l.field("before", m.skipped != 0, (*digest)(&m.before))
	// true: this is the last line, and nothing is missing
	l.field("end", m.end, (*boolean)(&m.end))
	// how many records the run has, those left out among them
	l.field("records", m.end, (*number)(&m.records))
	// the running hash after them; in the last line the hash of all records, which names the run
	l.field("hash", true, (*digest)(&m.hash))
}

// Fields returns the fields of a record, in the order of the files.
func Fields(r *record.Record) []Field { return fieldsOf((*recordLine)(r)) }

// String returns the value in words, "" where it is left out.
func (f Field) String() string {
	if !f.has {
		return ""
	}
	if v, ok := f.value.(*words); ok {
		return string(*v)
	}
	json, _ := f.value.appendJSON(nil)
	if f.Name == "client" {
		return "c" + string(json)
	}
	return strings.Trim(string(json), `"`)
}

// parseLine reads a JSON object into its fields, or returns the mistake in it, as a sentence.
func parseLine(line []byte, fields []Field) (mistake string) {
	if mistake := noObject(line); mistake != "" {
		return mistake
	}
	next := 0 // most lines have their fields in order
	for name, value := range members(line) {
		at := find(fields, name, next)
		if at < 0 {
			var names []string
			for _, f := range fields {
				names = append(names, f.Name)
			}
			return fmt.Sprintf("unknown field %s%s", quoted(name), text.DidYouMean(name, names))
		}
		if mistake := fields[at].parse(value); mistake != "" {
			return mistake
		}
		next = at + 1
	}
	return ""
}

// find returns the place of the field with a name, or -1. It begins at next.
func find(fields []Field, name string, next int) int {
	for i := range fields {
		if at := (next + i) % len(fields); fields[at].Name == name {
			return at
		}
	}
	return -1
}

func (f *Field) parse(value []byte) (mistake string) {
	if string(value) == "null" {
		return ""
	}
	if mistake = f.value.parse(value); mistake != "" {
		mistake = f.Name + " " + mistake
	}
	return mistake
}

// noObject returns a sentence if a line is not one JSON object.
func noObject(line []byte) (mistake string) {
	line = bytes.TrimSpace(line)
	if !json.Valid(line) {
		err := json.Unmarshal(line, new(any))
		return "invalid JSON: " + text.Clipped(err.Error(), 2*quoteMax)
	}
	if line[0] != '{' {
		return "found " + typeOf(line) + ", want a JSON object"
	}
	return ""
}

// members returns the names and values of a valid JSON object. The standard library would make a
// map of each line, and take more than twice as long for a trace.
func members(object []byte) iter.Seq2[string, []byte] {
	return func(yield func(name string, value []byte) bool) {
		const between = "{:, \t\r\n"
		for rest := bytes.TrimLeft(object, between); rest[0] != '}'; {
			name := rest[:valueEnd(rest)]
			rest = bytes.TrimLeft(rest[len(name):], between[1:])
			value := rest[:valueEnd(rest)]
			rest = bytes.TrimLeft(rest[len(value):], between[1:])
			if !yield(string(name[1:len(name)-1]), value) {
				return
			}
		}
	}
}

// valueEnd returns the end of the value with which valid JSON begins.
func valueEnd(json []byte) int {
	depth, quoted := 0, false
	for i := 0; ; i++ {
		switch c := json[i]; {
		case quoted && c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '{' || c == '[':
			depth++
		case depth == 0 && strings.IndexByte(",} \t\r\n", c) >= 0:
			return i // after a number, true, false or null
		case c == '}' || c == ']':
			depth--
		}
		if depth == 0 && !quoted && strings.IndexByte(`"}]`, json[i]) >= 0 {
			return i + 1
		}
	}
}
