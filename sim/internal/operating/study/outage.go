package study

import (
	"fmt"
	"math"
)

// No other metric need show an outage. A closed loop has one request per client in it, however long
// it lasts, so a cluster that has stopped can have the best percentiles.

// outageNote returns a warning if the recommended setting is unavailable for significantly longer
// than another, or "" otherwise.
func (r *Report) outageNote() string {
	other := r.moreAvailable()
	if other < 0 {
		return ""
	}
	outage, _ := MetricNamed(DefaultMetric)
	return fmt.Sprintf("Trade-off: it is unavailable for longer (%s, compared with %s for %s).",
		r.value(r.choice, outage), r.value(other, outage), r.withKey(r.label(other)))
}

// moreAvailable returns the most available of the eligible cells that are unavailable for
// significantly less time than the recommended one. It returns -1 if there is none, or if the study
// already compares by unavailability.
func (r *Report) moreAvailable() int {
	outage, _ := MetricNamed(DefaultMetric)
	if r.By == outage {
		return -1
	}
	found := -1
	shortest := math.Inf(1)
	for i := range r.Rows {
		if !r.Rows[i].eligible() || r.loss(r.choice, i, outage).Low() <= r.ordinaryWait(i) {
			continue
		}
		if mean := r.meanOf(i, DefaultMetric); mean < shortest {
			found, shortest = i, mean
		}
	}
	return found
}

// ordinaryWait returns how much longer than other the recommended setting may go without a response
// merely because its requests take time. That is its median latency, unless it has lost a leader.
func (r *Report) ordinaryWait(other int) float64 {
	wait := r.meanOf(r.choice, "p50")
	if r.Rows[r.choice].Scenario.Cluster.HasOpenLoop() {
		// In an open loop, the backlog of an outage can raise the median itself.
		wait = min(wait, r.meanOf(other, "p50"))
	}
	if lostLeader := !math.IsNaN(r.meanOf(r.choice, "failover")); lostLeader || math.IsNaN(wait) {
		return 0
	}
	return wait
}

// meanOf returns a cell's mean of the named metric, or NaN if no run has a value.
func (r *Report) meanOf(cell int, metric string) float64 {
	m, _ := MetricNamed(metric)
	return r.Rows[cell].Estimates[m.index()].Mean
}
