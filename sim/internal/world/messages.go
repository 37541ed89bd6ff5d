package world

import (
	"raftkv/raft"
	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// maxCopies is the most deliveries that one message has. The ordinals of their events are made from
// it and the message's number.
const maxCopies = 2

// send gives a message to the network and schedules its deliveries, if it is not lost.
func (w *World) send(m *raft.Message) {
	bytes := messageBytes(m)
	w.sentBytes += bytes
	now := w.recorder.Now()
	fate, number := w.network.Send(m.From, m.To, now, bytes)
	if len(w.config.Network.Exceptions) > 0 {
		from, to := network.Party{Server: m.From}, network.Party{Server: m.To}
		fate = w.network.Except(from, to, m.Type, now, fate)
	}
	r := w.recorder.Open(record.Sent)
	r.SetMessage(m)
	r.Number = number
	w.recorder.Close()
	if w.hand.halted {
		w.hand.keep(m, number*maxCopies)
		return
	}
	if fate.Copies == 0 {
		if fate.Delay != 0 {
			w.sendLater(m, number*maxCopies, 0)
		}
		w.recordLost(m, number, fate.Lost.String(), fate.Delay)
		return
	}
	handle, source := w.network.Keep(m, fate.Copies), network.LinkSource(m.From, m.To)
	key := vtime.MakeKey(now.Add(fate.Delay), vtime.ClassMessage, source, number*maxCopies)
	w.queue.Push(vtime.Event{Key: key, Handle: handle})
	if fate.Copies > 1 {
		key = vtime.MakeKey(now.Add(fate.CopyDelay), vtime.ClassMessage, source, number*maxCopies+1)
		w.queue.Push(vtime.Event{Key: key, Handle: handle})
	}
}

// onMessage handles the arrival of a message, whatever the state of its link and of its server.
func (w *World) onMessage(s *server.Server, m *raft.Message, event vtime.Event) {
	switch link := w.network.Condition(m.From, m.To); {
	case w.network.IsLost(event.Handle):
		w.sendAgain(event)
	case w.isStuck(m, w.network.Left(event.Handle)):
		w.loseMessage(event, stored.LostAtHealing, 0)
	case link.Cut:
		again := w.sendLater(m, event.Ordinal(), event.Handle)
		w.loseMessage(event, network.LinkCut.String(), again)
	case link.Clogged:
		w.clogged = append(w.clogged, event)
		w.waiting++
	case w.isFree(s):
		w.deliver(s, m, event)
	case s.State() == server.Down:
		w.refuse(event)
	default:
		w.putInInbox(m.To, event)
	}
}

// deliver gives a server the message of an event. The event's key holds its number on the link.
func (w *World) deliver(s *server.Server, m *raft.Message, event vtime.Event) {
	w.recorder.Next()
	r := w.recorder.Open(record.Delivered)
	r.SetMessage(m)
	r.Number = event.Ordinal() / maxCopies
	w.recorder.Close()
	s.Receive(m)
	from, matched := m.From, m.MatchIndex
	accepted := m.Type == raft.AppendEntriesResponse && m.Success
	w.network.Done(event.Handle)
	w.carryOut(s)
	if w.preferences.some && accepted {
		w.preferOther(s, from, matched)
	}
}

// loseMessage drops the message of an event instead of delivering it. Again is after how long it is
// sent again; 0 if it is not.
func (w *World) loseMessage(event vtime.Event, why string, again vtime.Duration) {
	w.recorder.Next()
	w.recordLost(w.network.Message(event.Handle), event.Ordinal()/maxCopies, why, again)
	w.network.Done(event.Handle)
}

func (w *World) recordLost(m *raft.Message, number uint64, why string, again vtime.Duration) {
	r := w.recorder.Open(record.Lost)
	r.SetMessage(m)
	r.Number, r.Text, r.Bound = number, why, again
	w.recorder.Close()
}

// unclog makes the messages arrive now that wait for links that are no longer clogged: on each
// link, in the order of sending.
func (w *World) unclog() {
	still := w.clogged[:0]
	for _, event := range w.clogged {
		m := w.network.Message(event.Handle)
		if w.network.Condition(m.From, m.To).Clogged {
			still = append(still, event)
			continue
		}
		w.waiting--
		now := w.recorder.Now()
		event.Key = vtime.MakeKey(now, event.Class(), event.Source(), event.Ordinal())
		w.queue.Push(event)
	}
	w.clogged = still
}

// The size of messages: a header each, which stands for the headers of the protocols below and for
// the message's own numbers; the index, term and kind of each entry; and the bytes of commands,
// values and snapshots.
const (
	headerBytes = 100
	entryBytes  = 20
)

func messageBytes(m *raft.Message) uint64 {
	bytes := headerBytes + entryBytes*len(m.Entries) + len(m.Data)
	for i := range m.Entries {
		bytes += len(m.Entries[i].Command)
	}
	return uint64(bytes)
}
