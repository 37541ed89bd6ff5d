package command

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"raftkv/scenarios"
	"raftkv/sim/internal/apps/sweep"
	"raftkv/sim/internal/results"
	"raftkv/sim/internal/text"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// allScenarios stands for all built-in scenarios that must pass.
const allScenarios = "all"

// sweepFlags are the flags of sim sweep.
type sweepFlags struct{ campaignFlags }

// runSweep is sim sweep.
func runSweep(sh *shell, o *options, operands []string) (int, error) {
	w := sweepFlags{campaignFlags{options: o, kind: sweep.Kind}}
	if err := cmp.Or(w.check(), w.checkJUnit()); err != nil {
		return exitInvalid, err
	}
	plan, err := w.plan(sh, operands)
	if err != nil {
		return exitInvalid, err
	}
	plan.Canary = release(scenarios.Canary)
	if !plan.Canary.Convicted() {
		sh.tell("sim: without a violation this sweep is void: %v", &plan.Canary)
	}
	return w.execute(sh, sweep.New(plan))
}

// plan returns the plan of the sweep. Settings without a flag come from the file that goes on.
// [campaign.Lines.Open] checks that the two agree.
func (w *sweepFlags) plan(sh *shell, operands []string) (p sweep.Plan, err error) {
	shared, file, err := w.shared(sh)
	p = sweep.Plan{Common: shared, MaxFailures: w.maxFailures}
	if err != nil {
		return p, err
	}
	begun, _ := file.(*sweep.Plan)
	if begun != nil && !w.given["max-failures"] {
		p.MaxFailures = begun.MaxFailures
	}
	set, err := w.assignments(sh)
	if err != nil {
		return p, err
	}
	if w.scenario != "" { // as sim run has it
		operands = append(operands, w.scenario)
	}
	if begun != nil && len(operands) == 0 {
		p.Subjects = begun.Subjects
		for _, s := range p.Subjects {
			err = cmp.Or(err, w.agree(s.Name, s.Set, assigned(set)))
		}
		return p, err
	}
	if w.unnamed = len(operands) == 0; w.unnamed {
		operands = []string{"default"}
	}
	if i := slices.Index(operands, allScenarios); i >= 0 {
		operands = slices.Replace(slices.Clone(operands), i, i+1, sh.sound(set)...)
	}
	return p, addSubjects(&p, operands, set)
}

// sound returns the built-in scenarios that must pass. If another protocol than raftkv/raft is set,
// it leaves out those that the protocol cannot have, and tells the user.
func (sh *shell) sound(set []scenario.Assignment) []string {
	all := scenarios.Sound()
	s, err := scenario.Find("default", set...)
	if err != nil || s.Cluster.Server.Protocol == "" {
		return all
	}
	protocol := s.Cluster.Server.Protocol
	names, _ := scenariosWith(set, all)
	without := slices.DeleteFunc(all, func(name string) bool {
		return slices.Contains(names, name)
	})
	if len(without) > 0 {
		sh.tell("sim: without %s: %s lacks what they need, as %s list -set %s says of each",
			strings.Join(without, " "), protocol, sh.name(), text.Word("protocol="+protocol))
	}
	return names
}

// addSubjects reads the scenarios.
func addSubjects(p *sweep.Plan, names []string, set []scenario.Assignment) error {
	for _, name := range names {
		s, err := load(name, set)
		if err != nil {
			return err
		}
		p.Subjects = append(p.Subjects, sweep.NewSubject(s.Scenario, name, assigned(set)))
	}
	return p.Check()
}

// release runs the built-in scenario of that name, which must fail.
func release(name string) sweep.Canary {
	data, _ := scenarios.Read(name)
	s, err := scenario.Parse(name+".toml", data)
	if err != nil {
		panic("sim: " + err.Error()) // it is part of the program
	}
	return sweep.Release(s)
}

// execute runs what is left of the seeds, prints the report, and returns the exit code.
func (w *sweepFlags) execute(sh *shell, r *sweep.Report) (int, error) {
	_, planned := r.Done()
	p := progress{planned: planned, failures: r.Failures, endless: w.maxFailures == 0}
	return w.carryOut(sh, r, &r.Lines, p, func() int { return w.conclude(sh, r) })
}

// conclude runs failures again, keeps them, prints the report, and returns the exit code.
func (o *options) conclude(sh *shell, report *sweep.Report) int {
	report.Prove()
	o.keepFailures(sh, report)
	as := sweep.TextOptions{
		Width: sh.width, Marks: o.marks, Quiet: o.quiet, Advice: sh.adviceOn,
	}
	var unwritten, err error
	if o.junit != "" {
		unwritten = sh.create("-junit", o.junit, junitKind, func(w io.Writer) error {
			return report.WriteJUnit(w, as)
		})
	}
	if o.json {
		_, err = fmt.Fprintf(sh.stdout, "%s\n", report.JSON(sh.adviceOn))
	} else {
		err = report.WriteText(sh.stdout, as)
	}
	return sh.end(exitCode(report.Status()), errors.Join(err, unwritten))
}

// adviceOn returns the lines to paste for a run of a sweep that failed.
func (sh *shell) adviceOn(s *sweep.Subject, seed, event uint64) string {
	return sh.advice(wordsOf(s.Argument, seed, s.Set), event)
}

// keepFailures writes a folder of results for the shortest run of each group of failures.
func (o *options) keepFailures(sh *shell, report *sweep.Report) {
	kept := 0
	report.EachFailure(func(s *sweep.Subject, g *sweep.Group) bool {
		if kept >= o.keep {
			return false
		}
		if g.Again == nil || g.Differs() {
			return true // it is not clear which run to keep
		}
		dir := filepath.Join("results", fmt.Sprintf("%s-%d", s.Scenario.Name, g.Least.Seed))
		drawn := new(lab.Lab).Drawn(s.Scenario, uint64(g.Least.Seed))
		if _, err := results.Write(dir, drawn, g.Again, 0); err != nil {
			sh.tell("sim: the results are not kept: %v", err)
			return true
		}
		if kept++; kept == 1 {
			results.Link(dir)
		}
		sh.tell("kept in %s", text.Word(dir))
		return true
	})
}

// checkJUnit refuses a file for CI systems that could not be written, before the work of hours.
func (o *options) checkJUnit() error {
	if o.junit == "-" {
		return errReport
	}
	_, err := try("-junit", o.junit, junitKind)
	return err
}

// junitKind is the kind of files for CI systems. Files of other tools begin in nearly the same way.
var junitKind = results.Kind{
	By: "sim sweep -junit",
	Is: regexp.MustCompile(`^<\?xml .*\n<testsuites>\n  <testsuite name="[^"]*" tests=`).Match,
}
