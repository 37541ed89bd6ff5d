package study

import "fmt"

// A faster setting makes more events, so it may be the only one that reaches max_events. That is no
// reason to recommend a slower one.

// needsEvents reports whether a cell may be the one to recommend, but has healthy runs that reached
// max_events. Such a cell has no other failure, and is not clearly worse than the best. Its runs
// are shorter than the others, so only a metric that cannot improve later can show that.
func (r *Report) needsEvents(cell int) bool {
	if row := &r.Rows[cell]; row.limited == 0 || row.limited < row.failed {
		return false
	}
	isWorse := r.best >= 0 && r.By.onlyWorsens() && r.loss(cell, r.best, r.By).Low() > r.threshold()
	return !isWorse
}

// onlyWorsens reports whether m is a total or a maximum, which the rest of a run cannot improve.
// A percentile or a rate can improve, as when an early fault dominates a short run.
func (m *Metric) onlyWorsens() bool {
	switch m.Name {
	case "outage", "longest", "leaderless", "failover", "elections", "downtime", "standstill",
		"marginless", "staleness", "recovery":
		return true
	}
	return false
}

// eventsNeeded returns a value of max_events that suffices for all cells that need more events, and
// those cells.
func (r *Report) eventsNeeded() (limit uint64, cells []int) {
	for i := range r.Rows {
		if r.needsEvents(i) {
			limit = max(limit, r.Rows[i].eventsNeeded)
			cells = append(cells, i)
		}
	}
	return limit, cells
}

// lacksEvents reports whether the study needs a higher max_events to recommend a setting.
func (r *Report) lacksEvents() bool {
	_, cells := r.eventsNeeded()
	return cells != nil
}

// eventsRequest names the settings that need more events, and a limit that suffices.
func (r *Report) eventsRequest() []string {
	limit, cells := r.eventsNeeded()
	reason := "runs reached max_events while the cluster was still answering requests."
	if len(r.Rows) > 1 {
		var settings []string
		for _, i := range cells {
			settings = append(settings, r.setting(i))
		}
		reason = joinLabels(settings, "or") + " may be the best, but its " + reason
	}
	return []string{
		"Inconclusive: " + reason,
		fmt.Sprintf("Shorten the load, or use -set max_events=%d.", limit),
	}
}
