package command

import (
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"raftkv/sim/internal/apps/explore"
	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/results"
	"raftkv/sim/internal/sysinfo"
	"raftkv/sim/internal/text"
	"raftkv/sim/scenario"
)

// exploreFlags are the flags of sim explore.
type exploreFlags struct{ *options }

// exploreMemory is how many megabytes the states may take, unless a flag says otherwise, or there
// is less.
const exploreMemory = 2000

// aroundStates is how much memory the search may take besides the states, in bytes.
const aroundStates = 200 << 20

// memoryForStates returns how many megabytes the states may take of what there is.
func memoryForStates() uint64 {
	all := sysinfo.Memory()
	return max(1, min(exploreMemory, max(all/2, all-min(all, aroundStates))>>20))
}

// requestsWithCopies is how many requests a leader sends each follower if messages can arrive
// again. Otherwise one that does so again and again could have it send others without end.
const requestsWithCopies = 5

// historyKind is the kind of files that hold a history.
var historyKind = results.Kind{By: "sim explore", Is: explore.IsHistory}

// runExplore is sim explore.
func runExplore(sh *shell, o *options, operands []string) (int, error) {
	e := exploreFlags{o}
	if err := e.check(sh, operands); err != nil {
		return exitInvalid, err
	}
	if code, err := try("-o", e.file, historyKind); err != nil {
		return code, err
	}
	if code, err := try("-resume", e.resume, searchKind); err != nil {
		return code, err
	}
	e.announce(sh)
	// Without a limit, the garbage collector would let the program take twice as much.
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(int64(e.memoryLimit())))
	stop := newStopping(e.budget)
	defer stop.release()
	result, err := e.search(sh, stop)
	if err != nil {
		return exitInvalid, err
	}
	if result.States == 0 && result.Stuck != "" { // there is nothing to report on
		sh.tell("sim: %s", result.Stuck)
		return exitUndecided, nil
	}
	err = result.Write(sh.stdout, &e.scope, text.FitWidth(sh.width))
	code := exitUndecided
	switch {
	case result.Broken != nil:
		code, err = exitViolation, errors.Join(err, e.show(sh, &result))
	case result.Ended:
		code = exitPass
	case stop.caught() != 0:
		code = exitSignal + int(stop.caught())
	case result.Err != nil:
		err = errors.Join(err, result.Err)
	case result.Stuck != "":
		sh.tell("sim: %s", result.Stuck)
	case result.Full && e.memoryLimit() == sysinfo.Memory():
		sh.tell("sim: the search needs more than the %d megabytes of memory that it can have here",
			sysinfo.Memory()>>20)
	case result.Full:
		sh.tell("sim: the states take more than %d megabytes; -memory allows for more", e.memory)
	}
	switch {
	case e.quiet:
	case result.Scenario != nil && e.file == "" && len(result.History) > 0:
		sh.tell("with -o FILE this history becomes a scenario, to replay and to look at")
	case !result.Ended && result.Broken == nil && e.resume == "":
		sh.tell("with -resume FILE a search can go on later where it has stopped")
	}
	return code, err
}

// memoryLimit returns how many bytes the program may take.
func (e *exploreFlags) memoryLimit() uint64 {
	return min(sysinfo.Memory(), e.memory<<20+aroundStates)
}

// isFull reports whether the search needs almost all the memory that it may take.
func (e *exploreFlags) isFull() bool {
	_, inUse := sysinfo.Taken()
	return inUse > e.memoryLimit()/10*9
}

// check reads where the histories begin, and returns what is wrong with the flags.
func (e *exploreFlags) check(sh *shell, operands []string) (err error) {
	if len(operands) > 0 {
		err = e.beginAt(sh, operands[0])
	} else {
		err = e.beginAtStart(sh)
	}
	if err != nil {
		return err
	}
	if !e.given["memory"] {
		e.memory = memoryForStates()
	}
	if e.scope.Copies && e.scope.Requests == 0 {
		e.scope.Requests = requestsWithCopies
	}
	if e.workers < 1 || e.memory < 1 {
		return errors.New("-j and -memory want more than 0")
	}
	if e.known && e.file == "" {
		return errors.New("-known is about the file of -o, want that too")
	}
	err = e.scope.Check()
	e.scope.Inflight = max(1, e.scope.Inflight) // 0 is as good
	e.scope.Batch = max(1, e.scope.Batch)
	return err
}

// announce prints an estimate of the number of states.
func (e *exploreFlags) announce(sh *shell) {
	if e.quiet {
		return
	}
	switch states := e.scope.Size(); {
	case states >= explore.Countless:
		sh.tell("%v: far too many states to go through all", &e.scope)
	case states > 0:
		sh.tell("%v: some %s states, by an estimate that may be wrong by a factor of ten",
			&e.scope, text.Grouped(states))
	default:
		sh.tell("%v: nobody knows how many states", &e.scope)
	}
}

