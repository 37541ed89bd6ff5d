package study

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/scenario"
)

// figuresPage has a table for each study, in which every other line is measured here.
const figuresPage = "../../../../scenarios/published/README.md"

// figure is what was published, or follows from a formula, of what a study in scenarios/published measures.
type figure struct {
	study     string
	below     string    // the words of the page above the table; "" for its command
	vary      []string  // values of the study's only axis, instead of its own
	unit      float64   // of the numbers, in that of the measure
	median    bool      // of all runs; else the mean
	few, many int       // seeds of a quick test and of a deep one; the page has four times as many
	published []float64 // for the cells, in their order; or else
	formula   func(values []string) float64
	off       float64 // how far from these ours may be, as a part of them, chance apart
}

const (
	ms     = 1e6
	tooFar = 10_000 // in ms: the page says no more of what takes longer
)

// figures are in the order of the page, which says where each was published.
var figures = []figure{
	{study: "split-rate", unit: 1, few: 200, many: 4000, formula: splitRate},
	{study: "crashed-leader", unit: ms, median: true, few: 200, many: 2000, off: 0.12,
		published: []float64{tooFar, 1199, 287, 141, 146, 171}},
	{study: "crashed-leader", below: "raft.heartbeat=6ms", unit: ms, median: true, few: 200, many: 2000, off: 0.12,
		vary:      []string{"12ms..24ms", "25ms..50ms", "50ms..100ms", "100ms..200ms"},
		published: []float64{30.0, 43.0, 66.7, 120}},
	{study: "wan-elections", unit: ms, few: 1000, many: 40_000, off: 0.03, published: []float64{469, 632}},
	{study: "majority", unit: ms, median: true, few: 50, many: 400, off: 0.01, formula: majority},
	{study: "single-server-queue", unit: ms, median: true, few: 20, many: 200, off: 0.01, formula: queue},
}

// failed counts the servers in a list of names.
func failed(names string) int { return strings.Count(names, `"n`) }

// splitRate returns how many of a hundred elections are split, for so many servers of which some have failed, and
// a latency. Of s servers, the first to stand gets the votes of those that would wait at least a latency longer. It
// has too few if the k-th after it comes sooner. The s times are as good as s random points of a line of length 1,
// and between any k neighbours, the ends of the line included, lies as much on average as between any others. So the
// k-th after the first is as near to it as the k-th point to the beginning of the line: nearer than the latency if
// it holds k points or more.
func splitRate(values []string) float64 {
	servers, _ := strconv.Atoi(values[0])
	latency, _ := strconv.ParseFloat(strings.TrimSuffix(values[2], "ms"), 64)
	s := servers - failed(values[1])
	return 100 * atLeast(s-servers/2, s, latency/100)
}

// atLeast returns how likely at least so many of n things happen, each with that chance.
func atLeast(least, n int, chance float64) (sum float64) {
	ways := 1.0
	for k := range n + 1 {
		if k >= least {
			sum += ways * math.Pow(chance, float64(k)) * math.Pow(1-chance, float64(n-k))
		}
		ways *= float64(n-k) / float64(k+1)
	}
	return sum
}

// majority returns the median time of a commit, in milliseconds: until half of the followers have answered. A round
// trip is the sum of two exponential times of 5 ms each.
func majority(values []string) float64 {
	servers, _ := strconv.Atoi(values[0])
	return root(func(t float64) float64 {
		return atLeast(servers/2, servers-1, 1-(1+t/5)*math.Exp(-t/5)) - 0.5
	})
}

// queue returns the median time that a request spends in an M/M/1 queue, in milliseconds: it is exponential, with the
// rate at which requests are done less that at which they come.
func queue(values []string) float64 {
	rate, _ := strconv.ParseFloat(values[0], 64)
	return 1000 * math.Ln2 / (200 - rate)
}

