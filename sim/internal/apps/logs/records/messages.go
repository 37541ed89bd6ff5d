package records

import (
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
)

// messages says of each event which message it sends and which arrives with it, by the number of
// the message on its link. It is 0 where nothing says that a message arrived, or that it was sent.
type messages struct{ sent, came []uint32 }

// link is a kind of message from one server to another.
type link struct {
	from, to raft.ServerID
	message  raft.MessageType
}

// match finds for each vote the request that it answers, and for each answer the vote.
func match(events []cluster.Event) messages {
	m := messages{make([]uint32, len(events)), make([]uint32, len(events))}
	onTheWay := make(map[link]int) // the event that sent the last message, and one more
	counts := make(map[link]uint32)
	for i := range events {
		e := &events[i]
		out, in := link{e.Server, e.Peer, e.Message}, link{e.Peer, e.Server, e.Message}
		switch e.Kind {
		case lines.Asks:
			onTheWay[out] = i + 1
			continue
		case lines.Grants, lines.Refuses:
			out.message = responseTo(e.Message)
			onTheWay[out] = i + 1
		case lines.Ignores:
		case lines.Granted, lines.Denied:
			in.message = responseTo(e.Message)
		default:
			continue
		}
		sent := onTheWay[in] - 1
		if sent < 0 || e.Server == e.Peer || !fits(&events[sent], e) {
			continue
		}
		delete(onTheWay, in)
		in.message = 0 // one count for all messages of a link
		counts[in]++
		m.sent[sent], m.came[i] = counts[in], counts[in]
	}
	return m
}

// soon is how long a message takes at most if its term does not tell which one it is: a server
// that ignores a request does not say of which term that was.
const soon = 100 * time.Millisecond

// fits reports whether a message can be the one that arrived.
func fits(sent, came *cluster.Event) bool {
	if came.Kind == lines.Ignores || sent.Term == 0 || came.Term == 0 {
		return came.At.Sub(sent.At) < soon
	}
	return sent.Term == came.Term
}

func responseTo(m raft.MessageType) raft.MessageType {
	if m == raft.PreVote {
		return raft.PreVoteResponse
	}
	return raft.RequestVoteResponse
}
