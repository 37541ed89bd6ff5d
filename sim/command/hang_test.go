package command

import (
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	"raftkv/kv"
	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/testutil/deeptest"
)

func TestWhichCommandsWatchCore(t *testing.T) {
	for line, want := range map[string]bool{
		"default@1": true, "sweep": true, "study": true, "replay default@1 -event 9": true,
		"replay default@1 -step": false, "replay default@1 -event 9 -break": false, "play": false,
		"shrink default@1": true, "cause default@1": true, "rehearse default": true, "downtime": true,
	} {
		c, rest, _ := splitCommand(strings.Fields(line))
		if _, err := c.parse(new(shell), rest); err != nil || c.watchesCore() != want {
			t.Errorf("sim %s: watched is %v, with error %v", line, c.watchesCore(), err)
		}
	}
}

// shortLimit replaces the watchdog's limit in the binary that buildWithBugs returns.
const shortLimit = 300 * time.Millisecond

// buildWithBugs builds a sim in which some functions begin with a faulty statement. It returns the binary and the
// location of each statement, by function.
func buildWithBugs(t *testing.T) (binary string, locations map[string]string) {
	deeptest.OnlyFull(t, "it builds sim with bugs")
	root := repository(t)
	dir := t.TempDir()
	overlay := map[string]string{}
	locations = map[string]string{}
	replace := func(file, text string) {
		writeBelow(t, dir, file, text)
		overlay[filepath.Join(root, file)] = filepath.Join(dir, file)
	}
	for _, bug := range []struct{ file, function, statement string }{
		{"raft/snapshot.go", "install", "for s.Index > 0 {}"},
		{"raft/transfer.go", "onTimeoutNow", "_ = n.log.at(n.log.lastIndex() + 1)"},
		{"kv/store.go", "execute", `for c.Key == "spin" {}; if c.Key == "deep" { s.execute(c) }; ` +
			`for all := []Command{}; c.Key == "grow"; { all = append(all, *c) }`},
		{"raft/election.go", "becomeLeader", "for n.CurrentTerm > 1 && n.membership.Members().Len() == 7 {}"},
	} {
		source := contents(t, filepath.Join(root, bug.file))
		at := strings.Index(source, ") "+bug.function+"(")
		if at < 0 {
			t.Fatalf("%s has no method %s", bug.file, bug.function)
		}
		at += strings.Index(source[at:], "{\n") + 1
		replace(bug.file, source[:at]+bug.statement+source[at:])
		locations[bug.function] = fmt.Sprintf("%s:%d", bug.file, 1+strings.Count(source[:at], "\n"))
	}
	replace("sim/limit.go", fmt.Sprintf(
		`package main
import ("runtime/debug"; "raftkv/sim/internal/system/watchdog")
func init() { watchdog.Limit = %d; debug.SetMaxStack(4 << 20) }`, shortLimit))
	binary = filepath.Join(dir, "sim.exe")
	build := gobuild.Build{Dir: root, Package: "./sim", Output: binary, Overlay: overlay}
	if err := build.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	return binary, locations
}

// TestStackOverflowNamesItsRun uses a small stack, which overflows before the watchdog can look at it.
func TestStackOverflowNamesItsRun(t *testing.T) {
	binary, at := buildWithBugs(t)
	t.Chdir(t.TempDir())
	writeFile(t, "deep.toml", "workload.script = [{at = '1s', client = 'c1', put = 'deep', value = 'v'}]")
	for _, line := range []string{
		"deep.toml@71", "replay deep.toml@71", "sweep chaos deep.toml -seeds 71 -j 2", "study deep.toml -seeds 71",
	} {
		output, _ := exec.CommandContext(t.Context(), binary, strings.Fields(line)...).CombinedOutput()
		_, first, _ := strings.Cut(string(output), "\ngoroutine ")
		first, _, _ = strings.Cut(first, "\n\n")
		if !strings.Contains(first, "deep with seed 71") || !strings.Contains(first, at["execute"]) {
			t.Errorf("sim %s: the first goroutine does not name the run and %s:\n%s", line, at["execute"], output)
		}
	}
}

