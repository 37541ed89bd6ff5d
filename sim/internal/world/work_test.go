package world

import (
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

const hour = 60 * vtime.Minute

// idleWorld returns a configuration with the given number of servers and constant latencies. Once
// n1 is leader, no timer fires for hours.
func idleWorld(servers int, changes ...func(*Config)) *Config {
	const link = 2 * ms
	return defaultWorld(append([]func(*Config){fixedDelays, func(c *Config) {
		c.Servers = servers
		c.Clients = 1
		c.Network.Latency = constantly(link)
		c.Server.Heartbeat = 10 * hour
		c.Server.ElectionTimeout = between(20*hour, 30*hour)
		c.Duration = 10 * hour
		c.Client.Timeout = hour
	}}, changes...)...)
}

// leaseReads makes clients send only reads, which the leader serves under its lease.
func leaseReads(c *Config) {
	c.Server.Reads = server.ReadLease
	c.Server.Raft.CheckQuorum = true
	c.Client.Mix = client.Mix{Get: 1}
}

// runUnchecked runs a world without a simChecker, which would expect a log entry for every
// response.
func runUnchecked(config *Config) (records trace) {
	var c World
	c.Reset(config, 1, func(r *record.Record) { records = append(records, *r) })
	c.Run()
	return records
}

// latencies runs a world and returns the latencies of its requests, in order of completion.
func latencies(t *testing.T, config *Config) (durations []vtime.Duration) {
	t.Helper()
	type request struct{ client, operation uint32 }
	asked := map[request]vtime.Time{}
	for _, r := range runUnchecked(config) {
		switch which := (request{r.Client, r.Operation}); {
		case r.Kind == record.Invoked:
			asked[which] = r.At
		case r.Kind != record.Returned:
		case r.Outcome == record.Unknown || r.Outcome == record.Rejected:
			t.Fatalf("got %+v, want a result from the store", r)
		default:
			durations = append(durations, r.At.Sub(asked[which]))
		}
	}
	return durations
}

// atOnce makes each of the first n clients send one request at the given time.
func atOnce(n uint32, at vtime.Duration, do record.Action) func(*Config) {
	return func(c *Config) {
		c.Clients = n
		for number := range n {
			c.Client.Script = append(c.Client.Script, client.Scripted{
				At: instant(at), Client: number + 1, Action: do, Key: "a",
			})
		}
	}
}

// TestSlowCPU_DelaysResponseByEachQueuedStep checks that a slow server's step takes effect only
// when the step ends. The k-th of several simultaneous requests therefore waits for k steps.
func TestSlowCPU_DelaysResponseByEachQueuedStep(t *testing.T) {
	const step, link, asked = 5 * ms, 2 * ms, 100 * ms
	slow := on(record.SlowCPU, 1, asked, 0)
	slow.By = constantly(step)
	for _, clients := range []uint32{1, 2, 10} {
		config := idleWorld(1, leaseReads, atOnce(clients, asked, record.Get), with(slow))
		for k, took := range latencies(t, config) {
			if want := 2*link + vtime.Duration(k+1)*step; took != want {
				t.Errorf("response %d of %d: got a latency of %v, want %v", k+1, clients, took, want)
			}
		}
	}
}

// TestSlowCPU_WaitMatchesMD1Queue checks that a server with a constant step time and Poisson
// arrivals behaves as an M/D/1 queue. The mean waiting time is rho * S / (2 * (1 - rho)), where S
// is the step time and rho is the utilization.
func TestSlowCPU_WaitMatchesMD1Queue(t *testing.T) {
	const step, link = 5 * ms, 2 * ms
	slow := on(record.SlowCPU, 1, 0, 0)
	slow.By = constantly(step)
	for _, test := range []struct {
		perSecond uint64
		waits     vtime.Duration
	}{
		{40, step * 1 / 8}, {100, step * 1 / 2}, {150, step * 3 / 2}, // rho is 0.2, 0.5 and 0.75
	} {
		durations := latencies(t, idleWorld(1, leaseReads, with(slow), func(c *Config) {
			gap := random.ExponentialOf(int64(vtime.Second) / int64(test.perSecond))
			c.Client.Arrivals = client.Arrivals{Rate: 1000 * test.perSecond, Gap: gap}
			c.Client.Requests = 30_000
			c.Client.LanesMax = 1000
		}))
		var sum vtime.Duration
		for _, took := range durations {
			sum += took
		}
		got := sum/vtime.Duration(len(durations)) - 2*link - step
		if got < test.waits*95/100 || got > test.waits*105/100 {
			t.Errorf("%d ops/s: got a mean queueing time of %v, want %v within 5%%",
				test.perSecond, got, test.waits)
		}
	}
}

// TestBlockingSync_LeaderAndFollowersSyncInSequence checks that with blocking syncs the leader's
// sync finishes before the followers' syncs begin. With nonblocking syncs, all of them overlap.
func TestBlockingSync_LeaderAndFollowersSyncInSequence(t *testing.T) {
	const sync, link, asked = 7 * ms, 2 * ms, 100 * ms
	for _, test := range []struct {
		blocks  bool
		servers int
		clients uint32
		last    vtime.Duration
	}{
		{false, 3, 1, 4*link + sync}, {false, 1, 1, 2*link + sync}, {false, 1, 10, 2*link + 2*sync},
		{true, 3, 1, 4*link + 2*sync}, {true, 3, 10, 4*link + 11*sync},
		{true, 1, 1, 2*link + sync}, {true, 1, 10, 2*link + 10*sync},
	} {
		config := idleWorld(test.servers, atOnce(test.clients, asked, record.Put), func(c *Config) {
			c.Server.Disk.Fsync = constantly(sync)
			c.Server.SyncsBlock = test.blocks
		})
		if took := slices.Max(latencies(t, config)); took != test.last {
			t.Errorf("%+v: got a max latency of %v, want %v", test, took, test.last)
		}
	}
}

// TestBlockingSync_DefersAllOtherWork checks that a server does nothing while it is blocked on a
// sync. Afterward it finishes its step, learns of the sync, fires overdue timers, and handles
// messages, in that order.
func TestBlockingSync_DefersAllOtherWork(t *testing.T) {
	const begins, ends = 200 * ms, 900 * ms
	config := defaultWorld(fixedDelays, with(on(record.StallDisk, 1, begins, ends-begins)), func(c *Config) {
		c.Server.SyncsBlock = true
		c.Client.ThinkTime = constantly(10 * ms)
		c.Client.Requests = 50
	})
	records, _ := run(t, config, 1)
	own := records.atServer(1)
	written := own.between(begins, ends).of(record.Written)[0]
	own.where(func(r *record.Record) bool {
		return r.Event > written.Event && r.At < instant(ends)
	}).wantNone(t, "after its first write")
	wantPrefix(t, own.between(ends, ends+1).kinds(), record.Sent, record.Persisted, record.TimerFired)
	if len(own.between(ends, ends+10*ms).of(record.BecameFollower)) != 1 {
		t.Errorf("n1 stepped down %d times in the 10ms after the stall, want once",
			len(own.between(ends, ends+10*ms).of(record.BecameFollower)))
	}
	leaders := records.of(record.BecameLeader)
	if len(leaders) != 2 || leaders[1].Server == 1 || leaders[1].At > instant(ends) {
		t.Errorf("got leaders %+v, want a second one, other than n1, during the stall", leaders)
	}
}

// TestWorkInProgress_IsDiscardedByCrashAndDelayedByPause checks that a crash during a sync or a
// step discards the work in progress, and that a pause delays it.
func TestWorkInProgress_IsDiscardedByCrashAndDelayedByPause(t *testing.T) {
	const asked, link = 100 * ms, 2 * ms
	slow := on(record.SlowCPU, 1, 50*ms, 0)
	slow.By = constantly(8 * ms)
	blocked := func(c *Config) {
		c.Server.SyncsBlock = true
		c.Server.Disk.Fsync = constantly(8 * ms)
	}
	for _, test := range []struct {
		name string
		how  func(*Config)
	}{{"a step", with(slow)}, {"a sync", blocked}} {
		// The work takes 8 ms and starts at 102 ms. A pause of 20 ms begins 4 ms later, so the work
		// finishes during the pause and takes effect when the pause ends.
		before := latencies(t, idleWorld(1, atOnce(1, asked, record.Put), test.how))[0]
		pause := on(record.Pause, 1, asked+link+4*ms, 20*ms)
		after := latencies(t, idleWorld(1, atOnce(1, asked, record.Put), test.how, with(pause)))[0]
		if later := after - before; later != 16*ms {
			t.Errorf("%s: the pause delayed the response by %v, want 16ms", test.name, later)
		}
		crash := on(record.Crash, 1, asked+link+4*ms, ms)
		crashed, _ := run(t, idleWorld(1, atOnce(1, asked, record.Put), test.how, with(crash)), 1)
		crashed.of(record.Answered).wantNone(t, test.name+": response to a request from before the crash")
	}
}

// TestSlowCPU_DelaysMembershipChange checks that a membership change waits for a slow leader
// and takes a step time, like any other input.
func TestSlowCPU_DelaysMembershipChange(t *testing.T) {
	slow := on(record.SlowCPU, 1, 0, 0)
	slow.By = constantly(ms)
	leaves := on(record.RemoveNode, 5, 200*ms, 0)
	records, _ := run(t, defaultWorld(fixedDelays, with(slow, leaves)), 1)
	asked := records.of(record.ChangeAsked)
	if len(asked) == 0 || asked[0].At < instant(201*ms) || asked[0].At > instant(220*ms) {
		t.Errorf("got change requests %+v, want the first at 201ms to 220ms", asked)
	}
	if gone := records.of(record.Retired).wantOne(t, "retired server"); gone.Server != raft.ServerID(5) {
		t.Errorf("got retired server %v, want n5", gone.Server)
	}
}

// TestLeaseRead_ContactsFollowersIfLeaseExpiresDuringStep checks that a leader serves a read at
// once while it holds a lease. If the lease expires during the step or during a pause, the leader
// must contact its followers first.
func TestLeaseRead_ContactsFollowersIfLeaseExpiresDuringStep(t *testing.T) {
	const asked, link, step, lease = 100 * ms, 2 * ms, 5 * ms, 40 * ms
	slow := func(takes vtime.Duration) fault.Fault {
		f := on(record.SlowCPU, 1, 95*ms, 0)
		f.By = constantly(takes)
		return f
	}
	pause := func(at vtime.Duration) fault.Fault { return on(record.Pause, 1, at, lease) }
	for _, test := range []struct {
		name   string
		faults []fault.Fault
		atOnce bool
	}{
		{"nothing happens", nil, true},
		{"the step takes a moment", []fault.Fault{slow(step)}, true},
		{"the step outlasts the lease", []fault.Fault{slow(lease * 3 / 4)}, false},
		{"a pause in the middle of a step", []fault.Fault{slow(step), pause(asked + link + step/2)}, false},
		{"a pause before the step", []fault.Fault{pause(asked + link/2)}, false},
	} {
		config := idleWorld(3, leaseReads, atOnce(1, asked, record.Get), with(test.faults...), func(c *Config) {
			c.Server.Heartbeat, c.Server.ElectionTimeout = lease/2, between(lease, 20*hour)
		})
		records := runUnchecked(config)
		taken := records.of(record.TakenToRead).wantOne(t, test.name)
		answered := records.of(record.Answered).wantOne(t, test.name)
		if atOnce := answered.At == taken.At; atOnce != test.atOnce {
			t.Errorf("%s: read accepted at %v and served at %v, want served at once: %v",
				test.name, taken.At, answered.At, test.atOnce)
		}
	}
}
