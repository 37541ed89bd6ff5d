package live

import (
	"slices"

	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// Abandon makes a client stop waiting for r, which may still take effect. The scenario records that
// as the request's timeout. Abandon does nothing unless r is the client's only open request.
func (c *Cluster) Abandon(number uint32, r *Request) error {
	if !slices.Equal(c.open[number], []*Request{r}) {
		return nil
	}
	at := c.now.Add(tick)
	client.Abandon(c.scenario.Cluster.Client.Script, number, at)
	c.world.Abandon(number, at)
	c.runUntil(at)
	return c.Err()
}

// withdrawUnsent rejects the requests that crashed clients have not sent. A client would send them
// after its restart, so they leave the script. No server has seen them, so the new run differs only
// in the numbers of its events.
func (c *Cluster) withdrawUnsent() {
	script := &c.scenario.Cluster.Client.Script
	var kept []client.Scripted
	for _, r := range slices.Backward(*script) {
		open := c.open[r.Client]
		if last := len(open) - 1; last >= 0 && c.ClientStatus(r.Client).State == server.Down {
			open[last].Outcome = record.Rejected
			c.open[r.Client] = open[:last]
		} else {
			kept = append(kept, r)
		}
	}
	if len(kept) == len(*script) {
		return
	}

	slices.Reverse(kept)
	*script = kept
	c.isRepeating = true
	c.start(c.scenario)
	c.isRepeating = false
}
