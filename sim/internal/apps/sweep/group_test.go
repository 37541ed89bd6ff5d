package sweep

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
)

// groupsOf returns the status and the seeds of each group of the first scenario.
func groupsOf(r *Report) (all []string) {
	for _, g := range r.scenarios[0].groups.all {
		all = append(all, fmt.Sprint(g.Status, g.Seeds))
	}
	return all
}

// rewritten returns the file of p after applying change to the line of each run.
func rewritten(t *testing.T, p *Plan, change func(*Line)) []byte {
	t.Helper()
	file := referenceLines(p)
	for i := 1; i < len(file); i++ {
		l, err := parseLine(file[i])
		if err != nil {
			t.Fatal(err)
		}
		change(l)
		file[i] = campaign.Line(l)
	}
	return joined(file)
}

// reword replaces all messages in l with text that is different for each seed.
func reword(l *Line) {
	message := fmt.Sprint("message ", l.Seed)
	for i := range l.Unmet {
		l.Unmet[i] = message
	}
	l.Expected = message
	l.Undecided = message
	if l.Violation != nil {
		l.Violation.Message = message
	}
}

// removeReasons converts l to the form used by older versions, which wrote "expected: actual".
func removeReasons(l *Line) {
	if l.Status == lab.Unmet {
		l.Unmet = []string{l.Expected + ": the observed value"}
	}
	l.Reasons = nil
	l.Expected = ""
}

// mixedPlan returns a plan that contains only the mixed scenario.
func mixedPlan(t *testing.T, seeds string) *Plan {
	p := planOf(t, seeds, 0)
	p.Subjects = p.Subjects[:1]
	return &p
}

// mixedReasons holds one reason for each status with which the mixed scenario fails. A violation
// has none.
var mixedReasons = map[lab.Status][]string{
	lab.Violated: nil, lab.Unmet: {"expect.min_answered_ratio"}, lab.Undecided: {"max_events"},
}

// failingPairs finds two seeds of the mixed scenario for each entry of mixedReasons. It returns the
// first and the second seeds of the pairs, and the groups that they must form, as in [groupsOf].
func failingPairs(t *testing.T) (first, second string, groups []string) {
	t.Helper()
	const seedsMax = 1000
	s := parse(t, "mixed", mixed)
	seeds := map[lab.Status][]uint64{}
	var order []lab.Status
	var halves [2][]string
	for seed := uint64(1); len(halves[1]) < len(mixedReasons); seed++ {
		if seed > seedsMax {
			t.Fatalf("%d seeds have only the failures %v", seedsMax, seeds)
		}
		r := new(lab.Lab).Run(s, seed, nil)
		reasons, fails := mixedReasons[r.Status]
		found := len(seeds[r.Status])
		if !fails || found == 2 || !slices.Equal(lineOf(&r).Reasons, reasons) {
			continue
		}
		if found == 0 {
			order = append(order, r.Status)
		}
		seeds[r.Status] = append(seeds[r.Status], seed)
		halves[found] = append(halves[found], fmt.Sprint(seed))
	}
	for _, status := range order {
		groups = append(groups, fmt.Sprint(status, seeds[status]))
	}
	return strings.Join(halves[0], ","), strings.Join(halves[1], ","), groups
}

func TestGroupsIgnoreWording(t *testing.T) {
	first, second, want := failingPairs(t)
	_, r, err := merge(rewritten(t, mixedPlan(t, first+","+second), reword))
	if err != nil {
		t.Fatal(err)
	}
	if got := groupsOf(r); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	r.Rerun()
	for _, g := range firstScenario(r).Groups {
		if !g.Repeats || !slices.Equal(g.Reasons, mixedReasons[g.Status]) {
			t.Errorf("%s: repeats = %v, reasons = %q, want true and %q", g.Status, g.Repeats, g.Reasons,
				mixedReasons[g.Status])
		}
	}
}

