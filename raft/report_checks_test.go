package raft_test

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"raftkv/raft"
)

// failingRun runs this test binary in dir with the arguments of a go test command. It checks that
// the tests fail, and returns the lines of the output.
func failingRun(t *testing.T, dir, command string) []string {
	t.Helper()
	arguments, ok := strings.CutPrefix(command, "go test ./raft ")
	binary, err := os.Executable()
	if !ok || err != nil {
		t.Fatalf("cannot run %q: %v", command, err)
	}
	arguments = strings.NewReplacer("-run ", "-test.run ", " -v", " -test.v", "'", "", `"`, "").Replace(arguments)
	cmd := exec.CommandContext(t.Context(), binary, strings.Fields(arguments)...)
	cmd.Dir = dir
	cmd.Env = slices.DeleteFunc(cmd.Environ(), func(v string) bool { return strings.HasPrefix(v, "RAPID_") })
	cmd.Env = append(cmd.Env, childVariable+"=1")
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != 1 {
		t.Fatalf("%s: %v, want exit code 1:\n%s", command, err, out)
	}
	return strings.Split(strings.TrimSpace(string(out)), "\n")
}

// childVariable is the environment variable that is set in the process that failingRun starts.
const childVariable = "RAFTKV_REPORT_CHILD"

// entry returns the text after a label in the final report.
func entry(t *testing.T, lines []string, label string) string {
	t.Helper()
	for _, line := range slices.Backward(lines) {
		if text, ok := strings.CutPrefix(line, "  "+label+"  "); ok {
			return strings.TrimSpace(text)
		}
	}
	t.Fatalf("the report has no %s:\n%s", label, strings.Join(lines, "\n"))
	return ""
}

// checkReport checks that the output is short and ends with a command that reproduces the same
// violation in another directory. It returns the command.
func checkReport(t *testing.T, lines []string) string {
	t.Helper()
	command := entry(t, lines, "reproduce")
	const addedByGoTest = 2
	if len(lines)+addedByGoTest > 60 || !strings.HasSuffix(lines[len(lines)-1], command) {
		t.Fatalf("got %d lines, want at most 60 that end with the command:\n%s", len(lines), strings.Join(lines, "\n"))
	}
	same(t, "violation", entry(t, failingRun(t, t.TempDir(), command), "violation"), entry(t, lines, "violation"))
	return command
}

func TestReport_OfASchedule(t *testing.T) {
	dir := t.TempDir()
	lines := failingRun(t, dir, "go test ./raft -run ^TestProperties$ -bug=currentTerm -rapid.seed=1 -rapid.steps=5")
	command := checkReport(t, lines)
	violation := entry(t, lines, "violation")

	// The second run in the same directory fails on rapid's fail file, which has no seed.
	verbose := failingRun(t, dir, command+" -v")
	if len(verbose) <= 60 {
		t.Errorf("the full log has only %d lines", len(verbose))
	}
	same(t, "violation", entry(t, failingRun(t, dir, entry(t, verbose, "reproduce")), "violation"), violation)

	// The saved schedule fails in the same way.
	move := strings.Fields(strings.ReplaceAll(entry(t, lines, "keep"), "raft/", ""))
	from := filepath.Join(dir, move[1])
	to := filepath.Join(dir, move[2])
	if err := errors.Join(os.Mkdir(to, 0o777), os.Rename(from, filepath.Join(to, "kept.txt"))); err != nil {
		t.Fatal(err)
	}
	kept := failingRun(t, dir, "go test ./raft -run ^TestSavedSchedules$ -bug=currentTerm")
	same(t, "violation", entry(t, kept, "violation"), violation)
}

// Several properties panic in package raft, each after more values than fit in the report.
func TestReport_OfSeveralPanics(t *testing.T) {
	if os.Getenv(childVariable) != "" {
		for _, name := range []string{"a+b", "c"} {
			t.Run(name, func(t *testing.T) {
				checkProperty(t, func(t *rapid.T) {
					for range 100 {
						rapid.Just(0).Draw(t, "value")
					}
					raft.Servers(-1)
				})
			})
		}
		return
	}
	lines := failingRun(t, t.TempDir(), "go test ./raft -run ^"+t.Name()+"$ -rapid.shrinktime=0s")
	checkReport(t, lines)
	if violation := entry(t, lines, "violation"); !strings.Contains(violation, "membership.go:") {
		t.Errorf("the violation does not locate the panic: %s", violation)
	}
}

func TestPerform_LocatesAPanic(t *testing.T) {
	invalid := action{do: func(c *cluster, _ chance) error { return c.happen(1, raft.Input{}, "invalid input") }}
	err := newCluster(3, raft.Options{}).perform(invalid, nil)
	if p, ok := errors.AsType[*panicError](err); !ok || !strings.Contains(fmt.Sprint(p.where), "raft.go:") {
		t.Errorf("got %v, want a panic in raft.go", err)
	}
}

// A shrunk schedule violates the same invariant, needs each of its steps, and survives its file format.
func TestShrink_LeavesOnlyNecessarySteps(t *testing.T) {
	var c *cluster
	var err error
	for seed := uint64(0); err == nil && seed < mostSchedules; seed++ {
		random := rand.New(rand.NewPCG(seed, 0))
		pick := func(_ string, n int) int { return random.IntN(n) }
		c = recordedCluster(pick, figure2, losesLastEntry)
		err = c.run(200, random, pick)
	}
	if err == nil {
		t.Fatal("no schedule fails")
	}
	fails := func(s schedule) bool {
		_, got := s.replay(losesLastEntry, nil)
		return got != nil && invariantOf(got) == invariantOf(err)
	}
	shrunk, minimal := c.schedule.shrink(losesLastEntry, err)
	s, parseErr := parseSchedule(shrunk.String())
	if parseErr != nil || !minimal || !fails(s) {
		t.Fatalf("the shrunk schedule does not fail with %q (%v):\n%v", err, parseErr, s)
	}
	for i := 1; i < len(s); i++ {
		if fails(s.without(i, i+1)) {
			t.Errorf("step %d is unnecessary:\n%v", i, s)
		}
	}
}

func TestParseSchedule_RejectsInvalidFiles(t *testing.T) {
	for _, text := range []string{
		"", "cluster:", "elect:\nrush:", "cluster:\nunknown:", "cluster:\nelect: server", "cluster:\nelect: server=-1",
	} {
		if s, err := parseSchedule(text); err == nil {
			t.Errorf("parseSchedule(%q) = %v, want an error", text, s)
		}
	}
}

func TestAnyShrinkTimeEnablesTheShrinker(t *testing.T) {
	t.Setenv("RAPID_SHRINKTIME", "")
	for argument, want := range map[string]time.Duration{
		"--": 0, "-rapid.shrinktime=2s": 2 * time.Second, "-rapid.shrinktime=30s": 30 * time.Second,
	} {
		var flags flag.FlagSet
		limit := flags.Duration("rapid.shrinktime", 30*time.Second, "")
		if err := flags.Parse([]string{argument}); err != nil {
			t.Fatal(err)
		}
		for range 2 { // the first property must not affect the second
			before := *limit
			restore := disableShrinker(&flags)
			during := *limit
			restore()
			if during != want || *limit != before {
				t.Errorf("%s: the limit is %v, then %v; want %v, then %v", argument, during, *limit, want, before)
			}
		}
	}
}
