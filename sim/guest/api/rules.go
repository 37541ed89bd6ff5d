package guest

import (
	"fmt"

	raft "raftkv/raft/api"
)

// Rules validates each step of a guest against the contract of the [Guest] interface, so that a bug
// is reported in the step where it occurs. For example, a message without a sender would otherwise
// show up only as a cluster that never elects a leader.
type Rules struct {
	ID       raft.ServerID
	Founders raft.Membership
	Servers  int  // maximum number of servers
	Accepts  bool // the guest is an [Acceptor]
	Later    bool // the guest is a [Program], which may reply to proposals later
}

// Broken describes the first rule that a step violated, or returns "" if the step is valid. The
// view v is the state after the step. The description names the field or function to change: as in
// sim.h for a [Program], and as in Go for other guests.
func (r *Rules) Broken(in *raft.Input, out *raft.Output, v *View) string {
	for i := range out.Messages {
		m := &out.Messages[i]
		if reason := r.checkMessage(m, v); reason != "" {
			return reason
		}
		if reason := r.checkLogPosition(m, out.InstallSnapshot); reason != "" {
			return reason
		}
	}
	if reason := r.checkEntries(out); reason != "" {
		return reason
	}

	requested := in.Type == raft.Propose || in.Type == raft.ChangeMembership
	switch {
	case !r.Later && in.Type == raft.Propose && out.Proposed == raft.LogState{} && out.Refusal == 0:
		return "Step must set Output.Proposed or Output.Refusal when the input is a proposal"
	case out.Proposed != raft.LogState{} && !requested:
		return "Step must set Output.Proposed only for a proposal or a membership change"
	case out.Proposed != raft.LogState{} && out.Proposed.Term == 0:
		return "Output.Proposed.Term must be the term of the new entry, but is 0"
	case out.Refusal > raft.NoMembership:
		return fmt.Sprintf("%s must be a defined reason, but is %d",
			r.name("Output.Refusal", "the reason passed to sim_refuse"), out.Refusal)
	case out.Reading != 0 && in.Type != raft.Read:
		return "Step must set Output.Reading only when the input is a read"
	}
	return r.checkView(v)
}

// name returns the name by which the guest's author knows a field.
func (r *Rules) name(inGo, inHeader string) string {
	if r.Later {
		return inHeader
	}
	return inGo
}

// entriesMax exceeds the length of any log in any run.
const entriesMax = 1 << 32

func (r *Rules) checkView(v *View) string {
	switch {
	case v.Role == 0 || v.Role > raft.PreCandidate:
		return fmt.Sprintf("%s must be follower, pre-candidate, candidate, or leader, but is %d",
			r.name("View.Role", "the role passed to sim_state"), v.Role)
	case int(v.Leader) > r.Servers:
		return fmt.Sprintf("%s must be 0 or a server of the cluster, but is %v",
			r.name("View.Leader", "the leader passed to sim_state"), v.Leader)
	case int(v.VotedFor) > r.Servers:
		return fmt.Sprintf("%s must be 0 or a server of the cluster, but is %v",
			r.name("View.VotedFor", "the vote passed to sim_save_vote"), v.VotedFor)
	case v.Last.Index > v.First+entriesMax:
		return fmt.Sprintf("View.First and View.Last must be the bounds of the log, but are %d "+
			"and %d", v.First, v.Last.Index)
	case v.First > v.Snapshot.Index+1:
		return fmt.Sprintf("View.Snapshot must cover all entries before View.First, but ends at "+
			"index %d, and the log begins at index %d", v.Snapshot.Index, v.First)
	case v.Membership == raft.Membership{} && r.Founders != raft.Membership{}:
		return r.name("View.Membership", "the membership in a snapshot or configuration entry") +
			" must list the members of the cluster, but is empty"
	}
	return ""
}

func (r *Rules) checkMessage(m *raft.Message, v *View) string {
	switch {
	case m.Type == 0 || m.Type >= raft.MessageTypeCount,
		m.Type == raft.ReadIndex || m.Type == raft.ReadIndexResponse: // only for raftkv/raft
		return fmt.Sprintf("%s must be a defined message type, but is %d",
			r.name("Message.Type", "sim_message.type"), m.Type)
	case m.From != r.ID:
		return fmt.Sprintf("%s of %v must be the server's own ID, %d, but is %d",
			r.name("Message.From", "sim_message.from"), m.Type, r.ID, m.From)
	case m.To == raft.None || int(m.To) > r.Servers:
		return fmt.Sprintf("%s of %v must be a server's ID, from 1 to %d, but is %d",
			r.name("Message.To", "sim_message.to"), m.Type, r.Servers, m.To)
	case m.Term == 0 && v.CurrentTerm != 0:
		return fmt.Sprintf("%s of %v must be the sender's term, but is 0",
			r.name("Message.Term", "sim_message.term"), m.Type)
	}
	return ""
}

