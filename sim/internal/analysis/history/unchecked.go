package history

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/encoding/edn"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
)

// This file decides which requests of a Jepsen history are checked, and counts the others.
//
// An operation without a model may change every key that it names, unless it fails. It may do so
// even after it has completed, as when it sets a time to live. Each such key is therefore checked
// only up to the invocation. That raises no false alarm, because every prefix of a linearizable
// history is linearizable.

// A Count counts the operations of a Jepsen history that have one value of :f.
type Count struct {
	Function        string
	Sent, Succeeded int
	Unchecked       int // the number of those that have no model, or are left out
	LeftOut         int // the number of those that have a model, but whose key is no longer checked

	hasUnknownResult bool // one without a model has succeeded
}

// limitKeys sets the limit of each key.
func (h *History) limitKeys(calls []jepsenCall, s valueShape, keys map[string]*keyUse) {
	for i := range calls {
		c := &calls[i]
		if c.hasModel() && keys[s.keyOf(c)].allows(c) {
			continue
		}
		if h.unsupported == nil {
			h.unsupported = c.unsupportedError()
		}
		for _, key := range s.keysChangedBy(c) {
			if k := keys[key]; k != nil {
				k.limit = cmp.Or(k.limit, c)
			}
		}
	}
}

// keysChangedBy returns the keys that c may change. Without a model, any part of it may be a key.
func (s valueShape) keysChangedBy(c *jepsenCall) (keys []string) {
	switch {
	case c.op.Outcome == record.Rejected:
		return nil
	case c.hasModel() || !s.keyed:
		return []string{s.keyOf(c)}
	}
	var visit func(v *edn.Value)
	visit = func(v *edn.Value) {
		if isNil(v) {
			return
		}
		keys = append(keys, plainText(v))
		for i := range v.Items {
			visit(&v.Items[i])
		}
	}
	for _, v := range []*edn.Value{c.key, c.returnKey, &c.invokeValue, &c.returnValue} {
		visit(v)
	}
	return keys
}

// isBeyond reports whether the key is no longer checked at the given event.
func (k *keyUse) isBeyond(event uint64) bool {
	return k.limit != nil && event >= k.limit.op.Invoked
}

// read fills in c.op, as far as the key is checked. A key with a limit may be of a type that has no
// model, so a call that does not fit its model becomes the limit.
func (k *keyUse) read(c *jepsenCall, s valueShape) error {
	if k.isBeyond(c.op.Invoked) || (c.function == "read" && k.isBeyond(c.op.Returned)) {
		// The response is not checked.
		c.op.Action = record.Get
		c.op.Key = s.keyOf(c)
		return nil
	}
	err := s.read(c, k.kind)
	if k.limit != nil && (err != nil || k.mayBeOtherType(&c.op)) {
		k.limit = c
		err = nil
	}
	return err
}

// mayBeOtherType reports whether o may have read the empty state of something other than a
// register, such as a counter that starts at 0.
func (k *keyUse) mayBeOtherType(o *record.Operation) bool {
	isChanged := k.firstChange != nil && !k.isBeyond(k.firstChange.op.Invoked)
	mayBeEmpty := !isChanged || o.Read == "[]"
	return k.kind == registerKey && o.Action == record.Get && o.Outcome == record.OK && mayBeEmpty
}

// admit counts c, and adds it to the requests unless it begins beyond the limit of its key. Every
// call passes through here once.
func (h *History) admit(c *jepsenCall, key string, k *keyUse) {
	n := h.countOf(c.name)
	n.Sent++
	if c.succeeded {
		n.Succeeded++
	}
	if !c.hasModel() {
		n.Unchecked++
		n.hasUnknownResult = n.hasUnknownResult || c.succeeded
		return
	}
	if k.isBeyond(c.op.Invoked) || (c.succeeded && k.isBeyond(c.op.Returned)) {
		n.Unchecked++
		n.LeftOut++
		if h.firstLimit == "" {
			h.firstLimit = describeLimit(key, k.limit)
		}
		// A change that is in progress at the limit may explain the responses before it.
		c.pos.isLeftOut = true
		c.op.Outcome = record.Unknown
	}
	if !k.isBeyond(c.op.Invoked) {
		h.add("process "+c.process, c.pos, c.op)
	}
}

func describeLimit(key string, limit *jepsenCall) string {
	subject := "the register"
	if key != "" {
		subject = fmt.Sprintf("key %.*q", quoteMax, key)
	}
	return fmt.Sprintf("%s has no model from the %.*q on line %d onward", subject, quoteMax,
		limit.name, limit.pos.invokeLine)
}

// countOf returns the element of h.Counts for a value of :f.
func (h *History) countOf(name string) *Count {
	const namesMax = 100 // the others share the last entry
	i := slices.IndexFunc(h.Counts, func(n Count) bool { return n.Function == name })
	if i < 0 && len(h.Counts) == namesMax {
		i = namesMax - 1
		h.Counts[namesMax-1].Function = "others"
	} else if i < 0 {
		i = len(h.Counts)
		h.Counts = append(h.Counts, Count{Function: name})
	}
	return &h.Counts[i]
}

// Total returns the sum of h.Counts.
func (h *History) Total() (sum Count) {
	for _, n := range h.Counts {
		sum.Sent += n.Sent
		sum.Succeeded += n.Succeeded
		sum.Unchecked += n.Unchecked
		sum.LeftOut += n.LeftOut
	}
	return sum
}

// hasUnknownResult reports whether an operation without a model has succeeded. Its result may be
// one that no linearization explains.
func (h *History) hasUnknownResult() bool {
	return slices.ContainsFunc(h.Counts, func(n Count) bool { return n.hasUnknownResult })
}

// Unchecked describes the operations that are not checked, or returns "" if there are none.
func (h *History) Unchecked() string {
	var unmodeled, leftOut, parts []string
	for _, n := range h.Counts {
		if count := n.Unchecked - n.LeftOut; count > 0 {
			unmodeled = append(unmodeled, fmt.Sprintf("%d %.*q", count, quoteMax, n.Function))
		}
		if n.LeftOut > 0 {
			leftOut = append(leftOut, fmt.Sprintf("%d %.*q", n.LeftOut, quoteMax, n.Function))
		}
	}
	if h.faults > 0 {
		parts = append(parts, text.Count(h.faults, "fault"))
	}
	if unmodeled != nil {
		parts = append(parts, strings.Join(unmodeled, ", ")+" without a model")
	}
	if leftOut != nil {
		parts = append(parts, strings.Join(leftOut, ", ")+" left out, the first because "+
			h.firstLimit)
	}
	return strings.Join(parts, "; ")
}
