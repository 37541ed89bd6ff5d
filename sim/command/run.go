package command

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"path/filepath"
	"time"

	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/results"
	"raftkv/sim/internal/text"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// run is sim run, and the main job.
func run(sh *shell, o *options, _ []string) (code int, err error) {
	if (o.verbose || o.speed != 0) && (o.json || o.trace == "-") {
		return exitInvalid, fmt.Errorf("%s tells a story, and stdout is to hold something else: "+
			"want no %[1]s, or neither -json nor -jsonl-trace -", o.storyFlag())
	}
	if err := o.checkStory(); err != nil {
		return exitInvalid, err
	}
	s, err := o.load(sh)
	if err != nil {
		return exitInvalid, err
	}
	if o.dir != "" {
		if err := results.Check(o.dir, s.Name); isRefusal(err) {
			return exitInvalid, fmt.Errorf("-out: %w", err)
		}
	}
	out := bufio.NewWriter(sh.stdout)
	defer out.Flush() // also if the simulator panics
	code, err = o.execute(sh, s.Scenario, out)
	return code, errors.Join(err, out.Flush())
}

// storyFlag returns the flag by which a story is wanted.
func (o *options) storyFlag() string {
	if o.speed != 0 {
		return "-follow"
	}
	return "-v"
}

// checkStory returns what is wrong with the flags that say how a story is told.
func (o *options) checkStory() error {
	if o.quiet && (o.verbose || o.speed != 0) {
		return fmt.Errorf("%s tells a story, -q none: want one of them", o.storyFlag())
	}
	return nil
}

// execute runs the scenario, and prints what was asked for. Errors of writing are reported last:
// the verdict is printed all the same.
func (o *options) execute(sh *shell, s *scenario.Scenario, out *bufio.Writer) (int, error) {
	seed, fresh := rand.Uint64(), s.Seed == nil
	if !fresh {
		seed = *s.Seed
	}
	var sinks sinks
	if o.trace != "" {
		err := sinks.write(o.trace, out, results.HeaderOf(s, seed))
		if isRefusal(err) || errors.Is(err, fs.ErrNotExist) {
			return exitInvalid, err
		}
		if err != nil {
			return exitOutput, err
		}
	}
	hasStory := !o.json && o.trace != "-"
	if fresh {
		line := io.Writer(out)
		if !hasStory {
			line = sh.stderr
		}
		fmt.Fprintf(line, "%s -scenario %s\n\n", sh.name(), o.words(seed))
	}
	if hasStory {
		sinks.tell(sh, s, o, out)
	}
	begin := time.Now()
	result := o.runOnceOrTwice(sh, s, seed, sinks.observe())
	err := sinks.close()
	wall := time.Since(begin)
	if errors.As(err, new(interruption)) {
		return exitOutput, err
	}
	err = errors.Join(err, o.keepResults(sh, s, &result, wall))
	if o.json {
		_, wrong := fmt.Fprintf(out, "%s\n", result.JSON(wall.Nanoseconds()))
		err = errors.Join(err, wrong)
	} else if hasStory {
		wrong := o.writeVerdict(sh, &result, out)
		if result.Status != lab.Pass && result.Status != lab.Undecided {
			var event uint64
			if v := result.Violation; v != nil {
				event = v.Event
			}
			fmt.Fprint(out, sh.advice(o.words(seed), event))
		}
		if wrong = errors.Join(wrong, out.Flush()); wrong == nil {
			sh.tell("took %v", wall.Round(time.Microsecond))
		}
		err = errors.Join(err, wrong)
	}
	return exitCode(result.Status), err
}

// writeVerdict writes the verdict on a run and, with -v, what the run did not show.
func (o *options) writeVerdict(sh *shell, result *lab.Result, out io.Writer) error {
	err := result.WriteVerdict(out, sh.width)
	if o.verbose {
		err = errors.Join(err, result.WriteMissing(out, sh.width))
	}
	return err
}

func (o *options) runOnceOrTwice(
	sh *shell, s *scenario.Scenario, seed uint64, sink record.Sink,
) lab.Result {
	if !o.verify {
		thorough := timelimit.Lab{Thorough: true}
		return thorough.Run(s, seed, sink)
	}
	result, difference := timelimit.Verify(s, seed, sink)
	if difference != nil {
		result.Status = lab.Nondeterministic
		sh.tell("sim: %s", lab.Describe(difference))
	}
	return result
}

// keepResults writes the folder of results, if it is wanted or the run failed, and shows it if
// asked to. Only a folder that was asked for can be an error; for others a warning is enough.
func (o *options) keepResults(
	sh *shell, s *scenario.Scenario, result *lab.Result, wall time.Duration,
) error {
	dir := o.dir
	failed := result.Status == lab.Violated || result.Status == lab.Unmet
	if dir == "" && (failed || o.view) {
		dir = filepath.Join("results", fmt.Sprintf("%s-%d", s.Name, result.Seed))
	}
	if dir == "" {
		return nil
	}
	drawn := new(lab.Lab).Drawn(s, result.Seed)
	again, err := results.Write(dir, drawn, result, wall.Nanoseconds())
	if err != nil {
		err = fmt.Errorf("the results are not kept: %w", err)
		if o.dir != "" || o.view {
			return err
		}
		sh.tell("sim: %v", err)
		return nil
	}
	if again.Hash != result.Hash {
		sh.tell("sim: the same seed gave another run, of trace %v", again.Hash)
		result.Status = lab.Nondeterministic
	}
	if o.dir == "" {
		results.Link(dir)
		sh.tell("kept in %s", text.Word(dir))
	}
	if o.view {
		sh.browse(filepath.Join(dir, results.PageFile))
	}
	return nil
}

// advice returns the lines to paste for the run that the words name, which failed at that event; 0
// for none.
func (sh *shell) advice(words string, event uint64) string {
	lines := fmt.Sprintf("  reproduce  %s -scenario %s\n", sh.name(), words)
	if event == 0 {
		return lines + fmt.Sprintf("  look       %s replay %s\n", sh.name(), words)
	}
	return lines + fmt.Sprintf("  minimise   %s shrink %s\n"+
		"  look       %[1]s replay %[2]s -event %d\n", sh.name(), words, event)
}

func exitCode(status lab.Status) int {
	switch status {
	case lab.Pass:
		return exitPass
	case lab.Violated, lab.Unmet:
		return exitViolation
	case lab.Invalid:
		return exitInvalid
	case lab.Undecided:
		return exitUndecided
	case lab.Nondeterministic:
		return exitNondeterministic
	}
	return exitInternal
}
