package study

import (
	"html"
	"math/rand/v2"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/golden"
)

// pageOf returns the HTML report of a synthetic study, after applying change to the study.
func pageOf(t *testing.T, change func(s *Study)) (string, *Report) {
	t.Helper()
	s := synthetic(t, "1-40", 3, func(cell int, common, own *rand.Rand) float64 {
		return 1e6 * (float64(cell+3) + common.Float64() + own.Float64())
	})
	change(s)
	var b strings.Builder
	o := TextOptions{Reproduce: "sim study AGAIN", Advice: func(*Cell, uint64, uint64) string { return "PASTE" }}
	r := finish(t, s)
	if err := r.WriteHTML(&b, o); err != nil {
		t.Fatal(err)
	}
	return b.String(), r
}

// TestPageStandsAlone checks that the HTML report is deterministic, contains the summary and the
// chart, and loads no external resources.
func TestPageStandsAlone(t *testing.T) {
	same := func(*Study) {}
	page, r := pageOf(t, same)
	if again, _ := pageOf(t, same); page != again {
		t.Error("the same report has another page")
	}
	for _, want := range []string{r.sentences()[0], "sim study AGAIN", "1-40", "<svg ", r.verdict(1)} {
		if !strings.Contains(html.UnescapeString(page), want) {
			t.Errorf("the page has no %q", want)
		}
	}
	page = strings.Replace(page, `xmlns="http://www.w3.org/2000/svg"`, "", 1)
	for _, fetch := range []string{"src=", "href", "@import", "url(", "<link", "<script", "://"} {
		if strings.Contains(page, fetch) {
			t.Errorf("the page has %s", fetch)
		}
	}
}

// TestPage_ComparesNextToTheComparedMetric checks both tables, for metrics that are not the first of all.
func TestPage_ComparesNextToTheComparedMetric(t *testing.T) {
	headings := regexp.MustCompile(`<th[^>]*>([^<]*)</th>`)
	for _, name := range []string{"p50", "p99", "leaderless", "elections"} {
		page, r := pageOf(t, func(s *Study) {
			if err := s.CompareBy(name); err != nil {
				t.Fatal(err)
			}
		})
		main, all, _ := strings.Cut(page, "All metrics")
		for _, table := range []string{main, all} {
			var head []string
			for _, m := range headings.FindAllStringSubmatch(table, -1) {
				head = append(head, html.UnescapeString(m[1]))
			}
			if i := slices.Index(head, "vs. best"); i < 1 || strings.Split(head[i-1], ",")[0] != r.By.head {
				t.Errorf("by %s: the headings are %q, want vs. best after %q", name, head, r.By.head)
			}
		}
	}
}

// TestPageHoldsAnyText checks that scenario names, keys, and values are escaped.
func TestPageHoldsAnyText(t *testing.T) {
	const evil = "</style></svg><img src=x>\x1b[31m\xff"
	page, _ := pageOf(t, func(s *Study) {
		s.Name = evil
		s.Axes[0].Key = evil
		for i := range s.Cells {
			s.Axes[0].Values[i] += evil
			s.Cells[i].Values[0] += evil
		}
		s.Cells[1].Scenario = nil
		s.Cells[1].Invalid = evil
	})
	if strings.Contains(page, "<img") || strings.Contains(page, "\x1b") || strings.Count(page, "</svg>") != 1 {
		t.Errorf("a text is no text:\n%s", page)
	}
}

// TestNoRunIsNoFailure checks that the chart shows a setting without runs as untried, not as
// failed.
func TestNoRunIsNoFailure(t *testing.T) {
	s := synthetic(t, "1-40", 3, func(int, *rand.Rand, *rand.Rand) float64 { return 1 })
	picture := s.Report().chart()
	for _, setting := range picture.Settings {
		if !setting.NotRun || setting.Verdict != "" {
			t.Errorf("a setting without runs is drawn as %+v", setting)
		}
	}
	for _, label := range regexp.MustCompile(`>([^<>\n]+)</text>`).FindAllSubmatch(picture.SVG(), -1) {
		golden.Printf(t, "%s", label[1])
	}
}

func TestOrder(t *testing.T) {
	for _, test := range []struct {
		values string
		want   bool
	}{
		{"3,5,7", true}, {"7,5,3", true}, {"3,7,5", false}, {"3,3", false},
		{"900us,1ms,1s,2m", true}, {"900,1ms", true}, {"1ms,900us,1s", false}, {"0.01,0.1,1", true},
		{"60ms..120ms,60ms..240ms,500ms..1s", true}, {"64KiB,1MiB", true}, {"1_000,900", true},
		{"n1,n2", false}, {"log,lease", false}, {"true,false", false}, {"1ms,log", false},
		{`{dist="lognormal",median="1ms",p99="5ms"},{dist="lognormal",median="2ms",p99="5ms"}`, true},
	} {
		values, err := splitValues(test.values)
		if err != nil {
			t.Fatal(err)
		}
		if got := inOrder(values); got != test.want {
			t.Errorf("%s: in order %v, want %v", test.values, got, test.want)
		}
	}
	long := []string{`{dist="uniform",min="1ms",max="5ms"}`, `{dist="uniform",min="1ms",max="7ms"}`}
	if got := abbreviate(long); !reflect.DeepEqual(got, []string{"5ms", "7ms"}) {
		t.Errorf("briefly they are %q", got)
	}
}

// TestReasonFollowsTheTable checks that the text and the HTML report give the reason for a rejected
// setting once, with its name.
func TestReasonFollowsTheTable(t *testing.T) {
	page, r := pageOf(t, func(s *Study) {
		try := s.runCell
		s.runCell = func(w *timelimit.Lab, cell int, seed uint64) run {
			one := try(w, cell, seed)
			if cell == 0 { // the fastest
				one.Status = lab.Unmet
				one.Failure = "REASON"
			}
			return one
		}
	})
	for i, row := range regexp.MustCompile(`<tr.*</tr>`).FindAllString(page, 4)[1:] {
		if strings.Contains(row, "rejected") != (i == 0) {
			t.Errorf("row %d of the HTML report is %s", i, row)
		}
	}
	var b strings.Builder
	if err := r.WriteText(&b, TextOptions{Advice: func(*Cell, uint64, uint64) string { return "" }}); err != nil {
		t.Fatal(err)
	}
	below := regexp.MustCompile(`(?s)(</table>|\nc ).*cell a: [^\n]*REASON`)
	for _, report := range []string{page, b.String()} {
		if strings.Count(report, "REASON") != 1 || !below.MatchString(report) {
			t.Errorf("want the reason once, below the table:\n%s", report)
		}
	}
	golden.Printf(t, "%s", r.Summary())
}
