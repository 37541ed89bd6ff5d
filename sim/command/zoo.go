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
	"strconv"
	"strings"

	"raftkv/sim/internal/apps/zoo"
	"raftkv/sim/internal/atomicfile"
	"raftkv/sim/internal/results"
	"raftkv/sim/internal/text"
)

// bugsNamed returns the bugs of those names, all without a name, and where the source tree is.
func bugsNamed(names []string) (bugs []zoo.Bug, root string, err error) {
	if root, err = sourceTree(); err != nil {
		return nil, "", err
	}
	if bugs, err = zoo.Read(root); err != nil || len(names) == 0 {
		return bugs, root, err
	}
	all := make([]string, len(bugs))
	for i := range bugs {
		all[i] = bugs[i].Name
	}
	var some []zoo.Bug
	for _, name := range names {
		i := slices.Index(all, name)
		if i < 0 {
			return nil, "", fmt.Errorf("there is no bug %s%s; see sim zoo list",
				text.Word(name), text.DidYouMean(name, all))
		}
		some = append(some, bugs[i])
	}
	return some, root, nil
}

// sourceTree finds the top of the source tree, from which bugs are built.
func sourceTree() (string, error) {
	folder, err := os.Getwd()
	for err == nil {
		if _, missing := os.Stat(filepath.Join(folder, zoo.Folder)); missing == nil {
			return folder, nil
		}
		above := filepath.Dir(folder)
		if above == folder {
			err = errors.New("bugs are put into the source: want to be run in its tree, " +
				"with the go tool")
		}
		folder = above
	}
	return "", err
}

// zooList is sim zoo list.
func zooList(sh *shell, _ *options, names []string) (int, error) {
	bugs, _, err := bugsNamed(names)
	if err != nil {
		return exitInvalid, err
	}
	harmful := func(b zoo.Bug) bool { return b.Harmless == "" }
	for _, b := range bugs {
		if harmful(b) {
			fmt.Fprintf(sh.stdout, "%-32s %s\n", b.Name, b.About)
		}
	}
	bugs = slices.DeleteFunc(bugs, harmful)
	if len(bugs) > 0 {
		fmt.Fprint(sh.stdout, "\nAgainst a rule, but harmless:\n")
	}
	for _, b := range bugs {
		fmt.Fprintf(sh.stdout, "%-32s %s: %s\n", b.Name, b.About, b.Harmless)
	}
	return exitPass, nil
}

// zooRun is sim zoo run: it shows how a bug is caught.
func zooRun(sh *shell, o *options, names []string) (int, error) {
	seed, err := strconv.ParseUint(cmp.Or(o.seed, "0"), 10, 64)
	if err != nil {
		return exitInvalid, fmt.Errorf("-seed %s, want a number", text.Word(o.seed))
	}
	if o.dir != "" {
		if o.dir, err = filepath.Abs(o.dir); err != nil { // it is run elsewhere
			return exitInvalid, err
		}
	}
	bugs, root, err := bugsNamed(names)
	if err != nil {
		return exitInvalid, err
	}
	stop := newStopping(0)
	defer stop.release()
	return concludeBuild(sh, o.showBug(stop, sh, root, &bugs[0], seed)), nil
}

// concludeBuild reports why a bug could not be shown, and returns the exit code.
func concludeBuild(sh *shell, err error) int {
	code := exitInvalid
	switch {
	case err == nil:
		return exitPass
	case errors.Is(err, context.Canceled):
		err, code = errors.New("interrupted"), exitUndecided
	case errors.Is(err, zoo.ErrNotCaught):
		code = exitViolation
	case errors.Is(err, zoo.ErrNotWritten):
		code = exitOutput
	}
	fmt.Fprintf(sh.stderr, "sim: %v\n", err) // it may have what a compiler says
	return code
}

// showBug builds a bug, and runs it with the seed in the scenario that its file names. If no seed
// is given, it runs the bug's smallest case, if there is one, or else the first seed that catches
// it.
func (o *options) showBug(
	ctx context.Context, sh *shell, root string, b *zoo.Bug, seed uint64,
) error {
	bench, err := atomicfile.NewFolder(os.TempDir())
	if err != nil {
		return err
	}
	defer bench.Remove()
	p, err := zoo.Build(ctx, root, b, bench.Path)
	if err != nil {
		return err
	}
	scenario, caught := b.Scenario, uint64(1)
	switch {
	case o.seed != "":
		caught, err = b.Seek(ctx, p, seed, 1)
	case b.Expects():
		caught, err = b.Seek(ctx, p, 1, zoo.SeekMax)
	default:
		scenario = b.Name + ".toml" // the bug's file has its smallest case
	}
	if err != nil {
		return err
	}
	told, err := p.Show(ctx, scenario, strconv.FormatUint(caught, 10), o.dir)
	if err != nil && !errors.Is(err, zoo.ErrNotWritten) {
		return err
	}
	_, stdout := fmt.Fprintf(sh.stdout, "%s: %s\nsource: %s\nbreaks: %s\n\n%s\n", b.Name, b.About,
		b.Source, b.Rule, told)
	return cmp.Or(err, stdout)
}

