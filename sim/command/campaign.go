package command

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/batch/fingerprint"
	"raftkv/sim/internal/results"
	"raftkv/sim/internal/text"
)

// batchOptions holds the flags of the commands that run many seeds in parallel.
type batchOptions struct {
	seeds   string
	workers int
	budget  time.Duration // 0 means no limit
}

func (o *batchOptions) workersFlag() flagDefinition {
	return flagDefinition{"j", "N", &o.workers, "",
		`number of parallel runs (default: the number of CPU cores)`}
}

// checkLimits validates -j and -budget.
func (o *batchOptions) checkLimits() error {
	switch {
	case o.workers < 1 || o.workers > campaign.MaxWorkers:
		return fmt.Errorf("invalid -j %d; want 1 to %d", o.workers, campaign.MaxWorkers)
	case o.budget < 0:
		return fmt.Errorf("invalid -budget %v; want a positive duration, such as 10m", o.budget)
	}
	return nil
}

// campaignOptions holds the flags that sim sweep and sim study share.
type campaignOptions struct {
	setOptions
	batchOptions
	flagOrigins
	scenario, shard, resume string
}

func (o *campaignOptions) scenarioFlag() flagDefinition {
	return flagDefinition{"scenario", "NAME", &o.scenario, "",
		`scenario file or built-in scenario; same as the NAME argument`}
}

// jsonReportFlag returns -json for the commands that report on a sweep or a study.
func jsonReportFlag(json *bool) flagDefinition {
	return flagDefinition{"json", "", json, "", `print the report as one JSON object`}
}

// errReport is the error for "-" in the place of a file's name.
var errReport = errors.New("cannot write to standard output, which is used for the report; give " +
	"a file name")

// checkCampaign validates the flags without reading any file.
func (o *campaignOptions) checkCampaign() error {
	err := o.checkLimits()
	if err == nil && o.resume == "-" {
		return errReport
	}
	return err
}

// A campaignRunner plans and runs a sweep or a study.
type campaignRunner struct {
	*campaignOptions
	kind    campaign.Kind
	jsonl   string // new file that receives a line for each run; "" if there is none
	unnamed bool   // neither an argument nor the resumed file names a scenario
}

// shared returns the part that all plans have, and the plan of the file that goes on. That plan is
// nil if the file has none or cannot be read: the reason comes when the file is opened. Settings
// without a flag come from the file.
func (w *campaignRunner) shared(sh *shell) (c campaign.Common, begun campaign.Plan, err error) {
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
	if !w.given("seeds") {
		c.Seeds = begun.Shared().Seeds
	}
	if !w.given("shard") {
		c.Shard = begun.Shared().Shard
	}
	return c, begun, nil
}

// chooseFile replaces a folder by the file that it has for the shard: so all machines can be given
// the same words. A name that ends with a slash is a folder, which is made.
func (w *campaignRunner) chooseFile(name *string, shard campaign.Shard) error {
	info, err := os.Stat(*name)
	isFolder := err == nil && info.IsDir() || strings.HasSuffix(*name, "/")
	if !isFolder {
		return nil
	}
	if !w.given("shard") {
		return fmt.Errorf("%s is a directory, which holds one file per shard; add -shard, for "+
			"example -shard 2/7", text.Word(*name))
	}
	if err := os.MkdirAll(*name, 0o777); err != nil {
		return err
	}
	*name = filepath.Join(*name, fmt.Sprintf("%d-of-%d.jsonl", shard.Number, shard.Count))
	return nil
}

// agree returns an error if values are set that a scenario of the file does not have.
func (w *campaignRunner) agree(scenario string, has, set []string) error {
	if len(set) > 0 && !slices.Equal(has, set) {
		return fmt.Errorf("-resume %s: scenario %s was started with -set %q, not %q",
			text.Word(w.resume), scenario, has, set)
	}
	return nil
}

// runnable is a sweep or a study.
type runnable interface {
	Run(campaign.Options) error
	Complete() bool
}

// carryOut runs what is left of a campaign, has its report printed, and returns the exit code.
func (w *campaignRunner) carryOut(sh *shell, c runnable, lines *campaign.Lines, p progress,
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
		sh.tell("sim: %s contains no %s yet; starting a new one with the default scenario",
			text.Word(w.resume), w.kind.Name)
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
			on = fmt.Sprintf("; to continue, run %s %s -resume %s",
				sh.name(), w.kind.Name, text.Word(file))
		}
		sh.tell("sim: interrupted%s", on)
		if code != exitNondeterministic && code != exitOutput && code != exitInternal {
			return exitSignal + int(caught), nil
		}
	}
	return code, nil
}
