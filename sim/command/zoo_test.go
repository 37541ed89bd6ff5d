package command

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/apps/zoo"
	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/scenario"
)

// zooWith runs sim zoo with the arguments.
func zooWith(args ...string) (code int, stdout, stderr string) {
	var out, err bytes.Buffer
	code = sim(&shell{stdout: &out, stderr: &err}, append([]string{"zoo"}, args...))
	return code, out.String(), err.String()
}

// shareZooBuild makes sim zoo compile with the settings of TestInstalledBinary in package sim, so that the two share
// the build cache. That test compiles only with RAFTKV_DEEP.
func shareZooBuild(t *testing.T) {
	if deeptest.Deep {
		t.Setenv("GOFLAGS", gobuild.Flags)
		t.Setenv("CGO_ENABLED", "0")
	}
}

// checkZooRun checks that sim zoo run describes a bug, and shows that the check detects it.
func checkZooRun(t *testing.T, bug, check string) {
	t.Helper()
	code, stdout, stderr := zooWith("run", bug)
	bugs, _, err := bugsNamed([]string{bug})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{bugs[0].About, "\nPASS: " + bug, check} {
		if code != exitPass || !strings.Contains(stdout, want) {
			t.Errorf("run: %d, want %q in\n%s%s", code, want, stdout, stderr)
		}
	}
}

// TestZooCommand checks that sim zoo lists a bug, searches for it with each strategy, and shows a
// run that detects it.
func TestZooCommand(t *testing.T) {
	deeptest.OnlyFull(t, "it builds sim with bugs")
	if _, err := exec.LookPath("go"); err != nil {
		t.Skip("the go tool is not there, with which bugs are built")
	}
	shareZooBuild(t)
	const bug = "promise-of-an-earlier-sync"
	if code, stdout, stderr := zooWith("list"); code != exitPass || !strings.Contains(stdout, bug+"  ") {
		t.Errorf("list: %d, %s%s", code, stdout, stderr)
	}
	checkZooRun(t, "late-append-truncates", "append_agrees")
	checkZooRun(t, "late-candidate-waits", "liveness") // its case needs the seed in its file
	if !deeptest.Deep {
		return // a bug outside raft and kv recompiles most of the simulator
	}
	checkZooRun(t, bug, "durability")
	code, stdout, stderr := zooWith("run", bug, "-seed", "1")
	if code != exitPass || !strings.Contains(stdout, "\nVIOLATION: default") {
		t.Errorf("run -seed: %d, %s%s", code, stdout, stderr)
	}
	hunt := []string{"hunt", bug, "-json", "-runs", "2", "-seeds", "50", "-resume", t.TempDir() + "/power.json"}
	code, found, stderr := zooWith(hunt...)
	if code != exitPass || strings.Count(found, `"bug":"`+bug+`"`) != 4 {
		t.Errorf("hunt: %d, %s%s", code, found, stderr)
	}
	// The second search must reuse the results in the -resume file. If it searched again, the
	// reported times would differ.
	if _, again, _ := zooWith(hunt...); again != found {
		t.Errorf("what was found is hunted again: %s, first %s", again, found)
	}
}

// TestZooRun_ShowsEveryBug checks that sim zoo run shows each bug with a run that detects it.
func TestZooRun_ShowsEveryBug(t *testing.T) {
	deeptest.Only(t, "it builds sim for each bug")
	shareZooBuild(t)
	bugs, _, err := bugsNamed(nil)
	if err != nil || len(bugs) == 0 {
		t.Fatalf("got %d bugs and the error %v", len(bugs), err)
	}
	for _, b := range bugs {
		t.Run(b.Name, func(t *testing.T) {
			if b.Expects() {
				code, stdout, stderr := zooWith("run", b.Name)
				if code != exitPass || !strings.Contains(stdout, "\nUNMET") {
					t.Errorf("exit code %d, want a run that misses an expectation:\n%s%s", code, stdout, stderr)
				}
				return
			}
			s, err := scenario.Parse("", []byte(b.Case))
			if err != nil {
				t.Fatal(err)
			}
			checkZooRun(t, b.Name, s.Expect.Check) // the case passes only if it violates that check
		})
	}
}

// TestABugThatIsNotCaught checks that the exit code distinguishes an undetected bug from other
// errors.
func TestABugThatIsNotCaught(t *testing.T) {
	for want, err := range map[int]error{
		exitPass:      nil,
		exitViolation: fmt.Errorf("vote-cleared: %w with seed 7", zoo.ErrNotDetected),
		exitUndecided: context.Canceled,
		exitOutput:    fmt.Errorf("%w: no space left", zoo.ErrNotWritten),
		exitInvalid:   errors.New("it does not build"),
	} {
		var stderr bytes.Buffer
		if code := concludeBuild(&shell{stderr: &stderr}, err); code != want || (stderr.Len() == 0) != (err == nil) {
			t.Errorf("%v: exit code %d, want %d; it says %q", err, code, want, &stderr)
		}
	}
}

// TestZooArguments checks that invalid arguments produce a usage error that quotes them.
func TestZooArguments(t *testing.T) {
	t.Chdir("../..")
	for _, c := range []struct{ arguments, mentions string }{
		{"feed", ""},
		{"run", "BUG"},
		{"run vote-clear", "vote-cleared"},
		{"run vote-cleared -seed x", "-seed x"},
		{"shrink", "-out"},
		{"hunt -runs 0", "-runs"},
		{"hunt -resume raft", "raft"},
		{"hunt -resume no/such/file", "no/such/file"},
		{"hunt -judges lemma", `"lemma"`},
		{"hunt -strategy luck", `"luck"`},
	} {
		code, _, stderr := zooWith(strings.Fields(c.arguments)...)
		if code != exitInvalid || !strings.Contains(stderr, c.mentions) {
			t.Errorf("zoo %s: %d, %q, want %q", c.arguments, code, stderr, c.mentions)
		}
		golden.Printf(t, "zoo %s\n\t%s", c.arguments, stderr)
	}
}

// TestSpecimenSize checks the reported size of a bug's minimal scenario. As in sim shrink, lines
// added after the scenario is measured do not count. A key that is explicitly set to its default
// does count.
func TestSpecimenSize(t *testing.T) {
	const plain = "num_nodes = 2\nnum_clients = 0\n"
	size := func(file string) string { return specimenSize(zoo.Specimen{Bug: "bug", Text: file}) }
	numbers := func(file string) []string { return regexp.MustCompile(`\d+`).FindAllString(size(file), -1) }
	const known = "# A comment.\nseed = 7\n" + plain + "\n[expect]\nresult = \"fail\"\ncheck = \"vote_once\"\n"
	const relies = plain + "\n[raft]\nheartbeat = \"50ms\"\n"
	if !slices.Equal(numbers(known), numbers(plain)) || size(known) == size(plain) ||
		!slices.Contains(numbers(relies), "5") {
		t.Errorf("the sizes are\n%s\n%s\n%s", size(plain), size(known), size(relies))
	}
	golden.Printf(t, "%s\n%s\n%s", size(plain), size(known), size(relies))
}
