package course

import (
	"cmp"
	"fmt"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/system/watchdog"
)

// exercise runs isRight on a fresh server in a cluster of three. If isRight returns false or
// panics, exercise records a bug with the given id, name, rule, and question. A bug passed to
// [harness.blame] during the exercise takes precedence. Once a bug has been recorded, further calls
// of exercise do nothing.
func (d *harness) exercise(id, name, rule, question string, isRight func() bool) {
	if d.bug != nil {
		return
	}

	markPage(newPage)
	right, panicked := d.try(func() bool { d.start(3); return isRight() })
	d.panicked = panicked
	d.endBlame()

	switch {
	case d.blamed != nil && (!right || d.blamed.Step <= d.step):
		d.bug = d.blamed
	case !right:
		if d.prelude != nil {
			id = idOf(id, d.prelude.id)
			name += ", " + d.prelude.when
			question = d.prelude.question
		}
		if panicked {
			id = idOf(id, "panic")
			name = "the server panics, possibly because " + name
		}
		if panicked && d.step == 1 { // step 1 does not involve log indexes
			id, name = "panic", "the server panics"
			rule = ""
			question = "What does the code at that position assume?"
		}
		d.bug = &Failure{
			ID: id, Name: name, Rule: rule, Question: question, Lines: foldRepeats(d.transcript),
		}
	case d.prelude == nil:
		d.passed++
	}
}

// optimization is like exercise, but tests behavior that a correct implementation may lack. If the
// server lacks that behavior, the verdict reports that the step requires the optimization described
// by wanted.
//
// Two kinds of failure still count as bugs. One is a panic. The other is a failure that occurs only
// after a [prelude], because passing on a fresh server shows that the optimization is implemented.
func (d *harness) optimization(wanted, id, name, rule, question string, isRight func() bool) {
	if d.bug != nil {
		return
	}
	d.exercise(id, name, rule, question, isRight)
	if m := d.bug; m != nil && m != d.blamed && !d.panicked && d.prelude == nil {
		m.Optimization = true
		m.Name = "the step asks for an optimization: " + wanted
	}
}

// idOf returns a [Failure.ID] that consists of id and the given qualifiers.
func idOf(id string, qualifiers ...any) string {
	for _, q := range qualifiers {
		id += "/" + fmt.Sprint(q)
	}
	return id
}

// blame records a bug detected while n1 handled the last input. Normally only the first bug is
// kept. A bug that belongs to a later step has lower priority: it is reported only if the exercise
// fails, and any bug of the current or an earlier step replaces it.
func (d *harness) blame(step int, id, name, rule, question string) {
	if d.blamed == nil || (step <= d.step && d.step < d.blamed.Step) {
		d.blamed = &Failure{ID: id, Step: step, Name: name, Rule: rule, Question: question}
	}
}

// endBlame attaches the current transcript to the bug recorded by blame, unless that bug already
// has a transcript.
func (d *harness) endBlame() {
	if d.blamed != nil && d.blamed.Lines == nil {
		d.blamed.Lines = foldRepeats(d.transcript)
	}
}

// abort ends the exercise because the harness cannot execute an output.
func (d *harness) abort(id, reason, question string) {
	if d.blamed == nil { // otherwise the recorded bug is the likely cause
		d.blame(d.step, id, reason, "", cmp.Or(question, "See \"The server interface\" in "+
			"sim/docs/learning/course.md. Which row of its table covers this?"))
	}
	panic(aborted{})
}

type aborted struct{}

// try calls isRight under the watchdog and reports whether it returned true and whether it
// panicked.
func (d *harness) try(isRight func() bool) (right, hasPanicked bool) {
	defer func() {
		if p := recover(); p != nil {
			stuck, isStuck := p.(watchdog.Stuck)
			if !isStuck {
				panic(p)
			}
			d.show("  %s", stuck)
			d.blameEndless()
		}
	}()

	watchdog.Do("a step", nil, func(c *watchdog.Call) {
		hasPanicked = true
		defer func() {
			if hasPanicked {
				if p := recover(); p != (aborted{}) {
					d.notePanic(p)
				}
				c.AllowGoexit()
			}
		}()
		right = isRight()
		d.closeGuest()
		hasPanicked = false
	})
	return right, hasPanicked
}

// notePanic adds a recovered panic to the transcript and records a bug if the cause is known. For a
// WebAssembly module, the Kind method of the panic value gives the cause.
func (d *harness) notePanic(value any) {
	d.showPrinted()
	d.show("  panics: %s", vocabulary.PanicText(watchdog.PanicMessage(value, raft.ServerID(1))))
	if frames := watchdog.PanicLocation("raftkv/sim/internal/learning/course"); frames != "" {
		d.show("    at %s", frames)
	}
	kind := ""
	if bug, ok := value.(interface{ Kind() string }); ok {
		kind = bug.Kind()
	}
	switch {
	case kind == "endless-step":
		d.blameEndless()
	case kind == "state-not-reported":
		d.blameUnreportedState()
	case kind == "log-not-saved" && d.savedFrom == 0:
		d.blameUnsaved()
	case d.step == 1 && d.asked > 1 && d.gotVote:
		d.blame(2, "new-leader-panics", "a new leader panics when it first reads its log",
			"Figure 2, State: after each election, nextIndex is the leader's last index + 1. "+
				"prevLogIndex is nextIndex - 1.",
			"The log may be empty. Which index does your code read, and where does it come from?")
	}
}

func (d *harness) blameUnreportedState() {
	d.blame(d.step, "state-not-reported", "a function returns without calling done()", "",
		"How does the simulator learn the server's new state?")
}

const questionOfLoops = "Nothing else can happen during a step. Which loop or recursion never ends?"

func (d *harness) blameEndless() {
	d.blame(d.step, "endless-step", "a step does not return", "", questionOfLoops)
}
