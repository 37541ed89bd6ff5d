package trial_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/lab"
	"raftkv/sim/trial"
)

// noShrinking is a flag for tests that do not depend on the smallest case. A short limit would make
// their cost vary, because rapid can overrun it by many cases.
const noShrinking = "-rapid.shrinktime=0s"

// withProcess returns a test whose property runs main as the process of c1.
func withProcess(main func(context.Context, *rapid.T, *trial.Conn)) func(*testing.T) {
	return propertyOf(func(t *rapid.T, c *trial.Cluster) {
		c.Process("c1", func(ctx context.Context, conn *trial.Conn) { main(ctx, t, conn) })
		c.Advance(time.Second)
	})
}

// unlucky returns a test that fails if flip returns 1 five times, whatever rapid draws.
func unlucky(flip func() int) func(*testing.T) {
	return withProcess(func(ctx context.Context, t *rapid.T, conn *trial.Conn) {
		if flip()+flip()+flip()+flip()+flip() == 5 {
			conn.Write(ctx, "unlucky", fmt.Sprint(rand.Int()))
			t.Error("planted")
		}
	})
}

func panicAtTheEnd(ctx context.Context, _ *trial.Conn) {
	<-ctx.Done()
	panic("planted")
}

// sharedWorker starts a worker in the first process that calls it, as a package might.
var sharedWorker = sync.OnceValue(func() chan int {
	jobs := make(chan int)
	go func() {
		for range jobs {
		}
	}()
	return jobs
})

// userProcesses holds the bodies of tests that fail.
var userProcesses = map[string]func(*testing.T){
	"error in process": withProcess(func(ctx context.Context, t *rapid.T, conn *trial.Conn) {
		conn.Logf("before")
		conn.Write(ctx, "x", "first")
		go func() {
			conn.Logf("after")
			t.Error("planted")
		}()
		time.Sleep(10 * ms)
		conn.Write(ctx, "x", "too late")
	}),
	"pause with unfamiliar timers": func(t *testing.T) {
		trial.RefuseTimers(t)
		c := threeServers(t)
		longestSleep(c)
		c.Fault(`do = "pause", node = "c1", for = "1s"`)
		c.Advance(2 * time.Second)
	},
	"panic in main": withProcess(func(context.Context, *rapid.T, *trial.Conn) { writeToNilMap(nil) }),
	"Fatal in main": withProcess(func(_ context.Context, t *rapid.T, _ *trial.Conn) { t.Fatal("planted") }),
	"panic as a test ends": func(t *testing.T) {
		c := threeServers(t)
		c.Process("c1", panicAtTheEnd)
		c.Advance(10 * ms)
	},
	"panic as a case ends": propertyOf(func(_ *rapid.T, c *trial.Cluster) {
		c.Process("c1", panicAtTheEnd)
		c.Advance(10 * ms)
	}),

	"rand": unlucky(func() int { return rand.IntN(2) }),
	"select": unlucky(func() int {
		ready := make(chan int)
		close(ready)
		select {
		case <-ready:
			return 0
		case <-ready:
			return 1
		}
	}),
	"map order": unlucky(func() int {
		for key := range map[int]bool{0: true, 1: true, 2: true, 3: true, 4: true, 5: true, 6: true, 7: true} {
			return key % 2
		}
		return 0
	}),
	"timers of one instant": unlucky(func() int {
		first := make(chan int, 2)
		time.AfterFunc(ms, func() { first <- 0 })
		time.AfterFunc(ms, func() { first <- 1 })
		return <-first
	}),
	"failure that occurs once": func(t *testing.T) {
		var runs atomic.Int64
		withProcess(func(ctx context.Context, t *rapid.T, conn *trial.Conn) {
			if runs.Add(1) == 3 {
				conn.Write(ctx, "unlucky", "1")
				t.Error("planted")
			}
		})(t)
	},

	"mutex in process": withProcess(func(ctx context.Context, _ *rapid.T, conn *trial.Conn) {
		var mu sync.Mutex
		for range 2 {
			go func() {
				mu.Lock()
				defer mu.Unlock()
				conn.Get(ctx, "x")
			}()
		}
		<-ctx.Done()
	}),
	"outside channel": func(t *testing.T) {
		outside := make(chan int)
		withProcess(func(context.Context, *rapid.T, *trial.Conn) { <-outside })(t)
	},
	"spinning process": withProcess(func(context.Context, *rapid.T, *trial.Conn) {
		for began := time.Now(); time.Since(began) < ms; {
		}
	}),
	"shared worker": withProcess(func(context.Context, *rapid.T, *trial.Conn) { sharedWorker() <- 1 }),

	"Cluster in process": propertyOf(func(_ *rapid.T, c *trial.Cluster) {
		c.Process("c1", func(context.Context, *trial.Conn) { c.Get("c1", "x") })
		c.Advance(time.Second)
	}),
	"two goroutines": func(t *testing.T) {
		c := threeServers(t)
		var all sync.WaitGroup
		for _, name := range []string{"c1", "c2"} {
			all.Go(func() {
				for !t.Failed() { // until two calls overlap
					c.Write(name, "x", name)
				}
			})
		}
		all.Wait()
	},
	"no time": func(t *testing.T) { threeServers(t).Process("c1", ticker(new(atomic.Int64))) },
	"no time in any case": propertyOf(func(_ *rapid.T, c *trial.Cluster) {
		c.Process("c1", ticker(new(atomic.Int64)))
	}),
	"process of a server": func(t *testing.T) { threeServers(t).Process("n1", ticker(new(atomic.Int64))) },
	"second process": func(t *testing.T) {
		c := threeServers(t)
		c.Process("c1", ticker(new(atomic.Int64)))
		c.Process("c1", ticker(new(atomic.Int64)))
	},
	"SyncTest": propertyOf(func(t *rapid.T, _ *trial.Cluster) { rapid.SyncTest(t, func(*rapid.T) {}) }),
}

