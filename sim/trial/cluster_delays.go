package trial

import (
	"fmt"
	"time"

	"pgregory.net/rapid"

	"raftkv/sim/internal/vtime"
)

// The verbs of delays. A process acts on each response at once, so without them, nothing could come
// between a response and the next request, and no goroutine could overtake one that called first.
//
// A delay ends in a step of the process. A timer in the bubble would tie with the program's own
// timers, and Go would decide their order.
const (
	// It holds back all requests, or a goroutine that renews a lease would hide a stale write.
	delayRequests = "its requests are held back"
	delayResponse = "its next response is held back"
)

var delayVerbs = []string{delayRequests, delayResponse}

// drawDelays draws the delays of all processes. If t replays a fail file that ends with the faults,
// there are none, instead of an invalid case that would pass.
func (c *Cluster) drawDelays(t *rapid.T) []randomFault {
	c.t.Helper()
	defer func() {
		if cause := recover(); cause != nil && !isSkip(cause) {
			panic(cause)
		}
	}()
	return rapid.SliceOf(c.randomFault(delayVerbs)).Draw(t, "delays")
}

// delay begins a delay. It is no part of the scenario, which has the requests as they were sent.
func (c *Cluster) delay(f randomFault, lasts time.Duration) {
	end := c.run.Now().Add(vtime.Duration(lasts))
	delays := c.processOf(f.node).delays
	delays[f.verb] = max(delays[f.verb], end)
	c.run.NoteFault(fmt.Sprintf("%s: %s until %v", f.node, f.verb, end.Sub(0)))
}
