package command

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftkv/scenarios"
	"raftkv/sim/internal/apps/sweep"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"
)

// typed runs sim in this process with the space-separated arguments in line.
func typed(line string) (code int, stdout, stderr string) {
	var out, diagnostics bytes.Buffer
	sh := &shell{
		stdin: strings.NewReader(""), stdout: &out, stderr: &diagnostics, environment: os.Environ(),
	}
	code = sim(sh, strings.Fields(line))
	return code, out.String(), diagnostics.String()
}

// inFolder changes to a new temporary directory and returns [typed].
func inFolder(t *testing.T) func(line string) (code int, stdout, stderr string) {
	t.Helper()
	t.Chdir(t.TempDir())
	return typed
}

func contents(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// middleEventCount returns a number of events that only some of the first seeds of the default
// scenario exceed.
func middleEventCount(t *testing.T, seeds int) int {
	t.Helper()
	var counts []int
	for seed := 1; seed <= seeds; seed++ {
		_, stdout, _ := typed(fmt.Sprint("default -json -seed ", seed))
		var result struct{ Events int }
		if err := json.Unmarshal([]byte(stdout), &result); err != nil {
			t.Fatal(err)
		}
		counts = append(counts, result.Events)
	}
	return (slices.Min(counts) + slices.Max(counts)) / 2
}

// TestExitCodesOfSweeps checks that the most severe result of any run determines the exit code of a
// sweep.
func TestExitCodesOfSweeps(t *testing.T) {
	run := inFolder(t)
	for name, text := range map[string]string{
		"lossy.toml":   "duration = \"1s\"\nsettle = \"off\"\n[network]\nloss = 1.0\n",
		"alone.toml":   "[expect]\nmin_leaders = 2\n",
		"endless.toml": "max_events = 50\n",
		"doubt.toml":   fmt.Sprintf("max_events = %d\n", middleEventCount(t, 20)),
		"split.toml":   "[expect]\nsometimes = [\"split_vote\"]\n",
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, test := range []struct {
		args   string
		want   int
		status string
	}{
		{"default -seeds 1-5", exitPass, "PASS"},
		{"lossy.toml -seeds 1-5", exitViolation, "VIOLATION"},
		{"alone.toml -seeds 1-5", exitViolation, "UNMET"},
		{"endless.toml -seeds 1-5", exitUndecided, "UNDECIDED"},
		{"doubt.toml -seeds 1-20", exitUndecided, "UNDECIDED"},
		{"endless.toml lossy.toml -seeds 1-5", exitViolation, "VIOLATION"},
		{"split.toml -seeds 1-5", exitViolation, "UNMET"},
		{"split.toml -seeds 1-5 -shard 1/2", exitPass, "PASS"},
		{"default -seeds 1 -shard 2/2", exitPass, "PASS"},
		{"-scenario default -seeds 7 -set num_nodes=3", exitPass, "PASS"},
	} {
		code, stdout, stderr := run("sweep " + test.args)
		if code != test.want || !strings.Contains(stdout, "\n"+test.status+": ") {
			t.Errorf("sim sweep %s: exit code %d, want %d\n%s%s", test.args, code, test.want, stdout, stderr)
		}
	}
}

// TestASweepWithoutItsCanaryIsVoid checks a sweep whose self-test, the canary scenario,
// unexpectedly passes. The sweep must end with status VOID and exit code 70, unless one of its
// other runs found a violation.
func TestASweepWithoutItsCanaryIsVoid(t *testing.T) {
	t.Chdir(t.TempDir())
	if c := runCanary(scenarios.Canary); len(c.Missed) > 0 {
		t.Errorf("the canary is not convicted by %q", c.Missed)
	}
	blind := runCanary("default")
	if blind.Detected() {
		t.Fatal("what survives is taken for a canary")
	}
	for _, test := range []struct {
		args   []string
		json   bool
		want   int
		status string
	}{
		{[]string{"default"}, false, exitInternal, "VOID"},
		{[]string{"default"}, true, exitInternal, "void"},
		{[]string{"lossy.toml"}, false, exitViolation, "VIOLATION"},
	} {
		if err := os.WriteFile("lossy.toml", []byte("settle = \"off\"\n[network]\nloss = 1.0\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		var stdout, stderr bytes.Buffer
		sh := &shell{stdout: &stdout, stderr: &stderr}
		w := parseSweep(t, "-seeds", "1-3", "-j", "1")
		w.json = test.json
		plan, err := w.plan(sh, test.args)
		if err != nil {
			t.Fatal(err)
		}
		plan.Canary = blind
		if code, _ := w.execute(sh, sweep.New(plan)); code != test.want {
			t.Errorf("%s: exit code %d, want %d", test.args, code, test.want)
		}
		if (test.json && decodeSweepReport(t, stdout.String()).Status != test.status) ||
			(!test.json && !hasSweepVerdict(stdout.String(), test.status, 1, 3)) {
			t.Errorf("%s: it says %s", test.args, &stdout)
		}
	}
}

// parseSweep returns the runner for sim sweep with the given flags.
func parseSweep(t *testing.T, args ...string) *sweepRunner {
	c, _ := commandNamed("sweep")
	if _, err := c.parse(new(shell), args); err != nil {
		t.Fatal(err)
	}
	return c.options.(*sweepOptions).runner()
}

// TestTwoSweepsOnOneFile checks that a results file is locked while in use. A second sweep or a
// merge must not write to the file, even through another path. After the lock is released, the
// sweep can be resumed.
func TestTwoSweepsOnOneFile(t *testing.T) {
	run := inFolder(t)
	run("sweep default -seeds 1-3 -jsonl lines")
	before := contents(t, "lines")
	w := parseSweep(t, "-seeds", "1-3")
	plan, err := w.plan(&shell{}, []string{"default"})
	if err != nil {
		t.Fatal(err)
	}
	plan.Canary = runCanary(scenarios.Canary)
	if err := w.addFingerprint(&plan); err != nil {
		t.Fatal(err)
	}
	first := sweep.New(plan)
	if err := first.Open("", "lines"); err != nil {
		t.Fatal(err)
	}
	if err := os.Link("lines", "same"); err != nil {
		t.Fatal(err)
	}
	for _, args := range []string{
		"sweep default -seeds 1-3 -resume lines", "sweep default -seeds 1-3 -jsonl lines",
		"sweep default -seeds 1-3 -resume ./same -jsonl lines", "merge lines -o same",
	} {
		code, stdout, stderr := run(args)
		goldenOutput(t, args, stderr)
		if (!mentions(stderr, "lines") && !mentions(stderr, "same")) ||
			code == exitPass || (stdout != "") != strings.HasPrefix(args, "merge") { // merge still reports
			t.Errorf("sim %s: exit code %d, it says %s%s", args, code, stdout, stderr)
		}
	}
	if got := contents(t, "lines"); got != before {
		t.Errorf("the file is\n%s", got)
	}
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	if code, _, stderr := run("sweep default -seeds 1-3 -resume lines"); code != exitPass {
		t.Errorf("exit code %d, it says %s", code, stderr)
	}
}

// TestMissingSeedsAreUndecided checks the report of a sweep that runs out of time. The report must
// be inconclusive and must describe missing coverage points as "not yet" reached. Merging the
// sweep's results file must print the same report.
func TestMissingSeedsAreUndecided(t *testing.T) {
	run := inFolder(t)
	swept, whole, _ := run("sweep chaos -seeds 200-203 -budget 1ns -q -jsonl lines")
	merged, again, _ := run("merge -q lines")
	if swept != exitUndecided || merged != exitUndecided || whole != again {
		t.Errorf("exit codes %d and %d, it says\n%s\nand merged\n%s", swept, merged, whole, again)
	}
	// Keep only the first run. The missing runs might reach coverage points that it does not.
	header, first, _ := strings.Cut(contents(t, "lines"), "\n")
	run("sweep chaos -seeds 200-203 -q -jsonl all")
	_, all, _ := strings.Cut(contents(t, "all"), "\n")
	for line := range strings.Lines(all) {
		first = line
		break
	}
	if err := os.WriteFile("one", []byte(header+"\n"+first), 0o600); err != nil {
		t.Fatal(err)
	}
	_, stdout, _ := run("merge -json one")
	part := decodeSweepReport(t, stdout).Scenarios[0]
	if len(part.NotYet) == 0 || len(part.Lacking) > 0 {
		t.Fatalf("not_yet = %q, lacking = %q, want only the former", part.NotYet, part.Lacking)
	}
	code, stdout, _ := run("merge -q one")
	if code != exitUndecided || !mentions(stdout, part.NotYet...) {
		t.Errorf("exit code %d, it says\n%s", code, stdout)
	}
	goldenOutput(t, "merge -q one", linesWith(stdout, part.NotYet[0]))
}

// TestFailuresAsJSON checks that sweep and merge print errors in the JSON format of their report.
func TestFailuresAsJSON(t *testing.T) {
	run := inFolder(t)
	run("sweep default -seeds 1-3 -j 1 -jsonl lines") // one worker, so that seed 1 is the first line
	// Convert the file to version 4, which has no checksums and is therefore easy to forge.
	old := regexp.MustCompile(`"version":5,"sources":"[^"]*"|,"checksum":"[^"]*"`).ReplaceAllStringFunc(
		contents(t, "lines"), func(found string) string {
			if found[0] == ',' {
				return ""
			}
			return `"version":4`
		})
	forged := strings.Replace(old, `"status":"pass"`, `"status":"undecided"`, 1)
	for name, text := range map[string]string{"old": old, "forged": forged} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const begin = `{"format":"raftkv-sweep-report","version":3,"status":`
	for _, test := range []struct{ args, status, value string }{
		{"sweep -json nowhere.toml", "invalid", "nowhere.toml"},
		{"sweep -json -seeds 1-", "invalid", "-seeds"},
		{"merge -json nothing", "invalid", "nothing"},
		{"merge -json old forged", "nondeterministic", "default"},
		{"merge -json lines -o no/where", "pass", ""}, // only the exit code reports the failed write
	} {
		code, stdout, _ := run(test.args)
		message := decodeSweepReport(t, stdout).Error
		if code == exitPass || !strings.HasPrefix(stdout, begin+`"`+test.status+`",`) ||
			strings.Count(stdout, "\n") != 1 || !mentions(message, test.value) {
			t.Errorf("sim %s: exit code %d, it says %s", test.args, code, stdout)
		}
		if message != "" {
			// Truncate the message, because one error lists all built-in scenarios.
			goldenOutput(t, test.args, fmt.Sprintf("%.150s", message))
		}
	}
	// Internal errors use the same format.
	var stdout panicOnceWriter
	sh := &shell{stdout: &stdout, stderr: new(bytes.Buffer)}
	code := sim(sh, []string{"merge", "-json", "lines"})
	if want := begin + `"internal","error":"oops"}`; code != exitInternal || stdout.String() != want+"\n" {
		t.Errorf("exit code %d, it says %s", code, stdout.String())
	}
}

// TestLinesThatCannotBeWritten checks that a failure to write the results file produces exit code
// 74, regardless of the verdict.
func TestLinesThatCannotBeWritten(t *testing.T) {
	if _, err := os.Stat("/dev/full"); err != nil {
		t.Skip("there is no /dev/full")
	}
	run := inFolder(t)
	code, stdout, stderr := run("sweep default -seeds 1-9 -jsonl /dev/full")
	if code != exitOutput || strings.Count(stderr, "no space left") != 1 ||
		!hasSweepVerdict(stdout, "UNDECIDED", 1, 0) {
		t.Errorf("exit code %d, it says %s%s", code, stdout, stderr)
	}
	run("sweep default -seeds 1-9 -jsonl lines")
	code, stdout, stderr = run("sweep default -seeds 1-9 -resume lines -jsonl /dev/full")
	if code != exitOutput || strings.Count(stderr, "no space left") != 1 ||
		!hasSweepVerdict(stdout, "PASS", 1, 9) {
		t.Errorf("exit code %d, it says %s%s", code, stdout, stderr)
	}
	code, stdout, stderr = run("merge lines -o /dev/full")
	if code != exitOutput || strings.Count(stderr, "no space left") != 1 ||
		!hasSweepVerdict(stdout, "PASS", 1, 9) {
		t.Errorf("exit code %d, it says %s%s", code, stdout, stderr)
	}
}

// A fileRemover is a writer that removes a file on every write.
type fileRemover struct {
	bytes.Buffer
	file string
}

func (r *fileRemover) Write(text []byte) (int, error) {
	os.Remove(r.file)
	return r.Buffer.Write(text)
}

// TestLinesWhoseFileIsRemoved checks that removing the results file during a sweep or study
// produces exit code 74.
func TestLinesWhoseFileIsRemoved(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, test := range []struct{ command, flag string }{
		{"sweep default", "-jsonl"}, {"sweep default", "-resume"}, {"study default -vary num_nodes=3,5", "-resume"},
	} {
		args := test.command + " -seeds 1-3 " + test.flag + " lines"
		var stdout bytes.Buffer
		stderr := fileRemover{file: "lines"}
		code := sim(&shell{stdout: &stdout, stderr: &stderr}, strings.Fields(args))
		lost := linesWith(stderr.String(), test.flag)
		if code != exitOutput || !mentions(lost, "lines") || stdout.Len() == 0 {
			t.Errorf("sim %s: exit code %d, it says %s%s", args, code, &stdout, &stderr)
		}
		goldenOutput(t, args, lost)
	}
}

// TestReportsThatCannotBeWritten checks that a full disk is an error when printing a report, but a
// broken pipe is not.
func TestReportsThatCannotBeWritten(t *testing.T) {
	run := inFolder(t)
	run("sweep default -seeds 1-3 -jsonl lines")
	for _, args := range []string{
		"sweep -seeds 1-3", "sweep -seeds 1-3 -json", "merge lines", "merge -json lines",
	} {
		var stderr bytes.Buffer
		if code := sim(&shell{stdout: fullDisk{}, stderr: &stderr}, strings.Fields(args)); code != exitOutput {
			t.Errorf("sim %s: exit code %d, it says %s", args, code, &stderr)
		}
		if code := sim(&shell{stdout: brokenPipe{}, stderr: &stderr}, strings.Fields(args)); code != exitPass {
			t.Errorf("sim %s | head: exit code %d", args, code)
		}
	}
}

// runAndSignal starts sim, waits until file has more than the given number of lines, and then sends
// sim the given signal. It returns the output and the exit code, which is -1 if the signal killed
// the process.
func runAndSignal(t *testing.T, args []string, file string, lines int, with os.Signal) (
	code int, stdout, stderr string,
) {
	t.Helper()
	deeptest.OnlyUnix(t, "signals")
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	var out, diagnostics bytes.Buffer
	sweep := exec.Cmd{Path: program, Args: args, Stdout: &out, Stderr: &diagnostics}
	if err := sweep.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan struct{})
	go func() {
		sweep.Wait()
		close(ended)
	}()
	for {
		select {
		case <-ended:
			return sweep.ProcessState.ExitCode(), out.String(), diagnostics.String()
		case <-time.After(time.Millisecond):
		}
		if linesOf(file) > lines {
			sweep.Process.Signal(with)
			<-ended
			return sweep.ProcessState.ExitCode(), out.String(), diagnostics.String()
		}
	}
}

func sortedLines(t *testing.T, file string) []string {
	return slices.Sorted(strings.Lines(contents(t, file)))
}

func linesOf(file string) int {
	data, _ := os.ReadFile(file)
	return bytes.Count(data, []byte{'\n'})
}

// TestKilledAndResumed checks that a sweep or study that is repeatedly killed and resumed has the
// same result as an uninterrupted one.
func TestKilledAndResumed(t *testing.T) {
	deeptest.Only(t, "it takes seconds")
	if testing.Short() {
		t.Skip("it starts processes")
	}
	expectResumed(t, "sweep default leader-crash -seeds 1-100", 200)
	expectResumed(t, "study default -vary num_nodes=3,5,7 -seeds 1-65", 195)
}

// expectResumed interrupts and resumes a command that makes the given number of runs.
func expectResumed(t *testing.T, command string, runs int) {
	t.Helper()
	dir := t.TempDir()
	whole := filepath.Join(dir, "whole")
	cut := filepath.Join(dir, "cut")
	keepingIn := func(file string) []string { return strings.Fields("sim " + command + " -j 2 -resume " + file) }
	code, want, _ := runAndSignal(t, keepingIn(whole), whole, 1_000_000, nil)
	if code != exitPass || linesOf(whole) != 1+runs { // the first line is the header
		t.Fatalf("without interruption: exit code %d, %d lines, report\n%s", code, linesOf(whole), want)
	}
	disturbances := []struct {
		lines int
		with  os.Signal
		code  int
	}{
		{10, syscall.SIGKILL, -1},
		{90, syscall.SIGINT, 130},
		{10, syscall.SIGTERM, 143},
		{10, syscall.SIGKILL, -1},
	}
	for _, d := range disturbances {
		code, stdout, stderr := runAndSignal(t, keepingIn(cut), cut, linesOf(cut)+d.lines, d.with)
		if code == exitPass {
			t.Logf("%v: it was faster than the signal", d.with)
			break
		}
		if code != d.code {
			t.Errorf("%v: exit code %d, want %d", d.with, code, d.code)
		}
		for line := range strings.Lines(contents(t, cut)) {
			if strings.HasSuffix(line, "\n") && !strings.Contains(contents(t, whole), line) {
				t.Errorf("%v: one in the file is another run: %s", d.with, line)
			}
		}
		if d.code < 0 {
			continue
		}
		// The report covers only the finished runs. A study's report includes a command to
		// reproduce it, and that command lists the seeds of those runs.
		name := strings.Fields(command)[0]
		_, merged, _ := typed("merge " + cut)
		complete := linesOf(cut) == 1+runs // the signal can arrive after the last run
		if (stdout == want && !complete) || (name == "sweep" && stdout != merged) ||
			(name == "study" && !mentions(stdout, "-seeds 1-")) {
			t.Errorf("%v: the report is\n%s", d.with, stdout)
		}
		if !mentions(stderr, "sim "+name+" -resume "+cut) {
			t.Errorf("%v: it says %s", d.with, stderr)
		}
	}
	code, got, _ := runAndSignal(t, keepingIn(cut), cut, 1_000_000, nil)
	if code != exitPass || got != want {
		t.Errorf("exit code %d, the report is\n%s\nwant\n%s", code, got, want)
	}
	if got, want := sortedLines(t, cut), sortedLines(t, whole); !slices.Equal(got, want) {
		t.Error("the file has other lines")
	}
}

// TestASlowSeedHoldsNothingUp checks that killing a sweep during a slow run loses only that run.
// Later runs that have finished must be in the file and must not be repeated.
func TestASlowSeedHoldsNothingUp(t *testing.T) {
	deeptest.Only(t, "it takes seconds")
	if testing.Short() {
		t.Skip("it starts processes")
	}
	t.Chdir(t.TempDir())
	write := func(name, text string) {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const fast = 20
	slowly := "duration = \"10h\"\nmax_events = 100000000\n[workload]\nrequests_per_client = 20000\n"
	write("slow.toml", slowly)
	args := []string{"sim", "sweep", "-seeds", "1", "-j", "2", "-resume", "lines", "slow.toml"}
	for i := range fast {
		name := fmt.Sprintf("fast%d.toml", i)
		write(name, "[workload]\nrequests_per_client = 1\n")
		args = append(args, name)
	}
	runAndSignal(t, args, "lines", fast, syscall.SIGKILL)
	killed := contents(t, "lines")
	slowEnded := strings.Contains(killed, "\n{\"scenario\":\"slow\"")
	if slowEnded || strings.Count(killed, "\n{\"scenario\":\"fast") != fast {
		t.Fatalf("the file of the one that was killed holds\n%s", killed)
	}
	code, stdout, _ := runAndSignal(t, args, "lines", 1_000_000, nil)
	if code != exitPass || !hasSweepVerdict(stdout, "PASS", 21, 21) {
		t.Errorf("exit code %d, the report is\n%s", code, stdout)
	}
	resumed, ok := strings.CutPrefix(contents(t, "lines"), killed)
	if !ok || strings.Count(resumed, "\n") != 1 || !strings.HasPrefix(resumed, "{\"scenario\":\"slow\"") {
		t.Errorf("what was resumed has added\n%s", resumed)
	}
}

// TestProgressInWords checks the numbers in a progress line: runs done and planned, failures, the first failing
// seed, rate, and time left. If every seed fails, the line also suggests -max-failures.
func TestProgressInWords(t *testing.T) {
	values := regexp.MustCompile(`@?\d[\d.ms]*|-max-failures`)
	for _, test := range []struct {
		progress progress
		after    time.Duration
		failures uint64
		want     string
	}{
		{progress{ran: 185, noFailureLimit: true}, time.Second, 185, "185 1000 185 @7 185 4s -max-failures 10"},
		{progress{ran: 185, noFailureLimit: true}, time.Second, 184, "185 1000 184 @7 185 4s"},
		{progress{before: 100}, 0, 0, "100 1000 0"},
		{progress{before: 100, ran: 300, noFailureLimit: true}, 10 * time.Second, 2, "400 1000 2 @7 30 20s"},
		{progress{before: 100, ran: 300}, 10 * time.Second, 2, "400 1000 2 @7 30"},
		{progress{before: 100, ran: 300, noFailureLimit: true}, 10 * time.Minute, 2, "400 1000 2 @7 0.50 20m0s"},
		{progress{before: 100, ran: 300, budget: 15 * time.Second}, 10 * time.Second, 2, "400 1000 2 @7 30 5s"},
	} {
		p := test.progress
		p.planned, p.failures = 1000, func() (uint64, string) { return test.failures, "stress@7" }
		line := p.summary(test.after)
		if got := strings.Join(values.FindAllString(line, -1), " "); got != test.want {
			t.Errorf("%q has the values %s, want %s", line, got, test.want)
		}
		golden.Printf(t, "%s", line)
	}
}

// TestProgressNamesFirstFailure checks that the status line names the first failing seed as soon as it has failed, in
// a form that sim replay accepts.
func TestProgressNamesFirstFailure(t *testing.T) {
	t.Chdir(t.TempDir())
	writeBelow(t, ".", "lying.toml", "num_nodes = 1\nstorage.lie_sync = 1.0")
	var stderr bytes.Buffer
	sh := &shell{stdout: new(bytes.Buffer), stderr: &stderr, canPaint: true}
	if code := sim(sh, strings.Fields("sweep default lying.toml -seeds 5-7 -j 1 -q")); code != exitViolation {
		t.Fatalf("got exit code %d, want %d", code, exitViolation)
	}
	first := regexp.MustCompile(`(\d+) of 6 runs, (\d+) failed \(first: (\S+)\)`).FindStringSubmatch(stderr.String())
	if want := []string{"4", "1", "lying.toml@5"}; first == nil || !slices.Equal(first[1:], want) {
		t.Fatalf("got %q, want a status line with the runs, failures, and first failure %q", &stderr, want)
	}
	if code, _, _ := typed("replay " + first[3] + " -q"); code != exitViolation {
		t.Errorf("replay %s: got exit code %d, want %d", first[3], code, exitViolation)
	}
}

// TestProgressOnATerminal checks that progress is shown on a single status line, which is erased
// before the report.
func TestProgressOnATerminal(t *testing.T) {
	t.Chdir(t.TempDir())
	var stderr bytes.Buffer
	sh := &shell{stdout: new(bytes.Buffer), stderr: &stderr, canPaint: true}
	if code := sim(sh, strings.Fields("sweep default -seeds 1-3 -q")); code != exitPass {
		t.Errorf("exit code %d", code)
	}
	painted := paintedLine.FindAllStringSubmatch(stderr.String(), -1)
	parts := paintedLine.Split(stderr.String(), -1)
	rest := parts[len(parts)-1]
	if len(painted) < 2 || !regexp.MustCompile(`^\[ {20}\] \D*0\D+3\D+0\D*$`).MatchString(painted[0][1]) ||
		painted[len(painted)-1][1] != "" || strings.Join(parts, "") != rest || strings.Count(rest, "\n") != 1 {
		t.Fatalf("it says %q", &stderr)
	}
	goldenOutput(t, "sweep default -seeds 1-3 -q", painted[0][1])
}
