package vocabulary

import (
	"fmt"

	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// MessageFields describes a message with all fields that its record has. A position in a log is
// written as index/term.
func (v *Vocabulary) MessageFields(r *record.Record) string {
	if r.Message == 0 {
		return MessageName(r.Key)
	}
	at := fmt.Sprintf("%d/%d", r.Index, r.EntryTerm)
	if r.EntryTerm == 0 {
		at = fmt.Sprintf("%d", r.Index)
	}
	ifSuccess := func(yes, no string) string {
		if r.Success {
			return yes
		}
		return no
	}
	fields := ""
	switch r.Message {
	case raft.RequestVote, raft.PreVote:
		fields = ", last " + at
	case raft.RequestVoteResponse, raft.PreVoteResponse:
		fields = ifSuccess(", granted", ", rejected")
	case raft.AppendEntries:
		entries := "no " + v.Entries
		if r.Count > 0 {
			entries = v.entries(r.Index+1, r.Index+raft.Index(r.Count))
		}
		fields = fmt.Sprintf(", prev %s, %s, %s %d", at, entries, v.Commit, r.Commit)
	case raft.AppendEntriesResponse:
		fields = ifSuccess(", match ", ", rejects prev ") + at
	case raft.InstallSnapshot:
		fields = fmt.Sprintf(", through %s, %d bytes", at, r.Count)
		if r.IsLastChunk() {
			fields += ", done"
		}
		if r.Membership != (raft.Membership{}) { // a trace lacks it
			fields += v.Sprintf(", with (%v)", r.Membership)
		}
	case raft.InstallSnapshotResponse:
		fields = ifSuccess(", done, match ", ", incomplete, through ") + at
	case raft.ReadIndexResponse:
		fields = fmt.Sprintf(", index %d", r.Commit)
	default: // a type that someone has added may set any of these
		if r.Index != 0 {
			fields = ", index " + at
		}
		if r.Count != 0 {
			fields += fmt.Sprintf(", count %d", r.Count)
		}
		fields += ifSuccess(", success", "")
	}
	return v.Sprintf("%s(%v%s)", v.DisplayName(r.Message.String()), r.Term, fields)
}
