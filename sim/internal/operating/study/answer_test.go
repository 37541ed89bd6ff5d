package study

import (
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/lab"
	"raftkv/sim/scenario"
)

// fakeReport returns a synthetic report and its text. Each element of cells gives a cell's nearly
// constant results: the outage in milliseconds and the number of elections. An outage of 0 makes
// the cell fail. The downtime metric has no value, as in files from older versions.
func fakeReport(t *testing.T, seeds string, cells ...[2]float64) (r *Report, page string) {
	t.Helper()
	s := synthetic(t, seeds, len(cells), nil)
	s.By, _ = MetricNamed("outage")
	won, _ := MetricNamed(elections)
	without, _ := MetricNamed(downtime)
	s.runCell = func(_ *timelimit.Lab, cell int, seed uint64) run {
		one := run{Status: lab.Pass, Measures: make([]float64, len(allMetrics)), Requests: new(requests)}
		one.Measures[s.By.index()] = cells[cell][0]*1e6 + float64(seed%7*uint64(cell+1))*1e5
		one.Measures[won.index()], one.Measures[without.index()] = cells[cell][1], math.NaN()
		if cells[cell][0] == 0 {
			one.Status = lab.Violated
			one.Failure = "agreement: they differ"
		}
		return one
	}
	r = finish(t, s)
	var b strings.Builder
	advice := func(c *Cell, _, _ uint64) string { return "PASTE " + c.Values[0] + "\n" }
	o := TextOptions{Reproduce: "AGAIN", Advice: advice}
	if err := r.WriteText(&b, o); err != nil {
		t.Fatal(err)
	}
	return r, b.String()
}

func TestAnswers(t *testing.T) {
	const many = "1-70"
	for _, test := range []struct {
		name, seeds string
		cells       [][2]float64
		status      Status
		choice      int   // if the status is Answered
		asGood      []int // other cells that are about as good
		hasPrice    bool  // the choice is worse by another metric
	}{
		{"one is best", many, [][2]float64{{200, 2}, {100, 2}, {300, 2}}, Answered, 1, nil, false},
		{"fewer elections decide", many, [][2]float64{{100, 5}, {99.9, 2}, {300, 2}}, Answered, 1, []int{0}, false},
		{"others are as good", many, [][2]float64{{100, 2}, {101, 2}, {102, 2}, {130, 2}}, Answered, 0,
			[]int{1, 2}, false},
		{"more elections are told", many, [][2]float64{{100, 5}, {200, 2}}, Answered, 0, nil, true},
		{"what fails limits the choice", many, [][2]float64{{0, 1}, {100, 2}, {0, 1}}, Answered, 1, nil, false},
		{"all fail", many, [][2]float64{{0, 1}, {0, 1}}, None, 0, nil, false},
		{"few seeds that agree", "7,14,21,28,35", [][2]float64{{100, 1}, {200, 1}}, Undecided, 0, nil, false},
		{"one seed", "1", [][2]float64{{100, 1}, {200, 1}}, Undecided, 0, nil, false},
	} {
		r, page := fakeReport(t, test.seeds, test.cells...)
		golden.Printf(t, "%s: seeds %s, outage and elections %v\n\t%s", test.name, test.seeds, test.cells, r.Summary())
		if r.Status() != test.status {
			t.Fatalf("%s: got %s, want %s\n%s", test.name, r.Status(), test.status, page)
		}
		if test.status == Answered {
			var asGood []int
			for i := range r.Rows {
				if i != r.choice && r.isAsGood(i) {
					asGood = append(asGood, i)
				}
			}
			if r.choice != test.choice || !slices.Equal(asGood, test.asGood) ||
				(r.tradeOffs() != "") != test.hasPrice ||
				!strings.Contains(r.Summary(), r.setting(test.choice)) {
				t.Errorf("%s: cell %d is chosen and %v are as good\n%s", test.name, r.choice, asGood, page)
			}
		}
		for i, c := range test.cells {
			if paste := "PASTE " + string(rune('a'+i)); strings.Contains(page, paste) != (c[0] == 0) {
				t.Errorf("%s: %s\n%s", test.name, paste, page)
			}
		}
	}
}

