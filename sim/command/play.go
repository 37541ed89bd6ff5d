package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"raftkv/sim/internal/apps/results"
	"raftkv/sim/internal/encoding/marker"
	"raftkv/sim/internal/learning/play"
	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/text"
	"raftkv/sim/scenario"
)

// playPageKind identifies the HTML files that sim play writes.
var playPageKind = results.Kind{By: "sim play", Is: marker.IsPlayPage}

// playOptions holds the flags of sim play.
type playOptions struct {
	scenarioOptions
	bug    string
	lesson int
	file   string // -o
}

func (o *playOptions) flags() []flagDefinition {
	return []flagDefinition{
		o.scenarioFlag(),
		{"seed", "N", &o.seed, "",
			"the random seed, as in sim run (default: the scenario's seed, or 1)"},
		o.setFlag(),
		{"bug", "BUG", &o.bug, "",
			`inject a bug from sim zoo list. If no scenario is given, open a small one that triggers
			the bug. If Go is not installed, a release build offers only the bugs in the page's
			menu`},
		{"lesson", "N", &o.lesson, "",
			`open lesson N (1 to 6), a guided run with an exercise`},
		{"o", "FILE", &o.file, "",
			`write the page to FILE, or to stdout if FILE is -; overwrites an earlier page (default
			results/<scenario>-play.html)`},
	}
}

// run writes the interactive simulator page and opens it in a browser.
func (o *playOptions) run(sh *shell, operands []string) (int, error) {
	o.useOperand(operands)
	if o.lesson < 0 || o.lesson > play.Lessons {
		return exitInvalid, fmt.Errorf("invalid -lesson %d: want 1 to %d; "+
			"sim/docs/learning/lessons.md lists the lessons", o.lesson, play.Lessons)
	}
	alone := len(operands) == 0 && o.bug == "" && len(o.set) == 0 && o.seed.origin == fromDefault
	if o.lesson > 0 && !alone {
		return exitInvalid, errors.New("cannot use -lesson with a scenario, -bug, -set, or " +
			"-seed: each lesson defines its scenario")
	}

	defer gobuild.Release()
	initial, err := o.initialScenario(sh, len(operands) == 0)
	if err != nil {
		return exitInvalid, err
	}

	path := cmp.Or(o.file, results.Path(initial.Name+"-play.html"))
	if o.file == "" {
		_ = os.MkdirAll(filepath.Dir(path), 0o777) // the check below reports any failure
	}
	if code, err := try("-o", path, playPageKind); err != nil {
		return code, err
	}

	stop := newStopContext(0)
	defer stop.release()
	program, err := playProgram(stop, sh, o.bug, play.Archived)
	if err != nil {
		return concludeBuild(sh, err), nil
	}

	err = sh.create("-o", path, playPageKind, func(w io.Writer) error {
		return play.Write(w, initial, program)
	})
	if err == nil && path != "-" {
		sh.browse(path)
	}
	return exitPass, err
}

// bugToPlay looks up the named bug in the source tree and then in the precompiled simulator of a
// release archive.
func bugToPlay(name string) (*play.Bug, error) {
	bugs, root, err := bugsNamed([]string{name})
	if err == nil {
		bug := play.BugOf(root, &bugs[0])
		return &bug, nil
	}
	p, _ := play.Archived()
	for i := range p.Bugs {
		if p.Bugs[i].Name == name {
			return &p.Bugs[i], nil
		}
	}
	return nil, err
}

// initialScenario returns the scenario that the page opens with. The page normally shows the text
// of the scenario file. If overrides apply or the file depends on other files, the page shows a
// generated text that lists every value.
//
// The parameter alone is true if the user named no scenario. In that case, -bug selects the minimal
// scenario that detects the bug.
func (o *playOptions) initialScenario(sh *shell, alone bool) (initial play.Scenario, err error) {
	var in scenario.Input
	var resolved scenario.Resolved
	var bug *play.Bug
	if o.bug != "" {
		if bug, err = bugToPlay(o.bug); err != nil {
			return initial, err
		}
		initial.Bug = bug.Name
	}

	if alone && bug != nil && bug.Case != "" {
		in = scenario.Input{Name: bug.Name + ".toml", Data: []byte(bug.Case)}
		if in.Set, err = o.assignmentsWithSeed(sh); err == nil {
			resolved, err = scenario.Read(in)
		}
	} else if resolved, err = o.load(sh); err == nil {
		in, err = scenario.Named(o.scenario)
	}
	if err != nil {
		return initial, err
	}

	if p := resolved.Cluster.Server.Protocol; p != "" && p != otherProtocol {
		return initial, fmt.Errorf("sim play supports only raft and %s, not %s",
			otherProtocol, text.Line(p))
	}

	initial.Name = resolved.Name
	initial.Seed = 1
	initial.Lesson = o.lesson
	if o.lesson > 0 {
		initial.Name = fmt.Sprint("lesson-", o.lesson)
	}
	if resolved.Seed != nil {
		initial.Seed = *resolved.Seed
	}
	if _, parseErr := scenario.Parse(in.Name, in.Data); parseErr == nil && len(o.allSet) == 0 {
		initial.Text = string(in.Data)
	} else {
		initial.Text = string(resolved.TOML())
	}
	return initial, nil
}

// otherProtocol is the only protocol besides Raft that sim play supports.
const otherProtocol = "multipaxos"

// playProgram returns the simulator for the page, with the named bug injected if bug is not "". It
// tries three sources in order: the local source tree, the precompiled simulator of a release
// archive (which needs no Go), and the embedded source.
func playProgram(
	ctx context.Context, sh *shell, bug string, archived func() (play.Program, bool),
) (play.Program, error) {
	root := gobuild.LocalTree(ctx)
	isLocal := root != "" && play.HasSource(root)
	if !isLocal || gobuild.CheckInstalled() != nil {
		p, ok := archived()
		isBug := func(b play.Bug) bool { return b.Name == bug }
		if ok && (bug == "" || slices.ContainsFunc(p.Bugs, isBug)) {
			if isLocal {
				sh.tell("sim: Go is not installed, so the page ignores any edits in %s", root)
			}
			return p, nil
		}
		var err error
		if root, err = gobuild.Unpack(); err != nil {
			return play.Program{}, err
		}
	}
	if err := gobuild.CheckInstalled(); err != nil {
		return play.Program{}, err
	}
	sh.tell("sim: building the simulator for the browser")
	return play.Build(ctx, root, bug)
}
