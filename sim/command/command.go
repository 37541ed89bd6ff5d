// Package command is the command sim: flags in, exit codes out. Start reading at [Main]; there is a
// file for each of its commands.
package command

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strings"

	"raftkv/scenarios"
	"raftkv/sim/internal/analysis/history"
	"raftkv/sim/internal/apps/against"
	"raftkv/sim/internal/apps/study"
	"raftkv/sim/internal/apps/sweep"
	"raftkv/sim/internal/atomicfile"
	"raftkv/sim/internal/results"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/watchdog"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// The exit codes.
const (
	exitPass             = 0
	exitViolation        = 1
	exitInvalid          = 2
	exitUndecided        = 3
	exitNondeterministic = 4
	exitInternal         = 70
	exitOutput           = 74  // output could not be written
	exitSignal           = 128 // and the number of the signal that interrupted it
)

// Main runs sim with the arguments of this process, and ends the process with the exit code.
func Main() {
	endOnInterrupt()
	sh, code := shellOfProcess(), -1
	watchdog.Full = func(why string) {
		sh.tell("sim: undecided: %s", why)
		atomicfile.Abandon()
		os.Exit(exitUndecided)
	}
	defer func() {
		if code < 0 {
			code = sh.reportBug(os.Args[1:], "the goroutine was ended", debug.Stack())
		}
		atomicfile.Abandon() // what a bug in the simulator has cut short
		os.Exit(code)
	}()
	code = sim(sh, os.Args[1:])
}

// A command is something that sim can do. Its flags are in flags.go, its page of help in
// help_pages.go.
type command struct {
	task  string // for which it is the first command, "" for none
	name  string
	takes string // its operands, in the words of [wordsFor]; those in brackets can be left out
	about string // what help says of it in a line
	run   func(sh *shell, o *options, operands []string) (code int, err error)
}

// commands returns all that sim can do, in the order of sim help.
func commands() []command {
	return []command{
		{"Run", "run", "[SCENARIO]",
			"one run: its story, then the verdict; -view opens a browser", run},
		{"", "sweep", "[SCENARIO...]", "many seeds, on all cores; merge joins machines", runSweep},
		{"", "merge", "FILE...",
			"the sweeps or studies of several machines, as one", runMerge},
		{"Numbers", "study", "[SCENARIO...]",
			"which timeout, how many servers? What does a change cost?", runStudy},
		{"", "downtime", "[SCENARIO]",
			"how many minutes a year does nobody get an answer?", runDowntime},
		{"", "rehearse", "SCENARIO",
			"which step of a plan is one failure from an outage?", runRehearse},
		{"Failure", "replay", "RUN",
			"a run again, up to any event; diff finds where two runs part", replay},
		{"", "shrink", "RUN", "the smallest scenario that fails the same way", runShrink},
		{"", "cause", "RUN", "which parts a failure needs, and when it was inevitable", runCause},
		{"", "diff", "RUN [RUN]", "the first difference between two runs", diff},
		{"Show", "play", "[SCENARIO]", "a run that you change in the browser, and watch", runPlay},
		{"", "export", "FORMAT RUN",
			"a run as SVG, HTML, Mermaid, Perfetto, ShiViz or Porcupine", runExport},
		{"Scenario", "list", "[WORD...]",
			"the built-in scenarios; explain shows one with all its values", list},
		{"", "explain", "[SCENARIO]",
			"a scenario with all its values, and where each comes from", explain},
		{"Others", "import", "FILE...",
			"the settings of etcd, Consul, Kafka and others, as a scenario", runImport},
		{"", "read", "FILE...",
			"the logs of etcd, Consul, Nomad or Vault: what happened?", runRead},
		{"", "check", "HISTORY", "the history of any store: is it linearizable?", runCheck},
		{"Proof", "explore", "[RUN]",
			"all that can happen to a small cluster: does any rule break?", runExplore},
		{"Learn", "course", "[STEP] [FILE...]",
			"write your own Raft, in five steps: what is not yet right?", runCourse},
		{"Trust", "zoo", "", "known bugs, put in on purpose, and how soon they are found", zooList},
		{"", "zoo list", "[BUG...]", "the bugs, each with what goes wrong", zooList},
		{"", "zoo run", "BUG", "the smallest run in which the bug is found", zooRun},
		{"", "zoo hunt", "[BUG...]", `how many seeds half of all hunts need to find each bug, and
			how much time; the last line is the time to find each of them once, by all, where one
			that is not found in a minute counts a minute; exit code 3 if some hunts ran out of
			time`,
			zooHunt},
		{"", "zoo shrink", "[BUG...]", "the smallest scenario in which a bug is found", zooShrink},
		{"", "version", "", "of this program, and of the files that it writes", version},
		{"", "completion", "SHELL",
			"of commands by the tab key, in bash, zsh and fish", completion},
		{"", "help", "[TOPIC]", "of a command, scenario, checks, marks, formats, completion", help},
	}
}

// namesOf returns the names of the commands that a single word calls.
func namesOf(commands []command) (names []string) {
	for _, c := range commands {
		if !strings.Contains(c.name, " ") {
			names = append(names, c.name)
		}
	}
	return names
}

