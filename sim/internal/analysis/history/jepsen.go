package history

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"

	"raftkv/sim/internal/encoding/edn"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A jepsenCall is a Jepsen operation, which appears in the file as an invocation and a later
// completion. If the outcome is unknown, Jepsen treats the client process as crashed and starts a
// new one.
type jepsenCall struct {
	process                  string
	function, returnFunction string    // :f of the invocation and of the completion
	invokeValue, returnValue edn.Value // :value of the invocation and of the completion
	pos                      position
	op                       record.Operation // completed by valueShape.read
}

// readJepsen parses a Jepsen history, a sequence of operation maps in real-time order.
func (h *History) readJepsen(maps iter.Seq2[edn.Value, error]) error {
	h.isJepsen = true
	calls, err := callsIn(maps)
	if err == nil && h.isOfWorkload {
		err = checkStrictly(calls)
	}
	if err != nil {
		return err
	}
	s := shapeOf(calls)
	if slices.ContainsFunc(calls, hasKey) && !s.keyed {
		h.unkeyedLine = calls[slices.IndexFunc(calls, lacksKey)].pos.invokeLine
	}
	keys := h.classifyKeys(calls, s)
	for i := range calls {
		c := &calls[i]
		kind := keys[s.keyOf(c)]
		isChecked := c.hasModel() && kind != uncheckedKey
		h.count(c, isChecked)
		if !isChecked && c.hasModel() {
			h.uncheckedKey = cmp.Or(h.uncheckedKey, new(s.keyOf(c)))
		}
		if !isChecked {
			continue
		}
		if err := s.read(c, kind); err != nil {
			return fmt.Errorf("line %d: %w", max(c.pos.invokeLine, c.pos.returnLine), err)
		}
		h.add("process "+c.process, c.pos, c.op)
	}
	return nil
}

// lacksKey reports whether c has a model, and a value other than [key value].
func lacksKey(c jepsenCall) bool {
	inner := second(&c.invokeValue)
	return c.hasModel() && (inner == nil || isNil(&c.invokeValue.Items[0]) ||
		c.function == "cas" && second(inner) == nil)
}

func hasKey(c jepsenCall) bool { return c.hasModel() && !lacksKey(c) }

// checkStrictly rejects what other Jepsen histories may have, but is probably an error in a new
// one. A single value without a key would turn the whole history into one register.
func checkStrictly(calls []jepsenCall) error {
	for _, c := range calls {
		if lacksKey(c) {
			return fmt.Errorf("line %d: the value %.*s has no key; want [key, value], "+
				"[key, null] for a read or a lock, or [key, [old, new]] for a cas",
				c.pos.invokeLine, quoteMax, c.invokeValue.String())
		}
		if c.returnFunction != "" && c.returnFunction != c.function {
			return fmt.Errorf("line %d: completes %.*q, but line %d has invoked %.*q",
				c.pos.returnLine, quoteMax, c.returnFunction,
				c.pos.invokeLine, quoteMax, c.function)
		}
	}
	return nil
}

// outcomeOfType returns the outcome for the :type of a completion, or 0 for any other type.
func outcomeOfType(event string) record.Outcome {
	switch event {
	case "ok":
		return record.OK
	case "fail":
		return record.Rejected
	case "info":
		return record.Unknown
	}
	return 0
}

// callsIn pairs invocations with their completions. It skips nemesis operations.
func callsIn(maps iter.Seq2[edn.Value, error]) (calls []jepsenCall, err error) {
	open := make(map[string]int) // index of each process's outstanding call
	seq := uint64(0)
	for op, err := range maps {
		if err != nil {
			return nil, err
		}
		seq++
		process, event := plainText(op.Get("process")), op.Get("type")
		if process == "" || event == nil {
			return nil, fmt.Errorf("line %d: invalid operation; want a map with :process, :type, "+
				":f, and :value", op.Line)
		}
		if _, err := strconv.ParseUint(process, 10, 64); err != nil {
			continue
		}
		at, isOpen := open[process]
		outcome := outcomeOfType(event.Text)
		switch {
		case event.Text != "invoke" && outcome == 0:
			return nil, fmt.Errorf("line %d: invalid :type :%.*s; want :invoke, :ok, :fail, or "+
				":info", op.Line, quoteMax, event.Text)
		case event.Text == "invoke" && isOpen:
			return nil, fmt.Errorf("line %d: process %s invokes an operation before completing "+
				"the one on line %d", op.Line, process, calls[at].pos.invokeLine)
		case event.Text == "invoke":
			c, err := parseInvocation(&op, seq)
			if err != nil {
				return nil, err
			}
			c.process = process
			open[process] = len(calls)
			calls = append(calls, c)
		case !isOpen:
			return nil, fmt.Errorf("line %d: process %s completes an operation that it did not "+
				"invoke", op.Line, process)
		default:
			calls[at].finish(&op, outcome, seq)
			delete(open, process)
		}
	}
	return calls, nil
}

// parseInvocation parses an :invoke map.
func parseInvocation(op *edn.Value, seq uint64) (jepsenCall, error) {
	c := jepsenCall{pos: position{invokeLine: op.Line}}
	if f := op.Get("f"); f != nil {
		c.function = f.Text
	}
	if c.function == "" {
		return c, fmt.Errorf("line %d: the operation has no name in :f", op.Line)
	}
	if v := op.Get("value"); v != nil {
		c.invokeValue = *v
	}
	c.op.Invoked = seq
	c.op.InvokedAt, c.pos.timed = timeOf(op)
	return c, nil
}

