package coverage

import (
	"fmt"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// A markInfo describes a mark.
type markInfo struct {
	name  string
	at    record.Kind // kind of record that produces the mark
	about string      // short description
}

// table describes every mark.
var table = func() [markCount]markInfo {
	t := combinations
	for kind := record.Kind(1); kind < record.KindCount; kind++ {
		t[kind] = markInfo{kind.String(), kind, kind.About()}
	}
	for _, verb := range record.Verbs() {
		t[OfFault(verb)] = markInfo{"fault_" + verb.String(), record.FaultBegan,
			"a fault is injected: " + verb.String()}
	}
	for _, verb := range serverVerbs {
		for role := raft.Follower; Mark(role) <= roleCount; role++ {
			name := strings.ReplaceAll(role.String(), "-", "_")
			t[OfFaultOn(verb, role)] = markInfo{fmt.Sprintf("%v_%s", verb, name),
				injectionKind(verb),
				fmt.Sprintf("%v is injected on a %v%s", verb, role, onlySuffix(verb))}
		}
	}
	return t
}()

// onlySuffix returns " only" if a fault with this verb produces per-role marks only when it affects
// a single server. Otherwise it returns "".
func onlySuffix(verb record.Verb) string {
	if injectionKind(verb) == record.FaultBegan {
		return " only"
	}
	return ""
}

// A subject specifies whether a [Condition] on a mark may name a server or a client.
type subject uint8

const (
	noSubject     subject = iota + 1
	serverSubject         // a server
	clientSubject         // a client or a server
)

// subject returns whether a [Condition] on m may name a server or a client.
func (m Mark) subject() subject {
	switch m.At() {
	case record.FaultEnded, record.Finished, record.Healed, record.GroupsLed:
		return noSubject
	case record.Invoked, record.Retried, record.Proposed, record.TakenToRead, record.Refused,
		record.Answered, record.Missed, record.Returned:
		return clientSubject
	}
	return serverSubject
}

// injectionKind returns the kind of record that shows a fault taking effect on a server.
func injectionKind(verb record.Verb) record.Kind {
	switch verb {
	case record.Crash:
		return record.Crashed
	case record.Pause:
		return record.Paused
	}
	return record.FaultBegan
}

// combinations describes the marks that depend on a record's fields or on several records.
var combinations = [markCount]markInfo{
	LeaderElected: {"leader_elected", record.BecameLeader, "a candidate wins an election"},
	LeaderChanged: {"leader_changed", record.BecameLeader,
		"a server other than the previous leader is elected"},
	LeaderReelected: {"leader_reelected", record.BecameLeader,
		"a former leader is elected again"},
	ElectedLate: {"elected_late", record.BecameLeader,
		"a leader is elected although a higher term has already had a leader"},
	StoodAgain: {"stood_again", record.BecameCandidate,
		"a candidate times out and starts another election"},
	SplitVote: {"split_vote", record.BecameCandidate,
		"a candidate times out after a split vote (§5.2)"},
	CandidateYielded: {"candidate_yielded", record.BecameFollower,
		"a candidate becomes a follower"},
	VoteRefused: {"vote_refused", record.Sent, "a server rejects a vote request"},
	VoteRefusedOlderLog: {"vote_refused_older_log", record.Sent,
		"a vote is rejected because the candidate's log is behind (§5.4.1)"},
	VoteRefusedLoyal: {"vote_refused_loyal", record.Sent,
		"a vote is rejected because of leader stickiness (§4.2.3)"},
	PreVoteRefused: {"pre_vote_refused", record.Sent, "a server rejects a pre-vote (§9.6)"},
	PreVoteRefusedLoyal: {"pre_vote_refused_loyal", record.Sent,
		"a pre-vote is rejected because of leader stickiness"},
	PreVoteWon: {"pre_vote_won", record.BecameCandidate,
		"a server wins a pre-vote and starts an election"},
	PreVoteLost: {"pre_vote_lost", record.BecameFollower,
		"a pre-candidate becomes a follower"},
	AskedAgain: {"asked_again", record.TimerFired,
		"a pre-candidate times out and retries its pre-vote"},
	LeaderDeposed: {"leader_deposed", record.BecameFollower,
		"a leader sees a higher term and steps down"},
	QuorumLost: {"quorum_lost", record.BecameFollower,
		"a leader loses contact with a majority and steps down (§6.2)"},
	DeposedUncommitted: {"deposed_uncommitted", record.BecameFollower,
		"a leader steps down with entries not known to be committed"},
	TwoLeaders: {"two_leaders", record.BecameLeader,
		"a leader is elected while the leader of another term is active"},
	LeaderCutOff: {"leader_cut_off", record.Lost,
		"a leader's broadcast fails to reach a majority"},

	LogTruncated: {"log_truncated", record.Truncated,
		"a server truncates its log (§5.3)"},
	TruncatedSeveral: {"truncated_several", record.Truncated,
		"a server truncates several entries at once"},
	TruncatedOldLeader: {"truncated_old_leader", record.Truncated,
		"a former leader that has not restarted truncates its log"},
	AppendRefused: {"append_refused", record.Sent,
		"a follower rejects AppendEntries because of a log mismatch (§5.3)"},
	CaughtUp: {"caught_up", record.Appended,
		"a server catches up after being down or 10 committed entries behind"},
	CommittedOlderTerm: {"committed_older_term", record.Committed,
		"a leader commits earlier terms' entries along with its own (§5.4.2)"},
	CommittedSeveral: {"committed_several", record.Committed,
		"a leader commits several entries at once"},

	CrashUnsynced: {"crash_unsynced", record.Crashed,
		"a server crashes between a write and its sync"},
	CrashUnsent: {"crash_unsent", record.Crashed,
		"a server crashes after a sync, before sending a dependent message"},
	MajorityDown: {"majority_down", record.Crashed, "a crash leaves less than a majority running"},
	AllDown:      {"all_down", record.Crashed, "a crash leaves no server running"},
	CoreHealed: {"core_healed", record.Healed,
		"a majority heals while the other servers stay faulty"},
	RestartedWithLog: {"restarted_with_log", record.Restarted,
		"a server restarts with entries in its log"},
	RestartedWithVote: {"restarted_with_vote", record.Restarted,
		"a server restarts after voting in its current term"},
	RestartedUnsent: {"restarted_unsent", record.Restarted,
		"a server restarts with state that it persisted but never announced"},
	RestartedUnsynced: {"restarted_unsynced", record.Restarted,
		"an unsynced entry survives a crash"},
	OverdueTimer: {"overdue_timer", record.TimerFired, "a timer fires late, after a pause"},

	MessageLost:    {"message_lost", record.Lost, "a message between servers is lost"},
	LostToDown:     {"lost_to_down", record.Lost, "a message arrives at a server that is down"},
	DeliveredTwice: {"delivered_twice", record.Delivered, "a duplicate message arrives"},
	Overtaken: {"overtaken", record.Delivered,
		"a message arrives out of order on its link"},
	MessageFast: {"message_fast", record.Delivered, "a message arrives within 1ms of being sent"},
	MessageSlow: {"message_slow", record.Delivered,
		"a message arrives more than 10ms after it was sent"},
	MessageLate: {"message_late", record.Delivered,
		"a message arrives more than 100ms after it was sent"},
	StaleMessage: {"stale_message", record.Delivered,
		"a server receives a message from an earlier term"},
	FromEarlierLife: {"from_earlier_life", record.Delivered,
		"a message arrives after its sender has crashed"},
	ToLaterLife: {"to_later_life", record.Delivered,
		"a message arrives after its receiver has crashed and restarted"},

	RequestOK:        {"request_ok", record.Returned, "a request returns ok"},
	RequestKeyExists: {"request_key_exists", record.Returned, "a request returns \"key exists\""},
	RequestKeyMissing: {"request_key_missing", record.Returned,
		"a request returns \"key missing\""},
	RequestValueDiffers: {"request_value_differs", record.Returned,
		"a compare-and-set returns \"value differs\""},
	RequestValueTooLong: {"request_value_too_long", record.Returned,
		"an append returns \"value too long\""},
	RequestRefused: {"request_refused", record.Returned,
		"a client learns that its request was rejected"},
	RequestUnknown: {"request_unknown", record.Returned,
		"a client gives up on a request, which may still take effect"},
	RefusedByDeposed: {"refused_by_deposed", record.Refused,
		"a former leader that has not restarted rejects a request"},
	RefusedTransferring: {"refused_transferring", record.Refused,
		"a leader rejects a request during a leadership transfer (§3.10)"},
	RefusedTooMany: {"refused_too_many", record.Refused,
		"a leader with too many uncommitted entries rejects a request"},
	ProposedToOldLeader: {"proposed_to_old_leader", record.Proposed,
		"a stale leader accepts a request"},
	RetryRepeated: {"retry_repeated", record.Applied,
		"a session skips a duplicate request"},
	RetrySuperseded: {"retry_superseded", record.Applied,
		"a session rejects a request superseded by a later request"},
	SessionGone: {"session_gone", record.Applied,
		"a server rejects a request whose session has expired"},

	ReadAnswered: {"read_answered", record.Answered,
		"a leader serves a ReadIndex or lease read (§6.4)"},
	ReadAfterRound: {"read_after_round", record.Answered,
		"a leader confirms its leadership and serves a ReadIndex read"},
	ReadUnderLease: {"read_under_lease", record.Answered,
		"a leader serves a lease read (§6.4.1)"},
	ReadDropped: {"read_dropped", record.Refused,
		"a server that has stepped down rejects a pending read"},

	HandedOver: {"handed_over", record.Sent,
		"a leader sends TimeoutNow to transfer leadership (§3.10)"},
	TransferDone: {"transfer_done", record.BecameLeader,
		"the target of a leadership transfer is elected"},
	TransferAborted: {"transfer_aborted", record.TimerFired,
		"a leadership transfer times out"},
	TransferRefused: {"transfer_refused", record.TransferAsked,
		"a server rejects a leadership transfer"},

	SnapshotSent: {"snapshot_sent", record.Sent,
		"a leader sends a snapshot or a chunk of one (§7)"},
	SnapshotUnneeded: {"snapshot_unneeded", record.Delivered,
		"a server receives a snapshot that it does not need"},
	SnapshotKeptLog: {"snapshot_kept_log", record.SnapshotInstalled,
		"a server installs a snapshot and keeps the entries after it"},
	SnapshotDroppedLog: {"snapshot_dropped_log", record.SnapshotInstalled,
		"a server installs a snapshot and discards its conflicting log"},
	CrashInSnapshot: {"crash_in_snapshot", record.Crashed,
		"a server crashes between writing a snapshot and syncing it"},

	ChangeBegun: {"change_begun", record.Appended, "a leader appends a joint configuration (§4.3)"},
	ChangeDone: {"change_done", record.Appended,
		"a leader appends the final configuration when changing voters"},
	ChangeRefused: {"change_refused", record.ChangeAsked,
		"a server rejects a membership change"},
	ChangeRolledBack: {"change_rolled_back", record.Truncated,
		"a truncation reverts a server to its previous configuration (§4.1)"},
	ElectedJointly: {"elected_jointly", record.BecameLeader,
		"a leader is elected under a joint configuration"},
	VotedUnlisted: {"voted_unlisted", record.Sent,
		"a server votes although it or the candidate is not a voter (§4.1)"},
	LeaderLeft: {"leader_left", record.BecameFollower,
		"a leader steps down because it is no longer a voter (§4.2.2)"},
}

// essential lists the combinations that a meaningful test of Raft should reach.
var essential = []Mark{
	LeaderChanged, SplitVote, PreVoteRefused, LeaderDeposed, QuorumLost, TwoLeaders, LogTruncated,
	CommittedOlderTerm, CrashUnsynced, RestartedWithVote, MessageLost, DeliveredTwice, Overtaken,
	RequestUnknown, ReadAnswered,
}

// serverVerbList is the type of serverVerbs, the verbs whose row in package faultverb has the marks
// ByRole, in the order of their marks. It is an array so that its length is a constant.
type serverVerbList [12]record.Verb

var serverVerbs = serverVerbList{
	record.Crash, record.Pause, record.Isolate, record.SlowLink, record.Clog, record.Loss,
	record.Duplicate, record.SlowDisk, record.StallDisk, record.SlowCPU, record.ClockDrift,
	record.ClockJump,
}

// String returns the name of m as used in scenarios and results. Names are stable.
func (m Mark) String() string {
	if m > 0 && m < markCount {
		return table[m].name
	}
	return fmt.Sprintf("Mark(%d)", uint8(m))
}

// About returns a short description of m, or "" if m is invalid.
func (m Mark) About() string {
	if m < markCount {
		return table[m].about
	}
	return ""
}

// At returns the kind of record that produces m, or 0 if m is invalid.
func (m Mark) At() record.Kind {
	if m < markCount {
		return table[m].at
	}
	return 0
}
