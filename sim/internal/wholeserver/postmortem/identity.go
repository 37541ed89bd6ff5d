package postmortem

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/names/checkname"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/render/text"
	"raftkv/sim/internal/wholeserver/stacks"
	"raftkv/sim/record"
)

// A failure has two names. Its symptom is what the checks saw, which many bugs share. Its identity
// adds what tells them apart.

// Limits on the names of a failure, in bytes.
const (
	symptomMax  = 160
	identityMax = 300
)

var serverName = regexp.MustCompile(`\bn\d+\b`)

// Symptom returns a short description of the kind of failure that v is. Symptoms are in users'
// lists of known failures, and must not change.
func (l *Log) Symptom(v *check.Violation) string {
	symptom, _, _ := strings.Cut(check.Gist(v), ";")
	switch a, exiting := check.AnomalyOf(v), l.firstExiting(v); {
	case l.byID[a.Read] != nil:
		return kindName(a.Kind)
	case a.Line != 0:
		return kindName(cmp.Or(a.FormerKind, a.Kind))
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

func kindName(k check.AnomalyKind) string { return string(cmp.Or(k, check.Unclassified)) }

// BroadNames returns the names besides its identity by which known_failures may list v. The first
// is its symptom or, if it has none, its check.
func (l *Log) BroadNames(v *check.Violation) []string {
	name := cmp.Or(l.Symptom(v), checkname.Failure(v.Check.String(), v.Assertion))
	names := []string{text.Line(name)}
	a := check.AnomalyOf(v)
	if a.FormerKind != "" {
		names = append(names, string(a.FormerKind))
	}
	if a.FormerKind != "" && a.Line != 0 && strings.HasSuffix(check.Identity(v), withoutLoss) {
		names = append(names, string(a.FormerKind)+withoutLoss)
	}
	return names
}

// Facts holds what the records of a run do not show about one of its violations.
type Facts struct {
	// For a wrong read, WrongReads holds all violations of that sort. If the run has losses,
	// Lossless holds those of its repetition in which power losses discard nothing.
	WrongReads, Lossless []check.Violation

	Hang stacks.Hang // for a lack of progress; see [Log.Hang]
}

// Identity returns the value of [check.Identity] for v.
func (l *Log) Identity(v *check.Violation, f *Facts) (identity string) {
	switch exiting := l.firstExiting(v); {
	case check.IsWrongRead(v):
		identity = l.wrongReadIdentity(v, f)
	case l.isWorkloadFailure(v) && l.panicked.Key == frozen.Workload:
		identity = exitIdentity(l.machines[l.workload].between(0, v.Event), l.panicked.Text)
	case l.isPanic(v) && l.panicked.Key == frozen.ForbiddenOutput:
		identity = lineIdentity(l.forbiddenLine())
	case l.isPanic(v) && l.panicked.Key == "" && !l.panicked.Success:
		identity = cmp.Or(panicIdentity(l.machines[l.panicked.Server].output),
			"panic: "+lineIdentity(l.panicked.Text))
	case exiting != raft.None:
		m := &l.machines[exiting]
		lines := m.between(m.lastExit.began, m.lastExit.ended)
		identity = "a server keeps exiting: " + exitIdentity(lines, "without output")
	case check.LacksProgress(v):
		identity = l.hangIdentity(v, &f.Hang)
	default:
		return l.BroadNames(v)[0]
	}
	return text.Line(cmp.Or(identity, l.BroadNames(v)[0]))
}

// The identity of a wrong read ends with one of these.
const (
	withLoss    = ", only if unsynced data is lost"
	withoutLoss = ", even if no unsynced data is lost"
)

// wrongReadIdentity names a wrong read. The loss of data shows as almost any kind, depending on
// which servers have lost it and on what is read later.
func (l *Log) wrongReadIdentity(v *check.Violation, f *Facts) string {
	switch needsLoss := l.NeedsLoss(v, f.Lossless); {
	case needsLoss && check.AnomalyOf(v).Kind == check.Unwritten:
		return string(check.Unwritten) + withLoss
	case needsLoss:
		return "wrong read" + withLoss
	}
	others := slices.DeleteFunc(slices.Clone(f.WrongReads), func(other check.Violation) bool {
		return l.NeedsLoss(&other, f.Lossless)
	})
	return kindName(likelyKind(v, others)) + withoutLoss
}

// NeedsLoss reports whether the wrong read v follows a loss, and none like it is among those of the
// repetition without losses. The other requests decide whether a write that is gone is called lost,
// duplicated, or a divergence, so those kinds are alike.
func (l *Log) NeedsLoss(v *check.Violation, lossless []check.Violation) bool {
	kind := check.AnomalyOf(v).Kind
	return l.HasLosses(v.Event) && !slices.ContainsFunc(lossless, func(w check.Violation) bool {
		other := likelyKind(&w, lossless)
		if kind == check.Unwritten || other == check.Unwritten {
			return kind == other
		}
		return !kind.IsDefinite() || !other.IsDefinite() ||
			(kind == check.StaleRead) == (other == check.StaleRead)
	})
}

// likelyKind returns the kind of a wrong read or, if that is not definite, of another one in the
// same history that may have the same cause.
func likelyKind(v *check.Violation, others []check.Violation) check.AnomalyKind {
	a := check.AnomalyOf(v)
	for i := range others {
		other := check.AnomalyOf(&others[i])
		isRelated := other.Kind != check.Unwritten && other.Kind != check.WrongHolder &&
			(other.Line == 0) == (a.Line == 0)
		if !a.Kind.IsDefinite() && other.Kind.IsDefinite() && isRelated {
			return other.Kind
		}
	}
	return a.Kind
}

// hangIdentity names a lack of progress by what is stuck. The symptom of one deadlock depends on
// which server has it, so it appears only if the cause is uncertain.
func (l *Log) hangIdentity(v *check.Violation, h *stacks.Hang) string {
	cause, errors := h.Cause(), l.recurringErrors(v)
	switch {
	case cause.IsCertain:
		return "hang in " + cause.Function
	case l.statesDiffer:
		return l.Symptom(v)
	case len(errors) > 0:
		return l.Symptom(v) + ", with the recurring error: " + errors[0].form
	case cause.Function != "":
		return l.Symptom(v) + ", perhaps because of " + cause.Function
	}
	return l.Symptom(v) + ", for an unknown reason"
}

// lineIdentity returns a line of output without what varies among runs.
func lineIdentity(line string) string {
	return text.Truncate(vocabulary.IdentityForm(messageOf(text.Uncolored(line))), identityMax)
}

// exitIdentity names an exit by the output of the process, or else by the fallback.
func exitIdentity(output []record.Record, fallback string) string {
	return cmp.Or(panicIdentity(output), lineIdentity(lastWords(output)), lineIdentity(fallback))
}

// forbiddenLine returns the line that has ended the run, whose record has only the beginning.
func (l *Log) forbiddenLine() string {
	start := strings.TrimSuffix(l.panicked.Text, "...")
	for _, r := range slices.Backward(l.machines[l.panicked.Server].output) {
		if strings.Contains(r.Text, start) {
			return r.Text
		}
	}
	return l.panicked.Text
}

// panicIdentity names the last report of Go's runtime in the output by its first panic, or returns
// "". If a deferred call has panicked in turn, the report has a message for each panic, the oldest
// first, and a frame for each, the oldest last.
func panicIdentity(output []record.Record) string {
	first := len(output) - len(fromLastPanic(output))
	if first == len(output) {
		return ""
	}
	for first > 0 && output[first].Text != "" && isIndented(output[first]) {
		first--
	}
	report := output[first:]
	line := report[0].Text
	message := line[max(0, strings.Index(line, "panic: "), strings.Index(line, "fatal error: ")):]
	message, _, _ = strings.Cut(message, " [recovered")
	isInStack := false
	for i, r := range output[first:] {
		if isInStack && r.Text == "" {
			break // other goroutines follow
		}
		isInStack = isInStack || strings.HasPrefix(r.Text, "goroutine ")
		if strings.HasPrefix(r.Text, "panic(") {
			report = output[first+i:]
		}
	}
	if function := panicFunction(report); function != "" {
		return lineIdentity(message) + ", in " + stacks.StableName(function)
	}
	return lineIdentity(message)
}
