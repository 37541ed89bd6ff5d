package world

import (
	"math"
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// Stalls configures random stalls of the threads of servers. The zero Stalls disables them.
type Stalls struct {
	Every       uint64         // the mean number of statements between stalls
	Least, Most vtime.Duration // the bounds of a stall's duration; see [random.LogBetween]

	// PerLine makes a line less likely to stall the more often it has run, so that lines which run
	// seldom get their share. Every then applies only to the first executions of a line.
	PerLine bool
	// Locks restricts the stalls to the statements that take a lock. Every then counts only those.
	Locks bool
}

// isSelective reports whether the odds of a stall depend on the statement.
func (s *Stalls) isSelective() bool { return s.PerLine || s.Locks }

// If the odds depend on the statement, one of this many is counted and considered for a stall.
const perLineSample = 2

// gap returns the mean number of statements between two that are considered for a stall.
func (s *Stalls) gap() uint64 {
	if s.isSelective() {
		return min(s.Every, perLineSample)
	}
	return s.Every
}

// StallsMax limits the number of random stalls in a run, for the same reason as [fault.DrawnMax].
const StallsMax = 10_000

// stalls is the part of the fault injector that suspends individual threads of a guest. A thread
// stalls either at a source line named by a fault or at random.
type stalls struct {
	*environment
	faults *faultInjector

	left    int                 // how many more random stalls may occur
	gap     random.Distribution // the number of statements between random stalls
	servers []threadStalls      // indexed by ID
}

// threadStalls decides when the threads of one server stall. It implements guest.Stalls.
//
// A random stall is equally likely before each statement, regardless of how many statements have
// run since the last stall. The gap to the next stall can therefore be sampled again on each call.
type threadStalls struct {
	*stalls
	id       raft.ServerID
	armed    []int  // pending faults, in order; each stalls the first thread at its line
	counting bool   // Next has returned the gap to a random stall
	due      bool   // a random stall occurs before the next eligible statement
	samples  uint64 // the number of random values sampled so far

	considered map[string]uint64 // with [Stalls].PerLine, how often each line has been considered
}

// reset installs the stall hooks in the servers if the run can have stalls.
func (s *stalls) reset(env *environment, servers []server.Server, faults *faultInjector) {
	*s = stalls{environment: env, faults: faults, servers: zeroed(s.servers, len(servers))}
	if gap := s.config.Stalls.gap(); gap != 0 {
		s.left = StallsMax
		s.gap = random.ExponentialOf(int64(gap))
	}
	isStall := func(f fault.Fault) bool { return f.Do == record.Stall }
	enabled := s.left > 0 || slices.ContainsFunc(s.config.Faults, isStall)
	for id := range servers {
		servers[id].SetStalls(nil)
		if enabled {
			s.servers[id] = threadStalls{stalls: s, id: raft.ServerID(id)}
			servers[id].SetStalls(&s.servers[id])
		}
	}
}

// arm activates the i-th fault on server id. The first thread to reach the fault's source line will
// stall.
func (s *stalls) arm(id raft.ServerID, i int) {
	s.servers[id].armed = append(s.servers[id].armed, i)
}

// isArmed reports whether the i-th fault is still waiting for a thread.
func (s *stalls) isArmed(i int) bool {
	return slices.ContainsFunc(s.servers, func(t threadStalls) bool {
		return slices.Contains(t.armed, i)
	})
}

// over reports whether no more stalls can begin. None begins after the first phase.
func (s *stalls) over() bool {
	return s.phase.healed || s.phase.halted || s.recorder.Now() >= s.phase.end
}

// Next returns the number of statements to run before the next call of Hold.
func (t *threadStalls) Next() int {
	t.counting = false
	switch {
	case len(t.armed) > 0 && !t.over(), t.due:
		return 0
	case t.left == 0 || t.over():
		return math.MaxInt
	}
	t.counting = true
	return max(0, int(t.gap.Draw(t.sample(random.StallGap)))-1)
}

// sample returns the server's next random value.
func (t *threadStalls) sample(purpose random.Purpose) uint64 {
	t.samples++
	return random.NewStream(t.seed, random.Server(uint8(t.id))).For(t.samples).Draw(purpose)
}

// Hold returns how long a thread stalls before a statement.
func (t *threadStalls) Hold(s server.Statement) int64 {
	if t.over() {
		t.due = false
		return 0
	}
	at := slices.IndexFunc(t.armed, func(i int) bool { return t.faults.Fault(i).Line == s.At })
	if at >= 0 {
		i := t.armed[at]
		t.armed = slices.Delete(t.armed, at, at+1)
		return t.faults.beginStall(t.id, i)
	}
	if t.left > 0 && !t.due {
		t.due = t.counting || random.Below(t.sample(random.StallGap), t.config.Stalls.gap()) == 0
	}
	if t.due && t.config.Stalls.isSelective() {
		t.due = t.favors(s) && !s.Again
	}
	if !t.due || s.Again || t.faults.changed == t.recorder.Now() {
		return 0
	}
	return t.holdAtRandom(s.At)
}

// favors reports whether a statement that is considered for a stall gets one. With
// [Stalls].PerLine, the odds are inversely proportional to how often its line was considered.
func (t *threadStalls) favors(s server.Statement) bool {
	c := &t.config.Stalls
	count := uint64(1)
	if c.Locks && !s.TakesLock {
		return false
	}
	if c.PerLine {
		if t.considered == nil {
			t.considered = map[string]uint64{}
		}
		t.considered[s.At]++
		count = t.considered[s.At]
	}
	return random.Below(t.sample(random.StallGap), c.Every*count) < c.gap()
}

// holdAtRandom begins a random stall and adds it to the timeline, so that a scenario can list it as
// a fault.
//
// On replay, that fault stalls the first thread to reach the source line at or after the fault's
// start time. For the replay to match, the thread stalled here must be that same thread. Hold
// ensures this, and also avoids instants at which another fault began or ended.
func (t *threadStalls) holdAtRandom(line string) int64 {
	least := int64(t.config.Stalls.Least)
	most := int64(t.config.Stalls.Most)
	lasts := random.LogBetween(t.sample(random.StallLength), least, most)
	t.faults.Add(fault.Fault{
		Do: record.Stall, Node: fault.On(t.id), Line: line, At: t.recorder.Now(),
		For: vtime.Duration(lasts),
	})
	t.left--
	t.due = false
	return t.faults.beginStall(t.id, t.faults.Len()-1)
}

// beginStall begins the i-th fault, which stalls a thread of a server. It returns the duration by
// the server's clock.
func (in *faultInjector) beginStall(id raft.ServerID, i int) int64 {
	f := in.Fault(i)
	lasts := in.phase.end.Sub(in.recorder.Now())
	if f.For != 0 {
		lasts = min(lasts, f.For)
	}
	targets := raft.SetOf(id)
	in.recorder.Emit(record.Record{
		Kind: record.FaultBegan, Number: uint64(i + 1), Verb: f.Do, Text: f.String(),
		Server: id, Servers: targets, Bound: f.For, Success: true,
	})
	in.recorder.Emit(record.Record{Kind: record.Stalled, Server: id, Text: f.Line, Bound: lasts})
	in.activate(i, targets)
	in.revision++
	return int64(in.cluster.servers[id].LocalDuration(lasts))
}

// IsStallPending reports whether the i-th fault is a stall whose line no thread has reached yet.
func (w *World) IsStallPending(i int) bool { return w.faults.stalls.isArmed(i) }
