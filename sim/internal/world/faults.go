package world

import (
	"fmt"
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/disk"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// faults are the faults of the run, and what is to begin them.
type faults struct {
	fault.Timeline
	toBegin  int        // how many wait for their moment
	strikes  []int      // the faults that begin now, before anything else happens
	changed  vtime.Time // when one last began or ended that is no stall
	triggers triggers
	spared   []sparedDisks
}

// triggers begin the faults that wait for something to happen.
type triggers struct {
	coverage.Triggers
	sink record.Sink // of the run: it gets each record before a fault strikes
}

// allOver reports whether no fault has yet to begin at its moment, or to end.
func (f *faults) allOver() bool { return f.toBegin == 0 && !f.Ending() }

func (w *World) resetFaults(sink record.Sink) {
	w.faults.Reset(w.config.Faults)
	w.faults.toBegin, w.faults.changed = 0, 0
	w.faults.strikes, w.faults.spared = w.faults.strikes[:0], w.faults.spared[:0]
	w.resetNemesis()
	w.resetTriggers(sink)
	w.resetThreads()
	for i := range w.config.Faults {
		w.awaitFault(i)
	}
}

// resetTriggers makes faults able to wait for records, if any needs to: that has a cost for every
// record.
func (w *World) resetTriggers(sink record.Sink) {
	waits := func(f fault.Fault) bool { return f.When != coverage.Condition{} }
	if w.config.Nemesis == nil && !slices.ContainsFunc(w.config.Faults, waits) {
		w.recorder.Reset(sink)
		return
	}
	w.faults.triggers.Reset()
	w.faults.triggers.sink = sink
	w.recorder.Reset(w.trigger())
}

// awaitFault schedules the i-th fault, or makes it wait for what it names.
func (w *World) awaitFault(i int) {
	f := w.faults.Fault(i)
	switch {
	case f.AtMoment():
		w.faults.toBegin++
		w.queue.Push(vtime.Event{Key: beginning(i, f.At)})
	case f.After == "":
		w.faults.triggers.Add(i, f.When)
	}
}

// trigger returns a sink that makes the faults strike that wait for a record.
func (w *World) trigger() record.Sink {
	t := &w.faults.triggers
	return func(r *record.Record) {
		if t.sink != nil {
			t.sink(r)
		}
		if w.second.began || w.hand.halted {
			return // no fault begins any more
		}
		if met := t.Observe(r); len(met) > 0 { // seldom
			w.faults.strikes = append(w.faults.strikes, met...)
		}
	}
}

// beginning and end are the keys of the i-th fault's events.
func beginning(i int, at vtime.Time) vtime.Key {
	return vtime.MakeKey(at, vtime.ClassFault, 0, uint64(2*i))
}

func end(i int, at vtime.Time) vtime.Key {
	return vtime.MakeKey(at, vtime.ClassFault, 0, uint64(2*i+1))
}

func (w *World) onFault(event vtime.Event) {
	i := int(event.Ordinal() / 2)
	begins := event.Ordinal()%2 == 0
	if begins {
		w.faults.toBegin--
	}
	switch {
	case w.second.began: // no fault begins, and those still in force stay
	case begins:
		w.strike(i)
	case w.faults.End(i): // unless its counterpart has ended it before
		if w.faults.Fault(i).Do != record.Stall {
			w.faults.changed = event.At
		}
		w.recorder.Next()
		w.applyFaults()
	}
}

// strike begins the i-th fault. One that holds a thread begins when a thread comes to its line.
func (w *World) strike(i int) {
	f := w.faults.Fault(i)
	view := w.view()
	struck := f.Resolve(&view, chanceOf(w.seed, i))
	if f.Do == record.Stall && struck != 0 {
		t := &w.hosts[struck.Next(raft.None)].threads
		t.faults = append(t.faults, i)
		return
	}
	w.recorder.Next()
	w.faults.changed = w.recorder.Now()
	spared := raft.ServerSet(0)
	if f.Do.DamagesDisk() {
		found := struck
		struck = w.expendable(found)
		spared = found &^ struck
	}
	r := record.Record{
		Kind: record.FaultBegan, Number: uint64(i + 1), Verb: f.Do, Text: f.String(),
		Servers: struck, Bound: f.For,
	}
	if f.Do == record.TransferLeader && f.Lasts() {
		r.Bound = w.handoverMax()
	}
	if struck.Len() == 1 {
		r.Server = struck.Next(raft.None)
	}
	nobody := struck == 0 && (f.Node.Kind != 0 || f.Do == record.AddNode)
	r.Success = !nobody
	switch {
	case spared != 0:
		r.Text += fmt.Sprintf(stored.FaultSpared, spared)
		w.faults.spared = append(w.faults.spared, sparedDisks{i, spared})
	case nobody:
		r.Text += stored.FaultMissed
	case f.Do == record.ForceCluster:
		r.Text += stored.FaultOthersOff
	}
	w.recorder.Emit(r)
	if nobody {
		w.faults.Miss(i)
	} else {
		w.putInForce(i, struck)
	}
	w.applyFaults()
}

// putInForce puts the i-th fault in force, and does what it does only once to the servers that it
// strikes.
func (w *World) putInForce(i int, struck raft.ServerSet) {
	f, now := w.faults.Fault(i), w.recorder.Now()
	w.faults.Begin(i, now, struck)
	if f.For != 0 {
		w.queue.Push(vtime.Event{Key: end(i, now.Add(f.For))})
	}
	if f.PreVote != nil {
		w.each(struck&w.members, func(s *server.Server) {
			w.hosts[s.ID()].config.Raft.PreVote = *f.PreVote
		})
	}
	switch {
	case f.Do == record.ClockJump:
		w.each(struck, func(s *server.Server) { s.JumpClock(f.Jump) })
	case f.Do == record.Stand:
		w.each(struck, (*server.Server).StandForElection)
	case f.Do == record.Reinstall:
		w.each(struck&w.members, func(s *server.Server) {
			w.crash(s.ID())
			s.Reinstall()
			w.ruined = w.ruined.Without(s.ID())
		})
	case f.Do == record.Restart:
		w.switchedOff &^= struck
	case f.Do == record.ForceCluster:
		w.goOnFrom(struck.Next(raft.None))
	case f.Do.DamagesDisk():
		w.damage(f.Do, struck)
	case f.Do == record.TransferLeader:
		w.askForTransfer(i, struck.Next(raft.None))
	case f.Do.ChangesMembership():
		w.beginChanges(i, struck)
	}
}

// view describes the cluster to a fault that looks for its target.
func (w *World) view() fault.View {
	view := fault.View{
		Members: w.members, Leader: w.leader(), Membership: w.membership(), Ruined: w.ruined,
		Left: w.leftBehind | w.leavers, Witnesses: w.preferences.witnesses,
	}
	if int(w.nextID) <= w.config.Identities() {
		view.Joiner = w.nextID
	}
	for id := w.members.Next(raft.None); id != raft.None; id = w.members.Next(id) {
		s := &w.servers[id]
		switch {
		case s.State() == server.Down:
			view.Down = view.Down.With(id)
		case s.State() == server.Paused:
			view.Paused = view.Paused.With(id)
		case s.Role() == raft.Follower:
			view.Follows = view.Follows.With(id)
		case s.Role() == raft.Candidate, s.Role() == raft.PreCandidate:
			view.Stands = view.Stands.With(id)
		}
	}
	return view
}

// applyFaults records which faults have ended, and puts the world in the state that those in force
// want. It is all that ends a fault: no fault is undone by code of its own.
func (w *World) applyFaults() {
	w.leadership = leadership{}
	for _, i := range w.faults.Ended() {
		f := w.faults.Fault(i)
		w.recorder.Emit(record.Record{
			Kind: record.FaultEnded, Number: uint64(i + 1), Verb: f.Do, Text: f.String(),
		})
	}
	w.updateLinks()
	down := w.faults.Held(record.Crash) | w.faults.Held(record.PowerLoss)
	down |= w.stopped | w.switchedOff
	paused := w.faults.Held(record.Pause)
	for id := w.members.Next(raft.None); id != raft.None; id = w.members.Next(id) {
		w.updateClock(id)
		w.revertDisk(id)
		w.updateDisk(id)
		w.updateStore(id)
		w.updateProcessor(id)
		w.updateProcess(id, down.Has(id), paused.Has(id))
	}
	if !w.second.began {
		w.faults.strikes = append(w.faults.strikes, w.faults.Following()...)
	}
	if len(w.backlog) == 0 {
		w.wakeLeaderless()
	}
}

func (w *World) updateClock(id raft.ServerID) {
	drift := w.hosts[id].drift
	if f := w.faults.Last(record.ClockDrift, id); f != nil {
		drift = f.Drift
	}
	w.servers[id].SetDrift(drift)
}

// updateDisk may end a stall, and then the server has news of its disk.
func (w *World) updateDisk(id raft.ServerID) {
	condition := disk.Condition{
		Stalled: w.faults.Last(record.StallDisk, id) != nil,
		Full:    w.faults.Last(record.DiskFull, id) != nil,
		Failing: w.faults.Last(record.IOError, id) != nil,
		Sound:   w.second.core.Has(id),
	}
	if f := w.faults.Last(record.SlowDisk, id); f != nil {
		condition.Slow = f.By
	}
	w.servers[id].Disk().SetCondition(condition)
	if w.servers[id].HasNews() {
		w.catchUp(id)
	}
}

// updateStore may end a stall, and then the server applies what has been committed meanwhile.
func (w *World) updateStore(id raft.ServerID) {
	s := &w.servers[id]
	if s.StallStore(w.faults.Last(record.StallStore, id) != nil) && s.State() != server.Down {
		w.interrupt(s)
	}
}

func (w *World) updateProcessor(id raft.ServerID) {
	w.slow, w.hosts[id].stepTime = w.slow.Without(id), random.Distribution{}
	if w.sharesMachine(id) && w.config.Groups.Step > 0 {
		w.slow = w.slow.With(id)
	}
	if f := w.faults.Last(record.SlowCPU, id); f != nil {
		w.slow, w.hosts[id].stepTime = w.slow.With(id), f.By
	}
}

// updateProcess crashes, restarts, pauses or resumes the server, if that is not its state already.
func (w *World) updateProcess(id raft.ServerID, down, paused bool) {
	s := &w.servers[id]
	if down {
		w.crash(id)
	}
	if !down && s.State() == server.Down && !w.ruined.Has(id) {
		w.restart(id)
	}
	if paused && s.State() == server.Running {
		s.Pause()
	}
	if !paused && s.State() == server.Paused {
		s.Resume()
		w.catchUp(id)
	}
}
