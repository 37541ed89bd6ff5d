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
	"raftkv/sim/internal/marker"
	"raftkv/sim/internal/results"
	"raftkv/sim/internal/sysinfo"
	"raftkv/sim/internal/text"
	"raftkv/sim/scenario"
)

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
var historyKind = results.Kind{By: "sim explore", Is: marker.IsExplore}

// exploreOptions holds the flags of sim explore.
type exploreOptions struct {
	setOptions
	flagOrigins
	scope        explore.Scope
	event        eventNumber
	part, resume string
	file         string // -o
	known, quiet bool
	budget       time.Duration // 0 means no limit
	memory       uint64        // megabytes
	workers      int
}

func (o *exploreOptions) flags() []flagDefinition {
	return []flagDefinition{
		{"servers", "N", &o.scope.Servers, "3", `how many servers there are`},
		{"event", "N", &o.event, "",
			`begin after that event of the run, or after so many commands of the transcript`},
		{"part", "LABEL", &o.part, "",
			`begin at the end of the part of a transcript whose comment begins with (LABEL)`},
		{"terms", "N", &o.scope.Terms, "2",
			`no server goes beyond term N; from a moment, beyond N more terms, and there 1`},
		{"timeouts", "N", &o.scope.Timeouts, "",
			`how many election timeouts run out at most, in all; any number if not given`},
		{"commands", "N", &o.scope.Commands, "1",
			`how many commands clients ask for, in all; from a moment none`},
		{"change", "VOTERS", &o.scope, "",
			`an operator asks once, of any leader at any time, for these voters: n1,n2,n4. Those
			that are new learn until then. Up to three changes, in any order`},
		{"crashes", "N", &o.scope.Crashes, "",
			`how many crashes there are, in all; the server starts again at once`},
		{"heartbeats", "N", &o.scope.Heartbeats, "", `how often leaders send heartbeats, in all`},
		{"snapshots", "N", &o.scope.Snapshots, "", `how many snapshots servers take, in all`},
		{"reads", "N", &o.scope.Reads, "",
			`how many reads leaders accept, in all, to answer them without an entry`},
		{"transfers", "N", &o.scope.Transfers, "",
			`how often leaders are asked to hand over to any other server, in all`},
		{"inflight", "N", &o.scope.Inflight, "1",
			`how many requests with entries are on their way to a follower at once`},
		{"batch", "N", &o.scope.Batch, "1", `how many entries a request has at most`},
		{"pre-vote", "", &o.scope.PreVote, "",
			`servers ask whether they could win before they stand for election`},
		{"check-quorum", "", &o.scope.CheckQuorum, "",
			`leaders step down if no majority answers them, and nobody votes against a leader that
			it hears from`},
		{"copies", "", &o.scope.Copies, "", `any message may arrive again and again`},
		{"requests", "N", &o.scope.Requests, "",
			`how many requests a leader sends each follower at most; with -copies 5 if not given, as
			leaders answer each copy`},
		{"slow-disks", "", &o.scope.SlowDisks, "",
			`a disk may write later; a crash loses what it has not written`},
		{"theorems", "", &o.scope.Theorems, "",
			`check only what Raft promises, and no lemmas; see sim help checks`},
		{"set", "KEY=VALUE", &o.set, "",
			`protocol=NAME: what the servers run; of a run any value of its scenario. The ballots
			that servers of MultiPaxos try first are all term 1, and so on`},
		{"o", "FILE", &o.file, "",
			`write a history that breaks a rule as a scenario, for sim run and the others. It fails
			until the bug is fixed`},
		{"known", "", &o.known, "",
			`the scenario says that it fails: it passes until the bug is fixed`},
		{"budget", "T", &o.budget, "", `end after this time, such as 10m`},
		{"resume", "FILE", &o.resume, "",
			`go on where a search has stopped, if FILE has one; and keep this one there every few
			minutes, and if it is interrupted, or its time or memory is over`},
		{"memory", "N", &o.memory, "",
			`how many megabytes the states may take; if not given 2000, or less where the machine,
			its container or GOMEMLIMIT has less`},
		{"j", "N", &o.workers, "",
			`how many cores to use; all if not given. The result does not depend on it`},
		{"q", "", &o.quiet, "", `print only the result`},
	}
}

// run model-checks a small cluster.
func (o *exploreOptions) run(sh *shell, operands []string) (int, error) {
	if err := o.check(sh, operands); err != nil {
		return exitInvalid, err
	}
	if code, err := try("-o", o.file, historyKind); err != nil {
		return code, err
	}
	if code, err := try("-resume", o.resume, searchKind); err != nil {
		return code, err
	}
	o.announce(sh)
	// Without a limit, the garbage collector would let the program take twice as much.
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(int64(o.memoryLimit())))
	stop := newStopping(o.budget)
	defer stop.release()
	result, err := o.search(sh, stop)
	if err != nil {
		return exitInvalid, err
	}
	if result.States == 0 && result.Stuck != "" { // there is nothing to report on
		sh.tell("sim: %s", result.Stuck)
		return exitUndecided, nil
	}
	err = result.Write(sh.stdout, &o.scope, text.FitWidth(sh.width))
	code := exitUndecided
	switch {
	case result.Broken != nil:
		code, err = exitViolation, errors.Join(err, o.show(sh, &result))
	case result.Ended:
		code = exitPass
	case stop.caught() != 0:
		code = exitSignal + int(stop.caught())
	case result.Err != nil:
		err = errors.Join(err, result.Err)
	case result.Stuck != "":
		sh.tell("sim: %s", result.Stuck)
	case result.Full && o.memoryLimit() == sysinfo.Memory():
		sh.tell("sim: the search needs more than the %d megabytes of memory that it can have here",
			sysinfo.Memory()>>20)
	case result.Full:
		sh.tell("sim: the states take more than %d megabytes; -memory allows for more", o.memory)
	}
	switch {
	case o.quiet:
	case result.Scenario != nil && o.file == "" && len(result.History) > 0:
		sh.tell("with -o FILE this history becomes a scenario, to replay and to look at")
	case !result.Ended && result.Broken == nil && o.resume == "":
		sh.tell("with -resume FILE a search can go on later where it has stopped")
	}
	return code, err
}

