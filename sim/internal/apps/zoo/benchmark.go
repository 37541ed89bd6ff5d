package zoo

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"raftkv/scenarios"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/system/atomicfile"
)

// A Benchmark runs searches for many bugs. It cannot use package batch/campaign, because that
// package runs seeds in this process, whereas each search runs a separate binary that contains the
// bug.
type Benchmark struct {
	Root       string
	Bugs       []Bug
	Strategies []string // as returned by [ParseStrategies]
	Criterion  Criterion
	Detections uint64
	Seeds      uint64
	Workers    int
	// Report is called with each finding and all results so far. Calls are never concurrent. If it
	// returns an error, the remaining searches for that bug are skipped.
	Report func(*Finding, *Results) error

	combined combinedProgram // contains most bugs; the others get separate binaries
	left     atomic.Int64    // number of searches not yet started
	mutex    sync.Mutex      // guards the results
}

// Run performs the searches whose results are missing from p, and adds their findings to p. If ctx
// has a deadline, each search gets a share of the remaining time. An interrupted search keeps its
// partial results. The error names each bug whose search failed.
func (hs *Benchmark) Run(ctx context.Context, p *Results) error {
	if err := hs.adopt(p); err != nil {
		return err
	}
	workDir, err := atomicfile.NewDir(os.TempDir())
	if err != nil {
		return err
	}
	defer workDir.Remove()
	if ctx.Err() == nil && hs.Missing(p) > 0 {
		hs.combined = buildZoo(ctx, hs.Root, workDir.Path)
	}
	for i := range hs.Bugs {
		hs.left.Add(int64(len(hs.strategies(&hs.Bugs[i]))))
	}
	return forEach(hs.Bugs, hs.Workers, func(b *Bug) error { return hs.searchBug(ctx, b, p) })
}

// strategies returns the strategies that can detect b. The built-in scenarios run only raftkv/raft,
// so they cannot detect a bug in a guest (any other implementation).
func (hs *Benchmark) strategies(b *Bug) (usable []string) {
	for _, s := range hs.Strategies {
		if s == Own || s == Others || !b.isInGuest() {
			usable = append(usable, s)
		}
	}
	return usable
}

// forEach calls do for each bug, with at most workers concurrent calls, and joins the errors.
func forEach(bugs []Bug, workers int, do func(*Bug) error) error {
	busy := make(chan struct{}, workers)
	errs := make([]error, len(bugs))
	var running sync.WaitGroup
	for i := range bugs {
		busy <- struct{}{}
		running.Go(func() {
			errs[i] = do(&bugs[i])
			<-busy
		})
	}
	running.Wait()
	return errors.Join(errs...)
}

// adopt prepares the results p for this benchmark. It initializes p if p is empty, and otherwise
// checks that p was produced from the same source code and settings.
func (hs *Benchmark) adopt(p *Results) error {
	code, err := sourceHash(hs.Root)
	if err != nil {
		return err
	}
	want := Results{Format: ResultsFormat, Version: ResultsVersion, Code: code,
		Criterion: hs.Criterion.String(), Detections: hs.Detections, Seeds: hs.Seeds}
	switch {
	case len(p.Findings) == 0:
		*p = want
	case p.Code != want.Code:
		return errors.New("the file has results for different source code; use a new file")
	case p.Criterion != want.Criterion || p.Detections != want.Detections || p.Seeds != want.Seeds:
		return fmt.Errorf("the file was written with -judges %s -runs %d -seeds %d; use the same "+
			"flags or a new file", p.Criterion, p.Detections, p.Seeds)
	}
	return nil
}

