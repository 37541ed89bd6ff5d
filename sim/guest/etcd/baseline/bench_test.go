//go:build unix

package baseline

import (
	"runtime"
	"syscall"
	"testing"
	"time"

	"raftkv/scenarios"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// BenchmarkBare compares the full simulator running raft/ with the [bare] simulator running etcd's
// library. It alternates between the two on the workload of scenarios/bench.toml.
//
// The ratio metric is the full simulator's speed divided by the bare one's, where speed is
// simulated time per CPU time. The other metrics show that both do comparable work; each response
// corresponds to a committed entry. The simulator runs all checks.
func BenchmarkBare(b *testing.B) {
	var l lab.Lab
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // keep the garbage collector off idle CPUs
	text, _ := scenarios.Read("bench")
	s, err := scenario.Parse("bench.toml", text)
	must(err)
	var ours, theirs work
	for seed := uint64(1); b.Loop(); seed++ {
		runtime.GC() // charge each side only for its own garbage
		began := cpuTime()
		r := l.Run(s, seed, nil)
		ours.add(began, time.Duration(r.Simulated), r.Marks[coverage.OfKind(record.Delivered)],
			uint64(r.Ops.Answered()))

		runtime.GC()
		began = cpuTime()
		bare := runBare(seed)
		theirs.add(began, bare.now, bare.delivered, bare.answered)
	}
	ours.report(b, "ours")
	theirs.report(b, "bare")
	b.ReportMetric(ours.speed()/theirs.speed(), "ratio")
	b.ReportMetric(0, "ns/op")
}

// cpuTime returns the CPU time that the process has used.
func cpuTime() time.Duration {
	var used syscall.Rusage
	must(syscall.Getrusage(syscall.RUSAGE_SELF, &used))
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// work accumulates the totals of several runs and their CPU time.
type work struct {
	took, simulated     time.Duration
	delivered, answered uint64
}

func (w *work) add(began, simulated time.Duration, delivered, answered uint64) {
	w.took += cpuTime() - began
	w.simulated += simulated
	w.delivered += delivered
	w.answered += answered
}

// speed returns the simulated seconds per second of CPU time.
func (w *work) speed() float64 { return w.simulated.Seconds() / w.took.Seconds() }

func (w *work) report(b *testing.B, name string) {
	b.ReportMetric(w.speed(), name+"-sim-s/s")
	b.ReportMetric(float64(w.delivered)/w.simulated.Seconds(), name+"-messages/sim-s")
	b.ReportMetric(float64(w.answered)/w.simulated.Seconds(), name+"-answers/sim-s")
}
