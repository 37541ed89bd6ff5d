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
	"raftkv/sim/internal/results"
	"raftkv/sim/internal/watchdog"
)

// unending is a guest whose steps are all the same.
type unending struct {
	guest.Guest
	step func()
}

func (s unending) Step(*raft.Input, *raft.Output) { s.step() }
func (s unending) View() guest.View {
	return guest.View{Role: raft.Follower, First: 1, Membership: raft.Membership{Voters: raft.Servers(3)}}
}

// boaster follows a server that does not exist.
type boaster struct{ unending }

func (b boaster) View() guest.View {
	view := b.unending.View()
	view.Leader = 255
	return view
}

// TestAMistakeIsKept: what a guest shows and no file can hold is named, and the run can be looked at.
func TestAMistakeIsKept(t *testing.T) {
	start := func(*guest.Start, *raft.Output) guest.Guest { return boaster{} }
	guest.Register(guest.Protocol{Name: "boaster", Source: unnamed, Start: start})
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

// unnamed is the source of these guests: with them it is the same program, and nobody has to hash its file.
var unnamed = fstest.MapFS{}

// eaten is the memory that a guest keeps.
var eaten [][]byte

func init() {
	for name, step := range map[string]func(){
		"quitter": runtime.Goexit, "sleeper": func() { select {} }, "leaver": func() { os.Exit(0) },
		"eater": func() {
			for range 1000 {
				eaten = append(eaten, make([]byte, 1<<20))
			}
			select {}
		},
	} {
		guest.Register(guest.Protocol{Name: name, Source: unnamed, Start: func(*guest.Start, *raft.Output) guest.Guest {
			return unending{step: step}
		}})
	}
}

// TestGuestsThatDoNotReturn: whatever is done with them, it ends, with a verdict.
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
			// Only one that never returns may be given up soon: the other has to get its turn.
			watchdog.Limit = [...]time.Duration{time.Hour, 50 * time.Millisecond}[i]
			var said bytes.Buffer
			words := append(strings.Fields(args), "-set", "protocol="+protocol)
			if !strings.HasPrefix(args, "explore") {
				words = append(words, "-set", "num_nodes=3")
			}
			code := sim(&shell{stdout: &said, stderr: &said}, words)
			if code != codes[i] || !mentions(said.String(), values[i]...) {
				t.Errorf("sim %s: exit code %d, it says %s", words, code, &said)
			}
			if args == "run default@1" {
				goldenOutput(t, strings.Join(words, " "), reason.FindString(said.String()))
			}
		}
	}
}

// TestGuestsThatEndTheProcess: one that takes all memory is stopped. One that leaves decides the exit code, but
// the merge of its sweep knows that runs are missing.
func TestGuestsThatEndTheProcess(t *testing.T) {
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	run := inFolder(t)
	for protocol, want := range map[string]struct {
		code   int
		values []string // in the output; nil if it must be empty
	}{
		"eater":  {exitUndecided, []string{"eater", "300"}},
		"leaver": {exitPass, nil},
	} {
		arguments := "sim sweep default -seeds 1-3 -set protocol=" + protocol + " -resume " + protocol
		command := exec.Cmd{
			Path: program, Args: strings.Fields(arguments), Env: append(os.Environ(), "GOMEMLIMIT=300MiB"),
		}
		said, _ := command.CombinedOutput()
		code := command.ProcessState.ExitCode()
		if code != want.code || !mentions(string(said), want.values...) || (len(said) > 0) != (want.values != nil) {
			t.Errorf("%s: exit code %d, it says %s", protocol, code, said)
		}
		if want.values != nil {
			goldenOutput(t, strings.TrimPrefix(arguments, "sim "), string(said))
		}
		code, stdout, _ := run("merge -json " + protocol)
		if report := decodeSweepReport(t, stdout); code != exitUndecided || report.Planned != 3 || report.Runs != 0 {
			t.Errorf("%s merged: exit code %d, report %+v", protocol, code, report)
		}
	}
}