func TestDifferentReasonsAreDifferentGroups(t *testing.T) {
	var lines []Line
	for i, reasons := range [][]string{{"a"}, {"b"}, {"a", "b"}, {"a"}} {
		l := lineWithStatus(uint64(i+1), lab.Unmet)
		l.Reasons = reasons
		l.Expected = "the same description"
		lines = append(lines, l)
	}
	want := []string{"unmet[1 4]", "unmet[2]", "unmet[3]"}
	if got := groupsOf(reportOf(t, 0, calm, lines...)); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestGroupsOfAReleasedFile checks the grouping of a file written by a release that predates
// [Line.Reasons]. Do not regenerate the file.
func TestGroupsOfAReleasedFile(t *testing.T) {
	file, err := os.ReadFile("testdata/without-reasons.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	_, r, err := merge(file)
	if err != nil {
		t.Fatal(err)
	}
	var signatures []string
	for _, g := range firstScenario(r).Groups {
		signatures = append(signatures, g.Signature)
	}
	groups := []string{"undecided[1 2]", "unmet[4 70]", "violation[23 49]"}
	want := []string{"finished at finished", "at least 80 % of the requests answered", "max_events is reached"}
	if got := groupsOf(r); !slices.Equal(got, groups) || !slices.Equal(signatures, want) {
		t.Errorf("got %q named %q, want %q named %q", got, signatures, groups, want)
	}
}

func TestLinesWithAndWithoutReasonsShareGroups(t *testing.T) {
	first, second, want := failingPairs(t)
	for _, seeds := range [][2]string{{first, second}, {second, first}} {
		_, r, err := merge(rewritten(t, mixedPlan(t, seeds[0]), removeReasons),
			joined(referenceLines(mixedPlan(t, seeds[1]))))
		if err != nil {
			t.Fatal(err)
		}
		r.Rerun()
		if !slices.Equal(groupsOf(r), want) || r.Status() != lab.Violated {
			t.Errorf("seeds %s without reasons: got %s with %q, want %q", seeds[0],
				r.Status(), groupsOf(r), want)
		}
	}
}

func TestEndingsAreStoredAndDisplayed(t *testing.T) {
	l := lineOf(&lab.Result{Scenario: "mixed", Seed: 1, Status: lab.Undecided, Ending: record.Exhausted})
	r := reportOf(t, 0, calm, *l)
	if got := firstScenario(r).Groups[0].Signature; got != record.Exhausted.String() {
		t.Errorf("the signature is %q, want the stored ending", got)
	}
	if got := flatReport(t, r); !strings.Contains(got, vocabulary.Ending(record.Exhausted)) {
		t.Errorf("the report does not display the ending:\n%s", got)
	}
}

func TestGroupsBySymptom(t *testing.T) {
	var g groups
	for seed, symptom := range []string{"stale read", "lost write", "stale read"} {
		g.add(&Line{
			Seed: uint64(seed), Status: lab.Violated,
			Violation: &Violation{Check: "linearizability", Kind: "finished", Symptom: symptom},
		})
	}
	if len(g.all) != 2 || !slices.Equal(g.all[0].Seeds, []uint64{0, 2}) || g.all[0].Signature != g.all[1].Signature {
		t.Errorf("groups %+v, want the seeds 0 and 2 in the first of two with one signature", g.all)
	}
}

// TestGroupsHaveUniqueNames has a set of namesakes for each way in which groups can differ.
func TestGroupsHaveUniqueNames(t *testing.T) {
	lines := []Line{
		failing(1, 9, "state_machine_safety", "snapshot_installed"),
		failing(2, 9, "state_machine_safety", "snapshot_recovered"),
		failing(3, 9, "no_panic", "panicked"), failing(4, 9, "no_panic", "panicked"),
		lineWithStatus(5, lab.Unmet), lineWithStatus(6, lab.Unmet),
		lineWithStatus(7, lab.Undecided), lineWithStatus(8, lab.Undecided),
		failing(9, 9, "durability", "a_later_kind"), failing(10, 9, "durability", "another_later_kind"),
	}
	lines[2].Violation.Identity, lines[3].Violation.Identity = "no_panic: in raft.a", "no_panic: in raft.b"
	lines[4].Reasons, lines[5].Reasons = []string{"expect.a"}, []string{"expect.b"}
	lines[4].Expected, lines[5].Expected = "the same description", "the same description"
	lines[6].Reasons, lines[7].Reasons = []string{"max_events"}, []string{"max_events"}
	lines[7].EventsNeeded = 1000
	r := reportOf(t, 0, mixed, lines...)
	p := &r.scenarios[0]
	headings := map[string]bool{}
	cases := map[string]bool{}
	suite := r.junitSuite(p, TextOptions{Width: text.Width})
	for i, g := range p.groups.sorted() {
		heading, _, _ := strings.Cut(section(func(w *textWriter) { w.group(p, g) }), "\n  seeds")
		headings[heading] = true
		cases[suite.Cases[i].Name] = true
		golden.Printf(t, "%s\n\t%s", heading, suite.Cases[i].Name)
	}
	if len(headings) != len(lines) || len(cases) != len(lines) {
		t.Errorf("got %d headings and %d names of test cases, want %d of each",
			len(headings), len(cases), len(lines))
	}
}
