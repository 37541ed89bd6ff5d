package world

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/record"
)

// TestForcedElection_RespectsPreVoteAndCheckQuorum checks that a forced election behaves like an
// election timeout. With PreVote, the server starts a pre-vote, which servers with a live leader
// reject. Without PreVote, the server deposes the leader.
func TestForcedElection_RespectsPreVoteAndCheckQuorum(t *testing.T) {
	const at = 200 * ms
	noTraffic := func(c *Config) {
		c.Network.Latency = constantly(2 * ms)
		c.Duration, c.Client.Script = 250*ms, []client.Scripted{getAt(1, 300*ms)}
	}
	for _, test := range []struct {
		name        string
		preVote     bool
		checkQuorum bool
		does        record.Kind
		leader      raft.ServerID
	}{
		{"PreVote and CheckQuorum", true, true, record.BecamePreCandidate, 1},
		{"CheckQuorum only", false, true, record.BecameCandidate, raft.None},
		{"Figure 2", false, false, record.BecameCandidate, 3},
	} {
		config := defaultWorld(noTraffic, with(on(record.Stand, 3, at, 0)), func(c *Config) {
			c.Server.Raft.PreVote = test.preVote
			c.Server.Raft.CheckQuorum = test.checkQuorum
		})
		var c World
		records, _ := runIn(t, &c, config, 1)
		election := records.of(test.does).between(at, at+1).wantOne(t, test.name)
		if election.Server != 3 || c.cluster.leader() != test.leader {
			t.Errorf("%s: got candidate %v and final leader %v, want n3 and %v",
				test.name, election.Server, c.cluster.leader(), test.leader)
		}
	}
}

// TestForcedElection_StartsWithTimeoutsDisabled checks that a server can be told to start an
// election even if election timeouts are disabled, and that a busy server starts it once it is
// free.
func TestForcedElection_StartsWithTimeoutsDisabled(t *testing.T) {
	const at = 200 * ms
	slow := on(record.SlowCPU, 2, 100*ms, 0)
	slow.By = constantly(7 * ms)
	for _, test := range []struct {
		name  string
		slow  bool
		after vtime.Duration
	}{{"at once", false, 0}, {"after a step", true, 7 * ms}} {
		config := defaultWorld(with(on(record.Stand, 2, at, 0)), func(c *Config) {
			c.FirstLeader, c.Server.ElectionTimeout = raft.None, random.Constantly(0)
			if test.slow {
				c.Faults = append(c.Faults, slow)
			}
		})
		records, _ := run(t, config, 1)
		if election := records.of(record.BecameCandidate)[0]; election.Server != 2 ||
			election.At != instant(at+test.after) {
			t.Errorf("%s: %v started an election at %v, want n2 at %v",
				test.name, election.Server, election.At, at+test.after)
		}
	}
}