// zooShrink is sim zoo shrink: it looks for the smallest case in which each bug is caught.
func zooShrink(sh *shell, o *options, names []string) (int, error) {
	if o.workers < 1 || o.dir == "" && len(names) != 1 {
		return exitInvalid, errors.New("zoo shrink prints the case of one bug; for more want " +
			"-out DIR, a folder for their files")
	}
	bugs, root, err := bugsNamed(names)
	if err != nil {
		return exitInvalid, err
	}
	if o.dir != "" { // before anything is looked for that could not be kept
		err = os.MkdirAll(o.dir, 0o777)
		for i := range bugs {
			err = cmp.Or(err, caseKind.Spare(zoo.FileOf(o.dir, bugs[i].Name)))
		}
		if err != nil {
			return exitInvalid, fmt.Errorf("-out: %w", err)
		}
	}
	stop := newStopping(0)
	defer stop.release()
	err = zoo.Specimens(stop, root, bugs, o.workers, func(s zoo.Specimen) error {
		path := ""
		if o.dir != "" {
			path = zoo.FileOf(o.dir, s.Bug)
			fmt.Fprintf(sh.stdout, "%-32s %s\n", s.Bug, s.Size)
		}
		write := func(w io.Writer) error {
			_, err := io.WriteString(w, s.Text)
			return err
		}
		if err := sh.create("-out", path, caseKind, write); err != nil {
			return fmt.Errorf("%w: %w", zoo.ErrNotWritten, err)
		}
		return nil
	})
	return concludeBuild(sh, err), nil
}

// huntFlags are the flags of sim zoo hunt.
type huntFlags struct{ *options }

// zooHunt is sim zoo hunt: it measures how soon bugs are found.
func zooHunt(sh *shell, o *options, names []string) (int, error) {
	h := huntFlags{o}
	found, err := h.prepare(names)
	if err != nil {
		return exitInvalid, err
	}
	stop := newStopping(h.budget)
	defer stop.release()
	return h.execute(sh, stop, &found), nil
}

// prepare reads what the flags name.
func (h *huntFlags) prepare(names []string) (found zoo.Power, err error) {
	c := &h.hunts
	c.Workers = h.workers
	if c.Catches < 1 || c.Seeds < 1 || c.Workers < 1 || h.budget <= 0 {
		return found, errors.New("-runs, -seeds, -j and -budget want more than 0")
	}
	if c.Word, err = zoo.ParseWord(h.judge); err != nil {
		return found, fmt.Errorf("-judges %w", err)
	}
	if c.Bugs, c.Root, err = bugsNamed(names); err != nil {
		return found, err
	}
	if c.Strategies, err = zoo.ParseStrategies(c.Root, h.strategies); err != nil {
		return found, fmt.Errorf("-strategy %w", err)
	}
	if h.resume == "" {
		return found, nil
	}
	if found, err = zoo.ReadPower(h.resume); err == nil {
		err = h.save(&found) // whether it can be is better known before the first hunt
	}
	if err != nil {
		err = fmt.Errorf("-resume: %w", err)
	}
	return found, err
}

// save writes what is found to the file of -resume.
func (h *huntFlags) save(found *zoo.Power) error {
	err := results.Create(h.resume, results.Kind{}, func(w io.Writer) error {
		text, err := found.JSON()
		if err == nil {
			_, err = w.Write(text)
		}
		return err
	})
	if err != nil {
		err = fmt.Errorf("%w: %w", zoo.ErrNotWritten, err)
	}
	return err
}

func (h *huntFlags) execute(sh *shell, ctx context.Context, found *zoo.Power) int {
	h.hunts.Tell = func(f *zoo.Finding, all *zoo.Power) error {
		if !h.json {
			fmt.Fprintln(sh.stdout, f.Line(h.hunts.Word))
		}
		if len(f.Odd) > 0 {
			sh.tell("%s: no catch: %s", f.Bug, strings.Join(f.Odd, "; "))
		}
		if h.resume == "" {
			return nil
		}
		return h.save(all)
	}
	if !h.json {
		fmt.Fprintln(sh.stdout, zoo.FindingHeader)
	}
	err := h.hunts.Run(ctx, found)
	if h.json {
		text, _ := found.JSON()
		sh.stdout.Write(text)
	} else if sum := found.Sum(); sum != "" {
		fmt.Fprintln(sh.stdout, sum)
	}
	switch {
	case err != nil:
		return concludeBuild(sh, err)
	case h.hunts.Missing(found) > 0:
		sh.tell("sim: %d of %d hunts are not through (*): their time was over, or "+
			"it was interrupted; with -resume they go on", h.hunts.Missing(found),
			len(h.hunts.Bugs)*len(h.hunts.Strategies))
		return exitUndecided
	}
	return exitPass
}
