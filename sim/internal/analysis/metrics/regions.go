package metrics

import (
	"slices"

	"raftkv/sim/internal/vtime"
)

// Region holds the metrics of the clients in one region.
type Region struct {
	Name     string // "" for the clients that have no region
	Answered int
	Omitted  int     // requests that were due but did not complete
	Latency  Latency // zero if no request completed
}

// regionMeter collects latencies by the region of the client.
type regionMeter struct {
	names     []string           // the regions, in the order of their first clients
	ofClient  []int              // an index into names for each client, starting with client 1
	latencies [][]vtime.Duration // parallel to names; nil if there is only one region
	sent      []int              // parallel to latencies
}

// unmeasured is the index of the region of a background client.
const unmeasured = -1

// SetRegions gives the region of each client, starting with client 1. Call it after Reset.
func (m *Meter) SetRegions(ofClient []string) {
	r := &m.regions
	for i, name := range ofClient {
		if p := m.poolOf(uint32(i + 1)); p != nil && p.IsBackground {
			r.ofClient = append(r.ofClient, unmeasured)
			continue
		}
		if !slices.Contains(r.names, name) {
			r.names = append(r.names, name)
		}
		r.ofClient = append(r.ofClient, slices.Index(r.names, name))
	}
	if len(r.names) > 1 {
		r.latencies = make([][]vtime.Duration, len(r.names))
		r.sent = make([]int, len(r.names))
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

// addSent counts a request, unless [regionMeter.add] ignores it.
func (r *regionMeter) addSent(client uint32) {
	if r.latencies != nil && int(client) <= len(r.ofClient) {
		r.sent[r.ofClient[client-1]]++
	}
}

// Regions returns the metrics of each region that has a client, or nil if there is only one. The
// function unsent returns the number of a client's requests that were due but never sent.
func (m *Meter) Regions(unsent func(client uint32) uint32) (all []Region) {
	r := &m.regions
	if r.latencies == nil {
		return nil
	}
	for i, times := range r.latencies {
		all = append(all, Region{r.names[i], len(times), r.sent[i] - len(times), LatencyOf(times)})
	}
	for client, i := range r.ofClient {
		if i != unmeasured {
			all[i].Omitted += int(unsent(uint32(client + 1)))
		}
	}
	return all
}
