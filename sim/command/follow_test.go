package command

import (
	"bytes"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftkv/sim/internal/testutil/deeptest"
)

// A followResult records the output of a run with -follow, split into parts at each wait, and the
// duration of each wait.
type followResult struct {
	code   int
	parts  []string
	waits  []time.Duration // waits[i] precedes parts[i]
	text   string
	stderr string
}

// Write records output. It starts a new part only if there was a wait since the last write.
func (f *followResult) Write(data []byte) (int, error) {
	if len(f.parts) < len(f.waits) || len(f.parts) == 0 {
		f.parts = append(f.parts, "")
	}
	f.parts[len(f.parts)-1] += string(data)
	f.text += string(data)
	return len(data), nil
}

func follow(sh shell, args string) *followResult {
	var f followResult
	var stderr bytes.Buffer
	f.waits = append(f.waits, 0)
	sh.stdout = &f
	sh.stderr = &stderr
	if sh.sleeper == nil {
		sh.sleeper = func(d time.Duration, _ <-chan struct{}) { f.waits = append(f.waits, d) }
	}
	f.code = sim(&sh, strings.Fields(args))
	f.stderr = stderr.String()
	return &f
}

// TestFollowedStoryIsTheStory checks that -follow does not change the output or the exit code.
func TestFollowedStoryIsTheStory(t *testing.T) {
	for _, run := range []string{
		"-scenario default -seed 42", "-scenario leader-crash -seed 3", "-scenario chaos -seed 7",
		"-scenario large-cluster -seed 1", "-scenario compaction -seed 2", "-scenario default -seed 1 -v",
		"-scenario flaky-network -seed 5 -verify", "replay canary -seed 1 -full", "replay lease-drift -seed 1",
		"replay default -seed 1 -event 90",
	} {
		plain := follow(shell{}, run)
		slowly := follow(shell{}, run+" -follow")
		if slowly.text != plain.text || slowly.code != plain.code {
			t.Errorf("sim %s is told otherwise with -follow", run)
		}
		if len(plain.waits) > 1 || len(slowly.waits) < 20 {
			t.Errorf("sim %s waits %d times, and %d times with -follow", run, len(plain.waits)-1, len(slowly.waits)-1)
		}
	}
}

// oneActor matches a line whose third column names a single server or client. In a summary line,
// that column is "all" or blank.
var oneActor = regexp.MustCompile(`^ +\S+  \S+  [nc]\d+ `)

var lineTimestamp = regexp.MustCompile(`(?m)^ +([0-9.]+s)  .*$`)

// TestFollowPauses checks, at several speeds, that each line appears at its timestamp. A line that
// summarizes the actions of several servers may appear later, after the last of them.
func TestFollowPauses(t *testing.T) {
	for flag, each := range map[string]time.Duration{
		"-follow": 100, "-follow 0.05": 20, "-follow=1": 1, "-follow 10": 0,
	} {
		f := follow(shell{}, "-scenario default -seed 42 "+flag)
		var waited time.Duration
		for i, part := range f.parts {
			waited += f.waits[i]
			for _, line := range lineTimestamp.FindAllStringSubmatch(part, -1) {
				at, err := time.ParseDuration(line[1])
				if err != nil {
					t.Fatal(err)
				}
				want := at * each
				if each == 0 {
					want = at / 10
				}
				isSummary := !oneActor.MatchString(line[0])
				if late := waited - want; late < -time.Millisecond || (late > time.Millisecond && !isSummary) {
					t.Fatalf("%s: the line of %v appears after %v, want %v", flag, at, waited, want)
				}
			}
		}
		if waited < time.Duration(each)*100*time.Millisecond {
			t.Errorf("%s: it takes %v", flag, waited)
		}
	}
}

// paintedLine matches the output of [shell.paint] and captures its text.
var paintedLine = regexp.MustCompile("\r\x1b\\[K\x1b\\[\\?7l([^\x1b\n]*)\x1b\\[\\?7h")

// TestFollowCutsIdleStretches checks that long waits are shortened and that a terminal shows a note
// about them.
func TestFollowCutsIdleStretches(t *testing.T) {
	f := follow(shell{canPaint: true}, "-scenario leader-crash -seed 3 -follow")
	longest := time.Duration(0)
	for _, d := range f.waits {
		longest = max(longest, d)
	}
	if longest != maxIdleWait {
		t.Errorf("the longest wait is %v, want %v", longest, maxIdleWait)
	}
	// Each note is painted and then erased.
	painted := paintedLine.FindAllStringSubmatch(f.stderr, -1)
	if len(painted) == 0 || len(painted)%2 != 0 || painted[0][1] == "" || painted[1][1] != "" {
		t.Fatalf("stderr says %q", f.stderr)
	}
	goldenOutput(t, "-scenario leader-crash -seed 3 -follow", painted[0][1])
}

// TestFollowIsInterrupted checks that a signal stops the timeline immediately and determines the
// exit code.
func TestFollowIsInterrupted(t *testing.T) {
	deeptest.OnlyUnix(t, "signals")
	self, err := os.FindProcess(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	sleeps := 0
	sh := shell{sleeper: func(_ time.Duration, end <-chan struct{}) {
		if sleeps++; sleeps == 10 {
			if err := self.Signal(os.Interrupt); err != nil {
				t.Skip(err)
			}
			<-end // wait until the signal is delivered
		}
	}}
	f := follow(sh, "-scenario default -seed 42 -follow")
	if f.code != exitSignal+int(syscall.SIGINT) || sleeps != 10 || strings.Contains(f.text, "PASS") {
		t.Errorf("exit code %d after %d waits, and\n%s", f.code, sleeps, f.text)
	}
	whole := follow(shell{}, "-scenario default -seed 42")
	if !strings.HasPrefix(whole.text, strings.TrimRight(f.text, "\n")) {
		t.Errorf("it is not the beginning of the story:\n%s", f.text)
	}
}

func TestFollowRefusesWhatTellsNothing(t *testing.T) {
	for _, test := range []struct{ args, values string }{
		{"-follow -q", "-follow -q"},
		{"-follow -json", "-follow -json"},
		{"-follow=0", "-follow=0 1e-09 1e+06"},
		{"-follow -1", "-follow -1 1e-09"},
		{"-follow=fast", "-follow=fast 1e-09"},
		{"replay default -follow 2 -step", "-follow -step"},
	} {
		f := follow(shell{}, test.args)
		if f.code != exitInvalid || !mentions(f.stderr, strings.Fields(test.values)...) {
			t.Errorf("sim %s exits with %d and says %s", test.args, f.code, f.stderr)
		}
		goldenOutput(t, test.args, f.stderr)
	}
}