// TestTheSameAgain checks that a study that stops automatically can be reproduced by passing the
// seeds it ran, with any number of workers. It also checks that a cell is not run again after
// failing with one of the first pilotSeeds seeds.
func TestTheSameAgain(t *testing.T) {
	report := func(seeds string, enough bool, workers int) (page, ran string) {
		s := synthetic(t, seeds, 3, func(cell int, common, own *rand.Rand) float64 {
			return float64(cell+3) + 2*common.Float64() + own.Float64()
		})
		try := s.runCell
		s.runCell = func(w *timelimit.Lab, cell int, seed uint64) run {
			one := try(w, cell, seed)
			if cell == 1 && seed == 7 {
				one.Status = lab.Unmet
				one.Failure = "an answer"
			}
			return one
		}
		s.AutoStop = enough
		if err := s.Run(campaign.Options{Workers: workers}); err != nil {
			t.Fatal(err)
		}
		var b strings.Builder
		r := s.Report()
		if err := r.WriteText(&b, TextOptions{Advice: func(*Cell, uint64, uint64) string { return "" }}); err != nil {
			t.Fatal(err)
		}
		if r.Rows[1].ran != pilotSeeds || r.Rows[1].failed != 1 || r.Rows[2].ran != s.Done() {
			t.Errorf("the cells ran with %d and %d seeds", r.Rows[1].ran, r.Rows[2].ran)
		}
		return b.String(), s.Ran()
	}
	first, ran := report("1-100000", true, 1)
	if again, _ := report(ran, false, 4); again != first {
		t.Errorf("got\n%s\nand with seeds %s\n%s", first, ran, again)
	}
	golden.Printf(t, "%s", first)
}

// TestTheSecondMeasureDecides checks that the second metric of -by gets a column and breaks ties.
func TestTheSecondMeasureDecides(t *testing.T) {
	s := synthetic(t, "1-70", 3, nil)
	if err := s.CompareBy("outage,messages"); err != nil {
		t.Fatal(err)
	}
	without, _ := MetricNamed(downtime)
	s.runCell = func(_ *timelimit.Lab, cell int, seed uint64) run {
		one := run{Status: lab.Pass, Measures: make([]float64, len(allMetrics)), Requests: new(requests)}
		one.Measures[s.By.index()] = []float64{300e6, 101e6, 100e6}[cell] + float64(seed%7)
		one.Measures[s.Then.index()] = []float64{5, 10, 20}[cell]
		one.Measures[without.index()] = one.Measures[s.By.index()]
		return one
	}
	r := finish(t, s)
	if r.Status() != Answered || r.best != 2 || r.choice != 1 {
		t.Errorf("%s: cell %d is ahead and cell %d is chosen, want 2 and 1", r.Status(), r.best, r.choice)
	}
	golden.Printf(t, "%s", r.Summary())
	if columns := r.columns(); columns[1] != s.Then || len(columns) >= maxColumns {
		t.Errorf("there are %d columns, the second is %s", len(columns), columns[1].Name)
	}
}

// TestNoWinner checks that a study recommends no setting while another one may still be much
// better, and that it runs more seeds until it can decide.
func TestNoWinner(t *testing.T) {
	noise := func(_ int, _, own *rand.Rand) float64 { return (100 + 20*own.NormFloat64()) * 1e6 }
	few := finish(t, synthetic(t, "1-8", 3, noise))
	golden.Printf(t, "%s", few.Summary())
	if got := few.Summary(); few.Status() != Undecided || len(few.contenders()) == 0 ||
		!strings.Contains(string(few.JSON()), `"take":null`) {
		t.Errorf("%s: %s", few.Status(), got)
	}
	s := synthetic(t, "1-100000", 12, noise)
	s.AutoStop = true
	if many := finish(t, s); many.Status() != Answered || s.Done() < minSeeds || s.Done() > 2000 {
		t.Errorf("%s after %d seeds: %s", many.Status(), s.Done(), many.Summary())
	}
}

