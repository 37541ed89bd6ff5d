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
	for _, c := range []struct {
		count int
		what  string
	}{{s.Commands, "command"}, {s.Crashes, "crash"}, {s.Heartbeats, "heartbeat"},
		{s.Snapshots, "snapshot"}, {s.Reads, "read"}, {s.Transfers, "transfer"}} {
		if c.count > 0 {
			parts = append(parts, text.Count(c.count, c.what))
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
		{s.Inflight > 1, "several requests in flight to a follower"},
		{s.Batch > 1, "several entries in a request"},
		{s.Transfers > 0, "transfers of leadership"},
		{s.Protocol == "", "what the protocol itself leaves to chance"},
	}, s.extras()...) {
		if !e.isIn {
			out = append(out, e.what)
		}
	}
	if s.Requests > 0 {
		out = append(out, fmt.Sprintf("more than %d requests to a follower", s.Requests))
	}
	return strings.Join(append(out, "changes of the configuration", "leases",
		"disks that lose what they held", "whether anything happens in time"), ", ")
}

// Write writes the result for people, in lines of that width.
func (r *Result) Write(w io.Writer, scope *Scope, width int) error {
	var b strings.Builder
	line := func(label, format string, arguments ...any) {
		b.WriteString(text.Hanging("  "+label, 13, width,
			fmt.Sprintf(format, arguments...)))
	}
	states := text.Grouped(r.States)
	switch {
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
	line("reached", "leaders in %s, %s committed", text.Count(r.Led, "term"),
		text.Count(r.Committed, "command"))
	line("free", "which server waits too long, and when; messages arrive in any order, or never")
	line("left out", "%s", scope.leftOut())
	_, err := io.WriteString(w, b.String())
	return err
}

// lacks names something that the scope allows and no history reaches: then little is proved.
func (r *Result) lacks(scope *Scope) string {
	switch {
	case r.Led == 0:
		return ", in which nobody ever leads"
	case r.Led < scope.Terms:
		return fmt.Sprintf(", in which leaders come in no more than %s", text.Count(r.Led, "term"))
	case r.Committed < scope.Commands:
		return fmt.Sprintf(", in which no more than %s committed",
			text.Count(r.Committed, "command"))
	}
	return ""
}
