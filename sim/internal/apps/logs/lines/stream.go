package lines

import (
	"slices"
	"time"

	"raftkv/raft"
)

// stream has the facts of a Stream in the order of its lines. Lines that repeat are one fact.
type stream struct {
	Stream
	facts []Fact
	// Since decided, nobody came to lead, or ceased to: what repeats there can be summed up.
	decided int
	// Facts from there on only complain, each of something else.
	calm int
	// How often a line is later or earlier than the one before.
	later, earlier int
	last           stamp
}

const (
	// near is how close together complaints are that become one; of those that come at intervals,
	// since something is tried each time, it is rarely.
	near   = 10 * time.Second
	rarely = 45 * time.Second
	// mostOfAYear is how much earlier a line without a year is if it is of the next one.
	mostOfAYear = 300 * 24 * time.Hour
	// whole is how many facts are kept as they are at both ends of a time in which nothing was
	// decided, and most how many are looked at between two sums.
	whole = 256
	most  = 8 * whole
	// capacity is how many facts there is room for in a stream, or in several, each a part of it.
	capacity = 1 << 17
)

func (s *stream) add(f *Fact) {
	s.compare(f)
	if f.Kind.complains() {
		if s.repeats(f) {
			return
		}
		s.facts = append(s.facts, *f)
	} else if !s.completes(f) {
		s.facts = append(s.facts, *f)
		s.calm = len(s.facts)
	}
	if f.Kind.decides() {
		s.decided = len(s.facts)
	}
	if len(s.facts)-s.decided > most {
		s.sum()
	}
}

// fit drops facts if there are more than so many: in the first half what decided nothing, and if
// that is not much, the first quarter.
func (s *stream) fit(capacity int) {
	all := len(s.facts)
	if all <= capacity {
		return
	}
	half := slices.DeleteFunc(s.facts[:all/2], func(f Fact) bool { return !f.Kind.decides() })
	if len(half) > all*3/8 {
		half = half[all/4:]
	}
	s.facts = append(s.facts[:copy(s.facts, half)], s.facts[all/2:]...)
	dropped := all - len(s.facts)
	s.decided, s.calm = max(s.decided-dropped, 0), max(s.calm-dropped, 0)
	s.Omitted += dropped
}

// compare counts whether the lines go forwards or backwards in time. Of stamps with whole seconds
// beside others with fractions, only the seconds count.
func (s *stream) compare(f *Fact) {
	if f.Grain == 0 {
		return
	}
	at, last := f.At, s.last.at
	if grain := max(f.Grain, s.last.grain); grain == time.Second {
		at, last = at.Truncate(grain), last.Truncate(grain)
	}
	later := at.Sub(last)
	if later.Abs() > mostOfAYear && at.Year() == 0 {
		later = -later // from December to January
	}
	alike := s.last.grain > 0 && (at.Year() == 0) == (last.Year() == 0)
	if later > 0 && alike {
		s.later++
	} else if later < 0 && alike {
		s.earlier++
	}
	s.last = stamp{at: f.At, grain: f.Grain}
}

// complains reports whether a line of the kind says that something is not well, over and over.
func (k Kind) complains() bool {
	switch k {
	case SlowDisk, SlowRequest, LateHeartbeat, Unreached, Closed, ClockDiffers, Leaderless, Stalled,
		Foreign, Outranks, Replicated:
		return true
	}
	return false
}

// decides reports whether the kind changes who leads, or who is there.
func (k Kind) decides() bool {
	switch k {
	case Started, Restored, Stopping, Leads, SeesLeader, LostLeader, NoQuorum, HandsOver, TakesOver,
		Removed, Replaced:
		return true
	}
	return false
}

// repeats adds a complaint to an equal one, if nothing of that server's life lies between.
func (s *stream) repeats(f *Fact) bool {
	for i := len(s.facts) - 1; i >= s.calm; i-- {
		if g := &s.facts[i]; g.repeatedBy(f) {
			apart := f.At.Sub(g.last()).Abs()
			tried := f.Kind == Unreached || f.Kind == ClockDiffers || f.Kind == Foreign
			if apart > rarely || apart > near && !tried {
				return false
			}
			g.with(f)
			return true
		}
	}
	return false
}

// repeatedBy reports whether two complaints are the same, or the same but for the reason that one
// of them does not have.
func (f *Fact) repeatedBy(g *Fact) bool {
	return f.Kind == g.Kind && f.Self == g.Self && f.Peer == g.Peer && f.Message == g.Message &&
		f.Term == g.Term && f.Was == g.Was && (f.Text == g.Text || f.Text == "" || g.Text == "")
}

