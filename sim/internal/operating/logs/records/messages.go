package records

import (
	"time"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/operating/logs/cluster"
	"raftkv/sim/internal/operating/logs/lines"
)

// messages holds, for each event, the number on its link of the message that it sends and of the
// one that it receives. The number is 0 unless both ends are logged.
type messages struct{ sent, received []uint32 }

// A link is a message type, a sender, and a receiver.
type link struct {
	from, to raft.ServerID
	message  raft.MessageType
}

// match pairs the sending and the receipt of each vote request and response.
func match(events []cluster.Event) messages {
	m := messages{make([]uint32, len(events)), make([]uint32, len(events))}
	inFlight := make(map[link]int) // 1 + the index of the event that sent the last message
	counts := make(map[link]uint32)
	for i := range events {
		e := &events[i]
		out := link{e.Server, e.Peer, e.Message}
		in := link{e.Peer, e.Server, e.Message}
		switch e.Kind {
		case lines.VoteRequested:
			inFlight[out] = i + 1
			continue
		case lines.VoteGranted, lines.VoteRejected:
			out.message = responseTo(e.Message)
			inFlight[out] = i + 1
		case lines.VoteIgnored:
		case lines.GrantReceived, lines.RejectionReceived:
			in.message = responseTo(e.Message)
		default:
			continue
		}
		sent := inFlight[in] - 1
		if sent < 0 || !fits(&events[sent], e) {
			continue
		}
		delete(inFlight, in)
		in.message = 0 // one count for all messages of a link
		counts[in]++
		m.sent[sent] = counts[in]
		m.received[i] = counts[in]
	}
	return m
}

// maxTransit is the longest transit time of a message that cannot be matched by its term.
const maxTransit = 100 * time.Millisecond

// fits reports whether sent can be the message that came receives.
func fits(sent, came *cluster.Event) bool {
	if came.Kind == lines.VoteIgnored || sent.Term == 0 || came.Term == 0 {
		return came.At.Sub(sent.At) < maxTransit
	}
	return sent.Term == came.Term
}

func responseTo(m raft.MessageType) raft.MessageType {
	if m == raft.PreVote {
		return raft.PreVoteResponse
	}
	return raft.RequestVoteResponse
}
