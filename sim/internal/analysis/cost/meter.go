package cost

import (
	"raftkv/raft"
	"raftkv/sim/internal/analysis/metrics"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Meter counts a run. Reset makes it ready for one.
type Meter struct {
	counts  Counts
	numbers metrics.Meter
	end     vtime.Time
	accepts bool // servers accept values one by one, as in Paxos: they send and write no logs

	sent    [raft.MaxServers + 1][raft.MaxServers + 1]span // by sender and receiver
	first   map[raft.Index]vtime.Time                      // when each entry was first applied
	applied [raft.MaxServers + 1]raft.Index                // the highest, in any life of a server
	lags    []vtime.Duration
}

// span is the entries that a leader has sent to a server in a term: those after one index, and
// through another.
type span struct {
	term           raft.Term
	after, through raft.Index
}

// Reset makes the meter ready for another run.
func (m *Meter) Reset() {
	m.numbers.Reset()
	*m = Meter{numbers: m.numbers, first: map[raft.Index]vtime.Time{}, lags: m.lags[:0]}
}

// Observe takes the next record of the run.
func (m *Meter) Observe(r *record.Record) {
	m.counts[Events], m.end = int64(r.Event), r.At
	switch r.Kind {
	case record.Delivered, record.TimerFired, record.Held:
	case record.Sent:
		m.onSent(r)
	case record.Applied:
		m.onApplied(r)
	case record.Written:
		m.counts[Writes]++
		m.counts[Entries] += int64(r.Count)
	case record.SnapshotWritten:
		m.counts[Writes]++
		if r.Number == 0 { // a snapshot file has its own sync
			m.counts[Syncs]++
		}
	case record.Persisted:
		m.counts[Syncs]++
	case record.Accepted:
		m.accepts = true
	case record.BecameLeader:
		m.counts[Elections]++
		fallthrough
	default:
		m.numbers.Observe(r)
	}
}

func (m *Meter) onSent(r *record.Record) {
	m.counts[Messages]++
	if r.Message == raft.InstallSnapshot && r.Success {
		m.counts[Snapshots]++
	}
	if r.Message != raft.AppendEntries || r.Count == 0 {
		return
	}
	now := span{r.Term, r.Index, r.Index + raft.Index(r.Count)}
	had := &m.sent[r.Server][r.Peer]
	if had.term != now.term {
		*had = now
		return
	}
	if after, through := max(had.after, now.after), min(had.through, now.through); after < through {
		m.counts[Resent] += int64(through - after)
	}
	had.after, had.through = min(had.after, now.after), max(had.through, now.through)
}

func (m *Meter) onApplied(r *record.Record) {
	if r.Index <= m.applied[r.Server] {
		return // once more, after a restart
	}
	m.applied[r.Server] = r.Index
	if first, is := m.first[r.Index]; is {
		m.lags = append(m.lags, r.At.Sub(first))
	} else {
		m.first[r.Index] = r.At
	}
}

// Counts returns the counts of the run, which has ended. No record has the size of a message: the
// caller knows the bytes of all, or says [Unknown].
func (m *Meter) Counts(bytes int64) Counts {
	n := m.numbers.Numbers(m.end, func(func(from, to vtime.Time) bool) {})
	leaderless, _ := n.WithoutLeader()
	c := m.counts
	c[Runs], c[Bytes], c[Leaderless] = 1, bytes, int64(leaderless)
	c[Answers], c[Served] = int64(n.Answered), int64(min(n.Answered, 1))
	c[P50], c[P99] = int64(n.Latency.P50), int64(n.Latency.P99)
	if m.accepts {
		c[Resent], c[Entries] = Unknown, Unknown
	}
	if len(m.lags) > 0 {
		lags := metrics.LatencyOf(m.lags)
		c[Followed], c[Lag], c[CatchUp] = 1, int64(lags.P50), int64(lags.P99)
	}
	return c
}
