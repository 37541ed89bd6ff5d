package answer

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/cluster"
)

// Line is a sentence or two about what happened from a moment on.
type Line struct {
	At   time.Time
	Ends time.Time // when it was over
	Text string
}

// teller finds the words for an answer. Those for what kept somebody from being elected are in
// attempts_words.go, and those for the time in which nobody led in gaps.go.
type teller struct {
	*cluster.Cluster
	*Answer
	stops []time.Time        // when most servers were told to stop, all at once
	wrote map[raft.Term]bool // the terms of which logs have entries
}

func (a *Answer) teller(c *cluster.Cluster) *teller {
	t := &teller{Cluster: c, Answer: a, wrote: make(map[raft.Term]bool)}
	for i := range c.Events {
		t.wrote[c.Events[i].Own.Term], t.wrote[c.Events[i].Theirs.Term] = true, true
	}
	t.findStops()
	return t
}

// Lines returns the answer in words, in the order of time.
func (a *Answer) Lines(c *cluster.Cluster) (all []Line) {
	t := a.teller(c)
	for i := range a.Leaderships {
		l := &a.Leaderships[i]
		all = append(all, Line{l.From, l.To, t.leadership(l)})
		if l.Rivals != 0 {
			all = append(all, Line{l.Rivalled, c.Ended, t.split(l)})
		}
		if gap, told := t.gap(i); told {
			all = append(all, gap)
		}
	}
	for i := range a.Attempts {
		if one := &a.Attempts[i]; t.matters(one) {
			all = append(all, Line{one.From, one.To, t.attempt(one)})
		}
	}
	for i := range a.Faults {
		if one := &a.Faults[i]; !t.isPartOf(one) {
			all = append(all, Line{one.From, one.To, t.fault(one)})
		}
	}
	slices.SortStableFunc(all, func(a, b Line) int { return a.At.Compare(b.At) })
	return all
}

// split tells of a term with several leaders: the one rule of Raft that such lines can show broken.
func (t *teller) split(l *Leadership) string {
	return fmt.Sprintf("%s led term %d too, which was the term of %s. Raft allows one leader in a "+
		"term: if these are logs of one cluster, what it had acknowledged may be lost",
		t.names(l.Rivals), l.Term, t.name(l.Leader))
}

func (t *teller) leadership(l *Leadership) string {
	text := t.name(l.Leader) + " led"
	if l.Term != 0 {
		text += fmt.Sprintf(" term %d", l.Term)
	}
	if l.Before && l.From.Equal(t.Began) {
		text += " since before the logs begin"
	}
	switch l.End.Cause {
	case Unsaid:
		if l.End.Left != 0 {
			text += fmt.Sprintf("; %s got no more heartbeats from it then", t.names(l.End.Left))
		}
		return text + "; when that ended is in no line"
	case LogsEnd:
		return text + t.untilLogsEnd(l)
	}
	until := t.clock(l.To)
	switch {
	case !cluster.HasTime(l.To):
		return text + ", and that ended: " + t.why(l)
	case l.End.Latest:
		until += " at the latest"
	}
	return fmt.Sprintf("%s, until %s: %s", text, until, t.why(l))
}

func (t *teller) untilLogsEnd(l *Leadership) (text string) {
	switch {
	case t.Servers[l.Leader-1].Logged:
		text = ", and still did when the logs end"
	case l.To.After(l.From) && l.sure:
		text = ", at least until " + t.clock(l.To)
	default:
		text = "; when that ended is in no line"
	}
	if l.End.Left != 0 {
		text += fmt.Sprintf(". At %s, %s had given up waiting for its heartbeats",
			t.clock(t.Events[l.given[len(l.given)-1]].At), t.names(l.End.Left))
	}
	return text
}

func (t *teller) why(l *Leadership) string {
	switch l.End.Cause {
	case Outranked:
		return t.outranked(l)
	case Unheard:
		return t.unheard(l)
	case StoodStill:
		return t.stoodStill(l)
	case Crashed:
		return "it ended without a word, and started again at " + t.clock(l.End.Back)
	case Gone:
		return "nobody answers at its address any more: its process has ended, or a firewall " +
			"rejects what is sent there"
	case Stopped:
		if l.End.Handed {
			return "it was told to stop, and handed over to " + t.name(l.End.By)
		}
		if l.End.Reason != "" {
			return "it stopped by itself: " + l.End.Reason
		}
		return "it was told to stop"
	case TakenOut:
		return "it was removed from the cluster"
	case NoQuorum:
		when := " at " + t.clock(l.End.Back)
		if t.clock(l.End.Back) == t.clock(l.To) {
			when = ""
		}
		return "it had lost contact with the majority, and stepped down" + when + t.slowBefore(l)
	case HandedOver:
		return fmt.Sprintf("it handed over to %s, as it was asked to", t.name(l.End.By))
	}
	return t.notKnown(l)
}

