package export

import (
	"fmt"

	"raftkv/raft"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/record"
)

// textMax is how many bytes are told of what a user has written, or a record says in words.
const textMax = 120

func plain(word string) string { return text.Clipped(word, textMax) }

// textOf returns the display text for r.Text, escaped and clipped.
func textOf(r *record.Record) string { return plain(vocabulary.RecordText(r)) }

// titleOf names a run, or a cluster of real servers.
func titleOf(h *trace.Header) string {
	if h.Origin != nil {
		return plain(h.Scenario)
	}
	return fmt.Sprintf("%s, seed %d", plain(h.Scenario), h.Seed)
}

// Ends returns the first and the last of the entries of a fact: see [vocabulary.Entries].
func (f fact) Ends() (first, last raft.Index) { return f.Index, f.last }

func request(r *record.Record) string { return vocabulary.Request(r.Action, r.Key, r.Value) }

func answer(r *record.Record) string { return vocabulary.Answer(r.Outcome, r.Value) }

func pick(first bool, yes, no string) string {
	if first {
		return yes
	}
	return no
}

// words tells a fact as an action of its place.
func (f *fact) words() string {
	r := &f.Record
	switch r.Kind {
	case record.Sent:
		return f.own.Say("sends to %v: %s", r.Peer, f.own.Message(r))
	case record.Retransmitted:
		return f.own.Say("retransmits to %v: %s", r.Peer, f.own.Message(r))
	case record.Delivered:
		return f.own.Say("receives from %v: %s", r.Server, f.own.Message(r))
	case record.Lost:
		return f.own.Say("lost, %v to %v: %s (%s)",
			r.Server, r.Peer, f.own.Message(r), textOf(r))
	case record.Appended:
		return f.own.Say("%s %v", f.own.Appends, f)
	case record.Applied:
		return f.own.Say("applies %v", f)
	case record.Committed:
		return f.own.Say("%s through %v", f.own.Commits, r.Index)
	case record.Truncated:
		return f.own.Say("truncates its log after %v", r.Index)
	case record.TimerFired:
		return raft.Timer(r.Number).String() + " timeout"
	case record.SnapshotTaken, record.SnapshotInstalled:
		return f.own.Say("%s a snapshot through %v",
			pick(r.Kind == record.SnapshotTaken, "takes", "installs"), r.Index)
	}
	if r.Client != 0 {
		return f.talk()
	}
	if text := f.life(); text != "" {
		return text
	}
	return fallback(r)
}

// talk tells a fact about a client and a server.
func (f *fact) talk() string {
	r := &f.Record
	client := place{client: r.Client}
	switch r.Kind {
	case record.Invoked:
		return fmt.Sprintf("sends to %v: %s", r.Server, request(r))
	case record.Retried:
		return fmt.Sprintf("retries on %v", r.Server)
	case record.Returned:
		return fmt.Sprintf("request %d returns: %s", r.Operation, answer(r))
	case record.Missed:
		return fmt.Sprintf("request %d or its response is lost: %s", r.Operation, textOf(r))
	case record.Proposed:
		return f.own.Say("accepts request %d from %v as %v", r.Operation, client, r.Index)
	case record.TakenToRead:
		return fmt.Sprintf("accepts request %d from %v as a read", r.Operation, client)
	case record.Refused:
		return fmt.Sprintf("rejects request %d from %v: %s", r.Operation, client,
			f.own.Refusal(plain(r.Text)))
	case record.Answered:
		return fmt.Sprintf("responds to request %d from %v: %s", r.Operation, client, answer(r))
	}
	return fallback(r)
}

// life tells a change of a server's state, role or term, or of the run; "" for other facts.
func (f *fact) life() string {
	r := &f.Record
	if f.own.Origin != nil {
		switch r.Kind {
		case record.Crashed, record.Paused, record.Resumed, record.Printed:
			return textOf(r)
		case record.Finished:
			return textOf(r)
		}
	}
	switch r.Kind {
	case record.Started:
		return "starts"
	case record.Crashed:
		return "crashes" + pick(r.Text == "", "", ": "+textOf(r))
	case record.Paused:
		return "is paused"
	case record.Stalled:
		return fmt.Sprintf("stalls at %s for %v", textOf(r), r.Bound)
	case record.Restarted:
		return f.own.Say("restarts in %v", r.Term)
	case record.Resumed:
		return "resumes"
	case record.BecameFollower:
		return f.own.Say("becomes a follower in %v", r.Term)
	case record.BecamePreCandidate:
		return "starts a " + f.own.PreVote() + " for " + f.own.Next(r.Term)
	case record.BecameCandidate:
		return f.own.Say("%s in %v", f.own.Stands, r.Term)
	case record.BecameLeader:
		return f.own.Say("becomes leader in %v", r.Term)
	case record.LearnedLeader:
		return f.own.Say("follows %v in %v", r.Peer, r.Term)
	case record.Accepted:
		return fmt.Sprintf("accepts a value for slot %d in ballot %d", r.Index, r.Term)
	case record.FaultBegan:
		return "fault: " + textOf(r)
	case record.FaultEnded:
		return "fault ends: " + textOf(r)
	case record.Finished:
		return "the run ends: " + vocabulary.Ending(r.Ending)
	}
	return ""
}

// fallback tells of what has no words of its own here: its kind, and its reason.
func fallback(r *record.Record) string {
	if r.Text == "" {
		return plain(r.Kind.String())
	}
	return plain(r.Kind.String() + ": " + vocabulary.RecordText(r))
}
