package lab

import (
	"fmt"
	"testing"

	"raftkv/sim/scenario"
)

// TestPools_AllocateNothingWhileIdle lets a cluster idle between the end of its load and a late fault.
func TestPools_AllocateNothingWhileIdle(t *testing.T) {
	measure := func(idle string) (events uint64, allocations int) {
		s, err := scenario.Parse("idle.toml", fmt.Appendf(nil, `num_clients = 0
			duration = "2m"
			fault = [{at = %q, do = "crash", node = "n2", for = "1s"}]
			workload.stop = "1s"
			workload.think_time = "100ms"
			workload.pool = [{name = "a", num_clients = 2}, {name = "b", num_clients = 2}]`, idle))
		if err != nil {
			t.Fatal(err)
		}
		var l Lab
		allocations = int(testing.AllocsPerRun(1, func() { events = l.Run(s, 1, nil).Events }))
		return events, allocations
	}
	shortEvents, short := measure("2s")
	longEvents, long := measure("1m")
	if events := int(longEvents - shortEvents); events < 10_000 || long-short > events/100 {
		t.Errorf("got %d allocations in %d idle events, want at most 1%% in at least 10,000", long-short, events)
	}
}
