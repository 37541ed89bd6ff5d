package command

import (
	"bytes"
	"io"

	"raftkv/sim/internal/batch/timelimit"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/learning/course"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/scenario"
)

// A timeline can mark violations only if they are known beforehand, and some are found only at the
// end of a run. So that a passing run is simulated only once, its timeline is held back until the
// result is known. A failing run is simulated again, unless it was recorded, and its new timeline
// replaces the first.

// heldMax is the maximum number of bytes that are held back.
const heldMax = 1 << 20

// A heldText holds text back until it is released or exceeds heldMax.
type heldText struct {
	out      io.Writer
	text     bytes.Buffer
	released bool

	// isFailing, if not nil, reports whether the run has already violated a check. Its timeline
	// will then be replaced, so text beyond heldMax is discarded.
	isFailing func() bool
}

func (h *heldText) Write(p []byte) (int, error) {
	if !h.released && h.text.Len()+len(p) <= heldMax {
		return h.text.Write(p)
	}
	if !h.released && h.isFailing != nil && h.isFailing() {
		return len(p), nil
	}
	if err := h.release(); err != nil {
		return 0, err
	}
	return h.out.Write(p)
}

// release writes the text that is held back, if any. h may be nil.
func (h *heldText) release() error {
	if h == nil {
		return nil
	}
	h.released = true
	_, err := h.text.WriteTo(h.out)
	return err
}

// watch tells the sinks how to find out whether the current run has violated a check.
func (k *sinks) watch(isFailing func() bool) {
	if k.held != nil {
		k.held.isFailing = isFailing
	}
}

// conclude completes the timeline of a run that ended or stopped at stop.
func (k *sinks) conclude(s *scenario.Scenario, result *lab.Result, stop lab.Stop) {
	if k.timeline != nil {
		k.timeline.PrintStore(lab.FinalStore(result))
	}
	if k.held != nil && result.Violation != nil {
		k.markFailure(s, result, stop)
	}
}

// markFailure replaces the timeline that is held back with one that marks the violations in result.
func (k *sinks) markFailure(s *scenario.Scenario, result *lab.Result, stop lab.Stop) {
	defer k.shell.during("explaining the failure")()
	_ = k.timeline.Close() // sinks.close reports the error
	result.Explain(s)
	o := k.flags.timelineFor(k.shell, s, result.Seed, result)
	if !k.flags.full && !k.flags.hasStop && result.LacksProgress() && result.Stuck == "" {
		o.Abridge = true
		o.StallStart = result.LastProgress(s)
	}

	var marked bytes.Buffer
	if k.held.released {
		o.From = result.Violation.At.Add(-timeline.Lead)
		o.CutNote = "the rest of the run is shown above"
		marked.WriteString("\nThe timeline again, from shortly before the first violation:\n")
	}

	printer := timeline.New(&marked, o)
	again := timelimit.Lab{Unread: lab.Unread{Identity: true}}
	if result.Stuck != "" {
		if !lab.RepeatHung(s, result, printer.Observe) {
			return
		}
	} else if stop != (lab.Stop{}) {
		newObserver().RunUntil(s, result.Seed, stop, printer.Observe)
	} else if kept := lab.RecordingOf(result); kept.IsComplete() {
		kept.Play(printer.Observe)
	} else if again.Run(s, result.Seed, printer.Observe).Hash != result.Hash {
		return // the run is nondeterministic, and the verdict is about the first one
	}

	printer.PrintStore(lab.FinalStore(result))
	_ = printer.Close() // writes to memory
	k.held.text = marked
	k.evidence = result.Evidence(k.shell.width)
}

// newObserver returns a Lab for runs whose identity is not needed, which saves their control runs.
func newObserver() *lab.Lab { return &lab.Lab{Unread: lab.Unread{Identity: true}} }

// foresee returns the result of a run whose timeline will be paced by -follow, and therefore cannot
// be held back.
func (sh *shell) foresee(s *scenario.Scenario, seed uint64) *lab.Result {
	thorough := timelimit.Lab{Thorough: true, Record: true, Controls: &sh.controls}
	result := thorough.Run(s, seed, nil)
	result.Explain(s)
	return &result
}

// explainResult adds the explanation of a failure to result, a run of s.
func explainResult(s *scenario.Scenario, result *lab.Result, width int) {
	if result.Guest.IsMITLab() {
		course.Diagnose(s, result, width)
		return
	}
	result.Explain(s)
}
