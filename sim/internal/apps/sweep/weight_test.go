package sweep

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/lab"
)

// words is the report for people, without its line breaks.
func words(t testing.TB, r *Report) string {
	t.Helper()
	var b bytes.Buffer
	if err := r.WriteText(&b, TextOptions{}); err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(b.String()), " ")
}

// reported is the report on lines of one scenario, with the given seeds.
func reported(t testing.TB, limit uint64, scenario string, lines ...Line) *Report {
	p := planOf(t, "1-10", limit)
	p.Subjects = []Subject{subject(t, "mixed", scenario)}
	r := New(p)
	for i := range lines {
		r.add(&lines[i])
	}
	return r
}

func ending(seed uint64, status lab.Status) Line {
	return Line{Scenario: "mixed", Seed: seed, Status: status, Undecided: "finished"}
}

// TestEstimates: undecided runs are left out, which the text says; a sweep that ends with a failure says that it is
// biased; if nothing was judged there is no bound.
func TestEstimates(t *testing.T) {
	var all []string
	for _, c := range check.Checks() {
		all = append(all, c.String())
	}
	allOff := calm + "[checks]\n" + strings.Join(all, " = false\n") + " = false\n"
	bad := failing(3, 9, "finished", "finished")
	idle := ending(1, lab.Pass)
	idle.Idle = all
	for _, test := range []struct {
		name, want, unwanted string
		report               *Report
	}{
		{"one fails", "1 failure in 3 seeds: 33 %, and 6.1 to 80 % at 95 %", "too high",
			reported(t, 0, calm, ending(1, lab.Pass), ending(2, lab.Pass), bad)},
		{"it ends the sweep", "33 %, and 6.1 to 80 % at 95 %; too high, since the sweep ended with", "",
			reported(t, 1, calm, ending(1, lab.Pass), ending(2, lab.Pass), bad)},
		{"it ends the sweep, of which it is the last", "1 failure in 1 seed: 100 %", "too high",
			reported(t, 1, calm, failing(10, 9, "finished", "finished"))},
		{"one is undecided", "1 failure in 2 decided seeds (1 undecided are left out): 50 %", "",
			reported(t, 0, calm, ending(1, lab.Pass), ending(2, lab.Undecided), bad)},
		{"none fails", "0 failures in 2 decided seeds (1 undecided are left out): at 95 % certainty, fewer than", "",
			reported(t, 0, calm, ending(1, lab.Pass), ending(2, lab.Undecided), ending(3, lab.Pass))},
		{"all checks are off", "estimate none: no check had anything to check", "fewer than 9",
			reported(t, 0, allOff, ending(1, lab.Pass))},
		{"all checks are idle", "estimate none: no check had anything to check", "fewer than 9",
			reported(t, 0, calm, idle)},
	} {
		got := words(t, test.report)
		if !strings.Contains(got, test.want) || test.unwanted != "" && strings.Contains(got, test.unwanted) {
			t.Errorf("%s: the report is\n%s\nwant %s, and not %q", test.name, got, test.want, test.unwanted)
		}
		json := string(test.report.JSON(nil))
		bound := strings.Contains(test.want, "fewer than")
		if strings.Contains(json, "fewer_than_per_million") != bound {
			t.Errorf("%s: the report is %s", test.name, json)
		}
		if got, want := strings.Contains(json, `"biased":true`), strings.Contains(test.want, "too high"); got != want {
			t.Errorf("%s: biased: %v, the report is %s", test.name, got, json)
		}
	}
}

// TestChecksThatSayNothing: those that are off, and those that no run has exercised, are named, and
// one run that does exercise them is enough.
func TestChecksThatSayNothing(t *testing.T) {
	scenario := calm + "[checks]\nsessions = false\nagreement = false\n"
	p := planOf(t, "1-4", 0)
	p.Subjects = []Subject{subject(t, "calm", scenario)}
	r := New(p)
	sweepAll(t, r, 2)
	part := &r.parts[0]
	var idle []string
	for _, c := range check.Checks() {
		exercised := uint64(0)
		for seed := uint64(1); seed <= 4; seed++ {
			for _, v := range new(lab.Lab).Run(p.Subjects[0].Scenario, seed, nil).Checks {
				if v.Check == c && v.Status != check.Off {
					exercised += v.Exercised
				}
			}
		}
		if off := c == check.Sessions || c == check.Agreement; exercised == 0 && !off {
			idle = append(idle, c.String())
		}
	}
	if len(idle) == 0 || !slices.Equal(part.idle(), idle) {
		t.Errorf("idle are %v, want %v", part.idle(), idle)
	}
	got := words(t, r)
	for _, want := range []string{
		" off agreement sessions ",
		" idle " + strings.Join(idle, " ") + ": on, and had nothing to check in any run ",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("the report does not say %q:\n%s", want, got)
		}
	}
	if json := string(r.JSON(nil)); !strings.Contains(json, `"checks_off":["agreement","sessions"],"checks_idle":["`) {
		t.Errorf("the report is %s", json)
	}
	busy := ending(5, lab.Pass)
	busy.Scenario = "calm"
	part.add(&busy)
	if got := words(t, r); len(part.idle()) > 0 || strings.Contains(got, " idle ") {
		t.Errorf("one has exercised them all, and the report is\n%s", got)
	}
}

