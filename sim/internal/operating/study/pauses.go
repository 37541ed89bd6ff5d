package study

import (
	"fmt"
	"time"

	"raftkv/sim/internal/batch/caveat"
)

// lacksPauses reports whether the best setting of an imported system wins only because the scenario
// is incomplete. A configuration file does not say how long servers pause. Without pauses, nothing
// deposes a healthy leader, so the shortest election timeout wins however short it is.
func (r *Report) lacksPauses() bool {
	if r.System == "" || r.choice < 0 || caveat.HasPauses(r.Rows[r.choice].Scenario) {
		return false
	}
	chosen := r.Rows[r.choice].minTimeout()
	hasLonger := false
	for i := range r.Rows {
		row := &r.Rows[i]
		if row.Scenario == nil {
			continue
		}
		if row.minTimeout() < chosen {
			return false // the runs do show the cost of a shorter timeout
		}
		hasLonger = hasLonger || row.minTimeout() > chosen
	}
	return hasLonger
}

// minTimeout returns the shortest election timeout of a row, in nanoseconds.
func (r *Row) minTimeout() int64 {
	shortest, _ := r.Scenario.Cluster.Server.ElectionTimeout.Bounds()
	return shortest
}

// pauseRequest asks for the longest pause of a server, and says how to add it to the study. The
// interval is short, so that pauses occur before the crash. It is not round, because pauses that
// last a multiple of it follow each other without a gap, and act as one longer pause.
func (r *Report) pauseRequest() string {
	request := "No recommendation: servers never pause in this scenario, so the shortest " +
		"election timeout always wins. Measure the longest pause of your servers, such as 300ms, " +
		`and add: -set 'nemesis={kinds={pause=1},every="970ms",lasts="300ms"}' ` +
		"-set expect.max_leaders=2."
	if r.System == "etcd" {
		const roundTrips = 10
		roundTrip := time.Duration(r.Rows[r.choice].Scenario.Cluster.Network.RoundTrip())
		request += fmt.Sprintf(" etcd's tuning guide recommends a timeout of at least %d round "+
			"trips, which is %v here.",
			roundTrips, (roundTrips * roundTrip).Round(time.Millisecond))
	}
	return request
}
