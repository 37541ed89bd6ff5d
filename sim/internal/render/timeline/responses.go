package timeline

import (
	"fmt"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/record"
)

// responses holds what a server has heard from its peers since it last became leader. It is the
// evidence for a confirmed read and for a lost majority.
type responses struct {
	// answered holds, for each peer, the event in which the leader sent the newest request that the
	// peer had received when it responded.
	answered [raft.MaxServers + 1]uint64
	// asked holds, for each peer, the event in which its newest request for a read index arrived.
	asked [raft.MaxServers + 1]uint64

	sinceQuorumCheck raft.ServerSet // the peers that have responded since the election timer fired
}

// A messageID identifies a message between servers.
type messageID struct {
	from, to raft.ServerID
	number   uint64
}

// noteRound stores the event of a leader's request, or of the request that a response follows.
func (s *Printer) noteRound(r *record.Record) {
	if !s.hasReads {
		return // the message can confirm none
	}
	id := messageID{r.Server, r.Peer, r.Number}
	switch r.Message {
	case raft.AppendEntries, raft.InstallSnapshot:
		remember(s.requestEvents, id, r.Event)
	case raft.AppendEntriesResponse, raft.InstallSnapshotResponse:
		remember(s.requestEvents, id, s.servers[r.Server].heard[r.Peer])
	}
}

// noteDelivered updates what the receiver of a message has heard from the sender.
func (s *Printer) noteDelivered(r *record.Record) {
	from := r.Server
	receiver := &s.servers[r.Peer]
	event := s.requestEvents[messageID{from, r.Peer, r.Number}]
	switch r.Message {
	case raft.AppendEntries, raft.InstallSnapshot:
		receiver.heard[from] = max(receiver.heard[from], event)
	case raft.AppendEntriesResponse, raft.InstallSnapshotResponse:
		if r.Term == receiver.Term {
			receiver.responses.add(from, event)
		}
	case raft.ReadIndex:
		receiver.responses.asked[from] = r.Event
	}
}

// add counts a response that follows a request of the given event.
func (r *responses) add(from raft.ServerID, event uint64) {
	r.answered[from] = max(r.answered[from], event)
	r.sinceQuorumCheck = r.sinceQuorumCheck.With(from)
}

// confirmationText returns a clause that names the voters that have responded to a request that a
// leader sent in the given event or later. It returns "" unless they and the leader are a majority.
func (s *Printer) confirmationText(leader raft.ServerID, since uint64) string {
	server := &s.servers[leader]
	m := s.cluster.Membership(leader)
	var ids raft.ServerSet
	for id, event := range server.responses.answered {
		if event != 0 && event >= since {
			ids = ids.With(raft.ServerID(id))
		}
	}
	ids &= m.Electors()
	if server.Role != raft.Leader || ids == 0 || !tracker.HasMajority(ids.With(leader), m) {
		return ""
	}
	return fmt.Sprintf("is confirmed as leader by %s, ", names(ids))
}

// lostMajorityText says why a leader steps down after a timeout, without a higher term.
func (s *Printer) lostMajorityText(c *step, server *serverView) string {
	heard := server.responses.sinceQuorumCheck.With(c.server)
	m := s.cluster.Membership(c.server)
	switch {
	case !tracker.HasMajority(heard, m):
		return s.vocab.StepsDown
	case c.timer == raft.ElectionTimer:
		return "its election timer fires, but it has heard from " + s.quorumText(heard, m)
	case !s.cluster.Reaches(c.server): // it counts ticks, so the start of its timeout is unknown
		return s.vocab.StepsDown
	}
	return noReason
}
