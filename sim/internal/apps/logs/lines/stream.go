package lines

import (
	"cmp"
	"slices"
	"time"

	raft "raftkv/raft/api"
)

// A stream collects the facts of a Stream in line order, merging repeated lines.
type stream struct {
	Stream
	index int // in Reader.streams
	facts []Fact
	// milestone is the index after the last milestone fact. Later facts can be summarized.
	milestone int
	// repetitive is the index from which all facts are repetitive.
	repetitive int
	// later and earlier count the lines whose time is after or before that of the previous line.
	later, earlier int
	last           timestamp
	recognized     bool          // a line near the end is a supported server's
	dated          bool          // some timestamp has a date
	stopped        time.Time     // the time of the last stop, unless a later fact shows it running
	process        []byte        // the process that logged the last fact, or nil
	syslogOffset   time.Duration // how far syslog's timestamps are ahead of the server's

	// The latest warning that is not harmless. prior caches it as a fact.
	warning occurrence
	prior   *Fact
}

const (
	// MaxShutdown is how long a server may keep running after a request to shut down.
	MaxShutdown = time.Minute
	// Repeated lines are merged if they are within mergeWindow, or retryWindow for those that come
	// from periodic retries.
	mergeWindow = 10 * time.Second
	retryWindow = 45 * time.Second
	// yearRollover is the backward step in timestamps without a year that indicates a new year.
	yearRollover = 300 * 24 * time.Hour
	// Between two milestones, summarize runs every maxUnsummarized facts and leaves keptAtEnds
	// facts at each end intact.
	keptAtEnds      = 256
	maxUnsummarized = 8 * keptAtEnds
	// capacity is the maximum number of facts in all streams together.
	capacity = 1 << 15
	// minStall is the shortest delay that is never merged, so that it keeps its own time.
	minStall = 200 * time.Millisecond
)

func (s *stream) add(f *Fact) {
	if s.countOrder(f); f.Kind == Stopping || f.Kind == Exited {
		s.stopped = f.At
	} else if f.Kind == Started || f.At.Sub(s.stopped) > MaxShutdown {
		s.stopped = time.Time{}
	}
	switch f.Kind {
	case Started, Restored, Stopping, Exited, BecameFollower, LeaderLost, QuorumLost, HigherTerm,
		MemberRemoved:
		f.Prior = s.priorWarning()
	}
	if f.Kind.isRepetitive() {
		if s.mergeRepeat(f) {
			return
		}
		s.facts = append(s.facts, *f)
	} else if !s.mergeContinuation(f) {
		s.facts = append(s.facts, *f)
		s.repetitive = len(s.facts)
	}
	if f.Kind.isMilestone() {
		s.milestone = len(s.facts)
	}
	if len(s.facts)-s.milestone > maxUnsummarized {
		if s.summarize(); len(s.facts)-s.milestone > maxUnsummarized/2 {
			s.milestone = len(s.facts) // the facts differ, so summarizing again would not help
		}
	}
}

// trim enforces a capacity. It drops the inessential facts of the older half, and if that is not
// enough, the oldest quarter.
func (s *stream) trim(capacity int) (dropped int) {
	all := len(s.facts)
	if all <= capacity {
		return 0
	}
	half := slices.DeleteFunc(s.facts[:all/2], func(f Fact) bool { return !f.Kind.isEssential() })
	if len(half) > all*3/8 {
		half = half[all/4:]
	}
	s.facts = append(s.facts[:copy(s.facts, half)], s.facts[all/2:]...)
	dropped = all - len(s.facts)
	s.milestone, s.repetitive = max(s.milestone-dropped, 0), max(s.repetitive-dropped, 0)
	return dropped
}

// countOrder counts whether time advances or goes back. If either timestamp has whole seconds, it
// compares only seconds.
func (s *stream) countOrder(f *Fact) {
	if f.Resolution == 0 {
		return
	}
	at, last := f.At, s.last.at
	if grain := max(f.Resolution, s.last.resolution); grain == time.Second {
		at, last = at.Truncate(grain), last.Truncate(grain)
	}
	later := at.Sub(last)
	if later.Abs() > yearRollover && at.Year() == 0 {
		later = -later // from December to January
	}
	alike := s.last.resolution > 0 && (at.Year() == 0) == (last.Year() == 0)
	if later > 0 && alike {
		s.later++
	} else if later < 0 && alike && !EndsDST(last, at) {
		s.earlier++
	}
	s.last = timestamp{at: f.At, resolution: f.Resolution}
}

// EndsDST reports whether two consecutive local times fit the end of daylight saving time, when
// clocks go back an hour on a night in spring or fall.
func EndsDST(before, after time.Time) bool {
	back := before.Sub(after)
	repeatsHour := back > time.Minute && back <= time.Hour && before.Hour() == after.Hour()
	return repeatsHour && after.Hour() < 4 &&
		slices.Contains([]time.Month{3, 4, 10, 11}, after.Month())
}

