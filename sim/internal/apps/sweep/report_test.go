package sweep

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"

	"pgregory.net/rapid"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/lab"
	"raftkv/sim/record"
)

// failing returns the line of a run that violated the given check.
func failing(seed, events uint64, check, kind string) Line {
	return Line{
		Scenario: "mixed", Seed: seed, Status: lab.Violated, Events: events,
		Violation: &Violation{Check: check, Kind: kind, Event: 7, Message: "it broke"},
	}
}

// TestGroups checks that failures with the same signature form one group, represented by its
// shortest run.
func TestGroups(t *testing.T) {
	var g groups
	unmet := func(seed uint64, messages ...string) *Line {
		return &Line{Seed: seed, Status: lab.Unmet, Unmet: messages}
	}
	for _, l := range []Line{
		failing(1, 50, "log_matching", "appended"),
		failing(2, 40, "log_matching", "appended"),
		failing(3, 40, "log_matching", "appended"),
		failing(4, 10, "log_matching", "truncated"),
		*unmet(5, "at least 2 leaders: there were 1"),
		*unmet(6, "at least 2 leaders: there were 0"),
		*unmet(7, "at least 2 leaders: there were 1", "a conviction by finished"),
		{Seed: 8, Status: lab.Undecided, Undecided: "linearizability"},
	} {
		g.add(&l)
	}
	var got []string
	for _, group := range g.sorted() {
		got = append(got, fmt.Sprintf("%s %s x%d, shortest %d of %d",
			group.Status, group.Signature, group.Count, group.Shortest.Seed, group.Seeds))
	}
	want := []string{
		"violation log_matching at appended x3, shortest 2 of [1 2 3]",
		"violation log_matching at truncated x1, shortest 4 of [4]",
		"unmet at least 2 leaders x2, shortest 5 of [5 6]",
		"unmet at least 2 leaders; a conviction by finished x1, shortest 7 of [7]",
		"undecided linearizability x1, shortest 8 of [8]",
	}
	if !slices.Equal(got, want) {
		t.Errorf("the groups are\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// TestAReportIsSmall checks that a report keeps a limited number of groups and seeds and counts the
// rest.
func TestAReportIsSmall(t *testing.T) {
	r := New(planOf(t, "1-1000000", 0))
	const seeds = 10_000
	for i := uint64(1); i <= seeds; i++ {
		l := failing(2*i, 9, fmt.Sprint("check", i%100), "appended") // every second seed is missing
		r.add(&l)
	}
	p := &r.scenarios[0]
	if len(p.groups.all) != maxGroups || p.groups.ungrouped != seeds/100*(100-maxGroups) {
		t.Errorf("%d groups, and %d runs beyond", len(p.groups.all), p.groups.ungrouped)
	}
	for _, g := range p.groups.all {
		if len(g.Seeds) != maxSeeds || g.Count != seeds/100 {
			t.Errorf("%s names %d of %d seeds", g.Signature, len(g.Seeds), g.Count)
		}
	}
	if _, missing := r.missing(p); missing != 1_000_000-seeds {
		t.Errorf("%d seeds are missing", missing)
	}
	gaps, missing := r.missing(p)
	for _, test := range []struct {
		got  string
		want string // the numbers expected in got
	}{
		{r.formatGaps(gaps, missing), "1 3 5 7 9 11 13 15 989992"},
		{seedsOfGroup(p.groups.all[0]), "2 202 402 602 802 1002 1202 1402 1602 1802 90"},
	} {
		if strings.Join(numbersIn(test.got), " ") != test.want || !strings.Contains(flatReport(t, r), test.got) {
			t.Errorf("got %q, want the numbers %s in the report", test.got, test.want)
		}
	}
	p.groups.all = p.groups.all[:1] // keeps the golden file short
	got := render(t, r, TextOptions{Quiet: true})
	if !containsAll(got, "990000", "3600") {
		t.Errorf("the report does not count the missing and the ungrouped runs:\n%s", got)
	}
	golden.Printf(t, "%s", got)
}

// TestPatterns checks the pattern counts against a map-based model.
func TestPatterns(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var p patterns
		times := map[coverage.Pattern]int{}
		for range rapid.IntRange(0, 40).Draw(t, "runs") {
			few := rapid.SampledFrom([]coverage.Pattern{0, 1, 7, 63, 64, 1<<16 - 1})
			shown := rapid.SliceOfNDistinct(few, 0, 4, rapid.ID[coverage.Pattern]).Draw(t, "shown")
			p.add(shown)
			for _, pattern := range shown {
				times[pattern]++
			}
		}
		once := uint64(0)
		for _, n := range times {
			if n == 1 {
				once++
			}
		}
		if p.seen != uint64(len(times)) || p.once != once {
			t.Fatalf("%d patterns, %d of them once; want %d and %d", p.seen, p.once, len(times), once)
		}
	})
}

// TestSometimes checks that a sweep fails if no run reaches an expected coverage point, and that
// the report names the point. A single shard must not fail, since another shard may reach the
// point.
func TestSometimes(t *testing.T) {
	for _, test := range []struct {
		marks   string
		shard   campaign.Shard
		want    lab.Status
		lacking string
	}{
		{`["leader_elected", "split_vote"]`, campaign.Unsharded, lab.Unmet, "split_vote"},
		{`["leader_elected", "split_vote"]`, campaign.Shard{Number: 1, Count: 2}, lab.Pass, ""},
		{`["leader_elected", "committed"]`, campaign.Unsharded, lab.Pass, ""},
	} {
		p := planOf(t, "1-4", 0)
		p.Shard = test.shard
		p.Subjects = []Subject{subject(t, "calm", calm+"[expect]\nsometimes = "+test.marks+"\n")}
		r := New(p)
		sweepAll(t, r, 2)
		if got := r.Status(); got != test.want {
			t.Errorf("%s, shard %v: %s, want %s", test.marks, test.shard, got, test.want)
		}
		if got := strings.Join(firstScenario(r).Lacking, " "); got != test.lacking ||
			!strings.Contains(flatReport(t, r), got) {
			t.Errorf("%s, shard %v: no run shows %q, want %q", test.marks, test.shard, got, test.lacking)
		}
		golden.Printf(t, "# sometimes = %s\n%s", test.marks, render(t, r, TextOptions{Quiet: true}))
	}
}

// TestMarksAreCounted checks the number of runs and the total count reported for coverage points.
func TestMarksAreCounted(t *testing.T) {
	p := planOf(t, "1-9", 0)
	r := New(p)
	sweepAll(t, r, 2)
	var want coverage.Counts
	runs := uint64(0)
	for seed := range uint64(9) {
		result := new(lab.Lab).Run(p.Subjects[0].Scenario, seed+1, nil)
		for m := range want {
			want[m] += result.Marks[m]
		}
		if result.Marks[coverage.SplitVote] > 0 {
			runs++
		}
	}
	for _, m := range coverage.All() {
		if got := r.scenarios[0].marks[m.String()]; got.times != want[m] {
			t.Errorf("%v: %d times, want %d", m, got.times, want[m])
		}
	}
	if got := r.scenarios[0].marks["split_vote"].runs; got != runs {
		t.Errorf("split votes in %d runs, want %d", got, runs)
	}
}

// TestAnotherRunIsSaidLoudly checks that a sweep is reported as nondeterministic if rerunning a
// failed seed does not reproduce the failure.
func TestAnotherRunIsSaidLoudly(t *testing.T) {
	r := New(planOf(t, "1-60", 0))
	sweepAll(t, r, 2)
	if got := textOf(t, r); r.Status() != lab.Violated || strings.Contains(got, `"repeats":false`) {
		t.Fatalf("of one that repeats it says %s\n%s", r.Status(), got)
	}
	for _, change := range []func(*Line){
		func(l *Line) { l.Trace++ },
		func(l *Line) { l.Marks = nil },
		func(l *Line) { l.Violation = nil },
	} {
		g := r.scenarios[0].groups.sorted()[0]
		least := g.Shortest
		change(&g.Shortest)
		got := textOf(t, r)
		if r.Status() != lab.Nondeterministic ||
			!strings.Contains(got, "NONDETERMINISTIC: ") || !strings.Contains(got, `"repeats":false`) {
			t.Errorf("it says %s\n%s", r.Status(), got)
		}
		// The reruns agree with each other, so the report blames state leaked by a reused
		// simulator. A merged report does not, since its runs may come from another machine.
		for _, r.Merged = range []bool{false, true} {
			r.Rerun()
			if g.leaksState == r.Merged || !strings.Contains(flatReport(t, r), g.nondeterminismHint()) {
				t.Errorf("merged: %v: a reused world is blamed: %v\n%s", r.Merged, g.leaksState, flatReport(t, r))
			}
			if g.Shortest.Trace != least.Trace {
				golden.Printf(t, "merged: %v\n%s", r.Merged,
					section(func(s *textWriter) { s.group(&r.scenarios[0], g) }))
			}
		}
		r.Merged = false
		g.Shortest = least
	}
}

// TestRerunWithSameTrace checks that a report names what differs if the trace hash does not.
func TestRerunWithSameTrace(t *testing.T) {
	r := New(planOf(t, "1-60", 0))
	sweepAll(t, r, 2)
	g := r.scenarios[0].groups.sorted()[0]
	g.Shortest.Violation.Event++
	r.Rerun()
	if got := g.Shortest.differences(lineOf(g.Rerun)); !reflect.DeepEqual(got, []string{"violation"}) {
		t.Errorf("the differences are %q, want only violation", got)
	}
	golden.Printf(t, "%s", section(func(s *textWriter) { s.shortest(g) }))
}

// TestLines checks that lines survive an encoding round trip and that invalid lines are rejected.
func TestLines(t *testing.T) {
	for seed := range uint64(60) {
		result := new(lab.Lab).Run(parse(t, "mixed", mixed), seed, nil)
		want := lineOf(&result)
		got, err := parseLine(campaign.Line(want))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Fatalf("got\n%+v, want\n%+v: %v", got, want, err)
		}
	}
	for _, text := range []string{
		"{}", `{"scenario":"mixed","status":"violation"}`, `{"scenario":"mixed","status":"unmet"}`,
		`{"scenario":"mixed","status":"internal"}`, `{"scenario":"mixed","status":"pass","seed":7}`,
		`{"scenario":"mixed","status":"pass","seed":"-7"}`, `{"status":"pass","marks":{"paused":-1}}`,
		`{"status":"pass","trace_hash":"xyz"}`,
	} {
		if l, err := parseLine(campaign.AddChecksum([]byte(text))); err == nil {
			t.Errorf("%s is read as %+v", text, l)
		}
	}
}

