package raft_test

import (
	"fmt"
	"testing"

	"raftkv/raft"
)

const withLearner, promoted = "voters=n1,n2,n3 learners=n4", "voters=n1,n2,n3,n4"

// matches delivers a follower's acknowledgment of the entries through index, in term 1.
func (s *subject) matches(id raft.ServerID, index raft.Index) {
	s.t.Helper()
	s.receives(fmt.Sprintf("%v->n1 AppendEntriesResponse term=1 prev=%d accepted match=%d:1", id, index, index))
}

// commits makes the leader commit everything in its log, with n2.
func (s *subject) commits() {
	s.t.Helper()
	s.persists()
	s.acknowledged(2)
}

// Thesis §4.2.1: a round may last one election timeout, regardless of the number of heartbeats.
func TestCatchUp_ARoundMayTakeAnElectionTimeout(t *testing.T) {
	for _, test := range []struct {
		name   string
		events string // e is an election timeout, a is n4 acknowledging entry 2, u is n4 being unreachable
		want   raft.Refusal
	}{
		{"no response", "", raft.NotCaughtUp},
		{"in the round", "a", 0},
		{"in the previous round", "ae", 0},
		{"too late", "ea", raft.NotCaughtUp},
		{"fell behind again", "aee", raft.NotCaughtUp},
		{"crashed since", "aeu", raft.NotCaughtUp},
	} {
		for _, checkQuorum := range []bool{false, true} {
			t.Run(fmt.Sprint(test.name, " ", checkQuorum), func(t *testing.T) {
				s := settledLeader(t, raft.Options{CheckQuorum: checkQuorum})
				s.isAskedFor(withLearner)
				for _, event := range test.events + "." {
					for range 5 {
						s.proposes("x")
						s.commits()
						s.timesOut(raft.HeartbeatTimer)
					}
					switch event {
					case 'e':
						s.timesOut(raft.ElectionTimer)
					case 'a':
						s.matches(4, 2)
					case 'u':
						s.happens(raft.Input{Type: raft.Unreachable, Target: 4})
					}
				}
				s.isAskedFor(promoted)
				s.refuses(test.want)
			})
		}
	}
}

// Without CheckQuorum, a leader's election timer runs as long as there are learners. A new learner
// does not restart it, which would lengthen the rounds of the others.
func TestCatchUp_TheElectionTimerRunsWhileThereAreLearners(t *testing.T) {
	s := settledLeader(t, raft.Options{})
	s.isAskedFor(withLearner)
	s.arms("election")
	s.commits()
	s.isAskedFor(withLearner + ",n5")
	s.arms("")
	s.commits()
	s.timesOut(raft.ElectionTimer)
	s.arms("election")
	s.isAskedFor("voters=n1,n2,n3")
	s.timesOut(raft.ElectionTimer)
	s.arms("")

	s = settledLeader(t, raft.Options{CheckQuorum: true})
	s.isAskedFor(withLearner)
	s.arms("") // arming the timer would postpone the quorum check
}

func TestCatchUp_ANewLeaderBeginsANewRound(t *testing.T) {
	s := leaderWithLearners(t, raft.Options{})
	s.timesOut(raft.ElectionTimer)
	s.receives("n2->n1 RequestVote term=2 last=0:0")
	s.timesOut(raft.ElectionTimer)
	s.persists()
	s.receives("n2->n1 RequestVoteResponse term=3 granted")
	s.arms("election, heartbeat")
	s.commits()
	s.isAskedFor(promoted)
	s.refuses(raft.NotCaughtUp)
	s.acknowledged(4)
	s.isAskedFor(promoted)
	s.refuses(0)
}

func TestCatchUp_ALearnerThatLostEntriesStartsAgain(t *testing.T) {
	s := leaderWithLearners(t, raft.Options{})
	s.timesOut(raft.ElectionTimer)
	s.happens(raft.Input{Type: raft.Receive, Message: &raft.Message{
		Type: raft.AppendEntriesResponse, From: 4, To: 1, Term: 1, PrevLogIndex: 2, ConflictIndex: 1, Lacks: true,
	}})
	s.isAskedFor(promoted)
	s.refuses(raft.NotCaughtUp)
}

// The leader keeps the entries after the snapshot that it is sending, and then those that the
// follower has not acknowledged, until the follower has caught up.
func TestRetain_EntriesFollowTheSnapshot(t *testing.T) {
	s := slowFollower(t)
	s.commitsAndSaves(3, "newer")
	s.logStartsAt(2, 0)
	s.receives("n3->n1 InstallSnapshotResponse term=1 included=1:1 done match=1:1")
	s.sendsTo(3, "n1->n3 AppendEntries term=1 prev=1:1 commit=3 entries=[2:1 x, 3:1 x]")
	s.matches(3, 2)
	s.commitsAndSaves(4, "")
	s.logStartsAt(3, 2)

	s.proposes("x")
	s.acknowledged(3)
	s.commitsAndSaves(5, "")
	s.logStartsAt(6, 5)
	s.commitsAndSaves(6, "") // n3 is an ordinary follower again
	s.logStartsAt(7, 6)
}

func TestRetain_Ends(t *testing.T) {
	for name, event := range map[string]func(*subject){
		"unreachable":  func(s *subject) { s.happens(raft.Input{Type: raft.Unreachable, Target: 3}) },
		"removed":      func(s *subject) { s.isAskedFor("voters=n1,n2"); s.commits(); s.commits() },
		"stepped down": func(s *subject) { s.receives("n2->n1 RequestVote term=2 last=9:1") },
	} {
		t.Run(name, func(t *testing.T) {
			s := slowFollower(t)
			if name != "removed" { // a removal appends two entries itself
				s.proposes("x")
				s.proposes("x")
				s.commits()
			}
			event(s)
			s.saves(3, 1, "")
			s.logStartsAt(4, 3)
		})
	}
	t.Run("beyond RetainedMax", func(t *testing.T) {
		s := slowFollower(t)
		s.commitsAndSaves(3, "")
		s.logStartsAt(2, 0)
		s.commitsAndSaves(4, "")
		s.logStartsAt(5, 4)
	})
}

// Heartbeats to a follower that is down start a snapshot, but the leader retains entries for that
// snapshot only after the follower has responded.
func TestRetain_NothingWhileTheFollowerIsDown(t *testing.T) {
	s := slowFollower(t)
	s.happens(raft.Input{Type: raft.Unreachable, Target: 3})
	s.commitsAndSaves(3, "ab")
	s.logStartsAt(4, 3)

	s = settledLeader(t, raft.Options{})
	s.happens(raft.Input{Type: raft.Unreachable, Target: 3})
	for index := raft.Index(2); index < 6; index++ {
		s.commitsAndSaves(index, "ab")
		s.logStartsAt(index+1, index)
		s.timesOut(raft.HeartbeatTimer)
	}
	s.happens(raft.Input{Type: raft.Receive, Message: &raft.Message{
		Type: raft.InstallSnapshotResponse, From: 3, To: 1, Term: 1, Number: 100,
		LastIncluded: raft.LogState{Index: 2, Term: 1},
	}})
	s.commitsAndSaves(6, "ab")
	s.logStartsAt(6, 0)
}

// logStartsAt checks the first index of the log, and the CutThrough of the last step.
func (s *subject) logStartsAt(first, cut raft.Index) {
	s.t.Helper()
	if s.FirstIndex() != first || s.out.CutThrough != cut {
		s.t.Errorf("FirstIndex = %d, CutThrough = %d; want %d, %d", s.FirstIndex(), s.out.CutThrough, first, cut)
	}
}
