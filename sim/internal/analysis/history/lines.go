package history

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/encoding/edn"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// object is a JSON object of a file. The first mistake in it is kept, and those who ask for fields
// need not look for it before the end.
type object struct {
	edn.Value
	mistake error
}

func (o *object) wrong(format string, args ...any) {
	if o.mistake == nil {
		o.mistake = fmt.Errorf("line %d: "+format, append([]any{o.Line}, args...)...)
	}
}

// has reports whether the object has a field, with something in it.
func (o *object) has(name string) bool { return !isNil(o.Get(name)) }

// isNull reports whether the object has a field, with nothing in it.
func (o *object) isNull(name string) bool { return o.Get(name) != nil && !o.has(name) }

// value returns a field for a key or a value, which can be strings, numbers or booleans; nil for a
// field that is not there.
func (o *object) value(name string) *edn.Value {
	v := o.Get(name)
	if isNil(v) {
		return nil
	}
	if v.Kind != edn.String && v.Kind != edn.Word {
		o.wrong("%s must be a string, number, or boolean", name)
	}
	return v
}

// text returns the text of a field, "" if it is not there.
func (o *object) text(name string) string { return plain(o.value(name)) }

// number returns a field that is a whole number, 0 if it is not there.
func (o *object) number(name string) int64 {
	if !o.has(name) {
		return 0
	}
	n, err := strconv.ParseInt(o.text(name), 10, 64)
	if err != nil || n < 0 {
		o.wrong("invalid %s = %s; want a non-negative integer", name,
			text.Clipped(o.text(name), quoteMax))
	}
	return n
}

// quoteMax is how many bytes of a file a sentence quotes.
const quoteMax = 60

// oneOf returns which of some values the text of a field names; 0 if it is not there.
func oneOf[E interface {
	~uint8
	fmt.Stringer
}](o *object, name string, values []E) E {
	word := o.text(name)
	if word == "" {
		return 0
	}
	var names []string
	for _, e := range values {
		if e.String() == word {
			return e
		}
		names = append(names, e.String())
	}
	o.wrong("invalid %s = %q%s; want %s",
		name, text.Clipped(word, quoteMax), text.DidYouMean(word, names), text.Either(names))
	return 0
}

// objectsIn returns the JSON objects of a text: they stand one after the other, or in an array. An
// error is the last that comes.
func objectsIn(content string) iter.Seq2[edn.Value, error] {
	return func(yield func(edn.Value, error) bool) {
		d := json.NewDecoder(strings.NewReader(content))
		isArray := strings.HasPrefix(strings.TrimLeft(content, " \t\r\n"), "[")
		if isArray {
			d.Token()
		}
		line, counted := 1, 0 // the line at an offset of the text
		for d.More() {
			rest := content[d.InputOffset():]
			begins := len(content) - len(strings.TrimLeft(rest, " \t\r\n,"))
			line += strings.Count(content[counted:begins], "\n")
			counted = begins
			if v, err := nextObject(d, line); !yield(v, err) || err != nil {
				return
			}
		}
		if end, err := d.Token(); isArray && (err != nil || end != json.Delim(']')) {
			yield(edn.Value{}, fmt.Errorf("line %d: the array is not closed after this object",
				line))
		}
	}
}

func nextObject(d *json.Decoder, line int) (v edn.Value, err error) {
	var raw json.RawMessage
	if err := d.Decode(&raw); errors.Is(err, io.ErrUnexpectedEOF) {
		return v, fmt.Errorf("line %d: unexpected end of file in a JSON object", line)
	} else if err != nil {
		return v, fmt.Errorf("line %d: invalid JSON object: %s", line,
			text.Clipped(err.Error(), 2*quoteMax))
	}
	if v, err = edn.JSON(string(raw), line); err == nil && v.Kind != edn.Map {
		err = fmt.Errorf("line %d: not a JSON object", line)
	}
	return v, err
}

