package zoo

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/scenario"
)

const root = "../../../.."

var (
	everything = flag.Bool("all", false, "hunt every bug, and not one for each judge")
)

// teachers returns the bugs from which each judge shows that it sees: for each the one that is caught in the
// least time of those that name it first.
func teachers(bugs []Bug, power *Power) []Bug {
	cost := func(b Bug) time.Duration {
		known := power.begun(b.Name, Own)
		return known.CPUTime / time.Duration(max(1, known.Caught[Named]))
	}
	some := map[string]Bug{}
	for _, b := range bugs {
		if b.Expects() {
			continue
		}
		if other, known := some[b.Judges[0]]; !known || cost(b) < cost(other) {
			some[b.Judges[0]] = b
		}
	}
	return slices.Collect(maps.Values(some))
}

// powerFile has what the last full hunt has shown.
const powerFile = root + "/" + Folder + "/power.json"

// known returns the bugs, and what the last full hunt has shown of them.
func known(t *testing.T) ([]Bug, Power) {
	t.Helper()
	bugs, err := Read(root)
	if err != nil {
		t.Fatal(err)
	}
	power, err := ReadPower(powerFile)
	if err != nil {
		t.Fatal(err)
	}
	return bugs, power
}

// Each bug is found by a judge that its file names, and hardly later than the last full hunt had it: see latest.
// The correct code is convicted by none in the same runs: the judges see what they are there for, and nothing else.
func TestZoo(t *testing.T) {
	bugs, power := known(t)
	if !*everything {
		bugs = teachers(bugs, &power)
	}
	runs := make([]uint64, len(bugs))
	t.Run("bugs", func(t *testing.T) {
		for i := range bugs {
			t.Run(bugs[i].Name, func(t *testing.T) {
				t.Parallel()
				runs[i] = catch(t, &bugs[i], power.Find(bugs[i].Name, Own), len(bugs))
			})
		}
	})
	seeds := map[string]uint64{}
	for i, b := range bugs {
		seeds[b.Scenario] = max(seeds[b.Scenario], runs[i])
	}
	acquit(t, seeds)
}

// catch hunts one of so many bugs, and returns how many seeds that took.
func catch(t *testing.T, b *Bug, known *Finding, bugs int) uint64 {
	if known == nil || known.Caught[Named] == 0 {
		t.Fatalf("%s has no hunt that caught it: go run ./sim zoo hunt -resume FILE writes one", powerFile)
	}
	p := built(t, b)
	h := b.hunt(enough, latest(&known.Trail, bugs))
	trail := p.follow(t, &h, enough)
	if trail.Caught[Named] < enough {
		t.Errorf("%d catches in %d seeds, though there were %d in %d; not caught: %v", trail.Caught[Named],
			trail.Runs, known.Caught[Named], known.Runs, trail.Odd)
	}
	return trail.Runs
}

// follow makes a hunt. One process runs its first seeds, and many hunts need no more.
func (p Program) follow(t *testing.T, h *Hunt, first uint64) (trail Trail) {
	t.Helper()
	begin, err := p.runPart(t.Context(), h.Stages[0].Scenarios, h.Stages[0].First, first)
	if err == nil {
		trail.add(h, &begin)
		err = p.Follow(t.Context(), h, &trail)
	}
	if err != nil {
		t.Fatal(err)
	}
	return trail
}

// A bug that violates only a rule of the protocol is harmless, and its file says why. For all others but a few, the
// last full hunt or a case shows a violated theorem.
func TestWhatRulesAreFor(t *testing.T) {
	notYet := []string{
		"asked-without-leave", "called-learner-stands-damaged", "damaged-obeys-its-leader",
		"disk-behind-a-rewritten-log", "entries-behind-the-disk", "joint-commits-by-union", "leader-would-vote",
		"leaver-counts-itself", "newer-configuration-forgotten", "pre-vote-for-the-asking",
		"replaced-log-still-durable", "snapshot-is-no-news", "vote-and-term-apart", "whole-again-unnoticed",
		"restored-entry-counts-as-durable", "snapshot-before-term", "stale-log-behind-snapshot",
	}
	bugs, power := known(t)
	for _, b := range bugs {
		_, missing := os.Stat(FileOf(filepath.Join(root, Folder, theorems), b.Name))
		falls := missing == nil
		for _, strategy := range []string{Own, chaos, Storms} {
			falls = falls || power.begun(b.Name, strategy).Caught[Theorems] > 0
		}
		if harmless := b.Harmless != ""; harmless && falls || !harmless && !falls && !slices.Contains(notYet, b.Name) {
			t.Errorf("%s: harmless is %q, and that a theorem falls is %v", b.file(), b.Harmless, falls)
		}
	}
}

