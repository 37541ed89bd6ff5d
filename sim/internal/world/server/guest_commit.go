package server

import raft "raftkv/raft/api"

// A leader whose writes block may commit an entry in the step that writes it, if it is a sole
// voter. In a real server, that commit follows the return of fsync. A step does not show that
// order, so the driver restores it: the commit takes effect when the write is durable, and until
// then the server applies and sends nothing.

// A deferredCommit is a commit that waits for a write. The zero value means that there is none.
type deferredCommit struct {
	write        uint64
	applyThrough raft.Index // the highest ApplyThrough of the outputs since the commit
}

// deferCommit removes a commit that must wait from the view and the output of the last step, or
// adds one whose write has become durable. The argument shown is the commit in the previous view.
func (d *guestDriver) deferCommit(shown raft.LogState) {
	v := &d.lastView
	out := &d.out
	if d.in.Type == raft.Persisted && d.deferred.write <= d.disk.Stable() {
		out.ApplyThrough = max(out.ApplyThrough, d.deferred.applyThrough)
		d.deferred = deferredCommit{}
	}
	if v.Role == raft.Leader && out.SaveFrom != 0 && v.Commit.Index >= out.SaveFrom {
		// The commit of the earlier entries must not wait. It may be the reason for the write, as
		// when a leader leaves joint consensus.
		earlier := out.SaveFrom - 1
		if d.deferred.write == 0 && earlier > shown.Index && d.isOfCurrentTerm(earlier) {
			shown = raft.LogState{Index: earlier, Term: v.CurrentTerm}
		}
		d.deferred.write = d.disk.Issued() + 1
	}
	if d.deferred.write != 0 {
		d.deferred.applyThrough = max(d.deferred.applyThrough, out.ApplyThrough)
		out.ApplyThrough = 0
		v.Commit = shown
	}
}

// isOfCurrentTerm reports whether the guest's log has an entry of its current term at index i.
func (d *guestDriver) isOfCurrentTerm(i raft.Index) bool {
	return i >= d.lastView.First && d.impl.Entry(i).Term == d.lastView.CurrentTerm
}