// TestDoubt checks the reasons recorded for inconclusive runs.
func TestDoubt(t *testing.T) {
	checks := []lab.Verdict{{Check: check.Linearizability, Status: check.Undecided}, {Check: check.NoPanic}}
	for _, test := range []struct {
		result            lab.Result
		reason, undecided string
	}{
		{lab.Result{Ending: record.Exhausted}, "max_events", record.Exhausted.String()},
		{lab.Result{Ending: record.Flooded}, "max_pending", record.Flooded.String()},
		{lab.Result{Stuck: "a message"}, "stuck", "a message"},
		{lab.Result{Ending: record.Settled, Checks: checks}, "linearizability", "linearizability"},
	} {
		test.result.Status = lab.Undecided
		if l := lineOf(&test.result); l.Undecided != test.undecided || !slices.Equal(l.Reasons, []string{test.reason}) {
			t.Errorf("got %q and %q, want %s and %q", l.Reasons, l.Undecided, test.reason, test.undecided)
		}
	}
	for status := check.OK; status <= check.Off; status++ {
		if want := status == check.Violated || status == check.Excused; detectedViolation(status) != want {
			t.Errorf("%v convicts: %v", status, !want)
		}
	}
}

// TestTheNumbersOfMissingSeeds checks that missing seeds are listed by value, not by index.
func TestTheNumbersOfMissingSeeds(t *testing.T) {
	p := planOf(t, "101-110,201-210", 0)
	p.Shard = campaign.Shard{Number: 2, Count: 3}
	r := New(p)
	l := Line{Scenario: "mixed", Seed: 105, Status: lab.Pass}
	r.add(&l)
	got := r.formatGaps(r.missing(&r.scenarios[0]))
	if want := []string{"102", "108", "210"}; !slices.Equal(numbersIn(got), want) {
		t.Errorf("got %s, want the seeds %s", got, want)
	}
	golden.Printf(t, "%s", got)
}
