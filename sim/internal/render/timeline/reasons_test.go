package timeline_test

import (
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

func fires(id raft.ServerID, timer raft.Timer) record.Record {
	return record.Record{Kind: record.TimerFired, Server: id, Number: uint64(timer)}
}

func arrives(m raft.Message) record.Record { return sent(record.Delivered, m) }

// leading holds events after which n1 leads term 1, and has committed entry 1 of its two entries.
var leading = []event{
	started(1, 2, 3),
	{at(record.BecameLeader, 1, 1, 0), append1(1, 1, 1), append1(1, 2, 1), at(record.Committed, 1, 1, 1)},
}

// put returns a record of a put of client c1, which n1 proposes as entry 2.
func put(kind record.Kind) record.Record {
	r := clientRecord(kind, 1, 2)
	r.Action = record.Put
	r.Text = ""
	if kind == record.Returned {
		r.Index = 0
	}
	return r
}

// applies returns an event in which n1 commits entry 2, and its store reports an outcome.
func applies(outcome record.Outcome) event {
	r := at(record.Applied, 1, 1, 2)
	r.Outcome = outcome
	r.Success = outcome == record.OK
	return event{at(record.Committed, 1, 1, 2), r}
}

// TestReasons_NeedEvidence gives the printer two streams that end with the same step. Only one has
// the evidence for a phrase. The other is what a server with a bug might do.
func TestReasons_NeedEvidence(t *testing.T) {
	var (
		follows   = event{{Kind: record.LearnedLeader, Server: 3, Term: 1, Peer: 1}, arrives(entries(3, 1, 0))}
		rejection = raft.Message{Type: raft.AppendEntriesResponse, From: 2, To: 1, Term: 1, PrevLogIndex: 1}
		rejects   = raft.Message{Type: raft.AppendEntriesResponse, From: 2, To: 1, Term: 1}
		chunk     = raft.Message{
			Type: raft.InstallSnapshot, From: 1, To: 2, Term: 1, LastIncluded: raft.LogState{Index: 1, Term: 1},
		}
		compacts = record.Record{Kind: record.Compacted, Server: 1, Index: 1}
		proposes = []event{{put(record.Invoked)}, {put(record.Proposed)}}
		reads    = []event{{readRecord(record.Invoked)}, {readRecord(record.TakenToRead)}}
		stands   = at(record.BecameCandidate, 2, 2, 0)
		asks     = raft.Message{Type: raft.RequestVote, From: 2, To: 3, Term: 2, LastLogIndex: 1, LastLogTerm: 1}
		demoted  = raft.Membership{Voters: raft.SetOf(2, 3)}
	)
	for _, test := range []struct {
		phrase        string
		with, without []event // follow the events in leading
		last          event
	}{
		{
			"lost contact with a majority",
			[]event{{holds(2, 1)}, {fires(1, raft.ElectionTimer)}}, []event{{holds(2, 1)}},
			event{fires(1, raft.ElectionTimer), at(record.BecameFollower, 1, 1, 0)},
		},
		{
			"lost contact with a majority", // for an implementation that counts ticks
			[]event{{holds(2, 1)}, {at(record.Crashed, 2, 0, 0)}, {at(record.Crashed, 3, 0, 0)}},
			[]event{{holds(2, 1)}}, event{at(record.BecameFollower, 1, 1, 0)},
		},
		{
			"in the committed configuration",
			[]event{{configured(1, 3, demoted), at(record.Committed, 1, 1, 3)}},
			[]event{{configured(1, 3, demoted)}}, event{at(record.BecameFollower, 1, 1, 0)},
		},
		{
			"conflicts with it",
			[]event{{append1(1, 3, 1), append1(1, 4, 1)}}, []event{{append1(1, 3, 2), append1(1, 4, 2)}},
			installs(3, false),
		},
		{
			"a different entry", []event{{append1(2, 1, 2)}}, []event{{append1(2, 1, 1)}},
			event{arrives(entries(2, 1, 0)), at(record.Truncated, 2, 1, 0)},
		},
		{
			"it lacks", nil, []event{{append1(2, 1, 1)}},
			event{arrives(entries(2, 2, 2)), sent(record.Sent, rejects)},
		},
		{
			"backs up", []event{{arrives(rejection), sent(record.Sent, entries(2, 1, 2))}},
			[]event{{arrives(rejection), sent(record.Sent, entries(2, 2, 2))}}, nil,
		},
		{"has already compacted", []event{{compacts}}, nil, event{sent(record.Sent, chunk)}},
		{
			"has already compacted", []event{{compacts}}, []event{{compacts}, {append1(2, 1, 1)}},
			event{sent(record.Sent, chunk)},
		},
		{"waits for it to catch up", nil, []event{{holds(2, 2)}}, event{transfer(2, 0)}},
		{
			"has caught up", []event{{holds(2, 2)}}, []event{{append1(2, 1, 1), append1(2, 2, 1)}},
			event{timeoutNow},
		},
		{
			"times out", []event{follows, {fires(3, raft.ElectionTimer), at(record.BecameCandidate, 3, 2, 0)}},
			[]event{follows, {{Kind: record.Unreachable, Server: 3, Peer: 1}, at(record.BecameCandidate, 3, 2, 0)}},
			nil,
		},
		{
			"wins the pre-vote", []event{preVoteTimeout(true), grantsPreVote(2, 2)},
			[]event{preVoteTimeout(true)}, event{at(record.BecameCandidate, 1, 2, 0)},
		},
		{
			"it still follows", []event{follows}, []event{follows, {fires(3, raft.MinElectionTimer)}},
			refusal(raft.PreVote, 1, 2),
		},
		{
			"the leader of term 2", []event{{at(record.BecameLeader, 2, 2, 0)}}, nil,
			event{{Kind: record.LearnedLeader, Server: 3, Term: 2, Peer: 2}},
		},
		{
			"sees term", []event{{arrives(raft.Message{Type: raft.RequestVote, From: 2, To: 1, Term: 2}),
				at(record.BecameFollower, 1, 2, 0)}},
			[]event{{holds(2, 1), at(record.BecameFollower, 1, 2, 0)}}, nil,
		},
		{
			"is no longer leader",
			append(reads[:2:2], event{at(record.BecameFollower, 1, 2, 0)}), reads,
			event{readRecord(record.Refused)},
		},
		{
			"that it was executed", append(proposes[:2:2], applies(record.OK)),
			append(proposes[:2:2], applies(record.NoSession)), event{put(record.Returned)},
		},
		{
			"may still", proposes,
			append(proposes[:2:2], event{append1(2, 1, 2), at(record.Committed, 2, 2, 1), at(record.Crashed, 1, 0, 0)}),
			event{put(record.Returned)},
		},
		{
			"votes for itself", []event{{stands, {Kind: record.Written, Server: 2, Term: 2, Peer: 2}}},
			[]event{{stands, {Kind: record.Written, Server: 2, Term: 2}}}, nil,
		},
		{
			"(its log ends with entry 1", []event{{append1(2, 1, 1)}}, []event{{append1(2, 1, 1), append1(2, 2, 1)}},
			event{stands, sent(record.Sent, asks)},
		},
		{
			"never arrived", []event{{put(record.Invoked)}, {put(record.Missed)}},
			append(proposes[:2:2], event{put(record.Missed)}), event{put(record.Returned)},
		},
		{
			"a false report", nil, []event{{at(record.Crashed, 2, 0, 0)}},
			event{{Kind: record.Unreachable, Server: 1, Peer: 2, Success: true}},
		},
	} {
		t.Run(test.phrase, func(t *testing.T) {
			options := timeline.Options{Servers: 3, Clients: 1, Width: 300, StickyInPreVotes: raft.Servers(3)}
			timelineOf := func(events []event) string {
				return render(t, options, stream(slices.Concat(leading, events, []event{test.last})))
			}
			if text := timelineOf(test.with); !strings.Contains(text, test.phrase) {
				t.Errorf("the phrase is missing:\n%s", text)
			}
			if text := timelineOf(test.without); strings.Contains(text, test.phrase) {
				t.Errorf("the records do not show what the phrase says:\n%s", text)
			}
		})
	}
}

// TestLease_IsNeverAssumed checks a read that is served at once. The server may have a lease, or a bug.
func TestLease_IsNeverAssumed(t *testing.T) {
	events := []event{{holds(2, 1)}, {readRecord(record.TakenToRead), readRecord(record.Answered)}}
	for _, leases := range []bool{false, true} {
		options := timeline.Options{Servers: 3, Clients: 1, Width: 300, Leases: leases}
		text := render(t, options, stream(slices.Concat(leading, events)))
		if strings.Contains(text, "its lease") || strings.Contains(text, "leases") != leases {
			t.Errorf("with leases = %v, want only that setting to be named:\n%s", leases, text)
		}
	}
}

// TestRejectedVote_ProtectsALeaderOnlyWithCheckQuorum lets n3 adopt a term and reject its candidate.
func TestRejectedVote_ProtectsALeaderOnlyWithCheckQuorum(t *testing.T) {
	events := []event{hearsLeader, {at(record.BecameFollower, 3, 6, 0)}, refusal(raft.RequestVote, 6, 6)}
	for _, sticky := range []raft.ServerSet{raft.SetOf(1, 2), raft.SetOf(3)} {
		text := render(t, timeline.Options{Servers: 3, Width: 300, StickyInVotes: sticky}, stream(events))
		if strings.Contains(text, "has just heard") != sticky.Has(3) {
			t.Errorf("with CheckQuorum on %v, want the reason only if n3 has that option:\n%s", sticky, text)
		}
	}
}

// TestRepeatedElection_ComesBeforeItsEffects delivers a request that was lost at first.
func TestRepeatedElection_ComesBeforeItsEffects(t *testing.T) {
	ask := func(term raft.Term) raft.Message {
		return raft.Message{Type: raft.RequestVote, From: 1, To: 2, Term: term}
	}
	grant := raft.Message{Type: raft.RequestVoteResponse, From: 2, To: 1, Term: 2, VoteGranted: true}
	_, lines := renderLines(t, timeline.Options{Servers: 3}, stream([]event{
		{at(record.BecameCandidate, 1, 1, 0)}, lost(ask(1), "lost"),
		{at(record.BecameCandidate, 1, 2, 0)}, lost(ask(2), "lost"),
		{arrives(ask(2)), at(record.BecameFollower, 2, 2, 0), sent(record.Sent, grant)},
	}))
	if got, want := outline(lines), "0:n1 1:n1 2:n1 4:n2 4:*"; got != want {
		t.Errorf("got lines %q, want %q: %+v", got, want, lines)
	}
}

// TestPaxos_SkippedSlotIsNotAccepted lets n2 accept slot 3 without slot 2.
func TestPaxos_SkippedSlotIsNotAccepted(t *testing.T) {
	_, lines := renderLines(t, timeline.Options{Servers: 3, Protocol: "multipaxos"}, stream([]event{
		{at(record.Accepted, 2, 1, 1), at(record.Accepted, 2, 1, 3)}, {at(record.Persisted, 2, 1, 3)},
	}))
	if len(lines) != 1 || !strings.HasPrefix(lines[0].What, "has slot 3 ") {
		t.Errorf("got %+v, want a line that names only slot 3", lines)
	}
}

// TestSummaries_AreNotDatedBeforeTheirContents delays a summary until after another update.
func TestSummaries_AreNotDatedBeforeTheirContents(t *testing.T) {
	for name, events := range map[string][]event{
		"a gap is filled": {
			{at(record.Accepted, 2, 1, 2)}, {at(record.Persisted, 2, 1, 2)}, {at(record.Accepted, 2, 1, 1)},
		},
		"the leader applies last": {
			{at(record.BecameLeader, 1, 1, 0), at(record.Committed, 1, 1, 1)},
			{at(record.Applied, 2, 1, 1), at(record.Applied, 3, 1, 1)}, {at(record.Applied, 1, 1, 1)},
		},
	} {
		_, lines := renderLines(t, timeline.Options{Servers: 3}, stream(events))
		if last := lines[len(lines)-1]; last.At != vtime.Time(2*ms) {
			t.Errorf("%s: got %+v, want a line at 2ms", name, last)
		}
	}
}

func TestSnapshots_EachGetsALine(t *testing.T) {
	_, lines := renderLines(t, timeline.Options{Servers: 3},
		stream([]event{{sent(record.Sent, sendsTo(1, 5)), sent(record.Sent, sendsTo(3, 8))}}))
	if len(lines) != 2 || !strings.Contains(lines[0].What, "n1 a snapshot through entry 5") {
		t.Errorf("got %+v, want a line for entry 5 to n1, and one for entry 8 to n3", lines)
	}
}

// TestPaxos_HugeSlotsEnd checks that the printer does not visit every slot of a huge range.
func TestPaxos_HugeSlotsEnd(t *testing.T) {
	_, lines := renderLines(t, timeline.Options{Servers: 3, Protocol: "multipaxos"}, stream([]event{
		{at(record.Accepted, 2, 1, 1)}, {at(record.Persisted, 2, 1, maxIndex)},
		{at(record.Accepted, 3, 1, 1), append1(3, maxIndex, 1)}, {at(record.Persisted, 3, 1, maxIndex)},
		{at(record.Accepted, 1, 1, 1), at(record.Committed, 1, 1, maxIndex-1)},
		{at(record.BecameLeader, 1, 1, 0)}, {at(record.Committed, 1, 1, maxIndex)},
	}))
	if last := lines[len(lines)-1]; last.Who != "n1" || last.At != vtime.Time(6*ms) {
		t.Errorf("got %+v, want the last commit of n1", last)
	}
}
