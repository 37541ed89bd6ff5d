package network_test

import (
	"testing"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/network"
)

// TestConflict sets each of FIFO and Retransmit for no link, for all links, or for one link.
func TestConflict(t *testing.T) {
	for _, fifo := range []string{"none", "all", "one"} {
		for _, retransmit := range []string{"none", "all", "one"} {
			var c network.Config
			d := network.Difference{From: network.End{Server: 1}, To: network.End{Server: 2}}
			c.FIFO = fifo == "all"
			if fifo == "one" {
				d.FIFO = new(true)
			}
			switch retransmit {
			case "all":
				c.Retransmit = vtime.Second
			case "one":
				d.Retransmit = new(vtime.Second)
			}
			c.Differences = append(c.Differences, d)
			if got := c.Conflict(raft.SetOf(1, 2)); got != (fifo != "none" && retransmit != "none") {
				t.Errorf("FIFO on %s, Retransmit on %s: Conflict() = %v, want %v", fifo, retransmit, got, !got)
			}
		}
	}
}
