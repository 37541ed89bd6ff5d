package cluster

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/operating/logs/lines"
)

// A messageKey identifies a message in the logs of both its sender and its receiver.
type messageKey struct {
	what     lines.Kind // the kind of the sender's fact
	from, to raft.ServerID
	message  raft.MessageType
	term     raft.Term
}

// link sets the cause of each entry that logs the receipt of a message to the entry that logs its
// sending. Indistinguishable messages are not linked.
func link(logs []serverLog) {
	causes := make(map[messageKey]*entry)
	arrived := make(map[messageKey]*entry)
	for _, log := range logs {
		for i := range log {
			key := log[i].sends()
			if _, twice := causes[key]; twice {
				causes[key] = nil
			} else if key.what != 0 {
				causes[key] = &log[i]
			}
		}
	}

	for _, log := range logs {
		for i := range log {
			m := &log[i]
			key := log[i].receives()
			if key.what == 0 || key.term == 0 || m.Peer == m.Server {
				continue
			}
			if other := arrived[key]; other != nil && other.Kind == m.Kind && key.to != raft.None {
				other.cause = nil
				continue
			}
			m.cause = causes[key]
			arrived[key] = m
		}
	}
}

// sends returns the message that m logs as sent.
func (m *entry) sends() messageKey {
	if m.Term == 0 || m.Count > 0 {
		return messageKey{}
	}
	switch m.Kind {
	case lines.VoteRequested:
		return messageKey{lines.VoteRequested, m.Server, m.Peer, m.Message, m.Term}
	case lines.VoteGranted, lines.VoteRejected:
		return messageKey{lines.VoteGranted, m.Server, m.Peer, m.Message, m.Term}
	case lines.BecameLeader:
		return messageKey{lines.BecameLeader, m.Server, raft.None, 0, m.Term}
	case lines.TransferStarted:
		return messageKey{lines.TransferStarted, m.Server, m.Peer, 0, m.Term}
	}
	return messageKey{}
}

// receives returns the message that m logs as received.
func (m *entry) receives() messageKey {
	switch m.Kind {
	case lines.VoteGranted, lines.VoteRejected:
		return messageKey{lines.VoteRequested, m.Peer, m.Server, m.Message, m.Term}
	case lines.GrantReceived, lines.RejectionReceived:
		return messageKey{lines.VoteGranted, m.Peer, m.Server, m.Message, m.Term}
	case lines.TransferReceived:
		return messageKey{lines.TransferStarted, m.Peer, m.Server, 0, m.Term}
	case lines.LeaderSeen:
		return messageKey{lines.BecameLeader, m.Leader, raft.None, 0, m.Term}
	case lines.HigherTerm:
		if m.Message == raft.RequestVote {
			return messageKey{lines.VoteRequested, m.Peer, m.Server, m.Message, m.Term}
		}
		return messageKey{lines.BecameLeader, m.Peer, raft.None, 0, m.Term}
	}
	return messageKey{}
}
