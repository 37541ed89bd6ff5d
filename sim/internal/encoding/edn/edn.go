// Package edn parses EDN, Clojure's extensible data notation. It also accepts the records and
// unreadable objects that Clojure's printer emits. [All] parses EDN text, and [JSON] parses JSON
// into the same representation.
package edn

import (
	"iter"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A ValueKind is the type of a [Value].
type ValueKind uint8

// The kinds of values.
const (
	Nil      ValueKind = iota + 1
	Word               // a number, a character, true, false or a symbol
	Keyword            // :read
	String             // "a text"
	Sequence           // a vector or a list
	Set
	Map
)

// A Value is a parsed value. Tags, such as #inst in #inst "2026-01-01", are discarded.
type Value struct {
	Kind ValueKind
	// Text is the contents of a string, the name of a keyword, or the text of a word. Numbers are
	// normalized, so equal numbers have equal text.
	Text string
	// Items holds the elements of a sequence or set, or the alternating keys and values of a map.
	Items []Value
	Line  int // line on which the value starts, counting from 1
}

// Get looks up name in the map v, as either a keyword or a string key. It returns nil if there is
// no such key.
func (v *Value) Get(name string) *Value {
	if v.Kind != Map {
		return nil
	}
	for i := 0; i < len(v.Items); i += 2 {
		if key := &v.Items[i]; key.isName() && key.Text == name {
			return &v.Items[i+1]
		}
	}
	return nil
}

func (v *Value) isName() bool { return v.Kind == Keyword || v.Kind == String }

// hasName reports whether the map v already has the given keyword or string key. It examines only
// the first 100 keys, since a larger map holds data rather than a record's fields.
func (v *Value) hasName(name *Value) bool {
	const fieldsMax = 100
	for i := 0; i < min(len(v.Items), 2*fieldsMax) && name.isName(); i += 2 {
		if key := &v.Items[i]; key.Kind == name.Kind && key.Text == name.Text {
			return true
		}
	}
	return false
}

// String returns the value in EDN, on one line. Equal values have the same text.
func (v *Value) String() string {
	switch v.Kind {
	case Nil:
		return "nil"
	case Keyword:
		return ":" + v.Text
	case String:
		return `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(v.Text) + `"`
	case Word:
		return v.Text
	}

	var items []string
	for i := range v.Items {
		items = append(items, v.Items[i].String())
	}
	switch v.Kind {
	case Set:
		slices.Sort(items)
		return "#{" + strings.Join(items, " ") + "}"
	case Map:
		var pairs []string
		for pair := range slices.Chunk(items, 2) {
			pairs = append(pairs, strings.Join(pair, " "))
		}
		slices.Sort(pairs)
		return "{" + strings.Join(pairs, ", ") + "}"
	}
	return "[" + strings.Join(items, " ") + "]"
}

// JSON parses text, which must be valid JSON. The line argument is the line number at which text
// starts.
func JSON(text string, line int) (Value, error) {
	r := reader{text: text, line: line, inJSON: true}
	return r.next(0)
}

// All returns an iterator over the top-level values in text. If text is a single vector or list, it
// iterates over its elements instead. Iteration stops after an error, which is an [*Error].
func All(text string) iter.Seq2[Value, error] {
	return func(yield func(Value, error) bool) {
		r := reader{text: text, line: 1}
		end := r.enter()
		for {
			v, err := r.next(0)
			if err == nil && v.Kind == 0 {
				err = r.leave(end)
				if err == nil {
					return
				}
			}
			if !yield(v, err) || err != nil {
				return
			}
		}
	}
}

var numeral = regexp.MustCompile(`^([+-]?)([0-9]+)\.?([0-9]*)(?:[eE]([+-]?[0-9]{1,9}))?[NM]?$`)

// canonicalNumber returns the canonical spelling of a number without losing precision, such as 1
// for +1, 1.0, 10e-1, and 1N. Any other word is returned unchanged.
func canonicalNumber(word string) string {
	if !strings.HasPrefix(word, "0") && strings.Trim(word, "0123456789") == "" {
		return word // the common case
	}
	parts := numeral.FindStringSubmatch(word)
	if parts == nil {
		return word
	}
	sign := strings.TrimPrefix(parts[1], "+")
	fraction := parts[3]
	digits := strings.TrimLeft(parts[2]+fraction, "0")
	significant := strings.TrimRight(digits, "0")
	if significant == "" {
		return "0"
	}
	exponent, _ := strconv.Atoi(parts[4]) // 0 if there is none
	exponent += len(digits) - len(significant) - len(fraction)
	const zerosMax = 40
	before := len(significant) + exponent
	switch {
	case exponent > zerosMax || before < -zerosMax:
		return sign + significant + "e" + strconv.Itoa(exponent)
	case exponent >= 0:
		return sign + significant + strings.Repeat("0", exponent)
	case before <= 0:
		return sign + "0." + strings.Repeat("0", -before) + significant
	default:
		return sign + significant[:before] + "." + significant[before:]
	}
}
