package world

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

func (s trace) byClient(number uint32) trace {
	return s.where(func(r *record.Record) bool { return r.Client == number })
}

// TestClient_RetriesAfterCrashButTimesOutAfterPowerLoss checks that a client whose server has
// crashed learns of the crash at once and sends the request to the new leader. If the server lost
// power instead, the client must wait for its timeout.
func TestClient_RetriesAfterCrashButTimesOutAfterPowerLoss(t *testing.T) {
	for _, test := range []struct {
		do  record.Verb
		why string
	}{{record.Crash, record.ConnectionRefused}, {record.PowerLoss, frozen.LostServerDown}} {
		thinks := func(c *Config) { c.Client.ThinkTime = constantly(20 * ms) }
		records, ending := run(t, defaultWorld(thinks, with(on(test.do, 1, 100*ms, 0))), 1)
		wantEnding(t, ending, record.Settled)
		missed := records.of(record.Missed).where(func(r *record.Record) bool { return r.Text == test.why })
		if len(missed) == 0 {
			t.Fatalf("%v: got no request to the server that was down, want some", test.do)
		}
		leads := records.of(record.BecameLeader)[1]
		for _, m := range missed {
			own := records.byClient(m.Client).where(func(r *record.Record) bool { return r.Operation == m.Operation })
			returned := own.of(record.Returned).wantOne(t, "end of the request")
			took := vtime.Duration(0)
			took = returned.At.Sub(own.of(record.Invoked).wantOne(t, "the request").At)
			if test.do == record.PowerLoss && (returned.Outcome != record.Unknown || took != vtime.Second) {
				t.Errorf("%v: got %+v after %v, want the outcome unknown after 1s", test.do, returned, took)
			}
			if test.do == record.PowerLoss {
				continue
			}
			again := own.of(record.Retried).wantOne(t, "retry")
			if again.At != leads.At || again.Server != leads.Server || !returned.Outcome.Answered() {
				t.Errorf("got a retry to %v at %v with outcome %v, want a successful one to the new leader %v at %v",
					again.Server, again.At, returned.Outcome, leads.Server, leads.At)
			}
		}
	}
}

// TestClient_TimesOutIfServerStaysDown checks that a client gives up at its timeout if the only
// server stays down. The outcome may be Unknown, because the client may not yet know that its last
// connection was refused.
func TestClient_TimesOutIfServerStaysDown(t *testing.T) {
	config := defaultWorld(with(on(record.Crash, 1, 100*ms, 0)), func(c *Config) {
		c.Servers, c.Client.ThinkTime, c.Duration = 1, constantly(30*ms), 5*vtime.Second
	})
	for _, route := range []client.Route{client.KnownLeader, client.Discover} {
		config.Client.Route = route
		records, _ := run(t, config, 1)
		gaveUp, rejected := 0, false
		for _, r := range records.of(record.Returned) {
			invoked := records.byClient(r.Client).of(record.Invoked).where(
				func(i *record.Record) bool { return i.Operation == r.Operation }).wantOne(t, "the request")
			if invoked.At < instant(100*ms) {
				continue
			}
			gaveUp++
			rejected = rejected || r.Outcome == record.Rejected
			invalid := r.Outcome.Answered() || (route == client.KnownLeader && r.Outcome != record.Rejected)
			if invalid || r.At != invoked.At.Add(vtime.Second) {
				t.Errorf("request sent at %v: got %+v, want it to give up after 1s", invoked.At, r)
			}
		}
		if gaveUp == 0 || !rejected {
			t.Errorf("got %d timeouts (some rejected: %v), want at least one that ends as rejected",
				gaveUp, rejected)
		}
	}
}

