package study

import (
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/encoding/marker"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/scenario"
)

const figureCases = "../../../../testdata/figures/"

// studyOf runs a study of the named scenario. An axis with a single value acts like -set.
func studyOf(t *testing.T, name, by, seeds string, vary ...string) *Report {
	t.Helper()
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	p := Plan{Name: "test"}
	err := error(nil)
	for _, text := range vary {
		a, err := ParseAxis(text)
		must(err)
		p.Axes = append(p.Axes, a)
	}
	p.Seeds, err = campaign.ParseSeeds(seeds)
	must(err)
	p.Cells, err = Grid(p.Axes)
	must(err)
	must(Load(p.Axes, p.Cells, func(set []scenario.Assignment) (*scenario.Scenario, error) {
		s, err := scenario.Find(name, set...)
		return s.Scenario, err
	}))
	must(p.CompareBy(by))
	return finish(t, New(p))
}

func TestRecommendationsUnderFaults(t *testing.T) {
	const stalls, endless = "storage.tail.by=2s,100ms", "workload.requests_per_client=1000000"
	for _, c := range []struct {
		name, by                   string
		vary                       []string
		choice, excluded, warnings int
	}{
		{"dies", "throughput", []string{"num_nodes=3,5"}, 1, -1, 0},
		{"failover-p99", "p99", []string{"raft.election_timeout=3s..4s,150ms..300ms"}, 1, -1, 1},
		{"timeouts", "p99", []string{stalls}, 1, 0, 0},
		{"timeouts", "longest", []string{stalls}, 1, 0, 0},
		{"timeouts", "p99", []string{stalls, endless}, 1, 0, 0},
		{"timeouts", "throughput,p99", []string{stalls}, 1, -1, 0},
		// The first setting omits 5%, which cannot explain its lower median.
		{"timeouts", "p50", []string{`storage={fsync="1ms",tail={rate=0.05,by="2s"}},{fsync="5ms"}`}, 0, -1, 0},
		// The first setting omits about 1%, so its p99 is known in only some runs.
		{"timeouts", "p99", []string{`storage.tail={rate=0.012,by="2s"},{rate=0.05,by="55ms"}`}, 1, 0, 0},
		// Both omit the same requests.
		{"timeouts", "p99", []string{"storage.fsync=1ms,5ms"}, 0, -1, 1},
		{"few", "p99", []string{"storage.fsync=1ms,40ms"}, 0, -1, 1},
		{"few", "p50", []string{"storage.fsync=1ms,40ms"}, 0, -1, 0},
	} {
		r := studyOf(t, figureCases+c.name+".toml", c.by, "1-10", c.vary...)
		excluded := slices.IndexFunc(r.Rows, func(row Row) bool { return row.omitsMore })
		if r.Status() != Answered || r.choice != c.choice || excluded != c.excluded || len(r.warnings()) != c.warnings {
			t.Errorf("%+v: %s", c, r.Summary())
		}
		golden.Printf(t, "%s by %s: %s %q", c.name, c.by, r.omissionNote(), r.warnings())
	}
}

func TestShortTimeout_OmitsMoreOnlyIfItsLoadEndsInTheOutage(t *testing.T) {
	r := studyOf(t, figureCases+"impatient.toml", DefaultMetric, "1-5", "workload.timeout=50ms,1s")
	if r.choice != 1 || !r.Rows[0].omitsMore {
		t.Errorf("want 1s, because 50ms omits more: %s", r.Summary())
	}
	r = studyOf(t, figureCases+"frozen-leader.toml", DefaultMetric, "1-20", "workload.timeout=200ms,10s")
	if r.choice != 0 {
		t.Errorf("want 200ms: %s", r.Summary())
	}
}

func TestStudy_ReportsAMinorityOfRunsWithoutALeader(t *testing.T) {
	r := studyOf(t, figureCases+"distant.toml", DefaultMetric, "1-20")
	for _, g := range r.Rows[0].remarks {
		if g.Kind == "no leader" && g.Runs < 10 && len(r.remarkWarnings()) > 0 {
			return
		}
	}
	t.Errorf(`got the remarks %+v, want "no leader" in fewer than half of the runs`, r.Rows[0].remarks)
}

func TestRandomOmissionsExcludeNothing(t *testing.T) {
	r := studyOf(t, figureCases+"dies.toml", "longest", "21-30", "storage.fsync=1ms,100ms", "fault=[]", "duration=3s",
		"network.loss=0.002", "workload.think_time=10ms")
	if r.choice != 0 {
		t.Error(r.Summary())
	}
}

func TestDoneCountsDueRequests(t *testing.T) {
	r := studyOf(t, figureCases+"timeouts.toml", "answered", "1-10", "storage.tail.by=100ms,2s",
		"workload.requests_per_client=1000000")
	if r.mean(0) != 100 || math.Abs(r.mean(1)-95) > 1 {
		t.Errorf("%g%% and %g%% are done, want 100%% and about 95%%", r.mean(0), r.mean(1))
	}
}

