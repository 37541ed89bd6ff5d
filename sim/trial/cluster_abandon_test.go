package trial_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"raftkv/sim/internal/world/client"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
	"raftkv/sim/trial"
)

type renewals struct{ starts, failures, successes atomic.Int64 }

// renew starts a process on c1 that writes forever, and gives each write the time limit.
func renew(c *trial.Cluster, limit time.Duration) *renewals {
	for c.Put("c3", "x", "") == record.Rejected {
		c.Advance(100 * ms)
	}
	n := new(renewals)
	c.Process("c1", func(ctx context.Context, conn *trial.Conn) {
		for n.starts.Add(1); ; {
			call, cancel := context.WithTimeout(ctx, limit)
			if conn.Write(call, "x", "renewed") != nil {
				n.failures.Add(1)
			} else {
				n.successes.Add(1)
			}
			cancel()
		}
	})
	return n
}

// clientPolicies has the settings that decide what a client does after a failure.
var clientPolicies = [][]string{
	{"workload.route=leader"},
	{"workload.retry=20ms"},
	{"workload.retry=20ms", "workload.route=discover"},
	{"workload.retry=20ms", "workload.give_up=40ms"},
}

func TestConn_AbandonedRequestDelaysNoOther(t *testing.T) {
	t.Parallel()
	for _, policy := range clientPolicies {
		c := threeServers(t, policy...)
		n := renew(c, 100*ms)
		c.Advance(500 * ms)
		before := n.failures.Load()
		c.Fault(`do = "isolate", node = "c1", for = "30ms"`)
		c.Advance(2 * time.Second)
		if failures := n.failures.Load() - before; failures < 1 || failures > 2 {
			t.Errorf("%v: %d renewals fail, want 1 or 2", policy, failures)
		}
		expectEqual(t, "starts", n.starts.Load(), 1)
	}
}

// Without abandoned requests, workload.timeout would make the client try another server.
func TestConn_LeavesASilentLeader(t *testing.T) {
	t.Parallel()
	for _, policy := range clientPolicies[:3] {
		c := threeServers(t, policy...)
		n := renew(c, 100*ms)
		c.Advance(500 * ms)
		c.Fault(`do = "pause", node = "leader", for = "3s"`)
		c.Advance(time.Second)
		before := n.successes.Load()
		c.Advance(time.Second)
		if got := n.successes.Load() - before; got < 20 {
			t.Errorf("%v: %d renewals succeed under the new leader, want at least 20", policy, got)
		}
	}
}

// A write takes about 42ms. The deadline leaves no time to open a session or to find the leader too.
func TestConn_SucceedsUnderATightDeadline(t *testing.T) {
	t.Parallel()
	for _, policy := range clientPolicies[:3] {
		c := threeServers(t, append([]string{"network.latency=10ms"}, policy...)...)
		n := renew(c, 55*ms)
		c.Advance(3 * time.Second)
		if got := n.successes.Load(); got < 50 {
			t.Errorf("%v: got %d successes and %d failures, want 50 successes", policy, got, n.failures.Load())
		}
	}
}

func TestConn_ScenarioRecordsATimeoutAndNoCrash(t *testing.T) {
	t.Parallel()
	c := threeServers(t)
	renew(c, 100*ms)
	c.Advance(200 * ms)
	c.Fault(`do = "isolate", node = "c1", for = "30ms"`)
	c.Advance(200 * ms)
	file := trial.FileOf(c)
	expectEqual(t, "timeouts of requests", strings.Count(file, `timeout = "100ms"`), 1)
	if text := file + strings.Join(trial.CallsOf(c), "\n"); strings.Contains(text, `"crash"`) {
		t.Errorf("got a crash in\n%s", text)
	}
}

// Shrinking may turn retries off. A handwritten scenario could then not have such a timeout.
func TestConn_SavedRunWithALongTimeoutIsValid(t *testing.T) {
	t.Parallel()
	c := threeServers(t, "workload.retry=20ms")
	renew(c, 2*time.Second)
	c.Advance(100 * ms)
	c.Fault(`do = "pause", nodes = ["n2", "n3"], for = "3s"`)
	c.Advance(2500 * ms)
	file := trial.FileOf(c)
	for _, retry := range []string{`retry = "20ms"`, `retry = "off"`} {
		s, err := scenario.Parse("saved.toml", []byte(strings.Replace(file, `retry = "20ms"`, retry, 1)))
		if err != nil {
			t.Fatalf("%s: %v", retry, err)
		}
		clients := &s.Cluster.Client
		isLong := func(r client.Scripted) bool { return r.Timeout > clients.Timeout }
		if !slices.ContainsFunc(clients.Script, isLong) || (clients.Retry == 0) != (retry == `retry = "off"`) {
			t.Errorf("want %s, and a timeout beyond workload.timeout, in\n%s", retry, s.TOML())
		}
	}
}

// Every case also replays its scenario, and fails if that differs. Constant latencies make a
// response arrive at the instant of a deadline.
func TestConn_AbandonedRequestTakesEffectAtMostOnce(t *testing.T) {
	t.Parallel()
	constant := []string{"network.latency=1ms", "storage.fsync=1ms", "workload.retry=1ms"}
	for _, policy := range append([][]string{constant}, clientPolicies...) {
		t.Run(strings.Join(policy, ","), func(t *testing.T) {
			trial.Set(append([]string{"num_nodes=3"}, policy...)...).CheckCluster(t, appendUnderFaults)
		})
	}
}

func appendUnderFaults(t *rapid.T, c *trial.Cluster) {
	const appends, keys = 100, 10
	limit := time.Duration(rapid.IntRange(2, 40).Draw(t, "limit")) * ms
	var made atomic.Int64
	var isAcknowledged [appends]atomic.Bool
	c.Process("c1", func(ctx context.Context, conn *trial.Conn) {
		for i := made.Add(1); i < appends; i = made.Add(1) {
			call, cancel := context.WithTimeout(ctx, limit)
			isAcknowledged[i].Store(conn.Append(call, fmt.Sprint(i%keys), fmt.Sprintf("<%d>", i)) == nil)
			cancel()
		}
	})
	c.Advance(50 * ms)
	c.Send("c1", `get = "0"`) // it queues behind a request of the process
	c.RandomFaults(t, 400*ms)
	made.Store(appends)
	c.Advance(500 * ms)

	for key := range keys {
		value, outcome := c.Get("c3", fmt.Sprint(key))
		for i := key; i < appends && outcome.Answered(); i += keys {
			if n := strings.Count(value, fmt.Sprintf("<%d>", i)); n > 1 || (n == 0 && isAcknowledged[i].Load()) {
				t.Fatalf("append %d took effect %d times", i, n)
			}
		}
	}
}
