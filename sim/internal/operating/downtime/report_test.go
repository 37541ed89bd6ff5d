package downtime

import (
	"fmt"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/scenario"
)

// TestIntervalString checks that intervals are printed in the syntax of the flags, because the
// report shows them as flag values.
func TestIntervalString(t *testing.T) {
	for input, want := range map[string]string{
		"never": "never", "4months/1h": "4months/1h", "1y/2d": "1year/2days", "7 days/60m": "1week/1h",
		"90min/90s": "90min/90s", "4months/1h30m": "4months/90min", " 4 months / 1 h ": "4months/1h",
		"1.5 days/2 hours 30 minutes": "36h/150min", "1h0m0s/1500ms": "1h/1.5s", " never ": "never",
	} {
		i := interval(t, input)
		if got := i.String(); got != want || interval(t, got) != i {
			t.Errorf("%s is printed as %s, want %s", input, got, want)
		}
	}
}

func TestInvalidIntervals(t *testing.T) {
	for _, input := range []string{
		"", "/", "1h/", "1h/30", "1h/m", "1h/1m30", "1h/-1m", "1h/1..5m", "1h/0s", "1h/999ms", "1h/1m/1s",
		"100years1s/1h", "99999999999999999999years/1h", "1h/59m60s",
	} {
		if i, err := ParseInterval(input); err == nil {
			t.Errorf("%q is accepted as %v", input, i)
		}
	}
}

// TestNoRecommendation checks that a cluster that is down for much of the year is not recommended,
// whatever the cause.
func TestNoRecommendation(t *testing.T) {
	if !reportOf(t, *exampleRates(t, "1week/5min")).recommends() {
		t.Error("the default rates get no recommendation")
	}
	for _, rates := range []Rates{
		{Server: interval(t, "1h/59min")},
		{Server: interval(t, "2s/1s"), Zone: interval(t, "2s/1s"), Failover: vtime.Second},
		{Server: interval(t, "1day/1h"), Shared: "100"},
		{Server: interval(t, "1year/1s"), Restart: interval(t, "1min/1s"), Failover: 2 * vtime.Second},
	} {
		r := reportOf(t, rates)
		if r.recommends() {
			t.Errorf("%+v: %s", rates, r.summary())
		}
		golden.Printf(t, "%s", r.summary())
	}
}

func TestReport(t *testing.T) {
	r := reportOf(t, *exampleRates(t, "1week/5min"))
	var b strings.Builder
	if err := r.Write(&b); err != nil {
		t.Fatal(err)
	}
	golden.Printf(t, "%s", &b)

	r = reportOf(t, *exampleRates(t, "never"))
	if total := r.rows[len(r.rows)-1].Total(); !isNegligible(total) {
		t.Errorf("without restarts, the best layout loses %s minutes, want less than 0.1", digits(total, 3))
	}
	golden.Printf(t, "\nwithout restarts: %s", r.summary())
}

// reportOf returns the report for rates, without simulating anything.
func reportOf(t *testing.T, rates Rates) *Report {
	t.Helper()
	s, err := scenario.Find("failover")
	if err != nil {
		t.Fatal(err)
	}
	s.Cluster.GracefulShutdown = rates.Graceful
	return NewReport(rates,
		Measurement{Scenario: s.Scenario, Failover: rates.Failover, Transfer: rates.Transfer, Voters: 3})
}

// TestGracefulShutdown checks that, with graceful shutdown, planned restarts cause no failovers.
// The report must not recommend leadership transfers, because the system already performs them.
func TestGracefulShutdown(t *testing.T) {
	for graceful, want := range map[bool][2]string{false: {"86", "0"}, true: {"3.1", "157"}} {
		rates := *exampleRates(t, "1week/5min")
		rates.Failover = 10 * vtime.Second
		rates.Graceful = graceful
		r := reportOf(t, rates)
		if got := [2]string{formatShort(r.rows[0].Failovers), formatShort(r.rows[0].Transfers)}; got != want {
			t.Errorf("graceful = %v: %v failovers and transfers per year, want %v", graceful, got, want)
		}
		if advises := strings.Contains(r.advice(), "Transfer leadership"); advises == graceful {
			t.Errorf("graceful = %v: %s", graceful, r.advice())
		}
	}
}

// TestAdviceForImportedSystem checks that the advice names the system's own setting, and not a study of etcd's.
func TestAdviceForImportedSystem(t *testing.T) {
	rates := *exampleRates(t, "1week/5min")
	rates.Failover = 10 * vtime.Second
	r := reportOf(t, rates)
	r.measured.Study.System = "Consul"
	r.measured.Study.Setting = "raft_multiplier"
	if advice := r.advice(); !strings.Contains(advice, "raft_multiplier") || strings.Contains(advice, " lan") {
		t.Errorf("the advice is %q, want it in terms of raft_multiplier", advice)
	}
}

func TestParsePercent(t *testing.T) {
	for input, want := range map[string]string{
		"0": "0", "0%": "0", "0.5%": "1/200", ".25": "1/400", "9%": "9/100", "10%": "1/10", "100%": "1",
	} {
		if got, err := ParsePercent(input); err != nil || got.fraction().RatString() != want {
			t.Errorf("%s: got %v (%v), want %v", input, got, err, want)
		}
	}
	for _, input := range []string{"", "%", "-1%", "100.1%", "0,5%", "NaN", "Inf%", "1%%"} {
		if p, err := ParsePercent(input); err == nil {
			t.Errorf("%q is accepted as %v", input, p)
		}
	}
}

func TestReport_NamesASizeThatTheTableLacks(t *testing.T) {
	r := reportOf(t, *exampleRates(t, "1week/5min"))
	for voters, want := range map[int]bool{1: true, 2: true, 3: false, 4: true, 5: false, 7: true} {
		r.measured.Voters = voters
		if got := strings.Contains(r.answer(), fmt.Sprintf("has %d voter", voters)); got != want {
			t.Errorf("%d voters: %s", voters, r.answer())
		}
	}
}