func TestCurves(t *testing.T) {
	r := studyOf(t, figureCases+"queue.toml", "p99", "1-2", "workload.arrivals.rate=400,50,150",
		"workload.timeout=1h,200ms", "duration=3s")
	c := r.curves()
	if len(c.Curves) != 2 || len(c.Curves[0].Points) != 3 || !c.Curves[1].Points[2].IsFlawed {
		t.Fatalf("got %+v, want two curves, the second with timeouts", c)
	}
	for i, want := range []float64{50, 150, 200} {
		p := c.Curves[0].Points[i]
		cell := []int{2, 4, 0}[i]
		if math.Abs(float64(p.Throughput)/1000-want) > want/8 ||
			math.Abs(float64(p.Latency)-r.mean(cell)) > 1 || p.IsFlawed || p.Load != r.Rows[cell].Values[0] {
			t.Errorf("point %d is %+v, want %g ops/s and %gns", i, p, want, r.mean(cell))
		}
	}
	var page strings.Builder
	if err := r.WriteHTML(&page, TextOptions{}); err != nil || strings.Count(page.String(), "<circle") != 6 {
		t.Errorf("the report lacks the six points: %v", err)
	}
	var svg strings.Builder
	if err := r.WriteSVG(&svg, TextOptions{}); err != nil || strings.Count(svg.String(), "<circle") != 6 ||
		!marker.IsStudyChart([]byte(svg.String())) {
		t.Errorf("the SVG file lacks the six points or its marker: %v", err)
	}
	if c := studyOf(t, "default", "p50", "1-2", "num_nodes=3,5").curves(); c != nil {
		t.Errorf("a study with one load has %+v", c)
	}
}

// TestPublishedCapacity checks the simulated rows of the table on capacity in figuresPage. With
// -rebaseline, it rewrites them.
func TestPublishedCapacity(t *testing.T) {
	page, err := os.ReadFile(figuresPage)
	if err != nil {
		t.Fatal(err)
	}
	before, table, after := tableBelow(string(page), "sim study capacity")
	shown := numbersIn(table)
	seeds := "1-3"
	if golden.Rebaseline() {
		seeds = "1-10" // as in the command above the table
	}
	r := studyOf(t, "capacity", "throughput", seeds, "num_clients=1,10,100", "num_nodes=1,3,5")
	if len(shown) != len(r.Rows) {
		t.Fatalf("the table has %d values, want %d", len(shown), len(r.Rows))
	}
	if golden.Rebaseline() {
		for i := range shown {
			shown[i] = digits(r.mean(i) / 1000)
		}
		if err := os.WriteFile(figuresPage, []byte(before+withNumbers(table, shown)+after), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for i := range r.Rows {
		if want, _ := strconv.ParseFloat(shown[i], 64); math.Abs(r.mean(i)/1000-want) > 0.04*want {
			t.Errorf("%v: got %.0f ops/s, but the table has %s thousand", r.Rows[i].Values, r.mean(i), shown[i])
		}
	}
}

func TestFailingRequestsDoesNotImproveAvailability(t *testing.T) {
	for _, c := range []struct {
		name string
		vary []string
		want string
	}{
		{"busy-timeouts", []string{"workload.timeout=20ms,500ms"}, "500ms"},
		{"busy-timeouts", []string{"workload.timeout=20ms,500ms", "num_nodes=3,5"}, "500ms"},
		{"client-timeouts", []string{"workload.timeout=20ms,500ms,2s"}, "500ms"},
		{"client-timeouts", []string{"workload.timeout=500ms,2s"}, "500ms"},
		{"busy-timeouts", []string{"workload.timeout=100ms,2s"}, "100ms"},
	} {
		r := studyOf(t, figureCases+c.name+".toml", DefaultMetric, "1-10", c.vary...)
		if r.choice < 0 || r.Cells[r.choice].Values[0] != c.want {
			t.Errorf("%+v: %s", c, r.Summary())
		}
	}
}

func TestStudyComparesFaultsInsteadOfColdStarts(t *testing.T) {
	r := studyOf(t, figureCases+"follower.toml", DefaultMetric, "1-10", "raft.pre_vote=true,false")
	if r.mean(0) != r.mean(1) {
		t.Errorf("PreVote changes the effect of a follower's crash: %s", r.Summary())
	}
	r = studyOf(t, figureCases+"graceful.toml", DefaultMetric, "1-10", "raft.graceful_shutdown=false,true")
	if r.Status() != Answered || 4*r.mean(1) > r.mean(0) {
		t.Errorf("a transfer is not four times as fast as an election: %s", r.Summary())
	}
}
