package sweep

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/text"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/lab"
)

// render returns the text report.
func render(t testing.TB, r *Report, o TextOptions) string {
	t.Helper()
	var b strings.Builder
	if err := r.WriteText(&b, o); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// flatReport returns the verbose text report on one line.
func flatReport(t testing.TB, r *Report) string {
	t.Helper()
	return strings.Join(strings.Fields(render(t, r, TextOptions{Verbose: true})), " ")
}

// section returns the part of a text report that write produces.
func section(write func(*textWriter)) string {
	s := textWriter{TextOptions: TextOptions{Width: text.Width}}
	write(&s)
	return s.String()
}

// firstScenario returns the JSON report of the first scenario.
func firstScenario(r *Report) jsonPart { return r.jsonPart(&r.scenarios[0], nil) }

// containsAll reports whether s contains each of the values.
func containsAll(s string, values ...string) bool {
	return !slices.ContainsFunc(values, func(v string) bool { return !strings.Contains(s, v) })
}

// sameValues reports whether a and b have the same elements in any order.
func sameValues(a, b []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(a)), slices.Sorted(slices.Values(b)))
}

// numbersIn returns the integers in a message.
func numbersIn(message string) []string { return regexp.MustCompile(`\d+`).FindAllString(message, -1) }

// reportOf returns a report of the given lines for a one-scenario plan with seeds 1-10.
func reportOf(t testing.TB, limit uint64, scenario string, lines ...Line) *Report {
	p := planOf(t, "1-10", limit)
	p.Subjects = []Subject{subject(t, "mixed", scenario)}
	r := New(p)
	for i := range lines {
		r.add(&lines[i])
	}
	return r
}

func lineWithStatus(seed uint64, status lab.Status) Line {
	return Line{Scenario: "mixed", Seed: seed, Status: status, Undecided: "finished"}
}

// TestEstimates checks three properties of the estimated failure rate. It excludes inconclusive
// runs. It is marked as biased if the sweep stopped at a failure. It has no upper bound if no check
// was exercised. The text omits the bound if the sweep is inconclusive.
func TestEstimates(t *testing.T) {
	var all []string
	for _, c := range check.Checks() {
		all = append(all, c.String())
	}
	allOff := calm + "[checks]\n" + strings.Join(all, " = false\n") + " = false\n"
	bad := failing(3, 9, "finished", "finished")
	pass := func(seed uint64) Line { return lineWithStatus(seed, lab.Pass) }
	allPass := func(idle []string) (lines []Line) {
		for seed := range uint64(10) {
			lines = append(lines, pass(seed+1))
			lines[seed].Idle = idle
		}
		return lines
	}
	for _, test := range []struct {
		name      string
		rate      *jsonRate
		fewerThan json.Number // per million
		report    *Report
	}{
		{"one fails", &jsonRate{"33", "6.1", "80", false}, "", reportOf(t, 0, calm, pass(1), pass(2), bad)},
		{"it ends the sweep", &jsonRate{"33", "6.1", "80", true}, "", reportOf(t, 1, calm, pass(1), pass(2), bad)},
		{"it ends the sweep, of which it is the last", &jsonRate{"100", "20", "100", false}, "",
			reportOf(t, 1, calm, failing(10, 9, "finished", "finished"))},
		{"one is undecided", &jsonRate{"50", "9.4", "91", false}, "",
			reportOf(t, 0, calm, pass(1), lineWithStatus(2, lab.Undecided), bad)},
		{"none fails", nil, "259000", reportOf(t, 0, calm, allPass(nil)...)},
		{"none fails, and one is undecided", nil, "777000",
			reportOf(t, 0, calm, pass(1), lineWithStatus(2, lab.Undecided), pass(3))},
		{"all checks are off", nil, "", reportOf(t, 0, allOff, allPass(nil)...)},
		{"all checks are idle", nil, "", reportOf(t, 0, calm, allPass(all)...)},
	} {
		r := test.report
		if got := firstScenario(r); !reflect.DeepEqual(got.Failing, test.rate) || got.FewerThan != test.fewerThan {
			t.Errorf("%s: rate %+v and bound %q, want %+v and %q", test.name, got.Failing, got.FewerThan,
				test.rate, test.fewerThan)
		}
		golden.Printf(t, "%s\n%s", test.name, section(func(s *textWriter) { s.estimate(r, &r.scenarios[0]) }))
	}
}

