package study

import (
	"math"
	"testing"

	"raftkv/sim/scenario"
)

// TestBackoff_AgreesWithClosedForm checks how late a client returns after an outage.
//
// Once the backoff has reached retry_max = m, the waits X are uniform in [m/2, m]. The end of a long
// outage falls into a wait in proportion to its length, so the mean remainder of that wait is
// E[X²]/2E[X] = (7m²/12)/(3m/2) = 7m/18. For 120s, that is 46.7s.
func TestBackoff_AgreesWithClosedForm(t *testing.T) {
	const second = 1e9
	r := studyOf(t, figureCases+"late-return.toml", DefaultMetric, "1-2000", "workload.retry_max=10s,120s",
		"workload.route=discover", "fault[0].for=30m", "duration=33m",
		"raft.election_timeout=2s..3s", "raft.heartbeat=1s") // slow timers make the runs cheap
	if r.Status() != Answered || r.choice != 0 {
		t.Errorf("got %s and cell %d, want %s and cell 0: %s", r.Status(), r.choice, Answered, r.Summary())
	}
	const want = 7.0 / 18 * (120 - 10)
	loss := r.loss(1, 0, r.By)
	got, margin := loss.Mean/second, 1.5*loss.HalfWidth/second // three standard errors
	if math.Abs(got-want) > margin || margin > 2.5 {
		t.Errorf("120s costs %.1fs ± %.1fs more than 10s, want %.1fs and at most ± 2.5s", got, margin, want)
	}
	t.Logf("120s costs %.1fs ± %.1fs more than 10s; the closed form is %.1fs", got, margin, want)
}

func TestVariation_SeparatesClientsFromOtherSettings(t *testing.T) {
	clients := variation{clients: true}
	others := variation{others: true}
	both := variation{true, true}
	for _, test := range []struct {
		name string
		vary []string
		want variation
	}{
		{"default", nil, variation{}},
		{"default", []string{"workload.timeout=1s,2s"}, clients},
		{"default", []string{"workload.retry=off,1s"}, clients},
		{"default", []string{"workload.retry=1s", "workload.retry_max=off,2s", "num_nodes=3"}, clients},
		{"default", []string{"workload.retry=1s", "workload.give_up=off,9s"}, clients},
		{"default", []string{"workload.retry=1s", "workload.sessions=true,false"}, clients},
		{"default", []string{"workload.route=leader,discover"}, clients},
		{"default", []string{"workload.arrivals.rate=10", "workload.lanes_max=1,2"}, clients},
		{"default", []string{`workload={timeout="1s"},{timeout="2s"}`}, clients},
		{"default", []string{"workload.timeout=1s", "num_nodes=3,5"}, others},
		{"default", []string{"workload.think_time=1s,2s"}, others},
		{"default", []string{"workload.timeout=1s,2s", "raft.pre_vote=true,false"}, both},
		{"stress", []string{"workload.timeout=1s,2s"}, clients},
		{"stress", []string{"workload.timeout=1s,2s", "raft.pre_vote=true,false"}, both},
	} {
		p := studyOf(t, test.name, DefaultMetric, "1", test.vary...).Plan
		if got := p.variation(); got != test.want {
			t.Errorf("%s %q: got %+v, want %+v", test.name, test.vary, got, test.want)
		}
		if err := p.Parse(); err != nil || p.variation() != test.want {
			t.Errorf("%s %q, as stored: got %+v and %v, want %+v", test.name, test.vary, p.variation(), err, test.want)
		}
	}
	unparsed := Plan{Cells: []Cell{{Scenario: new(scenario.Scenario)}, {Scenario: new(scenario.Scenario)}}}
	if got := unparsed.variation(); got != (variation{}) {
		t.Errorf("scenarios that this version cannot parse: got %+v, want no variation", got)
	}
}
