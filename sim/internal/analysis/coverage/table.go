package coverage

import (
	"fmt"
	"strings"

	"raftkv/raft"
	"raftkv/sim/record"
)

// entry describes a mark.
type entry struct {
	name  string
	at    record.Kind // with what record it occurs, and so to whom
	about string      // what it is, in a few words
}

// table has every mark.
var table = func() [markCount]entry {
	t := combinations
	for kind := record.Kind(1); kind < record.KindCount; kind++ {
		t[kind] = entry{kind.String(), kind, kind.About()}
	}
	for _, verb := range record.Verbs() {
		t[OfFault(verb)] = entry{"fault_" + verb.String(), record.FaultBegan,
			"a fault begins: " + verb.String()}
	}
	for _, verb := range strikes {
		for role := raft.Follower; Mark(role) <= roles; role++ {
			name := strings.ReplaceAll(role.String(), "-", "_")
			t[OfFaultOn(verb, role)] = entry{fmt.Sprintf("%v_%s", verb, name), struckAt(verb),
				fmt.Sprintf("%v strikes a %v%s", verb, role, alone(verb))}
		}
	}
	return t
}()

// alone says that a fault of the verb is told of a role only where it strikes one server.
func alone(verb record.Verb) string {
	if struckAt(verb) == record.FaultBegan {
		return ", and nobody else"
	}
	return ""
}

// subject is whom a kind of record can concern.
type subject uint8

const (
	nobody  subject = iota + 1
	servers         // a server
	clients         // a client, and a server
)

// subject returns whom the mark can concern.
func (m Mark) subject() subject {
	switch m.At() {
	case record.FaultEnded, record.Finished, record.Healed, record.GroupsLed:
		return nobody
	case record.Invoked, record.Retried, record.Proposed, record.TakenToRead, record.Refused,
		record.Answered, record.Missed, record.Returned:
		return clients
	}
	return servers
}

// struckAt is the record with which a fault strikes a server.
func struckAt(verb record.Verb) record.Kind {
	switch verb {
	case record.Crash:
		return record.Crashed
	case record.Pause:
		return record.Paused
	}
	return record.FaultBegan
}

