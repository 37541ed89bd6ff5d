package course

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/traffic"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
)

// The cause of a failure can be much older than the last events. This file finds such causes.

var voteTerm = regexp.MustCompile(`grants the vote of term (\d+) `)

// termOfVote returns the term of the vote that a record reports, or 0.
func termOfVote(e *record.Record) raft.Term {
	m := voteTerm.FindStringSubmatch(e.Text)
	if m == nil {
		return 0
	}
	term, _ := strconv.ParseUint(m[1], 10, 64)
	return raft.Term(term)
}

// sinceFirstVote returns the events on the server that has voted twice, from the first vote on, and
// the term of the votes.
func (h *labHistory) sinceFirstVote() (events []record.Record, term raft.Term) {
	second := h.cause()
	term = termOfVote(&second)
	for _, e := range h.events {
		if e.Server != second.Server || isOutput(&e) {
			continue
		}
		hasVoted := events != nil
		if hasVoted || (strings.HasPrefix(e.Text, votePrefix) && termOfVote(&e) == term) {
			events = append(events, e)
		}
	}
	return events, term
}

// electionSection returns the part of a report that shows the election in which a failure began.
func (h *labHistory) electionSection(id string) []string {
	switch cause := h.cause(); id {
	case "two-votes":
		events, term := h.sinceFirstVote()
		first := labHistory{events: events[:min(len(events), shownEvents)]}
		return first.section(fmt.Sprintf("Events on %v from its first vote in term %d:",
			cause.Server, term), shownEvents, func(*record.Record) bool { return true })
	case "two-leaders":
		title := fmt.Sprintf("Leaders of term %d, and the votes that are known:", cause.Term)
		return h.section(title, shownEvents, func(e *record.Record) bool {
			isWin := e.Kind == record.BecameLeader && e.Term == cause.Term
			isVote := strings.HasPrefix(e.Text, votePrefix) && termOfVote(e) == cause.Term
			return isWin || isVote
		})
	}
	return nil
}

// hintAfterRestart returns a hint for a failure that a restart has led to, or "".
func (h *labHistory) hintAfterRestart(id string) string {
	server := h.cause().Server
	switch id {
	case "two-votes":
		events, term := h.sinceFirstVote()
		restart := slices.IndexFunc(events, func(e record.Record) bool {
			return e.Kind == record.Restarted
		})
		if restart < 0 {
			break
		}

		for _, e := range events[restart:] {
			if e.Kind == record.BecameFollower && e.Term < term {
				return fmt.Sprintf("After it votes in term %d, %v restarts and is in term %d. Is "+
					"the term saved before the reply, and does Make keep the saved value?", term,
					server, e.Term)
			}
		}
		return fmt.Sprintf("%v restarts between the two votes. Is the vote saved before the "+
			"reply, and does Make keep the saved value? What else clears the vote?", server)
	case "snapshot-order":
		events := slices.DeleteFunc(slices.Clone(h.events), func(e record.Record) bool {
			return e.Server != server || !isDeliveryOrRestart(&e)
		})
		if n := len(events); n >= 2 && !strings.HasPrefix(events[n-2].Text, applyPrefix) {
			return "This is the first message after a restart. Are the snapshot and the Raft " +
				"state always saved together, and where does lastApplied start?"
		}
	}
	return ""
}

// messageSections returns the parts of a report that show RPCs.
func (h *labHistory) messageSections(r *lab.Result, id string, server raft.ServerID) []string {
	if lacksProgress(r) {
		return titled("The last period of the run:",
			h.traffic.Progress().Entries().Format(sectionWidth))
	}
	lines := h.rpcSection(fmt.Sprintf("Last RPCs of %v:", server), server, r.Violation.Event)
	// If two servers conflict, either may be at fault.
	cause := h.cause()
	first := slices.IndexFunc(h.causes, func(e record.Record) bool {
		isSameTerm := id == "two-leaders" && e.Term == cause.Term
		isSameEntry := id == "divergence" && e.Index == cause.Index
		return e.Kind == cause.Kind && (isSameTerm || isSameEntry)
	})
	if first >= 0 && h.causes[first] != cause {
		e := &h.causes[first]
		what := fmt.Sprintf("applied entry %d", e.Index)
		if id == "two-leaders" {
			what = fmt.Sprintf("became leader in term %d", e.Term)
		}
		title := fmt.Sprintf("Last RPCs of %v before it %s:", e.Server, what)
		lines = append(lines, h.rpcSection(title, e.Server, e.Event)...)
	}
	return lines
}

// rpcSection returns a title and a server's last RPCs through an event, or nil if there are none.
func (h *labHistory) rpcSection(title string, server raft.ServerID, event uint64) []string {
	const idSize = 8 // the bytes that start a request and its reply; see package mitlab
	h.traffic.SetApart(server, event, idSize)
	messages := traffic.Entries(server, h.traffic.Recent(server, event))
	return titled(title, messages.Format(sectionWidth))
}

// sectionWidth is the width of the lines of a report, before they are indented.
const sectionWidth = text.Width - 4

// titled returns a section of a report, or nil if the body is empty.
func titled(title, body string) []string {
	if body == "" {
		return nil
	}
	return append([]string{"", title}, strings.Split(strings.TrimSuffix(body, "\n"), "\n")...)
}
