package zoo

import (
	"bufio"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"raftkv/scenarios"
	_ "raftkv/sim/guest/multipaxos"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/scenario"
	"raftkv/testdata/mutation"
)

var (
	survivors   = flag.String("survivors", "", "hunt mutants, and add to this file what noticed each that it lacks")
	mutate      = flag.String("mutate", "", "only files whose names begin so, for example raft/")
	stressSeeds = flag.Uint64("turns", 200, "with how many seeds of each storm a mutant is hunted")
	isChild     = flag.Bool("hunter", false, "this is the program with all mutants: see hunt")
)

// TestMutants runs mutation testing on demand:
//
//	go test ./sim/internal/apps/zoo -run Mutants -timeout 0 -mutate raft/ -survivors survivors.txt
//
// A mutant is a copy of the server code with one small change: a condition that is always true or
// always false, a deleted statement, or an off-by-one error. Each mutant is tested in up to 400
// simulations, chosen from those that the change can affect. It survives if none detects it.
//
// The surviving mutants must be classified manually as equivalent, as affecting only performance,
// or as gaps in the checks. The test resumes from the results already in the file.
//
// To measure the detection rate of the scenario stress alone, on a random sample of the mutants:
//
//	go test ./sim/internal/apps/zoo -run Mutants -v -timeout 0 -mutate raft/ -sample 300 -stress 2000 -survivors FILE
//
// The test then ends with the rate and a list of the survivors. Use a new file after a change of
// the source or of -stress.
func TestMutants(t *testing.T) {
	if *isChild {
		serveMutants(t)
		return
	}
	mutants, all, err := generateMutants(root, *mutate)
	if err != nil {
		t.Fatal(err)
	}
	if len(mutants) < 2000 && *mutate == "" {
		t.Errorf("there are only %d mutants", len(mutants))
	}
	if *survivors == "" && *mutate == "" {
		t.Skipf("%d mutants are hunted with -mutate PREFIX or -survivors FILE", len(mutants))
	}
	if *survivors == "" {
		*survivors = filepath.Join(t.TempDir(), "survivors.txt")
	}
	known, err := os.ReadFile(*survivors)
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	file, err := os.OpenFile(*survivors, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	h := mutationRun{program: buildMutants(t, &all), mutants: mutants, known: string(known), file: file}
	numbers := sampleMutants(len(mutants), *sampleSize, *sampleSeed)
	h.run(t, numbers)
	if *searchSeeds > 0 {
		t.Log(h.summary(numbers))
		return
	}
	h.test(t)
}

// A mutationRun tests mutants and logs the results to a file. Each mutant gets a line that says
// what detected it. If a mutant affects no simulated run, a second line names the first unit test
// that detects it.
type mutationRun struct {
	program Program
	mutants []mutant
	known   string
	file    *os.File
}

func (h *mutationRun) record(number int, result string) {
	line := fmt.Sprintf("%v\t%s\n", &h.mutants[number-1], result)
	h.known += line
	h.file.WriteString(line)
}

// result returns the first result that the file has for a mutant, or "".
func (h *mutationRun) result(number int) string {
	_, rest, _ := strings.Cut(h.known, h.mutants[number-1].String()+"\t")
	result, _, _ := strings.Cut(rest, "\n")
	return result
}

// run runs the simulations for each of the given mutants that is not yet in the file.
func (h *mutationRun) run(t *testing.T, numbers []int) {
	var left []int
	for _, number := range numbers {
		if h.result(number) == "" {
			left = append(left, number)
		}
	}
	for len(left) > 0 {
		report := func(result string) {
			h.record(left[0], result)
			left = left[1:]
		}
		if err := h.program.runMutants(t, left, report); err != nil && len(left) > 0 {
			report(abortedResult + err.Error()) // the mutant crashed the process
		}
	}
}

// test runs the package's tests on each mutant that affects no simulated run.
func (h *mutationRun) test(t *testing.T) {
	const tested = "tests: "
	for i := range h.mutants {
		m := &h.mutants[i]
		if strings.Contains(h.known, m.String()+"\t"+unreached) && !strings.Contains(h.known, m.String()+"\t"+tested) {
			h.record(i+1, tested+h.program.firstTest(t, path.Dir(m.file), i+1))
		}
	}
}

// slowTests matches the tests to skip, which take seconds and overlap with faster ones.
const slowTests = "FindBugs|CorrectCallers|Liveness|CrashAtAnyPoint"

const noTest = "none"

// firstTest returns the name of the first test of a package that detects a mutant, or [noTest].
func (p Program) firstTest(t *testing.T, dir string, number int) string {
	program := filepath.Join(p.dir, strings.ReplaceAll(dir, "/", "-")+programName)
	if _, err := os.Stat(program); err != nil {
		p.compile(t, dir, program)
		if failing := p.firstTest(t, dir, 0); failing != noTest {
			t.Fatalf("%s fails without a mutant", failing)
		}
	}
	c := exec.CommandContext(t.Context(), program, "-test.failfast", "-test.timeout=1m", "-test.skip="+slowTests)
	c.Dir = filepath.Join(p.root, filepath.FromSlash(dir))
	c.Env = append(environment(), "GOMAXPROCS=1", "RAPID_SEED=1", "RAPID_NOFAILFILE=true",
		"MUTANT="+strconv.Itoa(number))
	output, err := c.CombinedOutput()
	if err == nil {
		return noTest
	}
	if failed := failedTest.FindSubmatch(output); failed != nil {
		return string(failed[1])
	}
	return err.Error()
}

var failedTest = regexp.MustCompile(`--- FAIL: (\w+)`)

// buildMutants builds this package's test binary with all mutants.
func buildMutants(t *testing.T, all *Bug) Program {
	p := Program{dir: t.TempDir()}
	var err error
	if p.root, err = filepath.Abs(root); err != nil {
		t.Fatal(err)
	}
	overlay, err := all.Overlay(p.root, p.dir)
	if err == nil {
		_, err = gobuild.WriteOverlay(p.dir, overlay)
	}
	if err != nil {
		t.Fatal(err)
	}
	p.compile(t, "sim/internal/apps/zoo", filepath.Join(p.dir, programName))
	return p
}

// compile builds the tests of a package with all mutants.
func (p Program) compile(t *testing.T, dir, program string) {
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-overlay", filepath.Join(p.dir, "overlay.json"),
		"-o", program, "./"+dir)
	build.Dir = p.root
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
}

