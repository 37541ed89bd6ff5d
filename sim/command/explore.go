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
		{"servers", "N", &o.scope.Servers, "3", `the number of servers`},
		{"event", "N", &o.event, "",
			`start from the state after event N of a run (for a transcript, after its first N
			commands)`},
		{"part", "LABEL", &o.part, "",
			`start from the state after the transcript section whose comment begins with (LABEL)`},
		{"terms", "N", &o.scope.Terms, "2",
			`allow terms up to N. When starting from a run or transcript, allow N more terms (1 by
			default)`},
		{"timeouts", "N", &o.scope.Timeouts, "",
			`allow at most N election timeouts (default unlimited)`},
		{"early-timeouts", "", &o.scope.EarlyTimeouts, "",
			`let a server's election timer fire before its separate timer for the minimum election
			timeout has fired, as can happen after a pause`},
		{"commands", "N", &o.scope.Commands, "1",
			`allow N client commands (none by default when starting from a run or transcript)`},
		{"change", "VOTERS", &o.scope, "",
			`allow one membership change to these voters, such as n1,n2,n4; new servers start as
			learners. Repeat the flag for up to three changes, which can occur in any order`},
		{"crashes", "N", &o.scope.Crashes, "", `allow N crashes, each followed by a restart`},
		{"heartbeats", "N", &o.scope.Heartbeats, "", `allow N heartbeat timeouts`},
		{"snapshots", "N", &o.scope.Snapshots, "", `allow N snapshots`},
		{"snapshot-chunk", "BYTES", &o.scope.SnapshotChunk, "",
			`send snapshots in chunks of this size; a snapshot has 5 bytes, or 16 if it includes a
			command (default one chunk)`},
		{"reads", "N", &o.scope.Reads, "", `allow N ReadIndex reads`},
		{"transfers", "N", &o.scope.Transfers, "", `allow N leadership transfers`},
		{"unreachable", "N", &o.scope.Unreachable, "",
			`allow N reports from the transport that another server is down`},
		{"inflight", "N", &o.scope.Inflight, "1",
			`pipeline up to N AppendEntries requests to each follower`},
		{"batch", "N", &o.scope.Batch, "1", `batch up to N entries in one request`},
		{"pre-vote", "", &o.scope.PreVote, "", `enable PreVote`},
		{"check-quorum", "", &o.scope.CheckQuorum, "",
			`enable CheckQuorum, including leader stickiness`},
		{"copies", "", &o.scope.Copies, "", `let the network duplicate messages without limit`},
		{"requests", "N", &o.scope.Requests, "",
			`allow at most N requests from a leader to each follower (default unlimited). With
			-copies the default is 5, because every duplicate can cause another request`},
		{"slow-disks", "", &o.scope.SlowDisks, "",
			`make disk writes asynchronous; a crash loses the writes that are not synced`},
		{"theorems", "", &o.scope.Theorems, "",
			`check only Raft's safety properties, not the invariants; see sim help checks`},
		{"set", "KEY=VALUE", &o.set, "",
			`select the implementation with protocol=NAME. When starting from a run, you can
			override any scenario key. For MultiPaxos, each server's first ballot counts as term 1,
			its second as term 2, and so on`},
		{"o", "FILE", &o.file, "",
			`write the counterexample to FILE as a scenario that fails until the bug is fixed`},
		{"known", "", &o.known, "",
			`mark the violation as expected in the scenario that -o writes, so that the scenario
			passes until the bug is fixed`},
		{"budget", "T", &o.budget, "", `stop after this duration, such as 10m`},
		{"resume", "FILE", &o.resume, "",
			`save checkpoints to FILE, and continue from it if it exists. A checkpoint is saved
			every few minutes and when the search is interrupted or runs out of time or memory`},
		{"memory", "N", &o.memory, "",
			`use at most N megabytes for states (default 2000, or less if the machine, its
			container, or GOMEMLIMIT allows less)`},
		{"j", "N", &o.workers, "",
			`use N cores (default all); the result does not depend on N`},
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
		sh.tell("sim: the search needs more than the %d MB of memory available",
			sysinfo.Memory()>>20)
	case result.Full:
		sh.tell("sim: the search exceeded its limit of %d MB; raise it with -memory", o.memory)
	}
	switch {
	case o.quiet:
	case result.Scenario != nil && o.file == "" && len(result.History) > 0:
		sh.tell("use -o FILE to save this counterexample as a scenario that you can replay")
	case !result.Ended && result.Broken == nil && o.resume == "":
		sh.tell("use -resume FILE to save an incomplete search and continue it later")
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
		return errors.New("-j and -memory must be greater than 0")
	}
	if o.known && o.file == "" {
		return errors.New("-known requires -o")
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
		sh.tell("%v: far too many states for an exhaustive search", &o.scope)
	case states > 0:
		sh.tell("%v: an estimated %s states (within a factor of 10)",
			&o.scope, text.Grouped(states))
	default:
		sh.tell("%v: no estimate of the number of states", &o.scope)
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
				return fmt.Sprintf("%s states, depth %d, %s states/s",
					text.Grouped(states), depth, rate(states, after))
			})
		},
		Restarted: func(why string) {
			if !o.quiet {
				sh.paint("")
				sh.tell("restarting with one of the state-space reductions disabled: %s", why)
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
		sh.tell("sim: -o: no scenario was written, because the transcript sets disk contents " +
			"with \"given\", and scenarios have no equivalent")
		return told
	}
	file, fails := o.judged(r)
	if !fails {
		sh.tell("sim: %s replays the counterexample but fails no check, because the violation "+
			"is visible only in a server's internal state", o.file)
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
		panic("sim: invalid scenario for a counterexample: " + err.Error())
	}
	seed := uint64(1)
	if s.Seed != nil {
		seed = *s.Seed
	}
	thorough := timelimit.Lab{Thorough: true}
	result := thorough.Run(s, seed, nil)
	if result.Violation == nil {
		return asSavedRun(file, s, ""), false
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
		file = lines[0] + lines[1] + "# A replay reports this violation as " + name + ".\n" +
			lines[2]
	}
	return asSavedRun(file, s, result.Failure()), true
}

// asSavedRun adds the simulation version, a seed, and the failure to the counterexample s. One that
// continues a run already has the first two.
func asSavedRun(file string, s *scenario.Scenario, failure string) string {
	lines := "\n"
	if !strings.Contains(file, scenario.VersionLine()) {
		lines += scenario.VersionLine()
	}
	if s.Seed == nil {
		lines += "seed = 1\n"
	}
	const firstKey = "by_hand_may_end = "
	file = strings.Replace(file, "\n"+firstKey, lines+firstKey, 1)
	return string(scenario.Recorded([]byte(file), failure, ""))
}
