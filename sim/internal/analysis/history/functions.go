package history

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/encoding/edn"
	"raftkv/sim/record"
)

// This file decides which operations of a Jepsen history can be checked.

// functions lists the values of :f that have a model.
var functions = []string{"read", "write", "cas", "append", "acquire", "release"}

func (c *jepsenCall) hasModel() bool { return slices.Contains(functions, c.function) }

// unsupportedFunctions describes other common values of :f, for error messages.
var unsupportedFunctions = []struct {
	what  string
	names []string
}{
	{"a transaction (use Elle to check those)", []string{"txn"}},
	{"a set or counter operation", []string{"add", "remove"}},
	{"a queue operation", []string{"enqueue", "dequeue", "drain", "send", "poll"}},
	{"a bank operation", []string{"transfer"}},
}

func (c *jepsenCall) unsupportedError() error {
	category := "unknown"
	for _, other := range unsupportedFunctions {
		if slices.Contains(other.names, c.function) {
			category = other.what
		}
	}
	return fmt.Errorf("line %d: :f :%.*s is %s; only register, list, and lock operations are "+
		"supported (:%s)", c.pos.invokeLine, quoteMax, c.function, category,
		strings.Join(functions, ", :"))
}

// A keyKind says how a key is checked. It is 0 for a register or a lock.
type keyKind uint8

const (
	listKey      keyKind = iota + 1
	uncheckedKey         // an operation without a model may have changed it
)

// classifyKeys returns the kind of each key. An operation without a model may change every key that
// appears anywhere in its values, and the only key of a history without keys.
func (h *History) classifyKeys(calls []jepsenCall, s valueShape) map[string]keyKind {
	keys := map[string]keyKind{}
	var exclude func(v *edn.Value)
	exclude = func(v *edn.Value) {
		keys[plainText(v)] = uncheckedKey
		for i := range v.Items {
			exclude(&v.Items[i])
		}
	}
	for i := range calls {
		switch c := &calls[i]; {
		case !c.hasModel():
			if h.unsupported == nil {
				h.unsupported = c.unsupportedError()
			}
			keys[""] = uncheckedKey
			exclude(&c.invokeValue)
			exclude(&c.returnValue)
		case c.function == "append":
			keys[s.keyOf(c)] = max(keys[s.keyOf(c)], listKey)
		}
	}
	h.Tokens = splitList
	h.classifyLists(calls, s, keys)
	return keys
}

// classifyLists excludes the lists that have other changes. If the history may have lists, it adds
// the keys that are only read, and found to be an empty list.
func (h *History) classifyLists(calls []jepsenCall, s valueShape, keys map[string]keyKind) {
	isAppend := func(c jepsenCall) bool { return c.function == "append" }
	mayHaveLists := h.isOfWorkload || slices.ContainsFunc(calls, isAppend)
	isRegister := map[string]bool{}
	for i := range calls {
		c, key := &calls[i], s.keyOf(&calls[i])
		if !c.hasModel() || c.function == "read" || isAppend(*c) {
			continue
		}
		isRegister[key] = true
		if keys[key] != listKey {
			continue
		}
		keys[key] = uncheckedKey
		if h.unsupported == nil {
			h.unsupported = fmt.Errorf("line %d: a key with :append can only have :read besides",
				c.pos.invokeLine)
		}
	}
	for i := range calls {
		key, value, _ := s.split(&calls[i].returnValue)
		isEmpty := value != nil && value.Kind == edn.Sequence && len(value.Items) == 0
		if mayHaveLists && isEmpty && calls[i].function == "read" && !isRegister[key] {
			keys[key] = max(keys[key], listKey)
		}
	}
}

// count adds a call to h.Counts.
func (h *History) count(c *jepsenCall, isChecked bool) {
	const namesMax = 100 // the others share the last entry
	i := slices.IndexFunc(h.Counts, func(n Count) bool { return n.Function == c.function })
	if i < 0 && len(h.Counts) == namesMax {
		i, h.Counts[namesMax-1].Function = namesMax-1, "others"
	} else if i < 0 {
		i, h.Counts = len(h.Counts), append(h.Counts, Count{Function: c.function})
	}
	n := &h.Counts[i]
	n.Sent++
	if c.op.Outcome == record.OK {
		n.Succeeded++
	}
	if !isChecked {
		n.Unchecked++
	}
}

// The value of a list is the concatenation of its quoted elements.

// readList sets the result of a read that has returned a list.
func readList(o *record.Operation, list *edn.Value) error {
	if list.Kind != edn.Sequence {
		return fmt.Errorf("invalid :value %.*s; want a list, because the key has an :append",
			quoteMax, list.String())
	}
	var value []byte
	for i := range list.Items {
		value = strconv.AppendQuote(value, plainText(&list.Items[i]))
	}
	if o.Read = string(value); o.Read == "" {
		o.Outcome = record.KeyMissing
	}
	return nil
}

func splitList(value string) (elements []string) {
	for value != "" {
		quoted, err := strconv.QuotedPrefix(value)
		if err != nil {
			return nil
		}
		element, _ := strconv.Unquote(quoted)
		elements, value = append(elements, element), value[len(quoted):]
	}
	return elements
}