func (t *teller) outranked(l *Leadership) string {
	if l.End.By == raft.None && l.End.Term == 0 {
		return "it heard of a higher term, and stepped down"
	}
	if l.End.By == raft.None {
		return fmt.Sprintf("it heard of term %d, and stepped down", l.End.Term)
	}
	by, term := t.name(l.End.By), "a higher term"
	if l.End.Term != 0 {
		term = fmt.Sprintf("term %d", l.End.Term)
	}
	text := fmt.Sprintf("%s was at %s, which made it step down", by, term)
	if since := t.stoodSince(l); !since.Before(l.From) {
		text = fmt.Sprintf("%s got no more heartbeats from it, and started elections of its own "+
			"at %s. That brought %s to %s, which made %s step down", by, t.clock(since), by, term,
			t.name(l.Leader))
	}
	if heard := l.End.Heard.Without(l.Leader); heard != 0 {
		text += fmt.Sprintf(". %s still heard %s, and refused %s the vote", t.names(heard),
			t.name(l.Leader), by)
	}
	if l.End.Behind > 0 {
		text += fmt.Sprintf("; the log of %s was %s behind", by, entries(l.End.Behind))
	}
	return text + t.slowBefore(l)
}

// slowBefore tells what the leader had complained of when it stepped down.
func (t *teller) slowBefore(l *Leadership) string {
	switch name := t.name(l.Leader); {
	case l.End.Disk > 0:
		return fmt.Sprintf(". Right before, the disk of %s had taken %s for a write", name,
			span(l.End.Disk))
	case l.End.Late > 0:
		return fmt.Sprintf(". Right before, %s had sent heartbeats %s late", name, span(l.End.Late))
	}
	return ""
}

func entries(n raft.Index) string {
	if n == 1 {
		return "1 entry"
	}
	return fmt.Sprintf("%d entries", n)
}

// stoodSince returns when the server first stood for election that then deposed the leader, zero if
// no line of its own has that.
func (t *teller) stoodSince(l *Leadership) (at time.Time) {
	for i := range t.Attempts {
		if a := &t.Attempts[i]; a.Server == l.End.By && a.Times > 0 && !a.From.After(l.To) {
			at = a.From
		}
	}
	return at
}

func (t *teller) unheard(l *Leadership) string {
	text := t.left(l)
	switch {
	case l.End.Unanswered:
		return "it was cut off: " + text + ", and it lost contact with the majority"
	case l.End.Ran:
		return text + ", though it ran"
	}
	return text + ". Until " + t.clock(l.End.Back) + " it was cut off, or its process stood still"
}

// left tells who no longer heard a leader, and whom they elected.
func (t *teller) left(l *Leadership) string {
	who := "its followers"
	if n := l.End.Left.Len(); n == 1 || n > 1 && n < len(t.Servers)-1 {
		who = t.names(l.End.Left)
	}
	text := who + " got no more heartbeats from it"
	switch {
	case l.End.By == raft.None:
		return text
	case l.End.Left == raft.ServerSet(0).With(l.End.By):
		return text + ", stood for election, and won"
	}
	return text + ", and elected " + t.name(l.End.By)
}

// why a process stands still, as far as its lines can tell.
const waited = ": it was paused, or waited for a processor or a disk"

func (t *teller) stoodStill(l *Leadership) string {
	stood := t.lasting(l.End.Back.Sub(l.To))
	switch {
	case l.End.Inferred:
		return fmt.Sprintf("%s. It wrote nothing until %s, though a leader that runs steps down "+
			"sooner: so its process stood still%s", t.left(l), t.clock(l.End.Back), waited)
	case l.End.Disk != 0:
		return fmt.Sprintf("%s. Its disk took %s for a write, or its process stood still meanwhile",
			t.left(l), span(l.End.Disk))
	}
	return fmt.Sprintf("its process stood still for %s, until %s%s", stood, t.clock(l.End.Back),
		waited)
}

func (t *teller) notKnown(l *Leadership) string {
	text := "why is in no line"
	if !t.Servers[l.Leader-1].Logged {
		text = "its own log would say why"
	}
	if l.End.Left != 0 {
		text = t.left(l) + "; " + text
	}
	return text
}

// isPartOf reports whether a fault needs no line, since that of a leader has it.
func (t *teller) isPartOf(f *Fault) bool {
	if f.What != Crash && (f.What != Pause || f.To.Sub(f.From) < time.Second) {
		return true // a short pause does no harm, and links are told with who was cut off
	}
	return slices.ContainsFunc(t.near(f.From), func(l Leadership) bool {
		back := !f.To.IsZero() && l.End.Back.Sub(f.To).Abs() < time.Second
		return l.Leader == f.Server && l.End.Cause != LogsEnd &&
			(back || f.From.Sub(l.To).Abs() < time.Second)
	})
}

// near returns the leaderships around a moment, of many.
func (t *teller) near(at time.Time) []Leadership {
	const around = 8
	i, _ := slices.BinarySearchFunc(t.Leaderships, at, func(l Leadership, at time.Time) int {
		return l.From.Compare(at)
	})
	return t.Leaderships[max(0, i-around):min(len(t.Leaderships), i+around)]
}

// fault tells what happened to a server that no leadership ended by.
func (t *teller) fault(f *Fault) string {
	name := t.name(f.Server)
	if f.What == Pause {
		return fmt.Sprintf("%s stood still for %s%s. Nobody was elected meanwhile", name,
			span(f.To.Sub(f.From)), waited)
	}
	text := name + " ended without a word"
	switch {
	case f.After:
		text = name + " ended some time later, without a word"
	case f.Reason != "":
		text = fmt.Sprintf("%s stopped by itself: %s", name, strings.TrimSpace(f.Reason))
	case f.Told:
		text = name + " was told to stop"
	}
	if f.To.IsZero() {
		return text
	}
	return text + "; it was back at " + t.clock(f.To)
}