// What a request can ask for, and how it can end.
var (
	actions = []record.Action{
		record.Put, record.Get, record.Delete, record.Write, record.Clear, record.CompareAndSet,
		record.Acquire, record.Release,
	}
	outcomes = []record.Outcome{
		record.OK, record.KeyExists, record.KeyMissing, record.Differs, record.Rejected,
		record.Unknown, record.NoSession, record.Superseded,
	}
)

// readLines reads requests in JSON. The simulator writes a header before them, and numbers of
// records, which order them; others need neither.
func (h *History) readLines(values iter.Seq2[edn.Value, error]) error {
	var header *object
	numbered, timed := true, true // all of them
	for v, err := range values {
		o := &object{Value: v}
		switch {
		case err != nil:
			return err
		case header == nil && len(h.Requests) == 0 && o.has("format"):
			header = o
			h.readHeader(o)
		default:
			numbered = numbered && o.has("invoked_record") &&
				(o.has("returned_record") || !o.has("returned_ns"))
			timed = timed && o.has("invoked_ns") &&
				(o.has("returned_ns") || !o.has("returned_record"))
			h.readRequest(o)
		}
		if o.mistake != nil {
			return o.mistake
		}
	}
	if header == nil {
		h.sinceTheFirst()
	} else if n := header.number("operations"); n != int64(len(h.Requests)) {
		return fmt.Errorf("line %d: the header says operations = %d, but the file has %d; remove "+
			"the header to check an edited file", header.Line, n, len(h.Requests))
	}
	if !numbered && !timed {
		return errors.New("some requests lack timestamps and others lack record numbers; use " +
			"timestamps for all requests, or record numbers for all")
	} else if !numbered {
		h.orderByTime()
	}
	slices.SortStableFunc(h.Requests, byInvocation)
	return nil
}

func byInvocation(a, b record.Operation) int { return cmp.Compare(a.Invoked, b.Invoked) }

func (h *History) readHeader(o *object) {
	switch format, version := o.text("format"), o.number("version"); {
	case format == trace.Format:
		o.wrong("this is a trace, not a history; use the history.jsonl in the same directory")
	case format != trace.HistoryFormat:
		o.wrong("invalid format = %q; want %q", text.Clipped(format, quoteMax), trace.HistoryFormat)
	case version > trace.HistoryVersion:
		o.wrong("version = %d is not supported; this binary reads up to version %d", version,
			trace.HistoryVersion)
	}
	h.Omitted = uint64(o.number("omitted"))
}

// readRequest reads a request.
func (h *History) readRequest(line *object) {
	o := record.Operation{
		Action:     line.action(),
		Key:        line.text("key"),
		Value:      line.text("value"),
		Expected:   line.text("expected"),
		Read:       line.text("read"),
		Invoked:    uint64(line.number("invoked_record")),
		InvokedAt:  vtime.Time(line.number("invoked_ns")),
		Returned:   uint64(line.number("returned_record")),
		ReturnedAt: vtime.Time(line.number("returned_ns")),
	}
	line.checkNames(o.Action)
	switch {
	case o.Action == 0:
		line.wrong("the action field is missing; a request looks like %s", example)
	case !line.has("invoked_ns") && !line.has("invoked_record"):
		line.wrong("missing invoked_ns, the start time of the request; a request looks like %s",
			example)
	case o.Action == record.Acquire || o.Action == record.Release:
		o.Value = cmp.Or(o.Value, record.Somebody)
	case !o.Action.SetsValue() && line.has("value"):
		line.wrong("the value field is only for requests that write; put the result of a get in " +
			"the read field")
	case o.Action.SetsValue() && line.isNull("value"):
		line.wrong("value must not be null; to remove a key, use the action delete or clear")
	case o.Action != record.Get && o.Read != "":
		line.wrong("the read field is only for the result of a get")
	case o.Action == record.CompareAndSet && line.Get("expected") == nil:
		line.wrong("a cas needs the \"expected\" field, the value to compare with; use null for " +
			"a missing key")
	}
	line.readOutcome(&o)
	if o.Action == record.CompareAndSet && line.isNull("expected") {
		expectNone(&o)
	}
	h.add(line.client(), place{asked: line.Line, timed: line.has("invoked_ns")}, o)
}

