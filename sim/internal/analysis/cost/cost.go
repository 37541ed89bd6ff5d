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
		{"p50", "p50 latency", "median latency of completed requests", P50, Served},
		{"p99", "p99 latency", "99th percentile latency of completed requests", P99, Served},
		{"answers", "completed requests", "completed requests per run; higher is better",
			Answers, Runs},
		{"lag", "follower lag",
			"median delay between when an entry is first applied and when another server " +
				"applies it",
			Lag, Followed},
		{"catch_up", "catch-up time", "99th percentile of the follower lag", CatchUp, Followed},
		{"messages", "messages per op", "messages between servers per completed request",
			Messages, Answers},
		{"bytes", "bytes per op", "bytes sent between servers per completed request",
			Bytes, Answers},
		{"resent", "resent entries per op",
			"entries that a leader resends to the same server, per completed request",
			Resent, Answers},
		{"snapshots", "snapshots sent", "snapshots sent from leaders to followers, per run",
			Snapshots, Runs},
		{"elections", "leader elections", "elections won per run", Elections, Runs},
		{"leaderless", "time with no leader", "time per run with no leader that can commit",
			Leaderless, Runs},
		{"writes", "disk writes per op", "disk writes on all servers per completed request",
			Writes, Answers},
		{"syncs", "fsyncs per op", "fsyncs on all servers per completed request", Syncs, Answers},
		{"entries", "entries written per op", "entries written to all disks per completed request",
			Entries, Answers},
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
