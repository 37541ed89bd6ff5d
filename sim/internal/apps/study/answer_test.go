package study

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// told returns the report on cells whose runs are all alike but for a little: each has an outage in ms and a number of
// elections; one without an outage fails. The downtime is not known, as in files of older programs.
func told(t *testing.T, seeds string, cells ...[2]float64) (answer, page string) {
	t.Helper()
	s := drawn(t, seeds, len(cells), nil)
	s.By, _ = MeasureNamed("outage")
	won, _ := MeasureNamed(elections)
	without, _ := MeasureNamed(downtime)
	s.try = func(_ *timelimit.Lab, cell int, seed uint64) run {
		one := run{Status: lab.Pass, Measures: make([]float64, len(measures))}
		one.Measures[s.By.index()] = cells[cell][0]*1e6 + float64(seed%7*uint64(cell+1))*1e5
		one.Measures[won.index()], one.Measures[without.index()] = cells[cell][1], math.NaN()
		if cells[cell][0] == 0 {
			one.Status, one.Wrong = lab.Violated, "agreement: they differ"
		}
		return one
	}
	r := finish(t, s)
	var b strings.Builder
	advice := func(c *Cell, _, _ uint64) string { return "PASTE " + c.Values[0] + "\n" }
	o := TextOptions{Again: "AGAIN", Advice: advice}
	if err := r.WriteText(&b, o); err != nil {
		t.Fatal(err)
	}
	return r.Answer(), b.String()
}

func TestAnswers(t *testing.T) {
	const many = "1-70"
	for _, test := range []struct {
		name, seeds string
		cells       [][2]float64
		want        string
	}{
		{"one is best", many, [][2]float64{{200, 2}, {100, 2}, {300, 2}},
			"Take cell=b: outage 100.60 ± 0.10 ms. No other that was tried is as good. cell a is 99 to 100 % worse, " +
				"cell c is 199 to 200 % worse."},
		{"fewer elections decide", many, [][2]float64{{100, 5}, {99.9, 2}, {300, 2}},
			"Take cell=b: outage 100.50 ± 0.10 ms. cell a was ahead, but has more elections: 5, and not 2. " +
				"No other that was tried is as good. cell c is 199 to 201 % worse."},
		{"others are as good", many, [][2]float64{{100, 2}, {101, 2}, {102, 2}, {130, 2}},
			"Take cell=a: outage 100.30 ± 0.05 ms. No more than 10 % from the best: cell b and cell c. " +
				"cell d is 30 to 32 % worse."},
		{"more elections are told", many, [][2]float64{{100, 5}, {200, 2}},
			"Take cell=a: outage 100.30 ± 0.05 ms. No other that was tried is as good. cell b is 99 to 101 % worse. " +
				"But it has more elections: 5, and cell b 2."},
		{"what fails limits the choice", many, [][2]float64{{0, 1}, {100, 2}, {0, 1}},
			"Take cell=b: outage 100.60 ± 0.10 ms. No other that was tried is as good. cell a fails, cell c fails. " +
				"None of 70 runs failed: at 95 % certainty, fewer than 4.2 % do."},
		{"all fail", many, [][2]float64{{0, 1}, {0, 1}}, "There is nothing to take: "},
		{"few seeds that agree", "7,14,21,28,35", [][2]float64{{100, 1}, {200, 1}},
			"There is no winner yet. cell a is ahead, "},
		{"one seed", "1", [][2]float64{{100, 1}, {200, 1}}, "So few runs say nothing of the next"},
	} {
		answer, page := told(t, test.seeds, test.cells...)
		if !strings.HasPrefix(answer, test.want) {
			t.Errorf("%s: got\n%s\nwant\n%s\n%s", test.name, answer, test.want, page)
		}
		for i, c := range test.cells {
			if paste := "PASTE " + string(rune('a'+i)); strings.Contains(page, paste) != (c[0] == 0) {
				t.Errorf("%s: %s\n%s", test.name, paste, page)
			}
		}
	}
}