// search goes through the states, and shows how far it is.
func (e *exploreFlags) search(sh *shell, stop *stopping) (explore.Result, error) {
	progress := newProgressLine(sh)
	options := explore.Options{
		Together: sideBySide(e.workers), GoOn: goesOnce(stop), IsFull: e.isFull,
		Tell: func(states uint64, depth int) {
			if e.quiet {
				return
			}
			progress.show(func(after time.Duration) string {
				return fmt.Sprintf("%s states, to which up to %d events lead; %s a second",
					text.Grouped(states), depth, rate(states, after))
			})
		},
		Restarted: func(why string) {
			if !e.quiet {
				sh.paint("")
				sh.tell("begins anew, with more states: %s", why)
			}
		},
	}
	kept := keptSearch{sh: sh, path: e.resume}
	if e.resume != "" {
		earlier, err := kept.goOn(&options, e.scope.Protocol)
		if err != nil {
			return explore.Result{}, err
		}
		defer earlier.Close()
	}
	result := explore.Explore(e.scope, options)
	if result.Ended {
		kept.forget()
	}
	if result.Err != nil && result.States == 0 {
		return result, fmt.Errorf("-resume %s: %w", text.Word(e.resume), result.Err)
	}
	if !e.quiet {
		progress.end(result.States, "states")
	}
	return result, nil
}

// goesOnce returns a function that reports whether to go on. Once it says yes, unless the user has
// stopped it: a search that is resumed gets further each time, even if reading its file takes all
// the time that it has.
func goesOnce(stop *stopping) func() bool {
	begun := false
	return func() bool {
		first := !begun
		begun = true
		return stop.goesOn() || first && stop.caught() == 0
	}
}

// sideBySide returns a function that does things on so many cores.
func sideBySide(workers int) func(n int, do func(i int)) {
	return func(n int, do func(i int)) {
		var next atomic.Int64
		var group sync.WaitGroup
		var bug atomic.Value
		for range min(workers, n) {
			group.Go(func() {
				defer func() {
					if p := recover(); p != nil {
						bug.Store(fmt.Sprint(p))
					}
				}()
				for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
					do(i)
				}
			})
		}
		group.Wait()
		if p := bug.Load(); p != nil {
			panic(p)
		}
	}
}

// show tells the history that breaks a rule, and keeps it as a scenario if that is wanted.
func (e *exploreFlags) show(sh *shell, r *explore.Result) error {
	var told error
	for i, event := range r.History {
		_, err := fmt.Fprintf(sh.stdout, "%4d  %s\n", i+1, event)
		told = errors.Join(told, err)
	}
	switch {
	case e.file == "" || len(r.History) == 0:
		return told
	case r.Scenario == nil:
		sh.tell("sim: -o: this transcript writes the disks of its servers, which no scenario " +
			"can. The events above are all there is")
		return told
	}
	file, fails := e.judged(r)
	if !fails {
		sh.tell("sim: %s shows the events, but no check fails there: what is wrong stays within "+
			"a server", e.file)
	}
	err := results.Create(e.file, historyKind, func(w io.Writer) error {
		_, err := io.WriteString(w, file)
		return err
	})
	if err == nil {
		_, err = fmt.Fprintf(sh.stdout, "\nreplay %s -scenario %s\n", sh.name(), text.Word(e.file))
	}
	return errors.Join(told, err)
}

// judged returns the scenario of a history, and whether a check fails in it. That may be another
// check than the rule that is broken, since the checks see what servers do, and not what they
// remember.
func (e *exploreFlags) judged(r *explore.Result) (file string, fails bool) {
	file = r.Scenario("")
	s, err := scenario.Parse("history", []byte(file))
	if err != nil {
		panic("sim: the scenario of a history: " + err.Error())
	}
	seed := uint64(1)
	if s.Seed != nil {
		seed = *s.Seed
	}
	thorough := timelimit.Lab{Thorough: true}
	result := thorough.Run(s, seed, nil)
	if result.Violation == nil {
		return file, false
	}
	name := result.Violation.Check.String()
	for _, v := range result.Violations {
		if v.Check.String() == string(r.Broken.Rule) {
			name = v.Check.String()
		}
	}
	if e.known {
		file = r.Scenario(name)
	}
	if name != string(r.Broken.Rule) {
		file = strings.Replace(file, "\n", "\n# In a run the check "+name+" fails.\n", 1)
	}
	return file, true
}
