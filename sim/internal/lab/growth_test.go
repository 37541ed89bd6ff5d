package lab

import (
	"fmt"
	"math"
	"testing"

	"raftkv/sim/scenario"
)

// BenchmarkGrowth scales bench.toml along one axis at a time. The metric "exponent" is the k for
// which time grows as records^k, relative to the smallest size: 1 is linear and 2 is quadratic.
func BenchmarkGrowth(b *testing.B) {
	for _, axis := range []struct {
		name  string
		set   string // format of the assignment that sets the size
		sizes []int
	}{
		{"servers", "num_nodes=%d", []int{3, 5, 9, 17, 33, 63}},
		{"clients", "num_clients=%d", []int{1, 3, 10, 30, 100, 300, 1000}},
		{"seconds", "duration=%ds", []int{1, 10, 60, 600, 3600}},
		{"keys", "workload.keys={count=%d}", []int{1, 10, 1000, 100_000}},
		{"ms_to_a_fault", "nemesis.every=%dms", []int{60_000, 6000, 600, 60}},
	} {
		var first *work
		for _, size := range axis.sizes {
			b.Run(fmt.Sprintf("%s=%d", axis.name, size), func(b *testing.B) {
				s := builtInWith(b, "bench", fmt.Sprintf(axis.set, size), "fault=[]", "max_events=1_000_000_000",
					"raft.snapshot_every=1000")
				w := workOf(b, s)
				if first == nil {
					first = w
				}
				b.ReportMetric(w.records, "records")
				b.ReportMetric(w.nanoseconds/w.records, "ns/record")
				if w.records > 2*first.records {
					b.ReportMetric(w.exponent(first), "exponent")
				}
			})
		}
	}
}

// work is the size and duration of one run.
type work struct{ records, nanoseconds float64 }

func workOf(b *testing.B, s *scenario.Scenario) *work {
	var l Lab
	l.Run(s, 1, nil)
	b.ResetTimer()
	records := uint64(0)
	for range b.N {
		records = l.Run(s, 1, nil).Records
	}
	return &work{float64(records), float64(b.Elapsed().Nanoseconds()) / float64(b.N)}
}

// exponent returns the k for which time grew as records^k between an earlier measurement and w.
func (w *work) exponent(since *work) float64 {
	return math.Log(w.nanoseconds/since.nanoseconds) / math.Log(w.records/since.records)
}

// BenchmarkClients runs the default scenario as sim run does, with the extra search for a
// linearization. The metric "ratio" is the time relative to that for a tenth of the clients.
func BenchmarkClients(b *testing.B) {
	var previous, current float64
	for clients := 1; clients <= 1000; clients *= 10 {
		b.Run(fmt.Sprint(clients), func(b *testing.B) {
			s := builtInWith(b, "default", fmt.Sprint("num_clients=", clients))
			for seed := uint64(0); b.Loop(); seed++ {
				(&Lab{Thorough: true}).Run(s, seed, nil)
			}
			current = float64(b.Elapsed()) / float64(b.N)
			if previous != 0 {
				b.ReportMetric(current/previous, "ratio")
			}
		})
		previous = current
	}
}

// TestExtraSearchIsBounded uses allocations as a measure of work that does not depend on the
// machine. A search that is abandoned must not count, or make the run inconclusive.
func TestExtraSearchIsBounded(t *testing.T) {
	for clients, want := range map[int]uint64{3: 15, 300: 0} {
		s := builtInWith(t, "default", fmt.Sprint("num_clients=", clients))
		var r Result
		l := Lab{Thorough: true}
		allocations := int(testing.AllocsPerRun(1, func() { r = l.Run(s, 1, nil) }))
		if r.Status != Pass || r.Searched != want || allocations > 500*r.Ops.Total {
			t.Errorf("%d clients: %v after %d allocations, with %d requests searched; want %d",
				clients, r.Status, allocations, r.Searched, want)
		}
	}
}
