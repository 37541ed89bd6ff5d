package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftkv/sim/internal/apps/against"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/marker"
	"raftkv/sim/internal/results"
	"raftkv/sim/internal/text"
	"raftkv/sim/scenario"
)

// What a comparison runs if nobody says it, and for how long at most.
const (
	costScenarios = "steady quorum-reads lease-reads little-behind far-behind diverged " +
		"long-crash lan wan chaos"
	costSeeds  = "1-200"
	costBudget = 5 * time.Second
)

var kindOfCosts = results.Kind{By: "sim study -o", Is: marker.IsFormat(against.Format)}

// A versionPair is the current version of the simulator and the version that -against names.
type versionPair struct {
	*shell
	against.Comparison
	other   string // value of -against
	present string // command that runs the current version
}

// comparing is the state of sim study -against.
type comparing struct {
	versionPair
	*studyOptions
	limit    float64
	measures []string
}

// runAgainst is sim study with -against, or with -o.
func runAgainst(sh *shell, o *studyOptions, operands []string) (int, error) {
	c := comparing{versionPair: versionPair{shell: sh, other: o.against}, studyOptions: o}
	c.limit = math.Inf(1)
	if err := c.check(); err != nil {
		return exitInvalid, err
	}
	if code, err := try("-o", o.file, kindOfCosts); err != nil {
		return code, err
	}
	stop := newStopping(0)
	defer stop.release()
	finder, err := sh.newFinder()
	if err != nil {
		return exitOutput, err
	}
	defer os.RemoveAll(finder.Scratch)
	if err = c.find(stop, finder); err == nil {
		err = c.plan(operands)
	}
	if err == nil {
		err = c.run(stop)
	}
	switch {
	case stop.caught() != 0:
		return exitSignal, stop.caught()
	case err != nil:
		return exitInvalid, err
	case o.file != "":
		err = sh.create("-o", o.file, kindOfCosts, c.File().Write)
	}
	if c.Before == nil {
		for _, s := range c.Scenarios {
			if s.Refused != "" {
				c.tell("sim: skipped %s: %s", s.Argument, s.Refused)
			}
		}
		return exitPass, err
	}
	code, wrong := c.report()
	return code, errors.Join(err, wrong)
}

// checkNotEmpty rejects an empty value for a flag of a comparison. An unset shell variable produces
// one, and the script would then pass without comparing anything.
func (o *flagOrigins) checkNotEmpty(flag, value string) error {
	if o.typed(flag) && value == "" {
		return fmt.Errorf("-%s is empty; see sim help against", flag)
	}
	return nil
}

// check reads the flags that need nothing else.
func (c *comparing) check() (err error) {
	for _, flag := range []string{"vary", "shard", "resume", "html", "svg", "csv"} {
		if c.studyOptions.typed(flag) {
			return fmt.Errorf("-%s applies only to comparing settings and cannot be combined "+
				"with -against or -o", flag)
		}
	}
	if c.file == "-" && c.against != "" {
		return errReport
	}
	if c.worse != "" {
		percent, hasSign := strings.CutSuffix(c.worse, "%")
		c.limit, err = strconv.ParseFloat(strings.TrimSpace(percent), 64)
		if c.against == "" {
			return fmt.Errorf("-worse %s requires -against", text.Word(c.worse))
		}
		if c.limit /= 100; err != nil || !hasSign || !(c.limit >= 0) {
			return fmt.Errorf("invalid -worse %s; want a percentage, such as 10%%",
				text.Word(c.worse))
		}
	}
	known := against.MeasureNames()
	c.measures = strings.FieldsFunc(c.by, func(r rune) bool { return r == ',' || r == ' ' })
	for _, name := range c.measures {
		if !slices.Contains(known, name) {
			return fmt.Errorf("-by: unknown metric %q%s; want %s", name,
				text.DidYouMean(name, known), text.Either(known))
		}
	}
	return c.checkCampaign()
}

