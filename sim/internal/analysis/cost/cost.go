// Package cost counts what a run has cost, by its records: time, messages, elections, snapshots and
// writes. Checks see what is wrong; these counts show what is slow or wasteful. A [Meter] makes the
// [Counts] of a run, and each [Measure] is one count divided by another.
package cost

import "slices"

// Count names a number that each run has.
type Count uint8

// The counts. Times are in nanoseconds.
const (
	Runs     Count = iota // 1
	Served                // 1 if a request was answered, else 0
	Followed              // 1 if a server applied an entry after another had, else 0
	Events
	Answers
	P50 // of the times that answered requests took
	P99
	Lag     // half of the entries were applied no longer after the first server had applied them
	CatchUp // the same of 99 %
	Messages
	Bytes
	Resent // entries that a leader had sent to the same server before, in the same term
	Elections
	Leaderless
	Snapshots // whose last piece was sent
	Writes
	Syncs
	Entries // written to disks

	counts
)

// Counts are the counts of a run.
type Counts [counts]int64

// Unknown stands for a count that the records of a run do not show.
const Unknown = -1

// CountNames returns the names that files have for the counts, in their order.
func CountNames() []string {
	return []string{
		"runs", "served", "followed", "events", "answers", "p50_ns", "p99_ns", "lag_ns",
		"catch_up_ns", "messages", "bytes", "resent", "elections", "leaderless_ns", "snapshots",
		"writes", "syncs", "entries",
	}
}

// Measure is a count for each of another: of several runs, the sum of one by the sum of the other.
type Measure struct {
	Name    string // as -by, scenarios and reports have it
	Words   string // as a sentence has it
	About   string
	Of, Per Count
}

// Measures returns all measures, in the order of reports.
func Measures() []Measure {
	return []Measure{
		{"p50", "the median latency", "half of the answers took no longer", P50, Served},
		{"p99", "the latency of slow answers", "99 % of them took no longer", P99, Served},
		{"answers", "the number of answers", "in a run; the more the better", Answers, Runs},
		{"lag", "the lag of followers", "from when the first server applies an entry until " +
			"another does; the median", Lag, Followed},
		{"catch_up", "the time to catch up", "the same, for 99 % of them", CatchUp, Followed},
		{"messages", "messages per answer", "between servers, for each answer", Messages, Answers},
		{"bytes", "bytes per answer", "in these messages, for each answer", Bytes, Answers},
		{"resent", "entries sent again", "entries that a leader sends to the same server once " +
			"more, for each answer", Resent, Answers},
		{"snapshots", "snapshots sent", "from leaders to followers, in a run", Snapshots, Runs},
		{"elections", "the number of elections", "that were won, in a run", Elections, Runs},
		{"leaderless", "the time without a leader", "for how long nobody could commit, in a run",
			Leaderless, Runs},
		{"writes", "writes to disk", "of all servers, for each answer", Writes, Answers},
		{"syncs", "syncs of disks", "of all servers, for each answer", Syncs, Answers},
		{"entries", "entries written", "to all disks, for each answer", Entries, Answers},
	}
}

// Named returns the measure of that name.
func Named(name string) (m Measure, known bool) {
	all := Measures()
	if i := slices.IndexFunc(all, func(m Measure) bool { return m.Name == name }); i >= 0 {
		return all[i], true
	}
	return m, false
}

// IsTime reports whether the measure is in nanoseconds.
func (m *Measure) IsTime() bool {
	return slices.Contains([]Count{P50, P99, Lag, CatchUp, Leaderless}, m.Of)
}

// IsGain reports whether more of it is better.
func (m *Measure) IsGain() bool { return m.Of == Answers }