// TestLacking checks that a missing value is not treated as 0. A run without a failover leaves a
// cell eligible, but a run without a completed request does not.
func TestLacking(t *testing.T) {
	for _, test := range []struct {
		by     string
		lacks  func(seed uint64) bool
		status Status
	}{
		{"failover", func(seed uint64) bool { return seed%2 == 0 }, Answered},
		{"failover", func(uint64) bool { return true }, None},
		{"p99", func(seed uint64) bool { return seed == 5 }, None},
	} {
		s := synthetic(t, "1-40", 2, func(cell int, _, own *rand.Rand) float64 {
			return float64(cell+1)*1e6 + own.Float64()
		})
		s.By, _ = MetricNamed(test.by)
		try := s.runCell
		s.runCell = func(w *timelimit.Lab, cell int, seed uint64) run {
			one := try(w, cell, seed)
			if test.lacks(seed) {
				one.Measures[s.By.index()] = math.NaN()
			}
			return one
		}
		r := finish(t, s)
		if r.Status() != test.status || (test.status == Answered && r.choice != 0) ||
			r.Rows[0].unmeasured != (test.status == None) {
			t.Errorf("got %s, want %s: %s", r.Status(), test.status, r.Summary())
		}
		_, rows := r.table(r.columns(), withIntervals)
		golden.Printf(t, "-by %s, first cell: %s\n\t%s", test.by, rows[1][1], r.Summary())
		if hasNumber := strings.ContainsAny(rows[1][1], "0123456789"); hasNumber == (test.lacks(1) && test.lacks(2)) {
			t.Errorf("%s: the table has %q", test.by, rows[1])
		}
	}
}

// TestLacking_RanksNoSettingBelowAFigure gives only the first of three settings nothing to measure.
func TestLacking_RanksNoSettingBelowAFigure(t *testing.T) {
	for _, m := range allMetrics {
		s := synthetic(t, "1-10", 3, func(cell int, _, own *rand.Rand) float64 {
			return float64(cell+1)*1e6 + own.Float64()
		})
		s.By, _ = MetricNamed(m.Name)
		try := s.runCell
		s.runCell = func(w *timelimit.Lab, cell int, seed uint64) run {
			one := try(w, cell, seed)
			if cell == 0 {
				one.Measures[m.index()] = math.NaN()
			}
			return one
		}
		r := finish(t, s)
		summary := r.Summary()
		if r.Status() != None || !strings.Contains(summary, "cell=a") || strings.Contains(summary, "rejected") {
			t.Errorf("-by %s: got %s, want no recommendation because of cell=a: %s", m.Name, r.Status(), summary)
		}
		if r.verdict(0) != "not measured" || r.verdict(r.best) != "best measured" {
			t.Errorf("-by %s: got the verdicts %q and %q", m.Name, r.verdict(0), r.verdict(r.best))
		}
	}
}

// TestTheEdge checks the warning that a better value may lie outside the tested range. It must
// appear only if the values of the axis are ordered.
func TestTheEdge(t *testing.T) {
	for _, values := range []string{"1ms 3ms 9ms", "3ms 1ms 9ms", "1ms {mean=3ms} 9ms"} {
		s := synthetic(t, "1-20", 3, func(cell int, _, own *rand.Rand) float64 {
			return float64(cell+1) + own.Float64()/9
		})
		s.Axes[0].Values = strings.Fields(values)
		for i, value := range s.Axes[0].Values {
			s.Cells[i].Values = []string{value}
		}
		r := finish(t, s)
		if (r.edgeNote() != "") != (values == "1ms 3ms 9ms") || !strings.Contains(r.Summary(), r.edgeNote()) {
			t.Errorf("%s: %s", values, r.Summary())
		}
		golden.Printf(t, "%s\n\t%s", values, r.Summary())
	}
}

