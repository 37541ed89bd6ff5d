package zoo

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"raftkv/scenarios"
	"raftkv/sim/internal/atomicfile"
)

// Hunts searches for many bugs. It cannot use package batch/campaign, which runs seeds in this
// process, because each search runs a separate binary that contains the bug.
type Hunts struct {
	Root       string
	Bugs       []Bug
	Strategies []string // see [Own]
	Word       Word
	Catches    uint64
	Seeds      uint64
	Workers    int
	// Tell hears of each finding, one at a time, with all that was found so far. Its error ends
	// the hunts for that bug.
	Tell func(*Finding, *Power) error

	combined combined     // has most of several bugs; each other one has a program of its own
	left     atomic.Int64 // hunts to come
	mutex    sync.Mutex   // of what was found
}

// Run carries out the hunts that p does not have yet, and adds their findings. Hunts end when the
// context does, and each when it has had its share of the time until then; what it has found so far
// is kept. The error names each bug that could not be hunted.
func (all *Hunts) Run(ctx context.Context, p *Power) error {
	if err := all.adopt(p); err != nil {
		return err
	}
	bench, err := atomicfile.NewFolder(os.TempDir())
	if err != nil {
		return err
	}
	defer bench.Remove()
	if len(all.Bugs) > 1 && ctx.Err() == nil && all.Missing(p) > 0 {
		// If it does not build, each bug gets a program of its own, which shows the one with a
		// mistake.
		if all.combined, err = buildCombined(ctx, all.Root, all.Bugs, bench.Path); err != nil {
			all.combined = combined{}
		}
	}
	for i := range all.Bugs {
		all.left.Add(int64(len(all.strategies(&all.Bugs[i]))))
	}
	return each(all.Bugs, all.Workers, func(b *Bug) error { return all.hunt(ctx, b, p) })
}

// strategies returns those that can find a bug: built-in scenarios run no guest.
func (all *Hunts) strategies(b *Bug) (can []string) {
	for _, s := range all.Strategies {
		if s == Own || s == Others || !b.isInGuest() {
			can = append(can, s)
		}
	}
	return can
}

// each does something to each bug, so many at a time, and returns all that went wrong.
func each(bugs []Bug, workers int, do func(*Bug) error) error {
	busy := make(chan struct{}, workers)
	wrong := make([]error, len(bugs))
	var running sync.WaitGroup
	for i := range bugs {
		busy <- struct{}{}
		running.Go(func() {
			wrong[i] = do(&bugs[i])
			<-busy
		})
	}
	running.Wait()
	return errors.Join(wrong...)
}

// adopt checks that earlier findings fit these hunts.
func (all *Hunts) adopt(p *Power) error {
	code, err := codeOf(all.Root)
	if err != nil {
		return err
	}
	want := Power{Format: PowerFormat, Version: PowerVersion, Code: code, Judges: all.Word.String(),
		Catches: all.Catches, Seeds: all.Seeds}
	switch {
	case len(p.Hunts) == 0:
		*p = want
	case p.Code != want.Code:
		return errors.New("the file has results for different source code; use a new file")
	case p.Judges != want.Judges || p.Catches != want.Catches || p.Seeds != want.Seeds:
		return fmt.Errorf("the file was written with -judges %s -runs %d -seeds %d; use the same "+
			"flags or a new file", p.Judges, p.Catches, p.Seeds)
	}
	return nil
}

