package world

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/record"
)

func withPriorities(priorities ...int) func(*Config) {
	return func(c *Config) {
		for i := range priorities {
			c.Own = append(c.Own, Own{Server: raft.ServerID(i + 1), Priority: &priorities[i]})
		}
	}
}

// TestPriority_HighestBecomesLeader checks that the server with the highest priority soon becomes
// leader, after at most three transfers, regardless of who wins the first election.
func TestPriority_HighestBecomesLeader(t *testing.T) {
	for seed := range uint64(20) {
		records, _ := run(t, defaultWorld(withPriorities(0, 1, 1, 3, 2), lasting(3*vtime.Second)), seed)
		leaders := records.of(record.BecameLeader)
		asked := records.of(record.TransferAsked)
		if last := leaders[len(leaders)-1]; last.Server != 4 || last.At > instant(300*ms) || len(asked) > 3 {
			t.Errorf("seed %d: got final leader %v at %v after %d transfers, want n4 by 300ms after at most 3",
				seed, last.Server, last.At, len(asked))
		}
	}
}

// TestPriority_FailedTransferBacksOff checks that a leadership transfer that always fails, because
// TimeoutNow is dropped, is retried with a backoff.
func TestPriority_FailedTransferBacksOff(t *testing.T) {
	config := defaultWorld(withPriorities(1, 1, 2), lasting(30*vtime.Second))
	for nth := range uint64(1000) {
		config.Network.Exceptions = append(config.Network.Exceptions, network.Exception{
			From: network.Party{Server: 1}, To: network.Party{Server: 3}, Type: raft.TimeoutNow, Nth: nth + 1,
			Do: network.Drop,
		})
	}
	records, _ := run(t, config, 1)
	if asked := records.of(record.TransferAsked); len(asked) != 10 { // every 3 s
		t.Errorf("got %d transfer requests in 30s, want 10", len(asked))
	}
}

// TestWitness_IsNotElectedIfAnotherServerCanBe checks that a witness does not become leader while
// another server can.
func TestWitness_IsNotElectedIfAnotherServerCanBe(t *testing.T) {
	for seed := range uint64(100) {
		config := defaultWorld(withPriorities(1, 0, 0), lasting(5*vtime.Second),
			with(on(record.Crash, 1, vtime.Second, 0)))
		config.Servers = 4
		records, _ := run(t, config, seed)
		if next := records.of(record.BecameLeader)[1]; next.Server != 4 {
			t.Errorf("seed %d: got leader %v after n1 crashed, want n4", seed, next.Server)
		}
	}
}

// TestFollowClients_MovesLeaderToRegionWithMostClients checks that the leadership moves to the
// region with the most clients, unless a server has a higher configured priority.
func TestFollowClients_MovesLeaderToRegionWithMostClients(t *testing.T) {
	places := []network.Place{
		{Server: 1, Region: "a"}, {Server: 2, Region: "b"}, {Server: 3, Region: "b"}, {Server: 4, Region: "c"},
		{Client: 1, Region: "a"}, {Client: 2, Region: "b"}, {Client: 3, Region: "b"},
	}
	for seed := range uint64(20) {
		config := defaultWorld(lasting(3 * vtime.Second))
		config.FollowClients = true
		config.Network.Places = places
		records, _ := run(t, config, seed)
		leaders := records.of(record.BecameLeader)
		if last := leaders[len(leaders)-1].Server; last != 2 && last != 3 {
			t.Errorf("seed %d: got final leader %v, want n2 or n3, in the region with the most clients",
				seed, last)
		}
		config.Own = []Own{{Server: 4, Priority: new(int)}, {Server: 1, Priority: new(int)}}
		*config.Own[1].Priority = 3
		records, _ = run(t, config, seed)
		if leaders = records.of(record.BecameLeader); len(leaders) != 1 {
			t.Errorf("seed %d: got %d elections, want 1, since n1 has the highest priority", seed, len(leaders))
		}
	}
}

// TestInitialLearner_StartsNoElectionAndIsNotInQuorum checks that an initial learner starts no
// election and does not count toward a majority: with n1 and n2 down, no leader is elected.
func TestInitialLearner_StartsNoElectionAndIsNotInQuorum(t *testing.T) {
	for seed := range uint64(20) {
		config := defaultWorld(lasting(5*vtime.Second), with(on(record.Crash, 1, vtime.Second, 0),
			on(record.Crash, 2, vtime.Second, 0)))
		config.Own = []Own{{Server: 4, Learns: true}, {Server: 5, Learns: true}}
		records, _ := run(t, config, seed)
		for _, r := range records.of(record.BecameCandidate) {
			if r.Server > 3 {
				t.Errorf("seed %d: learner %v started an election, want only voters to", seed, r.Server)
			}
		}
		if last := records.of(record.BecameLeader); last[len(last)-1].At > instant(vtime.Second) {
			t.Errorf("seed %d: got a leader at %v, want none after quorum is lost at 1s",
				seed, last[len(last)-1].At)
		}
	}
}

// TestPriority_TransferWaitsForStalledStateMachine checks that leadership is not transferred to the
// preferred server while its state machine is stalled, but is transferred soon afterward.
func TestPriority_TransferWaitsForStalledStateMachine(t *testing.T) {
	config := defaultWorld(withPriorities(1, 2), lasting(3*vtime.Second),
		with(on(record.StallStore, 2, 0, vtime.Second)))
	records, _ := run(t, config, 1)
	asked := records.of(record.TransferAsked)
	if len(asked) != 1 || asked[0].At < instant(vtime.Second) || asked[0].At > instant(1100*ms) {
		t.Errorf("got transfers %v, want one within 100ms after the stall", asked)
	}
}
