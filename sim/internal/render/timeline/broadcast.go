package timeline

import (
	"fmt"
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// A broadcast is a message sent to several servers.
type broadcast struct {
	to      raft.ServerSet
	lost    raft.ServerSet
	reasons []string // the distinct stored causes of the losses

	retransmitted bool // the lost messages will be retransmitted
	isPartial     bool // a server in lost receives another of the step's messages
}

// A reply is a message sent to one server, usually a response.
type reply struct {
	record.Record
	lost          string // the cause of its loss, or ""
	retransmitted bool   // it will be retransmitted
}

// lose records that one of the messages was lost.
func (f *broadcast) lose(r *record.Record) {
	f.lost = f.lost.With(r.Peer)
	f.retransmitted = r.Bound != 0
	if r.Text != "" && !slices.Contains(f.reasons, r.Text) {
		f.reasons = append(f.reasons, r.Text)
	}
}

// reached returns the recipients whose message was not lost. If all messages were lost, it returns
// all recipients.
func (f *broadcast) reached() raft.ServerSet {
	if f.lost == f.to {
		return f.to
	}
	return f.to &^ f.lost
}

// lossText describes which messages of the broadcast were lost and why. To avoid repetition, it
// returns "" for a partial loss if the sender's previous broadcast failed to reach the same
// servers.
func (f *broadcast) lossText(from *serverView) string {
	unchanged := f.lost == from.unreached
	from.unreached = f.lost
	article := pick(f.isPartial, "a", "the")
	switch {
	case f.lost == 0:
		return ""
	case f.lost == f.to:
		return fmt.Sprintf(", but %s message is %s (%s)", article, undelivered(f.retransmitted),
			reasonText(f.reasons...))
	case unchanged:
		return ""
	}
	return fmt.Sprintf("; %s message to %s is %s (%s)", article,
		names(f.lost), undelivered(f.retransmitted), reasonText(f.reasons...))
}

// undelivered returns the phrase for a lost message, which may be retransmitted later.
func undelivered(retransmitted bool) string {
	return pick(retransmitted, "lost and will be retransmitted", "lost")
}

// lossText describes the loss of a response, or returns "" if it was not lost. If the response is a
// rejection, the text is worded so that it can be appended to the reason for the rejection.
func (r *reply) lossText() string {
	if r.lost != "" && !r.Success {
		return fmt.Sprintf("; the response is %s (%s)", undelivered(r.retransmitted),
			reasonText(r.lost))
	}
	return r.lostClause()
}

// lostClause returns a clause that says that the message was lost, or "" if it was not.
func (r *reply) lostClause() string {
	if r.lost == "" {
		return ""
	}
	return ", but the message is " + undelivered(r.retransmitted) + " (" + reasonText(r.lost) + ")"
}
