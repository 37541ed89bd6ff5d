package tracker

import (
	"cmp"
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Fault is a fault in force.
type Fault struct {
	Number uint64 // in the list of the run, from 1
	Verb   record.Verb
	Text   string         // as stored; display it with vocabulary.FaultText
	Struck raft.ServerSet // the servers that it still strikes; none if it strikes links by name
	Since  vtime.Time
	Until  vtime.Time // when it ends by itself, or vtime.Never
}

// Faults is the faults in force. The zero value is ready for the first record of a run.
type Faults struct{ inForce []Fault }

// InForce returns the faults in force, by their numbers. The slice is f's own, until the next
// record.
func (f *Faults) InForce() []Fault { return f.inForce }

// Observe takes the next record of the run. Of all others it takes no notice.
func (f *Faults) Observe(r *record.Record) {
	switch r.Kind {
	case record.FaultBegan:
		f.onBegan(r)
	case record.FaultEnded:
		f.inForce = slices.DeleteFunc(f.inForce, func(one Fault) bool {
			return one.Number == r.Number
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
		one := Fault{r.Number, r.Verb, r.Text, r.Servers, r.At, vtime.Never}
		if r.Bound != 0 {
			one.Until = r.At.Add(r.Bound)
		}
		at, _ := slices.BinarySearchFunc(f.inForce, one, func(a, b Fault) int {
			return cmp.Compare(a.Number, b.Number)
		})
		f.inForce = slices.Insert(f.inForce, at, one)
	}
}

// onHealed: what is still in force then ends no more.
func (f *Faults) onHealed(r *record.Record) {
	f.release(r.Servers, func(v record.Verb) bool { return !v.StrikesLinks() })
	for i := range f.inForce {
		f.inForce[i].Until = vtime.Never
	}
}

// release frees servers from the faults of some verbs. Of those that strike nobody any more the
// end is recorded.
func (f *Faults) release(servers raft.ServerSet, from func(record.Verb) bool) {
	for i := range f.inForce {
		if from(f.inForce[i].Verb) {
			f.inForce[i].Struck &^= servers
		}
	}
}