// TestAllThatIsViolated: a group names each check that a run of it violates, not only the first.
func TestAllThatIsViolated(t *testing.T) {
	first, second := failing(1, 5, "finished", "finished"), failing(2, 9, "finished", "finished")
	first.Violated = []string{"finished"}
	second.Violated = []string{"finished", "linearizability"}
	want := " violated linearizability in 1 seed, finished in 2 seeds "
	if got := words(t, reported(t, 0, calm, first)); strings.Contains(got, " violated ") {
		t.Errorf("of one check the report is\n%s", got)
	}
	r := reported(t, 0, calm, first, second)
	if got := words(t, r); !strings.Contains(got, want) {
		t.Errorf("the report is\n%s\nwant%s", got, want)
	}
	wantJSON := `"violated":[{"check":"linearizability","count":1},{"check":"finished","count":2}]`
	if got := string(r.JSON(nil)); !strings.Contains(got, wantJSON) {
		t.Errorf("the report is %s, want %s", got, wantJSON)
	}
}

// TestLinesNameAllThatIsViolated: of the canary that is much.
func TestLinesNameAllThatIsViolated(t *testing.T) {
	r := new(lab.Lab).Run(canary(t), CanarySeed, nil)
	c := Release(canary(t))
	l := lineOf(&r)
	if got := l.Violated; len(got) < 2 || !slices.Equal(got, c.Checks) {
		t.Errorf("violated are %q, want %q", got, c.Checks)
	}
}

// TestWhatIsMissing: while runs are missing nothing passes and no mark is judged, however the sweep was stopped; a
// sweep and a merge of its file say the same. A failure still counts.
func TestWhatIsMissing(t *testing.T) {
	expecting := calm + "[expect]\nsometimes = [\"split_vote\"]\n"
	bad := failing(3, 9, "finished", "finished")
	pass := ending(1, lab.Pass)
	const notYet = "not yet seen: split_vote, expected in some run of the whole sweep"
	for _, test := range []struct {
		name, scenario string
		line           Line
		limit          uint64
		want           lab.Status
		say            string
	}{
		{"one passes", calm, pass, 0, lab.Undecided, "UNDECIDED: "},
		{"one fails", calm, bad, 0, lab.Violated, "VIOLATION: "},
		{"one fails and ends it, the first ones are missing", calm, bad, 1, lab.Violated, "VIOLATION: "},
		{"none shows a mark", expecting, pass, 0, lab.Undecided, notYet},
		{"one fails, none shows a mark", expecting, bad, 1, lab.Violated, notYet},
	} {
		swept := reported(t, test.limit, test.scenario, test.line)
		_, merged, err := merge(append(header(&swept.plan), campaign.Line(&test.line)...))
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range []*Report{swept, merged} {
			if got := r.Status(); got != test.want || r.Complete() {
				t.Errorf("%s: it is %s, want %s", test.name, got, test.want)
			}
			got := words(t, r)
			if !strings.Contains(got, " are missing: what they show is not known ") ||
				!strings.Contains(got, test.say) || strings.Contains(got, "occurred in none") {
				t.Errorf("%s: the report is\n%s", test.name, got)
			}
		}
		if got, want := words(t, merged), words(t, swept); got != want {
			t.Errorf("%s: merged it is\n%s\nwant\n%s", test.name, got, want)
		}
		if got, want := merged.JSON(nil), swept.JSON(nil); !bytes.Equal(got, want) {
			t.Errorf("%s: merged it is\n%s\nwant\n%s", test.name, got, want)
		}
	}
}

// TestAMarkThatALaterRunMayHave: the sweep has ended with the last failure that is allowed, and a later run might have
// shown the mark.
func TestAMarkThatALaterRunMayHave(t *testing.T) {
	expecting := calm + "[expect]\nsometimes = [\"split_vote\"]\n"
	r := reported(t, 1, expecting, ending(1, lab.Pass), failing(2, 9, "finished", "finished"))
	if got := words(t, r); !r.Complete() || strings.Contains(got, "occurred in none") ||
		!strings.Contains(got, "not yet seen: split_vote") {
		t.Errorf("the report is\n%s", got)
	}
}

