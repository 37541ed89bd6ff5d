package trial_test

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
	"raftkv/sim/trial"
)

// clockOf returns the time that the clock of a process shows at the cluster's time d.
func clockOf(d time.Duration) time.Time { return time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC).Add(d) }

// expiringLease returns a property in which c1 writes x while its lease lasts, and c2 well after
// that. The holder has no timer, so no pause can separate its check from its write.
func expiringLease(isFenced bool) func(*rapid.T, *trial.Cluster) {
	return func(t *rapid.T, c *trial.Cluster) {
		c.Put("c3", "x", "holder")
		expiry := clockOf(c.Now() + 60*ms)
		c.Process("c1", func(ctx context.Context, conn *trial.Conn) {
			for time.Now().Before(expiry) {
				if isFenced {
					conn.CompareAndSet(ctx, "x", "holder", "holder")
				} else {
					conn.Write(ctx, "x", "holder")
				}
			}
		})
		var hasTakenOver atomic.Bool
		c.Process("c2", func(ctx context.Context, conn *trial.Conn) {
			time.Sleep(time.Until(expiry) + 40*ms)
			hasTakenOver.Store(conn.Write(ctx, "x", "successor") == nil)
		})
		c.RandomFaults(t, 200*ms, "pause")
		c.Advance(50 * ms)

		if !hasTakenOver.Load() {
			return
		}
		if value, outcome := c.Get("c3", "x"); outcome == record.OK && value != "successor" {
			t.Fatal("a stale write")
		}
	}
}

// sharedCache returns a property in which a writer and a reader store each version of x in a cache.
func sharedCache(keepsNewest bool) func(*rapid.T, *trial.Cluster) {
	return func(t *rapid.T, c *trial.Cluster) {
		c.Put("c3", "x", "0")
		c.Process("c1", func(ctx context.Context, conn *trial.Conn) {
			var mu sync.Mutex
			var cached, newest int
			store := func(version int) {
				mu.Lock()
				defer mu.Unlock()
				if !keepsNewest || version > cached {
					cached = version
				}
				newest = max(newest, version)
				if cached < newest {
					t.Error("a stale cache")
				}
			}
			go func() {
				for version := 1; conn.Write(ctx, "x", strconv.Itoa(version)) == nil; version++ {
					store(version)
				}
			}()
			for {
				value, _ := conn.Get(ctx, "x")
				if version, err := strconv.Atoi(value); err == nil {
					store(version)
				}
			}
		})
		c.RandomFaults(t, 200*ms, "pause")
	}
}

func init() {
	userClusters["stale write"] = propertyOf(expiringLease(false))
	userClusters["stale cache"] = propertyOf(sharedCache(false))
	userClusters["delay among many calls"] = func(t *testing.T) {
		c := threeServers(t)
		c.Process("c1", func(_ context.Context, conn *trial.Conn) {
			for i := 0; ; i++ {
				conn.Logf("line %d", i)
				time.Sleep(ms)
			}
		})
		c.Advance(200 * ms)
		trial.HoldRequests(c, "c1", 10*ms)
		trial.HoldResponse(c, "c1", 20*ms)
		c.Advance(200 * ms)
		t.Error("planted")
	}
}

// delayOfRace names the delay that exposes each race.
var delayOfRace = map[string]string{"stale write": "c1 requests ", "stale cache": "c1 response "}

func TestDelays_ExposeARace(t *testing.T) {
	t.Parallel()
	for name, want := range delayOfRace {
		output, _ := runUser(t, t.TempDir(), name, false, "-rapid.checks=1000", noShrinking)
		expect(t, output, "a "+name)
		expect(t, fmt.Sprint(delaysIn(output)), want)
		expectNone(t, output, "nondeterministic", "VIOLATION", "DATA RACE")
	}
}

