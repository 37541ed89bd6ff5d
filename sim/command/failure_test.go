package command

import (
	"bytes"
	"errors"
	"strings"
	"syscall"
	"testing"

	"raftkv/sim/internal/lab"
)

// A panicOnceWriter panics on its first write, to imitate a bug in the simulator.
type panicOnceWriter struct {
	bytes.Buffer
	broke bool
}

func (w *panicOnceWriter) Write(p []byte) (int, error) {
	if !w.broke {
		w.broke = true
		panic("oops")
	}
	return w.Buffer.Write(p)
}

// TestABugInTheSimulatorSaysSo checks that a panic produces exit code 70, the details for a bug
// report on stderr, and the requested JSON output.
func TestABugInTheSimulatorSaysSo(t *testing.T) {
	var stdout panicOnceWriter
	var stderr bytes.Buffer
	code := sim(&shell{stdout: &stdout, stderr: &stderr}, []string{"-json", "-set", "name=a b", "-seed", "1"})
	if code != exitInternal {
		t.Errorf("exit code %d, want %d", code, exitInternal)
	}
	const args = "-json -set 'name=a b' -seed 1"
	message, _, hasStack := strings.Cut(stderr.String(), "\ngoroutine ")
	if !hasStack || !mentions(message, "oops", revision(), "sim "+args) {
		t.Errorf("stderr says %s", &stderr)
	}
	goldenOutput(t, args, strings.Replace(message, revision(), "REVISION", 1))
	if !strings.Contains(stdout.String(), `"status":"internal","error":"oops"`) {
		t.Errorf("stdout says %s", stdout.String())
	}
}

// A fullDisk is a writer that always fails for lack of space.
type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, errors.New("no space left") }

func TestOutputThatCannotBeWrittenIsAnError(t *testing.T) {
	var stderr bytes.Buffer
	if code := sim(&shell{stdout: fullDisk{}, stderr: &stderr}, []string{"-seed", "1"}); code != exitOutput {
		t.Errorf("exit code %d, want %d", code, exitOutput)
	}
	if !strings.Contains(stderr.String(), "no space left") {
		t.Errorf("stderr says %s", &stderr)
	}
}

// A brokenPipe is a writer that always fails with EPIPE.
type brokenPipe struct{}

func (brokenPipe) Write([]byte) (int, error) { return 0, syscall.EPIPE }

// TestWhoReadsNoFurtherHearsNothing checks that commands succeed silently when stdout is closed
// early, as in "sim | head".
func TestWhoReadsNoFurtherHearsNothing(t *testing.T) {
	for _, args := range []string{
		"-seed 1", "-seed 1 -v", "-seed 1 -json", "-seed 1 -jsonl-trace -", "help", "help scenario",
		"explain default", "list", "version", "export jsonl default@1", "replay default -seed 1",
		"replay default -seed 1 -event 9",
	} {
		var stderr bytes.Buffer
		sh := &shell{stdout: brokenPipe{}, stderr: &stderr}
		if code := sim(sh, strings.Fields(args)); code != exitPass {
			t.Errorf("sim %s: exit code %d", args, code)
		}
		if text := stderr.String(); text != "" {
			t.Errorf("sim %s says %s", args, text)
		}
	}
}

func TestExitCodes(t *testing.T) {
	for status, want := range map[lab.Status]int{
		lab.Pass: 0, lab.Violated: 1, lab.Unmet: 1, lab.Invalid: 2, lab.Undecided: 3,
		lab.Nondeterministic: 4, lab.Internal: 70,
	} {
		if got := exitCode(status); got != want {
			t.Errorf("%s exits with %d, want %d", status, got, want)
		}
	}
}