// finish updates c from its completion map.
func (c *jepsenCall) finish(op *edn.Value, outcome record.Outcome, seq uint64) {
	c.op.Outcome, c.returnFunction = outcome, cmp.Or(op.Get("f"), new(edn.Value)).Text
	if v := op.Get("value"); v != nil {
		c.returnValue = *v
	}
	c.pos.returnLine = op.Line
	c.op.Returned = seq
	c.op.ReturnedAt, _ = timeOf(op)
}

func timeOf(op *edn.Value) (at vtime.Time, known bool) {
	ns, err := strconv.ParseInt(plainText(op.Get("time")), 10, 64)
	return vtime.Time(ns), err == nil && ns >= 0
}

// A valueShape describes how register values are wrapped. All values in a history have the same
// shape.
type valueShape struct {
	keyed     bool // [key value], as produced by jepsen.independent
	versioned bool // [version value]; the version is nil in invocations
}

func shapeOf(calls []jepsenCall) valueShape {
	s := valueShape{keyed: true}
	s.keyed = s.fits(calls, func(first *edn.Value) bool { return !isNil(first) })
	s.versioned = true
	s.versioned = s.fits(calls, isNil)
	return s
}

// fits reports whether the value of every invocation has the shape s and a first element that
// satisfies the predicate begins.
func (s valueShape) fits(calls []jepsenCall, begins func(*edn.Value) bool) bool {
	for i := range calls {
		c := &calls[i]
		if !c.hasModel() {
			continue
		}
		outer := &c.invokeValue
		if s.keyed && s.versioned {
			outer = second(outer)
		}
		inner := second(outer)
		if inner == nil || !begins(&outer.Items[0]) || c.function == "cas" && second(inner) == nil {
			return false
		}
	}
	return true
}

func isNil(v *edn.Value) bool { return v == nil || v.Kind == 0 || v.Kind == edn.Nil }

// second returns the second element of a pair, or nil if v is not a pair.
func second(v *edn.Value) *edn.Value {
	if v == nil || v.Kind != edn.Sequence || len(v.Items) != 2 {
		return nil
	}
	return &v.Items[1]
}

// split unwraps v into its key and register value.
func (s valueShape) split(v *edn.Value) (key string, value *edn.Value, ok bool) {
	if s.keyed {
		if value = second(v); value == nil {
			return "", nil, false
		}
		key, v = plainText(&v.Items[0]), value
	}
	if s.versioned && !isNil(v) {
		v = second(v)
	}
	return key, v, v != nil
}

// keyOf returns the key of a call that has a model.
func (s valueShape) keyOf(c *jepsenCall) string {
	key, _, _ := s.split(&c.invokeValue)
	return key
}

// readLock fills in c.op for a lock call. Hazelcast's Jepsen tests report which client holds the
// lock. If a history does not, any client may release the lock.
func (s valueShape) readLock(c *jepsenCall) error {
	c.op.Action, c.op.Value = record.Acquire, record.Somebody
	if c.function == "release" {
		c.op.Action = record.Release
	}
	_, returned, _ := s.split(&c.returnValue)
	if returned == nil {
		return nil
	}
	if holder := cmp.Or(returned.Get("client"), returned.Get("node")); !isNil(holder) {
		c.op.Value = plainText(holder)
	}
	fence := returned.Get("fence")
	if c.op.Action == record.Acquire && !isNil(fence) && plainText(fence) == "0" {
		return errors.New("an :acquire with :fence 0 is a semaphore operation; only registers " +
			"and locks are supported")
	}
	return nil
}

// read fills in c.op from the values of c. The value nil denotes an empty register.
func (s valueShape) read(c *jepsenCall, kind keyKind) error {
	key, invoked, _ := s.split(&c.invokeValue)
	if c.function == "acquire" || c.function == "release" {
		c.op.Key = key
		return s.readLock(c)
	}
	returned := invoked
	if c.op.Outcome == record.OK && !(isNil(&c.returnValue) && c.function != "read") {
		var ok bool
		var returnedKey string
		if returnedKey, returned, ok = s.split(&c.returnValue); !ok || returnedKey != key {
			return fmt.Errorf(":value %.*s does not match the invocation on line %d, whose "+
				":value is %.*s",
				quoteMax, c.returnValue.String(), c.pos.invokeLine,
				quoteMax, c.invokeValue.String())
		}
	}
	c.op.Key = key
	if c.function == "read" {
		c.op.Action = record.Get
		switch {
		case c.op.Outcome != record.OK:
		case isNil(returned):
			c.op.Outcome = record.KeyMissing
		case kind == listKey:
			return readList(&c.op, returned)
		default:
			c.op.Read = plainText(returned)
		}
		return nil
	}
	if !isNil(invoked) && returned.String() != invoked.String() {
		return fmt.Errorf(":value %.*s differs from the invocation on line %d, whose "+
			":value is %.*s",
			quoteMax, c.returnValue.String(), c.pos.invokeLine, quoteMax, c.invokeValue.String())
	}
	if c.function == "append" {
		c.op.Action, c.op.Value = record.Append, strconv.Quote(plainText(invoked))
		return nil
	}
	if c.function == "write" {
		c.op.Action = record.Clear
		if !isNil(invoked) {
			c.op.Action, c.op.Value = record.Write, plainText(invoked)
		}
		return nil
	}
	to := second(invoked)
	if isNil(to) {
		return fmt.Errorf("invalid :value %.*s; want [old new], where new is not nil", quoteMax,
			c.invokeValue.String())
	}
	from := &invoked.Items[0]
	c.op.Action, c.op.Expected, c.op.Value = record.CompareAndSet, plainText(from), plainText(to)
	if isNil(from) {
		casToPut(&c.op)
	}
	return nil
}
