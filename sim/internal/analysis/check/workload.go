package check

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/render/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A workloadView is what the checker knows of a user's workload program. The program does its own
// checking. Its failure violates Assertion, and if it never ends, it violates Liveness. Assertion
// is undecided until the program exits, so such a run does not pass if Liveness is excused or off.
type workloadView struct {
	id         raft.ServerID // of its machine, or None if there is no workload
	signaledAt vtime.Time    // when it received SIGTERM, or 0
	hasExited  bool
}

func (v *workloadView) isHung() bool { return v.signaledAt != 0 && !v.hasExited }

// observeWorkload handles r if it is a record of the workload's machine, and reports whether it is.
func (c *wholeChecker) observeWorkload(r *record.Record) bool {
	v := &c.workload
	switch {
	case v.id == raft.None || r.Server != v.id:
		return false
	case r.Kind == record.Started:
		c.undecided = c.undecided.With(Assertion)
	case r.Kind == record.Printed && r.Success && frozen.Note(r.Text) == frozen.Terminated:
		v.signaledAt = r.At
	case r.Kind == record.Crashed:
		v.hasExited, c.undecided = true, c.undecided.Without(Assertion)
	case r.Kind == record.Panicked && r.Key == frozen.Workload:
		c.failAssertion(r.Key, text.Line(text.Uncolored(r.Text)))
	case r.Kind == record.Panicked:
		return false
	}
	return true
}
