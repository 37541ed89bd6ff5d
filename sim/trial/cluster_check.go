package trial

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/internal/apps/live"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/render/text"
	"raftkv/sim/scenario"
)

// NewCluster returns a cluster at time 0 that has the given settings. Its seed is 1, unless the
// settings have another. The calls replace the random workload, the faults, and the duration, so
// settings of these fail the test. So does a whole server as the protocol.
//
// Like [Run], NewCluster first replays the scenarios that the test has saved, and ends the test if
// one of them fails.
func (settings Settings) NewCluster(t *testing.T) *Cluster {
	t.Helper()
	c := &Cluster{t: t, run: settings.newFactory(t).Start(1), stop: t.FailNow}
	t.Cleanup(func() {
		t.Helper()
		if c.misused {
			return
		}
		var passed totals
		if c.finish(&passed) != "" || t.Failed() {
			c.report(t, "")
		} else {
			passed.log(t, c.run.Scenario())
		}
	})
	c.check(call("NewCluster"), c.run.Err())
	return c
}

// CheckCluster is like [rapid.Check], but passes each test case a new cluster with a random seed;
// see [Settings.NewCluster]. If the property fails, rapid shrinks its calls, and only the smallest
// case is saved. Unlike rapid.Check, it does not stop early when the -timeout of go test is near.
func (settings Settings) CheckCluster(t *testing.T, property func(*rapid.T, *Cluster)) {
	t.Helper()
	factory, rapidT := settings.newFactory(t), &flagRecorder{T: t}
	var smallest, last *Cluster
	var passed totals
	t.Cleanup(func() {
		t.Helper()
		if smallest != nil && !smallest.misused {
			smallest.report(t, rapidT.flags)
		}
	})
	rapid.Check(rapidT, func(rt *rapid.T) {
		rt.Helper()
		seed := rapid.Uint64Range(1, seedMax).Draw(rt, "seed")
		c := &Cluster{t: rt, run: factory.Start(seed), stop: func() { panic(live.ErrFailed) }}
		last = c
		if t.Failed() { // see [Generator.watch]
			smallest = c
		}
		c.runUntilFailure(func() { property(rt, c) })
		if failure := c.finish(&passed); failure != "" {
			rt.Fatal(failure)
		}
	})
	if last != nil && !t.Failed() {
		passed.log(t, last.run.Scenario())
	}
}

// runUntilFailure calls f, which the first violation ends. All violations then fail a test case in
// one place. Rapid accepts a smaller case only if it fails with the same stack, so it would
// otherwise keep the kind of the last call.
func (c *Cluster) runUntilFailure(f func()) {
	defer func() {
		if cause := recover(); cause != nil && cause != live.ErrFailed {
			panic(cause)
		}
	}()
	if c.run.Err() == nil {
		f()
	}
}

// A flagRecorder passes rapid's reports to a test, and keeps the flags that repeat a failure. Rapid
// has no function that returns them.
type flagRecorder struct {
	*testing.T
	flags string
}

// Errorf implements [rapid.TB].
func (r *flagRecorder) Errorf(format string, args ...any) {
	r.Helper()
	for _, arg := range args {
		if flags, ok := arg.(string); ok && strings.HasPrefix(flags, "-rapid.") {
			// After a new fail file, rapid appends "(or -rapid.seed=N)", which is no flag.
			r.flags, _, _ = strings.Cut(flags, " (or ")
		}
	}
	r.T.Errorf(format, args...)
}

// newFactory returns the source of a test's clusters, after it has replayed the saved scenarios.
func (settings Settings) newFactory(t *testing.T) *live.Factory {
	t.Helper()
	set := settings.parse(t)
	readInput(t, live.Input(set)) // for its warnings and inputs
	factory, err := live.New(set)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(factory.Close)
	if !failureDirOf(t).run(t) {
		t.FailNow()
	}
	return factory
}

const divergence = "the scenario does not repeat what the test has seen, so the implementation " +
	"is nondeterministic"

// finish heals the cluster. It describes the failure of the run in one line, or adds the run
// to passed and returns "".
func (c *Cluster) finish(passed *totals) string {
	hasFailed := c.run.Err() != nil
	r := verifiedResult{Result: c.run.Finish()}
	switch {
	case c.run.Diverged():
		return divergence
	case !r.passed():
		return summary(&r)
	case hasFailed:
		return "the run has failed, but its scenario passes"
	}
	passed.add(&r.Result)
	return ""
}

// report fails the test with the calls and the verdict, and saves the scenario. The argument flags
// holds rapid's flags that repeat the test case, if it is one.
func (c *Cluster) report(t *testing.T, flags string) {
	t.Helper()
	s, calls := c.run.Scenario(), c.run.Calls()
	r := verify(s)
	lines := []string{fmt.Sprintf("the test made %s:", text.Count(len(calls), "call"))}
	for _, call := range calls {
		lines = append(lines, "  "+call)
	}
	if c.run.Diverged() {
		lines = append(lines, "Warning: "+divergence+".")
	} else if r.passed() {
		lines = append(lines,
			"The test failed, but no check did. The scenario lacks the test's own assertions, so",
			"it replays as PASS. To repeat the failure, run this in the test's directory:",
			strings.TrimRight("  go test -run "+text.ShellQuote(runPattern(t))+" "+flags, " "))
	}
	path, view, protocol := "", "", s.Cluster.Server.Protocol
	if err := canReplay(s, &r.Result); err != nil {
		t.Errorf("cannot save the run: %v", err)
	} else {
		path = failureDirOf(t).saveWith(t, commentOf(t, lines), s, &r.Result)
	}
	if path != "" {
		view = commandLine("view", "-scenario", path, protocol, "-view")
	}
	t.Error(strings.Join(lines, "\n") + "\n" + r.report(path, protocol, view))
}

// commentOf returns the lines of a test's report as a comment in a scenario file.
func commentOf(t *testing.T, lines []string) string {
	comment := "# In " + text.Line(t.Name()) + ", " + strings.Join(lines, "\n# ")
	return comment + "\n\n"
}

// runPattern returns the value of the flag -run that selects only t.
func runPattern(t *testing.T) string {
	return "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
}

// canReplay returns an error if the saved run r of s would not be a valid file. Each call was
// valid, but together they may exceed a limit.
func canReplay(s *scenario.Scenario, r *lab.Result) error {
	_, err := scenario.Read(scenario.Input{Name: s.Name + extension, Data: r.Record(s)})
	return err
}
