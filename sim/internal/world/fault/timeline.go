package fault

import (
	"iter"
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Timeline is the faults of a run, and which of them are in force. A server is down, paused or cut
// off as long as any fault in force keeps it so; faults may overlap. If several faults make
// something slow or change a clock, the last one in the list counts.
//
// The cost of each operation depends on how many faults are in force or wait for others, not on how
// many are over. active has the places of those in force, and follow of those that wait for another
// to end, both in the order of the list: states[i].active == (i is in active). named has the place
// of the first fault of each name, and ended the places of the faults that have ended since the
// last call of [Timeline.Ended].
type Timeline struct {
	faults []Fault
	states []state
	active []int
	follow []int
	ended  []int
	named  map[string]int
	begun  int // how many have begun, whether or not they found a target
}

// state is the state of a fault.
type state struct {
	begun  bool
	active bool
	since  vtime.Time
	struck raft.ServerSet // the servers that it still strikes
}

// Reset makes t the timeline of a new run. It only keeps its memory.
func (t *Timeline) Reset(faults []Fault) {
	clear(t.faults)
	clear(t.named)
	*t = Timeline{
		faults: t.faults[:0], states: t.states[:0], active: t.active[:0], follow: t.follow[:0],
		ended: t.ended[:0], named: t.named,
	}
	for i := range faults {
		t.Add(faults[i])
	}
}

// Add adds a fault to the end of the list.
func (t *Timeline) Add(f Fault) {
	i := len(t.faults)
	t.faults = append(t.faults, f)
	t.states = append(t.states, state{})
	if f.After != "" {
		t.follow = append(t.follow, i)
	}
	if _, twice := t.named[f.Name]; f.Name != "" && !twice {
		if t.named == nil {
			t.named = make(map[string]int)
		}
		t.named[f.Name] = i
	}
}

// Len returns how many faults there are.
func (t *Timeline) Len() int { return len(t.faults) }

// Fault returns the i-th fault, to be read only.
func (t *Timeline) Fault(i int) *Fault { return &t.faults[i] }

// Begin puts the i-th fault in force. struck are the servers that it strikes, if any. A
// counterpart, such as a restart, only ends other faults, and a fault with a momentary effect is
// over at once.
func (t *Timeline) Begin(i int, now vtime.Time, struck raft.ServerSet) {
	s := &t.states[i]
	s.begun = true
	t.begun++
	switch f := &t.faults[i]; {
	case f.Do == record.Restart || f.Do == record.Reinstall || f.Do == record.ForceCluster:
		t.release(record.Verb.TakesDown, struck)
	case f.Do == record.Resume:
		t.release(func(v record.Verb) bool { return v == record.Pause }, struck)
	case f.Do == record.Heal:
		t.heal()
	case f.Lasts():
		s.active, s.since, s.struck = true, now, struck
		if at, in := slices.BinarySearch(t.active, i); !in {
			t.active = slices.Insert(t.active, at, i)
		}
	}
}

// Miss begins the i-th fault, which has found no target: it is over at once.
func (t *Timeline) Miss(i int) {
	t.states[i].begun = true
	t.begun++
}

// release frees servers from all faults of some verbs.
func (t *Timeline) release(from func(record.Verb) bool, servers raft.ServerSet) {
	t.endIf(func(f *Fault, s *state) bool {
		if from(f.Do) {
			s.struck &^= servers
		}
		return from(f.Do) && s.struck == 0
	})
}

func (t *Timeline) heal() {
	t.endIf(func(f *Fault, _ *state) bool { return f.strikesLinks() })
}

// endIf ends the faults in force for which over returns true.
func (t *Timeline) endIf(over func(*Fault, *state) bool) {
	t.active = slices.DeleteFunc(t.active, func(i int) bool {
		s := &t.states[i]
		s.active = !over(&t.faults[i], s)
		if !s.active {
			t.ended = append(t.ended, i)
		}
		return !s.active
	})
}

// Heal frees the servers of a core from all faults on servers, and ends the faults that only strike
// links within the core. Links between the core and other members stay as they are.
func (t *Timeline) Heal(core, members raft.ServerSet) {
	t.endIf(func(f *Fault, s *state) bool {
		if f.strikesLinks() {
			links := f.links(s.struck, members)
			return !links.leave(core)
		}
		s.struck &^= core
		return s.struck == 0
	})
}

// Retire ends the faults that strike nothing else than a server that is gone for good. A membership
// change continues without the server that it removes.
func (t *Timeline) Retire(id raft.ServerID) {
	t.endIf(func(f *Fault, s *state) bool {
		if f.Do.ChangesMembership() || !s.struck.Has(id) {
			return f.From == id || f.To == id
		}
		s.struck = s.struck.Without(id)
		return s.struck == 0
	})
}

// Ended returns the faults that have ended since the last call, in that order. The slice belongs to
// t, and is valid until the next fault ends.
func (t *Timeline) Ended() []int {
	ended := t.ended
	t.ended = t.ended[:0]
	return ended
}

// Following returns the faults that begin now because the one that they wait for is over, in the
// order of the list. It returns each once.
func (t *Timeline) Following() []int {
	var following []int
	t.follow = slices.DeleteFunc(t.follow, func(i int) bool {
		begins := t.isOver(t.faults[i].After)
		if begins {
			following = append(following, i)
		}
		return begins
	})
	return following
}

// isOver reports whether the fault of that name has begun and is no longer in force.
func (t *Timeline) isOver(name string) bool {
	i, ok := t.named[name]
	return ok && t.states[i].begun && !t.states[i].active
}

// Ending reports whether a fault is in force that will end by itself, and is more than a stall: of
// those there may always be one.
func (t *Timeline) Ending() bool {
	return slices.ContainsFunc(t.active, func(i int) bool {
		f := &t.faults[i]
		return f.For != 0 && f.Do != record.Stall || f.Do == record.TransferLeader
	})
}

// End ends the i-th fault, and reports whether it was in force.
func (t *Timeline) End(i int) bool {
	at, was := slices.BinarySearch(t.active, i)
	if was {
		t.active = slices.Delete(t.active, at, at+1)
		t.states[i].active = false
		t.ended = append(t.ended, i)
	}
	return was
}

// Begun reports whether the i-th fault has begun, whether or not it found a target.
func (t *Timeline) Begun(i int) bool { return t.states[i].begun }

// AllBegun reports whether no fault is left that has not begun.
func (t *Timeline) AllBegun() bool { return t.begun == len(t.faults) }

// InForce reports whether the i-th fault is in force.
func (t *Timeline) InForce(i int) bool { return t.states[i].active }

// Since returns when the i-th fault began, which must be in force.
func (t *Timeline) Since(i int) vtime.Time { return t.states[i].since }

// Struck returns the servers that the i-th fault still strikes, which must be in force.
func (t *Timeline) Struck(i int) raft.ServerSet { return t.states[i].struck }

// Held returns the servers that faults of the verb in force strike.
func (t *Timeline) Held(by record.Verb) raft.ServerSet {
	var set raft.ServerSet
	for _, i := range t.active {
		if t.faults[i].Do == by {
			set |= t.states[i].struck
		}
	}
	return set
}

// HoldsAfter reports whether a fault of some verbs strikes the server now, and will still do so
// after that time if nothing ends it before.
func (t *Timeline) HoldsAfter(
	at vtime.Time, by func(record.Verb) bool, server raft.ServerID,
) bool {
	return slices.ContainsFunc(t.active, func(i int) bool {
		f, s := &t.faults[i], &t.states[i]
		return by(f.Do) && s.struck.Has(server) && (f.For == 0 || s.since.Add(f.For) > at)
	})
}

// Last returns the last fault in the list that is of the verb, is in force and strikes the server,
// or nil.
func (t *Timeline) Last(do record.Verb, on raft.ServerID) *Fault {
	for _, i := range slices.Backward(t.active) {
		if t.faults[i].Do == do && t.states[i].struck.Has(on) {
			return &t.faults[i]
		}
	}
	return nil
}

// OnLinks returns the faults in force that strike links, in the order of the list, each with the
// links among the members that it strikes.
func (t *Timeline) OnLinks(members raft.ServerSet) iter.Seq2[*Fault, *Links] {
	return func(yield func(*Fault, *Links) bool) {
		for _, i := range t.active {
			f := &t.faults[i]
			if !f.strikesLinks() {
				continue
			}
			links := f.links(t.states[i].struck, members)
			if !yield(f, &links) {
				return
			}
		}
	}
}
