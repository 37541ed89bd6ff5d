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

	"raftkv/sim/internal/apps/play"
	"raftkv/sim/internal/gobuild"
	"raftkv/sim/internal/marker"
	"raftkv/sim/internal/results"
	"raftkv/sim/internal/text"
	"raftkv/sim/scenario"
)

// playPages are files that sim play has written.
var playPages = results.Kind{By: "sim play", Is: marker.IsPlayPage}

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
			`open lesson N (1 to 6) of raft/README.md, a guided run with an exercise`},
		{"o", "FILE", &o.file, "",
			`write the page to FILE, or to stdout if FILE is -; overwrites an earlier page (default
			results/<scenario>-play.html)`},
	}
}

// run writes the interactive simulator page and opens it in a browser.
func (o *playOptions) run(sh *shell, operands []string) (int, error) {
	o.useOperand(operands)
	if o.lesson < 0 || o.lesson > play.Lessons {
		return exitInvalid, fmt.Errorf("invalid -lesson %d: want 1 to %d; raft/README.md lists "+
			"the lessons", o.lesson,
			play.Lessons)
	}
	alone := len(operands) == 0 && o.bug == "" && len(o.set) == 0 && o.seed.origin == fromDefault
	if o.lesson > 0 && !alone {
		return exitInvalid, errors.New("cannot use -lesson with a scenario, -bug, -set, or " +
			"-seed: each lesson defines its scenario")
	}
	defer gobuild.Release()
	opens, err := o.toPlay(sh, len(operands) == 0)
	if err != nil {
		return exitInvalid, err
	}
	path := cmp.Or(o.file, filepath.Join("results", opens.Name+"-play.html"))
	if o.file == "" {
		_ = os.MkdirAll(filepath.Dir(path), 0o777) // what is wrong with it is told next
	}
	if code, err := try("-o", path, playPages); err != nil {
		return code, err
	}
	stop := newStopping(0)
	defer stop.release()
	program, err := playProgram(stop, sh, o.bug)
	if err != nil {
		return concludeBuild(sh, err), nil
	}
	err = sh.create("-o", path, playPages, func(w io.Writer) error {
		return play.Write(w, opens, program)
	})
	if err == nil && path != "-" {
		sh.browse(path)
	}
	return exitPass, err
}

// bugToPlay returns the bug of that name, which the page of this program can have.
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

// toPlay returns the scenario as its file has it. If other files or flags say more, it is one with
// every value. A bug shows in its own case, if no scenario is named.
func (o *playOptions) toPlay(sh *shell, alone bool) (opens play.Scenario, err error) {
	var in scenario.Input
	var resolved scenario.Resolved
	var bug *play.Bug
	if o.bug != "" {
		if bug, err = bugToPlay(o.bug); err != nil {
			return opens, err
		}
		opens.Bug = bug.Name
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
		return opens, err
	}
	if p := resolved.Cluster.Server.Protocol; p != "" && p != playsToo {
		return opens, fmt.Errorf("sim play supports only raft and %s, not %s",
			playsToo, text.Line(p))
	}
	opens.Name, opens.Seed, opens.Lesson = resolved.Name, 1, o.lesson
	if o.lesson > 0 {
		opens.Name = fmt.Sprint("lesson-", o.lesson)
	}
	if resolved.Seed != nil {
		opens.Seed = *resolved.Seed
	}
	if _, wrong := scenario.Parse(in.Name, in.Data); wrong == nil && len(o.allSet) == 0 {
		opens.Text = string(in.Data)
	} else {
		opens.Text = string(resolved.TOML())
	}
	return opens, nil
}

// playsToo is the protocol that the page has beside Raft.
const playsToo = "multipaxos"

// playProgram returns the simulator for the page, including the named bug if bug is not "". It
// prefers the local source tree, then the precompiled simulator of a release archive, which needs
// no Go, and then the embedded source.
func playProgram(ctx context.Context, sh *shell, bug string) (play.Program, error) {
	root := gobuild.LocalTree(ctx)
	if root == "" || !play.IsIn(root) {
		p, ok := play.Archived()
		isBug := func(b play.Bug) bool { return b.Name == bug }
		if ok && (bug == "" || slices.ContainsFunc(p.Bugs, isBug)) {
			return p, nil
		}
		var err error
		if root, err = gobuild.Unpack(); err != nil {
			return play.Program{}, err
		}
	}
	sh.paint("compiling the simulator for the browser...")
	defer sh.paint("")
	return play.Build(ctx, root, bug)
}