func TestDelays_ShrinkToTheCauseOfARace(t *testing.T) {
	deeptest.OnlyFull(t, "it shrinks two failures")
	t.Parallel()
	for name, want := range delayOfRace {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			output, _ := runUser(t, t.TempDir(), name, false, "-rapid.checks=1000", "-rapid.shrinktime=5m")
			expect(t, output, "a "+name)
			expectNone(t, output, "Fault(", "nondeterministic", "VIOLATION", "DATA RACE")
			if got := delaysIn(output); len(got) != 1 || !strings.HasPrefix(got[0], want) {
				t.Errorf("got the delays %q, want one that begins with %q:\n%s", got, want, output)
			}
		})
	}
}

func TestDelays_SpareCorrectPrograms(t *testing.T) {
	t.Parallel()
	checkCases(t, trial.Set("num_nodes=3"), deeptest.Of(50, 500), expiringLease(true))
	checkCases(t, trial.Set("num_nodes=3"), deeptest.Of(50, 500), sharedCache(true))
}

func TestDelays_AreListedInAnExcerpt(t *testing.T) {
	t.Parallel()
	output, _ := runUser(t, t.TempDir(), "delay among many calls", false)
	expect(t, output, "The scenario has all calls.")
	expectEqual(t, "delays", fmt.Sprint(delaysIn(output)), "[c1 requests 200ms..210ms c1 response 200ms..220ms]")
}

func TestDelays_HaveEndedWhenRandomFaultsReturns(t *testing.T) {
	t.Parallel()
	delays := 0
	checkCases(t, trial.Set("num_nodes=3"), 30, func(rt *rapid.T, c *trial.Cluster) {
		c.Process("c1", idleProcess)
		c.RandomFaults(rt, 100*ms) // the faults that wait for a leader postpone later delays
		for _, delay := range delaysOf(c) {
			delays++
			_, until, _ := strings.Cut(delay, "..")
			if end, err := time.ParseDuration(until); err != nil || end > c.Now() {
				t.Errorf("RandomFaults returns at %v, during %s", c.Now(), delay)
			}
		}
	})
	if delays < 30 {
		t.Errorf("got %d delays, want at least one per case", delays)
	}
}

// A callLog lists the results of a process's calls, in the order in which they return.
type callLog struct {
	mu    sync.Mutex
	lines []string
}

// add notes the time in steps of 100ms, which omits the latency of a request.
func (l *callLog) add(name string, err error) {
	result := fmt.Sprint(err)
	if errors.Is(err, trial.ErrUnknown) && errors.Is(err, context.DeadlineExceeded) {
		result = "timeout"
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, fmt.Sprintf("%s %s at %v", name, result, time.Since(clockOf(0)).Truncate(100*ms)))
}

// A timedAppend appends its value to x at the given time.
type timedAppend struct {
	value       string
	at, timeout time.Duration
}

// startAppends returns a cluster at the time 1s, whose process c1 makes each call in a goroutine.
func startAppends(t *testing.T, calls ...timedAppend) (*trial.Cluster, *callLog) {
	c := threeServers(t, "network.latency=1ms")
	c.Put("c1", "x", "")
	log := new(callLog)
	c.Process("c1", func(ctx context.Context, conn *trial.Conn) {
		for _, a := range calls {
			if wait := time.Until(clockOf(a.at)); wait > 0 { // a restart repeats no call
				time.AfterFunc(wait, func() {
					call, cancel := context.WithTimeout(ctx, a.timeout)
					defer cancel()
					log.add(a.value, conn.Append(call, "x", a.value))
				})
			}
		}
		<-ctx.Done()
	})
	c.Advance(time.Second - c.Now())
	return c, log
}

