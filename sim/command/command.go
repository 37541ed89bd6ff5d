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

// A command is a subcommand of sim. Its help page is in help_pages.go.
type command struct {
	task  string // for which it is the first command, "" for none
	name  string
	takes string // its operands, in the words of [wordsFor]; those in brackets can be left out
	about string // what help says of it in a line

	options options
}

// commands returns all commands, in the order of sim help. Each call allocates new options.
func commands() []command {
	return []command{
		{"Run", "run", "[SCENARIO]",
			"one run: its story, then the verdict; -view opens a browser", new(runOptions)},
		{"", "sweep", "[SCENARIO...]", "many seeds, on all cores; merge joins machines",
			new(sweepOptions)},
		{"", "merge", "FILE...",
			"the sweeps or studies of several machines, as one", new(mergeOptions)},
		{"Numbers", "study", "[SCENARIO...]",
			"which timeout, how many servers? What does a change cost?", new(studyOptions)},
		{"", "downtime", "[SCENARIO]",
			"how many minutes a year does nobody get an answer?", new(downtimeOptions)},
		{"", "rehearse", "SCENARIO",
			"which step of a plan is one failure from an outage?", new(rehearseOptions)},
		{"Failure", "replay", "RUN",
			"a run again, up to any event; diff finds where two runs part", new(replayOptions)},
		{"", "shrink", "RUN", "the smallest scenario that fails the same way", new(shrinkOptions)},
		{"", "cause", "RUN", "which parts a failure needs, and when it was inevitable",
			new(causeOptions)},
		{"", "diff", "RUN [RUN]", "the first difference between two runs", new(diffOptions)},
		{"Show", "play", "[SCENARIO]", "a run that you change in the browser, and watch",
			new(playOptions)},
		{"", "export", "FORMAT RUN",
			"a run as SVG, HTML, Mermaid, Perfetto, ShiViz or Porcupine", new(exportOptions)},
		{"Scenario", "list", "[WORD...]",
			"the built-in scenarios; explain shows one with all its values", new(listOptions)},
		{"", "explain", "[SCENARIO]",
			"a scenario with all its values, and where each comes from", new(explainOptions)},
		{"Others", "import", "FILE...",
			"the settings of etcd, Consul, Kafka and others, as a scenario", new(importOptions)},
		{"", "read", "FILE...",
			"the logs of etcd, Consul, Nomad or Vault: what happened?", new(readOptions)},
		{"", "check", "HISTORY", "the history of any store: is it linearizable?",
			new(checkOptions)},
		{"Proof", "explore", "[RUN]",
			"all that can happen to a small cluster: does any rule break?", new(exploreOptions)},
		{"Learn", "course", "[STEP] [FILE...]",
			"write your own Raft, in five steps: what is not yet right?", new(courseOptions)},
		{"Trust", "zoo", "", "known bugs, put in on purpose, and how soon they are found",
			withoutFlags(zooList)},
		{"", "zoo list", "[BUG...]", "the bugs, each with what goes wrong", withoutFlags(zooList)},
		{"", "zoo run", "BUG", "the smallest run in which the bug is found", new(zooRunOptions)},
		{"", "zoo hunt", "[BUG...]", `how many seeds half of all hunts need to find each bug, and
			how much time; the last line is the time to find each of them once, by all, where one
			that is not found in a minute counts a minute; exit code 3 if some hunts ran out of
			time`,
			new(zooHuntOptions)},
		{"", "zoo shrink", "[BUG...]", "the smallest scenario in which a bug is found",
			new(zooShrinkOptions)},
		{"", "version", "", "of this program, and of the files that it writes",
			withoutFlags(version)},
		{"", "completion", "SHELL",
			"of commands by the tab key, in bash, zsh and fish", withoutFlags(completion)},
		{"", "help", "[TOPIC]", "of a command, scenario, checks, marks, formats, completion",
			withoutFlags(help)},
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

// commandNamed returns the command with the given name.
func commandNamed(name string) (c command, found bool) {
	for _, c := range commands() {
		if c.name == name {
			return c, true
		}
	}
	return command{}, false
}

// commandIn returns the command that the arguments begin with, and the others. Without a name it is
// run.
func commandIn(args []string) (c command, rest []string, found bool) {
	for n := min(2, len(args)); n > 0; n-- {
		if c, found := commandNamed(strings.Join(args[:n], " ")); found {
			return c, args[n:], true
		}
	}
	return commands()[0], args, len(args) == 0 || strings.HasPrefix(args[0], "-") || isRun(args[0])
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
	operands, err := c.parse(sh, args)
	if err == nil {
		err = c.checkOperands(operands)
	}
	code := exitInvalid
	if err == nil {
		code, err = c.options.run(sh, operands)
	}
	if err != nil && code == exitInvalid {
		return sh.refuseAs(c.name, err, c.printsJSON(), c.failed())
	}
	return sh.end(code, err)
}

// printsJSON reports whether the command has a -json flag and it is set.
func (c *command) printsJSON() bool {
	return slices.ContainsFunc(c.options.flags(), func(f flagDefinition) bool {
		return f.name == "json" && *f.variable.(*bool)
	})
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