// TestACrashClosesConnections checks that a crash closes the connections of waiting clients, and
// that responses already in flight still arrive. A power loss closes no connections.
func TestACrashClosesConnections(t *testing.T) {
	for _, do := range []record.Verb{record.Crash, record.PowerLoss} {
		closed, answered := 0, 0
		for seed := range uint64(50) {
			config := defaultWorld(with(on(do, 1, 60*ms, 0)))
			records, _ := run(t, config, seed)
			for _, r := range records.of(record.Returned) {
				switch {
				case r.Server != 1 || r.At < instant(60*ms):
				case r.Text == record.ConnectionClosed:
					closed++
				case r.Outcome.Answered():
					answered++
				}
			}
		}
		if (do == record.Crash && closed < 50) || (do == record.PowerLoss && closed > 0) || answered == 0 {
			t.Errorf("%v: got %d closed connections and %d responses in flight; "+
				"want some responses, and 50 or more closed connections after a crash but none after a power loss",
				do, closed, answered)
		}
	}
}

// TestLeader_IsNotifiedOfPeerCrash checks that a leader is notified once for each crash of
// a peer. It is not notified after a power loss or across a cut link.
func TestLeader_IsNotifiedOfPeerCrash(t *testing.T) {
	for _, test := range []struct {
		name   string
		faults []fault.Fault
		learns int
	}{
		{"crash", []fault.Fault{on(record.Crash, 2, 100*ms, 400*ms), on(record.Crash, 2, 700*ms, 0)}, 2},
		{"power loss", []fault.Fault{on(record.PowerLoss, 2, 100*ms, 0)}, 0},
		{"isolated", []fault.Fault{on(record.Isolate, 2, 100*ms, 0), on(record.Crash, 2, 100*ms, 0)}, 0},
	} {
		config := defaultWorld(with(test.faults...), func(c *Config) {
			c.Client.Requests, c.Client.ThinkTime = 100, constantly(ms)
		})
		records, _ := run(t, config, 1)
		if got := len(records.of(record.Unreachable)); got != test.learns {
			t.Errorf("%s: got %d crash notifications, want %d", test.name, got, test.learns)
		}
	}
}

// TestClientsWaitForALeader checks that clients wait while there is no leader, and that all of them
// send a request as soon as one is elected.
func TestClientsWaitForALeader(t *testing.T) {
	for seed := range uint64(20) {
		config := defaultWorld(func(c *Config) { c.FirstLeader = raft.None })
		records, ending := run(t, config, seed)
		wantEnding(t, ending, record.Settled)
		leader := records.of(record.BecameLeader)[0]
		for number := uint32(1); number <= config.Clients; number++ {
			first := records.byClient(number).of(record.Invoked)[0]
			if first.At != leader.At || first.Server != leader.Server {
				t.Fatalf("seed %d: client %d sent its first request to %v at %v, want %v at %v",
					seed, number, first.Server, first.At, leader.Server, leader.At)
			}
		}
	}
}

// TestClient_UsesLeaderAfterRejection checks that a client sends its next request to the leader
// after a rejection.
func TestClient_UsesLeaderAfterRejection(t *testing.T) {
	config := defaultWorld(func(c *Config) {
		c.Client.Script = []client.Scripted{
			{At: instant(100 * ms), Client: 1, Action: record.Get, Key: "a", Via: 2},
			{At: instant(200 * ms), Client: 1, Action: record.Get, Key: "a"},
		}
	})
	records, ending := run(t, config, 1)
	wantEnding(t, ending, record.Settled)
	invoked := records.of(record.Invoked)
	returned := records.of(record.Returned)
	if invoked[0].Server != 2 || returned[0].Outcome != record.Rejected {
		t.Errorf("first request: got server %v and outcome %v, want n2 and a rejection",
			invoked[0].Server, returned[0].Outcome)
	}
	if invoked[1].Server != 1 || returned[1].Outcome != record.KeyMissing {
		t.Errorf("second request: got server %v and outcome %v, want n1 and a missing key",
			invoked[1].Server, returned[1].Outcome)
	}
}

