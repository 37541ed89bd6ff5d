package trace

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"raftkv/raft"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
)

// value is the value of a field. Its types convert from pointers to the parts of a record, and so
// share their memory.
type value interface {
	// appendJSON appends the value, and reports whether it can be read back.
	appendJSON(to []byte) (all []byte, ok bool)

	// parse reads a value of valid JSON. The mistake continues a sentence that begins with the name
	// of the field; "" for none.
	parse(json []byte) (mistake string)
}

type (
	number  uint64
	count   uint32
	integer int64
	boolean bool
	words   string
	digest  uint64
	servers raft.ServerSet
)

func (v *number) parse(from []byte) string {
	return parse(from, (*uint64)(v), "a non-negative integer below 2^64")
}
func (v *count) parse(from []byte) string {
	return parse(from, (*uint32)(v), "a non-negative integer below 2^32")
}
func (v *integer) parse(from []byte) string { return parse(from, (*int64)(v), "an integer") }
func (v *boolean) parse(from []byte) string { return parse(from, (*bool)(v), "true or false") }
func (v *words) parse(from []byte) string   { return parse(from, (*string)(v), "a string") }

func (v *number) appendJSON(to []byte) ([]byte, bool) {
	return strconv.AppendUint(to, uint64(*v), 10), true
}
func (v *count) appendJSON(to []byte) ([]byte, bool) {
	return strconv.AppendUint(to, uint64(*v), 10), true
}
func (v *integer) appendJSON(to []byte) ([]byte, bool) {
	return strconv.AppendInt(to, int64(*v), 10), true
}
func (v *boolean) appendJSON(to []byte) ([]byte, bool) {
	return strconv.AppendBool(to, bool(*v)), true
}

func (v *words) appendJSON(to []byte) ([]byte, bool) {
	for _, c := range []byte(*v) {
		if c < ' ' || c > '~' || c == '"' || c == '\\' {
			return append(to, encoded(string(*v))...), utf8.ValidString(string(*v))
		}
	}
	return appendQuoted(to, string(*v)), true
}

func (v *digest) appendJSON(to []byte) ([]byte, bool) {
	var word [8]byte
	binary.BigEndian.PutUint64(word[:], uint64(*v))
	return append(hex.AppendEncode(append(to, '"'), word[:]), '"'), true
}

func (v *digest) parse(from []byte) (mistake string) {
	var digits words
	if mistake := digits.parse(from); mistake != "" || digits == "" {
		return mistake
	}
	return v.of(string(digits))
}

func (v *digest) of(digits string) (mistake string) {
	const all = 16
	n, err := strconv.ParseUint(digits, 16, 64)
	*v = digest(n)
	if err != nil || len(digits) != all {
		return fmt.Sprintf("= %s, want %d hexadecimal digits", quoted(digits), all)
	}
	return ""
}

func (v *servers) appendJSON(to []byte) ([]byte, bool) {
	return appendQuoted(to, raft.ServerSet(*v).String()), !raft.ServerSet(*v).Has(raft.None)
}

// parse reads the names of servers, with blanks between them.
func (v *servers) parse(from []byte) (mistake string) {
	var names words
	mistake = names.parse(from)
	for _, name := range strings.Fields(string(names)) {
		id, wrong := identities.value(name)
		*v = servers(raft.ServerSet(*v).With(raft.ServerID(id)))
		mistake = cmp.Or(mistake, wrong)
	}
	return mistake
}

// name is a value of an enumeration.
type name struct {
	value *uint8
	of    enumeration
}

// enumeration has the names of a type's values, from 1. In the place of 0 it has a name for the
// type.
type enumeration []string

var (
	identities = enumerated("server", raft.ServerID(raft.MaxServers))

	kinds    = enumerated("record kind", record.KindCount-1)
	messages = enumerated("message type", raft.MessageTypeCount-1)
	entries  = enumerated("entry kind", raft.Configuration)
	outcomes = enumerated("outcome", record.OutcomeCount-1)
	endings  = enumerated("ending", record.Stuck)
	actions  = enumerated("action", record.ActionCount-1)
	verbs    = enumerated("fault verb", record.VerbCount-1)
)

// enumerated returns the enumeration of 1 through last.
func enumerated[E interface {
	~uint8
	fmt.Stringer
}](what string, last E) enumeration {
	e := enumeration{what}
	for value := E(1); value <= last; value++ {
		e = append(e, value.String())
	}
	return e
}

func (e enumeration) appendJSON(to []byte, value uint8) ([]byte, bool) {
	if value == 0 || int(value) >= len(e) {
		return strconv.AppendUint(to, uint64(value), 10), false
	}
	return appendQuoted(to, e[value]), true
}

func (v *name) appendJSON(to []byte) ([]byte, bool) { return v.of.appendJSON(to, *v.value) }

func (v *name) parse(from []byte) (mistake string) {
	var name words
	if mistake := name.parse(from); mistake != "" || name == "" {
		return mistake
	}
	*v.value, mistake = v.of.value(string(name))
	return mistake
}

func (e enumeration) value(name string) (value uint8, mistake string) {
	at := slices.Index(e[1:], name)
	if at < 0 {
		return 0, fmt.Sprintf("= %s is not a known %s%s",
			quoted(name), e[0], text.DidYouMean(name, e[1:]))
	}
	return uint8(at + 1), ""
}

// parse reads a JSON value into a Go value. The mistake names the type that it found, and the one
// that is wanted.
func parse(from []byte, value any, want string) (mistake string) {
	switch v := value.(type) { // most values, in a fraction of the time
	case *uint64:
		if n, err := strconv.ParseUint(string(from), 10, 64); err == nil {
			*v = n
			return ""
		}
	case *string:
		if from[0] == '"' && bytes.IndexByte(from, '\\') < 0 && utf8.Valid(from) {
			*v = string(from[1 : len(from)-1])
			return ""
		}
	}
	if json.Unmarshal(from, value) == nil {
		return ""
	}
	switch value.(type) {
	case *uint64, *uint32, *int64:
		if c := from[0]; c == '-' || '0' <= c && c <= '9' {
			return fmt.Sprintf("= %s, want %s", text.Clipped(string(from), quoteMax), want)
		}
	}
	return "is " + typeOf(from) + ", want " + want
}

func typeOf(json []byte) string {
	switch json[0] {
	case '"':
		return "a string"
	case '[':
		return "an array"
	case '{':
		return "an object"
	case 't', 'f', 'n':
		return string(json)
	}
	return "a number"
}

// appendQuoted appends a text that is verbatim.
func appendQuoted(to []byte, s string) []byte { return append(append(append(to, '"'), s...), '"') }

// encoded returns a text in JSON.
func encoded(s string) []byte {
	var data strings.Builder
	coder := json.NewEncoder(&data)
	coder.SetEscapeHTML(false) // people read it, browsers do not
	coder.Encode(s)            // a string has an encoding, and a builder takes all
	return text.Escaped([]byte(strings.TrimSuffix(data.String(), "\n")))
}

// quoteMax is how many bytes of a file a sentence quotes.
const quoteMax = 60

// quoted returns what stands in a file as a sentence quotes it: on one line, and not too much.
func quoted(word string) string {
	return `"` + text.Clipped(word[:min(len(word), quoteMax+1)], quoteMax) + `"`
}
