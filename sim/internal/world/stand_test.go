package world

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/record"
)

// A server that is told to stand for election does what it does after an election timeout. With PreVote it asks first,
// and servers that hear from a leader refuse. Without the rules that protect a leader, it deposes the leader.
func TestAServerThatIsToldToStandFollowsItsOwnRules(t *testing.T) {
	const at = 200 * ms
	calmly := func(c *Config) {
		c.Network.Latency = constantly(2 * ms)
		c.Duration, c.Client.Script = 250*ms, []client.Scripted{asksAt(1, 300*ms)}
	}
	for _, test := range []struct {
		name    string
		preVote bool
		loyal   bool // CheckQuorum
		does    record.Kind
		leader  raft.ServerID
	}{
		{"all of Raft", true, true, record.BecamePreCandidate, 1},
		{"loyal voters", false, true, record.BecameCandidate, raft.None},
		{"Figure 2", false, false, record.BecameCandidate, 3},
	} {
		config := defaultWorld(calmly, with(on(record.Stand, 3, at, 0)), func(c *Config) {
			c.Server.Raft.PreVote, c.Server.Raft.CheckQuorum = test.preVote, test.loyal
		})
		var c World
		records, _ := runIn(t, &c, config, 1)
		stands := records.of(test.does).between(at, at+1).wantOne(t, test.name)
		if stands.Server != 3 || c.cluster.leader() != test.leader {
			t.Errorf("%s: %v stands, and in the end %v leads", test.name, stands.Server, c.cluster.leader())
		}
	}
}

// A server can be told to stand where no election timeout ever runs out by itself, and a busy server does so when it is
// free.
func TestAServerStandsWhenItIsToldTo(t *testing.T) {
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
		if stands := records.of(record.BecameCandidate)[0]; stands.Server != 2 || stands.At != instant(at+test.after) {
			t.Errorf("%s: %v stands at %v", test.name, stands.Server, stands.At)
		}
	}
}