// memoryLimit returns how many bytes the program may take.
func (o *exploreOptions) memoryLimit() uint64 {
	return min(sysinfo.Memory(), o.memory<<20+aroundStates)
}

// isFull reports whether the search needs almost all the memory that it may take.
func (o *exploreOptions) isFull() bool {
	_, inUse := sysinfo.Taken()
	return inUse > o.memoryLimit()/10*9
}

// check reads where the histories begin, and returns what is wrong with the flags.
func (o *exploreOptions) check(sh *shell, operands []string) (err error) {
	if len(operands) > 0 {
		err = o.beginAt(sh, operands[0])
	} else {
		err = o.beginAtStart(sh)
	}
	if err != nil {
		return err
	}
	if !o.given("memory") {
		o.memory = memoryForStates()
	}
	if o.scope.Copies && o.scope.Requests == 0 {
		o.scope.Requests = requestsWithCopies
	}
	if o.workers < 1 || o.memory < 1 {
		return errors.New("-j and -memory want more than 0")
	}
	if o.known && o.file == "" {
		return errors.New("-known is about the file of -o, want that too")
	}
	err = o.scope.Check()
	o.scope.Inflight = max(1, o.scope.Inflight) // 0 is as good
	o.scope.Batch = max(1, o.scope.Batch)
	return err
}

// announce prints an estimate of the number of states.
func (o *exploreOptions) announce(sh *shell) {
	if o.quiet {
		return
	}
	switch states := o.scope.Size(); {
	case states >= explore.Countless:
		sh.tell("%v: far too many states to go through all", &o.scope)
	case states > 0:
		sh.tell("%v: some %s states, by an estimate that may be wrong by a factor of ten",
			&o.scope, text.Grouped(states))
	default:
		sh.tell("%v: nobody knows how many states", &o.scope)
	}
}

// search goes through the states, and shows how far it is.
func (o *exploreOptions) search(sh *shell, stop *stopping) (explore.Result, error) {
	progress := newProgressLine(sh)
	options := explore.Options{
		Together: sideBySide(o.workers), GoOn: goesOnce(stop), IsFull: o.isFull,
		Tell: func(states uint64, depth int) {
			if o.quiet {
				return
			}
			progress.show(func(after time.Duration) string {
				return fmt.Sprintf("%s states, to which up to %d events lead; %s a second",
					text.Grouped(states), depth, rate(states, after))
			})
		},
		Restarted: func(why string) {
			if !o.quiet {
				sh.paint("")
				sh.tell("begins anew, with more states: %s", why)
			}
		},
	}
	kept := keptSearch{sh: sh, path: o.resume}
	if o.resume != "" {
		earlier, err := kept.goOn(&options, o.scope.Protocol)
		if err != nil {
			return explore.Result{}, err
		}
		defer earlier.Close()
	}
	result := explore.Explore(o.scope, options)
	if result.Ended {
		kept.forget()
	}
	if result.Err != nil && result.States == 0 {
		return result, fmt.Errorf("-resume %s: %w", text.Word(o.resume), result.Err)
	}
	if !o.quiet {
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
func (o *exploreOptions) show(sh *shell, r *explore.Result) error {
	var told error
	for i, event := range r.History {
		_, err := fmt.Fprintf(sh.stdout, "%4d  %s\n", i+1, event)
		told = errors.Join(told, err)
	}
	switch {
	case o.file == "" || len(r.History) == 0:
		return told
	case r.Scenario == nil:
		sh.tell("sim: -o: this transcript writes the disks of its servers, which no scenario " +
			"can. The events above are all there is")
		return told
	}
	file, fails := o.judged(r)
	if !fails {
		sh.tell("sim: %s shows the events, but no check fails there: what is wrong stays within "+
			"a server", o.file)
	}
	err := results.Create(o.file, historyKind, func(w io.Writer) error {
		_, err := io.WriteString(w, file)
		return err
	})
	if err == nil {
		_, err = fmt.Fprintf(sh.stdout, "\nreplay %s -scenario %s\n", sh.name(), text.Word(o.file))
	}
	return errors.Join(told, err)
}

// judged returns the scenario of a history, and whether a check fails in it. That may be another
// check than the rule that is broken, since the checks see what servers do, and not what they
// remember.
func (o *exploreOptions) judged(r *explore.Result) (file string, fails bool) {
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
	if o.known {
		file = r.Scenario(name)
	}
	if name != string(r.Broken.Rule) {
		lines := strings.SplitAfterN(file, "\n", 3) // the marker, the title, and the rest
		file = lines[0] + lines[1] + "# In a run the check " + name + " fails.\n" + lines[2]
	}
	return file, true
}
