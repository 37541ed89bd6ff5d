package command

import (
	"slices"
	"strings"
	"time"

	"raftkv/sim/internal/apps/downtime"
	"raftkv/sim/internal/apps/explore"
	"raftkv/sim/internal/apps/study"
	"raftkv/sim/internal/apps/zoo"
	"raftkv/sim/internal/text"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// This file defines every flag of every command. A new one is a variable in options, and a line in
// one of the tables below.

// options are the values of the flags. A command has the flags that the tables give it.
type options struct {
	given map[string]bool // the names of flags that have a value from the user
	typed map[string]bool // given as arguments, not as variables such as SIM_SEED

	scenario, seed, bug string
	named               string // the scenario with its seed, if given together: default@42
	set                 []scenario.Assignment
	allSet              []scenario.Assignment // set, and the ones in SIM_SET once they are read
	event               eventNumber
	until, at, from, to lab.Stop
	lesson              int

	verbose, quiet, json, marks    bool
	verify, view, step, breaks     bool
	known, nilUnknown              bool
	speed                          speed
	dir                            string // for results
	file                           string // for what the command makes
	trace, junit, html, svg, csv   string // other files
	initial, by, strategies, judge string
	since, till                    string // the time of day, in the logs of real servers
	part                           string // of a transcript
	start                          string // the file with which a step of the course begins
	system, version                string // whose settings are imported

	seeds, shard  string
	jsonl, resume string // files with a line for each run
	vary          []study.Axis
	against       string // another version
	worse         string // by how much this one may be
	workers, keep int
	budget        time.Duration // 0 for no limit
	maxFailures   uint64
	events        uint64
	memory        uint64 // megabytes
	scope         explore.Scope
	rates         downtime.Rates
	hunts         zoo.Hunts
}

// An eventNumber is the number of an event in a run, or 0 for none.
type eventNumber uint64

// A flagDefinition is all there is to know of a flag: from it the flag is read, described by
// sim help, and completed by the tab key.
type flagDefinition struct {
	name     string
	value    string // the word for its value, by which [wordsFor] completes it; "" if it has none
	commands string // that take it
	variable any    // where its value goes
	usual    string // the value if none is given; "" for none, or if the description has it
	about    string
}

// flags returns all flags, in the order in which help has them.
func (o *options) flags() []flagDefinition {
	return slices.Concat(o.flagsForRuns(), o.flagsForOutput(), o.flagsForManyRuns(),
		o.flagsForReports(), o.flagsForImport(), o.flagsForDowntime(), o.flagsForExplore(),
		o.flagsForCourse(), o.flagsForBugs())
}

// flagsOf returns the flags of a command.
func (o *options) flagsOf(command string) []flagDefinition {
	return slices.DeleteFunc(o.flags(), func(f flagDefinition) bool {
		return !slices.Contains(strings.Split(f.commands, ", "), command)
	})
}

// flagsForRuns say which run is meant.
func (o *options) flagsForRuns() []flagDefinition {
	return []flagDefinition{
		{"scenario", "NAME", "run, explain, play", &o.scenario, "default",
			`a file, or a built-in scenario, also NAME@SEED`},
		{"scenario", "NAME", "sweep, study", &o.scenario, "",
			`a file, or a built-in scenario; the same as NAME alone`},
		{"seed", "N", "run, explain", &o.seed, "",
			`a number below 2^64, decimal or 0x..., or a git commit hash; otherwise the scenario's
			own seed, or a new one, which is printed first`},
		{"seed", "N", "replay, shrink, cause", &o.seed, "", `of a scenario, as in run`},
		{"seed", "N", "play", &o.seed, "", `as in run; otherwise the scenario's own seed, or 1`},
		{"set", "KEY=VALUE", "run, explain, replay, shrink, cause, play, sweep, rehearse",
			&o.set, "",
			`a value that replaces the scenario's: -set network.loss=0.1; can be repeated. SIM_SET
			may hold several, one a line. A wrong value in the file is an error all the same;
			whether values fit together is checked after all are set`},
		{"set", "KEY=VALUE", "study", &o.set, "",
			`as in run, for all settings. Of what the file's own study compares, values of the same
			key are left out, and those that do not fit`},
		{"set", "KEY=VALUE", "diff, export", &o.set, "",
			`a value of each scenario, as in run; SIM_SET does not count`},
		{"set", "KEY=VALUE", "list", &o.set, "",
			`only those that can have this value, for example a protocol of your own`},
		{"until", "T", "replay", &o.until, "",
			`stop at that time, such as 1.3s, and print the state of every server, of the messages
			on their way, of clients and faults`},
		{"event", "N", "replay", &o.event, "", `stop after that event, and print the state`},
		{"step", "", "replay", &o.step, "",
			`stop there, or at the first event, and wait for commands`},
		{"break", "", "replay", &o.breaks, "",
			`call the debugger right before that event, or with -step before each event that you go
			to. Without a debugger that ends the program: begin as shown below`},
		{"bug", "BUG", "play", &o.bug, "",
			`open with a bug in the page's Raft, any of sim zoo list; without a scenario, in a small
			one in which the bug does harm. An archive has those of the page only`},
		{"lesson", "N", "play", &o.lesson, "",
			`open with a lesson of raft/README.md, 1 to 6: what to see in a run, and a task`},
	}
}

// flagsForOutput say what is printed of a run, and which files are written.
func (o *options) flagsForOutput() []flagDefinition {
	return []flagDefinition{
		{"v", "", "run, replay", &o.verbose, "",
			`print every record, one a line, and which situations were not seen`},
		{"q", "", "run, replay", &o.quiet, "", `print only the verdict`},
		{"q", "", "list", &o.quiet, "", `only the names of the first: sim sweep $(sim list -q)`},
		{"follow", "[SPEED]", "run, replay", &o.speed, "",
			`print each line when its time comes: 1 is real time, 0.1 ten times slower, and 0.01 if
			there is no SPEED; long silences are cut short`},
		{"json", "", "run", &o.json, "", `print one JSON object instead of story and verdict`},
		{"json", "", "replay", &o.json, "",
			`print the state, or the result if it did not stop, as one JSON object`},
		{"jsonl-trace", "FILE", "run", &o.trace, "",
			`write every record to the file, in place of an earlier trace; - prints them instead of
			the story`},
		{"verify", "", "run", &o.verify, "", `run twice, and compare record by record`},
		{"out", "DIR", "run", &o.dir, "",
			`keep the run in the folder DIR, in place of an earlier one of the same scenario. A run
			that fails is always kept, in results/<scenario>-<seed>, and results/latest leads to
			it`},
		{"view", "", "run", &o.view, "", `keep the run, and open its index.html in a browser`},
		{"o", "FILE", "shrink", &o.file, "",
			`write the case to a file, in place of an earlier one; to stdout if not given`},
		{"o", "FILE", "cause", &o.file, "",
			`write the case to a file, in place of an earlier one, and tell how to replay it`},
		{"known", "", "shrink", &o.known, "",
			`make the case expect its failure: it passes while the bug is there`},
		{"events", "N", "shrink, cause", &o.events, "100000000",
			`end after so many events in all runs that are tried; one of a WebAssembly module counts
			as fifty`},
		{"budget", "T", "shrink, cause", &o.budget, "", `end after this time, such as 30s`},
		{"o", "FILE", "play", &o.file, "",
			`where to write the page, in place of an earlier one; - prints it. If not given, it is
			results/<scenario>-play.html`},
		{"o", "FILE", "export", &o.file, "-",
			`write to a file, in place of an earlier export in the same format`},
		{"event", "N", "export", &o.event, "", `mermaid, svg and html: the part around that event`},
		{"at", "T", "export", &o.at, "",
			`mermaid, svg and html: the part around that time, such as 1.3s`},
		{"from", "T", "export", &o.from, "",
			`only what happened from this time on; not of porcupine and html`},
		{"to", "T", "export", &o.to, "",
			`only what happened until then; not of porcupine and html`},
		{"o", "FILE", "read", &o.file, "",
			`write what happened to a file, in place of an earlier one of its kind: page.html is to
			be looked at, case.toml is a scenario, and events.jsonl has records for sim export`},
		{"v", "", "read", &o.verbose, "",
			`tell the story too, a line for each thing that happened`},
		{"from", "TIME", "read", &o.since, "",
			`only what happened from this time on, such as 14:30 or 2026-12-21T14:30; all lines are
			read all the same`},
		{"to", "TIME", "read", &o.till, "", `only what happened until then`},
		{"initial", "VALUE", "check", &o.initial, "",
			`what every key holds before the first request; if not given, it is missing. A string
			that looks like a number wants quotes of its own: '"1.0"'`},
		{"nil-unknown", "", "check", &o.nilUnknown, "",
			`a read of nil tells nothing of the key, as in the register of Jepsen itself; if not
			given, it found no key, which shows when a value is lost`},
		{"o", "FILE", "check", &o.file, "",
			`write a page that shows the requests that explain the first such answer, among them who
			wrote what was read and who overwrote it, and which orders were tried`},
		{"json", "", "check", &o.json, "", `print the verdict as one JSON object`},
	}
}

// flagsForManyRuns returns the flags of sweeps and studies.
func (o *options) flagsForManyRuns() []flagDefinition {
	return []flagDefinition{
		{"vary", "KEY=A,B,C", "study", &o.vary, "",
			`values to compare; any key of a scenario, as in -set. Given several times, all
			combinations are tried. Commas within brackets and quotes belong to a value`},
		{"by", "MEASURE", "study", &o.by, "",
			`what counts: see below; outage if not given, and for several files with faults the
			first of standstill, marginless and outage in which they differ. With a second one, as
			in outage,messages, that decides between settings that are about as good; else the
			elections do`},
		{"against", "VERSION", "study", &o.against, "",
			`compare no settings, but this version with another: a revision, a folder, a program, a
			protocol, a module, or a file of -o. See sim help against`},
		{"against", "VERSION", "diff", &o.against, "",
			`the other run is the same one in that version: see sim help against`},
		{"worse", "PERCENT", "study", &o.worse, "",
			`with -against, exit with 1 if a measure is worse by more than this, such as 10%; -by
			says which measures count, if not all`},
		{"o", "FILE", "study", &o.file, "",
			`keep what the runs cost, for a later -against FILE: in the other version, or without
			-against in this one`},
		{"seeds", "S", "sweep", &o.seeds, "1-1000", `which seeds: 1-10000, or 7, or 1-100,500-600`},
		{"seeds", "S", "study", &o.seeds, "",
			`which seeds, as in sweep. If not given, there are as many as it takes for the measure
			that counts to be known within 5 %, and for one setting to win`},
		{"seeds", "S", "rehearse", &o.seeds, "",
			`which seeds, as in sweep; as many as it takes if not given, for some seconds`},
		{"j", "N", "sweep, study, rehearse", &o.workers, "",
			`how many run at once; as many as there are cores if not given`},
		{"budget", "T", "sweep", &o.budget, "",
			`start no seed after this time, such as 10m; what is missing is undecided`},
		{"budget", "T", "study", &o.budget, "",
			`begin no run after this time, such as 1m; 10s if neither this nor -seeds is given. How
			close the numbers came is in the table`},
		{"budget", "T", "rehearse", &o.budget, "",
			`begin no run after this time, such as 1m; 8s if neither this nor -seeds is given`},
		{"v", "", "rehearse", &o.verbose, "", `print the command for each cell of the table`},
		{"max-failures", "N", "sweep", &o.maxFailures, "",
			`end with the Nth failure, in the order of the scenarios and their seeds`},
		{"shard", "I/N", "sweep", &o.shard, "1/1",
			`one machine's part: of every N seeds the Ith. With auto/N the index of this job in its
			array is the I (Slurm, Kubernetes, GNU parallel)`},
		{"shard", "I/N", "study", &o.shard, "1/1",
			`with -seeds, one machine's part of them, as in sweep. The first 10, which say which
			settings fail, are in each part. sim merge reports on all`},
		{"jsonl", "FILE", "sweep", &o.jsonl, "",
			`write a line for each run to a new file; see sim help formats`},
		{"resume", "FILE", "sweep", &o.resume, "",
			`continue the sweep of FILE: run what is missing there, and add it, or write all to the
			file of -jsonl; damaged lines are reported and run again. FILE knows the scenarios,
			seeds and shard. If it is new the sweep begins, so the same command does for every
			attempt. A folder has a file for each shard`},
		{"resume", "FILE", "study", &o.resume, "",
			`as in sweep: write a line for each run to FILE, and run only what is missing there.
			FILE knows the other flags, but for -by, -budget and -j`},
	}
}

// flagsForReports say how a report on many runs is printed, and which files are written.
func (o *options) flagsForReports() []flagDefinition {
	return []flagDefinition{
		{"o", "FILE", "merge", &o.file, "",
			`write all lines to a file, which can be merged or resumed again: sim study -resume FILE
			-html page.html writes the page of a merged study`},
		{"marks", "", "sweep, merge", &o.marks, "",
			`a table of all situations, each with its first seed, and those never seen`},
		{"q", "", "sweep, merge", &o.quiet, "", `only failures, number of runs and verdict`},
		{"keep", "N", "sweep, merge", &o.keep, "20",
			`how many failures are kept in folders at most`},
		{"junit", "FILE", "sweep, merge", &o.junit, "",
			`write the report for CI systems too, with a test for each kind of failure`},
		{"html", "FILE", "study", &o.html, "",
			`write a page too, to show to others: the answer, a plot and the numbers. Point at a
			setting, or go there with the tab key, to see its runs`},
		{"svg", "FILE", "study", &o.svg, "", `write the plot alone, for a slide or a paper`},
		{"csv", "FILE", "study", &o.csv, "",
			`write a line for each seed and setting. These three replace earlier files of their
			kind, and no others`},
		{"json", "", "sweep, merge, study", &o.json, "", `print the report as one JSON object`},
	}
}

// flagsForImport say what the settings of a real cluster do not.
func (o *options) flagsForImport() []flagDefinition {
	const command = "import"
	return []flagDefinition{
		{"system", "SYSTEM", command, &o.system, "", `whose settings they are, if none says it`},
		{"version", "N.N", command, &o.version, "",
			`the version of that system, such as 3.4; otherwise that of the image that a file names,
			or the newest`},
		{"set", "KEY=VALUE", command, &o.set, "",
			`a value of the scenario: -set num_nodes=5 if no file says how many servers there are`},
		{"o", "FILE", command, &o.file, "",
			`write the scenario to a file, in place of an earlier one of sim import; to stdout if
			not given`},
	}
}

// flagsForDowntime say how often what a cluster is made of is away.
func (o *options) flagsForDowntime() []flagDefinition {
	const command = "downtime"
	r := &o.rates
	return []flagDefinition{
		{"server", "TIME/TIME", command, &r.Server, "4months/1h",
			`how often each server fails, and for how long it is away: until it has caught up. One
			that is cut off is away too`},
		{"zone", "TIME/TIME", command, &r.Zone, "10years/4h",
			`how often each zone fails or is cut off, and for how long`},
		{"restart", "TIME/TIME", command, &r.Restart, "1week/5min",
			`how often each server restarts as planned, one after another, and for how long`},
		{"shared", "PERCENT", command, &r.Shared, "0%",
			`how many of the failures of servers hit all of them at once, such as a bad release`},
		{"set", "KEY=VALUE", command, &o.set, "",
			`a value of the scenario, as in run`},
	}
}

// flagsForExplore say what may happen in the cluster whose states are explored.
func (o *options) flagsForExplore() []flagDefinition {
	const command = "explore"
	s := &o.scope
	return []flagDefinition{
		{"servers", "N", command, &s.Servers, "3", `how many servers there are`},
		{"event", "N", command, &o.event, "",
			`begin after that event of the run, or after so many commands of the transcript`},
		{"part", "LABEL", command, &o.part, "",
			`begin at the end of the part of a transcript whose comment begins with (LABEL)`},
		{"terms", "N", command, &s.Terms, "2",
			`no server goes beyond term N; from a moment, beyond N more terms, and there 1`},
		{"timeouts", "N", command, &s.Timeouts, "",
			`how many election timeouts run out at most, in all; any number if not given`},
		{"commands", "N", command, &s.Commands, "1",
			`how many commands clients ask for, in all; from a moment none`},
		{"change", "VOTERS", command, s, "",
			`an operator asks once, of any leader at any time, for these voters: n1,n2,n4. Those
			that are new learn until then. Up to three changes, in any order`},
		{"crashes", "N", command, &s.Crashes, "",
			`how many crashes there are, in all; the server starts again at once`},
		{"heartbeats", "N", command, &s.Heartbeats, "",
			`how often leaders send heartbeats, in all`},
		{"snapshots", "N", command, &s.Snapshots, "", `how many snapshots servers take, in all`},
		{"reads", "N", command, &s.Reads, "",
			`how many reads leaders accept, in all, to answer them without an entry`},
		{"transfers", "N", command, &s.Transfers, "",
			`how often leaders are asked to hand over to any other server, in all`},
		{"inflight", "N", command, &s.Inflight, "1",
			`how many requests with entries are on their way to a follower at once`},
		{"batch", "N", command, &s.Batch, "1", `how many entries a request has at most`},
		{"pre-vote", "", command, &s.PreVote, "",
			`servers ask whether they could win before they stand for election`},
		{"check-quorum", "", command, &s.CheckQuorum, "",
			`leaders step down if no majority answers them, and nobody votes against a leader that
			it hears from`},
		{"copies", "", command, &s.Copies, "", `any message may arrive again and again`},
		{"requests", "N", command, &s.Requests, "",
			`how many requests a leader sends each follower at most; with -copies 5 if not given, as
			leaders answer each copy`},
		{"slow-disks", "", command, &s.SlowDisks, "",
			`a disk may write later; a crash loses what it has not written`},
		{"theorems", "", command, &s.Theorems, "",
			`check only what Raft promises, and no lemmas; see sim help checks`},
		{"set", "KEY=VALUE", command, &o.set, "",
			`protocol=NAME: what the servers run; of a run any value of its scenario. The ballots
			that servers of MultiPaxos try first are all term 1, and so on`},
		{"o", "FILE", command, &o.file, "",
			`write a history that breaks a rule as a scenario, for sim run and the others. It fails
			until the bug is fixed`},
		{"known", "", command, &o.known, "",
			`the scenario says that it fails: it passes until the bug is fixed`},
		{"budget", "T", command, &o.budget, "", `end after this time, such as 10m`},
		{"resume", "FILE", command, &o.resume, "",
			`go on where a search has stopped, if FILE has one; and keep this one there every few
			minutes, and if it is interrupted, or its time or memory is over`},
		{"memory", "N", command, &o.memory, "",
			`how many megabytes the states may take; if not given 2000, or less where the machine,
			its container or GOMEMLIMIT has less`},
		{"j", "N", command, &o.workers, "",
			`how many cores to use; all if not given. The result does not depend on it`},
		{"q", "", command, &o.quiet, "", `print only the result`},
	}
}

// flagsForCourse are those of students and teachers.
func (o *options) flagsForCourse() []flagDefinition {
	const command = "course"
	return []flagDefinition{
		{"start", "FILE", command, &o.start, "",
			`write the program with which the step begins, to a new file: raft.go or raft.c. It has
			a solution of the steps before`},
		{"set", "KEY=VALUE", command, &o.set, "",
			`protocol=NAME, for another Raft of this program than "mine"`},
		{"o", "FILE", command, &o.file, "",
			`if a run of a cluster fails, write its smallest case as a scenario`},
		{"junit", "FILE", command, &o.junit, "",
			`write the verdicts for CI systems too, with a test for each step`},
		{"json", "", command, &o.json, "", `print each verdict as a line of JSON`},
		{"j", "N", command, &o.workers, "",
			`how many are judged at once; as many as there are cores if not given`},
	}
}

// flagsForBugs returns the flags of the parts of sim zoo.
func (o *options) flagsForBugs() []flagDefinition {
	return []flagDefinition{
		{"seed", "N", "zoo run", &o.seed, "",
			`a run of the scenario that the bug's file names, exit code 1 if it is not found
			there`},
		{"out", "DIR", "zoo run", &o.dir, "", `keep the results`},
		{"out", "DIR", "zoo shrink", &o.dir, "", `a file for each of several bugs, or of all`},
		{"j", "N", "zoo shrink", &o.workers, "",
			`how many searches at once; as many as there are cores if not given`},
		{"runs", "N", "zoo hunt", &o.hunts.Catches, "20",
			`a hunt ends when it has found the bug so often`},
		{"seeds", "N", "zoo hunt", &o.hunts.Seeds, "100000", `or after so many seeds`},
		{"budget", "T", "zoo hunt", &o.budget, "45m",
			`end after this time, of which each hunt has its share`},
		{"strategy", "WHERE", "zoo hunt", &o.strategies, zoo.DefaultStrategies,
			`where to look: ` + strategiesText() + `or a built-in scenario, or a file in
			testdata/zoo`},
		{"judges", "CHECKS", "zoo hunt", &o.judge, "named",
			`which checks count: named, those that the bug's file names; theorem, what Raft
			promises; clients, linearizability alone`},
		{"j", "N", "zoo hunt", &o.workers, "",
			`how many hunts at once; as many as there are cores if not given`},
		{"resume", "FILE", "zoo hunt", &o.resume, "",
			`continue the hunts of FILE, and keep there what is found`},
		{"json", "", "zoo hunt", &o.json, "",
			`print everything as JSON; caught and need are for named, theorem and clients in turn`},
	}
}

// strategiesText describes the strategies of sim zoo hunt that are no scenario.
func strategiesText() (all string) {
	for _, s := range zoo.Strategies {
		all += s.Name + ", " + s.About + "; "
	}
	return all
}

// flagsText describes the flags of a command.
func flagsText(command string) string {
	var b strings.Builder
	for _, f := range new(options).flagsOf(command) {
		about := f.about
		if f.usual != "" {
			about += "; " + f.usual + " if not given"
		}
		label := strings.TrimRight("    -"+f.name+" "+f.value, " ")
		b.WriteString(text.Hanging(label, 21, text.Width, about))
	}
	return b.String()
}
