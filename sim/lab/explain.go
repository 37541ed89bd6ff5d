package lab

import (
	"fmt"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/inspect"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/world"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// An explanation holds the facts about a violation that the checker cannot see or does not keep.
type explanation struct {
	vocab  *vocabulary.Vocabulary
	steps  []serverStep
	cause  *serverStep   // the element of steps that caused the violation, or nil
	state  inspect.State // after the event of the violation
	stores string        // the first difference between two stores, or ""
}

// Explain repeats the run of s that produced r, up to its first violation, and adds what led to the
// violation to [Result.Cause], [Result.Evidence], and [Result.WriteVerdict]. It does nothing if
// there is no violation, the servers are black boxes, the run is not reproducible, or the
// servers' state cannot be read.
func (r *Result) Explain(s *scenario.Scenario) {
	s = s.ForSeed(r.Seed)
	if r.Violation == nil || r.explanation != nil || GuestOf(s).IsBlackBox() {
		return
	}
	// Reading the state of a faulty implementation can panic. That must not cost the verdict.
	defer func() { _ = recover() }()
	log, stores := stepLog{violation: r.Violation}, storeComparison{}
	w := new(world.World)
	w.Reset(&s.Cluster, r.Seed, func(rec *record.Record) {
		log.observe(rec)
		stores.findMismatch(rec, r.Violation.Event)
	})
	w.RunUntil(AfterEvent(r.Violation.Event))
	if log.failed.Kind == 0 {
		return
	}
	e := &explanation{steps: log.selected(), state: inspect.Of(w, &s.Cluster)}
	for i := range e.steps {
		if step := &e.steps[i]; step.server == log.suspect && step.caused(&log.failed) {
			e.cause = step
		}
	}
	w = new(world.World)
	w.Reset(&s.Cluster, r.Seed, func(rec *record.Record) { stores.copyContents(rec, w) })
	e.describeSteps(w, s)
	e.vocab = vocabulary.Of(s.Cluster.Server.Protocol)
	e.stores, r.explanation = stores.difference(e.vocab), e
}

// describeSteps runs w, which has not started, through the steps, and describes each of them.
func (e *explanation) describeSteps(w *world.World, s *scenario.Scenario) {
	var ending record.Ending
	stateAfter := func(event uint64) inspect.State {
		if event == 0 {
			return inspect.State{} // the servers have not started, so they have no state
		}
		if ending == 0 && w.Event() < event {
			ending = w.RunUntil(AfterEvent(event))
		}
		return inspect.Of(w, &s.Cluster)
	}
	vocab := vocabulary.Of(s.Cluster.Server.Protocol)
	var before, after inspect.State
	for i := range e.steps {
		step := &e.steps[i]
		if step.event > after.Event {
			before = stateAfter(step.event - 1)
			after = stateAfter(step.event)
		}
		step.actions = timeline.Actions(vocab, step.records)
		step.changes = inspect.Changes(&before, &after, step.server)
		if input := step.records[0].Kind; len(step.records) == 1 && len(step.changes) == 0 &&
			(input == record.Delivered || input == record.TimerFired) {
			step.actions = append(step.actions, "no visible effect")
		}
	}
	stateAfter(e.state.Event)
}

// Evidence describes the last steps of the servers before the first violation, and their state
// after it. It returns "" unless [Result.Explain] has found them. The width is as for
// [Result.WriteVerdict].
func (r *Result) Evidence(width int) string {
	e := r.explanation
	if e == nil {
		return ""
	}
	width = text.FitWidth(width)
	var b strings.Builder
	b.WriteString(text.Paragraph(width, "Last steps before the violation (a log position is "+
		"index/"+e.vocab.Term+"):"))
	for i := range e.steps {
		s := &e.steps[i]
		label := fmt.Sprintf("%11v  %-3v", s.at, s.server)
		what := strings.Join(s.actions, "; ")
		if s.repeats > 0 {
			what += fmt.Sprintf(" (%d times since %v)", s.repeats+1, s.since)
		}
		b.WriteString(text.Hanging(label, len(label)+1, width, what))
		if len(s.changes) > 0 {
			b.WriteString(text.Hanging("", len(label)+3, width, strings.Join(s.changes, ", ")))
		}
	}
	fmt.Fprintf(&b, "\nState after event %d:", e.state.Event)
	return b.String() + inspect.ServersText(&e.state, width)
}

// StoreDifference describes the first difference between two stores that should have been equal at
// the first violation. It returns "" unless [Result.Explain] has found one.
func (r *Result) StoreDifference() string {
	if r.explanation == nil {
		return ""
	}
	return r.explanation.stores
}

// A storeComparison finds two stores that differ after the same entry. It needs two runs: the first
// finds the records, and the second copies the stores at those records.
type storeComparison struct {
	first    map[raft.Index]record.Record // the first record with the state after each entry
	mismatch []record.Record              // two records with different states, or nil
	contents [2]inspect.Contents
}

// findMismatch compares the state in r with the first state after the same entry, if r is in the
// given event.
func (c *storeComparison) findMismatch(r *record.Record, event uint64) {
	switch r.Kind {
	case record.Applied, record.SnapshotTaken, record.SnapshotInstalled, record.SnapshotRecovered:
	default:
		return
	}
	first, seen := c.first[r.Index]
	switch {
	case c.first == nil:
		c.first = map[raft.Index]record.Record{r.Index: *r}
	case !seen:
		c.first[r.Index] = *r
	case r.Event == event && first.State != r.State && c.mismatch == nil:
		c.mismatch = []record.Record{first, *r}
	}
}

// copyContents copies a store if r is one of the two mismatched records. It must be called before
// the simulation continues.
func (c *storeComparison) copyContents(r *record.Record, w *world.World) {
	for i := range c.mismatch {
		if *r == c.mismatch[i] {
			c.contents[i] = inspect.ContentsOf(w.Server(r.Server).Store())
		}
	}
}

func (c *storeComparison) difference(vocab *vocabulary.Vocabulary) string {
	if c.mismatch == nil {
		return ""
	}
	name := func(r *record.Record) string { return fmt.Sprintf("%v (at %v)", r.Server, r.At) }
	a, b := &c.mismatch[0], &c.mismatch[1]
	return vocab.Sprintf("after %v, %s", a.Index,
		inspect.FirstDifference(c.contents[0], c.contents[1], name(a), name(b)))
}

// Cause describes the step that caused the first violation, and names the server that took it. Both
// strings are empty unless [Result.Explain] has found such a step.
func (r *Result) Cause() (server, step string) {
	e := r.explanation
	if e == nil || e.cause == nil {
		return "", ""
	}
	when := "in this step: "
	if e.cause.event != r.Violation.Event {
		when = fmt.Sprintf("in its step at %v: ", e.cause.at)
	}
	return e.cause.server.String(), when + e.cause.sentence()
}

// sentence describes the actions and the state changes of the step.
func (s *serverStep) sentence() string {
	actions := strings.Join(s.actions, "; ")
	if len(s.changes) == 0 {
		return actions
	}
	return strings.TrimSpace(actions + " [" + strings.Join(s.changes, ", ") + "]")
}
