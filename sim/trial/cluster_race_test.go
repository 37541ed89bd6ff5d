package trial_test

// The programs in this file share nothing among their goroutines but atomic counters. Any report of
// go test -race, or any goroutine that remains, is therefore due to package trial.

import (
	"context"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"raftkv/sim/trial"
)

// The goroutines that wake after the pause make the runtime grow its heap of timers.
func TestProcess_PauseCausesNoRace(t *testing.T) {
	t.Parallel()
	const workers, timers = 4, 50
	c := threeServers(t)
	var fired atomic.Int64
	c.Process("c1", func(ctx context.Context, _ *trial.Conn) {
		for i := range workers {
			go func() {
				time.Sleep(time.Duration(20+i) * ms)
				for range timers << i {
					time.AfterFunc(200*ms, func() { fired.Add(1) })
				}
			}()
		}
		<-ctx.Done()
	})
	c.Advance(10 * ms)
	c.Fault(`do = "pause", node = "c1", for = "100ms"`)
	c.Advance(400 * ms)
	expectEqual(t, "timers that have fired", fired.Load(), timers<<workers-timers)
}

// startReaders starts a process on c1 with a patient reader and one whose calls time out.
func startReaders(c *trial.Cluster) (successes, timeouts *atomic.Int64) {
	c.Put("c3", "x", "")
	successes = new(atomic.Int64)
	timeouts = new(atomic.Int64)
	c.Process("c1", func(ctx context.Context, conn *trial.Conn) {
		go func() {
			for {
				if _, err := conn.Get(ctx, "x"); err == nil {
					successes.Add(1)
				}
			}
		}()
		for {
			call, cancel := context.WithTimeout(ctx, 55*ms)
			if _, err := conn.Get(call, "x"); err != nil {
				timeouts.Add(1)
			}
			cancel()
		}
	})
	return successes, timeouts
}

// A read takes about 40ms, so a call times out after its request has left, while the other waits.
func TestConn_TimeoutCausesNoRace(t *testing.T) {
	t.Parallel()
	c := threeServers(t, "network.latency=10ms")
	successes, timeouts := startReaders(c)
	c.Advance(time.Second)
	if successes.Load() < 10 || timeouts.Load() < 10 {
		t.Errorf("got %d successes and %d timeouts, want 10 of each", successes.Load(), timeouts.Load())
	}
}

func TestRandomFaults_CauseNoRace(t *testing.T) {
	t.Parallel()
	checkCases(t, trial.Set("num_nodes=3", "network.latency=10ms"), 20, func(t *rapid.T, c *trial.Cluster) {
		startReaders(c)
		c.RandomFaults(t, 500*ms)
	})
}

func init() {
	userClusters["goroutines after a pause"] = func(t *testing.T) {
		t.Run("cluster", func(t *testing.T) {
			c := threeServers(t)
			c.Process("c1", idleProcess)
			c.Advance(10 * ms)
			c.Fault(`do = "pause", node = "c1", for = "10ms"`)
			c.Advance(20 * ms)
		})
		all := make([]byte, 1<<20)
		t.Logf("%s", all[:runtime.Stack(all, true)])
	}
}

// It needs its own binary, because other tests do leave goroutines.
func TestProcess_PauseLeavesNoGoroutine(t *testing.T) {
	t.Parallel()
	output, _ := runUser(t, t.TempDir(), "goroutines after a pause", true)
	expect(t, output, "[running]")
	expectNone(t, output, "synctest bubble", "oversleep")
}
