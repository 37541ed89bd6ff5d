package command

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"raftkv/sim/internal/apps/zoo"
)

// zooWith runs sim zoo with the arguments.
func zooWith(args ...string) (code int, stdout, stderr string) {
	var out, err bytes.Buffer
	code = sim(&shell{stdout: &out, stderr: &err}, append([]string{"zoo"}, args...))
	return code, out.String(), err.String()
}

// A bug is listed, hunted by each strategy, and shown where it is caught.
func TestZooCommand(t *testing.T) {
	if _, err := exec.LookPath("go"); err != nil {
		t.Skip("the go tool is not there, with which bugs are built")
	}
	const bug = "promise-of-an-earlier-sync" // of all packages that have bugs, this one's is built soonest
	if code, stdout, stderr := zooWith("list"); code != exitPass || !strings.Contains(stdout, bug+"  ") {
		t.Errorf("list: %d, %s%s", code, stdout, stderr)
	}
	hunt := []string{"hunt", bug, "-json", "-runs", "2", "-seeds", "50", "-resume", t.TempDir() + "/power.json"}
	code, found, stderr := zooWith(hunt...)
	if code != exitPass || strings.Count(found, `"bug":"`+bug+`"`) != 4 {
		t.Errorf("hunt: %d, %s%s", code, found, stderr)
	}
	code, stdout, stderr := zooWith("run", bug)
	for _, want := range []string{
		bug + ": the end of a sync", "\nPASS: " + bug + ", seed 1", "durability (lemma)",
	} {
		if code != exitPass || !strings.Contains(stdout, want) {
			t.Errorf("run: %d, want %q in\n%s%s", code, want, stdout, stderr)
		}
	}
	code, stdout, stderr = zooWith("run", bug, "-seed", "1")
	if code != exitPass || !strings.Contains(stdout, "\nVIOLATION: default, seed 1") {
		t.Errorf("run -seed: %d, %s%s", code, stdout, stderr)
	}
	// Nothing is left in the source tree. So the hunt goes on, and finds all done: else the time would differ.
	if _, again, _ := zooWith(hunt...); again != found {
		t.Errorf("what was found is hunted again: %s, first %s", again, found)
	}
}

// Whoever asks whether a bug is caught sees it in the exit code.
func TestABugThatIsNotCaught(t *testing.T) {
	for want, err := range map[int]error{
		exitPass:      nil,
		exitViolation: fmt.Errorf("vote-cleared: %w with seed 7", zoo.ErrNotCaught),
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

// Each mistake in the arguments has its sentence.
func TestZooArguments(t *testing.T) {
	for _, c := range []struct{ arguments, want string }{
		{"feed", "sim: zoo takes only flags, for example sim zoo list"},
		{"run", "zoo run takes BUG"},
		{"run vote-clear", `there is no bug vote-clear, did you mean "vote-cleared"?`},
		{"run vote-cleared -seed x", "-seed x, want a number"},
		{"shrink", "for more want -out DIR"},
		{"hunt -runs 0", "want more than 0"},
		{"hunt -resume " + t.TempDir(), "-resume: read "},
		{"hunt -resume " + t.TempDir() + "/no/file", "-resume: not written: create "},
		{"hunt -judges lemma", `-judges "lemma", want named, theorem or clients`},
		{"hunt -strategy luck", `-strategy "luck", want own, storms, all, others, a built-in`},
	} {
		code, _, stderr := zooWith(strings.Fields(c.arguments)...)
		if code != exitInvalid || !strings.Contains(stderr, c.want) {
			t.Errorf("zoo %s: %d, %q, want %q", c.arguments, code, stderr, c.want)
		}
	}
}
