// Package chart draws a run for reports: how long requests took and how many were answered, with
// the faults of that time in grey behind it; who led; and how latencies are distributed. Each
// picture comes as an SVG that needs nothing else, and as the numbers behind it.
//
// [Chart] gathers what it needs from the records of a run, in memory that no run can exceed;
// [Chart.Pictures] draws. A [Comparison] shows what many runs have measured, with several settings.
// All arithmetic here is done with integers: the same run gives the same bytes on every machine.
// What the pictures have in common stands in drawing.go.
package chart

import (
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Picture is one picture of a run.
type Picture struct {
	Name  string // of its files, without an extension: "latency"
	Title string // in words, for a heading or a caption
	// SVG is a whole document. It may stand in an HTML page as it is, beside others; the page can
	// set its colours: --chart-paper, --chart-ink, and what else the table of colours has.
	SVG []byte
	CSV []byte // the numbers behind it
}

// Names returns the names of the pictures that each run has, in the order of [Chart.Pictures].
func Names() []string { return []string{"latency", "throughput", "leaders", "distribution"} }

// Chart gathers what there is to draw of one run. The zero value is ready for its first record.
type Chart struct {
	Protocol string         // what the servers run, if that has words of its own
	Origin   *record.Origin // nil for a run

	end      vtime.Time // of what it has seen
	requests requests
	faults   faults
	servers  servers
}

// Observe takes the next record of the run; it needs all of them.
func (c *Chart) Observe(r *record.Record) {
	c.end = r.At
	c.servers.state.Partly = c.Origin != nil
	switch r.Kind {
	case record.Invoked, record.Returned:
		if r.Action != record.OpenSession {
			c.requests.observe(r)
		}
	case record.FaultBegan, record.FaultEnded, record.Healed:
		c.faults.observe(r)
		c.servers.observe(r)
	default:
		c.servers.observe(r)
	}
}

// Pictures draws what was observed so far, as if the run ended there.
func (c *Chart) Pictures() []Picture {
	t := c.timeline()
	requests := c.requests.through(c.end)
	return []Picture{
		drawLatency(t, requests),
		drawThroughput(t, requests),
		drawLeaders(t, c.servers.through(c.end)),
		drawDistribution(requests),
	}
}

// Leaders draws who led. It is all there is to draw of real servers.
func (c *Chart) Leaders() Picture { return drawLeaders(c.timeline(), c.servers.through(c.end)) }

func (c *Chart) timeline() *timeline {
	return &timeline{
		end: max(c.end, 1), faults: c.faults.through(c.end), healed: c.faults.healed,
		own: vocabulary.Of(c.Protocol).From(c.Origin),
	}
}