// commandIn returns the command that the arguments begin with, and the others. Without a name it is
// run.
func commandIn(args []string) (c command, rest []string, found bool) {
	all := commands()
	for n := min(2, len(args)); n > 0; n-- {
		name := strings.Join(args[:n], " ")
		i := slices.IndexFunc(all, func(c command) bool { return c.name == name })
		if i >= 0 {
			return all[i], args[n:], true
		}
	}
	return all[0], args, len(args) == 0 || strings.HasPrefix(args[0], "-") || isRun(args[0])
}

// sim is the command: arguments in, an exit code out.
func sim(sh *shell, args []string) (code int) {
	defer func() {
		switch bug := recover().(type) {
		case nil:
		case watchdog.Stuck:
			sh.tell("sim: undecided: %s", string(bug))
			code = exitUndecided
		default:
			said, stack := watchdog.Details(bug)
			code = sh.reportBug(args, said, stack)
		}
	}()
	sh.args = args
	sh.warnOfVariables()
	if len(args) > 0 && args[0] == completionCommand {
		return sh.end(complete(sh, args[1:]))
	}
	if len(args) > 0 && args[0] == against.Command {
		if err := against.Answer(args[1:], sh.stdin, sh.stdout); err != nil {
			return sh.refuseAs(args[0], err, false, nil)
		}
		return exitPass
	}
	if len(args) == 1 {
		switch args[0] {
		case "-h", "-help", "--help":
			args = []string{"help"}
		case "-version", "--version":
			args = []string{"version"}
		}
	}
	c, rest, found := commandIn(args)
	if !found {
		name, _, _ := cutSeed(args[0])
		sh.tell("sim: %q is no command, no file and no built-in scenario%s; see sim help and "+
			"sim list", args[0], text.DidYouMean(name, slices.Concat(namesOf(commands()),
			scenarios.Names(), scenarios.Studies())))
		return exitInvalid
	}
	return c.execute(sh, rest)
}

// execute reads the arguments of a command, and carries it out.
func (c *command) execute(sh *shell, args []string) int {
	o, operands, err := sh.parse(c.name, args)
	if err == nil {
		err = c.checkOperands(operands)
	}
	if c.takes == "[SCENARIO]" && len(operands) == 1 {
		o.scenario, o.given["scenario"] = operands[0], true
	}
	code := exitInvalid
	if err == nil {
		code, err = c.run(sh, o, operands)
	}
	if err != nil && code == exitInvalid {
		return sh.refuseAs(c.name, err, o.json, c.failed())
	}
	return sh.end(code, err)
}

// checkOperands returns an error if there are too few or too many.
func (c *command) checkOperands(operands []string) error {
	words := strings.Fields(c.takes)
	least := len(words) - strings.Count(c.takes, "[")
	if len(operands) >= least && (len(operands) <= len(words) || strings.Contains(c.takes, "...")) {
		return nil
	}
	name, _, _ := strings.Cut(c.name, " ")
	_, example, _ := strings.Cut(helpPages[name], "    sim "+c.name)
	example, _, _ = strings.Cut(example, "\n")
	extra := ""
	if len(operands) > len(words) {
		one := operands[len(words)]
		extra = fmt.Sprintf("; %q is one too many%s", one, text.DidYouMean(one, c.parts()))
	}
	return fmt.Errorf("%s takes %s, for example sim %[1]s%[3]s; see sim help %[4]s%[5]s", c.name,
		cmp.Or(c.takes, "only flags"), example, name, extra)
}

// parts returns the second words of the commands that begin with the name of this one.
func (c *command) parts() (names []string) {
	for _, other := range commands() {
		if part, ok := strings.CutPrefix(other.name, c.name+" "); ok {
			names = append(names, part)
		}
	}
	return names
}

// failed returns the function that says in JSON why there is no report of a command, nil if it
// prints none.
func (c *command) failed() func(lab.Status, error) []byte {
	switch c.name {
	case "run", "replay":
		return lab.Failed
	case "sweep", "merge":
		return sweep.Kind.Failed
	case "study":
		return study.Kind.Failed
	case "check":
		return func(_ lab.Status, err error) []byte { return history.Refused(err) }
	}
	return nil
}

// isRun reports whether an argument that is no command names what can be run, even if that has
// mistakes.
func isRun(argument string) bool {
	name, _, _ := cutSeed(argument)
	_, err := scenario.Find(name)
	wrong := (*scenario.Error)(nil)
	return err == nil || errors.As(err, &wrong) || results.Is(name)
}

// reportBug reports a bug in the simulator itself, with everything that a bug report needs.
func (sh *shell) reportBug(args []string, bug any, stack []byte) int {
	sh.tell("sim: a bug in the simulator: %v", bug)
	sh.tell("sim: please report it with this line and what follows: %s, sim %s",
		revision(), lineOf(args))
	sh.stderr.Write(stack)
	c, _, _ := commandIn(args)
	if failed := c.failed(); failed != nil && sh.wantsJSON() {
		fmt.Fprintf(sh.stdout, "%s\n", failed(lab.Internal, fmt.Errorf("%v", bug)))
	}
	return exitInternal
}
