package world

import (
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
)

// Delays describes the requests that clients could not send when they were due.
type Delays struct {
	// StartupEnd is the time of the first election or response, or [vtime.Never].
	StartupEnd vtime.Time
	// ForLane is the number of requests that arrived while their client had LanesMax open ones.
	ForLane  int
	Scripted []LateRequest // in the order of sending
}

// A LateRequest is a scripted request that was sent after it was due.
type LateRequest struct {
	client.Wait
	Sent vtime.Time
}

// DelaysOf returns the delays of w's run so far.
func DelaysOf(w *World) *Delays { return &w.clients.delays }

func (cs *clients) isStartingUp() bool { return cs.delays.StartupEnd == vtime.Never }

func (cs *clients) endStartup() {
	cs.delays.StartupEnd = min(cs.delays.StartupEnd, cs.recorder.Now())
}

// noteSent accounts for a request of the workload that c sends now, and returns how long it has
// waited. Startup would dominate the latencies of a short run. A request that was due in that time
// therefore waits only once there is a leader and its client has sent a request.
func (cs *clients) noteSent(c *client.Client, wait client.Wait) vtime.Duration {
	now, due := cs.recorder.Now(), wait.Due
	c.FirstSent = min(c.FirstSent, now)
	if wait.IsScripted && due < now {
		cs.delays.Scripted = append(cs.delays.Scripted, LateRequest{wait, now})
	}
	if due <= cs.delays.StartupEnd {
		due = max(cs.delays.StartupEnd, c.FirstSent)
	}
	return now.Sub(min(due, now))
}

// Unsent returns the number of a client's requests that are due, but have not been sent. No request
// becomes due once the clients have stopped.
func Unsent(w *World, number uint32) uint32 {
	until := w.recorder.At()
	if w.phase.healed {
		until = min(until, w.clients.loadEnd)
	}
	return w.clients.byNumber[number].Unsent(until)
}
