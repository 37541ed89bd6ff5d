package command

import (
	"bufio"
	"errors"
	"fmt"
	"io"

	"raftkv/sim/internal/text"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// replayOptions holds the flags of sim replay.
type replayOptions struct {
	scenarioOptions
	storyOptions
	flagOrigins
	until              lab.Stop
	event              eventNumber
	step, breaks, json bool
}

func (o *replayOptions) flags() []flagDefinition {
	return []flagDefinition{
		o.operandSeedFlag(),
		o.setFlag(),
		{"until", "T", &o.until, "",
			`stop at that time, such as 1.3s, and print the state of every server, of the messages
			on their way, of clients and faults`},
		{"event", "N", &o.event, "", `stop after that event, and print the state`},
		{"step", "", &o.step, "", `stop there, or at the first event, and wait for commands`},
		{"break", "", &o.breaks, "",
			`call the debugger right before that event, or with -step before each event that you go
			to. Without a debugger that ends the program: begin as shown below`},
		o.verboseFlag(),
		o.quietFlag(),
		o.followFlag(),
		{"json", "", &o.json, "",
			`print the state, or the result if it did not stop, as one JSON object`},
	}
}

// A replayer replays a run and compares it with the saved one.
type replayer struct {
	*replayOptions
	recorded string // trace hash of the saved run; "" if there is none
}

// run replays a run, optionally stopping at an event.
func (o *replayOptions) run(sh *shell, operands []string) (code int, err error) {
	stop := o.until
	if o.event != 0 {
		stop = lab.AfterEvent(uint64(o.event))
	}
	if err := o.checkReplay(sh, stop); err != nil {
		return exitInvalid, err
	}
	s, recorded, err := o.findRun(sh, operands[0])
	if err != nil {
		return exitInvalid, err
	}
	out := bufio.NewWriter(sh.stdout)
	defer out.Flush()
	r := replayer{o, recorded}
	if o.step {
		code, err = r.stepThrough(sh, s, stop, out)
	} else {
		code, err = r.execute(sh, s, stop, out)
	}
	return code, errors.Join(err, out.Flush())
}

// checkReplay returns what is wrong with the flags together.
func (o *replayOptions) checkReplay(sh *shell, stop lab.Stop) error {
	switch {
	case o.given("until") && o.event != 0:
		return errors.New("-until and -event both say where to stop, want one of them")
	case o.step && o.json:
		return errors.New("-step is for people, -json for programs: want one of them")
	case o.speed != 0 && (o.step || o.json):
		return errors.New("-follow tells a story by itself: want neither -step nor -json")
	case o.breaks && !o.step && stop == (lab.Stop{}):
		return errors.New("-break stops before an event, want to know which: -event 120")
	case o.breaks && !isTraced():
		return errors.New("-break stops in a debugger, and there is none: want " +
			"dlv debug ./sim -- " + lineOf(sh.args))
	}
	return o.checkStory()
}

// execute runs the scenario once more, and prints what was asked for.
func (r *replayer) execute(
	sh *shell, s *scenario.Scenario, stop lab.Stop, out *bufio.Writer,
) (int, error) {
	var sinks sinks
	if !r.json {
		sinks.tell(sh, s, r.storyOptions, out)
	}
	walk := new(lab.Lab).Walk(s, *s.Seed, sinks.observe())
	if r.breaks {
		breakBefore(lastEvent(s, stop), walk, &sinks, out)
	}
	moment := walk.To(stop)
	if err := sinks.close(); err != nil {
		return exitOutput, err
	}
	if stop == (lab.Stop{}) {
		return r.conclude(sh, moment.Result, out)
	}
	err := r.show(&moment, sh.width, out)
	switch {
	case moment.Result == nil || err != nil:
		return exitPass, err
	case r.json:
		return exitCode(moment.Result.Status), nil
	}
	fmt.Fprintln(out) // the run ends there, or before
	return r.conclude(sh, moment.Result, out)
}

// lastEvent returns the number of the last event before the stop.
func lastEvent(s *scenario.Scenario, stop lab.Stop) uint64 {
	return new(lab.Lab).RunUntil(s, *s.Seed, stop, nil).World.Event
}

// show prints the state at which a run has stopped.
func (r *replayer) show(moment *lab.Moment, width int, out io.Writer) error {
	if !r.json {
		return moment.World.WriteText(out, min(width, text.Width))
	}
	_, err := fmt.Fprintf(out, "%s\n", moment.World.JSON())
	return err
}

// conclude prints the verdict on a run that has ended, and compares it with the one that was kept.
func (r *replayer) conclude(sh *shell, result *lab.Result, out io.Writer) (int, error) {
	if r.isOther(sh, r.recorded, result.Hash) {
		result.Status = lab.Nondeterministic
	}
	var err error
	if r.json {
		_, err = fmt.Fprintf(out, "%s\n", result.JSON(0))
	} else {
		err = r.writeVerdict(sh, result, out)
	}
	return exitCode(result.Status), err
}
