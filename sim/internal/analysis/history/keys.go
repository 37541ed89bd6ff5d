package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"raftkv/sim/internal/analysis/keymodel"
	"raftkv/sim/internal/encoding/edn"
	"raftkv/sim/record"
)

// This file decides which model each key of a Jepsen history has.

// A keyKind says what a key holds.
type keyKind uint8

const (
	registerKey keyKind = iota + 1 // a value, or the holder of a lock
	listKey                        // the concatenation of the quoted elements of a list
	stringKey                      // a string that appends extend; a missing key equals ""
)

// A keyUse summarizes the calls with a model for one key.
type keyUse struct {
	kind        keyKind
	firstChange *jepsenCall // the first call that is no read and has not failed, or nil

	hasAppend, hasOtherChange, hasLock bool
	readsList, readsEmptyList          bool
	getsString, getsEmptyString        bool // only calls spelled get count

	// The key is checked up to the invocation of limit, or to the end if limit is nil.
	limit *jepsenCall
}

// classifyKeys returns the use of each key.
func (h *History) classifyKeys(calls []jepsenCall, s valueShape) map[string]*keyUse {
	keys := map[string]*keyUse{}
	hasAppends := false
	hasStrings := false
	for i := range calls {
		c := &calls[i]
		if !c.hasModel() {
			continue
		}
		key := s.keyOf(c)
		if keys[key] == nil {
			keys[key] = new(keyUse)
		}
		k := keys[key]
		k.note(c, s)
		hasAppends = hasAppends || k.hasAppend
		getsAppended := k.getsString && k.hasAppend
		hasStrings = hasStrings || k.getsEmptyString || getsAppended
	}

	h.Tokens = splitList
	h.Initials = map[string]keymodel.State{}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		k := keys[key]
		switch {
		case hasAppends && hasStrings && k.isString():
			k.kind = stringKey
			h.Initials[key] = keymodel.Holding("")
		case k.isList() && (hasAppends || h.isOfWorkload):
			k.kind = listKey
			h.Initials[key] = keymodel.State{}
		default:
			k.kind = registerKey
		}
	}
	return keys
}

func (k *keyUse) note(c *jepsenCall, s valueShape) {
	if c.function != "read" {
		k.hasAppend = k.hasAppend || c.function == "append"
		k.hasOtherChange = k.hasOtherChange || c.function != "append"
		k.hasLock = k.hasLock || c.isLock()
		if c.op.Outcome != record.Rejected {
			k.firstChange = cmp.Or(k.firstChange, c)
		}
		return
	}
	_, value, ok := s.split(&c.returnValue)
	switch {
	case !ok || c.op.Outcome != record.OK:
	case value.Kind == edn.Sequence:
		k.readsList = true
		k.readsEmptyList = k.readsEmptyList || len(value.Items) == 0
	case value.Kind == edn.String && c.name == "get":
		k.getsString = true
		k.getsEmptyString = k.getsEmptyString || value.Text == ""
	}
}

// isString reports whether the key is a string, in a history in which get returns appended strings,
// as in those of Porcupine.
func (k *keyUse) isString() bool {
	return !k.readsList && !k.hasLock && (k.getsEmptyString || k.hasAppend)
}

// isList reports whether the key begins as a list, in a history that may have lists.
func (k *keyUse) isList() bool {
	if k.firstChange != nil {
		return k.firstChange.function == "append"
	}
	if k.hasOtherChange { // all changes have failed
		return k.hasAppend && k.readsList
	}
	return k.hasAppend || k.readsEmptyList
}

// allows reports whether the model of the key has the function of c.
func (k *keyUse) allows(c *jepsenCall) bool {
	isAppend := c.function == "append"
	return c.function == "read" || k.kind == stringKey || isAppend == (k.kind == listKey)
}

// listValue returns the value of a key that holds the given list.
func listValue(list *edn.Value) string {
	var value []byte
	for i := range list.Items {
		value = strconv.AppendQuote(value, plainText(&list.Items[i]))
	}
	return string(value)
}

// readList sets the result of a read that has returned a list.
func readList(o *record.Operation, list *edn.Value) error {
	if list.Kind != edn.Sequence {
		return fmt.Errorf("invalid :value %.*s; want a list, because the key has an :append",
			quoteMax, list.String())
	}
	o.Read = listValue(list)
	if o.Read == "" {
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
		elements = append(elements, element)
		value = value[len(quoted):]
	}
	return elements
}