// newFinder returns what finds other versions of this program. The caller removes its folder.
func (sh *shell) newFinder() (f *against.Finder, err error) {
	f = &against.Finder{Tell: sh.tell}
	if info, ok := debug.ReadBuildInfo(); ok {
		f.Module, f.Package = info.Main.Path, info.Path
	}
	f.Scratch, err = os.MkdirTemp("", "sim-against-")
	return f, err
}

// find finds both versions.
func (c *versionPair) find(ctx context.Context, f *against.Finder) (err error) {
	if c.other != "" {
		if c.Before, err = f.Find(ctx, c.other); err != nil {
			return fmt.Errorf("-against %s: %w", text.Word(c.other), err)
		}
	}
	if strings.HasPrefix(c.name(), "go run ") { // it has just been built
		c.Now, err = f.Own()
	} else {
		c.Now, err = f.Current(ctx, c.Before)
	}
	if err == nil {
		c.present = c.nameOf(c.Now, f)
	}
	return err
}

// nameOf returns how to call the present version.
func (sh *shell) nameOf(now *against.Version, f *against.Finder) string {
	switch {
	case now.Name != against.WorkingTree:
		return sh.name()
	case now.Apart != "":
		return fmt.Sprintf("go -C %s run %s", text.Word(now.Apart), f.Package)
	}
	return "go run " + packageFrom(f.Module, f.Package)
}

// plan reads the scenarios. What the command line does not say comes from a file of numbers.
func (c *comparing) plan(names []string) error {
	set, err := c.assignments(c.shell)
	if err != nil {
		return err
	}
	if c.given("scenario") {
		names = append([]string{c.scenario}, names...)
	}
	usual, seeds := strings.Fields(costScenarios), costSeeds
	if c.Before != nil && c.Before.Kept != nil {
		kept := c.Before.Kept
		usual, seeds = kept.Arguments(), kept.Seeds.String()
		for _, one := range kept.Set {
			if a, err := scenario.ParseAssignment(one, "-set"); err == nil && len(c.allSet) == 0 {
				set = append(set, a)
			}
		}
	} else if !c.given("seeds") {
		c.budget = cmp.Or(c.budget, costBudget)
	}
	if c.Seeds, err = campaign.ParseSeeds(cmp.Or(c.seeds, seeds)); err != nil {
		return fmt.Errorf("-seeds: %w", err)
	}
	c.Set = assigned(set)
	named := len(names) > 0
	if !named {
		names = usual
	}
	some := false
	for _, name := range names {
		s, wrong := c.scenarioOf(name, set)
		if err, some = cmp.Or(err, wrong), some || wrong == nil; wrong != nil {
			why, _, _ := strings.Cut(wrong.Error(), "\n")
			s = &against.Scenario{Argument: name, Refused: text.Beginning(why, 200)}
		}
		c.Scenarios = append(c.Scenarios, s)
	}
	if !named && some {
		return nil // another protocol may lack what some of the usual ones ask for
	}
	return err
}

// scenarioOf reads a scenario for both versions.
func (c *versionPair) scenarioOf(
	name string, set []scenario.Assignment,
) (*against.Scenario, error) {
	s, now, err := saidBy(name, set, "")
	if err != nil {
		return nil, err
	}
	both := &against.Scenario{Argument: name, Before: now, Now: now}
	both.Fails = s.Expect.Result == "fail"
	switch {
	case c.Before == nil:
	case c.Before.Protocol != "":
		_, both.Before, err = saidBy(name, set, c.Before.Protocol)
	case c.Before.IsRevision() && s.RunsModule():
		err = fmt.Errorf("-against %s: the baseline and the current version would run the same "+
			"WebAssembly module; pass the earlier module instead, as in -against old.wasm",
			text.Word(c.other))
	}
	return both, err
}

