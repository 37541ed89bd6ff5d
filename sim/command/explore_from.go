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
func (e *exploreFlags) beginAtStart(sh *shell) error {
	if e.typed["event"] || e.typed["part"] {
		return errors.New("-event and -part are places in a run or a transcript, want for " +
			"example sim explore chaos@17 -event 400")
	}
	set, err := e.assignments(sh)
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
		e.scope.Protocol = with.Cluster.Server.Protocol
	}
	return err
}

// beginAt has the histories begin at a moment of a run, or of a transcript.
func (e *exploreFlags) beginAt(sh *shell, name string) error {
	for _, flag := range []string{"servers", "inflight", "batch", "pre-vote", "check-quorum"} {
		if e.typed[flag] {
			return fmt.Errorf("-%s: the servers and their options are those of %s", flag,
				text.Word(name))
		}
	}
	if !e.given["terms"] {
		e.scope.Terms = 1
	}
	if !e.given["commands"] {
		e.scope.Commands = 0
	}
	path := name
	if !strings.HasSuffix(name, ".txt") {
		path = filepath.Join("testdata", "raft", name+".txt")
	}
	switch data, err := scenario.OpenFile(path); {
	case err == nil:
		return e.read(text.OfFile(data), name)
	case path == name:
		return err
	}
	return e.halt(sh, name)
}

// read begins in a transcript.
func (e *exploreFlags) read(transcript, name string) error {
	if len(e.set) > 0 || e.event != 0 && e.part != "" {
		return errors.New("a transcript takes -event or -part, and no -set")
	}
	from, place := name, explore.Place{Label: strings.Trim(e.part, "()")}
	if place.Commands = int(min(e.event, 1<<30)); place.Commands > 0 {
		from += fmt.Sprintf(", command %d", place.Commands)
	} else if place.Label != "" {
		from += " (" + place.Label + ")"
	}
	if err := e.scope.Read(transcript, from, place); err != nil {
		return fmt.Errorf("%s: %w", text.Word(name), err)
	}
	return nil
}

// halt begins in a run.
func (e *exploreFlags) halt(sh *shell, name string) error {
	s, _, err := e.run(sh, name)
	if err != nil && e.part != "" {
		return fmt.Errorf("%s is no transcript in testdata/raft here, want the path of its file",
			text.Word(name))
	} else if err != nil {
		return err
	}
	if e.event == 0 || e.part != "" {
		return fmt.Errorf("%s: want -event N, after which the histories begin; sim replay -v has "+
			"the numbers", text.Word(name))
	}
	halted, failed, err := new(lab.Lab).Halt(s, *s.Seed, uint64(e.event))
	if err != nil {
		return fmt.Errorf("-event %d: %w", e.event, err)
	}
	if failed != nil && explore.Rule(failed.Check.String()).IsTheorem() {
		return fmt.Errorf("-event %d: %v has failed at event %d, want an earlier one", e.event,
			failed.Check, failed.Event)
	}
	if failed != nil && !e.scope.Theorems {
		return fmt.Errorf("-event %d: %v has failed at event %d, want an earlier one, or "+
			"-theorems to look for the harm", e.event, failed.Check, failed.Event)
	}
	if halted.Damaged && !e.scope.Theorems && !e.quiet {
		sh.tell("a disk was damaged before, so lemmas need not hold: only theorems are checked")
	}
	world, err := scenario.Of(slices.DeleteFunc(s.Changed(), func(d scenario.Setting) bool {
		return d.Table == "[expect]"
	}))
	if err != nil {
		return err
	}
	e.scope.Protocol = s.Cluster.Server.Protocol
	return e.scope.Begin(halted, fmt.Sprintf("%s, event %d", name, e.event),
		fmt.Appendf(nil, "by_hand_after = %d\n%s", e.event, world.Short()))
}
