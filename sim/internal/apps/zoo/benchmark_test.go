package zoo

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"raftkv/scenarios"
	"raftkv/sim/internal/testutil/golden"
)

// TestAHuntThatWasCutOff checks that a search counts as incomplete if it ran out of time. An
// asterisk must mark only the estimates that more time would have improved.
func TestAHuntThatWasCutOff(t *testing.T) {
	p := Results{Detections: 20, Seeds: 100_000}
	f := p.put(Finding{Bug: "bug", Strategy: Own, Cut: true,
		Progress: Progress{Runs: 2000, Detected: [criterionCount]uint64{20}}})
	p.put(Finding{Bug: "bug", Strategy: chaos, Progress: Progress{Runs: 100_000}})
	if named, theorems := f.medianText(Named), f.medianText(Properties); named != "69 (48-100)" ||
		theorems != "> 513*" {
		t.Errorf("half of all hunts need %s seeds, %s without lemmas", named, theorems)
	}
	if got := p.Find("bug", chaos).medianText(Named); got != "> 25616" {
		t.Errorf("in chaos they need %s", got)
	}
	in := func(name, file string) Bug { return Bug{Name: name, Changes: []Change{{File: file}}} }
	c := Benchmark{Strategies: []string{Own, chaos}, Bugs: []Bug{in("bug", "raft/vote.go"), in("other", "kv/store.go")}}
	if count := c.Missing(&p); count != 3 {
		t.Errorf("%d hunts are missing, want that which was cut off, and both for the other bug", count)
	}
	c.Bugs = []Bug{in("third", "sim/guest/multipaxos/vote.go")}
	if count := c.Missing(&p); count != 1 {
		t.Errorf("%d hunts are missing for a bug in a guest, which chaos does not run", count)
	}
}

// TestStopCriteriaOfStrategies checks when each strategy stops. In the bug's own scenario, a search
// needs two kinds of failure: one of the checks listed in the bug's file, and a safety or liveness
// property. With other strategies, the failure of any check except no_panic counts.
func TestStopCriteriaOfStrategies(t *testing.T) {
	b := Bug{Judges: []string{"vote_once"}, Scenario: "hunts/calm.toml"}
	c := Benchmark{Root: newTree(t, validBug), Detections: 1, Seeds: 9}
	for strategy, others := range map[string]bool{
		Own: false, chaos: true, Stress: true, Storms: true, All: true, Others: true,
	} {
		h, err := c.searchFor(&b, strategy)
		if err != nil || !Named.counts(&h, "vote_once") || Named.counts(&h, "log_matching") != others ||
			Named.counts(&h, "no_panic") || h.NeedProperty == others || Named.counts(&h, expectation) != others {
			t.Errorf("%s: %+v, %v", strategy, h, err)
		}
	}
	if h, _ := c.searchFor(&Bug{Judges: []string{"no_panic"}}, Stress); !Named.counts(&h, "no_panic") {
		t.Error("stress ignores a panic that the bug's file names")
	}
	c.Detections = 20
	if h, _ := c.searchFor(&b, Stress); h.Detections != 1 || h.Time != blindTimeMax {
		t.Errorf("stress stops after %d detections or %v, want 1 or %v", h.Detections, h.Time, blindTimeMax)
	}
	c.Detections = 1
	harmless := Bug{Scenario: "hunts/calm.toml", Harmless: "it costs nothing"}
	if h, _ := c.searchFor(&harmless, Own); h.NeedProperty {
		t.Error("a hunt waits for theorems that cannot fall")
	}
	own, _ := c.searchFor(&b, Own)
	if left := own.remaining(&Progress{Runs: 5, Detected: [criterionCount]uint64{3, 0, 0}}); left != 4 {
		t.Errorf("%d seeds are left for theorems, want 4", left)
	}
	if left := own.remaining(&Progress{Runs: 5, Detected: [criterionCount]uint64{3, 1, 0}}); left != 0 {
		t.Errorf("%d seeds are left when all is known", left)
	}
}

// TestTheCodeOfAHunt checks that the source hash covers exactly the files that affect search
// results.
func TestTheCodeOfAHunt(t *testing.T) {
	root := newTree(t, validBug)
	os.RemoveAll(filepath.Join(root, "testdata/zoo/hunts/old.toml")) // a real tree has no such directory
	code := func() string {
		hash, err := sourceHash(root)
		if err != nil {
			t.Fatal(err)
		}
		return hash
	}
	imports := map[string]string{"raft/answer.go": "quorum", "quorum/quorum.go": "internal/median"}
	begin := code()
	for _, c := range []struct {
		file    string
		matters bool
	}{
		{"raft/answer_test.go", false},
		{"README.md", false},
		{"testdata/zoo/hunts/calm.toml", true},
		{"testdata/zoo/bug.toml", true},
		{"sim/internal/analysis/check/judge.go", true},
		{"raft/answer.go", true},
		{"quorum/quorum.go", true},
		{"quorum/quorum_test.go", false},
		{"internal/median/median.go", true},
		{"unused/unused.go", false},
	} {
		file := filepath.Join(root, c.file)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		text := `package changed; import _ "raftkv/` + cmp.Or(imports[c.file], "kv") + `"`
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		now := code()
		if (now != begin) != c.matters {
			t.Errorf("%s: the code counts as changed, %v", c.file, now != begin)
		}
		begin = now
	}
}

// TestStagesOfAHunt checks that a search with the strategy All runs each seed of each scenario
// once, in order, and gives most seeds to the stress scenarios.
func TestStagesOfAHunt(t *testing.T) {
	h := Search{Stages: blindStages()}
	first := map[string]uint64{}
	stress := len(scenarios.Storms())
	for runs := range uint64(2500*stress + 26*(len(scenarios.Sound())-stress)) {
		scenarios, rest := h.next(runs)
		if rest.First != first[scenarios[0]]+1 {
			t.Fatalf("run %d: %s has seed %d after seed %d", runs+1, scenarios[0], rest.First, first[scenarios[0]])
		}
		first[scenarios[0]]++
	}
	if first["squall"] < 2500 || first["bit-rot"] != 26 || first["canary"] != 0 {
		t.Errorf("the last seeds are %v", first)
	}
}

// TestTheSumOfAllHunts checks the total search time. A detected bug contributes the time to its
// first detection, and an undetected bug contributes the full time limit.
func TestTheSumOfAllHunts(t *testing.T) {
	p := Results{Criterion: "named"}
	if got := p.Sum(); got != "" {
		t.Errorf("without hunts: %s", got)
	}
	p.Findings = []Finding{
		{Bug: "one", Strategy: All,
			Progress: Progress{Runs: 9, Detected: [criterionCount]uint64{1}, CPUTime: 1500 * time.Millisecond}},
		{Bug: "one", Strategy: Own,
			Progress: Progress{Runs: 9, Detected: [criterionCount]uint64{1}, CPUTime: time.Hour}},
		{Bug: "two", Strategy: All,
			Progress: Progress{Runs: 9, Detected: [criterionCount]uint64{1}, CPUTime: 2 * time.Second}},
		{Bug: "three", Strategy: All, Progress: Progress{Runs: 9, CPUTime: time.Second}},
	}
	sum := p.Sum()
	for _, want := range []string{"3.5s", "2", "1", "1m0s", "1m3.5s"} {
		if !slices.Contains(regexp.MustCompile(`\d([\w.]*\w)?`).FindAllString(sum, -1), want) {
			t.Errorf("want %s in %s", want, sum)
		}
	}
	golden.Printf(t, "%s", sum)
}
