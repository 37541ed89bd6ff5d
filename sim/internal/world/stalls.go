package world

import (
	"math"
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// Stalls is how chance holds threads of servers. The zero Stalls holds none.
type Stalls struct {
	Every       uint64         // how many statements run from one to the next, on average
	Least, Most vtime.Duration // how long one lasts: see [random.LogBetween]
}

// StallsMax is the limit on the stalls that a run draws, for the same reason as [fault.DrawnMax].
const StallsMax = 10_000

// threads are the threads of a server that can be held. They ask as guest.Stalls says.
//
// A stall is as likely before each statement, whatever has run since the last one. So the gap to
// the next one can be drawn again whenever the server asks.
type threads struct {
	world  *World
	id     raft.ServerID
	faults []int  // those that hold the first thread that comes to their line, in order
	counts bool   // chance has said how many statements run until it holds a thread
	due    bool   // it holds one before the next statement that it can
	drawn  uint64 // how many occasions chance has had
}

// resetThreads has the servers ask where their threads stall, if any does.
func (w *World) resetThreads() {
	w.stallsLeft = 0
	if every := w.config.Stalls.Every; every != 0 {
		w.stallsLeft, w.stallGap = StallsMax, random.ExponentialOf(int64(every))
	}
	stalls := func(f fault.Fault) bool { return f.Do == record.Stall }
	any := w.stallsLeft > 0 || slices.ContainsFunc(w.config.Faults, stalls)
	for id := range w.servers {
		w.servers[id].HeldBy(nil)
		if any {
			w.hosts[id].threads = threads{world: w, id: raft.ServerID(id)}
			w.servers[id].HeldBy(&w.hosts[id].threads)
		}
	}
}

// Next returns how many statements run until the next question.
func (t *threads) Next() int {
	w := t.world
	t.counts = false
	switch {
	case len(t.faults) > 0 && !w.threadsRun(), t.due:
		return 0
	case w.stallsLeft == 0 || w.threadsRun():
		return math.MaxInt
	}
	t.counts = true
	return max(0, int(w.stallGap.Draw(t.chance().Draw(random.StallGap)))-1)
}

// SeeksThread reports whether the i-th fault is to hold a thread, and none has come to its line.
func (w *World) SeeksThread(i int) bool {
	return w.faults.Fault(i).Do == record.Stall && slices.ContainsFunc(w.hosts, func(h host) bool {
		return slices.Contains(h.threads.faults, i)
	})
}

// chance is its next occasion.
func (t *threads) chance() random.Occasion {
	t.drawn++
	return random.NewStream(t.world.seed, random.Server(uint8(t.id))).For(t.drawn)
}

// Hold returns for how long a thread waits before a statement.
func (t *threads) Hold(s server.Statement) int64 {
	w := t.world
	if w.threadsRun() {
		t.due = false
		return 0
	}
	at := slices.IndexFunc(t.faults, func(i int) bool { return w.faults.Fault(i).Line == s.At })
	if at >= 0 {
		i := t.faults[at]
		t.faults = slices.Delete(t.faults, at, at+1)
		return w.stall(t.id, i)
	}
	if w.stallsLeft > 0 && !t.due {
		every := w.config.Stalls.Every
		t.due = t.counts || random.Below(t.chance().Draw(random.StallGap), every) == 0
	}
	if !t.due || s.Again || w.faults.changed == w.recorder.Now() {
		return 0
	}
	return t.holdByChance(s.At)
}

// holdByChance draws a stall as a fault, which a scenario can have in its place: that holds the
// first thread which comes to the line from its moment on. So chance holds no other, and none while
// another fault of that moment may come first.
func (t *threads) holdByChance(line string) int64 {
	w := t.world
	least, most := int64(w.config.Stalls.Least), int64(w.config.Stalls.Most)
	lasts := random.LogBetween(t.chance().Draw(random.StallLength), least, most)
	w.faults.Add(fault.Fault{
		Do: record.Stall, Node: fault.On(t.id), Line: line, At: w.recorder.Now(),
		For: vtime.Duration(lasts),
	})
	w.stallsLeft--
	t.due = false
	return w.stall(t.id, w.faults.Len()-1)
}

// threadsRun reports whether no thread is held any more: all go on when the cluster heals.
func (w *World) threadsRun() bool {
	return w.second.began || w.hand.halted || w.recorder.Now() >= w.phaseEnd()
}

// stall begins the i-th fault, which holds a thread of the server, and returns for how long, by the
// server's clock.
func (w *World) stall(id raft.ServerID, i int) int64 {
	f, lasts := w.faults.Fault(i), w.phaseEnd().Sub(w.recorder.Now())
	if f.For != 0 {
		lasts = min(lasts, f.For)
	}
	struck := raft.SetOf(id)
	w.recorder.Emit(record.Record{
		Kind: record.FaultBegan, Number: uint64(i + 1), Verb: f.Do, Text: f.String(),
		Server: id, Servers: struck, Bound: f.For, Success: true,
	})
	w.recorder.Emit(record.Record{Kind: record.Stalled, Server: id, Text: f.Line, Bound: lasts})
	w.putInForce(i, struck)
	w.leadership = leadership{}
	return int64(w.servers[id].ByClock(lasts))
}
