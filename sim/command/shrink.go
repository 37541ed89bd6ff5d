package command

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strconv"

	"raftkv/sim/internal/apps/shrink"
	"raftkv/sim/internal/results"
	"raftkv/sim/internal/text"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// shrinkFlags are the flags of sim shrink and sim cause.
type shrinkFlags struct{ *options }

// runShrink is sim shrink.
func runShrink(sh *shell, o *options, operands []string) (int, error) {
	if code, err := try("-o", o.file, caseKind); err != nil {
		return code, err
	}
	r := shrinkFlags{o}
	stop := newStopping(r.budget)
	defer stop.release()
	s, small, err := r.shrink(sh, operands[0], stop)
	if small == nil {
		return exitInvalid, err
	}
	if err != nil {
		return exitOutput, err
	}
	if caught := stop.caught(); caught != 0 {
		sh.tell("sim: interrupted: this is the smallest case so far")
		return exitSignal + int(caught), nil
	}
	if harm, found := small.HarmOf(s, *s.Seed); found {
		sh.tell("to see what harm comes of it: %s shrink %s", sh.name(), r.harmfulRun(s, harm))
	}
	return exitPass, nil
}

// harmfulRun returns the arguments that name a run that does harm.
func (r *shrinkFlags) harmfulRun(s *scenario.Scenario, harm shrink.Harm) string {
	name, set := r.scenario, assigned(r.allSet)
	if isKept(name) {
		name = filepath.Join(name, results.ScenarioFile)
	}
	for _, check := range harm.Off {
		set = append(set, "checks."+check+"=false")
	}
	if slices.Contains(harm.Off, s.Expect.Check) {
		set = append(set, "expect={}")
	}
	return wordsOf(name, harm.Seed, set)
}

// caseKind is the kind of files that hold a smallest case.
var caseKind = results.Kind{By: "sim shrink", Is: scenario.IsShrunk}

// shrink finds the run of that name, shrinks it, and writes the case to its file, or to stdout if
// there is none or it cannot be written: the case may be the work of hours.
func (r *shrinkFlags) shrink(
	sh *shell, name string, stop *stopping,
) (s *scenario.Scenario, small *shrink.Case, err error) {
	s, recorded, err := r.run(sh, name)
	if err != nil {
		return nil, nil, err
	}
	if s.Cluster.ByHand.After != 0 {
		return nil, nil, fmt.Errorf("%s goes on by hand, want a run without steps: these name "+
			"events and messages that a smaller case would not have", r.scenario)
	}
	if recorded != "" {
		r.isOther(sh, recorded, new(lab.Lab).Run(s, *s.Seed, nil).Hash)
	}
	found, from, err := r.search(sh, s, stop)
	if err != nil {
		return s, nil, err
	}
	if r.known {
		found.ExpectFailure()
	}
	write := func(w io.Writer) error {
		_, err := w.Write(found.TOML(from, 100))
		return err
	}
	if err = sh.create("-o", r.file, caseKind, write); err != nil && r.file != "" {
		r.file, err = "", errors.Join(err, write(sh.stdout))
	}
	return s, &found, err
}

// search shrinks the run, and returns in words where the case is from. If a run that is expected to
// fail does not, it looks for a similar one that does.
func (r *shrinkFlags) search(
	sh *shell, s *scenario.Scenario, stop *stopping,
) (small shrink.Case, from string, err error) {
	options := shrink.Options{
		Events: r.events, GoOn: stop.goesOn,
		Tell: func(c *shrink.Case) { sh.tell("%s", sizeOf(c)) },
	}
	from = r.scenario + " with seed "
	small, fails := shrink.Shrink(s, *s.Seed, options)
	if fails {
		return small, from + strconv.FormatUint(*s.Seed, 10), nil
	}
	text := fmt.Sprintf("%s with seed %d passes all checks, or fails only finished, which "+
		"has no smaller case: want a run that fails another", r.scenario, *s.Seed)
	if s.Expect.Result != "fail" {
		return small, from, errors.New(text)
	}
	near, seed, found := shrink.Nearby(s, s.Expect.Check)
	if !found {
		return small, from, errors.New(text + "; similar runs pass too: " + whyItPasses(s))
	}
	sh.tell("sim: it has drifted: a run near it fails")
	small, _ = shrink.Shrink(near, seed, options)
	return small, from + strconv.FormatUint(seed, 10), nil
}

// whyItPasses reports whether the bug of a case is fixed, or the case no longer leads to it.
func whyItPasses(s *scenario.Scenario) string {
	if lost := shrink.Missing(s, *s.Seed); lost != "" {
		return "the case no longer leads to its bug, since this does not happen any more: " + lost
	}
	return "the bug is fixed, since all that the case describes still happens, and does no harm"
}

// sizeOf counts the parts of a case, and reports whether chance still decides some of it: a case
// without chance can be longer than the one before.
func sizeOf(c *shrink.Case) string {
	w := &c.Scenario.Cluster
	size := fmt.Sprintf("a scenario of %d lines: %s, %s, %s", c.Lines(),
		text.Count(w.Servers, "server"), text.Count(len(w.Faults), "fault"),
		text.Count(w.Requests(), "request"))
	if c.Frozen {
		return size + "; it says what chance decided, and fails with every seed"
	}
	return size + "; chance decides the rest"
}
