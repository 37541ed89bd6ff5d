package command

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"raftkv/scenarios"
	"raftkv/sim/internal/apps/explore"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/text"
	"raftkv/sim/scenario"
)

// startFresh starts the search from a new cluster. Of all scenario keys, only protocol has an
// effect in this case.
func (o *exploreOptions) startFresh(sh *shell) error {
	if o.typed("event") || o.typed("part") {
		return errors.New("-event and -part require a run or a transcript, as in " +
			"sim explore split-vote@1 -event 20")
	}
	set, err := o.assignments(sh)
	if err != nil {
		return err
	}
	for _, a := range set {
		if a.Key != "protocol" {
			return fmt.Errorf("%s: without a run, -set accepts only protocol=NAME; see "+
				"sim help explore", text.ShellQuote(a.Key+"="+a.Value))
		}
	}
	with, err := load("default", set)
	if err == nil {
		o.scope.Protocol = with.Cluster.Server.Protocol
	}
	return err
}

// startFrom starts the search from a state of the named transcript or run.
func (o *exploreOptions) startFrom(sh *shell, name string) error {
	for _, flag := range []string{
		"servers", "inflight", "batch", "snapshot-chunk", "pre-vote", "check-quorum",
	} {
		if o.typed(flag) {
			return fmt.Errorf("-%s cannot be used here: %s determines the servers and their "+
				"options", flag, text.ShellQuote(name))
		}
	}

	if !o.given("terms") {
		o.scope.Terms = 1
	}
	if !o.given("commands") {
		o.scope.Commands = 0
	}

	path := name
	if !strings.HasSuffix(name, ".txt") {
		path = filepath.Join("testdata", "raft", name+".txt")
	}
	data, err := scenario.OpenFile(path)
	switch {
	case err == nil:
		return o.startFromTranscript(text.Decode(data), name)
	case path == name:
		return err
	}
	return o.startFromRun(sh, name)
}

// startFromTranscript starts the search from a point in a transcript. The -event or -part flag
// selects the point.
func (o *exploreOptions) startFromTranscript(transcript, name string) error {
	if len(o.set) > 0 || (o.event != 0 && o.part != "") {
		return errors.New("with a transcript, you cannot use -set or combine -event with -part")
	}
	from := name
	place := explore.Position{Label: strings.Trim(o.part, "()")}
	place.Commands = int(min(o.event, 1<<30))
	if place.Commands > 0 {
		from += fmt.Sprintf(", command %d", place.Commands)
	} else if place.Label != "" {
		from += " (" + place.Label + ")"
	}
	if err := o.scope.StartFromTranscript(transcript, from, place); err != nil {
		return fmt.Errorf("%s: %w", text.ShellQuote(name), err)
	}
	return nil
}

// startFromRun starts the search from a point in a run: just after the event given with -event.
func (o *exploreOptions) startFromRun(sh *shell, name string) error {
	source := scenarioOptions{setOptions: o.setOptions}
	s, _, err := source.findRun(sh, name)
	if _, isBuiltIn := scenarios.Read(name); (err != nil || isBuiltIn) && o.part != "" {
		return fmt.Errorf("no transcript %s in ./testdata/raft; give the path of its file",
			text.ShellQuote(name))
	} else if err != nil {
		return err
	}
	if o.event == 0 || o.part != "" {
		return fmt.Errorf("%s: choose the start state with -event N; sim replay -v prints the "+
			"event numbers", text.ShellQuote(name))
	}
	halted, failed, err := new(lab.Lab).Halt(s, *s.Seed, uint64(o.event))
	if err != nil {
		return fmt.Errorf("-event %d: %w", o.event, err)
	}
	if failed != nil && explore.Rule(failed.Check.String()).IsSafetyProperty() {
		return fmt.Errorf("-event %d: %v was already violated at event %d; choose an earlier event",
			o.event, failed.Check, failed.Event)
	}
	if failed != nil && !o.scope.Theorems {
		return fmt.Errorf("-event %d: %v was already violated at event %d; choose an earlier "+
			"event, or use -theorems to check only the safety properties",
			o.event, failed.Check, failed.Event)
	}
	if halted.Damaged && !o.scope.Theorems && !o.quiet {
		sh.tell("a disk was damaged earlier in the run, so the invariants need not hold; " +
			"checking only the safety properties")
	}
	world, err := scenario.Of(slices.DeleteFunc(s.Changed(), func(d scenario.Setting) bool {
		// Drop the run's expectations and manual steps. The run's steps come after the start state,
		// and a counterexample supplies its own.
		return d.Table == "[expect]" || d.Table == "[[step]]" || d.Path() == "step" ||
			strings.HasPrefix(d.Path(), "by_hand_")
	}))
	if err != nil {
		return err
	}
	o.scope.Protocol = s.Cluster.Server.Protocol
	return o.scope.StartFromRun(halted, fmt.Sprintf("%s, event %d", name, o.event),
		fmt.Appendf(nil, "by_hand_after = %d\n%s", o.event, world.Short()))
}
