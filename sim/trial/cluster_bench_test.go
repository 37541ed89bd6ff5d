package trial_test

import (
	"runtime"
	"testing"
	"time"

	"raftkv/sim/internal/system/sysinfo"
	"raftkv/sim/trial"
)

// reportRatio alternates between two sizes of a test, and reports the ratio of their CPU times.
func reportRatio(b *testing.B, small, large int, calls func(c *trial.Cluster, size int)) {
	cost := func(size int) time.Duration {
		runtime.GC()
		before := sysinfo.CPUTime()
		trial.DriveCluster(b, func(c *trial.Cluster) { calls(c, size) })
		return sysinfo.CPUTime() - before
	}
	var ofSmall, ofLarge time.Duration
	for b.Loop() {
		ofSmall += cost(small)
		ofLarge += cost(large)
	}
	b.ReportMetric(float64(ofSmall)/float64(b.N), "small-cpu-ns/op")
	b.ReportMetric(float64(ofLarge)/float64(b.N), "large-cpu-ns/op")
	b.ReportMetric(float64(ofLarge)/float64(max(ofSmall, 1)), "ratio")
}

// BenchmarkConcurrently compares 16,000 functions with 1,000. The ratio should be at most 20.
func BenchmarkConcurrently(b *testing.B) {
	reportRatio(b, 1000, 16_000, func(c *trial.Cluster, n int) { staggeredWrites(c, n) })
}

// BenchmarkClusterKeys compares 3,000 keys with two. The ratio should be at most 1.3.
func BenchmarkClusterKeys(b *testing.B) { reportRatio(b, 2, 3000, writeKeys) }
