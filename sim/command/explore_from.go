package command

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"raftkv/sim/internal/apps/explore"
	"raftkv/sim/internal/text"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// beginAtStart reads which protocol the servers run: nothing else of a scenario has a meaning for a
// cluster that starts.
func (o *exploreOptions) beginAtStart(sh *shell) error {
	if o.typed("event") || o.typed("part") {
		return errors.New("-event and -part are places in a run or a transcript, want for " +
			"example sim explore chaos@17 -event 400")
	}
	set, err := o.assignments(sh)
	if err != nil {
		return err
	}
	for _, a := range set {
		if a.Key != "protocol" {
			return fmt.Errorf("%s: explore has no scenario, want protocol=NAME or nothing; see "+
				"sim help explore", text.Word(a.Key+"="+a.Value))
		}
	}
	with, err := load("default", set)
	if err == nil {
		o.scope.Protocol = with.Cluster.Server.Protocol
	}
	return err
}

// beginAt has the histories begin at a moment of a run, or of a transcript.
func (o *exploreOptions) beginAt(sh *shell, name string) error {
	for _, flag := range []string{"servers", "inflight", "batch", "pre-vote", "check-quorum"} {
		if o.typed(flag) {
			return fmt.Errorf("-%s: the servers and their options are those of %s", flag,
				text.Word(name))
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
	switch data, err := scenario.OpenFile(path); {
	case err == nil:
		return o.read(text.OfFile(data), name)
	case path == name:
		return err
	}
	return o.halt(sh, name)
}

// read begins in a transcript.
func (o *exploreOptions) read(transcript, name string) error {
	if len(o.set) > 0 || o.event != 0 && o.part != "" {
		return errors.New("a transcript takes -event or -part, and no -set")
	}
	from, place := name, explore.Place{Label: strings.Trim(o.part, "()")}
	if place.Commands = int(min(o.event, 1<<30)); place.Commands > 0 {
		from += fmt.Sprintf(", command %d", place.Commands)
	} else if place.Label != "" {
		from += " (" + place.Label + ")"
	}
	if err := o.scope.Read(transcript, from, place); err != nil {
		return fmt.Errorf("%s: %w", text.Word(name), err)
	}
	return nil
}

// halt begins in a run.
func (o *exploreOptions) halt(sh *shell, name string) error {
	source := scenarioOptions{setOptions: o.setOptions}
	s, _, err := source.findRun(sh, name)
	if err != nil && o.part != "" {
		return fmt.Errorf("%s is no transcript in testdata/raft here, want the path of its file",
			text.Word(name))
	} else if err != nil {
		return err
	}
	if o.event == 0 || o.part != "" {
		return fmt.Errorf("%s: want -event N, after which the histories begin; sim replay -v has "+
			"the numbers", text.Word(name))
	}
	halted, failed, err := new(lab.Lab).Halt(s, *s.Seed, uint64(o.event))
	if err != nil {
		return fmt.Errorf("-event %d: %w", o.event, err)
	}
	if failed != nil && explore.Rule(failed.Check.String()).IsTheorem() {
		return fmt.Errorf("-event %d: %v has failed at event %d, want an earlier one", o.event,
			failed.Check, failed.Event)
	}
	if failed != nil && !o.scope.Theorems {
		return fmt.Errorf("-event %d: %v has failed at event %d, want an earlier one, or "+
			"-theorems to look for the harm", o.event, failed.Check, failed.Event)
	}
	if halted.Damaged && !o.scope.Theorems && !o.quiet {
		sh.tell("a disk was damaged before, so lemmas need not hold: only theorems are checked")
	}
	world, err := scenario.Of(slices.DeleteFunc(s.Changed(), func(d scenario.Setting) bool {
		return d.Table == "[expect]"
	}))
	if err != nil {
		return err
	}
	o.scope.Protocol = s.Cluster.Server.Protocol
	return o.scope.Begin(halted, fmt.Sprintf("%s, event %d", name, o.event),
		fmt.Appendf(nil, "by_hand_after = %d\n%s", o.event, world.Short()))
}
