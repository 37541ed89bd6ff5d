package coverage

import "raftkv/sim/record"

// visibleInBlackBox holds the marks that the records of any black box can show.
var visibleInBlackBox = setOf(
	[]record.Kind{
		record.Started, record.Crashed, record.Restarted, record.Paused, record.Resumed,
		record.Applied, record.Written, record.Persisted, record.Sent, record.Lost,
		record.Delivered, record.Retransmitted, record.Invoked, record.Retried, record.Submitted,
		record.Refused, record.Answered, record.Missed, record.Returned, record.Panicked,
		record.FaultBegan, record.FaultEnded, record.Healed, record.Blocked, record.Finished,
		record.SnapshotTaken, record.SnapshotInstalled, record.SnapshotRecovered, record.Printed,
		record.Stalled, record.GroupsLed,
	},
	[]Mark{
		CrashUnsynced, MajorityDown, AllDown, CoreHealed, MessageLost, LostToDown, DeliveredTwice,
		Overtaken, MessageFast, MessageSlow, MessageLate, FromEarlierLife, ToLaterLife, RequestOK,
		RequestKeyExists, RequestKeyMissing, RequestRefused, RequestUnknown, RetryRepeated,
		RetrySuperseded, SessionGone, RequestValueDiffers, RequestValueTooLong,
	},
	firstFaultMark, firstRoleMark,
)

// visibleWithRoles holds the additional marks that a black box shows if it reports its role.
// QuorumLost is not among them, because a black box gives no reason for stepping down.
var visibleWithRoles = setOf(
	[]record.Kind{
		record.BecameFollower, record.BecamePreCandidate, record.BecameCandidate,
		record.BecameLeader,
	},
	[]Mark{
		LeaderElected, LeaderChanged, LeaderReelected, ElectedLate, StoodAgain, SplitVote,
		CandidateYielded, PreVoteWon, PreVoteLost, LeaderDeposed, TwoLeaders, LeaderCutOff,
		RefusedByDeposed,
	},
	firstRoleMark, markCount,
)

// visibleWithStore holds the marks of visibleInBlackBox that concern the simulator's store.
var visibleWithStore = setOf(
	[]record.Kind{
		record.Applied, record.Refused, record.SnapshotTaken, record.SnapshotInstalled,
		record.SnapshotRecovered,
	},
	[]Mark{RequestKeyExists, RequestValueTooLong, RetryRepeated, RetrySuperseded, SessionGone},
	0, 0,
)

// setOf returns the set of the given kinds and marks, and of the marks in the range [from, to).
func setOf(kinds []record.Kind, marks []Mark, from, to Mark) (s Set) {
	for _, kind := range kinds {
		s = s.With(OfKind(kind))
	}
	for _, m := range marks {
		s = s.With(m)
	}
	for m := from; m < to; m++ {
		s = s.With(m)
	}
	return s
}

// NeedsLog reports whether detecting m requires logs, votes, timers, or the fields of messages. No
// black box reaches such a mark.
func (m Mark) NeedsLog() bool { return !visibleInBlackBox.Has(m) && !m.NeedsRoles() }

// NeedsStore reports whether only a black box that uses the simulator's store can reach m. A whole
// server cannot.
func NeedsStore(m Mark) bool { return visibleWithStore.Has(m) }

// NeedsRoles reports whether a black box can reach m, but only if it reports its role.
func (m Mark) NeedsRoles() bool { return visibleWithRoles.Has(m) }

// shows reports whether the records so far are sufficient to detect m in a run of black boxes.
func (w *Watch) shows(m Mark) bool {
	return visibleInBlackBox.Has(m) || (w.hasRoles && visibleWithRoles.Has(m))
}