func (f *Fact) last() time.Time {
	if f.Count > 0 {
		return f.Until
	}
	return f.At
}

// with makes one fact of two that tell the same.
func (f *Fact) with(g *Fact) {
	f.Until = g.last()
	f.Count = max(f.Count, 1) + max(g.Count, 1)
	f.Took = max(f.Took, g.Took)
	if f.Text == "" {
		f.Text = g.Text
	}
}

// sum makes one fact of all that tell the same since the last decision, but for some at both ends.
func (s *stream) sum() {
	middle := s.facts[s.decided+whole : len(s.facts)-whole]
	type same struct {
		kind                     Kind
		self, peer, leader, text string
		message                  raft.MessageType
	}
	sums, n := map[same]int{}, 0
	for i := range middle {
		f := &middle[i]
		key := same{f.Kind, f.Self, f.Peer, f.Leader, f.Text, f.Message}
		if at, ok := sums[key]; ok {
			middle[at].with(f)
			continue
		}
		sums[key], middle[n] = n, *f
		n++
	}
	begin := s.decided + whole
	s.facts = slices.Delete(s.facts, begin+n, begin+len(middle))
	s.calm = min(s.calm, len(s.facts))
}

// completes adds to the last fact what belongs to it: settings that are printed line by line, and
// the term of an election that was won.
func (s *stream) completes(f *Fact) bool {
	last := &Fact{}
	if len(s.facts) > 0 {
		last = &s.facts[len(s.facts)-1]
	}
	switch {
	case f.Kind == Started && f.Settings == nil:
		f.Settings = new(Settings)
	case f.Kind == LostLeader && f.Leader == "" && f.Message == 0:
		f.Kind = TimesOut // it had none
	}
	switch {
	case f.Kind != last.Kind:
		return false
	case f.Kind == Started:
		if last.Self != "" && f.Self != "" || !last.Settings.add(f.Settings) {
			return false // another start
		}
		last.Self += f.Self
		return true
	case f.Kind == Stopping:
		soon := f.Grain == 0 || f.At.Sub(last.At) <= near
		return soon && (f.Text == "" || f.Text == last.Text)
	case f.Kind == Leads && (last.Self == "" || f.Self == "") && (last.Term == 0 || f.Term == 0):
		last.Self, last.Term = last.Self+f.Self, last.Term+f.Term
		return true
	}
	return false
}

// add takes over what other lines say of the same start. It reports false if they repeat what is
// said once: then it is another start.
func (s *Settings) add(o *Settings) bool {
	if s.Version != "" && o.Version != "" || s.Heartbeat > 0 && o.Heartbeat > 0 ||
		s.Election > 0 && o.Election > 0 || s.Name != o.Name && s.Name != "" && o.Name != "" {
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

// turn puts facts in order that were printed newest first.
func turn(facts []Fact) {
	slices.Reverse(facts)
	for i := range facts {
		if f := &facts[i]; f.Count > 0 {
			f.At, f.Until = f.Until, f.At
		}
	}
}

// complete adds what other lines say: the year, where only January shows that there is another one;
// and of hashicorp's elections the term, the candidate, and whether it only asked for pre-votes.
func complete(facts []Fact) {
	years, last := 0, time.Time{}
	candidate := &Fact{}
	asksFirst := slices.ContainsFunc(facts, func(f Fact) bool {
		return f.Kind == Stands && f.Self == ""
	})
	for i := range facts {
		f := &facts[i]
		if f.Grain > 0 && f.At.Year() == 0 {
			f.At = f.At.AddDate(years, 0, 0)
			if !last.IsZero() && f.At.Before(last.Add(-mostOfAYear)) {
				f.At = f.At.AddDate(1, 0, 0)
				years++
			}
			last = f.At
		}
		switch {
		case f.Kind == Stands && f.Self != "":
			if candidate = f; asksFirst {
				f.onlyPlans()
			}
		case f.Kind == Stands:
			f.Self = candidate.Self
			candidate = f
		case f.Kind == Leads && f.Term == 0 && candidate.Self == f.Self:
			f.Term = candidate.Term
		case f.Kind == Located && f.Text == "":
			f.Text = candidate.Self
		case f.Message == raft.PreVote && f.Self == "" && f.Kind != Ignores && f.Kind != Refuses:
			candidate.onlyPlans()
		}
	}
}

// onlyPlans notes that what looked like an election was the question whether there should be one.
func (f *Fact) onlyPlans() {
	if f.Kind == Stands {
		f.Kind, f.Term = PreStands, max(f.Term, 1)-1
	}
}