func init() { maps.Copy(userClusters, userProcesses) }

func TestProcess_ErrorEndsTheCaseAtOnce(t *testing.T) {
	t.Parallel()
	output, files := runUser(t, t.TempDir(), "error in process", false, noShrinking)
	inOrder := regexp.MustCompile(`c1: before\n.*Write\("c1", "x", "first"\) => ok.*\n.*c1: after\n`)
	if !inOrder.MatchString(output) {
		t.Errorf("want the lines of Logf around the write, got:\n%s", output)
	}
	expect(t, output, "planted")
	expectNone(t, output, "too late", "nondeterministic")
	if s, r := savedRun(t, output, files); r.Status != lab.Pass || s.Cluster.Requests() != 1 {
		t.Errorf("the saved run is %v with %d requests, want a pass with 1", r.Status, s.Cluster.Requests())
	}
}

func TestProcess_Reports(t *testing.T) {
	t.Parallel()
	for name, want := range map[string][]string{
		"panic in main":        {"[rapid] panic after", "nil map", ".writeToNilMap(", "c1: the process starts"},
		"Fatal in main":        {"[rapid] failed after", "planted", "c1: the process starts"},
		"panic as a test ends": {"the process of c1 panics as the test ends: planted", ".panicAtTheEnd("},
		"panic as a case ends": {"[rapid] failed after", "the process of c1 panics as the test ends: planted"},
		"shared worker":        {"synctest channel from outside bubble"},
		"Cluster in process":   {"two goroutines use a Cluster", "Conn", "Concurrently"},
		"two goroutines":       {"two goroutines use a Cluster", "Conn", "Concurrently"},
		"no time":              {"no process has run", "Advance"},
		"no time in any case":  {"no process has run", "Advance"},
		"process of a server":  {`Process("n1"): `},
		"second process":       {`Process("c1"): the client already has a process`},
		"SyncTest":             {"SyncTest"},

		"pause with unfamiliar timers": {"cannot pause a process", "upgrade raftkv"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			output, _ := runUser(t, t.TempDir(), name, false, noShrinking)
			expect(t, output, want...)
			expectNone(t, output, "nondeterministic", "VIOLATION")
		})
	}
}

func TestProcess_ReportsARunThatDidFail(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"failure that occurs once", "rand", "select", "map order", "timers of one instant"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			output, files := runUser(t, t.TempDir(), name, false, "-rapid.checks=10000", noShrinking)
			expect(t, output, `Write("c1", "unlucky", `)
			expectNone(t, output, "the implementation is nondeterministic", "VIOLATION")
			if s, _ := savedRun(t, output, files); s.Cluster.Requests() != 1 {
				t.Errorf("the saved run has %d requests, want the write", s.Cluster.Requests())
			}
			// A random failure occasionally repeats, and then needs no explanation.
			if name == "failure that occurs once" || strings.Contains(output, "[rapid] flaky") {
				expect(t, output, "A process is nondeterministic", "math/rand, select, map order")
			}
		})
	}
}

func TestProcess_StuckGoroutineEndsTheBinary(t *testing.T) {
	deeptest.OnlyFull(t, "it waits for ten seconds")
	t.Parallel()
	var all sync.WaitGroup // with t.Parallel, only GOMAXPROCS subtests would wait at a time
	for name, state := range map[string]string{
		"mutex in process": "[sync.Mutex.Lock", "outside channel": "[chan receive", "spinning process": "[run",
	} {
		all.Go(func() {
			t.Run(name, func(t *testing.T) {
				output, _ := runUser(t, t.TempDir(), name, false, "-test.timeout=2m")
				_, stacks, _ := strings.Cut(output, "panic: trial: a process keeps its clock from advancing")
				if !strings.Contains(stacks, state) || !strings.Contains(stacks, "cluster_process_report_test.go:") {
					t.Errorf("want a panic with the stack of a goroutine in the state %s, got:\n%s", state, output)
				}
			})
		})
	}
	all.Wait()
}
