package vocabulary

// This file maps the strings stored in records and trace files to the text that is displayed. The
// stored strings must not change. Every literal here can be reworded.

import (
	"fmt"
	"strings"

	"raftkv/sim/internal/stored"
	"raftkv/sim/record"
)

// RecordText returns the display text for r.Text. The record may come from a saved trace. Text that
// the simulator did not write, such as a panic message or a printed line, is returned unchanged.
// The result is not escaped or clipped.
func RecordText(r *record.Record) string {
	switch r.Kind {
	case record.FaultBegan, record.FaultEnded:
		return FaultText(r.Text)
	case record.Lost, record.Missed, record.Returned, record.Refused, record.TransferAsked,
		record.ChangeAsked, record.Crashed, record.Retired, record.Damaged, record.LogLost,
		record.Distrusted:
		return Reason(r.Text)
	case record.Healed:
		return translate(r.Text, healings)
	case record.Panicked:
		return translate(r.Text, panics)
	case record.Finished:
		if r.Text == r.Ending.String() {
			return Ending(r.Ending)
		}
	}
	return r.Text
}

// Reason returns the display text for a stored cause of message loss, rejection, or disk error. An
// unknown string is returned unchanged. To use a protocol's own wording for a rejection, call
// [Vocabulary.Refusal].
func Reason(text string) string {
	for i := range reasons {
		if reasons[i].stored == text {
			return reasons[i].display
		}
	}
	if args, ok := scan(text, stored.JournalUnreadable); ok {
		return fmt.Sprintf("what follows write %s cannot be read: %s", args[0], Reason(args[1]))
	}
	return translate(text, journalErrors)
}

// A translation pairs a stored string with its display text. If the stored string is a format, the
// display text is a format with a %s for each of its arguments.
type translation struct{ stored, display string }

var reasons = []translation{
	{stored.LostAtRandom, "lost on the way"},
	{stored.LostLinkCut, "the link is cut"},
	{stored.LostLinkBusy, "it would wait too long for the link"},
	{stored.LostServerDown, "the server is down"},
	{stored.LostInInbox, "it has waited too long for the server"},
	{stored.LostAtHealing, "it had not left when the link healed"},
	{record.ConnectionRefused, "connection refused"},
	{record.ConnectionClosed, "connection closed"},

	{stored.NotLeader, "not the leader"},
	{stored.Transferring, "the leader is handing over"},
	{stored.TooManyProposals, "too many proposals wait to be committed"},
	{stored.NoSuccessor, "not a voter that could lead instead"},
	{stored.ChangePending, "the last change of the configuration is not over"},
	{stored.NothingCommitted, "the leader has committed nothing in its term yet"},
	{stored.NotCaughtUp, "a new voter has not caught up as a learner"},
	{stored.NoMembership, "not a configuration that a cluster can have"},

	{stored.DiskFull, "its disk is full"},
	{stored.SyncFailed, "its disk failed to sync"},
	{stored.SyncLied, "a sync has made nothing durable, and said that it had"},
	{stored.WriteLost, "a write went nowhere"},
	{stored.WriteMisdirected, "a write went to the place of another"},
	{stored.WriteOverwritten, "another write went to the place of this one"},
	{stored.WriteRotten, "a bit of a write has changed"},
	{stored.NewestBoundaryRotten,
		"a bit has changed of what says how far the journal went; an older copy is left"},
	{stored.BothBoundariesRotten,
		"bits have changed in both copies of what says how far the journal went"},
	{stored.DiskLost, "the disk is gone"},
	{stored.DamageHidden, "writes are damaged, and so is what would tell of them"},
	{stored.NoBoundary, "it cannot read how far its journal went"},
	{stored.LogUnrepairable, "a part of its log is lost, for which it cannot make up"},
	{stored.WriteTruncated, "a part is missing"},
	{stored.WriteBadChecksum, "the checksum is wrong"},
	{stored.WriteMalformed, "the text makes no sense"},
}

var journalErrors = []translation{
	{stored.JournalMisplaced, "write %s stands in the place of another, after write %s"},
	{stored.JournalEnds, "there is nothing after write %s"},
}

var healings = []translation{
	{stored.HealedAll, "all that was wrong is over"},
	{stored.HealedCoreIsolated, "healthy from now on: %s; cut off, as it is: %s"},
	{stored.HealedCore, "healthy from now on: %s; as it is: %s"},
}

var panics = []translation{
	{stored.GoroutineEnded, "a step of %s did not return: it ended its goroutine, as " +
		"runtime.Goexit and the FailNow of a test do"},
}