// TestTheSameAgain: a study that ends by itself is the study of the seeds that it names, whatever the workers. A cell
// that fails at once is left out of the later seeds.
func TestTheSameAgain(t *testing.T) {
	report := func(seeds string, enough bool, workers int) (page, ran string) {
		s := drawn(t, seeds, 3, func(cell int, common, own *rand.Rand) float64 {
			return float64(cell+3) + 2*common.Float64() + own.Float64()
		})
		try := s.try
		s.try = func(w *timelimit.Lab, cell int, seed uint64) run {
			one := try(w, cell, seed)
			if cell == 1 && seed == 7 {
				one.Status, one.Wrong = lab.Unmet, "an answer"
			}
			return one
		}
		s.Enough = enough
		if err := s.Run(campaign.Options{Workers: workers}); err != nil {
			t.Fatal(err)
		}
		var b strings.Builder
		r := s.Report()
		if err := r.WriteText(&b, TextOptions{Advice: func(*Cell, uint64, uint64) string { return "" }}); err != nil {
			t.Fatal(err)
		}
		if r.Rows[1].ran != probation || r.Rows[2].ran != s.Done() {
			t.Errorf("the cells ran with %d and %d seeds", r.Rows[1].ran, r.Rows[2].ran)
		}
		return b.String(), s.Ran()
	}
	first, ran := report("1-100000", true, 1)
	if again, _ := report(ran, false, 4); again != first || !strings.Contains(first, "fails: 1 of 10") {
		t.Errorf("got\n%s\nand with seeds %s\n%s", first, ran, again)
	}
}