// combinations are the marks that take more than one record, or part of one.
var combinations = [markCount]entry{
	LeaderElected: {"leader_elected", record.BecameLeader, "a candidate wins an election"},
	LeaderChanged: {"leader_changed", record.BecameLeader,
		"another server is elected than the last time"},
	LeaderReelected: {"leader_reelected", record.BecameLeader,
		"a server is elected that has led before"},
	ElectedLate: {"elected_late", record.BecameLeader,
		"a leader is elected when a higher term has had one"},
	StoodAgain: {"stood_again", record.BecameCandidate,
		"a candidate stands again, having neither won nor lost"},
	SplitVote: {"split_vote", record.BecameCandidate,
		"it does, others stood in its term, and nobody won it (§5.2)"},
	CandidateYielded: {"candidate_yielded", record.BecameFollower,
		"a candidate gives up and follows"},
	VoteRefused: {"vote_refused", record.Sent, "a server refuses its vote"},
	VoteRefusedOlderLog: {"vote_refused_older_log", record.Sent,
		"it does, to a candidate whose log is behind its own (§5.4.1)"},
	VoteRefusedLoyal: {"vote_refused_loyal", record.Sent,
		"it does, and keeps its term, as it hears of a leader (§4.2.3)"},
	PreVoteRefused: {"pre_vote_refused", record.Sent, "a server would refuse its vote (§9.6)"},
	PreVoteRefusedLoyal: {"pre_vote_refused_loyal", record.Sent,
		"it would, as it hears of a leader"},
	PreVoteWon: {"pre_vote_won", record.BecameCandidate,
		"a majority would vote for a server, and so it stands"},
	PreVoteLost: {"pre_vote_lost", record.BecameFollower,
		"a server that asks if it could win gives up and follows"},
	AskedAgain: {"asked_again", record.TimerFired,
		"a server asks again if it could win, with no majority yet"},
	LeaderDeposed: {"leader_deposed", record.BecameFollower,
		"a leader hears of a higher term and follows"},
	QuorumLost: {"quorum_lost", record.BecameFollower,
		"a leader follows, as no majority answers it (§6.2)"},
	DeposedUncommitted: {"deposed_uncommitted", record.BecameFollower,
		"a leader follows, with entries that it never learned were committed"},
	TwoLeaders: {"two_leaders", record.BecameLeader,
		"a leader is elected while one of another term goes on"},
	LeaderCutOff: {"leader_cut_off", record.Lost,
		"what a leader sends in one event reaches no majority"},

	LogTruncated: {"log_truncated", record.Truncated,
		"a server drops entries from the end of its log (§5.3)"},
	TruncatedSeveral: {"truncated_several", record.Truncated,
		"a server drops several entries at once"},
	TruncatedOldLeader: {"truncated_old_leader", record.Truncated,
		"a server that led in this life drops entries"},
	AppendRefused: {"append_refused", record.Sent,
		"a follower lacks the entry before those that its leader sends (§5.3)"},
	CaughtUp: {"caught_up", record.Appended,
		"a server that was down, or lacked 10 committed entries, has them all"},
	CommittedOlderTerm: {"committed_older_term", record.Committed,
		"a leader commits entries of earlier terms, by one of its own (§5.4.2)"},
	CommittedSeveral: {"committed_several", record.Committed,
		"a leader commits several entries at once"},

	CrashUnsynced: {"crash_unsynced", record.Crashed, "a crash comes between a write and its sync"},
	CrashUnsent: {"crash_unsent", record.Crashed,
		"a crash comes between a sync and a message that waited for it"},
	MajorityDown: {"majority_down", record.Crashed, "a crash leaves less than a majority up"},
	AllDown:      {"all_down", record.Crashed, "a crash leaves no server up"},
	CoreHealed: {"core_healed", record.Healed,
		"a majority heals, and the rest stays as broken as it is"},
	RestartedWithLog: {"restarted_with_log", record.Restarted,
		"a server restarts with entries in its log"},
	RestartedWithVote: {"restarted_with_vote", record.Restarted,
		"a server restarts having voted in its term"},
	RestartedUnsent: {"restarted_unsent", record.Restarted,
		"a restart finds durable what a message waited for that never left"},
	RestartedUnsynced: {"restarted_unsynced", record.Restarted,
		"a crash has spared an entry that no sync had made durable"},
	OverdueTimer: {"overdue_timer", record.TimerFired, "a timer fires late, as a pause is over"},

	MessageLost:    {"message_lost", record.Lost, "a message between servers is lost"},
	LostToDown:     {"lost_to_down", record.Lost, "a message arrives at a server that is down"},
	DeliveredTwice: {"delivered_twice", record.Delivered, "a message arrives that arrived before"},
	Overtaken: {"overtaken", record.Delivered,
		"a message arrives after one sent later on its link"},
	MessageFast: {"message_fast", record.Delivered, "a message arrives within 1 ms of being sent"},
	MessageSlow: {"message_slow", record.Delivered,
		"a message arrives more than 10 ms after it was sent"},
	MessageLate: {"message_late", record.Delivered,
		"a message arrives more than 100 ms after it was sent"},
	StaleMessage: {"stale_message", record.Delivered,
		"a message arrives of a lower term than the server's"},
	FromEarlierLife: {"from_earlier_life", record.Delivered,
		"a message arrives whose sender crashed since"},
	ToLaterLife: {"to_later_life", record.Delivered,
		"a message arrives at a server that crashed since it was sent"},

	RequestOK:        {"request_ok", record.Returned, "a client hears that a request is done"},
	RequestKeyExists: {"request_key_exists", record.Returned, "a client hears that a key exists"},
	RequestKeyMissing: {"request_key_missing", record.Returned,
		"a client hears that a key does not exist"},
	RequestRefused: {"request_refused", record.Returned,
		"a client hears that a request was refused"},
	RequestUnknown: {"request_unknown", record.Returned,
		"a client gives up a request, which may be done yet"},
	RefusedByDeposed: {"refused_by_deposed", record.Refused,
		"a server that led in this life refuses a request"},
	RefusedTransferring: {"refused_transferring", record.Refused,
		"a leader refuses a request, as it hands over (§3.10)"},
	RefusedTooMany: {"refused_too_many", record.Refused,
		"a leader refuses a request, as too many wait to be committed"},
	ProposedToOldLeader: {"proposed_to_old_leader", record.Proposed,
		"a leader takes a request when a higher term has had a leader"},
	RetryRepeated: {"retry_repeated", record.Applied,
		"a server applies what its session has had before: nothing is done"},
	RetrySuperseded: {"retry_superseded", record.Applied,
		"a server refuses a request that its session has gone on from"},
	SessionGone: {"session_gone", record.Applied,
		"a server refuses a request whose session has ended"},

	ReadAnswered: {"read_answered", record.Answered,
		"a leader answers a request that needed no entry (§6.4)"},
	ReadAfterRound: {"read_after_round", record.Answered,
		"it does, when a majority has answered its round"},
	ReadUnderLease: {"read_under_lease", record.Answered,
		"it does, at once, by its lease (§6.4.1)"},
	ReadDropped: {"read_dropped", record.Refused,
		"a server that leads no more refuses such a request, which it had taken"},

	HandedOver: {"handed_over", record.Sent, "a leader tells another server to stand (§3.10)"},
	TransferDone: {"transfer_done", record.BecameLeader,
		"a server is elected that was told to stand"},
	TransferAborted: {"transfer_aborted", record.TimerFired,
		"a leader goes on, as its successor is not elected in time"},
	TransferRefused: {"transfer_refused", record.TransferAsked, "a server refuses to hand over"},

	SnapshotSent: {"snapshot_sent", record.Sent,
		"a leader sends a snapshot or part of it, as its log begins later (§7)"},
	SnapshotUnneeded: {"snapshot_unneeded", record.Delivered,
		"one arrives at a server that knows all of it to be committed"},
	SnapshotKeptLog: {"snapshot_kept_log", record.SnapshotInstalled,
		"a leader's snapshot leaves the entries that follow on it"},
	SnapshotDroppedLog: {"snapshot_dropped_log", record.SnapshotInstalled,
		"it replaces a log that went on, but from another entry"},
	CrashInSnapshot: {"crash_in_snapshot", record.Crashed,
		"a crash comes between a snapshot and its sync"},

	ChangeBegun: {"change_begun", record.Appended, "a leader appends a joint configuration (§4.3)"},
	ChangeDone: {"change_done", record.Appended,
		"and then the one to which it leads, or other voters in one step"},
	ChangeRefused: {"change_refused", record.ChangeAsked,
		"a server refuses to change the configuration"},
	ChangeRolledBack: {"change_rolled_back", record.Truncated,
		"a server goes back to the configuration before its last (§4.1)"},
	ElectedJointly: {"elected_jointly", record.BecameLeader,
		"a leader is elected under a joint configuration"},
	VotedUnlisted: {"voted_unlisted", record.Sent,
		"a server votes that has no vote, or for one, as far as it knows (§4.1)"},
	LeaderLeft: {"leader_left", record.BecameFollower,
		"a leader steps down that has no vote in the new configuration (§4.2.2)"},
}