// runMutants runs the given mutants in a child process and calls report with the result of each. It
// returns an error if a mutant crashes the process.
func (p Program) runMutants(t *testing.T, numbers []int, report func(result string)) error {
	c := p.command(t.Context(), "-test.run=^TestMutants$", "-test.timeout=0", "-hunter", "-turns",
		strconv.FormatUint(*stressSeeds, 10), "-stress", strconv.FormatUint(*searchSeeds, 10))
	c.Stdin = strings.NewReader(strings.Trim(fmt.Sprint(numbers), "[]"))
	output, err := c.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	var other []string
	for lines := bufio.NewScanner(output); lines.Scan(); {
		if result, found := strings.CutPrefix(lines.Text(), resultPrefix); found {
			report(result)
		} else {
			other = append(other, lines.Text())
		}
	}
	err = c.Wait()
	if t.Context().Err() != nil {
		t.Fatal(t.Context().Err())
	}
	if !slices.Contains(other, baselinePassed) {
		t.Fatalf("the runs without a mutant fail: %v\n%s", err, strings.Join(other, "\n"))
	}
	return err
}

// resultPrefix starts each line on which the child process reports a mutant's result. The result
// starts with undetected if the mutant survived, and equals unreached if the mutant affects no run.
// It starts with abortedResult if the mutant exceeded a limit of this test or crashed the process. The
// line baselinePassed precedes all results.
const (
	baselinePassed = "the correct code passes"
	abortedResult  = "ABORTED: "
	resultPrefix   = "noticed by: "
	undetected     = "NOTHING: "
	unreached      = undetected + "no run can show it"
)

// A baselineRun is a run on which mutants are tested, together with its result on the correct code.
type baselineRun struct {
	scenario *scenario.Scenario
	seed     uint64
	differs  [mutation.Max]bool // the mutants that would change the run
	choices  int                // number of mutation points that the run evaluates
	baseline runSummary
}

// serveMutants is the main loop of the child process. It reads mutant numbers from standard input
// and prints the result of each.
func serveMutants(t *testing.T) {
	var began atomic.Int64
	plan := mixedRuns
	if *searchSeeds > 0 {
		plan = stressRuns
	}
	runs := plan(t)
	runBaseline(t, runs)
	fmt.Println(baselinePassed)
	beginRun := func() { began.Store(time.Now().UnixNano()) }
	beginRun()
	go enforceLimits(&began)
	numbers := bufio.NewScanner(os.Stdin)
	numbers.Split(bufio.ScanWords)
	for numbers.Scan() {
		number, err := strconv.Atoi(numbers.Text())
		if err != nil {
			t.Fatal(err)
		}
		fmt.Println(resultPrefix + tryMutant(runs, number, beginRun))
	}
}

// enforceLimits exits the process if a run uses too much memory or time.
func enforceLimits(began *atomic.Int64) {
	for range time.Tick(time.Second / 4) {
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		if m.HeapAlloc > 2<<30 || time.Since(time.Unix(0, began.Load())) > batchTimeout {
			os.Exit(1)
		}
	}
}

// mixedRuns returns the runs of a mix of scenarios like that of [blindStages].
func mixedRuns(t *testing.T) (runs []*baselineRun) {
	const few = 3
	add := func(names []string, first, last uint64, set ...scenario.Assignment) {
		for seed := first; seed <= last; seed++ {
			for _, name := range names {
				s, err := scenario.Find(name, set...)
				if err != nil {
					t.Fatal(err)
				}
				runs = append(runs, &baselineRun{scenario: s.Scenario, seed: seed})
			}
		}
	}
	storms := scenarios.Storms()
	add(storms, 1, few)
	add(scenarios.Sound()[len(storms):], 1, few)
	add(storms, few+1, *stressSeeds)
	add([]string{chaos, "membership-storm"}, 1, 2*few, scenario.Assignment{Key: "protocol", Value: "multipaxos"})
	return runs
}

