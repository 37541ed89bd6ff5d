package timeline_test

import (
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/record"
)

// The configurations of a membership change: old, joint, and new.
var (
	oldConfig = raft.Membership{Voters: raft.SetOf(1, 2, 3)}
	joint     = raft.Membership{Voters: raft.SetOf(2, 3, 4), Outgoing: raft.SetOf(1, 2, 3)}
	newConfig = raft.Membership{Voters: raft.SetOf(2, 3, 4)}
)

// snapshot returns a record about a server's snapshot, which ends with an entry of term 2.
func snapshot(kind record.Kind, id raft.ServerID, through raft.Index) record.Record {
	return record.Record{Kind: kind, Server: id, Index: through, EntryTerm: 2, Membership: oldConfig}
}

// installs returns an event in which n1 installs a snapshot from n2, the leader of term 2. If
// keepsLog is true, n1 keeps the entries after the snapshot.
func installs(through raft.Index, keepsLog bool) event {
	r := snapshot(record.SnapshotInstalled, 1, through)
	r.Term = 2
	r.Peer = 2
	r.Success = keepsLog
	compacted := record.Record{Kind: record.Compacted, Server: 1, Index: through}
	return event{at(record.BecameFollower, 1, 2, 0), r, compacted}
}

// sends returns a snapshot chunk from the leader n2 to n3.
func sends(through raft.Index) raft.Message { return sendsTo(3, through) }

func sendsTo(id raft.ServerID, through raft.Index) raft.Message {
	return raft.Message{
		Type: raft.InstallSnapshot, From: 2, To: id, Term: 2,
		LastIncluded: raft.LogState{Index: through, Term: 2},
	}
}

func started(ids ...raft.ServerID) (e event) {
	for _, id := range ids {
		e = append(e, record.Record{Kind: record.Started, Server: id})
	}
	return e
}

// configured returns a record in which a server appends a configuration in term 1.
func configured(id raft.ServerID, index raft.Index, m raft.Membership) record.Record {
	r := append1(id, index, 1)
	r.Entry = raft.Configuration
	r.Membership = m
	return r
}

// holds returns a record in which n1 receives an acknowledgment from server id. The acknowledgment
// covers the log through index, whose entry has term 1.
func holds(id raft.ServerID, index raft.Index) record.Record {
	return sent(record.Delivered, raft.Message{
		Type: raft.AppendEntriesResponse, From: id, To: 1, Term: 1, Success: true,
		MatchIndex: index, MatchTerm: 1,
	})
}

// waits holds events that build the log of n1, the leader of term 1. Afterward, client c1 is
// waiting for entry 1 to commit, and c2 for entry 3.
var waits = []event{
	{at(record.BecameLeader, 1, 1, 0)}, {clientRecord(record.Invoked, 1, 0)}, {clientRecord(record.Invoked, 2, 0)},
	{append1(1, 1, 1), clientRecord(record.Proposed, 1, 1)}, {append1(1, 2, 1)},
	{append1(1, 3, 1), clientRecord(record.Proposed, 2, 3)},
}