// TestChecksThatSayNothing checks that the report lists disabled and unexercised checks, and that
// one run is enough for a check to count as exercised.
func TestChecksThatSayNothing(t *testing.T) {
	scenario := calm + "[checks]\nsessions = false\nagreement = false\n"
	p := planOf(t, "1-4", 0)
	p.Subjects = []Subject{subject(t, "calm", scenario)}
	r := New(p)
	sweepAll(t, r, 2)
	part := &r.scenarios[0]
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
	got := flatReport(t, r)
	if !containsAll(got, "agreement sessions", strings.Join(idle, " ")) {
		t.Errorf("the report does not name the disabled and the idle checks:\n%s", got)
	}
	golden.Printf(t, "%s", section(func(s *textWriter) { s.checks(part); s.idle(part) }))
	if json := string(r.JSON(nil)); !strings.Contains(json, `"checks_off":["agreement","sessions"],"checks_idle":["`) {
		t.Errorf("the report is %s", json)
	}
	busy := lineWithStatus(5, lab.Pass)
	busy.Scenario = "calm"
	part.add(&busy)
	if got := flatReport(t, r); len(part.idle()) > 0 || strings.Contains(got, idle[0]) {
		t.Errorf("one has exercised them all, and the report is\n%s", got)
	}
}

// TestExpectedViolationIsListed checks that both kinds of summary say why a violation has passed.
func TestExpectedViolationIsListed(t *testing.T) {
	const expect = "[expect]\nresult = \"fail\"\ncheck = \"sessions\"\n"
	for scenario, want := range map[string]bool{calm: false, calm + expect: true} {
		r := reportOf(t, 0, scenario, lineWithStatus(1, lab.Pass))
		single, combined := flatReport(t, r), section(func(s *textWriter) { s.combined(r) })
		if strings.Contains(single, "violates sessions") != want ||
			strings.Contains(combined, "violates a check in mixed") != want {
			t.Errorf("a violation is expected: %t, but the summaries are\n%s\n%s", want, single, combined)
		}
	}
}

// TestAllThatIsViolated checks that a group lists every check that its runs violate, not only the
// first.
func TestAllThatIsViolated(t *testing.T) {
	first := failing(1, 5, "finished", "finished")
	second := failing(2, 9, "finished", "finished")
	first.Violated = []string{"finished"}
	second.Violated = []string{"finished", "linearizability"}
	for _, r := range []*Report{reportOf(t, 0, calm, first), reportOf(t, 0, calm, first, second)} {
		p := &r.scenarios[0]
		golden.Printf(t, "%d runs\n%s", p.runs, section(func(s *textWriter) { s.group(p, p.groups.all[0]) }))
	}
	r := reportOf(t, 0, calm, first, second)
	if got := flatReport(t, r); !strings.Contains(got, "linearizability") {
		t.Errorf("the report does not name the second check:\n%s", got)
	}
	wantJSON := `"violated":[{"check":"linearizability","count":1},{"check":"finished","count":2}]`
	if got := string(r.JSON(nil)); !strings.Contains(got, wantJSON) {
		t.Errorf("the report is %s, want %s", got, wantJSON)
	}
}

// TestLinesNameAllThatIsViolated checks that the canary's line lists all the checks that it
// violates.
func TestLinesNameAllThatIsViolated(t *testing.T) {
	r := new(lab.Lab).Run(canary(t), CanarySeed, nil)
	c := RunCanary(canary(t))
	l := lineOf(&r)
	if got := l.Violated; len(got) < 2 || !slices.Equal(got, c.Checks) {
		t.Errorf("violated are %q, want %q", got, c.Checks)
	}
}

