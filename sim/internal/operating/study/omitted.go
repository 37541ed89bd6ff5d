package study

import (
	"fmt"
	"slices"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/vtime"
)

// A request that does not complete has no latency. A setting can therefore improve its percentiles
// by failing its slowest requests.

// requests describes what the latencies of a run omit.
type requests struct {
	Due      int `json:"due"`      // number of requests that were due
	Answered int `json:"answered"` // number of those that completed
	// the median latency if the others rank as the slowest; 0 if it is one of them
	P50 vtime.Duration `json:"p50_ns"`
	P99 vtime.Duration `json:"p99_ns"` // the same for the 99th percentile
}

func requestsOf(r *lab.Result) *requests {
	n := &r.Numbers
	return &requests{n.Due, n.Answered, n.LatencyOfDue.P50, n.LatencyOfDue.P99}
}

// omitted returns the fraction of the due requests that did not complete.
func (q *requests) omitted() float64 { return float64(q.Due-q.Answered) / float64(max(q.Due, 1)) }

// percentile returns the latency m over all due requests, or 0 if it is unknown. It also returns
// the fraction of requests that may be slower than m.
func (q *requests) percentile(m *Metric) (latency vtime.Duration, tail float64) {
	switch m.Name {
	case "p50":
		return q.P50, 0.5
	case "p99":
		return q.P99, 0.01
	}
	return 0, 0
}

func (m *Metric) isLatency() bool {
	return m != nil && slices.Contains([]string{"p50", "p99", "longest"}, m.Name)
}

// hasLatency reports whether the run has a latency, and says what that omits.
func (r *run) hasLatency() bool { return r.Requests != nil && r.Requests.Answered > 0 }

// leadOver returns by how much the latency m of r is lower than that of other plus allowance. It
// also returns the part of that lead which remains if the requests that only r omits are slow.
func (r *run) leadOver(other *run, m *Metric, allowance float64) (apparent, certain float64) {
	limit := other.Measures[m.index()] + allowance
	apparent = limit - r.Measures[m.index()]
	excess := r.Requests.omitted() - other.Requests.omitted()
	own, tail := r.Requests.percentile(m)
	switch others, _ := other.Requests.percentile(m); {
	case excess <= 0:
		certain = apparent
	case own != 0:
		certain = float64(others-own) + allowance
	case excess <= tail*(1-other.Requests.omitted()):
		longest, _ := MetricNamed("longest")
		certain = max(0, limit-r.Measures[longest.index()])
	}
	return apparent, min(apparent, certain)
}

// leadsByOmission reports whether m is a latency, cell omits more requests than other, and that may
// explain nearly all of its lead; see [run.leadOver].
func (r *Report) leadsByOmission(cell, other int, m *Metric, allowance float64) bool {
	if !m.isLatency() {
		return false
	}
	var apparent, certain, excess float64
	for _, runs := range r.runs {
		if a, b := &runs[cell], &runs[other]; a.hasLatency() && b.hasLatency() {
			seems, is := a.leadOver(b, m, allowance)
			apparent, certain = apparent+seems, certain+is
			excess += a.Requests.omitted() - b.Requests.omitted()
		}
	}
	return excess > 0 && apparent > 0 && certain <= tolerance*apparent
}

// onlyLooksBest reports whether the best cell leads some eligible cell by omission.
func (r *Report) onlyLooksBest() bool {
	for i := range r.Rows {
		if r.Rows[i].eligible() && r.leadsByOmission(r.best, i, r.By, 0) {
			return true
		}
	}
	return false
}

// omissionNote names the settings that only look better, or returns "" if there are none.
func (r *Report) omissionNote() string {
	var labels []string
	for i := range r.Rows {
		if r.Rows[i].omitsMore {
			labels = append(labels, r.setting(i))
		}
	}
	if labels == nil {
		return ""
	}
	return fmt.Sprintf("Excluded because the lower %s omits more requests, which did not "+
		"complete: %s.", r.By.noun, joinLabels(labels, "and"))
}

// p99Requests is the number of requests below which the p99 of a run is its maximum.
const p99Requests = 100

// warnings returns the reasons why the figures that the study compares may mislead.
func (r *Report) warnings() (all []string) {
	isOld := func(one *run) bool { return one.Requests == nil }
	omits := func(one *run) bool { return one.Requests.omitted() > 0 }
	isShort := func(one *run) bool { return one.Requests.Answered < p99Requests }
	eligible := r.cellsWith(func(*run) bool { return true })
	if r.cellsWith(isOld) > 0 {
		return []string{"Warning: an older version measured these runs, with other definitions " +
			"of latency, throughput, and the completion rate."}
	}
	if (r.By.isLatency() || r.Then.isLatency()) && eligible > 0 && r.cellsWith(omits) == eligible {
		all = append(all, "Warning: with every setting, the latency omits requests that did not "+
			"complete. To include them, set workload.retry or a longer workload.timeout.")
	}
	if (r.By.Name == "p99" || r.tieBreaker().Name == "p99") && r.cellsWith(isShort) > 0 {
		all = append(all, fmt.Sprintf("Warning: some runs complete fewer than %d requests. The "+
			"p99 of such a run is its maximum, which tends to be too low. Raise "+
			"workload.requests_per_client.", p99Requests))
	}
	return all
}

// cellsWith returns the number of eligible cells that have a matching run.
func (r *Report) cellsWith(matches func(*run) bool) (count int) {
	for i := range r.Rows {
		inCell := func(runs []run) bool { return runs[i].Status != "" && matches(&runs[i]) }
		if r.Rows[i].eligible() && slices.ContainsFunc(r.runs, inCell) {
			count++
		}
	}
	return count
}
