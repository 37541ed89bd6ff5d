package trial_test

import (
	"context"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"raftkv/sim/trial"
)

// runCase runs a property on c, with the draws that rapid derives from seed.
func runCase(t *testing.T, c *trial.Cluster, seed int, property func(*rapid.T, *trial.Cluster)) {
	rapid.Custom(func(rt *rapid.T) bool {
		defer func() {
			if cause := recover(); cause != nil || rt.Failed() { // Example would try other draws
				t.Fatalf("the case with seed %d fails (panic: %v)", seed, cause)
			}
		}()
		property(rt, c)
		return true
	}).Example(seed)
}

// checkCases runs n cases of a property that must pass. CheckCluster would take their number from a
// flag, which parallel tests share.
func checkCases(t *testing.T, settings trial.Settings, n int, property func(*rapid.T, *trial.Cluster)) {
	for seed := range n {
		runCase(t, append(trial.Set(fmt.Sprint("seed=", seed)), settings...).NewCluster(t), seed, property)
	}
}

// An injectedFault is a call that RandomFaults has made.
type injectedFault struct {
	at, lasts  time.Duration
	verb, node string
}

var faultCall = regexp.MustCompile(`(\S+) +(?:f\d: )?Fault\(.do = "(\w+)", node = "(\w+)", for = "(.+)"`)

func faultsOf(c *trial.Cluster) (all []injectedFault) {
	for _, line := range trial.CallsOf(c) {
		if m := faultCall.FindStringSubmatch(line); m != nil {
			at, err1 := time.ParseDuration(m[1])
			lasts, err2 := time.ParseDuration(m[4])
			if err1 != nil || err2 != nil {
				panic("cannot parse " + line)
			}
			all = append(all, injectedFault{at, lasts, m[2], m[3]})
		}
	}
	return all
}

var delayLine = regexp.MustCompile(`(\S+) +(c\d): its (?:next )?(requests|response) \w+ held back until (\S+)`)

// delaysIn returns each delay that text lists, as in "c1 requests 10ms..25ms".
func delaysIn(text string) (all []string) {
	for _, m := range delayLine.FindAllStringSubmatch(text, -1) {
		all = append(all, fmt.Sprintf("%s %s %s..%s", m[2], m[3], m[1], m[4]))
	}
	return all
}

func delaysOf(c *trial.Cluster) []string { return delaysIn(strings.Join(trial.CallsOf(c), "\n")) }

func idleProcess(ctx context.Context, _ *trial.Conn) { <-ctx.Done() }

// Fail files depend on these draws. A change needs a step in sim/docs/upgrading.md.
func TestRandomFaults_DrawsArePermanent(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		seed           int
		clients, verbs []string
		want           string
	}{
		{1, nil, nil, "pause leader 8+13, crash follower 21+11, isolate follower 29+3, " +
			"pause follower 41+16, isolate follower 64+9, isolate leader 71+23, pause leader 81+18"},
		{2, []string{"c1", "c2"}, nil, "isolate leader 13+33, crash follower 25+18, " +
			"pause leader 35+11, isolate leader 53+37, crash follower 57+39, pause leader 64+10, " +
			"isolate follower 66+19, isolate c1 76+13, isolate leader 89+3, isolate c2 93+3"},
		{3, []string{"c2", "c1"}, []string{"pause", "stall_disk"}, "pause leader 29+15, " +
			"pause follower 53+11, stall_disk follower 85+5, stall_disk follower 91+1"},
		{4, nil, nil, ""},
	} {
		c := threeServers(t)
		for _, name := range test.clients {
			c.Process(name, func(context.Context, *trial.Conn) {})
		}
		c.Advance(time.Second)
		runCase(t, c, test.seed, func(t *rapid.T, c *trial.Cluster) {
			c.RandomFaults(t, 100*time.Second, test.verbs...)
		})
		var got []string
		for _, f := range faultsOf(c) { // in whole seconds, which are percent, to omit any wait for a leader
			got = append(got, fmt.Sprintf("%s %s %d+%d", f.verb, f.node, f.at/time.Second-1, f.lasts/time.Second))
		}
		expectEqual(t, fmt.Sprint("seed ", test.seed), strings.Join(got, ", "), test.want)
	}
}