// A measure that is named second has a column, and decides between cells that are about as good.
func TestTheSecondMeasureDecides(t *testing.T) {
	s := drawn(t, "1-70", 3, nil)
	if err := s.CompareBy("outage,messages"); err != nil {
		t.Fatal(err)
	}
	without, _ := MeasureNamed(downtime)
	s.try = func(_ *timelimit.Lab, cell int, seed uint64) run {
		one := run{Status: lab.Pass, Measures: make([]float64, len(measures))}
		one.Measures[s.By.index()] = []float64{300e6, 101e6, 100e6}[cell] + float64(seed%7)
		one.Measures[s.Then.index()] = []float64{5, 10, 20}[cell]
		one.Measures[without.index()] = one.Measures[s.By.index()]
		return one
	}
	r := finish(t, s)
	want := "cell c was ahead, but has more messages: 20, and not 10."
	if got := r.Answer(); !strings.HasPrefix(got, "Take cell=b: ") || !strings.Contains(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
	if columns := r.columns(); columns[1] != s.Then || len(columns) >= mostColumns {
		t.Errorf("there are %d columns, the second is %s", len(columns), columns[1].Name)
	}
}

// TestNoWinner: none is named as long as another may be far better, and the study goes on until that is known.
func TestNoWinner(t *testing.T) {
	noise := func(_ int, _, own *rand.Rand) float64 { return (100 + 20*own.NormFloat64()) * 1e6 }
	few := finish(t, drawn(t, "1-8", 3, noise))
	want := " may be more than 10 % better. Want more seeds"
	if got := few.Answer(); few.Status() != Undecided || !strings.Contains(got, want) ||
		!strings.Contains(string(few.JSON()), `"take":null`) {
		t.Errorf("%s: %s", few.Status(), got)
	}
	s := drawn(t, "1-100000", 12, noise)
	s.Enough = true
	if many := finish(t, s); many.Status() != Answered || s.Done() < firstSeeds || s.Done() > 2000 {
		t.Errorf("%s after %d seeds: %s", many.Status(), s.Done(), many.Answer())
	}
}

// TestLacking: what no run has is not 0. A run without a second leader may be a good one, one without an answer is not.
func TestLacking(t *testing.T) {
	for _, test := range []struct {
		by     string
		lacks  func(seed uint64) bool
		status Status
		want   string
	}{
		{"failover", func(seed uint64) bool { return seed%2 == 0 }, Answered, "Take cell=a: failover "},
		{"failover", func(uint64) bool { return true }, None, "There is no failover to compare, as no leader"},
		{"p99", func(seed uint64) bool { return seed == 5 }, None, "There is no p99 to compare, as nothing was"},
	} {
		s := drawn(t, "1-40", 2, func(cell int, _, own *rand.Rand) float64 {
			return float64(cell+1)*1e6 + own.Float64()
		})
		s.By, _ = MeasureNamed(test.by)
		try := s.try
		s.try = func(w *timelimit.Lab, cell int, seed uint64) run {
			one := try(w, cell, seed)
			if test.lacks(seed) {
				one.Measures[s.By.index()] = math.NaN()
			}
			return one
		}
		r := finish(t, s)
		if got := r.Answer(); r.Status() != test.status || !strings.HasPrefix(got, test.want) {
			t.Errorf("%s: got %s, want %s", r.Status(), got, test.want)
		}
		_, rows := r.table(r.columns(), withIntervals)
		if none := rows[1][1] == "none"; none != (test.lacks(1) && test.lacks(2)) {
			t.Errorf("%s: the table has %q", test.by, rows[1])
		}
	}
}

// TestTheEdge: only of values in order one can lie beyond all others.
func TestTheEdge(t *testing.T) {
	for values, edge := range map[string]bool{"1ms 3ms 9ms": true, "3ms 1ms 9ms": false, "1ms {mean=3ms} 9ms": false} {
		s := drawn(t, "1-20", 3, func(cell int, _, own *rand.Rand) float64 { return float64(cell+1) + own.Float64()/9 })
		s.Axes[0].Values = strings.Fields(values)
		for i, value := range s.Axes[0].Values {
			s.Cells[i].Values = []string{value}
		}
		if got := finish(t, s).Answer(); strings.Contains(got, "Nothing beyond") != edge {
			t.Errorf("%s: %s", values, got)
		}
	}
}

// TestRefused: an answer that cannot be typed into a system that people run says so, and what can.
func TestRefused(t *testing.T) {
	for _, test := range []struct {
		key, heartbeat, timeout, want string
	}{
		{"raft.election_timeout", "100ms", "1s..2s", ""},
		{"raft.election_timeout", "100ms", "500ms..1s", "They take: Consul and Nomad 1s to 10s."},
		{"raft.election_timeout", "100ms", "499ms..1s", "They take: etcd 500ms to 50s, Consul and Nomad 1s to 10s."},
		{"raft.election_timeout", "100ms", "400ms..900ms", "They take: Consul and Nomad 1s to 10s."},
		{"raft.election_timeout", "500ms", "2s..4s", "They take: etcd 2.5s to 50s."},
		{"raft.heartbeat", "500ms", "2s..4s", "They take: etcd 2.5s to 50s."},
		{"raft.election_timeout.min", "1s", "51s..60s", "They take: etcd 5s to 50s, Consul and Nomad 1s to 10s."},
		{"raft.pre_vote", "500ms", "2s..4s", ""},
	} {
		s := drawn(t, "1-20", 2, func(cell int, _, own *rand.Rand) float64 { return float64(cell+1) + own.Float64()/9 })
		s.Axes[0].Key = test.key
		text := fmt.Sprintf("raft = {heartbeat = %q, election_timeout = %q}", test.heartbeat, test.timeout)
		var err error
		if s.Cells[0].Scenario, err = scenario.Parse("f.toml", []byte(text)); err != nil {
			t.Fatal(err)
		}
		answer := finish(t, s).Answer()
		told := strings.Contains(answer, "They take")
		if told != (test.want != "") || !strings.HasSuffix(answer, test.want) {
			t.Errorf("%+v: %s", test, answer)
		}
	}
}

// TestBestForASystem: where a system refuses the answer, the best of the settings that it takes is named.
func TestBestForASystem(t *testing.T) {
	s := drawn(t, "1-20", 4, func(cell int, _, own *rand.Rand) float64 { return float64(cell+1) + own.Float64()/9 })
	s.Axes[0].Key = "raft.election_timeout"
	for i, timeout := range []string{"500ms..1s", "2s..4s", "3s..6s", "6s..12s"} {
		var err error
		text := fmt.Sprintf("raft = {heartbeat = %q, election_timeout = %q}", "490ms", timeout)
		if s.Cells[i].Scenario, err = scenario.Parse("f.toml", []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	const want = "etcd 2.45s to 50s (best here: election_timeout c), " +
		"Consul and Nomad 1s to 10s (best here: election_timeout b)."
	if got := finish(t, s).Answer(); !strings.HasSuffix(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}
