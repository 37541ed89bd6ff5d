// Package coverage counts the coverage points that a run reaches, such as elections, split votes,
// log truncations, and crashes between a write and its sync. A coverage point is called a [Mark]. A
// run that reaches few marks has tested little. A mark can also trigger a fault; see [Condition].
//
// Start reading at table.go, which names and describes every mark. [Watch] detects marks in the
// records of a run. condition.go parses the "when" key of a fault, and triggers.go evaluates it.
package coverage

import (
	"math/bits"
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/record"
)

// A Mark identifies a coverage point. The first marks are the record kinds and share their numbers
// and names. The rest, called combinations, depend on a record's fields or on earlier records. The
// zero Mark means none. Names are stable across versions; numbers are not.
type Mark uint8

// The combinations, in display order. See table.go for their descriptions.
const (
	LeaderElected Mark = Mark(record.KindCount) + iota
	LeaderChanged
	LeaderReelected
	ElectedLate
	StoodAgain
	SplitVote
	CandidateYielded
	VoteRefused
	VoteRefusedOlderLog
	VoteRefusedLoyal
	PreVoteRefused
	PreVoteRefusedLoyal
	PreVoteWon
	PreVoteLost
	AskedAgain
	LeaderDeposed
	QuorumLost
	DeposedUncommitted
	TwoLeaders
	LeaderCutOff

	LogTruncated
	TruncatedSeveral
	TruncatedOldLeader
	AppendRefused
	CaughtUp
	CommittedOlderTerm
	CommittedSeveral

	CrashUnsynced
	CrashUnsent
	MajorityDown
	AllDown
	CoreHealed
	RestartedWithLog
	RestartedWithVote
	RestartedUnsent
	RestartedUnsynced
	OverdueTimer

	MessageLost
	LostToDown
	DeliveredTwice
	Overtaken
	MessageFast
	MessageSlow
	MessageLate
	StaleMessage
	FromEarlierLife
	ToLaterLife

	RequestOK
	RequestKeyExists
	RequestKeyMissing
	RequestValueDiffers
	RequestValueTooLong
	RequestRefused
	RequestUnknown
	RefusedByDeposed
	RefusedTransferring
	RefusedTooMany
	ProposedToOldLeader
	RetryRepeated
	RetrySuperseded
	SessionGone

	ReadAnswered
	ReadAfterRound
	ReadUnderLease
	ReadDropped

	HandedOver
	TransferDone
	TransferAborted
	TransferRefused

	SnapshotSent
	SnapshotUnneeded
	SnapshotKeptLog
	SnapshotDroppedLog
	CrashInSnapshot

	ChangeBegun
	ChangeDone
	ChangeRefused
	ChangeRolledBack
	ElectedJointly
	VotedUnlisted
	LeaderLeft

	// The fault marks come last: one for each fault verb, then one for each pair of a role and a
	// verb in serverVerbs.
	firstFaultMark
	firstRoleMark = firstFaultMark + Mark(record.VerbCount) - 1
	markCount     = firstRoleMark + roleCount*Mark(len(serverVerbList{}))
)

// roleCount is the number of Raft roles.
const roleCount = Mark(raft.PreCandidate)

// OfKind returns the mark for a record kind, or 0 if the kind is invalid.
func OfKind(kind record.Kind) Mark {
	if kind >= record.KindCount {
		return 0
	}
	return Mark(kind)
}

// IsKind reports whether m is a record kind rather than a combination.
func (m Mark) IsKind() bool { return m > 0 && m < Mark(record.KindCount) }

// OfFault returns the mark for the injection of a fault with the given verb, or 0 if the verb is
// invalid.
func OfFault(verb record.Verb) Mark {
	if verb == 0 || verb >= record.VerbCount {
		return 0
	}
	return firstFaultMark + Mark(verb) - 1
}

// OfFaultOn returns the mark for a fault injected on a server in the given role, or 0 if the verb
// does not target servers. Except for crashes and pauses, only a fault that affects a single server
// produces such a mark.
func OfFaultOn(verb record.Verb, role raft.Role) Mark {
	for i, v := range serverVerbs {
		if v == verb && role >= raft.Follower && Mark(role) <= roleCount {
			return firstRoleMark + roleCount*Mark(i) + Mark(role-1)
		}
	}
	return 0
}

// All returns a new slice of all marks in order: record kinds first, then combinations.
func All() []Mark {
	marks := make([]Mark, 0, markCount-1)
	for m := Mark(1); m < markCount; m++ {
		marks = append(marks, m)
	}
	return marks
}

// Combinations returns the marks that are not record kinds; see [Mark]. A run's coverage is
// measured against them.
func Combinations() []Mark { return All()[record.KindCount-1:] }

// Kinds returns the marks that are record kinds.
func Kinds() []Mark { return All()[:record.KindCount-1] }

// Essential returns the few marks that any meaningful test of Raft should reach. They are a subset
// of [Combinations].
func Essential() []Mark { return slices.Clone(essential) }

// Named returns the mark with the given name and reports whether it exists.
func Named(name string) (Mark, bool) {
	for m := Mark(1); m < markCount; m++ {
		if table[m].name == name {
			return m, true
		}
	}
	return 0, false
}

// Names returns the names of the given marks.
func Names(marks []Mark) []string {
	names := make([]string, len(marks))
	for i, m := range marks {
		names[i] = m.String()
	}
	return names
}

// A Set is a bit set of marks. The zero value is the empty set.
type Set [4]uint64

// With returns s with m added.
func (s Set) With(m Mark) Set {
	s[m/64] |= 1 << (m % 64)
	return s
}

// Without returns s with m removed.
func (s Set) Without(m Mark) Set {
	s[m/64] &^= 1 << (m % 64)
	return s
}

// Has reports whether m is in the set.
func (s *Set) Has(m Mark) bool { return s[m/64]>>(m%64)&1 == 1 }

// Next returns the smallest mark in s that is greater than m, or 0 if there is none. The loop
//
//	for m := s.Next(0); m != 0; m = s.Next(m)
//
// visits the marks in order.
func (s *Set) Next(m Mark) Mark {
	word := int(m / 64)
	rest := s[word] &^ (1<<(m%64+1) - 1)
	for rest == 0 {
		word++
		if word == len(s) {
			return 0
		}
		rest = s[word]
	}
	return Mark(64*word + bits.TrailingZeros64(rest))
}

// And returns the intersection of s and other.
func (s *Set) And(other *Set) (both Set) {
	for i := range s {
		both[i] = s[i] & other[i]
	}
	return both
}

// Counts holds the number of occurrences of each mark in one or more runs.
type Counts [markCount]uint64

// Add adds the counts of another run.
func (c *Counts) Add(other *Counts) {
	for m := range c {
		c[m] += other[m]
	}
}

// Records returns the total number of records.
func (c *Counts) Records() (records uint64) {
	for m := Mark(1); m.IsKind(); m++ {
		records += c[m]
	}
	return records
}

// Seen returns how many of the given marks occurred.
func (c *Counts) Seen(among []Mark) int { return len(among) - len(c.Unseen(among)) }

// Unseen returns the given marks that did not occur.
func (c *Counts) Unseen(among []Mark) []Mark {
	var unseen []Mark
	for _, m := range among {
		if c[m] == 0 {
			unseen = append(unseen, m)
		}
	}
	return unseen
}