// root returns where a function that rises is 0, from 0 to 1000.
func root(f func(float64) float64) float64 {
	low, high := 0.0, 1000.0
	for range 60 {
		if middle := (low + high) / 2; f(middle) < 0 {
			low = middle
		} else {
			high = middle
		}
	}
	return low
}

// TestPublished: what the studies in scenarios/published measure is what was published, within chance, and so are the
// numbers on their page. No more than one run of this test in 10,000 fails by chance, whatever the seeds.
func TestPublished(t *testing.T) {
	data, err := os.ReadFile(figuresPage)
	if err != nil {
		t.Fatal(err)
	}
	text := string(data)
	for _, f := range figures {
		t.Run(f.study, func(t *testing.T) {
			seeds := deeptest.Of(f.few, f.many)
			if golden.Rebaseline() {
				seeds = 4 * f.many
			}
			s := f.run(t, seeds)
			before, table, after := tableBelow(text, cmp.Or(f.below, "sim study "+f.study+"\n"))
			want := f.table(t, s, numbersIn(table))
			if text = before + want + after; table != want && !golden.Rebaseline() {
				t.Errorf("%s says\n%swant\n%sTo write it anew: "+
					"go test ./sim/internal/apps/study -run Published -rebaseline", figuresPage, table, want)
			}
		})
	}
	if golden.Rebaseline() {
		if err := os.WriteFile(figuresPage, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// run runs the study with so many seeds.
func (f *figure) run(t *testing.T, seeds int) *Study {
	t.Helper()
	file, err := scenario.Find(f.study)
	if err != nil {
		t.Fatal(err)
	}
	p := Plan{Name: f.study, Axes: file.Study.Vary}
	if f.vary != nil {
		p.Axes = []Axis{{Key: p.Axes[0].Key, Values: f.vary}}
	}
	if p.By, err = MeasureNamed(file.Study.By); err != nil {
		t.Fatal(err)
	}
	if p.Seeds, err = campaign.ParseSeeds(fmt.Sprint("1-", seeds)); err != nil {
		t.Fatal(err)
	}
	if p.Cells, err = Grid(p.Axes); err != nil {
		t.Fatal(err)
	}
	err = Load(p.Axes, p.Cells, func(set []scenario.Assignment) (*scenario.Scenario, error) {
		if f.vary != nil {
			set = append(set, scenario.Assignment{Key: "raft.heartbeat", Value: halfOf(set[0].Value)})
		}
		s, err := scenario.Find(f.study, set...)
		return s.Scenario, err
	})
	if err != nil {
		t.Fatal(err)
	}
	s := New(p)
	finish(t, s)
	return s
}

// halfOf returns half of the shortest of some election timeouts, such as 25ms..50ms: a heartbeat for them.
func halfOf(timeouts string) string {
	least, _, _ := strings.Cut(timeouts, "..")
	d, _ := time.ParseDuration(least)
	return fmt.Sprint(d.Microseconds()/2, "us")
}

// table returns the table of the page: the last axis from left to right, and for each combination of the others a line
// of what was published, and one of what is measured. A number that is shown already stays if it is within chance.
func (f *figure) table(t *testing.T, s *Study, shown []string) string {
	axis := s.Axes[len(s.Axes)-1]
	last := slices.Clone(axis.Values)
	for i, value := range last {
		if n := failed(value); n > 0 {
			last[i] = fmt.Sprint(n, " failed")
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "| | %s | %s |\n|---|---|%s\n", strings.ReplaceAll(shortKey(axis.Key), "_", " "),
		strings.Join(last, " | "), strings.Repeat("--:|", len(last)))
	for row := 0; row < len(s.Cells); row += len(last) {
		if s.Cells[row].Scenario == nil {
			continue
		}
		name, published, here := " ", "published", "here"
		if f.formula != nil {
			published = "formula"
		}
		if v := s.Cells[row].Values; len(v) > 1 {
			name = fmt.Sprintf(" %s servers, %d failed ", v[0], failed(v[1]))
		}
		for i := range last {
			cell := row + i
			values := s.values(cell, s.By.index())
			for k := range values {
				values[k] = min(values[k]/f.unit, tooFar)
			}
			var want float64
			if f.formula != nil {
				want = f.formula(s.Cells[cell].Values)
			} else {
				want = f.published[cell]
			}
			if !f.agree(values, want, f.off) {
				t.Errorf("%v: %s is %.4g, want %.4g", s.Cells[cell].Values, s.By.Name, f.middle(values), want)
			}
			number := digits(f.middle(values))
			if len(shown) > 0 {
				old, err := strconv.ParseFloat(shown[0], 64)
				if err == nil && !golden.Rebaseline() && f.agree(values, old, 0.01) {
					number = shown[0]
				}
				shown = shown[1:]
			}
			published, here = published+" | "+digits(want), here+" | "+number
		}
		fmt.Fprintf(&b, "|%s| %s |\n| | %s |\n", name, published, here)
	}
	return b.String()
}

// middle returns the median or the mean of values.
func (f *figure) middle(values []float64) float64 {
	if f.median {
		return slices.Sorted(slices.Values(values))[len(values)/2]
	}
	sum := 0.0
	for _, v := range values {
		sum += v
	}
	return sum / float64(len(values))
}

// sure is how many standard deviations are not by chance, if many numbers are compared.
const sure = 6

// agree reports whether values can come from where the median or the mean is that number, or off by a part of it.
func (f *figure) agree(values []float64, number, off float64) bool {
	n := float64(len(values))
	if f.median {
		below, above := 0.0, 0.0
		for _, v := range values {
			if v < number*(1-off) {
				below++
			}
			if v > number*(1+off) {
				above++
			}
		}
		return max(below, above) <= n/2+sure/2*math.Sqrt(n)
	}
	mean, squares := f.middle(values), 0.0
	for _, v := range values {
		squares += (v - mean) * (v - mean)
	}
	chance := sure * math.Sqrt(squares) / n
	if f.unit == 1 {
		chance += 100 * 10 / n // what is rare may not be seen at all
	}
	return math.Abs(mean-number) <= off*number+chance
}

// digits returns a number as the page shows it: three digits, and not more than two behind the point.
func digits(x float64) string {
	if x >= tooFar {
		return "over 10 s"
	}
	places := 2
	for limit := 10.0; x >= limit && places > 0; limit *= 10 {
		places--
	}
	return strconv.FormatFloat(x, 'f', places, 64)
}

// tableBelow returns the first table after some words, and what is before and after it.
func tableBelow(text, words string) (before, table, after string) {
	from := max(0, strings.Index(text, words))
	from += max(0, strings.Index(text[from:], "\n|")+1)
	lines := strings.SplitAfter(text[from:], "\n")
	end := slices.IndexFunc(lines, func(line string) bool { return !strings.HasPrefix(line, "|") })
	table = strings.Join(lines[:max(0, end)], "")
	return text[:from], table, text[from+len(table):]
}

// numbersIn returns the numbers of a table that are measured here.
func numbersIn(table string) (all []string) {
	for _, line := range strings.Split(table, "\n") {
		if rest, ok := strings.CutPrefix(line, "| | here | "); ok {
			all = append(all, strings.Split(strings.TrimSuffix(rest, " |"), " | ")...)
		}
	}
	return all
}

// TestSplitRate: the numbers that the thesis gives for four servers of five (§9.2), as parts of a hundred.
func TestSplitRate(t *testing.T) {
	for latency, want := range map[string]string{"1ms": "0.06", "10ms": "5.2", "20ms": "18.1"} {
		got := splitRate([]string{"5", `["n3"]`, latency})
		if _, places, _ := strings.Cut(want, "."); strconv.FormatFloat(got, 'f', len(places), 64) != want {
			t.Errorf("%s: %.4f, want %s", latency, got, want)
		}
	}
}