// hunt hunts one bug by all strategies.
func (all *Hunts) hunt(ctx context.Context, b *Bug, p *Power) error {
	bench, err := atomicfile.NewFolder(os.TempDir())
	if err != nil {
		return err
	}
	defer bench.Remove()
	var program Program
	for _, strategy := range all.strategies(b) {
		left := all.left.Add(-1) + 1
		h, err := all.huntFor(b, strategy)
		if err != nil {
			return err
		}
		all.mutex.Lock()
		f := p.begun(b.Name, strategy)
		all.mutex.Unlock()
		if h.left(&f.Trail) == 0 || ctx.Err() != nil {
			continue
		}
		if program.folder == "" {
			if program, err = all.combined.build(ctx, all.Root, b, bench.Path); err == nil {
				err = program.measureStart(ctx)
			}
			if ctx.Err() != nil {
				return nil
			}
			if err != nil {
				return err
			}
		}
		share, cancel := context.WithTimeout(ctx, all.share(ctx, left))
		err = program.Follow(share, &h, &f.Trail)
		cancel()
		f.Cut = h.left(&f.Trail) > 0
		if err == nil && f.Runs > 0 {
			all.mutex.Lock()
			err = all.Tell(p.put(f), p)
			all.mutex.Unlock()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// share returns how long the next hunt may take, where so many are left.
func (all *Hunts) share(ctx context.Context, left int64) time.Duration {
	end, limited := ctx.Deadline()
	if !limited {
		return math.MaxInt64
	}
	return time.Until(end) * time.Duration(min(int64(all.Workers), left)) / time.Duration(left)
}

// Missing returns how many hunts are not through: they had had their share of the time, or never
// began.
func (all *Hunts) Missing(p *Power) (count int) {
	for i := range all.Bugs {
		for _, strategy := range all.strategies(&all.Bugs[i]) {
			if f := p.Find(all.Bugs[i].Name, strategy); f == nil || f.Cut {
				count++
			}
		}
	}
	return count
}

// huntFor returns the hunt for a bug by a strategy.
func (all *Hunts) huntFor(b *Bug, strategy string) (h Hunt, err error) {
	h = b.hunt(all.Catches, all.Seeds)
	h.Word = all.Word
	if strategy == Own {
		h.Unaided = b.Harmless == "" // else no theorem falls
		return h, nil
	}
	h.Judges = nil // without knowing the bug, anything that is wrong counts
	inTurn := &h.Stages[0].Scenarios
	switch strategy {
	case Others:
		*inTurn, err = b.others(all.Root)
	case Storms:
		*inTurn = scenarios.Storms()
	case All:
		h.Stages, h.Catches, h.Time = unforeseen(), 1, unforeseenMax
	default:
		*inTurn = []string{strategy}
	}
	return h, err
}

// unforeseenMax is how much of the processor's time a hunt by [All] takes at most.
const unforeseenMax = time.Minute

// unforeseen returns the stages of a hunt for a bug of which nothing is known. Storms find most
// bugs soon, and nearly all that are rare. Other scenarios leave less to chance: a few seeds show
// most of what they ever do.
func unforeseen() (stages []Stage) {
	const few, rare = 3, 64
	storms, others := scenarios.Storms(), scenarios.Sound()[len(scenarios.Storms()):]
	first, next := uint64(1), uint64(1)
	for seeds := uint64(16); seeds <= 4096; seeds *= 4 {
		now := max(few, seeds/rare)
		stages = append(stages, Stage{storms, first, seeds}, Stage{others, next, now})
		first, next = first+seeds, next+now
	}
	return append(stages, Stage{storms, first, 0})
}

// others returns the scenarios in which other bugs are hunted, and not this one.
func (b *Bug) others(root string) (scenarios []string, err error) {
	files, err := fs.Glob(os.DirFS(root), Folder+"/"+hunts+"/*"+extension)
	for _, file := range files {
		if name := hunts + "/" + filepath.Base(file); name != b.Scenario {
			scenarios = append(scenarios, name)
		}
	}
	return scenarios, err
}

// codeOf returns a hash of all that decides what a hunt finds: the source, the scenarios, the bugs.
func codeOf(root string) (string, error) {
	hash := sha256.New()
	read := func(path string, d fs.DirEntry, err error) error {
		source := strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go")
		if err != nil || d.IsDir() || !source && filepath.Ext(path) != extension {
			return err
		}
		text, err := os.ReadFile(path)
		fmt.Fprintf(hash, "%s %d\n%s", filepath.Base(path), len(text), text)
		return err
	}
	for _, folder := range []string{"raft", "kv", "sim", "scenarios", Folder} {
		if err := filepath.WalkDir(filepath.Join(root, folder), read); err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("%x", hash.Sum(nil)[:8]), nil
}
