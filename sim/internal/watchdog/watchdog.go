// Package watchdog calls the code of guests, which others have written, and gives up on it if it
// does not return: it may loop, wait for something that never comes, or end its goroutine, as the
// FailNow of a test does. Nothing else depends on how long a run takes.
package watchdog

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"sync/atomic"
	"time"

	"raftkv/sim/internal/sysinfo"
)

// Limit is how long a guest may take for one step. Millions of steps take that long. What counts is
// its share of the processor time of this process, so that a busy machine changes nothing; and time
// in which all wait.
var Limit = 10 * time.Second

// Full is called with words for it if a guest takes all the memory that there is in one step. Only
// the end of this process can stop that.
var Full = func(why string) { panic("watchdog: " + why) }

// Stuck is the panic of a call that did not return. It says so in words. The goroutine of the call
// is left behind, with all that it can reach.
type Stuck string

// Call is a call under way.
type Call struct {
	ended    chan struct{}
	steps    atomic.Uint64 // that have returned; from gone on, nobody waits for them
	survived bool
	bug      *Panic
}

const gone = 1 << 63

// lost is how many calls go on though nobody waits for them. They may compute forever.
var lost atomic.Int64

// Do calls f in a goroutine of its own, and returns when f does. If f ends its goroutine, so does
// Do, unless Survive was called. If f panics, so does Do, with a [*Panic]. If f neither returns nor
// steps on, Do panics with [Stuck]; if goOn reports that there is no more time, soon. Without goOn
// there always is.
func Do(what string, goOn func() bool, f func(*Call)) {
	c := &Call{ended: make(chan struct{})}
	go func() {
		defer close(c.ended)
		defer func() {
			if c.steps.Load() >= gone {
				lost.Add(-1)
			}
		}()
		defer func() {
			if value := recover(); value != nil {
				said, stack := Details(value)
				c.bug = &Panic{said, stack}
			}
		}()
		f(c)
		c.survived = true
	}()
	c.wait(what, goOn)
	switch {
	case c.bug != nil:
		panic(c.bug)
	case !c.survived:
		runtime.Goexit()
	}
}

// Step says that a guest has returned from a step. It never returns if nobody waits for it.
func (c *Call) Step() {
	if c != nil && c.steps.Add(1) > gone {
		select {}
	}
}

// Survive has Do return, though f does not.
func (c *Call) Survive() {
	if c != nil {
		c.survived = true
	}
}

func (c *Call) wait(what string, goOn func() bool) {
	// Ticks are counted, not time: a process that was suspended or got no processor has few.
	tick := min(Limit/10, 100*time.Millisecond)
	clock := time.NewTicker(tick)
	defer clock.Stop()
	var steps uint64
	var after, had time.Duration // since the last step: ticks, and what the guest had of them
	for used := sysinfo.Used(); ; {
		select {
		case <-c.ended:
			return
		case <-clock.C:
		}
		turn, before := tick, used
		used = sysinfo.Used()
		if busy := sysinfo.Busy(); busy > 0 { // else the guest waits, and nobody works for it
			turn = (used - before) / time.Duration(max(1, int64(busy)-lost.Load()))
		}
		after, had = after+tick, had+turn
		if now := c.steps.Load(); now != steps {
			steps, after, had = now, 0, 0
			continue
		}
		if all, _ := sysinfo.Taken(); all > sysinfo.Memory() {
			Full(fmt.Sprintf("%s uses more than %d MB of memory", what, sysinfo.Memory()>>20))
		}
		why := ""
		switch {
		case after >= Limit/10 && goOn != nil && !goOn():
			why = what + " had not returned when the time limit expired"
		case had >= Limit:
			why = fmt.Sprintf("%s did not return within %v", what, Limit)
		}
		if why != "" && c.steps.CompareAndSwap(steps, gone) {
			lost.Add(1)
			panic(Stuck(why))
		}
	}
}

// Panic is a panic in another goroutine, whose stack would be lost otherwise.
type Panic struct {
	Value any
	Stack []byte
}

// String returns what the panic has said.
func (p *Panic) String() string { return fmt.Sprint(p.Value) }

// Details returns the value of a panic, and its stack: from a [*Panic], or else the present one.
func Details(value any) (said any, stack []byte) {
	if p, ok := value.(*Panic); ok {
		return p.Value, p.Stack
	}
	return value, debug.Stack()
}

// A panic message longer than saidMax bytes is cut there and ends with saidCut. Records store the
// result, so both are file format and must not change.
const (
	saidMax = 4096
	saidCut = "..."
)

// Said returns the message of a recovered panic, cut to a length that can be stored. If recovered
// is nil, the step ended its goroutine, and Said returns a sentence that is for display only.
func Said(recovered any, who fmt.Stringer) string {
	if recovered == nil {
		return fmt.Sprintf("a step of %v did not return: its goroutine exited (runtime.Goexit or "+
			"t.FailNow)", who)
	}
	words := fmt.Sprint(recovered)
	if len(words) > saidMax {
		words = strings.ToValidUTF8(words[:saidMax], "") + saidCut
	}
	return words
}
