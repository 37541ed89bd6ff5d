package postmortem

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/render/text"
	"raftkv/sim/internal/vtime"
)

// Limits on the parts of a report.
const (
	eventsMax    = 12
	notesMax     = 3
	linksMax     = 20
	lineBytesMax = 400
	symptomMax   = 160 // bytes
)

// A Lossless is the result of repeating a failed run with power losses that discard nothing.
type Lossless int

// The results of such a repetition.
const (
	FailsAlike     Lossless = iota // with the same symptom, or there are no losses
	FailsOtherwise                 // with another symptom, or inconclusively
	Passes
	Untested // the run is too long to repeat
)

// Reruns holds what repetitions of a failed run have shown about its losses.
type Reruns struct {
	Lossless   Lossless
	Harmless   []string // see [Log.HarmlessFiles]
	IsCutShort bool     // the budget has ended the search for harmless files
}

// Entries returns the entries of a verdict that explain v, the first violation of the run. If
// the run fails alike without losses, they omit those, which would be mistaken for the cause.
func (l *Log) Entries(v *check.Violation, tested Reruns) (out text.Entries) {
	a := check.AnomalyOf(v)
	read := l.byID[a.Read]
	switch {
	case read != nil:
		l.addHistory(&out, &a)
		if l.claims.StaleReads && v.Check == check.Acknowledged {
			out.Add("note", "stale_reads does not cover the final reads, which the operator sends "+
				"to a server only after it has returned a write made after healing")
		}
	case l.isWorkloadFailure(v):
		l.addWorkloadOutput(&out, v)
	case l.isPanic(v) && l.panicked.Key != "":
		addLines(&out, fmt.Sprintf("the last lines of %v:", l.panicked.Server),
			lastDistinct(l.machines[l.panicked.Server].between(0, v.Event)))
	case l.isPanic(v):
		l.addPanic(&out)
		l.addOpenRequests(&out, l.panicked.Server)
	case check.LacksProgress(v):
		l.addResponses(&out, v.Event)
		l.addLinks(&out)
		l.addWorkloadOutput(&out, v)
	}
	l.addMembership(&out)
	l.addEvents(&out, v, tested)
	if read != nil {
		l.addOutputBefore(&out, &a)
	} else if check.LacksProgress(v) || l.isWorkloadFailure(v) && !l.panicked.Success {
		l.addLastOutput(&out, v)
	}
	l.addRecoveredPanic(&out, v.Event)
	l.addMissingCalls(&out, v.Event)
	return out
}

// addMissingCalls adds the first call of each system call that the simulated machine lacks. A
// failure that follows from one would not occur on Linux.
func (l *Log) addMissingCalls(out *text.Entries, through uint64) {
	var first []event
	for _, e := range l.events {
		isNew := !slices.ContainsFunc(first, func(other event) bool { return other.text == e.text })
		if e.isMissing && e.number <= through && isNew {
			first = append(first, e)
		}
	}
	if len(first) > 0 {
		out.Add(MissingCall, "the simulated machine lacks these calls, which Linux has:")
		addEventLines(out, tail(first, eventsMax))
	}
}

// isPanic reports whether v is the panic, or the unexpected response, that has ended the run.
func (l *Log) isPanic(v *check.Violation) bool {
	return l.panicked.Kind != 0 && v.Record == l.panicked.Kind
}

func timeLabel(at vtime.Time) string { return fmt.Sprintf("%11v", at) }

// addEvents adds the last events before v, and the losses if they may be the cause.
func (l *Log) addEvents(out *text.Entries, v *check.Violation, tested Reruns) {
	var events, losses, damage, reads []event
	for _, e := range l.events {
		if e.number <= v.Event && e.isLoss {
			losses = append(losses, e)
		} else if e.number <= v.Event && e.isDamage {
			damage = append(damage, e)
		} else if e.number <= v.Event && e.isShortRead && !l.isHarmlessRead(&e, v) {
			reads = append(reads, e)
		} else if e.number <= v.Event && !e.isMissing && !e.isShortRead {
			events = append(events, e)
		}
	}
	if len(damage) > 0 {
		heading := "the damage before the violation:"
		if len(damage) > eventsMax {
			heading = fmt.Sprintf("the last %d of %d failures before the violation:", eventsMax,
				len(damage))
		}
		out.Add("disks", heading)
		addEventLines(out, tail(damage, eventsMax))
	}
	if l.precedesFaults(v.Event) && len(damage) == 0 {
		out.Add("note", "no fault was injected before the violation")
	} else if tested.Lossless != FailsAlike {
		l.addLosses(out, v, losses, tested)
	} else if len(losses) > 0 {
		out.Add("note", "keeping all unsynced changes at power losses does not make the run pass; "+
			"that does not cover writes that are still buffered in the process")
	}
	heading := "the last events before the violation:"
	if id := l.firstExiting(v); id != raft.None {
		heading = fmt.Sprintf("the last events before %v began to exit:", id)
		events = slices.DeleteFunc(events, func(e event) bool {
			return e.number > l.machines[id].firstExit.ended
		})
	}
	if len(events) > 0 {
		out.Add("machines", heading)
		addEventLines(out, lastEvents(events))
	}
	if len(reads) > 0 {
		out.Add("short reads", "are normal, and matter only if the server expects one Read to "+
			"return a whole message:")
		addEventLines(out, lastEvents(reads))
	}
}

