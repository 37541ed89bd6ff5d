package world

import (
	"fmt"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
)

// Excuse is a reason why even a correct Raft may make no progress in a world. The zero Excuse is
// none.
type Excuse struct {
	Why       string // in words
	Elections bool   // it only excuses elections that fail again and again
}

// Excuse returns the reason that the configuration gives, if any.
func (c *Config) Excuse() Excuse {
	if c.Server.Heartbeat == 0 {
		return Excuse{Why: "heartbeats are disabled"}
	}
	if c.needs() > SettleMax {
		return Excuse{Why: fmt.Sprintf("convergence may take longer than %v", SettleMax)}
	}
	members := raft.Servers(c.Servers)
	var never raft.ServerSet
	for id := members.Next(raft.None); id != raft.None; id = members.Next(id) {
		if _, high := c.TimeoutOf(id).Bounds(); high == 0 {
			never = never.With(id)
		}
	}
	if never != 0 {
		return Excuse{Why: "election timeouts are disabled" + only(never, members)}
	}
	why := c.excuseTimeouts(members)
	if why == "" && c.Server.CandidateTimeout.Kind != 0 {
		why = c.excuseCandidates()
	}
	return Excuse{Why: why, Elections: why != ""}
}

// excuseCandidates returns what is wrong with how long candidates wait, which is like what can be
// wrong with election timeouts.
func (c *Config) excuseCandidates() string {
	trip := c.exchange()
	low, high := c.Server.CandidateTimeout.Bounds()
	switch least, spread := vtime.Duration(low), vtime.Duration(high-low); {
	case high == 0:
		return "candidates never retry an election (§5.2)"
	case least < 2*trip:
		return fmt.Sprintf("the candidate timeout of %v is shorter than the %v needed for two "+
			"round trips with disk syncs (§5.6)", least, 2*trip)
	case spread < 2*trip && c.Servers > 1:
		return fmt.Sprintf("the range of candidate timeouts is narrower than the %v needed for "+
			"two round trips with disk syncs (§5.6)", 2*trip)
	}
	return ""
}

// excuseTimeouts returns what is wrong with the election timeouts. broadcastTime must be much less
// than electionTimeout (§5.6), or servers depose leaders that are well. And the timeouts must be
// spread enough for one server to time out before the others (§5.2): it is enough that some are.
func (c *Config) excuseTimeouts(members raft.ServerSet) string {
	trip := c.exchange()
	var narrow raft.ServerSet
	for id := members.Next(raft.None); id != raft.None; id = members.Next(id) {
		low, high := c.TimeoutOf(id).Bounds()
		least, spread := vtime.Duration(low), vtime.Duration(high-low)
		var here raft.ServerSet
		if c.own(id).ElectionTimeout != nil {
			here = here.With(id)
		}
		switch {
		case least < 2*trip:
			return fmt.Sprintf("the election timeout of %v%s is shorter than the %v needed for "+
				"two round trips with disk syncs (§5.6)", least, only(here, members), 2*trip)
		case least < c.Server.Heartbeat+trip:
			return fmt.Sprintf("the election timeout of %v%s is shorter than the heartbeat "+
				"interval (%v) plus the %v needed for a round trip with a disk sync (§5.6)",
				least, only(here, members), c.Server.Heartbeat, trip)
		case spread < 2*trip:
			narrow = narrow.With(id)
		}
	}
	if c.Servers > 1 && narrow.Len() > c.Servers/2 {
		return fmt.Sprintf("the range of election timeouts%s is narrower than the %v needed for "+
			"two round trips with disk syncs (§5.6)", only(narrow, members), 2*trip)
	}
	return ""
}

// only names the servers of a set, unless it is all members.
func only(set, members raft.ServerSet) string {
	if set == 0 || set == members {
		return ""
	}
	return " on " + set.String()
}

// own returns the differences of a server.
func (c *Config) own(id raft.ServerID) *Own {
	for i := range c.Own {
		if c.Own[i].Server == id {
			return &c.Own[i]
		}
	}
	return new(Own)
}
