package sysinfo

import "runtime/metrics"

// Busy returns how many goroutines compute, or would if there was a processor for them, besides the
// one that asks.
func Busy() uint64 {
	samples := []metrics.Sample{
		{Name: "/sched/goroutines/running:goroutines"},
		{Name: "/sched/goroutines/runnable:goroutines"},
	}
	metrics.Read(samples)
	return max(1, samples[0].Value.Uint64()+samples[1].Value.Uint64()) - 1
}