// essential are the few combinations without which a run has hardly tested Raft.
var essential = []Mark{
	LeaderChanged, SplitVote, PreVoteRefused, LeaderDeposed, QuorumLost, TwoLeaders, LogTruncated,
	CommittedOlderTerm, CrashUnsynced, RestartedWithVote, MessageLost, DeliveredTwice, Overtaken,
	RequestUnknown, ReadAnswered,
}

// struck are the verbs that can strike a server.
type struck [12]record.Verb

var strikes = struck{
	record.Crash, record.Pause, record.Isolate, record.SlowLink, record.Clog, record.Loss,
	record.Duplicate, record.SlowDisk, record.StallDisk, record.SlowCPU, record.ClockDrift,
	record.ClockJump,
}

// String returns the name by which scenarios and results know the mark. It does not change.
func (m Mark) String() string {
	if m > 0 && m < markCount {
		return table[m].name
	}
	return fmt.Sprintf("Mark(%d)", uint8(m))
}

// About returns what the mark is, in a few words; "" if there is no such mark.
func (m Mark) About() string {
	if m < markCount {
		return table[m].about
	}
	return ""
}

// At returns the kind of record with which the mark occurs, 0 if there is no such mark.
func (m Mark) At() record.Kind {
	if m < markCount {
		return table[m].at
	}
	return 0
}
