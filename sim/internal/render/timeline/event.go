package timeline

import (
	"cmp"
	"fmt"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/text"
	"raftkv/sim/record"
)

// DescribeEvent describes the records of one event, with a sentence for each server or client that
// acts in it. Unlike [Actions], it omits no record.
func DescribeEvent(vocab *vocabulary.Vocabulary, records []record.Record, width int) string {
	var b strings.Builder
	for len(records) > 0 {
		first := &records[0]
		end := 1
		for end < len(records) && actorOf(&records[end]) == actorOf(first) {
			end++
		}
		label := fmt.Sprintf("%11v  #%-3d %-3s", first.At, first.Event, actorOf(first))
		actions := describeActions(vocab, records[:end], otherText)
		b.WriteString(text.Hanging(label, len(label)+1, width, strings.Join(actions, "; ")))
		records = records[end:]
	}
	return b.String()
}

// actorOf returns the name of the server or client that acts in r, or "".
func actorOf(r *record.Record) string {
	switch r.Kind {
	case record.Invoked, record.Retried, record.Returned, record.Missed:
		return record.ClientName(r.Client)
	case record.Delivered:
		return r.Peer.String()
	case record.FaultBegan, record.FaultEnded:
		return ""
	}
	return pick(r.Server == raft.None, "", r.Server.String())
}

// otherText describes a record that is neither the input nor the output of a server's step.
func otherText(v *vocabulary.Vocabulary, r *record.Record, entries indexRange) string {
	switch r.Kind {
	case record.Invoked:
		return fmt.Sprintf("sends request %d (%s) to %v", r.Operation,
			vocabulary.Request(r.Action, r.Key, r.Value, r.Text), r.Server)
	case record.Retried:
		return fmt.Sprintf("retries request %d at %v", r.Operation, r.Server)
	case record.Returned:
		return fmt.Sprintf("request %d ends: %s", r.Operation,
			vocabulary.Response(r.Outcome, r.Value))
	case record.Missed:
		return fmt.Sprintf("request %d to %v, or its response, is lost (%s)", r.Operation, r.Server,
			textOf(r))
	case record.Lost:
		return fmt.Sprintf("its %s to %v is lost (%s)", v.MessageFields(r), r.Peer, textOf(r))
	case record.Blocked:
		return pick(r.Servers == 0, "reaches every server", "cannot reach "+names(r.Servers))
	case record.FaultBegan:
		return "a fault begins: " + textOf(r)
	case record.FaultEnded:
		return "a fault ends: " + textOf(r)
	case record.Healed:
		return textOf(r)
	case record.Finished:
		return "the run ends: " + textOf(r)
	}
	name := strings.ReplaceAll(r.Kind.String(), "_", " ")
	return cmp.Or(changeText(v, r, entries), strings.TrimSuffix(name+": "+textOf(r), ": "))
}

// changeText describes a change of a server's state, or returns "".
func changeText(v *vocabulary.Vocabulary, r *record.Record, entries indexRange) string {
	switch r.Kind {
	case record.Started:
		return "starts"
	case record.Paused:
		return "pauses"
	case record.BecamePreCandidate:
		return "starts a " + v.PreVote()
	case record.BecameCandidate:
		return v.Sprintf("%s in %v", v.Stands, r.Term)
	case record.BecameLeader:
		return v.Sprintf("becomes leader in %v", r.Term)
	case record.BecameFollower, record.LearnedLeader:
		leader := pick(r.Peer == raft.None, "no leader", r.Peer.String())
		return v.Sprintf("follows %s in %v", leader, r.Term)
	case record.Committed:
		return v.Sprintf("marks %v as %s", r.Index, v.Committed)
	case record.Applied:
		return v.Sprintf("applies %v", entries)
	case record.Recovered:
		return v.Sprintf("reads %v from its disk", entries)
	case record.Damaged:
		return "its disk misbehaves: " + textOf(r)
	case record.Distrusted:
		return "cannot trust its disk: " + textOf(r)
	case record.LogRegained:
		return v.Sprintf("has regained its log through %v", r.Index)
	case record.Retired:
		return strings.TrimSuffix("is shut down permanently: "+textOf(r), ": ")
	}
	return ""
}
