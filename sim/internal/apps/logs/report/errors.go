package report

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/incident"
	"raftkv/sim/internal/apps/logs/lines"
	"raftkv/sim/internal/text"
)

// The lengths to which a message is shortened.
const (
	maxInlineQuote = 190
	maxErrorQuote  = 280
)

func (w *writer) errors() []Error {
	all := []Error{}
	for _, p := range w.Problems {
		e := Error{Level: p.Level.String(), Text: quote(p.First.Fact, maxErrorQuote),
			Count: p.Count, First: w.citationIn(p.First.File, p.First.Event),
			Last: w.citationIn(p.Last.File, p.Last.Event), symptom: p.Symptom}
		e.Servers, _ = w.sources(p.Sources...)
		e.heading = text.Count(p.Count, levelNouns[p.Level]) + w.on(p.Sources...)
		from, to := ", ", " to "
		swapped := p.Count > 2 && len(p.Sources) == 1 && p.First.Line > p.Last.Line
		if w.c.ClocksInconsistent && p.Count > 1 || swapped { // other lines may be earlier or later
			from, to = ", including at ", " and "
		}
		if first, last := p.First.Event, p.Last.Event; isDated(first) {
			if e.heading += from + w.when(first); w.clock(last) != w.clock(first) {
				e.heading += to + w.when(last)
			}
		}
		if p.Cut {
			e.heading += ", possibly cut off"
		}
		if p.Topic != nil {
			e.Topic, e.meaning = p.Topic.Name, p.Topic.Meaning
			e.heading += ": " + e.Topic
		}
		if peer := peerOf(p.Last); peer != "" && peer != peerOf(p.First) {
			e.heading += "; the last is about " + peer
		}
		all = append(all, e)
	}
	return all
}

var peerField = regexp.MustCompile(`"remote-(?:addr|peer-id)":"([\w.:[\]]+?)(?::\d+)?"`)

// peerOf returns the host or ID of the remote end that a line of etcd's JSON names, or "".
func peerOf(o incident.Occurrence) string {
	return append(peerField.FindStringSubmatch(o.Text), "", "")[1]
}

var levelNouns = [...]string{lines.Fatal: "fatal error", lines.Error: "error",
	lines.Warn: "warning", lines.Unleveled: "line", lines.Info: "low-severity line"}

