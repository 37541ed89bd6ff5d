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

// call is an operation of Jepsen's. One map of the file says that a process begins it, and a later
// one how it ended. If nobody knows that, the process has crashed, and another takes its place.
type call struct {
	process     string
	function    string
	asked, told edn.Value // the values of both maps
	at          place
	o           record.Operation // without what the values say
}

// readJepsen reads a history of Jepsen's: the maps of all operations, in the order in which they
// happened.
func (h *History) readJepsen(maps iter.Seq2[edn.Value, error]) error {
	h.isJepsens = true
	calls, err := callsIn(maps)
	if err != nil {
		return err
	}
	s := shapeOf(calls)
	for i := range calls {
		c := &calls[i]
		if err := s.read(c); err != nil {
			return fmt.Errorf("line %d: %w", max(c.at.asked, c.at.told), err)
		}
		h.add("process "+c.process, c.at, c.o)
	}
	return nil
}

// endingOf returns the outcome of an operation that ends with a :type, 0 for another type.
func endingOf(event string) record.Outcome {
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

// callsIn pairs the maps of operations. What the nemesis does is left out.
func callsIn(maps iter.Seq2[edn.Value, error]) (calls []call, err error) {
	open := make(map[string]int) // the calls that have not ended, by their processes
	moment := uint64(0)
	for op, err := range maps {
		if err != nil {
			return nil, err
		}
		moment++
		process, event := plain(op.Get("process")), op.Get("type")
		if process == "" || event == nil {
			return nil, fmt.Errorf("line %d: invalid operation; want a map with :process, :type, "+
				":f, and :value", op.Line)
		}
		if _, err := strconv.ParseUint(process, 10, 64); err != nil {
			continue
		}
		at, isOpen := open[process]
		outcome := endingOf(event.Text)
		switch {
		case event.Text != "invoke" && outcome == 0:
			return nil, fmt.Errorf("line %d: invalid :type :%.*s; want :invoke, :ok, :fail, or "+
				":info", op.Line, quoteMax, event.Text)
		case event.Text == "invoke" && isOpen:
			return nil, fmt.Errorf("line %d: process %s invokes an operation before completing "+
				"the one on line %d", op.Line, process, calls[at].at.asked)
		case event.Text == "invoke":
			c, err := begin(&op, moment)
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
			calls[at].finish(&op, outcome, moment)
			delete(open, process)
		}
	}
	return calls, nil
}

// functions are the names in Jepsen's tests for requests to a register or a lock.
var functions = []string{"read", "write", "cas", "acquire", "release"}

// others are functions that are requests for something else.
var others = []struct {
	what  string
	names []string
}{
	{"a transaction (use Elle to check those)", []string{"txn"}},
	{"a set or counter operation", []string{"add", "remove"}},
	{"a list operation", []string{"append"}},
	{"a queue operation", []string{"enqueue", "dequeue", "drain", "send", "poll"}},
	{"a bank operation", []string{"transfer"}},
}

// begin reads the map with which an operation begins.
func begin(op *edn.Value, moment uint64) (call, error) {
	c := call{at: place{asked: op.Line}}
	if f := op.Get("f"); f != nil {
		c.function = f.Text
	}
	if !slices.Contains(functions, c.function) {
		is := "unknown"
		for _, other := range others {
			if slices.Contains(other.names, c.function) {
				is = other.what
			}
		}
		return c, fmt.Errorf("line %d: :f :%.*s is %s; only register and lock operations are "+
			"supported (:%s)", op.Line, quoteMax, c.function, is,
			strings.Join(functions, ", :"))
	}
	if v := op.Get("value"); v != nil {
		c.asked = *v
	}
	c.o.Invoked = moment
	c.o.InvokedAt, c.at.timed = timeOf(op)
	return c, nil
}

// finish reads the map with which the operation ended.
func (c *call) finish(op *edn.Value, outcome record.Outcome, moment uint64) {
	c.o.Outcome = outcome
	if v := op.Get("value"); v != nil {
		c.told = *v
	}
	c.at.told = op.Line
	c.o.Returned = moment
	c.o.ReturnedAt, _ = timeOf(op)
}

func timeOf(op *edn.Value) (at vtime.Time, known bool) {
	ns, err := strconv.ParseInt(plain(op.Get("time")), 10, 64)
	return vtime.Time(ns), err == nil && ns >= 0
}

// shape is the form of values other than a register's. It is the same in all of a history.
type shape struct {
	keyed     bool // [key value], as jepsen.independent makes them
	versioned bool // [version value], where nobody knows the version before the end
}

func shapeOf(calls []call) shape {
	s := shape{keyed: true}
	s.keyed = s.fits(calls, func(first *edn.Value) bool { return !isNil(first) })
	s.versioned = true
	s.versioned = s.fits(calls, isNil)
	return s
}

// fits reports whether all values that were asked for have this shape, and begin as they must.
func (s shape) fits(calls []call, begins func(*edn.Value) bool) bool {
	for i := range calls {
		c := &calls[i]
		outer := &c.asked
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

// second returns the second part of a pair; nil for any other value.
func second(v *edn.Value) *edn.Value {
	if v == nil || v.Kind != edn.Sequence || len(v.Items) != 2 {
		return nil
	}
	return &v.Items[1]
}

// part returns the key in a value, and what is for the register alone.
func (s shape) part(v *edn.Value) (key string, value *edn.Value, ok bool) {
	if s.keyed {
		if value = second(v); value == nil {
			return "", nil, false
		}
		key, v = plain(&v.Items[0]), value
	}
	if s.versioned && !isNil(v) {
		v = second(v)
	}
	return key, v, v != nil
}

// readLock completes a request for a lock. The tests of Hazelcast tell who got or had it, and those
// of other stores do not: then anybody may release it.
func (s shape) readLock(c *call) error {
	c.o.Action, c.o.Value = record.Acquire, record.Somebody
	if c.function == "release" {
		c.o.Action = record.Release
	}
	_, told, _ := s.part(&c.told)
	if told == nil {
		return nil
	}
	if holder := cmp.Or(told.Get("client"), told.Get("node")); !isNil(holder) {
		c.o.Value = plain(holder)
	}
	fence := told.Get("fence")
	if c.o.Action == record.Acquire && !isNil(fence) && plain(fence) == "0" {
		return errors.New("an :acquire with :fence 0 is a semaphore operation; only registers " +
			"and locks are supported")
	}
	return nil
}

// read completes the request of a call by its values. A register without a value has nil.
func (s shape) read(c *call) error {
	key, asked, _ := s.part(&c.asked)
	if c.function == "acquire" || c.function == "release" {
		c.o.Key = key
		return s.readLock(c)
	}
	told := asked
	if c.o.Outcome == record.OK && !(isNil(&c.told) && c.function != "read") {
		var ok bool
		var toldKey string
		if toldKey, told, ok = s.part(&c.told); !ok || toldKey != key {
			return fmt.Errorf(":value %.*s does not match the invocation on line %d, whose "+
				":value is %.*s",
				quoteMax, c.told.String(), c.at.asked, quoteMax, c.asked.String())
		}
	}
	c.o.Key = key
	if c.function == "read" {
		c.o.Action = record.Get
		switch {
		case c.o.Outcome != record.OK:
		case isNil(told):
			c.o.Outcome = record.KeyMissing
		default:
			c.o.Read = plain(told)
		}
		return nil
	}
	if !isNil(asked) && told.String() != asked.String() {
		return fmt.Errorf(":value %.*s differs from the invocation on line %d, whose "+
			":value is %.*s",
			quoteMax, c.told.String(), c.at.asked, quoteMax, c.asked.String())
	}
	if c.function == "write" {
		c.o.Action = record.Clear
		if !isNil(asked) {
			c.o.Action, c.o.Value = record.Write, plain(asked)
		}
		return nil
	}
	to := second(asked)
	if isNil(to) {
		return fmt.Errorf("invalid :value %.*s; want [old new], where new is not nil", quoteMax,
			c.asked.String())
	}
	from := &asked.Items[0]
	c.o.Action, c.o.Expected, c.o.Value = record.CompareAndSet, plain(from), plain(to)
	if isNil(from) {
		expectNone(&c.o)
	}
	return nil
}
