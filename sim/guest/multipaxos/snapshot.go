package multipaxos

import raft "raftkv/raft/api"

// onSnapshotTaken compacts the slots that a new snapshot covers, except for the last
// TrailingEntries of them.
func (s *node) onSnapshotTaken(taken *raft.Snapshot, out *raft.Output) {
	if taken.Index <= s.snapshot.Index {
		return // a newer snapshot has been installed
	}
	s.snapshot = *taken
	through := taken.Index - min(taken.Index, Slot(s.options.TrailingEntries))
	if through > s.base {
		s.compact(through)
		out.CutThrough = through
	}
}

// compact discards the slots through the given one, which a snapshot must cover.
func (s *node) compact(through Slot) {
	s.pvalues = append([]pvalue(nil), s.pvalues[min(through, s.end())-s.base:]...)
	s.base = through
}

// sendSnapshot sends the latest snapshot to a server that needs compacted slots.
func (s *node) sendSnapshot(to raft.ServerID, out *raft.Output) {
	s.send(&message{kind: install, to: to, snapshot: s.snapshot}, out)
}

// onInstall installs a leader's snapshot if it is ahead of s.chosen. Values accepted in later slots
// are kept.
func (s *node) onInstall(m *message, out *raft.Output) {
	if ownerOf(m.ballot) == s.id {
		s.onSnapshotFromAcceptor(m, out)
		return
	}
	if m.ballot < s.promised {
		s.send(&message{kind: installed, to: m.from, rejected: true}, out)
		return
	}
	s.follow(m.from, out)
	if m.snapshot.Index > s.chosen {
		s.install(m.snapshot, out)
	}
	s.send(&message{kind: installed, to: m.from, snapshot: m.snapshot}, out)
}

// onSnapshotFromAcceptor handles a snapshot that an acceptor sent instead of a promise. The
// candidate installs it and repeats phase 1 for the remaining slots, with the voters of the
// snapshot's configuration. A candidate that is not one of those voters ignores the snapshot.
func (s *node) onSnapshotFromAcceptor(m *message, out *raft.Output) {
	isVoter := m.snapshot.Membership.Voters.Has(s.id)
	if s.role == raft.Candidate && isVoter && m.snapshot.Index > s.chosen {
		s.install(m.snapshot, out)
		s.prepare(out)
	}
}

func (s *node) install(snapshot raft.Snapshot, out *raft.Output) {
	last := snapshot.LogState
	out.InstallSnapshot = true
	out.Snapshot = snapshot

	out.DiscardLog = s.end() <= last.Index
	if !out.DiscardLog {
		// The disk keeps later slots only if it also holds the snapshot's last entry.
		rest := s.pvalues[last.Index-s.base-1:]
		rest[0] = pvalue{s.promised, Value{Term: last.Term, Kind: raft.NoOp}}
		out.SaveFrom = last.Index
		out.Entries = entriesOf(rest)
	}

	s.snapshot = snapshot
	s.chosen = last.Index
	s.members = snapshot.Membership
	s.compact(s.chosen)
}

// onInstalled resumes replication with the first slot after the snapshot.
func (s *node) onInstalled(m *message, out *raft.Output) {
	replicates := s.role == raft.Leader || s.announcing
	if !m.rejected && m.ballot == s.ballot && replicates {
		p := &s.progress[m.from]
		p.accepted = max(p.accepted, m.snapshot.Index)
		p.sent = max(p.sent, p.accepted)
		s.sendValues(m.from, 0, out)
	}
}
