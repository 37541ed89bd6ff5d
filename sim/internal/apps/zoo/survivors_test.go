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
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"raftkv/scenarios"
	_ "raftkv/sim/guest/multipaxos"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/gobuild"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
	"raftkv/testdata/mutation"
)

var (
	survivors = flag.String("survivors", "", "hunt mutants, and add to this file what noticed each that it lacks")
	mutate    = flag.String("mutate", "", "only files whose names begin so, for example raft/")
	turns     = flag.Uint64("turns", 200, "with how many seeds of each storm a mutant is hunted")
	hunter    = flag.Bool("hunter", false, "this is the program with all mutants: see hunt")
)

// TestMutants hunts mutants, on demand:
//
//	go test ./sim/internal/apps/zoo -run Mutants -timeout 0 -mutate raft/ -survivors survivors.txt
//
// What it leaves is for people to sort: mutants that change nothing, those that cost time only, and holes. It goes on
// where an earlier one has stopped.
func TestMutants(t *testing.T) {
	if *hunter {
		huntMutants(t)
		return
	}
	mutants, all, err := breed(root, *mutate)
	if err != nil {
		t.Fatal(err)
	}
	if len(mutants) < 2000 && *mutate == "" {
		t.Errorf("there are only %d mutants", len(mutants))
	}
	if *survivors == "" {
		t.Skipf("%d mutants are hunted with -survivors FILE", len(mutants))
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
	h := huntOfMutants{program: plantMutants(t, &all), mutants: mutants, known: string(known), file: file}
	h.run(t)
	h.test(t)
}

// huntOfMutants hunts mutants, and keeps what noticed them in a file: for each a line, and for one that no run can show
// a second line, with the first test of its package that notices it.
type huntOfMutants struct {
	program Program
	mutants []mutant
	known   string
	file    *os.File
}

func (h *huntOfMutants) tell(number int, how string) {
	line := fmt.Sprintf("%v\t%s\n", &h.mutants[number-1], how)
	h.known += line
	h.file.WriteString(line)
}

// run has all mutants that the file lacks go through the runs of a hunt.
func (h *huntOfMutants) run(t *testing.T) {
	var left []int
	for i := range h.mutants {
		number := i*stride%len(h.mutants) + 1
		if !strings.Contains(h.known, h.mutants[number-1].String()+"\t") {
			left = append(left, number)
		}
	}
	for len(left) > 0 {
		tell := func(how string) {
			h.tell(left[0], how)
			left = left[1:]
		}
		if err := h.program.hunt(t, left, tell); err != nil && len(left) > 0 {
			tell(err.Error()) // it has ended the program
		}
	}
}

// test has the tests of their packages look for those that no run can show.
func (h *huntOfMutants) test(t *testing.T) {
	const tested = "tests: "
	for i := range h.mutants {
		m := &h.mutants[i]
		if strings.Contains(h.known, m.String()+"\t"+unseen) && !strings.Contains(h.known, m.String()+"\t"+tested) {
			h.tell(i+1, tested+h.program.firstTest(t, path.Dir(m.file), i+1))
		}
	}
}

// slow are tests that take seconds, and try what others do too.
const slow = "FindBugs|CorrectCallers|Liveness|CrashAtAnyPoint"

const noTest = "none"

// firstTest returns the first test of a package that notices a mutant, or [noTest].
func (p Program) firstTest(t *testing.T, folder string, number int) string {
	program := filepath.Join(p.folder, strings.ReplaceAll(folder, "/", "-")+programName)
	if _, err := os.Stat(program); err != nil {
		p.compile(t, folder, program)
		if failing := p.firstTest(t, folder, 0); failing != noTest {
			t.Fatalf("%s fails without a mutant", failing)
		}
	}
	c := exec.CommandContext(t.Context(), program, "-test.failfast", "-test.timeout=1m", "-test.skip="+slow)
	c.Dir = filepath.Join(p.root, filepath.FromSlash(folder))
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

// stride spreads the first mutants over the whole code; it is a prime.
const stride = 99_991

// plantMutants builds these tests with all mutants.
func plantMutants(t *testing.T, all *Bug) Program {
	p := Program{folder: t.TempDir()}
	var err error
	if p.root, err = filepath.Abs(root); err != nil {
		t.Fatal(err)
	}
	overlay, err := all.Overlay(p.root, p.folder)
	if err == nil {
		_, err = gobuild.WriteOverlay(p.folder, overlay)
	}
	if err != nil {
		t.Fatal(err)
	}
	p.compile(t, "sim/internal/apps/zoo", filepath.Join(p.folder, programName))
	return p
}

// compile builds the tests of a package with all mutants.
func (p Program) compile(t *testing.T, folder, program string) {
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-overlay", filepath.Join(p.folder, "overlay.json"),
		"-o", program, "./"+folder)
	build.Dir = p.root
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
}

// hunt has a program hunt the mutants of these numbers, and tells of each what noticed it. It is an error if one ends
// the program.
func (p Program) hunt(t *testing.T, numbers []int, tell func(how string)) error {
	c := p.command(t.Context(), "-test.run=^TestMutants$", "-test.timeout=0", "-hunter", "-turns",
		strconv.FormatUint(*turns, 10))
	c.Stdin = strings.NewReader(strings.Trim(fmt.Sprint(numbers), "[]"))
	output, err := c.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(output); lines.Scan(); {
		if how, found := strings.CutPrefix(lines.Text(), answer); found {
			tell(how)
		}
	}
	err = c.Wait()
	if t.Context().Err() != nil {
		t.Fatal(t.Context().Err())
	}
	return err
}

// answer begins the lines in which the hunter says what noticed a mutant. If nothing did, that is unnoticed; if nothing
// could, unseen.
const (
	answer    = "noticed by: "
	unnoticed = "NOTHING: "
	unseen    = unnoticed + "no run can show it"
)

// course is a run through which mutants have to go, and what the correct code does there.
type course struct {
	scenario *scenario.Scenario
	seed     uint64
	differs  [mutation.Max]bool // which mutants would do something else
	choices  int                // how many there are
	sound    courseResult
}

// huntMutants answers for each number that it reads what notices the mutant.
func huntMutants(t *testing.T) {
	var began atomic.Int64
	courses := coursesOf(t)
	began.Store(time.Now().UnixNano())
	go watchOver(&began)
	numbers := bufio.NewScanner(os.Stdin)
	numbers.Split(bufio.ScanWords)
	for numbers.Scan() {
		number, err := strconv.Atoi(numbers.Text())
		if err != nil {
			t.Fatal(err)
		}
		began.Store(time.Now().UnixNano())
		fmt.Println(answer + notice(courses, number))
	}
}

// watchOver ends the program when a mutant takes all memory, or too long.
func watchOver(began *atomic.Int64) {
	for range time.Tick(time.Second / 4) {
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		if m.HeapAlloc > 2<<30 || time.Since(time.Unix(0, began.Load())) > partTimeout {
			os.Exit(1)
		}
	}
}

// coursesOf returns the runs of a hunt for a bug of which nothing is known, as [unforeseen] does.
func coursesOf(t *testing.T) (courses []*course) {
	const few = 3
	add := func(names []string, first, last uint64, set ...scenario.Assignment) {
		for seed := first; seed <= last; seed++ {
			for _, name := range names {
				s, err := scenario.Find(name, set...)
				if err != nil {
					t.Fatal(err)
				}
				courses = append(courses, &course{scenario: s.Scenario, seed: seed})
			}
		}
	}
	storms := scenarios.Storms()
	add(storms, 1, few)
	add(scenarios.Sound()[len(storms):], 1, few)
	add(storms, few+1, *turns)
	add([]string{chaos, "membership-storm"}, 1, 2*few, scenario.Assignment{Key: "protocol", Value: "multipaxos"})
	l := new(lab.Lab)
	for _, c := range courses {
		clear(mutation.Differs[:])
		mutation.Left = 0
		r := l.Run(c.scenario, c.seed, nil)
		c.differs, c.choices = mutation.Differs, -mutation.Left
		if c.sound = numbersOf(&r); r.Status != lab.Pass {
			t.Errorf("%s with seed %d: the correct code is %s", c.scenario.Name, c.seed, r.Status)
		}
	}
	return courses
}

// courseResult is what is compared of two runs, and of sums of them.
type courseResult struct {
	hash                       trace.Hash
	events, messages, answered uint64
}

func numbersOf(r *lab.Result) courseResult {
	return courseResult{r.Hash, r.Events, r.Messages, uint64(r.Ops.Answered())}
}

func (r *courseResult) add(other courseResult) {
	r.events, r.messages, r.answered = r.events+other.events, r.messages+other.messages, r.answered+other.answered
}

// A mutant has to go through the first of the courses that can show it, and through some of the others. After so many
// with the same records, and none with others, it counts as the correct code.
const (
	firstCourses = 200
	otherCourses = 200
	alike        = 200
)

// coursesFor returns the courses for a mutant, and how many can show it.
func coursesFor(courses []*course, number int) (chosen []*course, able int) {
	for _, c := range courses {
		if c.differs[number] {
			chosen = append(chosen, c)
		}
	}
	able = len(chosen)
	if rest := able - firstCourses; rest > otherCourses {
		for i := range otherCourses {
			chosen[firstCourses+i] = chosen[firstCourses+i*rest/otherCourses]
		}
		chosen = chosen[:firstCourses+otherCourses]
	}
	return chosen, able
}

// notice runs a mutant, and says what noticed it, or how far it has come.
func notice(courses []*course, number int) string {
	var mutants, sound courseResult
	l := new(lab.Lab)
	courses, able := coursesFor(courses, number)
	shows := 0
	for i, c := range courses {
		if i == alike && shows == 0 {
			break
		}
		r, gaveUp := c.run(l, number)
		switch {
		case gaveUp != "":
			return fmt.Sprintf("%s %d: %s", c.scenario.Name, c.seed, gaveUp)
		case r.Violation != nil && r.Status == lab.Violated:
			return fmt.Sprintf("%s %d: %v", c.scenario.Name, c.seed, r.Violation.Check)
		case r.Status != lab.Pass:
			return fmt.Sprintf("%s %d: %s %s", c.scenario.Name, c.seed, r.Status, strings.Join(r.Unmet, "; "))
		case r.Hash != c.sound.hash:
			shows++
			mutants.add(numbersOf(&r))
			sound.add(c.sound)
		}
	}
	if able == 0 {
		return unseen
	}
	if shows == 0 {
		return fmt.Sprintf(unnoticed+"the same records, %d runs", able)
	}
	percent := func(a, b uint64) int64 { return int64(a*100/max(b, 1)) - 100 }
	return fmt.Sprintf(unnoticed+"other records, %d runs, %d%%; events %+d%%, messages %+d%%, answers %+d%%",
		able, 100*shows/len(courses), percent(mutants.events, sound.events),
		percent(mutants.messages, sound.messages), percent(mutants.answered, sound.answered))
}

// run has the mutant go through the course. gaveUp is not empty if the simulator itself has panicked.
func (c *course) run(l *lab.Lab, number int) (r lab.Result, gaveUp string) {
	mutation.Chosen, mutation.Left = number, 1_000_000+20*c.choices
	defer func() {
		mutation.Chosen = 0
		if value := recover(); value != nil {
			gaveUp = fmt.Sprint(value)
			*l = lab.Lab{} // the other one is torn
		}
	}()
	return l.Run(c.scenario, c.seed, nil), ""
}