// priorWarning returns the stream's latest warning, or nil.
func (s *stream) priorWarning() *Fact {
	if s.prior == nil && s.warning.level != 0 {
		f := s.warning.fact()
		s.prior = &f
	}
	return s.prior
}

// exitAt returns the last fact of s if it is an Exited fact from the given line. s may be nil.
func (s *stream) exitAt(line int) *Fact {
	if s == nil || len(s.facts) == 0 {
		return nil
	}
	if f := &s.facts[len(s.facts)-1]; f.Kind == Exited && f.Line == line {
		return f
	}
	return nil
}

// isRepetitive reports whether servers repeat lines of this kind for as long as a problem lasts.
func (k Kind) isRepetitive() bool {
	return slices.Contains([]Kind{SlowFsync, LateHeartbeat, PeerUnreachable, ConnectionLost,
		NoLeader, NotMember, QuotaExceeded, LowerTerm}, k)
}

// isStall reports whether f measures a single delay that could have cost a leader its leadership.
func (f *Fact) isStall() bool {
	return (f.Kind == SlowFsync || f.Kind == LateHeartbeat) && f.Took >= minStall
}

// isMilestone reports whether the kind changes the leader, the members, or their availability.
func (k Kind) isMilestone() bool {
	return slices.Contains([]Kind{Started, Restored, Stopping, Exited, ForcedNew, BecameLeader,
		LeaderSeen, LeaderLost, QuorumLost, TransferStarted, TransferReceived, Configuration,
		MemberRemoved, PeerActive, MemberMoved, SnapshotRestored, AlarmDisarmed}, k)
}

// isEssential reports whether dropping a fact of this kind could falsify the leadership timeline.
func (k Kind) isEssential() bool {
	return k.isMilestone() ||
		slices.Contains([]Kind{BecameFollower, HigherTerm, Published, PeerAddress, AlarmRaised}, k)
}

// mergeRepeat merges f into a recent equal fact if only repetitive facts lie between them.
func (s *stream) mergeRepeat(f *Fact) bool {
	const maxLookBack = 32
	if f.isStall() {
		return false
	}
	for i := len(s.facts) - 1; i >= max(s.repetitive, len(s.facts)-maxLookBack); i-- {
		if g := &s.facts[i]; g.repeatedBy(f) && !g.isStall() {
			apart := f.At.Sub(g.last()).Abs()
			tried := f.Kind == PeerUnreachable || f.Kind == NotMember || f.Kind == NoLeader
			if apart > retryWindow || apart > mergeWindow && !tried {
				return false
			}
			g.absorb(f)
			return true
		}
	}
	return false
}

// repeatedBy reports whether two facts are equal apart from their times.
func (f *Fact) repeatedBy(g *Fact) bool {
	return f.Kind == g.Kind && f.Self == g.Self && f.Peer == g.Peer && f.Message == g.Message &&
		f.Term == g.Term && f.OldTerm == g.OldTerm && f.Text == g.Text
}

func (f *Fact) last() time.Time { return cmp.Or(f.Until, f.At) }

// absorb merges the later fact g into f.
func (f *Fact) absorb(g *Fact) {
	f.Until, f.LastLine = g.last(), max(g.Line, g.LastLine)
	f.Count = max(f.Count, 1) + max(g.Count, 1)
	f.Took = max(f.Took, g.Took)
}

// summarize merges the equal facts since the last milestone, except near both ends.
func (s *stream) summarize() {
	middle := s.facts[s.milestone+keptAtEnds : len(s.facts)-keptAtEnds]
	type same struct {
		kind                     Kind
		self, peer, leader, text string
		message                  raft.MessageType
	}
	sums, n := map[same]int{}, 0
	for _, f := range middle {
		key := same{f.Kind, f.Self, f.Peer, f.Leader, f.Text, f.Message}
		if at, ok := sums[key]; ok {
			middle[at].absorb(&f)
		} else {
			sums[key], middle[n] = n, f
			n++
		}
	}
	begin := s.milestone + keptAtEnds
	s.facts = slices.Delete(s.facts, begin+n, begin+len(middle))
	s.repetitive = min(s.repetitive, len(s.facts))
}