// checkLogPosition validates the log entry that a message refers to: the last entry of the sender's
// log, the entry before those sent, or the last entry of a snapshot. An acknowledgment needs no
// term; see [FillMatchTerms].
//
// The rule applies only to a [Program] that is not an [Acceptor]. Paxos messages refer to no such
// entry, and guests written in Go are not required to set these fields.
func (r *Rules) checkLogPosition(m *raft.Message, installs bool) string {
	if r.Accepts || !r.Later {
		return ""
	}

	missingTerm := func(field string, index raft.Index) string {
		return fmt.Sprintf("sim_message.%s of %v must be the term of entry %d, but is 0",
			field, m.Type, index)
	}
	missingIndex := func(field string) string {
		return fmt.Sprintf("sim_message.%s of %v must be the snapshot's last index, but is 0",
			field, m.Type)
	}

	asksForVote := m.Type == raft.RequestVote || m.Type == raft.PreVote
	// A heartbeat may cite an entry that has been compacted.
	hasEntries := m.Type == raft.AppendEntries && len(m.Entries) > 0
	isResponse := m.Type == raft.AppendEntriesResponse || m.Type == raft.InstallSnapshotResponse
	switch {
	case asksForVote && m.LastLogIndex != 0 && m.LastLogTerm == 0:
		return missingTerm("last_log_term", m.LastLogIndex)
	case hasEntries && m.PrevLogIndex != 0 && m.PrevLogTerm == 0:
		return missingTerm("prev_log_term", m.PrevLogIndex)
	case m.Type == raft.InstallSnapshot && m.LastIncluded.Index == 0:
		return missingIndex("last_included_index")
	case m.Type == raft.InstallSnapshot && m.LastIncluded.Term == 0:
		return missingTerm("last_included_term", m.LastIncluded.Index)
	case installs && m.Type == raft.InstallSnapshotResponse && !m.Done:
		return fmt.Sprintf("sim_message.done of %v must be set after sim_install", m.Type)
	case isResponse && m.Done && m.MatchIndex == 0:
		return missingIndex("match_index")
	}
	return ""
}

// checkEntries validates the entries to be written to disk. The entries of an [Acceptor] need no
// term.
func (r *Rules) checkEntries(out *raft.Output) string {
	if len(out.Entries) > 0 && out.SaveFrom == 0 {
		return r.name("Output.SaveFrom", "the index passed to sim_save_log") +
			" must be the index of the first saved entry, but is 0 (indexes start at 1)"
	}
	for i := range out.Entries {
		e := &out.Entries[i]
		index := out.SaveFrom + raft.Index(i)
		switch {
		case e.Kind == 0 || e.Kind > raft.Configuration:
			return fmt.Sprintf("%s of entry %d must be no-op, command, or configuration, but is %d",
				r.name("Entry.Kind", "sim_entry.kind"), index, e.Kind)
		case e.Term == 0 && !r.Accepts:
			return fmt.Sprintf("%s of entry %d must be at least 1, but is 0",
				r.name("Entry.Term", "sim_entry.term"), index)
		}
	}
	return ""
}

// FillMatchTerms completes the acknowledgments in out that have a MatchIndex but no MatchTerm,
// which is not part of the Raft paper's messages. It looks up the term in the log of g, whose view
// is v. The term stays 0 if the entry has been compacted or does not exist.
func FillMatchTerms(g Guest, v *View, out *raft.Output) {
	if _, accepts := g.(Acceptor); accepts {
		return
	}
	for i := range out.Messages {
		m := &out.Messages[i]
		switch {
		case m.MatchIndex == 0 || m.MatchTerm != 0 || m.Promise() == raft.Promise{}:
		case m.MatchIndex == v.Snapshot.Index:
			m.MatchTerm = v.Snapshot.Term
		case v.First <= m.MatchIndex && m.MatchIndex <= v.Last.Index:
			m.MatchTerm = g.Entry(m.MatchIndex).Term
		}
	}
}
