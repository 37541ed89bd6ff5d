// Package edn reads EDN, the extensible data notation of Clojure's programs, as its printer writes
// it: also records, and objects that nobody can read back. JSON has the same values, see [JSON].
package edn

import (
	"iter"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Kind is the kind of a value.
type Kind uint8

// The kinds.
const (
	Nil      Kind = iota + 1
	Word          // a number, a character, true, false or a symbol
	Keyword       // :read
	String        // "a text"
	Sequence      // a vector or a list
	Set
	Map
)

// Value is a value. Tags, as in #inst "2026-01-01", are left out.
type Value struct {
	Kind Kind
	// Text is the contents of a string, the name of a keyword, or a word. It is the same for all
	// spellings of a number, see [decimal].
	Text string
	// Items has the items of a sequence or a set, or the keys and values of a map in turn.
	Items []Value
	Line  int // on which it begins, from 1
}

// Get returns what a map has for a keyword or, as in JSON, for a string; nil for nothing.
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

// hasName reports whether a key is a name that the map has already. It looks at the first keys:
// what has more is no list of fields.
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

// JSON returns the value that a text is. It must be valid JSON, and begins on that line of a file.
func JSON(text string, line int) (Value, error) {
	r := reader{text: text, line: line, inJSON: true}
	return r.next(0)
}

// All returns the values of a text, one after the other, or the items of the one vector or list
// that it is. An error is the last that comes; it is a sentence that names the line.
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

// decimal returns a number in the one spelling that all numbers of its value have, to the last
// digit: 1 for +1, 1.0, 10e-1 and 1N. It returns any other word as it is.
func decimal(word string) string {
	if !strings.HasPrefix(word, "0") && strings.Trim(word, "0123456789") == "" {
		return word // as nearly all are
	}
	parts := numeral.FindStringSubmatch(word)
	if parts == nil {
		return word
	}
	sign, fraction := strings.TrimPrefix(parts[1], "+"), parts[3]
	digits := strings.TrimLeft(parts[2]+fraction, "0")
	significant := strings.TrimRight(digits, "0")
	if significant == "" {
		return "0"
	}
	exponent, _ := strconv.Atoi(parts[4]) // 0 if there is none
	exponent += len(digits) - len(significant) - len(fraction)
	const zerosMax = 40
	switch before := len(significant) + exponent; {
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