// TestSituations: what the runs went through is counted as runs count it, and listed for those who ask, with the
// first seed; so is what never occurred.
func TestSituations(t *testing.T) {
	r := reported(t, 0, calm, ending(1, lab.Pass))
	r.parts[0].marks["split_vote"] = occurrence{runs: 1, times: 3, first: 17}
	r.parts[0].marks["sent"] = occurrence{times: 1}
	text := func(o TextOptions) string {
		var b bytes.Buffer
		if err := r.WriteText(&b, o); err != nil {
			t.Fatal(err)
		}
		return strings.Join(strings.Fields(b.String()), " ")
	}
	count := fmt.Sprintf("coverage 1 of %d situations, 1 of %d kinds of records",
		len(coverage.Combinations()), len(coverage.Kinds()))
	var never []string
	for _, m := range coverage.All() {
		if m != coverage.SplitVote && m.String() != "sent" {
			never = append(never, m.String())
		}
	}
	asked, short, quiet := text(TextOptions{Marks: true}), text(TextOptions{}), text(TextOptions{Quiet: true})
	for _, want := range []string{count, " split_vote 1 3 17 ", " never " + strings.Join(never, " ")} {
		if !strings.Contains(asked, want) {
			t.Errorf("the report does not say %q:\n%s", want, asked)
		}
	}
	if !strings.Contains(short, count) || strings.Contains(short, " never ") || strings.Contains(quiet, "coverage") {
		t.Errorf("the report is\n%s\nand quietly\n%s", short, quiet)
	}
}

// TestFewPatternsSayLittle: of fewer than thirty nothing is estimated.
func TestFewPatternsSayLittle(t *testing.T) {
	for seen, want := range map[int]string{
		fewPatterns - 1: "",
		fewPatterns: "unseen the next seed will show about 240 new patterns of three records in a row at a server " +
			"(30 of 30 patterns are from one seed only; 1 in 8 is looked at)",
	} {
		l := ending(1, lab.Pass)
		for pattern := range seen {
			l.Patterns = append(l.Patterns, coverage.Pattern(pattern))
		}
		got := words(t, reported(t, 0, calm, l))
		if !strings.Contains(got, want) || want == "" && strings.Contains(got, "unseen") {
			t.Errorf("the report is\n%s\nwant %s", got, want)
		}
	}
}

// TestFaultsOfASweep: in how many seeds any began, where the scenario has any.
func TestFaultsOfASweep(t *testing.T) {
	l := ending(1, lab.Pass)
	l.Marks = map[string]uint64{"fault_began": 3}
	with := calm + "[[fault]]\nat = '1ms'\ndo = 'crash'\nnode = 'n2'\n"
	want := " faults 3 began, in 1 of 2 seeds "
	if got := words(t, reported(t, 0, with, l, ending(2, lab.Pass))); !strings.Contains(got, want) {
		t.Errorf("the report is\n%s\nwant%s", got, want)
	}
	if got := words(t, reported(t, 0, calm, ending(1, lab.Pass))); strings.Contains(got, " faults ") {
		t.Errorf("of a scenario without faults it is\n%s", got)
	}
}

// TestNumbersAreNumbers: what programs compute with, they need not parse.
func TestNumbersAreNumbers(t *testing.T) {
	decode := func(r *Report) map[string]any {
		var report struct{ Scenarios []map[string]any }
		if err := json.Unmarshal(r.JSON(nil), &report); err != nil {
			t.Fatal(err)
		}
		return report.Scenarios[0]
	}
	pass := ending(1, lab.Pass)
	if got := decode(reported(t, 0, calm, pass))["fewer_than_per_million"]; got != 950000.0 {
		t.Errorf("fewer than %v (%[1]T), want 950000", got)
	}
	rate := decode(reported(t, 0, calm, failing(2, 9, "finished", "finished"), ending(3, lab.Pass)))
	got, _ := rate["failing_percent"].(map[string]any)
	if got["seen"] != 50.0 || got["low"] != 9.4 || got["high"] != 91.0 || got["biased"] != false {
		t.Errorf("got %v", got)
	}
}

// TestFailed: what is printed instead of a report has its format, and says why there is none.
func TestFailed(t *testing.T) {
	got := string(Kind.Failed(lab.Invalid, errors.New("no \"seeds\"")))
	want := `{"format":"raftkv-sweep-report","version":3,"status":"invalid","error":"no \"seeds\""}`
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