// mergeContinuation merges f into the last fact if both describe one event, such as the settings of
// one start or the lines of one election.
func (s *stream) mergeContinuation(f *Fact) bool {
	last := &Fact{}
	if len(s.facts) > 0 {
		last = &s.facts[len(s.facts)-1]
	}
	if f.Kind == Started {
		f.Settings = cmp.Or(f.Settings, new(Settings))
	} else if f.Kind == LeaderLost && f.Leader == "" && f.Message == 0 {
		f.Kind = ElectionTimeout // it had no leader to lose
	}
	switch {
	case f.Kind != last.Kind:
		return false
	case f.Kind == Started:
		apart := bothSet(f.Resolution, last.Resolution) && f.At.Sub(last.At).Abs() > retryWindow
		if apart || bothSet(last.Self, f.Self) || !last.Settings.add(f.Settings) {
			return false // another start
		}
		last.Self += f.Self
		return true
	case f.Kind == Stopping || f.Kind == Exited:
		return f.Resolution == 0 || f.At.Sub(last.At) <= mergeWindow
	case f.Kind == BecameLeader && !bothSet(last.Self, f.Self) && !bothSet(last.Term, f.Term):
		last.Self, last.Term = last.Self+f.Self, last.Term+f.Term
		return true
	}
	return false
}

// add merges the settings of another line of the same start. It reports false if o repeats a
// setting, and so belongs to another start.
func (s *Settings) add(o *Settings) bool {
	repeats := bothSet(s.Version, o.Version) || bothSet(s.Heartbeat, o.Heartbeat) ||
		bothSet(s.Election, o.Election)
	if repeats || bothSet(s.Name, o.Name) && s.Name != o.Name {
		return false
	}
	s.Name, s.Version = max(s.Name, o.Name), s.Version+o.Version
	s.Heartbeat, s.Election = s.Heartbeat+o.Heartbeat, s.Election+o.Election
	s.PreVote = max(s.PreVote, o.PreVote)
	if len(s.Members) == 0 {
		s.Members = o.Members
	}
	return true
}

// bothSet reports whether neither value is zero.
func bothSet[T comparable](x, y T) bool {
	var zero T
	return x != zero && y != zero
}

// toUTC converts the times of a line without a time zone, in a stream whose other lines have one.
// Both occur in syslog and in the log of k3s. f may be nil.
func (s *stream) toUTC(f *Fact) {
	if f == nil || !f.local {
		return
	}
	if f.clockOnly && s.dated { // the date is unknown, since the line was rewrapped
		f.At, f.Until, f.Resolution, f.local = time.Time{}, time.Time{}, 0, false
		return
	}
	offset := s.UTCOffset
	if f.At.Year() == 0 {
		offset = cmp.Or(s.syslogOffset, offset)
	}
	if f.At, f.local = f.At.Add(-offset), false; f.Count > 0 {
		f.Until = f.Until.Add(-offset)
	}
}

// reverse restores the order of facts that were listed newest first.
func reverse(facts []Fact) {
	slices.Reverse(facts)
	for i := range facts {
		f := &facts[i]
		if f.Count > 0 {
			f.At, f.Until, f.Line, f.LastLine = f.Until, f.At, f.LastLine, f.Line
		}
		if f.Kind != Exited {
			f.Prior = nil // it was logged later
		}
	}
}

// complete fills in what adjacent lines imply: the change of year, and for hashicorp/raft's
// elections the term, the candidate, and whether it was a pre-vote.
func complete(facts []Fact) {
	years, last := 0, time.Time{}
	candidate := &Fact{}
	usesPreVote := slices.ContainsFunc(facts, func(f Fact) bool {
		return f.Kind == BecameCandidate && f.Message == raft.PreVote
	})
	for i := range facts {
		f := &facts[i]
		if f.Resolution > 0 && f.At.Year() == 0 {
			f.At = f.At.AddDate(years, 0, 0)
			if !last.IsZero() && f.At.Before(last.Add(-yearRollover)) {
				f.At = f.At.AddDate(1, 0, 0)
				years++
			}
			last = f.At
		}
		switch {
		case f.Kind == BecameCandidate && f.Message == 0:
			if candidate = f; usesPreVote {
				f.markPreVote()
			}
		case f.Kind == BecameCandidate:
			f.Self, f.Message = candidate.Self, 0
			candidate = f
		case f.Kind == BecameLeader && f.Term == 0 && f.isWinOf(candidate):
			f.Term = candidate.Term
		case f.Kind == PeerAddress && f.Text == "":
			f.Text = candidate.Self
		case f.Self == "" && f.isOwnPreVote():
			candidate.markPreVote()
		}
	}
}

// isWinOf reports whether an election ends the given candidacy, with no lines missing between them.
func (f *Fact) isWinOf(candidacy *Fact) bool {
	return f.Self == candidacy.Self && f.Gaps == candidacy.Gaps
}

// isOwnPreVote reports whether f is about a pre-vote of its writer, rather than of a peer.
func (f *Fact) isOwnPreVote() bool {
	return f.Message == raft.PreVote && f.Kind != VoteIgnored && f.Kind != VoteRejected
}

// markPreVote turns a candidacy into a pre-vote, which hashicorp/raft logs in the same way.
func (f *Fact) markPreVote() {
	if f.Kind == BecameCandidate {
		f.Kind, f.Term = BecamePreCandidate, max(f.Term, 1)-1
	}
}