// newMutationLab returns a Lab that computes only what mutation testing compares.
func newMutationLab() *lab.Lab { return &lab.Lab{Unread: lab.Unread{Marks: true, Numbers: true}} }

// runBaseline runs the correct code, and records in each run which mutants would change it.
func runBaseline(t *testing.T, runs []*baselineRun) {
	l := newMutationLab()
	for _, c := range runs {
		clear(mutation.Differs[:])
		mutation.Left = 0
		r := l.Run(c.scenario, c.seed, nil)
		c.differs = mutation.Differs
		c.choices = -mutation.Left
		c.baseline = summaryOf(&r)
		if r.Status != lab.Pass {
			t.Fatalf("%s with seed %d: the correct code is %s", c.scenario.Name, c.seed, r.Status)
		}
	}
}

// A runSummary holds the values that are compared between two runs, or their sums over several
// runs.
type runSummary struct {
	hash                       trace.Hash
	events, messages, answered uint64
}

func summaryOf(r *lab.Result) runSummary {
	return runSummary{r.Hash, r.Events, r.Messages, uint64(r.Ops.Answered())}
}

func (r *runSummary) add(other runSummary) {
	r.events += other.events
	r.messages += other.messages
	r.answered += other.answered
}

// These constants limit the testing of one mutant. Only the runs that the mutant affects are
// repeated: the first firstRuns of them, and a sample of sampledRuns from the rest. If the first
// equivalentAfter runs all produce the baseline's trace, the mutant is considered equivalent to the
// correct code. With -stress, all affected runs are repeated, so that the result is that of a sweep.
const (
	firstRuns       = 200
	sampledRuns     = 200
	equivalentAfter = 200
)

// runsFor returns the runs on which to test a mutant, and the total number of runs that it affects.
func runsFor(runs []*baselineRun, number int) (chosen []*baselineRun, affected int) {
	for _, c := range runs {
		if c.differs[number] {
			chosen = append(chosen, c)
		}
	}
	affected = len(chosen)
	if rest := affected - firstRuns; rest > sampledRuns && *searchSeeds == 0 {
		for i := range sampledRuns {
			chosen[firstRuns+i] = chosen[firstRuns+i*rest/sampledRuns]
		}
		chosen = chosen[:firstRuns+sampledRuns]
	}
	return chosen, affected
}

// tryMutant tests a mutant and describes the run that detected it. If the mutant survived,
// tryMutant describes its effect on the runs instead. It calls beginRun before each run.
func tryMutant(runs []*baselineRun, number int, beginRun func()) string {
	var mutants, baseline runSummary
	l := newMutationLab()
	runs, affected := runsFor(runs, number)
	differing := 0
	for i, c := range runs {
		if i == equivalentAfter && differing == 0 && *searchSeeds == 0 {
			break
		}
		beginRun()
		r, panicText := c.run(l, number)
		switch {
		case mutation.Left <= 0:
			return fmt.Sprintf(abortedResult+"%s %d: far more work than the correct code", c.scenario.Name, c.seed)
		case panicText != "":
			return fmt.Sprintf("%s %d: %s", c.scenario.Name, c.seed, panicText)
		case r.Violation != nil && r.Status == lab.Violated:
			return fmt.Sprintf("%s %d: %v", c.scenario.Name, c.seed, r.Violation.Check)
		case r.Status == lab.Undecided:
			return fmt.Sprintf(abortedResult+"%s %d: the run is inconclusive", c.scenario.Name, c.seed)
		case r.Status != lab.Pass:
			return fmt.Sprintf("%s %d: %s %s", c.scenario.Name, c.seed, r.Status, strings.Join(r.Unmet, "; "))
		case r.Hash != c.baseline.hash:
			differing++
			mutants.add(summaryOf(&r))
			baseline.add(c.baseline)
		}
	}
	if affected == 0 {
		return unreached
	}
	if differing == 0 {
		return fmt.Sprintf(undetected+"the same records, %d runs", affected)
	}
	percent := func(a, b uint64) int64 { return int64(a*100/max(b, 1)) - 100 }
	return fmt.Sprintf(undetected+"other records, %d runs, %d%%; events %+d%%, messages %+d%%, answers %+d%%",
		affected, 100*differing/len(runs), percent(mutants.events, baseline.events),
		percent(mutants.messages, baseline.messages), percent(mutants.answered, baseline.answered))
}

// run repeats the run with the given mutant. panicText is not empty if the simulator itself
// panicked.
func (c *baselineRun) run(l *lab.Lab, number int) (r lab.Result, panicText string) {
	mutation.Chosen = number
	mutation.Left = 1_000_000 + 20*c.choices
	defer func() {
		mutation.Chosen = 0
		if value := recover(); value != nil {
			panicText = fmt.Sprint(value)
			*l = *newMutationLab() // the panic left the Lab in an inconsistent state
		}
	}()
	return l.Run(c.scenario, c.seed, nil), ""
}
