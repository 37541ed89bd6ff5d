// Package metrics computes the latency and unavailability of a run from its records.
package metrics

import (
	"iter"
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Meter measures a run. The zero value is ready for one; Reset makes it ready for the next.
type Meter struct {
	// Patience is how long servers may take to catch up before they count as still away.
	Patience vtime.Duration
	// StaleReads says that any server answers reads, from its own store.
	StaleReads bool
	Since      vtime.Time // what of outages was before does not count

	leaders    tracker.Leaders
	leaderless vtime.Time // since when nobody does, unless somebody does
	gaps       []vtime.Duration
	margins    tracker.Margins
	stoppage   Stoppage
	terms      map[raft.Term]bool // in which somebody stood for election

	latencies   []vtime.Duration
	asked       bool       // there was a request
	first, last vtime.Time // the first request, and the last answer
	leader      asked
	ages        ages
}

// Reset makes the meter ready for another run.
func (m *Meter) Reset() {
	clear(m.terms)
	m.leader.reset()
	m.ages.reset()
	m.leaders.Reset()
	m.stoppage = Stoppage{}
	m.leaderless, m.asked, m.first, m.last = 0, false, 0, 0
	m.gaps, m.latencies, m.margins = m.gaps[:0], m.latencies[:0], m.margins[:0]
	if m.terms == nil {
		m.terms = map[raft.Term]bool{}
	}
}

// Observe takes the next record of the run. Those that say nothing of requests, elections or
// leaders may be left out; with StaleReads, Applied may not.
func (m *Meter) Observe(r *record.Record) {
	if m.StaleReads {
		m.ages.observe(r)
	}
	switch r.Kind {
	case record.Invoked, record.Returned, record.Retried, record.Refused, record.Missed,
		record.Crashed:
		m.settle(r.At)
		if began := m.leader.observe(r); r.Action != record.OpenSession {
			m.time(r, began)
		}
	case record.BecameCandidate, record.BecameLeader: // who is alone leads at once
		m.terms[r.Term] = true
	}
	switch {
	case tracker.Decides(r) || m.leaders.CatchesUp(r):
		m.settle(r.At)
		m.leaders.Observe(r)
	case r.Kind == record.Appended || r.Kind == record.Recovered || r.Kind == record.Committed:
		m.leaders.Observe(r)
	}
}

// time notes how long a request has taken that began then, if the record is of its answer.
func (m *Meter) time(r *record.Record, began vtime.Time) {
	switch {
	case r.Kind == record.Invoked && !m.asked:
		m.asked, m.first = true, r.At
	case r.Kind == record.Returned && r.Outcome.Answered():
		m.latencies = append(m.latencies, r.At.Sub(began))
		m.last = r.At
	}
}

// settle notes which server has led since the last change before now, and the margin.
func (m *Meter) settle(now vtime.Time) {
	changed, fresh := m.leaders.Changed(now)
	if !fresh {
		return
	}
	more, soon := m.leaders.Margin()
	m.margins.Note(changed, more, soon)
	if more < 0 && m.leaders.Stalled() {
		m.stoppage.Stalled = true
	} else if more < 0 {
		m.stoppage.QuorumLost = true
	}
	before, leader := m.leader.leader, m.leaders.Leader()
	switch {
	case leader == before:
		return
	case before == raft.None && changed >= m.Since:
		m.gaps = append(m.gaps, changed.Sub(max(m.leaderless, m.Since)))
	case leader == raft.None:
		m.leaderless = changed
	}
	m.leader.leader = leader
	m.leader.since(changed)
}

// Stoppage records why the margin was negative at some point in a run.
type Stoppage struct {
	QuorumLost bool
	Stalled    bool // a quorum existed, but the leader's state machine was stalled
}

// Stoppage returns the reasons for negative margins. Call it after [Meter.Numbers].
func (m *Meter) Stoppage() Stoppage { return m.stoppage }

// Numbers are the measures of a run.
type Numbers struct {
	// Leaderless are the times in which nobody could commit, as [tracker.Servers.Leads] says: each
	// ends with a leader, or with the run. The first begins with the run.
	Leaderless []vtime.Duration
	Margins    tracker.Margins
	Stood      int     // the terms in which somebody stood for election
	Latency    Latency // of the requests that were answered
	Stale      Stale

	Answered int
	Span     vtime.Duration // from the first request to the last answer

	// Downtime is the longest outage, each without the time in which the leader that ended it could
	// have done so before, and no client asked it.
	Downtime vtime.Duration
}

// Latency is how long requests took: half of them no longer than P50, 99 % no longer than P99.
type Latency struct{ P50, P99, Longest vtime.Duration }

// Numbers returns the measures of a run that has ended now. The outages are from when to when
// clients wanted something and nobody was answered: a client that waits for a leader leaves no
// record.
func (m *Meter) Numbers(now vtime.Time, outages iter.Seq2[vtime.Time, vtime.Time]) Numbers {
	m.settle(vtime.Never)
	n := Numbers{
		Leaderless: slices.Clone(m.gaps), Margins: m.margins.Settled(m.Patience, now),
		Stood: len(m.terms), Answered: len(m.latencies),
		Stale: m.ages.measured(),
		Downtime: m.leader.downtime(func(yield func(from, to vtime.Time) bool) {
			for from, to := range outages {
				if to >= m.Since && !yield(max(from, m.Since), to) {
					return
				}
			}
		}),
	}
	if m.leader.leader == raft.None && now > m.leaderless {
		n.Leaderless = append(n.Leaderless, now.Sub(max(m.leaderless, m.Since)))
	}
	if n.Answered == 0 {
		return n
	}
	n.Span, n.Latency = m.last.Sub(m.first), LatencyOf(m.latencies)
	return n
}

// LatencyOf sorts some times, at least one, and returns how long they are.
func LatencyOf(times []vtime.Duration) Latency {
	slices.Sort(times)
	return Latency{within(times, 500), within(times, 990), within(times, 1000)}
}

// within returns the shortest of some times, in their order, that so many of a thousand did not
// exceed.
func within(times []vtime.Duration, perMille int) vtime.Duration {
	rank := (len(times)*perMille + 999) / 1000
	return times[max(rank, 1)-1]
}

// WithoutLeader returns for how long nobody could commit, in all and at most.
func (n *Numbers) WithoutLeader() (all, longest vtime.Duration) {
	for _, gap := range n.Leaderless {
		all, longest = all+gap, max(longest, gap)
	}
	return all, longest
}
