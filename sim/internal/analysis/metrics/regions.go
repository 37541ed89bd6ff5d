package metrics

import (
	"slices"

	"raftkv/sim/internal/vtime"
)

// Region holds the metrics of the clients in one region.
type Region struct {
	Name     string // "" for the clients that have no region
	Answered int
	Latency  Latency // zero if no request completed
}

// regionMeter collects latencies by the region of the client.
type regionMeter struct {
	names     []string           // the regions, in the order of their first clients
	ofClient  []int              // an index into names for each client, starting with client 1
	latencies [][]vtime.Duration // parallel to names; nil if there is only one region
}

// SetRegions gives the region of each client, starting with client 1. Call it after Reset.
func (m *Meter) SetRegions(ofClient []string) {
	r := &m.regions
	for _, name := range ofClient {
		if !slices.Contains(r.names, name) {
			r.names = append(r.names, name)
		}
		r.ofClient = append(r.ofClient, slices.Index(r.names, name))
	}
	if len(r.names) > 1 {
		r.latencies = make([][]vtime.Duration, len(r.names))
	}
}

// add records the latency of a request. It ignores the requests of manual steps, whose clients are
// numbered after those of the scenario.
func (r *regionMeter) add(client uint32, latency vtime.Duration) {
	if r.latencies != nil && int(client) <= len(r.ofClient) {
		i := r.ofClient[client-1]
		r.latencies[i] = append(r.latencies[i], latency)
	}
}

// Regions returns the metrics of each region that has a client, or nil if there is only one.
func (m *Meter) Regions() (all []Region) {
	for i, latencies := range m.regions.latencies {
		region := Region{Name: m.regions.names[i], Answered: len(latencies)}
		if len(latencies) > 0 {
			region.Latency = LatencyOf(latencies)
		}
		all = append(all, region)
	}
	return all
}