// byHand is the folder in [Folder] with cases that people have made, for some bugs.
const byHand = "by-hand"

// Half of the cases have no more than four faults and three requests. The shrinker ends within one and a half times of
// what people make of the same bugs.
func TestCasesAreSmall(t *testing.T) {
	bugs, err := Read(root)
	if err != nil {
		t.Fatal(err)
	}
	var faults, requests []int
	compared := 0
	for i := range bugs {
		if bugs[i].Expects() {
			continue // its scenario is small enough
		}
		s, err := scenario.Parse(bugs[i].Name, []byte(bugs[i].Case))
		if err != nil {
			t.Fatal(err)
		}
		faults, requests = append(faults, len(s.Cluster.Faults)), append(requests, s.Cluster.Requests())
		text, err := os.ReadFile(FileOf(filepath.Join(root, Folder, byHand), bugs[i].Name))
		if err != nil {
			continue
		}
		compared++
		if own, shrunk := linesOf(string(text)), linesOf(bugs[i].Case); 2*shrunk > 3*own {
			t.Errorf("%s has %d lines by hand, and %d shrunk", bugs[i].Name, own, shrunk)
		}
	}
	slices.Sort(faults)
	slices.Sort(requests)
	if half := len(faults) / 2; half == 0 || faults[half] > 4 || requests[half] > 3 || compared < 4 {
		t.Errorf("%d cases, %d by hand; half have more than 4 faults or 3 requests: %v, %v", len(faults), compared,
			faults, requests)
	}
}

// linesOf counts the lines of a scenario, without comments, blank lines and expectations.
func linesOf(text string) (count int) {
	text, _, _ = strings.Cut(text, "\n[expect]\n")
	for line := range strings.Lines(text) {
		if strings.TrimSpace(line) != "" && line[0] != '#' {
			count++
		}
	}
	return count
}

// acquit runs the correct code in scenarios, each with so many seeds.
func acquit(t *testing.T, seeds map[string]uint64) {
	c, err := allBugs()
	if err != nil {
		t.Fatal(err)
	}
	p := c.program // its folder has no number, so that it has none of the bugs
	for scenario, last := range seeds {
		h := Hunt{Stages: []Stage{{Scenarios: []string{scenario}, First: 1}}, Catches: 1, Seeds: last}
		trail := p.follow(t, &h, last)
		if trail.First != 0 || len(trail.Odd) > 0 || trail.Runs != last {
			t.Errorf("%s: the correct code is convicted: %+v", scenario, trail)
		}
	}
}

// The page of this folder has the tables of what the last full hunt has shown.
func TestTheTables(t *testing.T) {
	bugs, power := known(t)
	file := filepath.Join(root, Folder, "README.md")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	tables := []string{table(root, bugs, &power), harmlessTable(bugs, &power)}
	if found := len(bugTable.FindAll(text, -1)); found != len(tables) {
		t.Fatalf("%s has %d tables of bugs, want %d", file, found, len(tables))
	}
	golden.File(t, file, bugTable.ReplaceAllStringFunc(string(text), func(string) (next string) {
		next, tables = tables[0], tables[1:]
		return next
	}))
}

// bugTable matches a Markdown table whose rows start with a link to a bug, whatever its headings.
var bugTable = regexp.MustCompile(`(?m)^\|.*\n\|[-|]+\n(\| \[[\w-]+\]\([\w-]+\.toml\).*\n)+`)

// A bug that does not compile is named. TestCases builds all of them too, but most in one program. Here only the
// packages of each are looked at.
func TestEveryBugCompiles(t *testing.T) {
	needGo(t)
	deeptest.Only(t, "TestCases builds all bugs")
	bugs, err := Read(root)
	if err != nil {
		t.Fatal(err)
	}
	files := token.NewFileSet()
	checker := types.Config{Importer: importer.ForCompiler(files, "source", nil)}
	for i := range bugs {
		changed, err := bugs[i].apply(root)
		if err != nil {
			t.Fatal(err)
		}
		for folder := range foldersOf(changed) {
			if _, err := checker.Check("raftkv/"+folder, files, parsed(t, files, folder, changed), nil); err != nil {
				t.Errorf("%s: %v", bugs[i].file(), err)
			}
		}
	}
}

