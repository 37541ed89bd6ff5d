package command

import (
	"bytes"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/apps/results"
	"raftkv/sim/internal/system/watchdog"
)

// A stubGuest is a guest that calls the same function in every step.
type stubGuest struct {
	guest.Guest
	step func()
}

func (s stubGuest) Step(*raft.Input, *raft.Output) { s.step() }
func (s stubGuest) View() guest.View {
	return guest.View{Role: raft.Follower, First: 1, Membership: raft.Membership{Voters: raft.Servers(3)}}
}

// A bogusLeaderGuest reports a leader that does not exist.
type bogusLeaderGuest struct{ stubGuest }

func (b bogusLeaderGuest) View() guest.View {
	view := b.stubGuest.View()
	view.Leader = 255
	return view
}

// TestAMistakeIsKept runs a guest that reports an invalid server ID, which no trace file can
// represent. It checks that sim reports the error and can still save and replay the run.
func TestAMistakeIsKept(t *testing.T) {
	start := func(*guest.Start, *raft.Output) guest.Guest { return bogusLeaderGuest{} }
	guest.Register(guest.Protocol{Name: "boaster", Source: emptySource, Start: start})
	code, stdout, stderr := inFolder(t)("default@1 -set protocol=boaster")
	if code != exitViolation || !mentions(stderr, "results/default-1") || !mentions(stdout, "n255") {
		t.Errorf("exit code %d, it says %s%s", code, stdout, stderr)
	}
	if _, err := results.Read("results/default-1"); err != nil {
		t.Error(err)
	}
	goldenOutput(t, "default@1 -set protocol=boaster", linesWith(stdout, "n255")+linesWith(stderr, "results/"))
	if code, _, stderr := inFolder(t)("replay default@1 -set protocol=boaster"); code != exitViolation {
		t.Errorf("exit code %d, it says %s", code, stderr)
	}
}

// emptySource is the Source of the test guests. An empty Source leaves sim's source fingerprint
// unchanged, whereas a nil one would make sim hash the test binary.
var emptySource = fstest.MapFS{}

// retained keeps the allocations of the guest "eater" alive.
var retained [][]byte

func init() {
	for name, step := range map[string]func(){
		"quitter": runtime.Goexit, "sleeper": func() { select {} }, "leaver": func() { os.Exit(0) },
		"eater": func() {
			for range 1000 {
				retained = append(retained, make([]byte, 1<<20))
			}
			select {}
		},
	} {
		start := func(*guest.Start, *raft.Output) guest.Guest { return stubGuest{step: step} }
		guest.Register(guest.Protocol{Name: name, Source: emptySource, Start: start})
	}
}

// TestGuestsThatDoNotReturn checks that each command ends with a verdict when a guest's step never
// returns.
func TestGuestsThatDoNotReturn(t *testing.T) {
	defer func(limit time.Duration) { watchdog.Limit = limit }(watchdog.Limit)
	t.Chdir(t.TempDir())
	reason := regexp.MustCompile(`.*no_panic(.*\n)*?.*Goexit.*|.*sleeper.*50ms.*`)
	values := [][]string{{"n1", "Goexit"}, {"sleeper", "50ms"}}
	for args, codes := range map[string][2]int{
		"run default@1":                                  {exitViolation, exitUndecided},
		"run default@1 -verify":                          {exitViolation, exitUndecided},
		"sweep default -seeds 1-3":                       {exitViolation, exitUndecided},
		"study default -vary num_clients=2,3 -seeds 1-3": {exitViolation, exitViolation},
		"replay default@1":                               {exitViolation, exitUndecided},
		"export mermaid default@1":                       {exitPass, exitUndecided},
		"explore -terms 1 -commands 0":                   {exitViolation, exitUndecided},
	} {
		for i, protocol := range []string{"quitter", "sleeper"} {
			// Use a short limit only for the guest that blocks. The other guest needs time to be
			// scheduled.
			watchdog.Limit = [...]time.Duration{time.Hour, 50 * time.Millisecond}[i]
			var output bytes.Buffer
			words := append(strings.Fields(args), "-set", "protocol="+protocol)
			if !strings.HasPrefix(args, "explore") {
				words = append(words, "-set", "num_nodes=3")
			}
			code := sim(&shell{stdout: &output, stderr: &output}, words)
			if code != codes[i] || !mentions(output.String(), values[i]...) {
				t.Errorf("sim %s: exit code %d, it says %s", words, code, &output)
			}
			if args == "run default@1" {
				goldenOutput(t, strings.Join(words, " "), reason.FindString(output.String()))
			}
		}
	}
}

// TestGuestsThatEndTheProcess checks that a guest that exhausts memory is stopped. If a guest calls
// os.Exit, the process exits with the guest's code, and sim merge must then report the missing
// runs.
func TestGuestsThatEndTheProcess(t *testing.T) {
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	run := inFolder(t)
	for protocol, want := range map[string]struct {
		code   int
		values []string // expected in the output; nil if no output is expected
	}{
		"eater":  {exitUndecided, []string{"default with seed 1", "300"}},
		"leaver": {exitPass, nil},
	} {
		arguments := "sim sweep default -seeds 1-3 -j 1 -set protocol=" + protocol + " -resume " + protocol
		command := exec.Cmd{
			Path: program, Args: strings.Fields(arguments), Env: append(os.Environ(), memoryVariable+"=300"),
		}
		output, _ := command.CombinedOutput()
		code := command.ProcessState.ExitCode()
		if code != want.code || !mentions(string(output), want.values...) || (len(output) > 0) != (want.values != nil) {
			t.Errorf("%s: exit code %d, it says %s", protocol, code, output)
		}
		if want.values != nil {
			goldenOutput(t, strings.TrimPrefix(arguments, "sim "), string(output))
		}
		code, stdout, _ := run("merge -json " + protocol)
		if report := decodeSweepReport(t, stdout); code != exitUndecided || report.Planned != 3 || report.Runs != 0 {
			t.Errorf("%s merged: exit code %d, report %+v", protocol, code, report)
		}
	}
}
