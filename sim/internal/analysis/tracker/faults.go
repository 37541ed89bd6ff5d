package tracker

import (
	"cmp"
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A Fault is an active fault.
type Fault struct {
	Number  uint64 // position in the run's fault list, starting at 1
	Verb    record.Verb
	Text    string         // as stored; display it with vocabulary.FaultText
	Targets raft.ServerSet // servers still affected; empty for a link fault
	Since   vtime.Time
	Until   vtime.Time // scheduled end, or vtime.Never
}

// Faults tracks the active faults of a run. The zero value is ready to use.
type Faults struct{ active []Fault }

// Active returns the active faults in order of their numbers. The slice is valid until the next
// call to Observe.
func (f *Faults) Active() []Fault { return f.active }

// Observe processes the next record of the run. It ignores records that do not affect faults.
func (f *Faults) Observe(r *record.Record) {
	switch r.Kind {
	case record.FaultBegan:
		f.onBegan(r)
	case record.FaultEnded:
		f.active = slices.DeleteFunc(f.active, func(fault Fault) bool {
			return fault.Number == r.Number
		})
	case record.Healed:
		f.onHealed(r)
	case record.Retired:
		f.release(raft.SetOf(r.Server), func(v record.Verb) bool { return !v.ChangesMembership() })
	}
}

func (f *Faults) onBegan(r *record.Record) {
	switch {
	case !r.Success:
	case r.Verb == record.Restart:
		f.release(r.Servers, record.Verb.TakesDown)
	case r.Verb == record.Resume:
		f.release(r.Servers, func(v record.Verb) bool { return v == record.Pause })
	case r.Lasts():
		fault := Fault{r.Number, r.Verb, r.Text, r.Servers, r.At, vtime.Never}
		if r.Bound != 0 {
			fault.Until = r.At.Add(r.Bound)
		}
		at, _ := slices.BinarySearchFunc(f.active, fault, func(a, b Fault) int {
			return cmp.Compare(a.Number, b.Number)
		})
		f.active = slices.Insert(f.active, at, fault)
	}
}

// onHealed removes the healed servers from all faults except link faults. Faults that remain active
// become permanent.
func (f *Faults) onHealed(r *record.Record) {
	f.release(r.Servers, func(v record.Verb) bool { return !v.StrikesLinks() })
	for i := range f.active {
		f.active[i].Until = vtime.Never
	}
}

// release removes servers from the targets of the faults whose verbs match the predicate. A fault
// that is left without targets is removed later, by its FaultEnded record.
func (f *Faults) release(servers raft.ServerSet, from func(record.Verb) bool) {
	for i := range f.active {
		if from(f.active[i].Verb) {
			f.active[i].Targets &^= servers
		}
	}
}
