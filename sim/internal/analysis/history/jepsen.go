package history

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/encoding/edn"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A jepsenCall is a Jepsen operation, which appears in the file as an invocation and a later
// completion. If the outcome is unknown, Jepsen treats the client process as crashed and starts a
// new one.
type jepsenCall struct {
	process                  string
	name, returnName         string     // :f of the invocation and of the completion
	function                 string     // the element of [functions] that name denotes, or ""
	key, returnKey           *edn.Value // :key of the invocation and of the completion, or nil
	invokeValue, returnValue edn.Value  // :value of the invocation and of the completion
	succeeded                bool       // the type of the completion is :ok
	pos                      position
	op                       record.Operation // completed by valueShape.read
}

// readJepsen parses a Jepsen history, a sequence of operation maps in real-time order.
func (h *History) readJepsen(maps iter.Seq2[edn.Value, error]) error {
	h.isJepsen = true
	calls, err := h.callsIn(maps)
	if err != nil {
		return err
	}
	h.dropKeylessSynonyms(calls)
	err = moveKeysToValues(calls)
	if err == nil && h.isOfWorkload {
		err = checkStrictly(calls)
	}
	if err != nil {
		return err
	}
	return h.readWithoutFaults(calls, shapeOf(calls))
}

// readCalls adds the requests of the calls to h. It modifies the calls.
func (h *History) readCalls(calls []jepsenCall, s valueShape) error {
	if slices.ContainsFunc(calls, hasKey) && !s.keyed {
		h.unkeyedLine = calls[slices.IndexFunc(calls, lacksKey)].pos.invokeLine
	}
	s.dropAcknowledgments(calls)
	keys := h.classifyKeys(calls, s)
	h.limitKeys(calls, s, keys)
	for i := range calls {
		c := &calls[i]
		if !c.hasModel() {
			continue
		}
		if err := keys[s.keyOf(c)].read(c, s); err != nil {
			return fmt.Errorf("line %d: %w", max(c.pos.invokeLine, c.pos.returnLine), err)
		}
	}
	for i := range calls {
		key := s.keyOf(&calls[i])
		h.admit(&calls[i], key, keys[key])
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

// callsIn pairs invocations with their completions. It adds nemesis operations to h.ignored.
func (h *History) callsIn(maps iter.Seq2[edn.Value, error]) (calls []jepsenCall, err error) {
	open := make(map[string]int) // index of each process's outstanding call
	seq := uint64(0)
	for op, err := range maps {
		if err != nil {
			return nil, err
		}
		seq++
		process := plainText(op.Get("process"))
		event := op.Get("type")
		if process == "" || event == nil {
			return nil, fmt.Errorf("line %d: invalid operation; want a map with :process, :type, "+
				":f, and :value", op.Line)
		}
		if hidesOperations(&op) {
			return nil, fmt.Errorf("line %d: missing } before the next operation", op.Line)
		}

		at, isOpen := open[process]
		if isNemesis(&op, isOpen) {
			h.ignored = append(h.ignored, ignoredCall{process, nameOf(&op)})
			continue
		}

		outcome := outcomeOfType(event.Text)
		switch {
		case event.Text != "invoke" && outcome == 0:
			return nil, fmt.Errorf("line %d: invalid :type :%.*s; want :invoke, :ok, :fail, or "+
				":info", op.Line, quoteMax, event.Text)
		case event.Text == "invoke" && isOpen && (isNumber(process) || calls[at].hasModel()):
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
			return nil, notInvokedError(&op, process)
		default:
			calls[at].finish(&op, outcome, seq)
			delete(open, process)
		}
	}
	return calls, nil
}

// notInvokedError returns the error for a completion without an invocation.
func notInvokedError(op *edn.Value, process string) error {
	hint := ""
	if !isNumber(process) && functionNamed(nameOf(op)) == "" {
		hint = renameHint
	}
	return fmt.Errorf("line %d: process %s completes an operation that it did not invoke%s",
		op.Line, process, hint)
}

// hidesOperations reports whether op has another operation instead of the name of a field.
func hidesOperations(op *edn.Value) bool {
	for field := range slices.Chunk(op.Items, 2) {
		if field[0].Get("process") != nil {
			return true
		}
	}
	return false
}

// isNemesis reports whether op reports a fault instead of a request. Jepsen numbers its clients,
// and the process of its faults is :nemesis. Any other named process counts as a client once it
// invokes something, names a function with a model, or succeeds with another operation of clients;
// but see [rolesOf].
func isNemesis(op *edn.Value, hasOpenCall bool) bool {
	process := plainText(op.Get("process"))
	if isNumber(process) {
		return false
	}
	event := op.Get("type").Text
	name := nameOf(op)
	isRequest := hasOpenCall || event == "invoke" || functionNamed(name) != "" ||
		(event == "ok" && isClientFunction(name))
	return !isRequest || strings.Contains(strings.ToLower(process), "nemesis")
}

func isNumber(process string) bool {
	_, err := strconv.ParseUint(process, 10, 64)
	return err == nil
}

// nameOf returns the :f of op, or "".
func nameOf(op *edn.Value) string { return cmp.Or(op.Get("f"), new(edn.Value)).Text }

// keyField returns the :key of op, or nil if it is missing or nil.
func keyField(op *edn.Value) *edn.Value {
	if key := op.Get("key"); !isNil(key) {
		return new(*key)
	}
	return nil
}

// parseInvocation parses an :invoke map.
func parseInvocation(op *edn.Value, seq uint64) (jepsenCall, error) {
	c := jepsenCall{name: nameOf(op), key: keyField(op), pos: position{invokeLine: op.Line}}
	c.function = functionNamed(c.name)
	if c.name == "" {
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
	c.op.Outcome = outcome
	c.succeeded = outcome == record.OK
	c.returnName = nameOf(op)
	c.returnKey = keyField(op)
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
		isBareCas := c.function == "cas" && second(inner) == nil // its pair is [old new]
		if inner == nil || !begins(&outer.Items[0]) || isBareCas {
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
		value = second(v)
		if value == nil {
			return "", nil, false
		}
		key = plainText(&v.Items[0])
		v = value
	}
	if s.versioned && !isNil(v) {
		v = second(v)
	}
	return key, v, v != nil
}

// keyOf returns the key of a call that has a model, or "" in a history without keys.
func (s valueShape) keyOf(c *jepsenCall) string {
	key, _, _ := s.split(&c.invokeValue)
	return key
}

// readLock fills in c.op for a lock call. Hazelcast's Jepsen tests report which client holds the
// lock. If a history does not, any client may release the lock.
func (s valueShape) readLock(c *jepsenCall) error {
	c.op.Action = record.Acquire
	c.op.Value = record.Somebody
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
	if c.isLock() {
		c.op.Key = key
		return s.readLock(c)
	}

	returned := invoked
	hasValue := !isNil(&c.returnValue) || c.function == "read"
	if c.op.Outcome == record.OK && hasValue {
		var ok bool
		var returnedKey string
		returnedKey, returned, ok = s.split(&c.returnValue)
		if !ok || returnedKey != key {
			return fmt.Errorf(":value %.*s does not match the invocation on line %d, whose "+
				":value is %.*s",
				quoteMax, c.returnValue.String(), c.pos.invokeLine,
				quoteMax, c.invokeValue.String())
		}
	}

	c.op.Key = key
	if c.function == "read" {
		return c.readResult(returned, kind)
	}

	bothNil := isNil(invoked) && isNil(returned)
	if !bothNil && returned.String() != invoked.String() {
		return fmt.Errorf(":value %.*s differs from the invocation on line %d, whose "+
			":value is %.*s",
			quoteMax, c.returnValue.String(), c.pos.invokeLine, quoteMax, c.invokeValue.String())
	}
	return c.readChange(invoked, kind)
}

// readResult fills in c.op for a read that has returned the given value.
func (c *jepsenCall) readResult(value *edn.Value, kind keyKind) error {
	c.op.Action = record.Get
	c.pos.readsNil = c.succeeded && isNil(value)
	switch {
	case !c.succeeded, isNil(value) && kind == stringKey:
	case isNil(value):
		c.op.Outcome = record.KeyMissing
	case kind == listKey:
		return readList(&c.op, value)
	default:
		c.op.Read = plainText(value)
	}
	return nil
}

// readChange fills in c.op for an append, write, or cas that was invoked with the given value.
func (c *jepsenCall) readChange(invoked *edn.Value, kind keyKind) error {
	if isNil(invoked) && kind == stringKey {
		invoked = &edn.Value{Kind: edn.String}
	}

	if c.function == "append" {
		c.op.Action = record.Append
		c.op.Value = plainText(invoked)
		if kind == listKey {
			c.op.Value = strconv.Quote(c.op.Value)
		}
		return nil
	}

	if c.function == "write" {
		c.op.Action = record.Clear
		if !isNil(invoked) {
			c.op.Action = record.Write
			c.op.Value = plainText(invoked)
		}
		return nil
	}

	to := second(invoked)
	if isNil(to) {
		return fmt.Errorf("invalid :value %.*s; want [old new], where new is not nil", quoteMax,
			c.invokeValue.String())
	}
	from := &invoked.Items[0]
	c.op.Action = record.CompareAndSet
	c.op.Expected = plainText(from)
	c.op.Value = plainText(to)
	if isNil(from) && kind == stringKey {
		c.op.Expected = ""
	} else if isNil(from) {
		casToPut(&c.op)
	}
	return nil
}