// TestLoopThatAllocatesIsLocated grows one slice, whose next copy could exceed a real limit at once.
func TestLoopThatAllocatesIsLocated(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("sim reads ulimit only on Linux")
	}
	binary, at := buildWithBugs(t)
	t.Chdir(t.TempDir())
	writeFile(t, "grow.toml", "workload.script = [{at = '1s', client = 'c1', put = 'grow', value = 'v'}]")
	cmd := exec.CommandContext(t.Context(), "sh", "-c", `ulimit -d 300000 && exec "$0" grow.toml@71`, binary)
	cmd.Env = append(cmd.Environ(), "GOMAXPROCS=2") // each thread counts toward the limit
	output, _ := cmd.CombinedOutput()
	code := cmd.ProcessState.ExitCode()
	if code != exitUndecided || !mentions(string(output), "grow with seed 71", at["execute"]) {
		t.Errorf("got exit code %d, want %d, the seed, and %s in\n%s", code, exitUndecided, at["execute"], output)
	}
}

// TestBugsInCoreAreLocated checks what each command prints if raft/ or kv/ hangs or panics.
func TestBugsInCoreAreLocated(t *testing.T) {
	deeptest.Only(t, "it builds sim, and waits for its watchdog")
	binary, at := buildWithBugs(t)
	t.Chdir(t.TempDir())
	const load = "num_nodes = 3\nworkload = {stop = '2s', think_time = '50ms'}\n"
	writeFile(t, "install.toml", load+"raft = {snapshot_every = 5, trailing_entries = 0}\n"+
		"fault = [{at = '200ms', do = 'crash', node = 'follower', for = '1s'}]")
	writeFile(t, "transfer.toml", load+"fault = [{at = '500ms', do = 'transfer_leader', node = 'follower'}]")
	writeFile(t, "seven.toml", "num_nodes = 7\nfault = [{at = '1s', do = 'crash', node = 'follower', for = '1s'}]")
	writeFile(t, "spin.toml", "workload.script = [{at = '1s', client = 'c1', put = 'spin', value = 'v'}]")
	writeFile(t, "lie.toml", "storage.lie_sync = 1\n"+contents(t, "install.toml"))
	// The violation is in the batch of records that the hang keeps from the checker.
	writeFile(t, "last.toml", "storage.lie_sync = 1\n"+
		"workload.script = [{at = '1ms', client = 'c1', put = 'spin', value = 'v'}]")
	both := func(more ...string) []string { return append(more, "durability", at["install"]) }
	hang := func(more ...string) []string { return append(more, "install with seed 71", at["install"]) }
	const command = "-scenario install.toml -seed 71"
	for _, test := range []struct {
		line string
		code int
		want []string
	}{
		{"install.toml@71", exitUndecided, hang(command)},
		{"install.toml@71 -verify -out saved", exitUndecided, hang(command)},
		{"spin.toml@1", exitUndecided, []string{at["execute"]}},
		{"replay install.toml@71", exitUndecided, hang("replay install.toml@71")},
		{"replay install.toml@71 -until 5s -json", exitUndecided, hang(`"status":"undecided"`)},
		{"replay install.toml@71 -until 1s", exitPass, nil},
		{"sweep install.toml -seeds 71-99 -j 1", exitUndecided, hang(command, "28 of 29")},
		{"sweep install.toml -seeds 71-99 -j 3", exitUndecided, hang(command, "26 of 29")},
		{"sweep transfer.toml install.toml -seeds 71-72 -j 1", exitViolation, hang(command, at["onTimeoutNow"])},
		{"study install.toml -vary num_clients=2,3 -seeds 71-99 -j 1", exitUndecided, hang(command)},
		{"study install.toml -seeds 71-99 -j 1 -o costs.json", exitUndecided, hang()},
		{"lie.toml@71", exitViolation, both()},
		{"lie.toml@71 -verify", exitViolation, both()},
		{"lie.toml@71 -json", exitViolation, both(`"status":"violation"`, `"stuck"`)},
		{"lie.toml@71 -set expect.result=fail", exitUndecided, both()},
		{"last.toml@1", exitViolation, []string{"durability", at["execute"]}},
		{"replay lie.toml@71", exitViolation, both()},
		{"replay lie.toml@71 -until 5s -json", exitViolation, both(`"status":"violation"`, `"stuck"`)},
		{"sweep lie.toml -seeds 71-99 -j 1 -junit lie.xml", exitViolation, both("28 of 29")},
		{"sweep lie.toml -seeds 71-99 -j 1 -json -jsonl lie.jsonl", exitViolation, both(`"stuck"`, `"repeats":false`)},
		{"merge lie.jsonl", exitViolation, both()},
		{"study lie.toml -seeds 71-99 -j 1", exitViolation, both()},
		{"study lie.toml -seeds 71-99 -j 1 -json", exitViolation, both(`"status":"none"`)},
		{"study lie.toml -vary storage.lie_sync=1,0 -seeds 71-99 -j 1 -resume study.jsonl", exitUndecided, both()},
		{"merge study.jsonl", exitUndecided, both()},
		{"shrink install.toml@71", exitUndecided, hang()},
		{"cause install.toml@71", exitUndecided, hang()},
		{"downtime -set num_nodes=7", exitUndecided, []string{"with seed 1", at["becomeLeader"]}},
		{"rehearse seven.toml -seeds 71-72 -j 2", exitUndecided, []string{"with seed 71", at["becomeLeader"]}},
		{"transfer.toml@1", exitViolation, []string{at["onTimeoutNow"]}},
		{"replay transfer.toml@1", exitViolation, []string{at["onTimeoutNow"]}},
	} {
		cmd := exec.CommandContext(t.Context(), binary, strings.Fields(test.line)...)
		output, _ := cmd.CombinedOutput()
		if code := cmd.ProcessState.ExitCode(); code != test.code || !mentions(string(output), test.want...) {
			t.Errorf("sim %s: got exit code %d, want %d and %q in\n%s", test.line, code, test.code, test.want, output)
		}
		if strings.Contains(string(output), " shrink lie.toml") {
			t.Errorf("sim %s advises to shrink a run that hangs:\n%s", test.line, output)
		}
	}

	if report := contents(t, "lie.xml"); !regexp.MustCompile(`<testcase [^>]*name="[^"]* hang"`).MatchString(report) {
		t.Errorf("got no test case whose name ends with the hang:\n%s", report)
	}

	// The trace of a run that hangs is that of the correct code, up to the step that hangs.
	hung, _ := exec.CommandContext(t.Context(), binary, "install.toml@71", "-jsonl-trace", "-").Output()
	var correct strings.Builder
	sim(&shell{stdout: &correct, stderr: io.Discard}, []string{"install.toml@71", "-jsonl-trace", "-"})
	records := strings.Split(string(hung), "\n")
	want := strings.Split(correct.String(), "\n")
	n := len(records) - 2 // the index of the footer
	if n < 2 || !slices.Equal(records[1:n], want[1:n]) || !strings.Contains(want[n], `snapshot`) {
		t.Errorf("the trace ends with\n%s\nand the correct one continues with\n%s", records[max(0, n-1)], want[n])
	}

	// After a hang in kv/, the trace includes the commit of the entry whose command hangs.
	hung, _ = exec.CommandContext(t.Context(), binary, "spin.toml@1", "-jsonl-trace", "-").Output()
	if _, later, _ := strings.Cut(string(hung), `"kind":"proposed"`); !strings.Contains(later, `"kind":"committed"`) {
		t.Errorf("got no commit after the proposal:\n%s", later)
	}

	// A pager that stops reading blocks the run, but not in raft/ or kv/.
	paged := exec.CommandContext(t.Context(), binary, "default@1", "-v", "-set", "workload.requests_per_client=200")
	pipe, _ := paged.StdoutPipe()
	if err := paged.Start(); err != nil {
		t.Fatal(err)
	}
	time.Sleep(5 * shortLimit)
	io.Copy(io.Discard, pipe)
	if err := paged.Wait(); err != nil {
		t.Errorf("behind a pager: %v", err)
	}
}

func TestPanicOutsideAStepIsLocated(t *testing.T) {
	defer func() {
		var stderr strings.Builder
		(&shell{stderr: &stderr}).reportBug([]string{"run"}, recover(), debug.Stack())
		if message, _, _ := strings.Cut(stderr.String(), "\ngoroutine "); !strings.Contains(message, " kv/") {
			t.Errorf("no location in %q", message)
		}
	}()
	var missing *kv.Store
	t.Log(missing.Digest())
}