var snapshotCases = []timelineCase{
	{
		name: "a snapshot that the log goes on from",
		events: append(waits[:6:6], installs(2, true),
			event{at(record.Crashed, 1, 0, 0)}),
		lines: "0:n1 1:c1 2:c2 3:n1 4:n1 5:n1 6:n1 6:n1 7:n1",
	},
	{
		name: "a new leader that takes over the log of a voter",
		events: append(waits[:6:6], event{
			sent(record.Delivered, raft.Message{
				Type: raft.RequestVoteResponse, From: 2, To: 1, Term: 3, VoteGranted: true,
			}),
			at(record.Truncated, 1, 3, 2), append1(1, 3, 2), at(record.BecameLeader, 1, 3, 0),
		}),
		lines: "0:n1 1:c1 2:c2 3:n1 4:n1 5:n1 6:n1 6:n1 6:n1",
	},
	{
		name:   "a snapshot that the log does not go on from",
		events: append(waits[:6:6], installs(1, false)),
		lines:  "0:n1 1:c1 2:c2 3:n1 4:n1 5:n1 6:n1 6:n1",
		lists:  []string{"c1 c2"},
	},
	{
		name:   "a snapshot of all that there is, and more",
		events: append(waits[:6:6], installs(3, true), event{append1(1, 4, 2)}, installs(9, false)),
		lines:  "0:n1 1:c1 2:c2 3:n1 4:n1 5:n1 6:n1 6:n1 8:n1",
		lists:  []string{"c1 c2"},
	},
	{
		name: "a snapshot that a crash takes away",
		events: append(waits[:6:6], installs(9, false), event{at(record.Crashed, 1, 0, 0)},
			event{{Kind: record.Restarted, Server: 1, Term: 2, Index: 3}}),
		lines: "0:n1 1:c1 2:c2 3:n1 4:n1 5:n1 6:n1 6:n1 7:n1 8:n1",
	},
	{
		// A snapshot transfer gets one line, however many chunks it has. A newer snapshot gets a
		// new line.
		name: "a snapshot in pieces, of which one is lost",
		events: []event{
			{at(record.BecameLeader, 2, 2, 0)},
			lost(sends(5), frozen.LostAtRandom), lost(sends(5), frozen.LostAtRandom),
			{sent(record.Sent, sends(5))}, {sent(record.Sent, sends(5))},
			{sent(record.Sent, sends(8))},
		},
		lines: "0:n2 1:n2 3:n2 5:n2 5:*",
	},
	{
		name: "a snapshot for several",
		events: []event{
			{at(record.BecameLeader, 2, 2, 0)},
			append(event{sent(record.Sent, sendsTo(1, 5))}, lost(sends(5), frozen.LostAtRandom)...),
			{sent(record.Sent, sendsTo(1, 5)), sent(record.Sent, sends(5))},
		},
		lines: "0:n2 1:n2 2:n2 2:*",
		lists: []string{"n1 n3"},
	},
	{
		// By the time a log compaction is printed, the server may have started its next snapshot.
		name: "logs that are cut short",
		events: []event{
			{snapshot(record.SnapshotTaken, 1, 4), snapshot(record.SnapshotTaken, 2, 4)},
			{{Kind: record.Compacted, Server: 1, Index: 3}, snapshot(record.SnapshotTaken, 1, 8)},
			{{Kind: record.Compacted, Server: 2, Index: 2}},
		},
		lines: "2:*",
	},
	{
		name: "what a disk gives back",
		events: []event{
			{append1(1, 1, 2), append1(1, 2, 2), append1(1, 3, 2)}, {at(record.Crashed, 1, 0, 0)},
			{{Kind: record.Restarted, Server: 1, Term: 2, Index: 2}, snapshot(record.SnapshotRecovered, 1, 2),
				{Kind: record.Recovered, Server: 1, Index: 2, EntryTerm: 2}},
		},
		lines: "1:n1 2:n1",
	},
}