// The draw that follows shows how much RandomFaults has drawn, which fail files also depend on.
func TestRandomFaults_DrawsDelaysOnlyWithAProcessAndPause(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		clients, verbs []string
		want           string
	}{
		{nil, nil, "10 faults, delays [], then 58570"},
		{nil, []string{"pause"}, "8 faults, delays [], then 47"},
		{[]string{"c1", "c2"}, []string{"crash", "isolate"}, "8 faults, delays [], then 47"},
		{[]string{"c1", "c2"}, nil,
			"10 faults, delays [c2 response 1.017s..1.038s c2 response 1.078s..1.081s], then 5666"},
	} {
		c := threeServers(t)
		for _, name := range test.clients {
			c.Process(name, idleProcess)
		}
		c.Advance(time.Second)
		next := 0
		runCase(t, c, 2, func(t *rapid.T, c *trial.Cluster) {
			c.RandomFaults(t, 100*ms, test.verbs...)
			next = rapid.IntRange(0, 1e9).Draw(t, "next")
		})
		got := fmt.Sprintf("%d faults, delays %v, then %d", len(faultsOf(c)), delaysOf(c), next)
		expectEqual(t, fmt.Sprint(test.clients, test.verbs), got, test.want)
	}
}

func TestRandomFaults_SpreadsStartsAndLengths(t *testing.T) {
	t.Parallel()
	// Each case has a separate second. That is too short for an election, which would delay faults.
	const cases, d = 1000, 100 * ms
	c := threeServers(t)
	for seed := range cases {
		c.Advance(time.Duration(seed+1)*time.Second - c.Now())
		runCase(t, c, seed, func(t *rapid.T, c *trial.Cluster) { c.RandomFaults(t, d, "isolate") })
	}
	var starts, lengths [10]int // by tenths of d
	faults := faultsOf(c)
	hasFault := map[time.Duration]bool{}
	for _, f := range faults {
		starts[min(9, 10*(f.at%time.Second)/d)]++
		lengths[10*(f.lasts-1)/d]++
		hasFault[f.at/time.Second] = true
	}
	total := len(faults)
	calm := cases - len(hasFault)
	t.Logf("%d faults; %d cases have none; by tenths of d, starts %v and lengths %v", total, calm, starts, lengths)
	for tenth, n := range starts {
		if n < total/15 || n > total/7 {
			t.Errorf("%d of %d faults start in tenth %d", n, total, tenth+1)
		}
	}
	long := lengths[5] + lengths[6] + lengths[7] + lengths[8] + lengths[9]
	if lengths[0] < total/4 || long < total/25 || calm > cases/4 {
		t.Errorf("of %d faults, %d are brief and %d are long; %d cases have none", total, lengths[0], long, calm)
	}
}

func TestRandomFaults_AllHaveEndedWhenItReturns(t *testing.T) {
	t.Parallel()
	trial.Set("num_nodes=3").CheckCluster(t, func(t *rapid.T, c *trial.Cluster) {
		c.RandomFaults(t, time.Second)
		for _, name := range []string{"n1", "n2", "n3"} {
			if state := c.Server(name).State; state != "running" || c.Now() < time.Second {
				t.Fatalf("%s is %s at %v", name, state, c.Now())
			}
		}
	})
}

func TestRandomFaults_ProcessesRunAfterward(t *testing.T) {
	t.Parallel()
	checkCases(t, trial.Set("num_nodes=3"), 20, func(rt *rapid.T, c *trial.Cluster) {
		var ticks atomic.Int64
		c.Process("c1", ticker(&ticks))
		c.RandomFaults(rt, 300*ms)
		before := ticks.Load()
		c.Advance(11 * ms)
		if ticks.Load() == before {
			t.Errorf("the process does not run after %v", faultsOf(c))
		}
	})
}