// TestWhatIsMissing checks a sweep with missing runs. It must not pass, but unreached coverage
// points must not count as failures. Failed runs still count, and merging the sweep's file gives
// the same report.
func TestWhatIsMissing(t *testing.T) {
	expecting := calm + "[expect]\nsometimes = [\"split_vote\"]\n"
	bad := failing(3, 9, "finished", "finished")
	pass := lineWithStatus(1, lab.Pass)
	notYet := []string{"split_vote"}
	for _, test := range []struct {
		name, scenario string
		line           Line
		limit          uint64
		want           lab.Status
		notYet         []string
	}{
		{"one passes", calm, pass, 0, lab.Undecided, nil},
		{"one fails", calm, bad, 0, lab.Violated, nil},
		{"one fails and ends it, the first ones are missing", calm, bad, 1, lab.Violated, nil},
		{"none shows a mark", expecting, pass, 0, lab.Undecided, notYet},
		{"one fails, none shows a mark", expecting, bad, 1, lab.Violated, notYet},
	} {
		swept := reportOf(t, test.limit, test.scenario, test.line)
		_, merged, err := merge(append(header(&swept.plan), campaign.Line(&test.line)...))
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range []*Report{swept, merged} {
			if got := r.Status(); got != test.want || r.Complete() {
				t.Errorf("%s: it is %s, want %s", test.name, got, test.want)
			}
			if got := firstScenario(r); got.Missing == 0 || !slices.Equal(got.NotYet, test.notYet) ||
				len(got.Lacking) > 0 {
				t.Errorf("%s: %d runs missing, marks not yet seen %q, never seen %q", test.name, got.Missing,
					got.NotYet, got.Lacking)
			}
		}
		got := render(t, swept, TextOptions{Quiet: true})
		if !strings.Contains(got, strings.ToUpper(string(test.want))+": ") {
			t.Errorf("%s: the report is\n%s", test.name, got)
		}
		golden.Printf(t, "# %s\n%s", test.name, got)
		if got, want := flatReport(t, merged), flatReport(t, swept); got != want {
			t.Errorf("%s: merged it is\n%s\nwant\n%s", test.name, got, want)
		}
		if got, want := merged.JSON(nil), swept.JSON(nil); !bytes.Equal(got, want) {
			t.Errorf("%s: merged it is\n%s\nwant\n%s", test.name, got, want)
		}
	}
}

// TestAMarkThatALaterRunMayHave checks that an unreached coverage point is not a failure if the
// sweep stopped at its failure limit.
func TestAMarkThatALaterRunMayHave(t *testing.T) {
	expecting := calm + "[expect]\nsometimes = [\"split_vote\"]\n"
	r := reportOf(t, 1, expecting, lineWithStatus(1, lab.Pass), failing(2, 9, "finished", "finished"))
	got := firstScenario(r)
	if !r.Complete() || len(got.Lacking) > 0 || !slices.Equal(got.NotYet, []string{"split_vote"}) {
		t.Errorf("complete: %v, marks not yet seen %q, never seen %q", r.Complete(), got.NotYet, got.Lacking)
	}
	golden.Printf(t, "%s", render(t, r, TextOptions{Quiet: true}))
}

// TestSituations checks that the report counts coverage points. With the Marks option, it must also
// list each point as unreached or with the first seed that reached it.
func TestSituations(t *testing.T) {
	r := reportOf(t, 0, calm, lineWithStatus(1, lab.Pass))
	r.scenarios[0].marks["split_vote"] = occurrence{runs: 1, times: 3, first: 17}
	r.scenarios[0].marks["sent"] = occurrence{times: 1}
	oneLine := func(o TextOptions) string { return strings.Join(strings.Fields(render(t, r, o)), " ") }
	var never []string
	for _, m := range coverage.All() {
		if m != coverage.SplitVote && m.String() != "sent" {
			never = append(never, m.String())
		}
	}
	asked := oneLine(TextOptions{Marks: true})
	short := oneLine(TextOptions{})
	if !containsAll(asked, " split_vote 1 3 17 ", strings.Join(never, " ")) {
		t.Errorf("the report does not list the marks:\n%s", asked)
	}
	if strings.Contains(short, "split_vote") || strings.Contains(short, never[0]+" "+never[1]) {
		t.Errorf("the report lists marks by default:\n%s", short)
	}
	counts := section(func(s *textWriter) { s.coverage(&r.scenarios[0]) })
	verbose := section(func(s *textWriter) { s.Verbose = true; s.coverage(&r.scenarios[0]) })
	want := []string{"1", fmt.Sprint(len(coverage.Combinations())), "1", fmt.Sprint(len(coverage.Kinds()))}
	if !sameValues(numbersIn(counts), want[:2]) || !sameValues(numbersIn(verbose), want) {
		t.Errorf("got %s and, if verbose, %s; want the numbers %s", counts, verbose, want)
	}
	if !strings.Contains(render(t, r, TextOptions{}), counts) ||
		strings.Contains(render(t, r, TextOptions{Quiet: true}), counts) {
		t.Error("coverage must be reported unless the report is quiet")
	}
	golden.Printf(t, "%s", counts)
}