// searchBug searches for one bug with every strategy.
func (hs *Benchmark) searchBug(ctx context.Context, b *Bug, p *Results) error {
	workDir, err := atomicfile.NewDir(os.TempDir())
	if err != nil {
		return err
	}
	defer workDir.Remove()

	var program Program
	for _, strategy := range hs.strategies(b) {
		left := hs.left.Add(-1) + 1
		h, err := hs.searchFor(b, strategy)
		if err != nil {
			return err
		}
		hs.mutex.Lock()
		f := p.progress(b.Name, strategy)
		hs.mutex.Unlock()
		if h.remaining(&f.Progress) == 0 || ctx.Err() != nil {
			continue
		}

		if program.dir == "" {
			program, err = hs.combined.build(ctx, hs.Root, b, workDir.Path)
			if err == nil {
				err = program.measureStart(ctx)
			}
			if ctx.Err() != nil {
				return nil
			}
			if err != nil {
				return err
			}
		}

		share, cancel := context.WithTimeout(ctx, hs.share(ctx, left))
		err = program.Search(share, &h, &f.Progress)
		cancel()
		f.Cut = h.remaining(&f.Progress) > 0
		if err == nil && f.Runs > 0 {
			hs.mutex.Lock()
			err = hs.Report(p.put(f), p)
			hs.mutex.Unlock()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// share returns the time limit for the next search, given the number of searches left.
func (hs *Benchmark) share(ctx context.Context, left int64) time.Duration {
	end, limited := ctx.Deadline()
	if !limited {
		return math.MaxInt64
	}
	return time.Until(end) * time.Duration(min(int64(hs.Workers), left)) / time.Duration(left)
}

// Missing returns the number of searches that ran out of time or never started.
func (hs *Benchmark) Missing(p *Results) (count int) {
	for i := range hs.Bugs {
		for _, strategy := range hs.strategies(&hs.Bugs[i]) {
			if f := p.Find(hs.Bugs[i].Name, strategy); f == nil || f.Cut {
				count++
			}
		}
	}
	return count
}

// searchFor returns the search for a bug with the given strategy.
func (hs *Benchmark) searchFor(b *Bug, strategy string) (h Search, err error) {
	h = b.search(hs.Detections, hs.Seeds)
	h.Criterion = hs.Criterion
	if strategy == Own {
		h.NeedProperty = b.Harmless == "" // a harmless bug violates no safety or liveness property
		return h, nil
	}
	h.CountPanics = slices.Contains(b.Judges, check.NoPanic.String())
	h.Checks = nil // the other strategies know nothing of the bug, so any failure counts
	rotation := &h.Stages[0].Scenarios
	switch strategy {
	case Others:
		*rotation, err = b.otherScenarios(hs.Root)
	case Stress:
		*rotation = []string{Stress}
		h.Detections = 1
		h.Time = blindTimeMax
	case Storms:
		*rotation = scenarios.Storms()
	case All:
		h.Stages = blindStages()
		h.Detections = 1
		h.Time = blindTimeMax
	default:
		*rotation = []string{strategy}
	}
	return h, err
}

// blindTimeMax limits the CPU time of a search that uses the strategy [Stress] or [All].
const blindTimeMax = time.Minute

// blindStages returns the stages of a search that uses no knowledge of the bug. Most seeds go to
// the stress scenarios, because they quickly find most bugs, including nearly all rare ones. The
// other scenarios are less random, so a few seeds cover most of their behavior.
func blindStages() (stages []Stage) {
	const few, rare = 3, 64
	stress := scenarios.Storms()
	others := scenarios.Sound()[len(scenarios.Storms()):]
	first := uint64(1)
	next := uint64(1)
	for seeds := uint64(16); seeds <= 4096; seeds *= 4 {
		otherSeeds := max(few, seeds/rare)
		stages = append(stages, Stage{stress, first, seeds}, Stage{others, next, otherSeeds})
		first += seeds
		next += otherSeeds
	}
	return append(stages, Stage{stress, first, 0})
}

// otherScenarios returns the scenarios written for other bugs, excluding the scenario of b.
func (b *Bug) otherScenarios(root string) (scenarios []string, err error) {
	files, err := fs.Glob(os.DirFS(root), Dir+"/"+huntsDir+"/[^.]*"+extension)
	for _, file := range files {
		if name := huntsDir + "/" + filepath.Base(file); name != b.Scenario {
			scenarios = append(scenarios, name)
		}
	}
	return scenarios, err
}

// sourceHash returns a hash of the files that determine the results of a search: the source code,
// the scenarios, and the bugs.
func sourceHash(root string) (string, error) {
	hash := sha256.New()
	read := func(name string, d fs.DirEntry, err error) error {
		affectsResults := isSource(name) || filepath.Ext(name) == extension
		if err != nil || d.IsDir() || !affectsResults {
			return err
		}
		if strings.HasPrefix(d.Name(), ".") { // such as an editor's lock
			return nil
		}
		text, err := os.ReadFile(name)
		fmt.Fprintf(hash, "%s %d\n%s", filepath.Base(name), len(text), text)
		return err
	}
	for _, dir := range []string{"raft", "kv", "sim", "scenarios", Dir} {
		if err := filepath.WalkDir(filepath.Join(root, dir), read); err != nil {
			return "", err
		}
	}
	if err := hashPackages(hash, os.DirFS(root), "raft", "kv"); err != nil {
		return "", err
	}
	return fmt.Sprintf("%x", hash.Sum(nil)[:8]), nil
}

// isSource reports whether name is a Go file other than a test.
func isSource(name string) bool {
	return strings.HasSuffix(name, ".go") && !strings.HasSuffix(name, "_test.go")
}

// hashPackages writes to w the source of the packages in dirs, and of every package of the module
// that they import, directly or indirectly.
func hashPackages(w io.Writer, module fs.FS, dirs ...string) error {
	// A string that only looks like an import is harmless.
	importPath := regexp.MustCompile("[\"`]raftkv(/[^\"`]+)?[\"`]")
	for i := 0; i < len(dirs); i++ {
		names, _ := fs.Glob(module, path.Join(dirs[i], "[^.]*.go"))
		for _, name := range names {
			if !isSource(name) {
				continue
			}
			text, err := fs.ReadFile(module, name)
			if err != nil {
				return err
			}
			fmt.Fprintf(w, "%s %d\n%s", name, len(text), text)
			for _, match := range importPath.FindAllSubmatch(text, -1) {
				if dir := path.Join(".", string(match[1])); !slices.Contains(dirs, dir) {
					dirs = append(dirs, dir)
				}
			}
		}
	}
	return nil
}