// TestClientsLearnOfTheNewLeader checks that clients send no new request to a server that has
// stepped down while another server is leader. A deposed leader that has not noticed yet still
// receives requests.
func TestClientsLearnOfTheNewLeader(t *testing.T) {
	deposed := 0
	for seed := range deeptest.Of[uint64](15, 50) {
		config := defaultWorld(func(c *Config) {
			c.Client.ThinkTime = between(0, 800*ms)
			c.Client.Requests = 20
			c.Duration = 10 * vtime.Second
			c.Server.Raft.CheckQuorum = seed%2 == 0
		}, with(on(record.Isolate, 1, 500*ms, vtime.Second), on(record.Crash, 2, 2*vtime.Second, 500*ms),
			on(record.Pause, 3, 3*vtime.Second, vtime.Second), on(record.Crash, 1, 5*vtime.Second, 500*ms)))
		records, _ := run(t, config, seed)
		leads := map[raft.ServerID]raft.Term{} // the servers that consider themselves leader
		for _, r := range records {
			switch r.Kind {
			case record.BecameLeader:
				leads[r.Server] = r.Term
			case record.BecameFollower, record.Crashed:
				delete(leads, r.Server)
			case record.Invoked:
				if leads[r.Server] == 0 && len(leads) > 0 {
					t.Fatalf("seed %d: at %v c%d sent a request to %v, want one of the leaders %v",
						seed, r.At, r.Client, r.Server, leads)
				}
				for _, term := range leads {
					if leads[r.Server] != 0 && leads[r.Server] < term {
						deposed++
						break
					}
				}
			}
		}
	}
	if deposed < deeptest.Of(3, 10) {
		t.Errorf("got %d requests to a deposed leader, want at least %d", deposed, deeptest.Of(3, 10))
	}
}

func TestClient_WaitsThinkTimeBeforeEachRequest(t *testing.T) {
	config := defaultWorld(func(c *Config) { c.Client.ThinkTime = between(30*ms, 60*ms) })
	records, _ := run(t, config, 1)
	for number := uint32(1); number <= config.Clients; number++ {
		last := vtime.Time(0)
		for _, r := range records.byClient(number).of(record.Invoked, record.Returned) {
			if thinkTime := r.At.Sub(last); r.Kind == record.Invoked && (thinkTime < 30*ms || thinkTime > 60*ms) {
				t.Errorf("client %d: got a think time of %v before request %d, want 30ms to 60ms",
					number, thinkTime, r.Operation)
			}
			last = r.At
		}
	}
}

// TestClient_LostRequestOrResponseEndsAsUnknown checks that the loss of a request or a response is
// recorded, and that the request ends with an unknown outcome.
func TestClient_LostRequestOrResponseEndsAsUnknown(t *testing.T) {
	config := defaultWorld(func(c *Config) { c.Network.Loss = 200_000_000; c.Client.Requests = 20 })
	records, ending := run(t, config, 1)
	wantEnding(t, ending, record.Settled)
	var requests, answers int
	for _, m := range records.of(record.Missed) {
		own := records.byClient(m.Client).where(func(r *record.Record) bool { return r.Operation == m.Operation })
		if got := own.of(record.Returned).wantOne(t, "end of the request").Outcome; got != record.Unknown {
			t.Errorf("lost request %d of client %d: got outcome %v, want unknown", m.Operation, m.Client, got)
		}
		if len(own.of(record.Proposed, record.Refused)) == 0 {
			requests++
		} else {
			answers++
		}
	}
	if requests < 5 || answers < 5 {
		t.Errorf("got %d lost requests and %d lost responses of 60, want at least 5 of each", requests, answers)
	}
}

// TestClientsLearnOfALeaderThatResumes checks that clients find a leader that resumes from a pause,
// even if its inbox is empty.
func TestClientsLearnOfALeaderThatResumes(t *testing.T) {
	config := defaultWorld(fixedDelays,
		func(c *Config) {
			c.Client.ThinkTime = constantly(100 * ms)
			c.Server.Heartbeat, c.Server.ElectionTimeout = 0, constantly(0)
		},
		with(on(record.Pause, 1, 50*ms, 150*ms)))
	records, ending := run(t, config, 1)
	wantEnding(t, ending, record.Settled)
	for _, r := range records.of(record.Invoked)[:3] {
		if r.At != instant(200*ms) || r.Server != 1 {
			t.Errorf("got a first request to %v at %v, want n1 at 200ms", r.Server, r.At)
		}
	}
}
