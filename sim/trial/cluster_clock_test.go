package trial_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"raftkv/sim/trial"
)

// longestSleep starts a process on c1 that measures its sleeps of 10ms.
func longestSleep(c *trial.Cluster) func() time.Duration {
	var longest atomic.Int64
	c.Process("c1", func(context.Context, *trial.Conn) {
		for {
			before := time.Now()
			time.Sleep(10 * ms)
			longest.Store(max(longest.Load(), int64(time.Since(before))))
		}
	})
	c.Advance(100 * ms)
	return func() time.Duration { return time.Duration(longest.Load()) }
}

func TestProcess_SeesOverlappingPausesAsOne(t *testing.T) {
	t.Parallel()
	c := threeServers(t)
	longest := longestSleep(c)
	c.Fault(`do = "pause", node = "c1", for = "1s"`)
	c.Advance(500 * ms)
	c.Fault(`do = "pause", node = "c1", for = "1s"`)
	c.Advance(1100 * ms)
	if d := longest(); d < 1480*ms || d > 1520*ms {
		t.Errorf("the longest sleep took %v, want 1.5s", d)
	}
}

// Each call takes a microsecond, so the next step of the process is milliseconds late.
func TestProcess_LongStepIsNoPause(t *testing.T) {
	t.Parallel()
	c := threeServers(t)
	longest := longestSleep(c)
	for range 30_000 {
		c.Send("c2", `get = "x"`)
	}
	c.Crash("c2")
	c.Advance(20 * ms)
	expectEqual(t, "the longest sleep", longest(), 10*ms)
}

func TestProcess_PauseSeparatesACheckFromItsWrite(t *testing.T) {
	t.Parallel()
	c := threeServers(t)
	c.Put("c3", "x", "")
	c.Process("c1", func(ctx context.Context, conn *trial.Conn) {
		end := time.Now().Add(time.Second)
		for time.Sleep(100 * ms); time.Now().Before(end); time.Sleep(100 * ms) {
			conn.Write(ctx, "x", "old holder")
		}
	})
	c.Advance(50 * ms)
	c.Fault(`do = "pause", node = "c1", for = "2s"`)
	c.Advance(1500 * ms)
	c.Write("c2", "x", "new holder")
	c.Advance(time.Second)
	expectEqual(t, "x", mustGet(c, "c3", "x"), "old holder")
}

func TestProcess_DriftOutlastsItsFaultAndACrash(t *testing.T) {
	t.Parallel()
	for drift, want := range map[string]time.Duration{"0.5": 500 * ms, "-0.25": -250 * ms} {
		c := threeServers(t)
		var clocks [2]atomic.Int64
		for i, me := range []string{"c1", "c2"} {
			c.Process(me, func(context.Context, *trial.Conn) {
				for range time.Tick(ms) {
					clocks[i].Store(time.Now().UnixNano())
				}
			})
		}
		c.Fault(`do = "clock_drift", node = "c1", for = "1s", drift = ` + drift)
		c.Advance(1200 * ms)
		c.Fault(`do = "crash", node = "c1", for = "100ms"`)
		c.Advance(200 * ms)
		if skew := time.Duration(clocks[0].Load() - clocks[1].Load()); (skew - want).Abs() > 2*ms {
			t.Errorf("drift %s: got a skew of %v, want %v", drift, skew, want)
		}
	}
}

func TestProcess_NeedsNoTimerLayoutWithoutAPause(t *testing.T) {
	trial.RefuseTimers(t)
	c := threeServers(t)
	longest := longestSleep(c)
	c.Fault(`do = "pause", node = "n1", for = "100ms"`)
	c.Fault(`do = "pause", node = "c2", for = "100ms"`)
	c.Fault(`do = "crash", node = "c1", for = "100ms"`)
	c.Advance(200 * ms)
	expectEqual(t, "the longest sleep", longest(), 10*ms)
}
