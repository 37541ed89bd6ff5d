package report

import (
	"slices"
	"strings"
	"time"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/operating/logs/cluster"
	"raftkv/sim/internal/operating/logs/incident"
	"raftkv/sim/internal/operating/logs/lines"
	"raftkv/sim/internal/text"
)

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
	for _, r := range w.c.Log.Untested {
		add(w.say("The logs are from %s %s, but the newest tested version is %s. Lines that have "+
			"changed since then may be missed", r.Program, r.Version, lines.Tested(r.Program)))
	}
	if len(w.c.Log.Unparsed) > 0 {
		add(w.unparsed())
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

// unparsed describes the fields that could not be parsed, and cites the first line of each.
func (w *writer) unparsed() *sentence {
	s := w.say("")
	fields := []string{}
	for _, u := range w.c.Log.Unparsed {
		fields = append(fields, u.Field+" in "+text.Count(u.Count, "line"))
		s.Evidence = append(s.Evidence, w.citationIn(u.File, w.c.Resolve(&u.First)))
	}
	s.add("Could not parse %s. The report draws no conclusion from what it could not parse",
		text.JoinAnd(fields))
	if n := w.c.Log.Unusable; n > 0 {
		s.add(". It treats %s as missing, and so may omit a period without a quorum",
			text.Count(n, "line"))
	}
	return s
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
	if d < 0 {
		return s + " behind"
	}
	return s + " ahead"
}
