// Package chart draws SVG charts for reports. The charts of a run show latency, throughput, and
// leaders over time, with faults as gray bands, and the latency distribution. Each comes as a
// self-contained SVG document and as CSV data.
//
// Start reading at [Chart], which collects data from the records of a run, and [Chart.Pictures],
// which draws it. A [Diagram] is a space-time diagram of messages, and a [Comparison] plots a
// metric over the settings of a study. The shared SVG primitives are in drawing.go.
//
// All arithmetic uses integers, so the same run produces the same bytes on every machine.
package chart

import (
	"slices"

	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Picture is a rendered chart of a run.
type Picture struct {
	Name  string // base name of its files, such as "latency"
	Title string // text for a heading or caption
	// SVG is a complete document. It can also be inlined in an HTML page with other charts. The
	// page can override its colors with CSS variables such as --chart-paper and --chart-ink; see
	// palette.go.
	SVG []byte
	CSV []byte // the plotted data
}

// Names returns the names of the charts of a run, in the order of [Chart.Pictures].
func Names() []string { return []string{"latency", "throughput", "leaders", "distribution"} }

// Chart collects the data for the charts of one run. The zero value is ready to use.
type Chart struct {
	Protocol string         // the servers' protocol, which selects the terminology
	Origin   *record.Origin // set for real servers' logs; nil for a simulated run

	end         vtime.Time // time of the last record
	lastRequest vtime.Time // when a request of any pool was last sent or returned
	requests    requests
	pools       []pool
	faults      faults
	servers     servers

	leaderless vtime.Duration // the time with no leader before an extension
}

// Observe processes the next record. It must be called for every record of the run.
func (c *Chart) Observe(r *record.Record) {
	c.end = r.At
	c.servers.state.FromLogFiles = c.Origin != nil
	if r.Kind == record.Healed || r.Kind == record.Finished {
		c.requests.load.Observe(r)
	}
	if r.Kind == record.Healed && r.Ending != 0 {
		c.servers.settle(r.At)
		c.leaderless = c.servers.leaderlessUntil(r.At)
	}
	switch r.Kind {
	case record.Invoked, record.Returned:
		if r.Action != record.OpenSession {
			c.lastRequest = r.At
			c.observeRequest(r)
		}
	case record.FaultBegan, record.FaultEnded, record.Healed:
		c.faults.observe(r)
		c.servers.observe(r)
	default:
		c.servers.observe(r)
	}
}

// Pictures draws the charts of the records observed so far, as if the run ended with the last one.
func (c *Chart) Pictures() []Picture {
	end := c.endOfLoad()
	t := c.timeline(end)
	requests := c.requests.through(end)
	return []Picture{
		drawLatency(t, requests),
		drawThroughput(t, requests),
		c.Leaders(),
		drawDistribution(requests),
	}
}

// endOfLoad returns the end of the time axis for requests. It omits the time after healing in which
// none was outstanding anymore. It omits no earlier time, because clients may have waited for a
// leader without sending anything.
func (c *Chart) endOfLoad() vtime.Time {
	if c.faults.healed == 0 || len(c.requests.open) > 0 {
		return c.end
	}
	return max(c.faults.healed, c.lastRequest)
}

// Leaders draws only the leader chart, which is the only chart available for real servers' logs.
func (c *Chart) Leaders() Picture {
	return drawLeaders(c.timeline(c.end), c.servers.through(c.end))
}

func (c *Chart) timeline(end vtime.Time) *timeline {
	faults := slices.DeleteFunc(c.faults.through(end), func(s span) bool { return s.from > end })
	for i := range faults {
		faults[i].to = min(faults[i].to, end)
	}
	return &timeline{
		end: max(end, 1), faults: faults, healed: c.faults.healed,
		vocab:      vocabulary.Of(c.Protocol).WithOrigin(c.Origin),
		isExtended: c.faults.isExtended, leaderless: c.leaderless, pools: c.activePools(),
	}
}
