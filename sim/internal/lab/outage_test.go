package lab

import (
	"fmt"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/metrics"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
)

// TestUnavailability_LastsWhileMajorityCannotWrite uses various faults to stop two of three servers
// from storing entries for 4s. The cluster must be unavailable for that long, even if a leader
// remains. The same fault on one server must cost at most one election.
func TestUnavailability_LastsWhileMajorityCannotWrite(t *testing.T) {
	const text = `num_nodes = 3
workload = {requests_per_client = 100, think_time = "50ms", timeout = "500ms"}
[[fault]]
at = "2s"
do = %q
nodes = %s
for = "4s"
`
	for _, protocol := range []string{"raft", "wrapped"} {
		for _, do := range []string{"stall_disk", "crash", "pause", "isolate", "clog", "io_error"} {
			for nodes, least := range map[string]vtime.Duration{
				`["n2", "n3"]`: 3900 * vtime.Millisecond, `["n2"]`: 0,
			} {
				s := parse(t, "f", fmt.Sprintf("protocol = %q\n", protocol)+fmt.Sprintf(text, do, nodes))
				r := new(Lab).Run(s, 1, nil)
				_, longest := r.Numbers.WithoutLeader()
				for what, got := range map[string]vtime.Duration{"unavailable": r.Unavailable, "no leader": longest} {
					if got < least || got > least+1200*vtime.Millisecond {
						t.Errorf("%s, %s %s: %s for %v, want %v to 1.2s more", protocol, do, nodes, what, got, least)
					}
				}
				from := r.UnavailableFrom.Sub(0)
				if late := from - 2*vtime.Second; least > 0 && max(late, -late) > 100*vtime.Millisecond {
					t.Errorf("%s, %s %s: the outage began at %v, want 2s ± 100ms", protocol, do, nodes, from)
				}
			}
		}
	}
}

func TestOrdinaryLatencyIsNotUnavailability(t *testing.T) {
	const script = `workload.script = [
	{at = "1s", client = "c1", get = "a"}, {at = "2s", client = "c1", get = "a"}, {at = "3s", client = "c1", get = "a"},
]
`
	const fault = script + "[[fault]]\nat = \"1990ms\"\nfor = \"500ms\"\n"
	for _, test := range []struct {
		name, scenario string
		shown          bool
	}{
		{"startup", "", true},
		{"no fault", script, false},
		{"a follower crashes", fault + "do = \"crash\"\nnode = \"n2\"", false},
		{"the leader crashes", fault + "do = \"crash\"\nnode = \"n1\"", true},
		{"the leader's state machine stalls", fault + "do = \"stall_store\"\nnode = \"n1\"", true},
	} {
		r := new(Lab).Run(parse(t, "f", test.scenario), 1, nil)
		got := r.unavailableText()
		if r.Unavailable == 0 || (got != "") != test.shown {
			t.Errorf("%s: got %q for %v, want shown = %v", test.name, got, r.Unavailable, test.shown)
		}
		golden.Printf(t, "%s: %q", test.name, got)
	}
}

func TestUnavailableLineNeedsAnOutage(t *testing.T) {
	const stalled = `fault=[{at="400ms", do="stall_store", node="n1", for="900ms"}]`
	const clogged = `fault=[{at="400ms", do="clog", link={from="c1", to="n1"}, for="900ms"}]`
	const over = `fault=[{at="90ms", do="crash", node="n2", for="9ms"}]`
	const oneWrite = `workload.script=[{at="500ms", client="c1", put="k", value="v"}]`
	for _, test := range []struct {
		name  string
		set   []string
		waits int // 0 if the line is omitted
	}{
		{"outage-between-requests.toml", nil, 0},
		{"outage-between-requests.toml", []string{oneWrite, stalled}, 1}, // the median is the outage
		{"outage-between-requests.toml", []string{oneWrite, clogged}, 1},
		{"outage-between-requests.toml", []string{oneWrite, over}, 0},
		{"no-faults.toml", nil, 0},
		{"no-faults.toml", []string{"num_clients=1", `storage.tail={rate=0.03, by="800ms"}`}, 1},
		{"long-cut.toml", nil, 0},
		{"lease-drift", nil, 0},
		{"minority-read-stale", nil, 0},
		{"store-rules", nil, 1},
		{"figure-8", nil, 2},
	} {
		r := runFigure(t, test.name, test.set...)
		got := r.unavailableText()
		if r.Unavailable == 0 || (got == "") != (test.waits == 0) || (got != "" && r.outage.Waits != test.waits) {
			t.Errorf("%s %q: got %q for %+v, want %d waits", test.name, test.set, got, r.outage, test.waits)
		}
		golden.Printf(t, "%s: %q", test.name, got)
	}
}

