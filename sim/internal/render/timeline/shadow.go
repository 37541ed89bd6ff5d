package timeline

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/vtime"
)

// shadow is one server as the story knows it: what it is by its records, and what was told of it.
type shadow struct {
	*tracker.Server

	snapshot raft.Index // the last entry that its newest one stands for
	cut      cut
	// installed is the last entry of the newest that was a leader's; the disk may not hold it yet.
	installed raft.Index
	offered   [raft.MaxServers + 1]offer // snapshots that it has sent as a leader, as it was told

	pushed    vtime.Time     // when a fault had its timeout run out, whatever it heard
	gap       bool           // it missed something: its log may have to catch up
	behind    bool           // it was told that it begins to catch up
	unheard   bool           // nobody was reached by its last request for votes
	unreached raft.ServerSet // by its last message to many, as it was told

	confirmed raft.ServerSet // the servers that answered its last question whether it leads

	reactions [8]reaction // the last that were told
}

// reaction is how a server answers another's request; told once, however often it is asked again.
type reaction struct {
	to      raft.MessageType
	peer    raft.ServerID
	term    raft.Term
	index   raft.Index
	granted bool
	lost    bool
}

// news reports whether the reaction is none of those told last, and remembers it. One that arrives
// is news after one that was lost, but not the other way round.
func (s *shadow) news(r reaction) bool {
	arrived := r
	arrived.lost = false
	if slices.Contains(s.reactions[:], r) || slices.Contains(s.reactions[:], arrived) {
		return false
	}
	copy(s.reactions[1:], s.reactions[:])
	s.reactions[0] = r
	return true
}

// letter is the role as the strip shows it.
func (s *shadow) letter() byte {
	switch s.State {
	case tracker.Gone:
		return ' '
	case tracker.Down, tracker.Ruined:
		return 'x'
	case tracker.Paused:
		return 'z'
	}
	switch s.Role {
	case raft.Leader:
		return 'L'
	case raft.Candidate:
		return 'C'
	case raft.PreCandidate:
		return 'P'
	}
	return '.'
}

// forget: after a crash, what was told of its last life is news again.
func (s *shadow) forget() {
	s.gap, s.behind, s.unheard, s.reactions = false, false, false, [8]reaction{}
}

// isHopeless reports whether the server is a candidate from which no other has heard.
func (s *shadow) isHopeless(id raft.ServerID) bool {
	return s.Role == raft.Candidate && s.unheard && s.Votes.Without(id) == 0
}