// isHarmlessRead reports whether e is a short read that is unlikely to have caused v. A server that
// mishandles one stores a damaged value, or soon panics, exits, or sends an invalid response.
func (l *Log) isHarmlessRead(e *event, v *check.Violation) bool {
	if !e.isShortRead || check.AnomalyOf(v).Kind == check.Unwritten {
		return false
	}
	follows := func(at vtime.Time) bool { return e.at <= at && at.Sub(e.at) < vtime.Second }
	m := &l.machines[e.server]
	return !follows(m.firstExit.at) && !follows(m.lastExit.at) &&
		(l.panicked.Server != e.server || !follows(l.panicked.At))
}

// lastEvents returns the last events, and the last few notes that differ. Notes are counted
// separately, so that they displace no fault.
func lastEvents(events []event) (kept []event) {
	notes := map[string]bool{}
	for _, e := range slices.Backward(events) {
		form := e.server.String() + vocabulary.Form(e.text)
		if e.isNote && !notes[form] && len(notes) < notesMax {
			kept, notes[form] = append(kept, e), true
		} else if !e.isNote && len(kept)-len(notes) < eventsMax {
			kept = append(kept, e)
		}
	}
	slices.Reverse(kept)
	return kept
}

// precedesFaults reports whether the given event comes before the first fault.
func (l *Log) precedesFaults(event uint64) bool {
	return l.firstFault.Kind == 0 || event < l.firstFault.Event
}

func addEventLines(out *text.Entries, events []event) {
	for _, e := range events {
		line := text.Truncate(e.text, lineBytesMax)
		if e.server != raft.None {
			line = e.server.String() + " " + line
		}
		out.Add(timeLabel(e.at), line)
	}
}

// addLinks adds the last segments on each link, which show a server that has stopped trying.
func (l *Log) addLinks(out *text.Entries) {
	var lines []string
	for _, from := range l.servers() {
		for _, to := range l.servers() {
			last := l.machines[from].lastSent[to]
			if last[0].name == "" || to == from {
				continue
			}
			line := fmt.Sprintf("%v to %v: %v", from, to, last[0])
			if last[1].name != "" {
				line += fmt.Sprintf("; the last of another kind was %v", last[1])
			}
			lines = append(lines, line)
		}
	}
	if len(lines) > 0 && len(lines) <= linksMax {
		out.Add("links", slices.Insert(lines, 0, "the last packet on each link:")...)
	}
}

var serverName = regexp.MustCompile(`\bn\d+\b`)

// Symptom returns a short description of v, the first violation of the run, that omits what varies
// among the runs in which one bug appears.
func (l *Log) Symptom(v *check.Violation) string {
	symptom, _, _ := strings.Cut(check.Gist(v), ";")
	switch a, exiting := check.AnomalyOf(v), l.firstExiting(v); {
	case l.byID[a.Read] != nil:
		return cmp.Or(string(a.Kind), "inconsistent reads")
	case l.isPanic(v) && l.panicked.Success:
		symptom, _, _ = strings.Cut(l.panicked.Text, ";")
	case l.isWorkloadFailure(v) && l.panicked.Key == frozen.Workload:
		symptom = cmp.Or(lastWords(l.machines[l.workload].between(0, v.Event)), l.panicked.Text)
	case l.isPanic(v) && l.panicked.Key == frozen.ForbiddenOutput:
		symptom = l.panicked.Text
	case l.isPanic(v) && l.panicked.Key != "":
		return "" // the assertion has a name
	case l.isPanic(v):
		symptom = "panic: " + text.Truncate(vocabulary.SymptomForm(l.panicked.Text), symptomMax)
		report := fromLastPanic(l.machines[l.panicked.Server].output)
		if function := panicFunction(report); function != "" {
			symptom += ", in " + function
		}
		return symptom
	case exiting != raft.None:
		m := &l.machines[exiting]
		symptom = "a server keeps exiting: " + m.reasonFor(m.lastExit)
	}
	symptom = vocabulary.SymptomForm(serverName.ReplaceAllString(symptom, "a server"))
	return text.Truncate(strings.TrimSuffix(symptom, ":"), symptomMax)
}

// KeepsExiting reports whether v is a lack of progress during which an intact server keeps exiting.
func (l *Log) KeepsExiting(v *check.Violation) bool { return l.firstExiting(v) != raft.None }

// firstExiting returns the first server that keeps exiting without a damaged disk if v is a lack
// of progress, or raft.None.
func (l *Log) firstExiting(v *check.Violation) raft.ServerID {
	for _, id := range l.servers() {
		if m := &l.machines[id]; check.LacksProgress(v) && m.keepsExiting(v.At) && !m.isDamaged {
			return id
		}
	}
	return raft.None
}
