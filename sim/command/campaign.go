package command

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/batch/fingerprint"
	"raftkv/sim/internal/results"
	"raftkv/sim/internal/text"
)

// campaignFlags are the flags of a sweep or a study.
type campaignFlags struct {
	*options
	kind    campaign.Kind
	unnamed bool // no argument names a scenario, nor does a file
}

// errReport is the error for "-" in the place of a file's name.
var errReport = errors.New("stdout is for the report, want the name of a file")

// check returns what is wrong with the flags alone.
func (w *campaignFlags) check() error {
	switch {
	case w.workers < 1 || w.workers > campaign.MaxWorkers:
		return fmt.Errorf("-j %d, want 1 to %d", w.workers, campaign.MaxWorkers)
	case w.budget < 0:
		return fmt.Errorf("-budget %v, want a time to come, for example 10m", w.budget)
	case w.jsonl == "-" || w.resume == "-":
		return errReport
	}
	return nil
}

// shared returns the part that all plans have, and the plan of the file that goes on. That plan is
// nil if the file has none or cannot be read: the reason comes when the file is opened. Settings
// without a flag come from the file.
func (w *campaignFlags) shared(sh *shell) (c campaign.Common, begun campaign.Plan, err error) {
	c.Build = revision()
	if c.Sources, err = fingerprint.Name(); err != nil {
		return c, nil, err
	}
	if c.Seeds, err = campaign.ParseSeeds(w.seeds); err != nil {
		return c, nil, fmt.Errorf("-seeds: %w", err)
	}
	if c.Shard, err = sh.parseShard(w.shard); err != nil {
		return c, nil, fmt.Errorf("-shard: %w", err)
	}
	for _, name := range []*string{&w.jsonl, &w.resume} {
		if err := w.chooseFile(name, c.Shard); err != nil {
			return c, nil, err
		}
	}
	if results.Same(w.jsonl, w.resume) {
		w.jsonl = "" // the file goes on
	}
	// What a pipe holds can be read only once.
	if info, err := os.Stat(w.resume); err != nil || !info.Mode().IsRegular() {
		return c, nil, nil
	}
	file, err := os.Open(w.resume)
	if err != nil {
		return c, nil, nil
	}
	defer file.Close()
	begun, err = w.kind.PlanOf(campaign.Source{Name: w.resume, ReaderAt: file})
	if err != nil {
		return c, nil, nil
	}
	if !w.given["seeds"] {
		c.Seeds = begun.Shared().Seeds
	}
	if !w.given["shard"] {
		c.Shard = begun.Shared().Shard
	}
	return c, begun, nil
}

// chooseFile replaces a folder by the file that it has for the shard: so all machines can be given
// the same words. A name that ends with a slash is a folder, which is made.
func (w *campaignFlags) chooseFile(name *string, shard campaign.Shard) error {
	info, err := os.Stat(*name)
	isFolder := err == nil && info.IsDir() || strings.HasSuffix(*name, "/")
	if !isFolder {
		return nil
	}
	if !w.given["shard"] {
		return fmt.Errorf("the folder %s has a file for each shard, want for example "+
			"-shard 2/7 too", text.Word(*name))
	}
	if err := os.MkdirAll(*name, 0o777); err != nil {
		return err
	}
	*name = filepath.Join(*name, fmt.Sprintf("%d-of-%d.jsonl", shard.Number, shard.Count))
	return nil
}

// agree returns an error if values are set that a scenario of the file does not have.
func (w *campaignFlags) agree(scenario string, has, set []string) error {
	if len(set) > 0 && !slices.Equal(has, set) {
		return fmt.Errorf("-resume %s: %s has -set %q, want %q", text.Word(w.resume), scenario,
			has, set)
	}
	return nil
}

// runnable is a sweep or a study.
type runnable interface {
	Run(campaign.Options) error
	Complete() bool
}

// carryOut runs what is left of a campaign, has its report printed, and returns the exit code.
func (w *campaignFlags) carryOut(sh *shell, c runnable, lines *campaign.Lines, p progress,
	report func() int) (code int, err error) {
	stop := newStopping(w.budget)
	defer stop.release()
	plan := lines.Plan() // now it is known which modules are servers
	if plan.Shared().Sources, err = fingerprint.Of(plan.Protocols()...); err != nil {
		return exitInvalid, err
	}
	if err := lines.Open(w.jsonl, w.resume); err != nil {
		return exitInvalid, err
	}
	for _, note := range lines.Notes {
		sh.tell("sim: %s", note)
	}
	if w.unnamed && w.resume != "" {
		sh.tell("sim: %s has no %s yet, one of default begins", text.Word(w.resume), w.kind.Name)
	}
	p.start(sh, lines.Known(), w.budget)
	o := campaign.Options{Workers: w.workers, Stop: stop.Done(), Tell: p.tell}
	if lines.Broken != nil { // no run could be kept: none begins
		o.Workers = 0
	}
	err = c.Run(o)
	p.end(p.ran, "runs")
	if bug := (*campaign.Bug)(nil); errors.As(err, &bug) {
		return sh.reportBug(sh.args, bug, bug.Stack), nil
	}
	if err = cmp.Or(err, lines.Close()); w.jsonl == "" && o.Workers == 0 && c.Complete() {
		err = nil // nothing was to be written
	}
	code = report()
	if err != nil { // also a pipe without a reader: these lines were to be kept
		flag := "-jsonl"
		if w.jsonl == "" {
			flag = "-resume"
		}
		sh.tell("sim: %s: %v", flag, err)
		return exitOutput, nil
	}
	if caught := stop.caught(); caught != 0 {
		on := ""
		if file := cmp.Or(w.jsonl, w.resume); file != "" {
			on = fmt.Sprintf("; %s %s -resume %s goes on", sh.name(), w.kind.Name, text.Word(file))
		}
		sh.tell("sim: interrupted%s", on)
		if code != exitNondeterministic && code != exitOutput && code != exitInternal {
			return exitSignal + int(caught), nil
		}
	}
	return code, nil
}
