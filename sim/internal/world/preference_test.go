package world

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/record"
)

func preferring(priorities ...int) func(*Config) {
	return func(c *Config) {
		for i := range priorities {
			c.Own = append(c.Own, Own{Server: raft.ServerID(i + 1), Priority: &priorities[i]})
		}
	}
}

// The server that should lead does so from its first answer on, whoever was elected, and no other is asked for more.
func TestThePreferredServerLeads(t *testing.T) {
	for seed := range uint64(20) {
		records, _ := run(t, defaultWorld(preferring(0, 1, 1, 3, 2), lasting(3*vtime.Second)), seed)
		leaders, asked := records.of(record.BecameLeader), records.of(record.TransferAsked)
		if last := leaders[len(leaders)-1]; last.Server != 4 || last.At > instant(300*ms) || len(asked) > 3 {
			t.Errorf("seed %d: %v leads last, since %v, after %d transfers", seed, last.Server, last.At, len(asked))
		}
	}
}

// A server that is never told to take over cannot: it is asked again, but not all the time.
func TestWhoCannotTakeOverIsLeftAlone(t *testing.T) {
	config := defaultWorld(preferring(1, 1, 2), lasting(30*vtime.Second))
	for nth := range uint64(1000) {
		config.Network.Exceptions = append(config.Network.Exceptions, network.Exception{
			From: network.Party{Server: 1}, To: network.Party{Server: 3}, Type: raft.TimeoutNow, Nth: nth + 1,
			Do: network.Drop,
		})
	}
	records, _ := run(t, config, 1)
	if asked := records.of(record.TransferAsked); len(asked) != 10 { // every 3 s
		t.Errorf("it was asked %d times in 30 s", len(asked))
	}
}

// A witness stands only where nobody else does.
func TestAWitnessStandsLast(t *testing.T) {
	for seed := range uint64(100) {
		config := defaultWorld(preferring(1, 0, 0), lasting(5*vtime.Second),
			with(on(record.Crash, 1, vtime.Second, 0)))
		config.Servers = 4
		records, _ := run(t, config, seed)
		if next := records.of(record.BecameLeader)[1]; next.Server != 4 {
			t.Errorf("seed %d: after n1 leads %v", seed, next.Server)
		}
	}
}

// The leader's place is where most clients are, unless a server has a priority of its own.
func TestTheLeaderFollowsTheClients(t *testing.T) {
	places := []network.Place{
		{Server: 1, Region: "a"}, {Server: 2, Region: "b"}, {Server: 3, Region: "b"}, {Server: 4, Region: "c"},
		{Client: 1, Region: "a"}, {Client: 2, Region: "b"}, {Client: 3, Region: "b"},
	}
	for seed := range uint64(20) {
		config := defaultWorld(lasting(3 * vtime.Second))
		config.FollowClients, config.Network.Places = true, places
		records, _ := run(t, config, seed)
		leaders := records.of(record.BecameLeader)
		if last := leaders[len(leaders)-1].Server; last != 2 && last != 3 {
			t.Errorf("seed %d: %v leads last, want n2 or n3, where two of three clients are", seed, last)
		}
		config.Own = []Own{{Server: 4, Priority: new(int)}, {Server: 1, Priority: new(int)}}
		*config.Own[1].Priority = 3
		records, _ = run(t, config, seed)
		if leaders = records.of(record.BecameLeader); len(leaders) != 1 {
			t.Errorf("seed %d: n1 should lead and does, and yet there are %d elections", seed, len(leaders))
		}
	}
}

// A founder without a vote has the log, and counts for nothing: with n1 and n2 down nobody leads.
func TestAFounderCanLearn(t *testing.T) {
	for seed := range uint64(20) {
		config := defaultWorld(lasting(5*vtime.Second), with(on(record.Crash, 1, vtime.Second, 0),
			on(record.Crash, 2, vtime.Second, 0)))
		config.Own = []Own{{Server: 4, Learns: true}, {Server: 5, Learns: true}}
		records, _ := run(t, config, seed)
		for _, r := range records.of(record.BecameCandidate) {
			if r.Server > 3 {
				t.Errorf("seed %d: %v stands without a vote", seed, r.Server)
			}
		}
		if last := records.of(record.BecameLeader); last[len(last)-1].At > instant(vtime.Second) {
			t.Errorf("seed %d: one voter of three elects a leader", seed)
		}
	}
}

// A server that should lead is not asked while its store stands still, and soon after that it is.
func TestAStalledStoreDoesNotTakeOver(t *testing.T) {
	config := defaultWorld(preferring(1, 2), lasting(3*vtime.Second),
		with(on(record.StallStore, 2, 0, vtime.Second)))
	records, _ := run(t, config, 1)
	asked := records.of(record.TransferAsked)
	if len(asked) != 1 || asked[0].At < instant(vtime.Second) || asked[0].At > instant(1100*ms) {
		t.Errorf("want one transfer within 100 ms after the stall, there are %v", asked)
	}
}
