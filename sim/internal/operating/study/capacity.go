package study

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// loadSeries returns, for each curve of a study of load, the cells that have a throughput and have
// passed with every seed. Each series is sorted by rising load, and none is empty.
func (r *Report) loadSeries() (all [][]int) {
	load := r.loadAxis()
	lacksResult := func(cell int) bool {
		row := &r.Rows[cell]
		return row.ran == 0 || row.failed > 0 || math.IsNaN(r.meanOf(cell, "throughput"))
	}
	for first := range r.Rows {
		if load < 0 || valueIndex(r.Axes, first, load) > 0 {
			continue
		}
		if cells := slices.DeleteFunc(r.byLoad(first, load), lacksResult); len(cells) > 0 {
			all = append(all, cells)
		}
	}
	return all
}

// peaks returns the cell with the highest throughput of each curve. Of equal cells, it returns the
// one with the lowest load.
func (r *Report) peaks() (cells []int) {
	for _, series := range r.loadSeries() {
		cells = append(cells, slices.MaxFunc(series, func(a, b int) int {
			return cmp.Compare(r.meanOf(a, "throughput"), r.meanOf(b, "throughput"))
		}))
	}
	return cells
}

// peakNote gives the highest throughput of each curve. It returns "" if the load does not vary.
func (r *Report) peakNote() string {
	throughput, _ := MetricNamed("throughput")
	var parts []string
	for _, cell := range r.peaks() {
		peak := r.scaleOf(throughput).text(r.Rows[cell].Estimates[throughput.index()], false)
		parts = append(parts, fmt.Sprintf("%s ops/s for %s", peak, r.withKey(r.label(cell))))
	}
	if parts == nil {
		return ""
	}
	return "Highest throughput: " + strings.Join(parts, "; ") + "."
}

// capacityWarnings returns the reasons why the highest throughput may not be the capacity.
func (r *Report) capacityWarnings() (all []string) {
	if cells := r.movedCells(); cells != nil {
		all = append(all, fmt.Sprintf("Warning: the load moved to a leader without slow_cpu%s, "+
			"and that leader's steps take no time. To keep the first leader, raise "+
			"raft.election_timeout.", r.forCells(cells)))
	}
	if cells := r.risingCells(); cells != nil {
		all = append(all, fmt.Sprintf("Warning: throughput still rises at the highest load%s, so "+
			"the capacity may be higher.", r.forCells(cells)))
	}
	return all
}

// forCells returns a phrase such as " for a and b", or "" if the study has only one cell.
func (r *Report) forCells(cells []int) string {
	if len(r.Rows) == 1 {
		return ""
	}
	var labels []string
	for _, cell := range cells {
		labels = append(labels, r.withKey(r.label(cell)))
	}
	return " for " + joinLabels(labels, "and")
}

// movedCells returns the cells in which the load of some run moved to a leader without slow_cpu.
func (r *Report) movedCells() (cells []int) {
	for i := range r.Rows {
		if slices.ContainsFunc(r.runs, func(runs []run) bool { return runs[i].LoadMoved }) {
			cells = append(cells, i)
		}
	}
	return cells
}

// risingCells returns the cells at the highest load of the curves that still rise there. A rise
// that comes with a faster leader says nothing about the capacity.
func (r *Report) risingCells() (cells []int) {
	moved := r.movedCells()
	for _, series := range r.loadSeries() {
		if len(series) < 2 {
			continue
		}
		before := series[len(series)-2]
		last := series[len(series)-1]
		if r.hasHighestLoad(last) && !slices.Contains(moved, last) && r.rises(before, last) {
			cells = append(cells, last)
		}
	}
	return cells
}

// hasHighestLoad reports whether no cell of the same curve was run with a higher load.
func (r *Report) hasHighestLoad(cell int) bool {
	load := r.loadAxis()
	curve := r.byLoad(cell-valueIndex(r.Axes, cell, load)*stride(r.Axes, load), load)
	higher := curve[slices.Index(curve, cell)+1:]
	return !slices.ContainsFunc(higher, func(i int) bool { return r.Rows[i].ran > 0 })
}

// rises reports whether throughput grows by more than the tolerance from one cell to the next.
// Loads that are close together leave no room for that, so half the growth of the load suffices.
func (r *Report) rises(from, to int) bool {
	load := r.loadAxis()
	margin := tolerance
	_, low := parseQuantities(r.Rows[from].Values[load])
	_, high := parseQuantities(r.Rows[to].Values[load])
	if len(low) == 1 && len(high) == 1 && high[0] > low[0] {
		margin = min(margin, (high[0]/low[0]-1)/2)
	}
	return r.meanOf(to, "throughput") > (1+margin)*r.meanOf(from, "throughput")
}

// A leaderWatch detects that the load of a run moves from a leader with slow_cpu to one without.
// The end of the fault is no such move. The zero value is ready to use.
type leaderWatch struct {
	faults     tracker.Faults
	leader     raft.ServerID // winner of the last election
	slowLeader raft.ServerID // last server that had slow_cpu as the leader
	loadMoved  bool
}

// sink returns the observer for a run of s. It is nil if s has no slow_cpu fault, because an
// observer slows a run down.
func (w *leaderWatch) sink(s *scenario.Scenario) record.Sink {
	isSlowCPU := func(f fault.Fault) bool { return f.Do == record.SlowCPU }
	if !slices.ContainsFunc(s.Cluster.Faults, isSlowCPU) {
		return nil
	}
	return w.observe
}

func (w *leaderWatch) observe(r *record.Record) {
	w.faults.Observe(r)
	if r.Kind == record.BecameLeader {
		w.leader = r.Server
	}
	isResponse := r.Kind == record.Returned && r.Outcome.Answered()
	if w.isSlow(w.leader) {
		w.slowLeader = w.leader
	} else if isResponse && r.Server == w.leader && w.isSlow(w.slowLeader) {
		w.loadMoved = true
	}
}

func (w *leaderWatch) isSlow(id raft.ServerID) bool {
	return slices.ContainsFunc(w.faults.Active(), func(f tracker.Fault) bool {
		return f.Verb == record.SlowCPU && f.Targets.Has(id)
	})
}
