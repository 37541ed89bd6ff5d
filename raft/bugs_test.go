package raft_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
)

// bug is a bug in the caller of a node. Each one violates a guarantee of the node, and the property
// tests must detect it. Otherwise they would not detect the same violation in the node itself.
type bug int

const (
	none bug = iota
	sendsUnsynced
	reportsUnsynced
	sendsAfterCrash
	forgetsVote
	forgetsTerm
	losesLastEntry
	leasesFromConfirmation
	keepsLease
	forgetsLeader
	startsOwnCluster
	forgetsMembership
	forgetsLoss
	reusesIncarnation
)

var bugs = []struct {
	bug
	name   string
	breaks string // the property that the bug must violate
	in     flavour
	first  uint64 // seed to try first, because it has detected the bug before
}{
	{sendsUnsynced, "messages leave before what they promise is durable", "Leader Completeness", figure2, 7},
	{reportsUnsynced, "a write is reported before it is durable", "Leader Completeness", figure2, 699},
	{sendsAfterCrash, "held messages survive the crash of their writes", "Leader Completeness", figure2, 46},
	{forgetsVote, "a restart loses votedFor", "Election Safety", figure2, 1279},
	{forgetsTerm, "a restart loses currentTerm", "Election Safety", figure2, 3},
	{losesLastEntry, "a restart loses the last entry", "Leader Completeness", figure2, 2},
	{leasesFromConfirmation, "a lease is timed from its confirmation", "stale read", leases, 951},
	{keepsLease, "a lease never runs out", "stale read", leases, 32},
	{forgetsLeader, "the minimum election timer expires at once", "stale read", leases, 47},
	{startsOwnCluster, "a joining server starts a cluster of its own", "Election Safety", changing, 3},
	{forgetsMembership, "a snapshot loses its configuration", "Election Safety", changing, 404},
	{forgetsLoss, "a damaged log is taken for all there was", "Leader Completeness", figure2, 2},
	{reusesIncarnation, "a restart keeps Input.Incarnation", "stale read", mixed, 17},
}

// These constants are the numbers of schedules that the tests below try, enough to detect each bug
// and to cover all important events.
const (
	mostSchedules = 1000
	schedules     = 300
)

// recover returns what a server with the bug reads from a disk that holds d.
func (b bug) recover(d raft.Durable) raft.Durable {
	switch {
	case b == forgetsVote:
		d.VotedFor = raft.None
	case b == forgetsTerm:
		d.HardState = raft.HardState{}
		if last := len(d.Entries); last > 0 {
			d.CurrentTerm = d.Entries[last-1].Term
		}
	case b == forgetsLoss:
		d.Lacks = raft.Loss{}
	case b == forgetsMembership && d.Snapshot.Index > 0:
		d.Snapshot.Membership = raft.Membership{Voters: raft.Servers(3)}
	case b == losesLastEntry && len(d.Entries) > 0:
		d.Entries = d.Entries[:len(d.Entries)-1]
	}
	return d
}

// TestPropertiesFindBugs runs a cluster with each bug through random schedules of the property
// test's actions. Several properties may fail, but at least once it must be the one that the bug is
// meant to break.
func TestPropertiesFindBugs(t *testing.T) {
	for _, b := range bugs {
		t.Run(strings.ReplaceAll(b.name, " ", "_"), func(t *testing.T) {
			for seed := b.first; seed < b.first+mostSchedules; seed++ {
				if strings.HasPrefix(runSchedule(seed, b.bug, b.in).of, b.breaks) {
					t.Logf("noticed in schedule %d", seed)
					return
				}
			}
			t.Errorf("%s, and %s was never violated", b.name, b.breaks)
		})
	}
}

// TestCorrectCallersPass runs the same schedules without a bug. It also checks that enough happens
// in them.
func TestCorrectCallersPass(t *testing.T) {
	var seen marks
	for seed := range schedules {
		outcome := runSchedule(uint64(seed), none, flavour(seed)%flavours)
		if outcome.of != "" {
			failCluster(t, outcome.cluster, inSeed(uint64(seed), errors.New(outcome.of)))
		}
		seen.add(outcome.marks)
	}
	t.Logf("in %d schedules: %+v", schedules, seen)
	if seen.rarest() < schedules/8 {
		t.Errorf("the schedules are too tame: %+v", seen)
	}
}

// outcome is the result of a schedule: the property that failed, if any, and what happened.
type outcome struct {
	of      string
	cluster *cluster
	marks   marks
}

// runSchedule runs 800 random events, chosen by the seed.
func runSchedule(seed uint64, b bug, f flavour) outcome {
	random := rand.New(rand.NewPCG(seed, 0))
	pick := func(_ string, n int) int { return random.IntN(n) }
	c := recordedCluster(pick, f, b)
	if err := c.run(800, random, pick); err != nil {
		return outcome{of: err.Error(), cluster: c}
	}
	return outcome{marks: marksOf(c)}
}

// run runs the given number of random events.
func (c *cluster) run(things int, random *rand.Rand, pick chance) error {
	for range things {
		if err := c.perform(weighted(random), pick); err != nil {
			return err
		}
	}
	return nil
}

func weighted(random *rand.Rand) action {
	total := 0
	for _, a := range actions {
		total += a.weight
	}
	at := random.IntN(total)
	i := slices.IndexFunc(actions, func(a action) bool {
		at -= a.weight
		return at < 0
	})
	return actions[i]
}
