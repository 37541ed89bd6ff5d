package explore

import (
	"fmt"
	"io"
	"strings"

	"raftkv/sim/internal/text"
)

// String returns the limits of the scope, as in "3 servers, 2 terms, 1 command, 1 crash".
func (s *Scope) String() string {
	parts := []string{text.Count(s.Servers, "server"), text.Count(s.Terms, "term")}
	if s.moment != nil {
		parts = []string{text.Count(s.everybody().Len(), "server"), s.terms(s.Terms)}
	}
	for _, c := range []struct {
		count int
		what  string
	}{{s.Timeouts, "timeout"}, {s.Commands, "command"}, {s.Crashes, "crash"},
		{s.Heartbeats, "heartbeat"}, {s.Snapshots, "snapshot"}, {s.Reads, "read"},
		{s.Transfers, "transfer"}} {
		if c.count > 0 {
			parts = append(parts, text.Count(c.count, c.what))
		}
	}
	for _, voters := range s.Changes {
		if voters != 0 {
			parts = append(parts, fmt.Sprintf("a change to %v", voters))
		}
	}
	for _, c := range s.extras() {
		if c.isIn {
			parts = append(parts, c.what)
		}
	}
	if s.Requests > 0 {
		parts = append(parts, text.Count(s.Requests, "request")+" to each follower")
	}
	if s.Protocol != "" {
		parts[0] += " of " + s.Protocol
	}
	if s.Inflight > 1 {
		parts = append(parts, fmt.Sprintf("%d requests in flight", s.Inflight))
	}
	if s.Theorems {
		parts = append(parts, "theorems alone")
	}
	if s.From != "" {
		parts[0] = "from " + s.From + ": " + parts[0]
	}
	return strings.Join(parts, ", ")
}

// extra is something that a scope has or leaves out.
type extra struct {
	isIn bool
	what string
}

func (s *Scope) extras() []extra {
	return []extra{
		{s.PreVote, "PreVote"},
		{s.CheckQuorum, "CheckQuorum"},
		{s.Copies, "messages that arrive twice"},
		{s.SlowDisks, "slow disks"},
	}
}

// leftOut lists the events and features that no history of the scope has.
func (s *Scope) leftOut() string {
	var out []string
	if s.Theorems {
		out = append(out, "the lemmas")
	}
	for _, e := range append([]extra{
		{s.Commands > 0, "commands"}, {s.Crashes > 0, "crashes"}, {s.Heartbeats > 0, "heartbeats"},
		{s.Snapshots > 0, "snapshots"}, {s.Reads > 0, "reads without an entry"},
		{s.Inflight > 1 || s.From != "", "several requests in flight to a follower"},
		{s.Batch > 1 || s.From != "", "several entries in a request"},
		{s.Transfers > 0, "transfers of leadership"},
		{s.wanted() != 0, "changes of the configuration"},
		{s.Protocol == "", "what the protocol itself leaves to chance"},
	}, s.extras()...) {
		if !e.isIn {
			out = append(out, e.what)
		}
	}
	if s.moment != nil && s.moment.run != "" {
		out = append(out, "what clients and operators of the run still want, and other groups")
	}
	if s.Requests > 0 {
		out = append(out, fmt.Sprintf("more than %d requests to a follower", s.Requests))
	}
	if s.Timeouts > 0 {
		out = append(out, "more than "+text.Count(s.Timeouts, "timeout"))
	}
	return strings.Join(append(out, "leases", "disks that lose what they held",
		"whether anything happens in time"), ", ")
}

// Write writes the result for people, in lines of that width.
func (r *Result) Write(w io.Writer, scope *Scope, width int) error {
	var b strings.Builder
	line := func(label, format string, arguments ...any) {
		b.WriteString(text.Entry(width, label, fmt.Sprintf(format, arguments...)))
	}
	states := text.Grouped(r.States)
	switch {
	case r.Broken != nil && len(r.History) == 0:
		fmt.Fprintf(&b, "%s is broken before anything more happens\n", r.Broken.Rule)
		line("broken", "%s", r.Broken.Text)
		if scope.moment != nil && !r.Broken.Rule.IsTheorem() && r.Broken.Rule != NoPanic {
			line("go on", "it is a lemma: with -theorems the search looks for the harm")
		}
		_, err := io.WriteString(w, b.String())
		return err
	case r.Broken != nil:
		fmt.Fprintf(&b, "%s is broken, found after %s states\n", r.Broken.Rule, states)
		line("broken", "%s", r.Broken.Text)
		line("shortest", "no history of fewer than %s leads there",
			text.Count(len(r.History), "event"))
	case r.Ended:
		fmt.Fprintf(&b, "no violation in all %s states%s\n", states, r.lacks(scope))
		line("longest", "no state of the servers takes more than %s to reach",
			text.Count(r.Depth, "event"))
	default:
		fmt.Fprintf(&b, "undecided: no violation in %s states, and there are more\n", states)
		if r.Depth > 0 {
			line("so far", "all states to which at most %s lead", text.Count(r.Depth-1, "event"))
		}
	}
	if scope.moment != nil {
		line("from", "%s: %s", scope.From, scope.moment)
	}
	changed := ""
	if scope.wanted() != 0 {
		changed = " and " + text.Count(r.Changed, "change")
	}
	leaders := "leaders in " + scope.terms(r.Led)
	if r.Led == 0 && scope.moment != nil {
		leaders = "no new leader"
	}
	line("reached", "%s, %s%s committed", leaders, text.Count(r.Committed, "command"), changed)
	line("free", "which server waits too long, and when; messages arrive in any order, or never")
	line("left out", "%s", scope.leftOut())
	_, err := io.WriteString(w, b.String())
	return err
}

// terms counts terms: from a moment, those after it.
func (s *Scope) terms(count int) string {
	if s.moment != nil {
		return text.Count(count, "more term")
	}
	return text.Count(count, "term")
}

// lacks names something that the scope allows and no history reaches: then little is proved.
func (r *Result) lacks(scope *Scope) string {
	switch {
	case r.Led == 0 && scope.moment != nil:
		return ", in which nobody else is elected"
	case r.Led == 0:
		return ", in which nobody ever leads"
	case r.Led < scope.Terms:
		return fmt.Sprintf(", in which leaders come in no more than %s", scope.terms(r.Led))
	case r.Changed == 0 && scope.wanted() != 0:
		return ", in which no change comes to its end"
	case r.Committed < scope.Commands:
		return fmt.Sprintf(", in which no more than %s committed",
			text.Count(r.Committed, "command"))
	}
	return ""
}
