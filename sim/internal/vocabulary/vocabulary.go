// Package vocabulary says how things are called when people are told of a run: terms, entries,
// servers, requests and messages. A protocol other than Raft can bring its own words for some of
// them: see [guest.Words].
//
//	display.go  the display text for the strings that records store
//	raft.go     the words of Raft
//	things.go   what the records name: servers, requests, messages
package vocabulary

import (
	"fmt"
	"maps"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/stored"
	"raftkv/sim/record"
)

// Vocabulary is the words of a protocol. Sentences are written once, for all protocols, with these
// words in them.
type Vocabulary struct {
	guest.Words
	StepsDown string // why a leader does so in its own term, as far as that is known
	// Origin says when things happened, and what servers are called: see [Vocabulary.From].
	Origin *record.Origin `json:",omitempty"`
}

// Of returns the words of a protocol. Those that it does not have are Raft's, and so are all words
// of a protocol that this program does not know: it may be named in a file.
func Of(protocol string) *Vocabulary {
	p, _ := guest.Named(protocol)
	v := &Vocabulary{Words: orOfRaft(p.Words), StepsDown: "it has lost contact with a majority"}
	if p.Threads { // one of them may have heard of a higher term, or decided it long ago
		v.StepsDown = "the implementation gives no reason"
	}
	return v
}

// From returns the same words with the names of real servers, if records come from any.
func (v *Vocabulary) From(origin *record.Origin) *Vocabulary {
	if origin == nil {
		return v
	}
	named := *v
	named.Origin, named.Names = origin, maps.Clone(v.Names)
	if named.Names == nil {
		named.Names = make(map[string]string)
	}
	for i, name := range origin.Names {
		named.Names[raft.ServerID(i+1).String()] = name
	}
	return &named
}

// Own returns the protocol's own name for what has one in records; of a server, people's.
func (v *Vocabulary) Own(name string) string {
	if own, other := v.Names[name]; other {
		return own
	}
	return name
}

// Refusal returns the display text for the stored Text of a rejection, in the protocol's own
// wording if it has one. An unknown string is returned unchanged.
func (v *Vocabulary) Refusal(text string) string {
	for refusal := raft.NotLeader; refusal <= raft.NoMembership; refusal++ {
		if own := v.Refusals[refusal]; own != "" && stored.Refusal(refusal) == text {
			return own
		}
	}
	return Reason(text)
}

// PreVote returns the name of one round of PreVote, such as "pre-vote".
func (v *Vocabulary) PreVote() string { return "pre-" + v.Vote }

// Next returns the term in which a server would stand after this one.
func (v *Vocabulary) Next(term raft.Term) string {
	if v.HigherTerm != "" {
		return v.HigherTerm
	}
	return v.Say("%v", term+1)
}

// Entries is entries in a row, from the first to the last.
type Entries interface {
	Ends() (first, last raft.Index)
}

// Say is fmt.Sprintf, but for the verb %v, which names things as the protocol does: "term 3" for a
// [raft.Term], "entry 7" for an Index, "entry 7 of term 3" for a LogState, "entries 7-9" for
// [Entries]. Roles, messages and configurations have their names in the protocol too, and real
// servers those that people gave them.
func (v *Vocabulary) Say(format string, about ...any) string {
	for i := range about {
		switch a := about[i].(type) {
		case raft.Term:
			about[i] = numbered{v.Term, uint64(a)}
			if v.Origin != nil && a == 0 { // no line has it
				about[i] = v.Term + " ?"
			}
		case raft.Index:
			about[i] = numbered{v.Entry, uint64(a)}
		case raft.LogState:
			about[i] = v.Say(v.EntryOf, a.Index, a.Term)
		case Entries:
			about[i] = v.entries(a.Ends())
		case raft.MessageType:
			about[i] = v.Own(a.String())
		case raft.ServerID:
			about[i] = v.Own(a.String())
		case raft.ServerSet:
			about[i] = v.servers(a)
		case raft.Role:
			about[i] = v.Own(a.String())
		case raft.Membership:
			about[i] = membership(a, v.Voter)
		}
	}
	return fmt.Sprintf(format, about...)
}

// numbered is a thing that has a number.
type numbered struct {
	name   string
	number uint64
}

// Format writes the name only for the verb %v.
func (n numbered) Format(f fmt.State, verb rune) {
	if verb == 'v' {
		fmt.Fprint(f, n.name, " ")
	}
	fmt.Fprint(f, n.number)
}

func (v *Vocabulary) entries(first, last raft.Index) string {
	if first == last {
		return v.Say("%v", first)
	}
	return fmt.Sprintf("%s %d-%d", v.Entries, first, last)
}