// TestRefused checks that if a production system such as etcd would reject the recommended timeout,
// the summary gives the range that the system accepts.
func TestRefused(t *testing.T) {
	for _, test := range []struct {
		key, heartbeat, timeout string
		want                    string // the limits of the systems that reject the timeout
	}{
		{"raft.election_timeout", "100ms", "1s..2s", ""},
		{"raft.election_timeout", "100ms", "500ms..1s", "1s 10s"},
		{"raft.election_timeout", "100ms", "499ms..1s", "500ms 50s 1s 10s"},
		{"raft.election_timeout", "100ms", "400ms..900ms", "1s 10s"},
		{"raft.election_timeout", "500ms", "2s..4s", "2.5s 50s"},
		{"raft.heartbeat", "500ms", "2s..4s", "2.5s 50s"},
		{"raft.election_timeout.min", "1s", "51s..60s", "5s 50s 1s 10s"},
		{"raft.pre_vote", "500ms", "2s..4s", ""},
	} {
		s := synthetic(t, "1-20", 2, func(cell int, _, own *rand.Rand) float64 {
			return float64(cell+1) + own.Float64()/9
		})
		s.Axes[0].Key = test.key
		text := fmt.Sprintf("raft = {heartbeat = %q, election_timeout = %q}", test.heartbeat, test.timeout)
		var err error
		if s.Cells[0].Scenario, err = scenario.Parse("f.toml", []byte(text)); err != nil {
			t.Fatal(err)
		}
		r := finish(t, s)
		got := r.timeoutWarning()
		limits := regexp.MustCompile(`[\d.]*\dm?s`).FindAllString(got, -1)
		if strings.Join(limits, " ") != test.want || (got == "") != (test.want == "") ||
			!strings.Contains(r.Summary(), got) {
			t.Errorf("%+v: %s", test, r.Summary())
		}
		golden.Printf(t, "-vary %s, %s\n\t%q", test.key, text, got)
	}
}

// TestBestForASystem checks that if a production system would reject the recommended setting, the
// summary names the best setting that the system accepts.
func TestBestForASystem(t *testing.T) {
	s := synthetic(t, "1-20", 4, func(cell int, _, own *rand.Rand) float64 {
		return float64(cell+1) + own.Float64()/9
	})
	s.Axes[0].Key = "raft.election_timeout"
	for i, timeout := range []string{"500ms..1s", "2s..4s", "3s..6s", "6s..12s"} {
		var err error
		text := fmt.Sprintf("raft = {heartbeat = %q, election_timeout = %q}", "490ms", timeout)
		if s.Cells[i].Scenario, err = scenario.Parse("f.toml", []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	r := finish(t, s)
	for i, want := range []int{2, 1} {
		if got := r.bestFor(&systems[i]); got != want || !strings.Contains(r.timeoutWarning(), r.label(want)) {
			t.Errorf("%s: got cell %d, want %d: %s", systems[i].name, got, want, r.timeoutWarning())
		}
	}
	golden.Printf(t, "%s", r.Summary())
}

// TestUndecided_NamesOnlyPlausibleContenders has two seeds, whose intervals are too wide to exclude any cell.
func TestUndecided_NamesOnlyPlausibleContenders(t *testing.T) {
	for _, factor := range []float64{1.05, 15} { // how much worse the second cell is
		s := synthetic(t, "1-2", 2, nil)
		s.runCell = func(_ *timelimit.Lab, cell int, seed uint64) run {
			p99 := []float64{1, factor * (0.4 + 0.4*float64(seed))}[cell] * 1e6
			return run{
				Status: lab.Pass, Measures: slices.Repeat([]float64{p99}, len(allMetrics)),
				Requests: &requests{Due: 100, Answered: 100},
			}
		}
		r := finish(t, s)
		isFar := factor > 2
		got := r.Summary()
		if r.Status() != Undecided || strings.Contains(got, "too few seeds") != isFar ||
			strings.Contains(got, " "+r.label(1)+" ") == isFar {
			t.Errorf("a cell that is %v times as slow: got %s: %s", factor, r.Status(), got)
		}
	}
}