func TestDelays_DecideWhenCallsReturnAndTakeEffect(t *testing.T) {
	t.Parallel()
	const never = time.Hour
	for _, test := range []struct {
		name          string
		hold          func(*trial.Cluster, string, time.Duration)
		timeouts      [3]time.Duration
		during, after string // the value of x
		returns       string
	}{
		{"all requests wait", trial.HoldRequests, [3]time.Duration{never, never, never},
			"", "abc", "a <nil> at 2s, b <nil> at 2s, c <nil> at 2s"},
		{"only the first request outlasts its context", trial.HoldRequests, [3]time.Duration{300 * ms, 300 * ms, never},
			"", "ac", "a timeout at 1.4s, b timeout at 1.5s, c <nil> at 2s"},
		{"one response is overtaken", trial.HoldResponse, [3]time.Duration{never, never, never},
			"abc", "abc", "b <nil> at 1.2s, c <nil> at 1.3s, a <nil> at 2s"},
		{"a context ends before its response", trial.HoldResponse, [3]time.Duration{300 * ms, never, never},
			"abc", "abc", "b <nil> at 1.2s, c <nil> at 1.3s, a timeout at 1.4s"},
	} {
		t.Run(test.name, func(t *testing.T) {
			c, log := startAppends(t, timedAppend{"a", 1100 * ms, test.timeouts[0]},
				timedAppend{"b", 1200 * ms, test.timeouts[1]}, timedAppend{"c", 1300 * ms, test.timeouts[2]})
			test.hold(c, "c1", time.Second)
			test.hold(c, "c1", 50*ms) // it does not shorten the first
			c.Advance(900 * ms)
			expectEqual(t, "x during the delay", mustGet(c, "c3", "x"), test.during)
			c.Advance(300 * ms)
			expectEqual(t, "x after the delay", mustGet(c, "c3", "x"), test.after)
			expectEqual(t, "calls", strings.Join(log.lines, ", "), test.returns)
		})
	}
}

func TestDelays_CrashDropsAHeldRequestButNotTheDelay(t *testing.T) {
	t.Parallel()
	c, log := startAppends(t, timedAppend{"a", 1100 * ms, time.Hour}, timedAppend{"b", 1500 * ms, time.Hour})
	trial.HoldRequests(c, "c1", time.Second)
	c.Advance(200 * ms)
	c.Fault(`do = "crash", node = "c1", for = "100ms"`)
	c.Advance(time.Second)
	expectEqual(t, "x", mustGet(c, "c3", "x"), "b")
	expectEqual(t, "calls", strings.Join(log.lines, ", "), "b <nil> at 2s")
}

func TestDelays_EndNoEarlierThanAPause(t *testing.T) {
	t.Parallel()
	for _, hold := range []func(*trial.Cluster, string, time.Duration){trial.HoldRequests, trial.HoldResponse} {
		c, log := startAppends(t, timedAppend{"a", 1100 * ms, time.Hour})
		hold(c, "c1", 300*ms)
		c.Advance(200 * ms)
		c.Fault(`do = "pause", node = "c1", for = "500ms"`)
		c.Advance(600 * ms)
		expectEqual(t, "calls", strings.Join(log.lines, ", "), "a <nil> at 1.7s")
	}
}

// faultsOnly is a fail file of the test "paused lock" whose draws end with the faults.
const faultsOnly = `v0.4.8#1 0x1323a460fd9be0 0x132 0x61cf1eaa2da64 0x0 0x1 0x0 0x1 0x1 0x0 0x1 0x1745fe857988c
0x109c7dfde04670 0x3e 0x159594bd750571 0x0 0x170e250fb69ac2 0x2 0xc69ef72a59e4`

func TestDelays_AreOmittedForAFailFileThatEndsWithTheFaults(t *testing.T) {
	t.Parallel()
	dir := dirWith(t, "lock.fail", strings.Join(strings.Fields(faultsOnly), "\n"))
	output, _ := runUser(t, dir, "paused lock", false, "-rapid.checks=0", "-rapid.failfile=lock.fail")
	expect(t, output, "two holders", `do = "pause", node = "c1", for = "3.15s"`)
	expectNone(t, output, "held back", "no longer valid", "DATA RACE")
}