// targets runs 20 cases of a property, and returns the verbs and nodes of their faults.
func targets(t *testing.T, property func(*rapid.T, *trial.Cluster)) string {
	seen := map[string]bool{}
	checkCases(t, trial.Set("num_nodes=3"), 20, func(t *rapid.T, c *trial.Cluster) {
		property(t, c)
		for _, f := range faultsOf(c) {
			seen[f.verb+" "+f.node] = true
		}
	})
	return strings.Join(slices.Sorted(maps.Keys(seen)), ", ")
}

func TestRandomFaults_InConcurrentlyWithoutProcesses(t *testing.T) {
	t.Parallel()
	got := targets(t, func(t *rapid.T, c *trial.Cluster) {
		c.Concurrently(time.Minute, appender(c, "c1", "a", 10), func() { c.RandomFaults(t, time.Second) })
	})
	expectEqual(t, "faults", got,
		"crash follower, crash leader, isolate follower, isolate leader, pause follower, pause leader")
}

func TestRandomFaults_InConcurrentlyWithAProcess(t *testing.T) {
	t.Parallel()
	got := targets(t, func(t *rapid.T, c *trial.Cluster) {
		c.Process("c2", idleProcess)
		c.Concurrently(time.Minute, appender(c, "c1", "a", 3), func() { c.RandomFaults(t, 300*ms, "crash") })
	})
	expectEqual(t, "faults", got, "crash c2, crash follower, crash leader")
}

func TestRandomFaults_ServerVerbSparesProcesses(t *testing.T) {
	t.Parallel()
	got := targets(t, func(t *rapid.T, c *trial.Cluster) {
		c.Process("c1", idleProcess)
		c.RandomFaults(t, 300*ms, "stall_disk", "pause")
	})
	expectEqual(t, "faults", got, "pause c1, pause follower, pause leader, stall_disk follower, stall_disk leader")
}

// invalidVerbs are unknown, need an amount, or do not last for a time.
var invalidVerbs = []string{"crsh", "", "slow_disk", "loss", "restart"}

func init() {
	for _, verb := range invalidVerbs {
		userClusters["verb "+verb] = propertyOf(func(t *rapid.T, c *trial.Cluster) {
			fmt.Println("a case begins")
			c.RandomFaults(t, time.Second, "crash", verb)
		})
	}
	userClusters["verb in function"] = propertyOf(func(t *rapid.T, c *trial.Cluster) {
		fmt.Println("a case begins")
		c.Concurrently(taskLimit, poll(c, "c1"), func() { c.RandomFaults(t, time.Second, "in function") })
	})
	userClusters["nemesis in Set"] = func(t *testing.T) { trial.Set("nemesis.every=200ms..1s").NewCluster(t) }
	userClusters["nemesis in From"] = func(t *testing.T) {
		trial.From("default", "nemesis.every=200ms..1s").NewCluster(t)
	}
}

func TestRandomFaults_RejectsAVerbAtOnce(t *testing.T) {
	t.Parallel()
	for _, verb := range append(invalidVerbs, "in function") {
		dir := t.TempDir()
		output, _ := runUser(t, dir, "verb "+verb, false)
		expect(t, output, fmt.Sprintf("RandomFaults cannot draw %q", verb))
		expectNone(t, output, "[rapid]", "panic")
		expectEqual(t, "cases with the verb "+verb, strings.Count(output, "a case begins"), 1)
		if files, err := os.ReadDir(dir); err != nil || len(files) > 0 {
			t.Errorf("%q: got the files %v and the error %v, want neither", verb, files, err)
		}
	}
}

func TestRandomFaults_IsSuggestedForANemesis(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"nemesis in Set", "nemesis in From"} {
		output, _ := runUser(t, t.TempDir(), name, false)
		expect(t, output, "nemesis", "RandomFaults")
	}
}