var changeCases = []timelineCase{
	{
		name: "who joins has a column, and who is gone leaves it empty until the next head",
		events: []event{
			started(1, 2, 3), {{Kind: record.Crashed, Server: 2}}, started(4),
			{{Kind: record.Retired, Server: 2}}, {{Kind: record.Applied, Server: 1, Index: 1}},
			{{Kind: record.Applied, Server: 3, Index: 1}, {Kind: record.Applied, Server: 4, Index: 1}},
			started(5),
		},
		lines: "0:* 1:n2 1:* 2:n4 3:n2 4:n1 5:* 6:n5",
		lists: []string{"  123  ", "  1234  ", "  1345  "},
	},
	{
		// The commit of the joint configuration is printed before the append that it triggers.
		name: "from one configuration to another",
		events: []event{
			started(1, 2, 3), {at(record.BecameLeader, 1, 1, 0)}, started(4),
			{configured(1, 1, joint)},
			{{Kind: record.Persisted, Server: 1, Term: 1, Index: 1, EntryTerm: 1}},
			{holds(3, 1)},
			{holds(2, 1), configured(1, 2, newConfig), at(record.Committed, 1, 1, 1)},
			{holds(4, 2)},
			{holds(3, 2), at(record.BecameFollower, 1, 1, 0), at(record.Committed, 1, 1, 2)},
		},
		lines: "0:* 1:n1 2:n4 3:n1 6:n1 6:n1 8:n1 8:*",
		lists: []string{"n1 n2 n3", "n2 n3 n4"},
	},
	{
		// A leader that is not in the latest configuration keeps leading until that configuration
		// commits.
		name: "a leader that is leaving, and hears of nobody",
		events: []event{
			started(1, 2, 3), {at(record.BecameLeader, 1, 1, 0)}, {configured(1, 2, newConfig)},
			{{Kind: record.TimerFired, Server: 1, Number: uint64(raft.ElectionTimer), Term: 1},
				at(record.BecameFollower, 1, 1, 0)},
		},
		lines: "0:* 1:n1 2:n1 2:* 3:n1",
	},
	{
		name: "a pre-candidate that gives up as it is refused, as that of etcd does",
		events: []event{
			started(1, 2, 3), {at(record.BecameFollower, 1, 1, 0)}, {at(record.BecamePreCandidate, 1, 1, 0)},
			{sent(record.Delivered, raft.Message{Type: raft.PreVoteResponse, From: 2, To: 1, Term: 1}),
				at(record.BecameFollower, 1, 1, 0)},
		},
		lines: "0:* 2:n1 3:n1",
	},
	{
		name: "a learner that had to stand, and is not asked for its vote again",
		events: []event{
			started(1, 2, 3), {configured(1, 1, raft.Membership{Voters: raft.SetOf(2, 3), Learners: raft.SetOf(1)})},
			{at(record.BecamePreCandidate, 1, 1, 0)},
			{{Kind: record.TimerFired, Server: 1, Number: uint64(raft.ElectionTimer), Term: 1},
				at(record.BecameFollower, 1, 1, 0)},
		},
		lines: "0:* 1:* 2:n1 3:n1",
	},
	{
		name: "an election that a message starts",
		events: []event{
			started(1, 2, 3), {at(record.BecameFollower, 1, 1, 2)},
			{sent(record.Delivered, raft.Message{Type: raft.AppendEntries, From: 2, To: 1, Term: 1}),
				at(record.BecameCandidate, 1, 2, 0)},
		},
		lines: "0:* 2:n1",
	},
	{
		// A majority is computed from the latest configuration in the log.
		name: "a configuration that is rolled back",
		events: []event{
			started(1, 2, 3),
			{configured(1, 1, raft.Membership{Voters: raft.SetOf(1)})}, {at(record.Truncated, 1, 2, 0)},
			{at(record.BecameLeader, 1, 3, 0), append1(1, 1, 3)},
			{{Kind: record.Persisted, Server: 1, Term: 3, Index: 1, EntryTerm: 3}},
			{at(record.Committed, 1, 3, 1)},
		},
		lines: "0:* 2:n1 3:n1 3:n1 5:n1",
	},
	{
		// A buggy server may treat half of the voters as a majority, so the timeline counts them
		// itself.
		name: "half of the votes",
		events: []event{
			started(1, 2, 3, 4), {at(record.BecameCandidate, 1, 1, 0)}, {ownVote}, {grants(2, 1), elected},
			{append1(1, 1, 1)}, {{Kind: record.Persisted, Server: 1, Term: 1, Index: 1, EntryTerm: 1}},
			{holds(2, 1), at(record.Committed, 1, 1, 1)},
		},
		lines: "0:* 1:n1 3:n1 4:n1 6:n1",
		lists: []string{"n1 n2"},
	},
	{
		// A learner has no vote and does not count toward a majority.
		name: "votes of learners",
		events: []event{
			started(1, 2, 3), started(4), {configured(1, 1, learning)}, {at(record.BecameCandidate, 1, 1, 0)},
			{ownVote}, {grants(4, 1)}, {grants(2, 1), elected}, {holds(4, 1), at(record.Committed, 1, 1, 1)},
		},
		lines: "0:* 1:n4 3:n1 6:n1 7:n1",
		lists: []string{"n1 n2"},
	},
	{
		name: "a majority of the new voters alone",
		events: []event{
			started(1, 2, 3), started(4, 5), {configured(1, 1, growing)}, {at(record.BecameCandidate, 1, 1, 0)},
			{ownVote}, {grants(4, 1)}, {grants(5, 1), elected},
		},
		lines: "0:* 1:* 3:n1 6:n1",
		lists: []string{"n1 n4 n5"},
	},
	{
		name: "some votes, and how many it takes",
		events: []event{
			started(1, 2, 3), started(4, 5), {configured(1, 1, growing)}, {at(record.BecameCandidate, 1, 1, 0)},
			{ownVote}, {grants(4, 1)}, {at(record.BecameCandidate, 1, 2, 0)},
		},
		lines: "0:* 1:* 3:n1 6:n1",
		lists: []string{"n1 n4"},
	},
	{
		name: "an operator who is told to wait",
		events: []event{
			{{Kind: record.ChangeAsked, Server: 1, Term: 1, Success: true, Membership: oldConfig}},
			{refusesChange()}, {refusesChange()},
		},
		lines: "1:n1",
	},
}

