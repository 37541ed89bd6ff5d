package lab

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A failover describes a leader's crash and the election that followed.
type failover struct {
	leaderless vtime.Duration // time without a leader
	crashed    raft.ServerID
	elected    raft.ServerID
}

// failovers runs a five-server cluster whose leader crashes repeatedly, each time at a different
// offset between two heartbeats, and returns the failovers.
func failovers(t *testing.T, seed uint64, crashes int) []failover {
	t.Helper()
	var text strings.Builder
	text.WriteString("num_clients = 0\nduration = \"1m\"\n[raft]\nheartbeat = \"75ms\"\n" +
		"election_timeout = {min = \"150ms\", max = \"300ms\"}\n" +
		"[network]\nlatency = {dist = \"uniform\", min = \"2ms\", max = \"6ms\"}\n")
	for i := range crashes {
		crashAt := uint64(i+1)*2000 + (seed*7919+uint64(i)*31)%75
		fmt.Fprintf(&text, "[[fault]]\ndo = \"crash\"\nnode = \"leader\"\nat = \"%dms\"\nfor = \"1s\"\n", crashAt)
	}
	s := parse(t, "failovers", text.String())
	var all []failover
	var since vtime.Time
	l := Lab{Blind: true, Unread: onlyVerdict}
	l.Run(s, seed, func(r *record.Record) {
		switch {
		case r.Kind == record.Crashed:
			all = append(all, failover{crashed: r.Server})
			since = r.At
		case r.Kind == record.BecameLeader && len(all) > 0 && all[len(all)-1].elected == raft.None:
			last := &all[len(all)-1]
			last.elected, last.leaderless = r.Server, r.At.Sub(since)
		}
	})
	return all
}

// TestFailover_NotBiasedByPreviousElection checks that an election does not bias the next one.
// First and later failovers must take equally long, and all servers, including the previous leader,
// must win equally often. The tolerances are four standard deviations.
func TestFailover_NotBiasedByPreviousElection(t *testing.T) {
	t.Parallel()
	const crashes, survivors, servers = 10, 4, 5
	runs := deeptest.Of(50, 200)
	var first, later []vtime.Duration
	var wins [servers + 1]int
	back := 0 // elections won by the server that led before the crashed leader
	for seed := uint64(1); seed <= uint64(runs); seed++ {
		all := failovers(t, seed, crashes)
		if len(all) != crashes {
			t.Fatalf("seed %d: %d crashes, want %d", seed, len(all), crashes)
		}
		first = append(first, all[0].leaderless)
		for i := 1; i < crashes; i++ {
			later = append(later, all[i].leaderless)
			wins[all[i].elected]++
			if all[i].elected == all[i-1].crashed {
				back++
			}
		}
	}
	wantAbout(t, "mean first failover in ms", mean(first), mean(later),
		4*deviation(first)/math.Sqrt(float64(runs)))
	wantCount(t, "first failovers above the 99th percentile of later ones",
		above(first, percentile(later, 99)), runs, 0.01)
	wantCount(t, "elections won by the previous leader", back, len(later), 1./survivors)
	for id := 1; id <= servers; id++ {
		wantCount(t, fmt.Sprintf("elections won by n%d", id), wins[id], len(later), 1./servers)
	}
}

func wantCount(t *testing.T, what string, got, of int, rate float64) {
	t.Helper()
	n := float64(of)
	wantAbout(t, what, float64(got), n*rate, 4*math.Sqrt(n*rate*(1-rate)))
}

func wantAbout(t *testing.T, what string, got, want, by float64) {
	t.Helper()
	if math.Abs(got-want) > by {
		t.Errorf("%s: got %.1f, want %.1f ± %.1f", what, got, want, by)
	}
}

func mean(durations []vtime.Duration) float64 {
	sum := 0.
	for _, s := range durations {
		sum += inMs(s)
	}
	return sum / float64(len(durations))
}

func deviation(durations []vtime.Duration) float64 {
	squares := 0.
	middle := mean(durations)
	for _, s := range durations {
		squares += math.Pow(inMs(s)-middle, 2)
	}
	return math.Sqrt(squares / float64(len(durations)))
}

func percentile(durations []vtime.Duration, percent int) vtime.Duration {
	return slices.Sorted(slices.Values(durations))[len(durations)*percent/100]
}

func above(durations []vtime.Duration, limit vtime.Duration) (n int) {
	for _, s := range durations {
		if s > limit {
			n++
		}
	}
	return n
}

func inMs(d vtime.Duration) float64 { return float64(d) / float64(vtime.Millisecond) }

// TestRestart_EnablesPreVote checks that a server uses PreVote after, but not before, a
// restart with pre_vote = true.
func TestRestart_EnablesPreVote(t *testing.T) {
	s := fixedTiming(t, 1, `{at = "200ms", do = "isolate", node = "n3", for = "600ms"},
		{at = "1s", do = "crash", node = "n3", for = "200ms", pre_vote = true},
		{at = "2s", do = "isolate", node = "n3", for = "600ms"}`, "")
	s.Cluster.Server.Raft.PreVote = false
	for seed := range uint64(10) {
		own := recordRun(t, s, seed).at(3)
		before := own.during(0, vtime.Second)
		after := own.during(vtime.Second, 3*vtime.Second)
		if len(before.of(record.BecameCandidate)) == 0 || len(before.of(record.BecamePreCandidate)) > 0 {
			t.Errorf("seed %d: without pre_vote, n3 started %d elections and %d pre-votes, want only elections",
				seed, len(before.of(record.BecameCandidate)), len(before.of(record.BecamePreCandidate)))
		}
		if len(after.of(record.BecamePreCandidate)) == 0 || len(after.of(record.BecameCandidate)) > 0 {
			t.Errorf("seed %d: with pre_vote, n3 started %d elections and %d pre-votes, want only pre-votes",
				seed, len(after.of(record.BecameCandidate)), len(after.of(record.BecamePreCandidate)))
		}
	}
}