func TestStalledStateMachineIsNotLostQuorum(t *testing.T) {
	for do, want := range map[string]metrics.Stoppage{"crash": {QuorumLost: true}, "stall_store": {Stalled: true}} {
		const text = "num_nodes = 3\nfault = [{at = \"50ms\", do = %q, nodes = [\"n1\", \"n2\"], for = \"100ms\"}]"
		if r := new(Lab).Run(parse(t, "f", fmt.Sprintf(text, do)), 1, nil); r.stoppage != want {
			t.Errorf("%s: got %+v, want %+v", do, r.stoppage, want)
		}
	}
}

// TestIdleTimeIsNotUnavailability checks that a pause after one failed request counts as
// unavailability only if the cluster has no leader during all of it.
func TestIdleTimeIsNotUnavailability(t *testing.T) {
	const text = `
num_nodes = 3
num_clients = 1
workload.script = [{at = "1s", client = "c1", put = "k", value = "v"}, {at = "20s", client = "c1", get = "k"}]
fault = [{at = "1005ms", do = "crash", %s}]`
	for crash, want := range map[string][2]vtime.Duration{
		`node = "leader", for = "100ms"`:            {1, 50 * vtime.Millisecond},
		`nodes = ["n1", "n2", "n3"], for = "15s"`:   {1, 50 * vtime.Millisecond},
		`nodes = ["n1", "n2", "n3"], for = "19.5s"`: {19500 * vtime.Millisecond, 21 * vtime.Second},
	} {
		for seed := range uint64(3) {
			var l Lab
			r := l.Run(parse(t, "idle", fmt.Sprintf(text, crash)), seed, nil)
			if r.Unavailable < want[0] || r.Unavailable > want[1] || r.Numbers.Downtime > r.Unavailable {
				t.Errorf("%s, seed %d: unavailable for %v (net %v), want %v to %v",
					crash, seed, r.Unavailable, r.Numbers.Downtime, want[0], want[1])
			}
		}
	}
}

func TestUnavailability_CountsPausesBetweenTimeouts(t *testing.T) {
	const oneStall = `fault=[{at="900ms", do="stall_store", node="leader", for="20300ms"}]`
	for _, c := range []struct {
		name     string
		set      []string
		seconds  float64
		timeouts int
		status   Status
	}{
		{"defrag.toml", nil, 29, 40, Unmet},
		{"two-blips.toml", nil, 0.22, 0, Pass},
		{"two-blips.toml", []string{oneStall}, 20.1, 2, Unmet},
	} {
		r := runFigure(t, c.name, c.set...)
		expectNear(t, "the unavailability of "+c.name, inSeconds(r.Unavailable), c.seconds, 0.05)
		if r.timeouts != c.timeouts || r.Status != c.status {
			t.Errorf("%s %q: got %v with %d timeouts, want %v with %d", c.name, c.set, r.Status, r.timeouts,
				c.status, c.timeouts)
		}
		golden.Printf(t, "%s: %q", c.name, r.Unmet)
	}
}

func TestUnavailability_ExcludesOnlyAStartupBeforeTheFirstFault(t *testing.T) {
	const slow = `{at="0s", do="slow_disk", node="n3", by="1ms"`
	const crash = `{at="3s", do="crash", node="n3"}`
	for faults, counts := range map[string]bool{
		crash:                                 false,
		slow + "}, " + crash:                  false,
		"":                                    true,
		slow + "}":                            true,
		slow + `, for="3s"}`:                  true,
		`{at="200ms", do="crash", node="n3"}`: true, // between the election and the first response
		`{at="3s", do="crash", node="candidate"}`: true, // it finds no target
	} {
		want := 121 * ms // two round trips and a sync
		if counts {
			want = 274 * ms
		}
		if r := runFigure(t, "follower.toml", "fault=["+faults+"]"); r.Unavailable != want {
			t.Errorf("%s: unavailable for %v, want %v", faults, r.Unavailable, want)
		}
	}
}

// n3 has just restarted and is far behind, so the leader rejects writes until it aborts the transfer.
func TestVerdictShowsTheOutageOfAFailedTransfer(t *testing.T) {
	s := parse(t, "transfer", `num_nodes = 3
network.bandwidth = "1MB"
workload = {stop = "4s", mix = {write = 1}, value_size = "5KB", think_time = "20ms", retry = "100ms"}
fault = [
	{at = "500ms", do = "crash", node = "n3", for = "2500ms"},
	{at = "3.1s", do = "transfer_leader", node = "n3"},
]`)
	const transfer = vtime.Time(3100 * vtime.Millisecond)
	for seed := uint64(1); seed <= 10; seed++ {
		r := new(Lab).Run(s, seed, nil)
		if r.Elections != 1 || r.outage.To < transfer || r.Unavailable < 150*vtime.Millisecond {
			t.Fatalf("seed %d: got %d elections and the outage %+v, want an aborted transfer",
				seed, r.Elections, r.outage)
		}
		if got := r.unavailableText(); !strings.HasPrefix(got, formatDuration(r.Unavailable)) {
			t.Errorf("seed %d: the verdict shows %q, want an outage of %v", seed, got, r.Unavailable)
		}
	}
}
