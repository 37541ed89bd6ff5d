package world

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/record"
)

// sendLater has a lost message sent again, if its link does that, and returns after how long; 0 if
// it is not. The next try takes the place of the arrival among the events, with its ordinal. Handle
// is the one that the message had on its way, or 0.
func (w *World) sendLater(m *raft.Message, ordinal uint64, handle uint32) vtime.Duration {
	if ordinal%maxCopies != 0 {
		return 0 // a copy that the network made: its sender knows nothing of it
	}
	kept, after := w.network.KeepLost(m, handle)
	if after != 0 {
		at, source := w.recorder.Now().Add(after), network.LinkSource(m.From, m.To)
		key := vtime.MakeKey(at, vtime.ClassMessage, source, ordinal)
		w.queue.Push(vtime.Event{Key: key, Handle: kept})
	}
	return after
}

// sendAgain sends a lost message again. A try that fails is no event of the run.
func (w *World) sendAgain(event vtime.Event) {
	m, now, number := w.network.Message(event.Handle), w.recorder.Now(), event.Ordinal()/maxCopies
	fate := w.network.SendAgain(event.Handle, number, now, messageBytes(m))
	if fate.Copies == 0 && fate.Delay == 0 { // it never arrives
		w.network.Done(event.Handle)
		return
	}
	if fate.Copies > 0 {
		w.recorder.Next()
		r := w.recorder.Open(record.Retransmitted)
		r.SetMessage(m)
		r.Number = number
		w.recorder.Close()
	}
	at := now.Add(fate.Delay)
	event.Key = vtime.MakeKey(at, vtime.ClassMessage, event.Source(), event.Ordinal())
	w.queue.Push(event)
}