// saidBy returns a scenario, and its file for a program that runs in another folder. The servers
// run that protocol, unless it is "".
func saidBy(
	name string, set []scenario.Assignment, protocol string,
) (s scenario.Resolved, file []byte, err error) {
	with := func(protocol string) []scenario.Assignment {
		return append(slices.Clip(set), scenario.Assignment{
			Key: "protocol", Value: strconv.Quote(protocol), Origin: "-against",
			Said: "-against " + text.Word(protocol),
		})
	}
	if protocol != "" {
		set = with(protocol)
	}
	if s, err = load(name, set); err == nil && s.RunsModule() {
		if protocol, err = filepath.Abs(s.Cluster.Server.Protocol); err == nil {
			s, err = load(name, with(protocol))
		}
	}
	if err != nil {
		return s, nil, err
	}
	return s, s.Said(), nil
}

func (c *comparing) run(ctx context.Context) error {
	p := progress{}
	p.start(c.shell, 0, c.budget)
	err := c.Run(ctx, against.Options{Workers: c.workers, Budget: c.budget, Tell: func(runs int) {
		p.ran += uint64(runs)
		p.show(p.shown)
	}})
	p.end(p.ran, "runs")
	return err
}

// report prints what has changed, and returns the exit code.
func (c *comparing) report() (code int, err error) {
	r := c.Report(c.limit, c.measures)
	if c.json {
		_, err = fmt.Fprintf(c.stdout, "%s\n", r.JSON())
	} else {
		err = r.WriteText(c.stdout, c.commands())
	}
	switch r.Status() {
	case against.Worse, against.Violated:
		code = exitViolation
	case against.Undecided:
		code = exitUndecided
	}
	return code, err
}

func (c *comparing) commands() against.Commands {
	again, set := c.name()+" study", ""
	for _, s := range c.Scenarios {
		if s.Now != nil { // else it would be an error to name it
			again += " " + operandWord(s.Argument)
		}
	}
	for _, one := range c.Set {
		set += " -set " + text.Word(one)
	}
	again += fmt.Sprintf("%s -against %s -seeds %v", set, text.Word(c.against), c.Seeds)
	if c.worse != "" {
		again += " -worse " + text.Word(c.worse)
	}
	if len(c.measures) > 0 {
		again += " -by " + strings.Join(c.measures, ",")
	}
	other := c.against
	if c.Before.Kept != nil {
		other = c.Before.Revision
	}
	return against.Commands{
		Again: again,
		Diff: func(s *against.Scenario, seed uint64) string {
			if other == "" {
				return ""
			}
			return fmt.Sprintf("%s diff %s%s -against %s", c.name(),
				operandWord(fmt.Sprintf("%s@%d", s.Argument, seed)), set, text.Word(other))
		},
		Run: func(s *against.Scenario, seed uint64) string {
			return c.present + " -scenario " + wordsOf(s.Argument, seed, c.Set)
		},
	}
}

// traces returns the files with the records of a run in both versions, for sim diff.
func (c *versionPair) traces(
	ctx context.Context, f *against.Finder, run string, set []scenario.Assignment,
) (before, now string, err error) {
	name, said, _ := cutSeed(run)
	seed, isSeed := scenario.ParseSeed(said)
	if !isSeed {
		return "", "", fmt.Errorf("%s: -against requires SCENARIO@SEED, such as chaos@17",
			text.Line(run))
	}
	if err = c.find(ctx, f); err == nil && c.Before.Kept != nil {
		err = fmt.Errorf("-against %s: the file contains only metrics, not the traces that sim "+
			"diff compares", text.Word(c.other))
	}
	if err != nil {
		return "", "", err
	}
	s, err := c.scenarioOf(name, set)
	if err != nil {
		return "", "", err
	}
	if before, _, err = c.Before.Trace(ctx, s.Before, seed); err != nil {
		return "", "", fmt.Errorf("-against %s: %w", text.Word(c.other), err)
	}
	now, _, err = c.Now.Trace(ctx, s.Now, seed)
	return before, now, err
}