// The records ownVote and elected give n1 its own vote and make it leader. The configurations
// learning and growing add servers to the initial three.
var (
	ownVote  = record.Record{Kind: record.Persisted, Server: 1, Term: 1, Peer: 1}
	elected  = at(record.BecameLeader, 1, 1, 0)
	learning = raft.Membership{Voters: raft.Servers(3), Learners: raft.SetOf(4)}
	growing  = raft.Membership{Voters: raft.Servers(5), Outgoing: raft.Servers(3)}
)

// grants returns the delivery of a vote for n1.
func grants(from raft.ServerID, term raft.Term) record.Record {
	return sent(record.Delivered, raft.Message{
		Type: raft.RequestVoteResponse, From: from, To: 1, Term: term, VoteGranted: true,
	})
}

func refusesChange() record.Record {
	return record.Record{
		Kind: record.ChangeAsked, Server: 1, Term: 1, Number: uint64(raft.ChangePending),
		Text:       frozen.ChangePending,
		Membership: raft.Membership{Voters: raft.SetOf(1), Learners: raft.SetOf(4)},
	}
}

func TestStoriesOfSnapshots(t *testing.T) { checkTimelines(t, snapshotCases) }

func TestStoriesOfChanges(t *testing.T) { checkTimelines(t, changeCases) }

// TestLeadersWithThreads checks the wording for a threaded leader that steps down. The cause may be
// something other than a lost quorum, and no record shows it.
func TestLeadersWithThreads(t *testing.T) {
	guest.Register(guest.Protocol{Name: "threads", Threads: true, Start: func(*guest.Start, *raft.Output) guest.Guest {
		panic("only its name is used")
	}})
	events := []event{started(1, 2, 3), {at(record.BecameLeader, 1, 1, 0)}, {at(record.BecameFollower, 1, 1, 0)}}
	for _, protocol := range []string{"threads", ""} {
		_, lines := renderLines(t, timeline.Options{Servers: 3, Protocol: protocol}, stream(events))
		last := lines[len(lines)-1]
		if want := vocabulary.Of(protocol).StepsDown; last.Who != "n1" || !strings.Contains(last.What, want) {
			t.Errorf("protocol %q: got %+v, want %q for n1", protocol, last, want)
		}
		golden.Printf(t, "protocol %q: %s", protocol, last.What)
	}
	if vocabulary.Of("threads").StepsDown == vocabulary.Of("").StepsDown {
		t.Error("a leader with threads steps down for the same reason as one without")
	}
}
