package check

import "raftkv/raft"

// horizon returns the lowest index that can still matter. No log has the entries before it: all
// servers, including those that are down, have snapshots on disk that stand for them. A server that
// has no snapshot yet keeps the horizon at 0: old messages may still reach it.
func (j *Judges) horizon() raft.Index {
	if j.keepsAll {
		return 0
	}
	lowest := j.lastCommitted()
	if j.lowestRequested != 0 {
		lowest = min(lowest, j.lowestRequested)
	}
	for id := j.started.Next(raft.None); id != raft.None; id = j.started.Next(id) {
		lowest = min(lowest, j.servers[id].disk.durable.base)
	}
	return lowest
}

// forgetLogs drops what is before the horizon, once that is half of everything. So memory does not
// grow with the length of a run, and a record costs amortised O(1).
func (j *Judges) forgetLogs() {
	horizon := j.horizon()
	log := j.commitment(horizon).log
	if horizon <= j.committed.base || 2*int(log) < len(j.tree.nodes) {
		return
	}
	j.tree.prune(log)
	j.committed.forget(horizon)
	j.applied.forget(horizon)
	for i := range j.committed.items {
		j.tree.remap(&j.committed.items[i].log)
	}
	for i := range j.elections {
		j.tree.remap(&j.elections[i].log)
		j.tree.remap(&j.elections[i].highestCommit.log)
	}
	for id := range j.servers {
		j.servers[id].forget(&j.tree, horizon)
	}
}

// forget drops what is known of the server's logs before the horizon.
func (s *server) forget(t *tree, horizon raft.Index) {
	s.logUnknown = s.logUnknown || t.wasPruned(s.tip())
	s.log.forget(horizon)
	for i := range s.log.items {
		t.remap(&s.log.items[i])
	}
	t.remap(&s.unwrittenChange)
	t.remap(&s.restored.snapshot)
	s.disk.durable.remap(t)
	for i := range s.disk.pending {
		s.disk.pending[i].remap(t)
	}
}

func (w *diskState) remap(t *tree) {
	t.remap(&w.log)
	t.remap(&w.snapshot)
}