// TestFewPatternsSayLittle checks that the report estimates the rate of new patterns only after
// seeing at least minPatterns patterns.
func TestFewPatternsSayLittle(t *testing.T) {
	for _, seen := range []int{minPatterns - 1, minPatterns} {
		l := lineWithStatus(1, lab.Pass)
		for pattern := range seen {
			l.Patterns = append(l.Patterns, coverage.Pattern(pattern))
		}
		r := reportOf(t, 0, calm, l)
		got := section(func(s *textWriter) { s.novelty(&r.scenarios[0]) })
		if (seen < minPatterns && got != "") || (seen == minPatterns && !slices.Contains(numbersIn(got), "240")) ||
			!strings.Contains(render(t, r, TextOptions{Verbose: true}), got) {
			t.Errorf("%d patterns: got %q", seen, got)
		}
		golden.Printf(t, "%d patterns\n%s", seen, got)
	}
}

// TestFaultsOfASweep checks that the report counts the injected faults and the runs with at least
// one fault. A scenario without faults gets neither count.
func TestFaultsOfASweep(t *testing.T) {
	l := lineWithStatus(1, lab.Pass)
	l.Marks = map[string]uint64{"fault_began": 3}
	with := calm + "[[fault]]\nat = '1ms'\ndo = 'crash'\nnode = 'n2'\n"
	faultsOf := func(scenario string) string {
		r := reportOf(t, 0, scenario, l, lineWithStatus(2, lab.Pass))
		return section(func(s *textWriter) { s.faults(&r.scenarios[0]) })
	}
	faults := faultsOf(with)
	if faultsOf(calm) != "" || !sameValues(numbersIn(faults), []string{"3", "1", "2"}) {
		t.Errorf("a scenario with faults adds %q, want 3 faults in 1 of 2 seeds", faults)
	}
	golden.Printf(t, "%s", faults)
}

// TestNumbersAreNumbers checks that rates are encoded as JSON numbers, not strings.
func TestNumbersAreNumbers(t *testing.T) {
	decode := func(r *Report) map[string]any {
		var report struct{ Scenarios []map[string]any }
		if err := json.Unmarshal(r.JSON(nil), &report); err != nil {
			t.Fatal(err)
		}
		return report.Scenarios[0]
	}
	pass := lineWithStatus(1, lab.Pass)
	if got := decode(reportOf(t, 0, calm, pass))["fewer_than_per_million"]; got != 950000.0 {
		t.Errorf("fewer than %v (%[1]T), want 950000", got)
	}
	rate := decode(reportOf(t, 0, calm, failing(2, 9, "finished", "finished"), lineWithStatus(3, lab.Pass)))
	got, _ := rate["failing_percent"].(map[string]any)
	if got["seen"] != 50.0 || got["low"] != 9.4 || got["high"] != 91.0 || got["biased"] != false {
		t.Errorf("got %v", got)
	}
}

// TestFailed checks the JSON object that is printed instead of a report after an error.
func TestFailed(t *testing.T) {
	got := string(Kind.ErrorReport(lab.Invalid, errors.New("no \"seeds\"")))
	want := `{"format":"raftkv-sweep-report","version":3,"status":"invalid","error":"no \"seeds\""}`
	if got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