// sources names the servers that logged some warnings, or else their hosts or files. It reports
// whether each has its own file or prefix, since nothing in a warning shows which server of a
// pasted text wrote it.
func (w *writer) sources(all ...incident.Occurrence) (names []string, known bool) {
	known = true
	for _, o := range all {
		name, excerpt := o.Host, strings.HasPrefix(o.Host, lines.Excerpt)
		if o.Server != raft.None {
			name = w.name(o.Server)
		} else if name == "" || excerpt {
			name = cmp.Or(text.Line(w.files[o.File]), "the pasted text")
		}
		hasOwnFile := len(w.files) > 1 && o.Server != raft.None
		if excerpt || o.Host == "" && !hasOwnFile {
			known = false
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names, known
}

// on returns " on" and the servers that logged some warnings, or "" if they are not known.
func (w *writer) on(all ...incident.Occurrence) string {
	if names, known := w.sources(all...); known {
		return " on " + text.JoinAnd(names)
	}
	return ""
}

// notes describes the limits of the input and the corrections that were applied to it.
func (w *writer) notes(aboutFiles []string) []Statement {
	all := []Statement{}
	add := func(s *sentence) { all = append(all, s.done()) }
	addIf := func(applies bool, format string, args ...any) {
		if applies {
			add(w.say(format, args...))
		}
	}
	for _, note := range aboutFiles {
		add(w.say("%s", note))
	}
	for _, l := range w.Leaderships[:min(len(w.Leaderships), maxTimeline)] {
		if n := l.Next; n != nil && w.wonSameTerm(l, n) {
			add(w.say("Both %v and %v became leader in term %v. Either the logs come from "+
				"different clusters, or a server lost its state",
				l.Leader, n.Leader, l.Term).cite(l.Start, n.Start))
		}
	}
	for i := range w.c.Servers {
		all = append(all, w.clockNotes(raft.ServerID(i+1))...)
		if name := w.c.Servers[i].Name; strings.HasPrefix(w.c.Log.Unconfirmed, name) {
			add(w.say("If the last line is cut off, the name %q is incomplete", name))
		}
	}
	addIf(w.c.ClocksInconsistent, "Some timestamps are out of order, as when a clock jumps or a "+
		"file joins several excerpts. The order of events is uncertain")
	addIf(w.c.Log.MixedZones, "The logs use several time zones. Times are shown in UTC%s",
		w.To.In(time.FixedZone("", int(w.c.UTCOffset/time.Second))).Format("-07:00"))
	addIf(w.c.Log.SyslogOffset != 0, "Syslog's timestamps are %s. The report uses the server's",
		offset(w.c.Log.SyslogOffset, 0))
	addIf(w.c.HasDisjointLogs(),
		"Some logs do not overlap. If their time zones differ, the order of events is wrong")
	addIf(w.c.Log.UnknownZone,
		"Unix times are shown in UTC, but other lines may use another time zone")
	i := slices.IndexFunc(w.c.Events, func(e cluster.Event) bool { return e.Ambiguous })
	if i >= 0 {
		add(w.say("A file seems to mix several servers. The timeline omits the lines that " +
			"could be from any of them").cite(&w.c.Events[i]))
	}
	if at := w.c.Recreated; !at.IsZero() {
		add(w.say("Terms start over at %v, so the cluster was recreated or restored", at).
			infer().add(". The timeline starts there"))
	}
	addIf(w.c.Log.Unrecognized,
		"No Raft event was recognized. If this is a client's log, try the servers' logs")
	addIf(w.MissingLogs() != 0, "No log was identified for %v", w.MissingLogs())
	addIf(w.To.Before(w.c.End), "This report treats the logs as ending at %v", w.To)
	addIf(w.From.After(w.c.Start) || w.To.Before(w.c.End),
		"The counts and times of errors cover the whole logs, not only -from to -to")
	addIf(w.c.Log.Omitted > 0,
		"To bound memory and time, %d events were dropped from the timeline", w.c.Log.Omitted)
	addIf(w.c.Log.Evicted > 0, "To bound memory and time, %d warnings were dropped. Counts are "+
		"lower bounds, and a message may also have appeared earlier or later", w.c.Log.Evicted)
	addIf(w.Hidden > 0, "Not shown: %s that healthy servers log too",
		text.Count(w.Hidden, "message"))
	return all
}

// wonSameTerm reports whether two servers that are certainly different won one term.
func (w *writer) wonSameTerm(x, y *incident.Leadership) bool {
	isCertain := func(l *incident.Leadership) bool {
		return l.Term != 0 && l.Elected() && !w.c.Server(l.Leader).Nameless
	}
	areRivals := x.Term == y.Term && x.Leader != y.Leader
	return areRivals && isCertain(x) && isCertain(y)
}

func (w *writer) clockNotes(id raft.ServerID) (all []Statement) {
	clock := w.c.Server(id).Clock
	const fixed = ". Its times are corrected in this report"
	if clock.Zone != 0 {
		all = append(all, w.say("%v logs in a time zone that is %s", id, offset(clock.Zone, 0)).
			infer().add(fixed).done())
	}
	if clock.Offset.Abs() >= time.Millisecond {
		all = append(all, w.say("Judging by %s, the clock of %v was %s", text.Count(clock.Messages,
			"message"), id, offset(clock.Offset, clock.Uncertainty)).infer().add(fixed).done())
	}
	return all
}

func offset(d, uncertainty time.Duration) string {
	s := span(d.Abs())
	if uncertainty != 0 {
		s += " ± " + span(uncertainty)
	} else if d%time.Hour == 0 {
		s = strings.TrimSuffix(d.Abs().String(), "0m0s")
	}
	return s + map[bool]string{true: " behind", false: " ahead"}[d < 0]
}
