package chart

import (
	"raftkv/sim/internal/analysis/metrics"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// A pool is a pool of clients with the period in which the requests that they sent were due.
type pool struct {
	metrics.Pool
	due vtime.Span
}

// SetPools makes the charts show when each pool was active, and omit the requests of background
// pools. Call it before Observe.
func (c *Chart) SetPools(pools []metrics.Pool) {
	for _, p := range pools {
		c.pools = append(c.pools, pool{p, vtime.Span{From: vtime.Never}})
	}
}

// observeRequest processes an Invoked or Returned record of the workload.
func (c *Chart) observeRequest(r *record.Record) {
	for i := range c.pools {
		p := &c.pools[i]
		if !p.Has(r.Client) {
			continue
		}
		if due := metrics.DueAt(r); r.Kind == record.Invoked {
			p.due = vtime.Span{From: min(p.due.From, due), To: max(p.due.To, due)}
		}
		if p.IsBackground {
			return
		}
	}
	c.requests.load.Observe(r)
	c.requests.observe(r)
}

// poolRowHeight is the height of the row that each pool has below the time axis.
const poolRowHeight coord = 220

// activePools returns the periods of the pools that have sent a request.
func (c *Chart) activePools() (all []span) {
	for _, p := range c.pools {
		label := "pool " + p.Name
		if p.Name == "" {
			label = "[workload]"
		}
		if p.IsBackground {
			label += " (not plotted)"
		}
		if p.due.From != vtime.Never {
			all = append(all, span{from: p.due.From, to: p.due.To, text: label})
		}
	}
	return all
}

// heightWithPools returns the height of a chart that calls drawPools.
func (t *timeline) heightWithPools() coord {
	return pictureHeight + coord(len(t.pools))*poolRowHeight
}

// drawPools marks the start of each pool with a line, and its period with a labeled bar.
func (t *timeline) drawPools(d *drawing) {
	const thickness, leastLabelWidth coord = 40, 2000
	for i := range t.pools {
		b := t.bars(t.pools[i:i+1], false)[0]
		top := pictureHeight + coord(i)*poolRowHeight
		tooltip := b.tooltip(func(s span) string { return s.text })
		d.path("cs-quiet", vLine(b.from, frameTop, frameBottom))
		d.box("cf-quiet", b.from, top, b.to, top+thickness, tooltip)
		x := min(b.from, pictureWidth-leastLabelWidth)
		d.fittedText("cf-quiet", x, top+poolRowHeight-thickness, pictureWidth-x, tooltip)
	}
}
