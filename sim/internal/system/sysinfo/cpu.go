package sysinfo

import "runtime/metrics"

// RunnableGoroutines returns the number of running or runnable goroutines, excluding the caller.
func RunnableGoroutines() uint64 {
	samples := []metrics.Sample{
		{Name: "/sched/goroutines/running:goroutines"},
		{Name: "/sched/goroutines/runnable:goroutines"},
	}
	metrics.Read(samples)
	return max(1, samples[0].Value.Uint64()+samples[1].Value.Uint64()) - 1
}