// faultClauses lists the clauses of a fault's description from last to first. The first argument of
// each is the description before the clause.
var faultClauses = []translation{
	{"%v" + stored.FaultSpared, "%s: %s spared, for others' disks are damaged"},
	{"%v" + stored.FaultMissed, "%s: nobody to strike"},
	{"%v" + stored.FaultOthersOff, "%s (the others are switched off)"},
	{"%v" + stored.FaultAsLearner, "%s as a learner"},
	{"%v %d" + stored.FaultTimes, "%s %s times"},
	{"%v" + stored.FaultAt + "%v", "%s at %s"},
	{"%v" + stored.FaultBridgedBy + "%v", "%s, bridged by %s"},
	{"%v" + stored.FaultBy + "%v" + stored.FaultRange + "%v", "%s by %s to %s"},
	{"%v" + stored.FaultBy + "%v", "%s by %s"},
	{"%v" + stored.FaultPreVote + "%v", "%s to set pre_vote = %s"},
	{"%v " + stored.FaultNoTarget, "%s nobody"},
}

// FaultText returns the display text for the stored description of a fault, which is the Text of
// its records or the result of its String method. An unknown string is returned unchanged.
func FaultText(text string) string {
	if display, ok := translateFault(text, faultClauses); ok {
		return display
	}
	return text
}

// translateFault translates a description that may end with the given clauses, and reports whether
// the description is well formed.
func translateFault(text string, clauses []translation) (display string, ok bool) {
	for i, clause := range clauses {
		if args, found := scan(text, clause.stored); found {
			if args[0], ok = translateFault(args[0], clauses[i+1:]); ok {
				return clause.format(args), true
			}
		}
	}
	return text, isVerbAndTarget(text)
}

// isVerbAndTarget reports whether text is a fault's verb, optionally followed by its target. Both
// are displayed as a scenario spells them.
func isVerbAndTarget(text string) bool {
	verb, target, _ := strings.Cut(text, " ")
	for v := record.Verb(1); v < record.VerbCount; v++ {
		if v.String() == verb {
			const serversAndLinks = "n0123456789 |<->"
			return !strings.Contains(target, " ") || strings.Trim(target, serversAndLinks) == ""
		}
	}
	return false
}

// translate applies the first translation that matches text. If none does, it returns text.
func translate(text string, translations []translation) string {
	for _, t := range translations {
		if args, ok := scan(text, t.stored); ok {
			return t.format(args)
		}
	}
	return text
}

func (t translation) format(args []string) string {
	values := make([]any, len(args))
	for i, arg := range args {
		values[i] = arg
	}
	return fmt.Sprintf(t.display, values...)
}

// scan is the inverse of fmt.Sprintf for a format whose verbs are %v and %d. It returns the
// arguments and reports whether text matches. Each argument is the shortest that leads to a match.
func scan(text, format string) (args []string, ok bool) {
	prefix, rest, hasVerb := strings.Cut(format, "%")
	if text, ok = strings.CutPrefix(text, prefix); !ok || !hasVerb {
		return nil, ok && text == ""
	}
	for end := 1; end <= len(text); end++ {
		if c := text[end-1]; rest[0] == 'd' && (c < '0' || c > '9') || end > argumentMax {
			break
		}
		if args, ok := scan(text[end:], rest[1:]); ok {
			return append([]string{text[:end]}, args...), true
		}
	}
	return nil, false
}

// argumentMax is the maximum length in bytes of an argument in a stored string. It bounds the time
// that scan spends on a malformed trace.
const argumentMax = 1 << 10

// Ending returns the display text for the reason why a run ended.
func Ending(e record.Ending) string {
	switch e {
	case record.Settled:
		return "nothing is left to do"
	case record.TimeUp:
		return "the duration is over"
	case record.Exhausted:
		return "max_events is reached"
	case record.Flooded:
		return "the limit of pending messages and events is reached"
	case record.Broken:
		return "a server panicked"
	case record.Mended:
		return "healed, and nothing is left to do"
	case record.Stuck:
		return "healed, and the time to settle is over"
	}
	return "it has not ended"
}

// Outcome returns the display text for the outcome of a request.
func Outcome(o record.Outcome) string {
	switch o {
	case record.OK:
		return "ok"
	case record.KeyExists:
		return "key exists"
	case record.KeyMissing:
		return "key missing"
	case record.Rejected:
		return "refused"
	case record.Unknown:
		return "unknown"
	case record.NoSession:
		return "no such session"
	case record.Superseded:
		return "superseded"
	case record.Differs:
		return "value differs"
	}
	return "pending"
}

// Action returns the display text for a client's action. Most actions are displayed by the command
// name that scenarios and histories use.
func Action(a record.Action) string {
	if a == record.OpenSession {
		return "open session"
	}
	return a.String()
}

// Operation returns the display text for a request, such as "put a=c2-1" or "get a".
func Operation(o *record.Operation) string {
	request, separator := Action(o.Action), " "
	if o.Key != "" {
		request, separator = request+" "+o.Key, "="
	}
	switch o.Action {
	case record.Put, record.Write:
		return request + separator + o.Value
	case record.CompareAndSet:
		return request + separator + o.Value + " if it is " + o.Expected
	}
	return request
}
