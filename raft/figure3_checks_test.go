package raft_test

import (
	"strings"
	"testing"

	"raftkv/raft"
)

// These tests cover the checks of Figure 3. For each property there is a pair of servers that
// violates it, and a similar pair that does not. (TestPropertiesFindBugs shows that the checks also
// find bugs in random schedules.)

func TestFigure3_ElectionSafety(t *testing.T) {
	second := &testServer{}
	second.start(2, raft.Membership{Voters: raft.Servers(2)}, raft.Options{})
	second.Restart(raft.Durable{HardState: term(2)}, &second.out)
	lead := subject{testServer: second, t: t}
	lead.timesOut(raft.ElectionTimer)
	lead.persists()
	lead.receives("n1->n2 RequestVoteResponse term=3 granted")
	failsAtLast(t, "Election Safety: n1 and n2 lead term 3", leaderIn(t, 3).testServer, second)
}

func TestFigure3_LeaderAppendOnly(t *testing.T) {
	failsAtLast(t, "Leader Append-Only: n1 rewrote its log in term 3",
		leaderIn(t, 3, 1, 1).testServer, leaderIn(t, 3, 1).testServer)
}

func TestFigure3_LogMatching(t *testing.T) {
	one := followerIn(t, 1)
	other := followerIn(t, 1)
	one.receives("n2->n1 AppendEntries term=1 prev=0:0 commit=0 entries=[1:1 x]")
	other.receives("n2->n1 AppendEntries term=1 prev=0:0 commit=0 entries=[1:1 y]")
	failsAtLast(t, "Log Matching: ", one.testServer, other.testServer)
	failsAtLast(t, "Log Matching: ", // the same entry, with a different predecessor
		followerIn(t, 3, 1, 3).testServer, followerIn(t, 3, 2, 3).testServer)
	passes(t, followerIn(t, 3, 1, 3).testServer, followerIn(t, 3, 1, 2).testServer)
}

func TestFigure3_StateMachineSafety(t *testing.T) {
	one := followerIn(t, 3, 1, 2)
	other := followerIn(t, 3, 1, 3)
	one.receives("n2->n1 AppendEntries term=3 prev=2:2 commit=2 entries=[]")
	other.receives("n2->n1 AppendEntries term=3 prev=2:3 commit=2 entries=[]")
	failsAtLast(t, "State Machine Safety: n1 applies 2:3, where there was 2:2",
		one.testServer, other.testServer)
	passes(t, one.testServer, followerIn(t, 3, 1, 3).testServer)
}

// Term 5 commits an entry. A leader of term 4 that is elected later need not have it, but a leader
// of term 6 must.
func TestFigure3_LeaderCompletenessComparesTerms(t *testing.T) {
	five := leaderThatCommits(t, 5)
	passes(t, five.testServer, leaderIn(t, 4, 1).testServer)
	failsAtLast(t, "Leader Completeness: n1 leads term 6 without 2:5 noop, committed in term 5",
		five.testServer, leaderIn(t, 6, 1).testServer)
	six := restarted(five)
	six.timesOut(raft.ElectionTimer)
	six.persists()
	six.receives("n2->n1 RequestVoteResponse term=6 granted")
	passes(t, five.testServer, six.testServer)
}

// A commit can show that an earlier election was wrong: the leader of term 4 commits an entry late,
// and the leader of term 5 does not have it.
func TestFigure3_LeaderCompletenessCoversPastElections(t *testing.T) {
	failsAtLast(t, "Leader Completeness: n1 leads term 5 without 2:4 noop, committed in term 4",
		leaderIn(t, 5, 1).testServer, leaderThatCommits(t, 4).testServer)
}

// leaderThatCommits returns the leader of a term after it has committed the entry at index 2, the
// first of its term.
func leaderThatCommits(t *testing.T, term raft.Term) *subject {
	t.Helper()
	s := leaderIn(t, term, 1)
	s.persists()
	ack := raft.Message{
		Type: raft.AppendEntriesResponse, From: 2, To: 1, Term: term,
		PrevLogIndex: 1, Success: true, MatchIndex: 2, MatchTerm: term,
	}
	s.happens(raft.Input{Type: raft.Receive, Message: &ack})
	s.appliesThrough(2)
	return s
}

// failsAtLast shows the servers to the checks in order, and requires that only the last one fails.
func failsAtLast(t *testing.T, want string, servers ...*testServer) {
	t.Helper()
	var judge figure3
	last := len(servers) - 1
	for _, s := range servers[:last] {
		if err := judge.observe(s); err != nil {
			t.Fatal(err)
		}
	}
	if err := judge.observe(servers[last]); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("failed with %v, want %q", err, want)
	}
}

func passes(t *testing.T, servers ...*testServer) {
	t.Helper()
	var judge figure3
	for _, s := range servers {
		if err := judge.observe(s); err != nil {
			t.Error(err)
		}
	}
}
