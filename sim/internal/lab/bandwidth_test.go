package lab

import (
	"fmt"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
)

const gigabit = 125 * 1000 * 1000 // bytes per second

// TestCapacityOfOneInterface uses that a leader sends each value once to every follower.
func TestCapacityOfOneInterface(t *testing.T) {
	for _, servers := range []int{3, 5, 7} {
		r := runFigure(t, "size-capacity", fmt.Sprint("num_nodes=", servers))
		expectNear(t, fmt.Sprint("writes per second of ", servers, " servers"), throughputOf(r),
			gigabit/16_000/float64(servers-1), 0.05)
	}
}

// TestLargeReadsShareTheInterface has 50 reads for each write, which goes to two followers.
func TestLargeReadsShareTheInterface(t *testing.T) {
	const first = `workload.script=[{at="0s",client="c1",write="a",value={bytes="x",size=100000}}]`
	r := runFigure(t, "large-reads.toml", first, "workload.random_others=true")
	expectNear(t, "requests per second", throughputOf(r), gigabit/100_000*51.0/52, 0.05)
}

func TestLearnerTakesBandwidthFromWrites(t *testing.T) {
	with := runFigure(t, "learner.toml").Numbers.Latency
	without := runFigure(t, "learner.toml", "fault=[]").Numbers.Latency
	if with.P99 < 2*without.P99 {
		t.Errorf("got a p99 of %v with a learner, want at least twice the %v without", with.P99, without.P99)
	}
}

func TestRejectedWindowIsSentAgainOnce(t *testing.T) {
	s := figureCase(t, "rejected-windows.toml")
	if r := new(Lab).Run(s.Scenario, *s.Seed, nil); r.Status != Pass {
		t.Errorf("got %v after %d messages, want a pass", r.Status, r.Messages)
	}
	s = figureCase(t, "catch-up.toml")
	for seed := range deeptest.Of[uint64](20, 100) {
		if r := new(Lab).Run(s.Scenario, seed+1, nil); r.Status != Pass || r.Messages > 9000 {
			t.Errorf("seed %d: got %v after %d messages, want a pass after at most 9000", seed+1, r.Status, r.Messages)
		}
	}
}

// TestResendingDoesNotOverloadABusyLink has links on which a window for each gap takes seconds.
func TestResendingDoesNotOverloadABusyLink(t *testing.T) {
	for _, name := range []string{"seldom-late.toml", "busy-ordered.toml"} {
		if p99 := runFigure(t, name).Numbers.Latency.P99; p99 == 0 || p99 > 700*ms {
			t.Errorf("%s: got a p99 of %v, want more than 0 and at most 700ms", name, p99)
		}
	}
}
