package lab

import (
	"fmt"
	"runtime/debug"
	"testing"

	"raftkv/sim/internal/system/sysinfo"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// BenchmarkPreload measures the time and the peak memory for filling five servers with values of 1 KB.
func BenchmarkPreload(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // as in the command
	for _, keys := range []int{10_000, 100_000} {
		b.Run(fmt.Sprint("keys=", keys), func(b *testing.B) {
			s, err := scenario.Parse("preload.toml", fmt.Appendf(nil, `network.latency = "200us"
[workload]
keys = {count = %d}
value_size = 1000
pool = [{name = "load", num_clients = 500, preload = true}]`, keys))
			if err != nil {
				b.Fatal(err)
			}
			var peak uint64
			sample := func(r *record.Record) {
				if r.Kind == record.SnapshotTaken || r.Kind == record.Finished {
					held, _ := sysinfo.MemoryUsage()
					peak = max(peak, held)
				}
			}
			debug.FreeOSMemory()
			for b.Loop() {
				if r := new(Lab).Run(s, 1, sample); r.Status != Pass || r.Ops.OK < keys {
					b.Fatalf("%v with %+v", r.Status, r.Ops)
				}
			}
			b.ReportMetric(float64(peak>>20), "peak-MB")
		})
	}
}
