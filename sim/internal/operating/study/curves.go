package study

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/render/chart"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

// loadAxis returns the index of the axis that varies the load, or -1. A rate takes precedence,
// because the clients of an open loop share it.
func (r *Report) loadAxis() int {
	for _, key := range []string{"arrivals.rate", "arrivals", "num_clients"} {
		varies := func(a Axis) bool { return r.loadKey(a) == key && len(a.Values) > 1 }
		if i := slices.IndexFunc(r.Axes, varies); i >= 0 {
			return i
		}
	}
	return -1
}

// poolKey matches a key of a pool, and captures the pool's index and the rest of the key.
var poolKey = regexp.MustCompile(`^workload\.pool\[(\d+)\]\.(.+)`)

// loadKey returns the key of an axis without the table of its load. It returns "" for a key of a
// background pool, whose requests the throughput excludes.
func (r *Report) loadKey(a Axis) string {
	match := poolKey.FindStringSubmatch(a.Key)
	if match == nil {
		return strings.TrimPrefix(a.Key, "workload.")
	}
	i, _ := strconv.Atoi(match[1])
	isMeasured := func(row Row) bool {
		if row.Scenario == nil {
			return false
		}
		pools := row.Scenario.Cluster.Client.Plan.Pools
		return i < len(pools) && !pools[i].Background && !pools[i].Preload
	}
	if !slices.ContainsFunc(r.Rows, isMeasured) {
		return ""
	}
	return match[2]
}

// curves returns the chart of latency against throughput, or nil if the study does not vary the
// load or has measured nothing. It shows the latency that the study compares by, or the median.
func (r *Report) curves() *chart.Curves {
	load := r.loadAxis()
	if load < 0 {
		return nil
	}
	median, _ := MetricNamed("p50")
	candidates := []*Metric{r.By, r.Then, median}
	latency := candidates[slices.IndexFunc(candidates, (*Metric).isLatency)]
	c := &chart.Curves{
		Title: latency.noun + " against throughput",
		About: "labeled by " + text.Line(shortKey(r.Axes[load])),
	}
	for cell := range r.Rows {
		if valueIndex(r.Axes, cell, load) > 0 {
			continue
		}
		if curve := r.curve(cell, load, latency); curve.Points != nil {
			c.Curves = append(c.Curves, curve)
		}
	}
	if c.Curves == nil {
		return nil
	}
	return c
}

// curve returns the measured cells that differ from first only on the axis load, by rising load.
func (r *Report) curve(first, load int, latency *Metric) (c chart.Curve) {
	var others []string
	for k := range r.Axes {
		if k != load {
			others = append(others, r.valueOf(k, valueIndex(r.Axes, first, k)))
		}
	}
	c.Name = text.Line(joinValues(others))

	throughput, _ := MetricNamed("throughput")
	done, _ := MetricNamed("answered")
	labels := abbreviate(r.Axes[load].Values)
	for _, cell := range r.byLoad(first, load) {
		row := &r.Rows[cell]
		mean := func(m *Metric) float64 { return row.Estimates[m.index()].Mean }
		if row.ran == 0 || math.IsNaN(mean(throughput)) {
			continue
		}
		c.Points = append(c.Points, chart.CurvePoint{
			Load:       text.Line(labels[valueIndex(r.Axes, cell, load)]),
			Throughput: int64(math.Round(1000 * mean(throughput))),
			Latency:    vtime.Duration(math.Round(mean(latency))),
			IsFlawed:   mean(done) < 100 || row.failed > 0,
			About: fmt.Sprintf("%s: %s ops/s, %s %s, %s done; %s",
				text.Line(r.withKey(r.label(cell))), r.value(cell, throughput), latency.head,
				r.value(cell, latency), r.value(cell, done), r.verdict(cell)),
		})
	}
	return c
}

// byLoad returns the cells along the axis load that begin with first, sorted by their quantities.
func (r *Report) byLoad(first, load int) (cells []int) {
	for v := range r.Axes[load].Values {
		cells = append(cells, first+v*stride(r.Axes, load))
	}
	slices.SortStableFunc(cells, func(a, b int) int {
		_, x := parseQuantities(r.Rows[a].Values[load])
		_, y := parseQuantities(r.Rows[b].Values[load])
		return slices.Compare(x, y)
	})
	return cells
}
