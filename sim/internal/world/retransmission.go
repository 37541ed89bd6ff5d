package world

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/record"
)

// scheduleRetransmission schedules another attempt to send a lost message. It returns the delay
// until that attempt, or 0 if the link does not retransmit the message. The new event replaces the
// message's arrival event and has the same ordinal. The parameter handle identifies the message in
// flight, and is 0 if the message was never in flight.
func (l *links) scheduleRetransmission(
	m *raft.Message, ordinal uint64, handle uint32,
) vtime.Duration {
	if ordinal%maxCopies != 0 {
		return 0 // the network made this duplicate, so the sender does not know about it
	}
	kept, after := l.network.StoreLost(m, handle)
	if after != 0 {
		at := l.recorder.Now().Add(after)
		source := network.LinkSource(m.From, m.To)
		key := vtime.MakeKey(at, vtime.ClassMessage, source, ordinal)
		l.queue.Push(vtime.Event{Key: key, Handle: kept})
	}
	return after
}

// retransmit sends a lost message again. A failed attempt does not count as an event.
func (l *links) retransmit(event vtime.Event) {
	m := l.network.Message(event.Handle)
	now := l.recorder.Now()
	number := event.Ordinal() / maxCopies
	fate := l.network.Retransmit(event.Handle, number, now, messageBytes(m))
	if fate.Copies == 0 && fate.Delay == 0 { // it never arrives
		l.network.Done(event.Handle)
		return
	}
	if fate.Copies > 0 {
		l.recorder.Next()
		r := l.recorder.Open(record.Retransmitted)
		r.SetMessage(m)
		r.Number = number
		l.recorder.Close()
	}
	at := now.Add(fate.Delay)
	event.Key = vtime.MakeKey(at, vtime.ClassMessage, event.Source(), event.Ordinal())
	l.queue.Push(event)
}
