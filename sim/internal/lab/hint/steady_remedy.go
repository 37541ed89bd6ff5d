package hint

import (
	"fmt"
	"strings"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/client"
)

// remedy says which keys turn the load into that of the twin. If none does, the load is already
// steady, and remedy returns nil.
func (p *repetition) remedy(l steadyLimit, twin *client.Config) *Hint {
	own := &p.s.Cluster.Client
	var remove, pools, set, steps []string
	add := func(list *[]string, isNeeded bool, key string) {
		if isNeeded {
			*list = append(*list, key)
		}
	}
	arrivals := func(a client.Arrivals) string {
		return fmt.Sprintf(`arrivals = {rate = %s, dist = "constant"}`, formatRate(a.Rate))
	}

	const count, think = "workload.requests_per_client", "workload.think_time"
	add(&remove, len(own.Script) > 0, "workload.script")
	add(&remove, own.Others && len(own.Script) > 0, "workload.random_others")
	add(&remove, p.s.Has(count), count)
	add(&remove, p.s.Has(think) && twin.Arrivals.Rate > 0, think)
	add(&remove, own.BurstPause != 0, "workload.bursts")
	for i, pool := range own.Plan.Pools {
		if even := twin.Plan.Pools[i]; even != pool {
			name := fmt.Sprintf("workload.pool[%d].", i)
			add(&remove, pool.ThinkTime != nil, name+"think_time")
			add(&remove, pool.Requests != nil, name+"requests_per_client")
			add(&remove, pool.Stop != nil, name+"stop")
			hasOtherRate := even.Arrivals.Rate != pool.Apply(own).Arrivals.Rate
			add(&pools, hasOtherRate, name+arrivals(*even.Arrivals))
		}
	}

	start := twin.Plan.Start
	stop := twin.Plan.Stop
	ownStop := min(own.Plan.Stop, vtime.Time(p.s.Cluster.Duration))
	add(&set, start != own.Plan.Start, fmt.Sprintf(`start = "%v"`, start.Sub(0)))
	add(&set, stop != ownStop, fmt.Sprintf(`stop = "%v"`, stop.Sub(0)))
	add(&set, twin.Arrivals.Rate != own.Arrivals.Rate, arrivals(twin.Arrivals))
	add(&set, l.key == ratioKey && !own.Route.Discovers(), `route = "discover"`)
	add(&set, l.key != ratioKey && twin.Retry != own.Retry, fmt.Sprintf(`retry = "%v"`, twin.Retry))

	add(&steps, remove != nil, "remove "+text.JoinAnd(remove))
	add(&steps, pools != nil, "set "+text.JoinAnd(pools))
	add(&steps, set != nil, "set")
	add(&steps, steps == nil && l.key == outageKey && twin.Retry == 0,
		"use "+ratioKey+" instead, which counts rejected requests")
	if steps == nil {
		return nil
	}
	says := smallerValues(own, twin) + "To test that limit, " + strings.Join(steps, ", and ")
	if set == nil {
		return &Hint{Says: says + "."}
	}
	return &Hint{Says: says, Add: "[workload]\n" + strings.Join(set, "\n")}
}

// smallerValues returns a sentence that names each value size that the twin has reduced, or "".
func smallerValues(own, twin *client.Config) string {
	var keys []string
	if size := twin.ValueSize.Usual(); size < own.ValueSize.Usual() {
		keys = append(keys, fmt.Sprintf("workload.value_size = %d", size))
	}
	for i, pool := range twin.Plan.Pools {
		size := pool.Apply(twin).ValueSize.Usual()
		if size < own.Plan.Pools[i].Apply(own).ValueSize.Usual() {
			keys = append(keys, fmt.Sprintf("workload.pool[%d].value_size = %d", i, size))
		}
	}
	if keys == nil {
		return ""
	}
	return "Their values were smaller, to save memory, so set " + text.JoinAnd(keys) + ". "
}