// example is a request with the fields that most have.
const example = `{"client":"a","action":"get","key":"x","read":1,` +
	`"invoked_ns":200,"returned_ns":300}`

// action returns what is asked for. Many call a get a read, and a write a set.
func (o *object) action() record.Action {
	switch o.text("action") {
	case "read":
		return record.Get
	case "set":
		return record.Write
	}
	return oneOf(o, "action", actions)
}

// client returns who made the request, as people and the simulator call clients.
func (o *object) client() string {
	name := o.text("client")
	if number, err := strconv.ParseUint(name, 10, 32); err == nil {
		return record.ClientName(uint32(number))
	}
	return cmp.Or(name, "a client")
}

// checkNames refuses a field if its name is, but for a letter, the name of a field that is missing
// and could change the verdict. Other fields are no affair of ours.
func (o *object) checkNames(asked record.Action) {
	matter := []string{"action", "key", "invoked_ns", "returned_ns", "outcome"}
	if asked.SetsValue() {
		matter = append(matter, "value", "expected")
	} else if outcome := o.text("outcome"); outcome == "" || outcome == record.OK.String() {
		matter = append(matter, "read")
	}
	for i := 0; i < len(o.Items); i += 2 {
		name := o.Items[i].Text
		for _, meant := range matter {
			if o.Get(meant) == nil && text.IsSlip(name, meant) {
				o.wrong("unknown field %q (did you mean %q?)", text.Clipped(name, quoteMax), meant)
			}
		}
	}
}

// failure returns the field, if any, with which many clients note that a request failed.
func (o *object) failure() string {
	for _, name := range []string{"error", "err", "ok", "success"} {
		value := plain(o.Get(name))
		isNo := value == "" || value == "false" || value == "0"
		if o.has(name) && isNo == (name == "ok" || name == "success") {
			return name + " = " + text.Clipped(value, quoteMax)
		}
	}
	return ""
}

// answers are the outcomes that a request can have if it is answered.
var answers = [record.ActionCount][]record.Outcome{
	record.Put:           {record.OK, record.KeyExists},
	record.Get:           {record.OK, record.KeyMissing},
	record.Delete:        {record.OK, record.KeyMissing},
	record.Write:         {record.OK},
	record.Clear:         {record.OK},
	record.CompareAndSet: {record.OK, record.Differs},
	record.Acquire:       {record.OK},
	record.Release:       {record.OK},
}

// readOutcome reads how a request ended. If nothing says so, one that returned was done.
func (o *object) readOutcome(to *record.Operation) {
	returned := o.has("returned_ns") || o.has("returned_record")
	if o.text("outcome") != "pending" {
		to.Outcome = oneOf(o, "outcome", outcomes)
	}
	if to.Outcome == 0 && returned && !o.has("outcome") {
		to.Outcome = record.OK
	}
	if to.Outcome == record.OK && to.Action == record.Get && o.isNull("read") {
		to.Outcome = record.KeyMissing
	}
	switch failure := o.failure(); {
	case !to.Outcome.Answered():
		if !returned {
			return
		}
	case !returned:
		o.wrong("missing returned_ns, the time of the response in nanoseconds")
	case failure != "" && !o.has("outcome"):
		o.wrong("%s suggests a failure, but returned_ns implies a response; omit returned_ns if "+
			"the outcome is unknown, or set outcome", failure)
	case to.Outcome == record.OK && to.Action == record.Get && o.Get("read") == nil &&
		!o.has("returned_record"): // the simulator leaves out what is empty
		o.wrong("a get needs the \"read\" field, the value that it returned; use null for a " +
			"missing key")
	case !slices.Contains(answers[to.Action], to.Outcome):
		o.wrong("outcome = %q is not possible for action %v", to.Outcome, to.Action)
	}
	if to.ReturnedAt < to.InvokedAt || to.Returned != 0 && to.Returned <= to.Invoked {
		o.wrong("the request returns before it is invoked")
	}
	to.Returned = max(to.Returned, 1) // a moment comes later where times order the requests
}
