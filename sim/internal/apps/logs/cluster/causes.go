package cluster

import (
	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/lines"
)

// sent is what makes a message between two servers known again at its other end.
type sent struct {
	what     lines.Kind // that of its cause
	from, to raft.ServerID
	message  raft.MessageType
	term     raft.Term
}

// link finds for each event the one at another server that must have come before it: a request for
// a vote leaves before it arrives, and so does the answer. Of messages that are alike, none is
// known to be the one that arrived.
func link(logs []serverLog) {
	causes, arrived := make(map[sent]*moment), make(map[sent]*moment)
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
			m, key := &log[i], log[i].arrives()
			if key.what == 0 || key.term == 0 || m.Peer == m.Server || m.Count > 0 {
				continue
			}
			if other := arrived[key]; other != nil && other.Kind == m.Kind && key.to != raft.None {
				other.cause = nil
				continue
			}
			m.cause, arrived[key] = causes[key], m
		}
	}
}

// sends returns the message that an event shows to be on its way.
func (m *moment) sends() sent {
	if m.Term == 0 || m.Count > 0 {
		return sent{}
	}
	switch m.Kind {
	case lines.Asks:
		return sent{lines.Asks, m.Server, m.Peer, m.Message, m.Term}
	case lines.Grants, lines.Refuses:
		return sent{lines.Grants, m.Server, m.Peer, m.Message, m.Term}
	case lines.Leads:
		return sent{lines.Leads, m.Server, raft.None, 0, m.Term}
	case lines.HandsOver:
		return sent{lines.HandsOver, m.Server, m.Peer, 0, m.Term}
	}
	return sent{}
}

// arrives returns the message that must have come before an event.
func (m *moment) arrives() sent {
	switch m.Kind {
	case lines.Grants, lines.Refuses:
		return sent{lines.Asks, m.Peer, m.Server, m.Message, m.Term}
	case lines.Granted, lines.Denied:
		return sent{lines.Grants, m.Peer, m.Server, m.Message, m.Term}
	case lines.TakesOver:
		return sent{lines.HandsOver, m.Peer, m.Server, 0, m.Term}
	case lines.SeesLeader:
		return sent{lines.Leads, m.Leader, raft.None, 0, m.Term}
	case lines.Outranked:
		if m.Message == raft.RequestVote {
			return sent{lines.Asks, m.Peer, m.Server, m.Message, m.Term}
		}
		return sent{lines.Leads, m.Peer, raft.None, 0, m.Term}
	}
	return sent{}
}
