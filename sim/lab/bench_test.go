package lab

import (
	"io"
	"math"
	"testing"
	"time"

	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

var delivered = coverage.OfKind(record.Delivered)

// BenchmarkYardstick is runs of scenarios/bench.toml on one core: with all checks; as most runs of a sweep are, without
// valid_state; without any; and as in a sweep with a trace file besides. Each figure is of an event, or of a message
// that arrived; queues is how many times as long an event takes as to pop and push one with the bare queue, just
// before, in the same process: that one figure hardly depends on the machine.
func BenchmarkYardstick(b *testing.B) {
	s := builtIn(b, "bench")
	b.Run("judged", func(b *testing.B) {
		measure(b, s, func(l *Lab, seed uint64) { l.Blind = false; l.Run(s, seed, nil) })
	})
	b.Run("swept", func(b *testing.B) {
		measure(b, s, func(l *Lab, seed uint64) { l.Run(s, seed, nil) })
	})
	b.Run("unjudged", func(b *testing.B) {
		measure(b, s, func(l *Lab, seed uint64) { runAlone(l, s, seed) })
	})
	b.Run("traced", func(b *testing.B) {
		measure(b, s, func(l *Lab, seed uint64) {
			file := trace.NewWriter(io.Discard, trace.Header{Scenario: s.Name, Seed: seed, Nodes: 5})
			l.Run(s, seed, file.Observe)
			if err := file.Close(); err != nil {
				b.Fatal(err)
			}
		})
	})
}

// BenchmarkStorm is the second yardstick: short runs with many faults, as whoever looks for bugs makes them. An
// operation is the same seeds of each storm.
func BenchmarkStorm(b *testing.B) {
	const seeds = 20
	l := Lab{Blind: true}
	for _, name := range []string{"election-storm", "lease-storm", "log-storm", "squall", "chaos"} {
		s := builtIn(b, name)
		b.Run(name, func(b *testing.B) {
			var events uint64
			for b.Loop() {
				for seed := range uint64(seeds) {
					events += l.Run(s, seed+1, nil).Events
				}
			}
			b.ReportMetric(float64(b.Elapsed().Microseconds())/float64(b.N*seeds), "µs/run")
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(events), "ns/event")
		})
	}
}

// BenchmarkDefault is runs of the default scenario, which are over so soon that to set up the world counts.
func BenchmarkDefault(b *testing.B) {
	s := builtIn(b, "default")
	measure(b, s, func(l *Lab, seed uint64) { l.Run(s, seed, nil) })
}

// BenchmarkSetUp makes a used world ready for its next run, which is not begun.
func BenchmarkSetUp(b *testing.B) {
	s := builtIn(b, "default")
	var l Lab
	l.Run(s, 1, nil)
	b.ReportAllocs()
	for seed := uint64(0); b.Loop(); seed++ {
		l.begin(s, nil)
		l.world.Reset(&s.Cluster, seed, nil)
	}
}

// runAlone runs a world without judges or marks.
func runAlone(l *Lab, s *scenario.Scenario, seed uint64) {
	l.resetUnobserved(s, seed)
	l.leave(l.world.Run())
}

// measure runs seeds 1, 2, 3 ... in one lab.
func measure(b *testing.B, s *scenario.Scenario, run func(l *Lab, seed uint64)) {
	l := Lab{Blind: true} // as most runs of a sweep are
	var events, messages, simulated uint64
	for seed := range uint64(b.N) {
		r := l.Run(s, seed+1, nil)
		if r.Status != Pass {
			b.Fatalf("seed %d: %s", seed+1, r.Status)
		}
		events, messages = events+r.Events, messages+r.Marks[delivered]
		simulated += uint64(r.Simulated)
	}
	queue := bareQueue()
	b.ReportAllocs()
	b.ResetTimer()
	for seed := range uint64(b.N) {
		run(&l, seed+1)
	}
	elapsed := float64(b.Elapsed().Nanoseconds())
	b.ReportMetric(elapsed/float64(events), "ns/event")
	b.ReportMetric(elapsed/float64(messages), "ns/message")
	b.ReportMetric(elapsed/float64(events)/queue, "queues")
	b.ReportMetric(float64(simulated)/elapsed, "sim-s/s")
}

// bareQueue returns how many nanoseconds it takes to pop the first event and push another, among as many
// as the yardstick has pending: messages and timers that come soon, and the timeouts of its clients.
func bareQueue() float64 {
	const near, late, times = 15, 60, 1 << 18
	fastest := math.Inf(1)
	for range 5 {
		var q vtime.Queue
		push := func(after vtime.Duration, now vtime.Time, ordinal uint64) {
			q.Push(vtime.Event{Key: vtime.MakeKey(now.Add(after), vtime.ClassMessage, 1, ordinal)})
		}
		for i := range uint64(near) {
			push(span(i), 0, i)
		}
		for i := range uint64(late) {
			push(vtime.Minute, 0, near+i)
		}
		began := time.Now()
		for i := range uint64(times) {
			e, _ := q.Pop()
			push(span(i), e.At, near+late+i)
		}
		fastest = min(fastest, float64(time.Since(began).Nanoseconds())/times)
	}
	return fastest
}

// span is 1 to 10 ms, spread as the latencies of messages are.
func span(i uint64) vtime.Duration {
	spread := i * 0x9e3779b97f4a7c15 >> 40 // below 2^24: 16.8 ms
	return vtime.Millisecond + vtime.Duration(spread)*9/16
}
