package multipaxos

import (
	"embed"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/checkname"
)

// The patterns match the names that do not end in _test.go.
//
//go:embed *[^_]????.go *[^t]???.go *[^e]??.go *[^s]?.go *[^t].go
var source embed.FS

func init() {
	guest.Register(guest.Protocol{
		Name: "multipaxos", Start: start, Source: source, Command: "go run ./sim",
		Repairs: true,
		Follows: []string{
			"pre_vote", "check_quorum", "read_index", "proposals_max", "snapshot_every",
			"trailing_entries", "transfer_leader",
			"add_node", "remove_node", "replace_node", "promote", "demote",
		},
		Unchecked: map[string]string{
			checkname.VoteUpToDate: "a server with missing values can become leader, and " +
				"learns them from the acceptors",
			checkname.CommitOwnTerm: "a new leader uses its own ballot to re-propose " +
				"values from earlier ballots",
			checkname.CommitVerified: "a restarted server reads from its disk which values are " +
				"chosen",
			checkname.AppendGoesOn: "the check relies on Raft-specific responses",
		},
		Words: words(),
	})
}

// start starts a server with what its disk holds. The first time, that is nothing.
func start(from *guest.Start, out *raft.Output) guest.Guest {
	disk := &from.Disk
	s := &server{id: from.ID, members: from.Founders, options: from.Options}
	s.promised, s.lacks, s.lacked = disk.CurrentTerm, disk.Lacks, disk.Lacks
	s.base, s.pvalues = disk.Base.Index, pvaluesOf(disk.Entries)
	s.snapshot, s.chosen = disk.Snapshot, disk.Snapshot.Index
	if s.lacks == (raft.Loss{}) {
		s.recalled = min(from.Commit, s.end())
	}
	if s.snapshot.Index != 0 {
		s.members = s.snapshot.Membership
	}
	s.role = raft.Follower
	s.news = s.acceptedAfter(s.base)
	waitForLeader(out)
	return s
}

// beginStep makes a server that has restarted know again what is chosen.
func (s *server) beginStep(out *raft.Output) {
	s.news, s.from, s.saved = s.news[:0], 0, s.hardState()
	s.learnThrough(s.recalled, out)
	if s.renews && s.mayLead() {
		s.prepare(out)
	}
	s.renews = false
}

// endStep hands out the writes that the disk needs, and the values that can be applied.
func (s *server) endStep(out *raft.Output) {
	if now := s.hardState(); now != s.saved || s.keeps {
		out.SaveHardState, out.HardState = true, now
		s.keeps = false
	}
	if s.from != 0 {
		// The disk replaces all that follows, so it gets that again.
		out.SaveFrom, out.Entries = s.from, entriesOf(s.pvalues[s.from-s.base-1:])
	}
	out.ApplyThrough = s.chosen
}

func (s *server) hardState() raft.HardState {
	return raft.HardState{CurrentTerm: s.promised, VotedFor: ownerOf(s.promised), Lacks: s.lacks}
}

func (s *server) others() raft.ServerSet { return s.members.Members().Without(s.id) }

// Accepted returns what the last step has accepted.
func (s *server) Accepted() []guest.Acceptance { return s.news }

// Open returns what it has accepted in slots that it does not know to be chosen.
func (s *server) Open() []guest.Acceptance { return s.acceptedAfter(s.chosen) }

func (s *server) acceptedAfter(slot Slot) (accepted []guest.Acceptance) {
	for slot++; slot <= s.end(); slot++ {
		if p := s.at(slot); p.ballot != 0 {
			a := guest.Acceptance{Slot: slot, Ballot: p.ballot, Value: p.value}
			accepted = append(accepted, a)
		}
	}
	return accepted
}

// View shows the server to the simulator. Its log holds the values that it knows to be chosen.
func (s *server) View() guest.View {
	last := s.snapshot.LogState
	if s.chosen > s.base {
		last = raft.LogState{Index: s.chosen, Term: s.at(s.chosen).value.Term}
	}
	hard := s.hardState()
	hard.Lacks = s.lacked // until the disk says that it is repaired
	return guest.View{
		Role: s.role, Leader: s.leaderKnown, HardState: hard,
		First: s.base + 1, Last: last, Commit: last, Snapshot: s.snapshot.LogState,
		Membership: s.members, Changing: s.isChanging(),
	}
}

// Entry returns the value that is chosen in a slot.
func (s *server) Entry(slot raft.Index) raft.Entry { return s.at(slot).value }