func foldersOf(files map[string]string) map[string]bool {
	folders := map[string]bool{}
	for file := range files {
		folders[path.Dir(file)] = true
	}
	return folders
}

// parsed returns the files of a package, some of them changed.
func parsed(t *testing.T, files *token.FileSet, folder string, changed map[string]string) (trees []*ast.File) {
	t.Helper()
	described, err := build.ImportDir(filepath.Join(root, filepath.FromSlash(folder)), 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range described.GoFiles {
		var source any
		if text, isChanged := changed[path.Join(folder, name)]; isChanged {
			source = text
		}
		tree, err := parser.ParseFile(files, filepath.Join(described.Dir, name), source, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		trees = append(trees, tree)
	}
	return trees
}

// A bug that does not build is a mistake in its file, and no catch.
func TestABugMustBuild(t *testing.T) {
	needGo(t)
	b := Bug{Name: "typo", Changes: []Change{
		{"kv/digest.go", "package kv\n", "package kv\n\nvar digest undeclared\n"},
	}}
	_, err := Build(t.Context(), root, &b, t.TempDir())
	if err == nil {
		t.Fatal("a bug that does not build was built")
	}
	for _, want := range []string{"testdata/zoo/typo.toml", "undeclared"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %q, want %q in it", err, want)
		}
	}
}

// A program has the bug that it is built with, and the source is as it was.
func TestABugLeavesTheSourceAlone(t *testing.T) {
	needGo(t)
	root := plant(t, sound)
	const right = "package raft\n\nconst Answer = 42\n"
	for name, text := range map[string]string{
		"go.mod":         "module raftkv\n\ngo 1.26\n",
		"raft/answer.go": right,
		"sim/main.go":    "package main\n\nimport \"raftkv/raft\"\n\nfunc main() { print(raft.Answer) }\n",
	} {
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	b := Bug{Name: "bug", Changes: []Change{{"raft/answer.go", "42", "41"}}}
	p, err := Build(t.Context(), root, &b, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if output, err := p.command(t.Context()).CombinedOutput(); err != nil || string(output) != "41" {
		t.Errorf("the program with the bug says %s, %v", output, err)
	}
	if text, err := os.ReadFile(filepath.Join(root, "raft/answer.go")); err != nil || string(text) != right {
		t.Errorf("building a bug changed the source to\n%s%v", text, err)
	}
}

// strays are bugs that only these tests need.
var (
	neverLeads = Bug{Name: "never-leads", Changes: []Change{
		{"raft/election.go", "\t\tn.becomeLeader(out)\n", ""},
	}}
	blind = Bug{Name: "blind", Changes: []Change{
		{"sim/internal/analysis/check/violation.go", "if p.off.Has(check) || p.violated.Has(check) {", "if true {"},
	}}
)

// combinedFolder is the folder of allBugs, if that was built.
var combinedFolder string

// allBugs is the program with all bugs that can be combined, built once for all tests.
var allBugs = sync.OnceValues(func() (c combined, err error) {
	if err = watch(); err != nil {
		return c, err
	}
	bugs, err := Read(root)
	if err != nil {
		return c, err
	}
	if combinedFolder, err = os.MkdirTemp("", "zoo-"); err != nil {
		return c, err
	}
	bugs = append(bugs, neverLeads, blind, deposedAcceptsCommands, deposedSendsHeartbeats)
	c, err = buildCombined(context.Background(), root, bugs, combinedFolder)
	if err != nil {
		err = fmt.Errorf("%w\nRAFTKV_DEEP=1 go test ./sim/internal/apps/zoo -run EveryBugCompiles says which bug it is",
			err)
	}
	return c, err
})

// watch opens every folder of the source tree. The go tool repeats the result of a test while no file
// changes that the test has opened, and it does not see those that go into the builds here.
func watch() error {
	return filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && path != root && strings.HasPrefix(d.Name(), ".") {
			return filepath.SkipDir
		}
		return err
	})
}

// built returns a program with the bug: that with all, or one of its own.
func built(t *testing.T, b *Bug) Program {
	t.Helper()
	needGo(t)
	c, err := allBugs()
	if err != nil {
		t.Fatal(err)
	}
	p, err := c.build(t.Context(), root, b, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func needGo(t *testing.T) {
	t.Helper()
	if _, err := exec.LookPath("go"); errors.Is(err, exec.ErrNotFound) {
		t.Skip("the go tool is not there, with which bugs are built")
	} else if err != nil {
		t.Fatal(err)
	}
}
