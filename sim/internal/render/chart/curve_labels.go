package chart

import "slices"

// A region is the rectangle that a label, a point, or a piece of a line covers.
type region struct{ x, y, halfWidth, halfHeight coord } // x and y are its center

func (r region) overlaps(other region) bool {
	return coord(abs(r.x-other.x)) < r.halfWidth+other.halfWidth &&
		coord(abs(r.y-other.y)) < r.halfHeight+other.halfHeight
}

const (
	pointRadius   coord = 45  // of the space that a point keeps free
	pointLabelMax coord = 900 // width of a label
	pointLabelTop coord = 500 // below the legend
)

// labelPoints writes the load next to each point, in the color of its curve. A label covers no
// point and no other label, and it covers a line only if it must. If there is no room for a label,
// only the tooltip of its point shows the load.
func (c *Curves) labelPoints(d *drawing, x, y scale, class string, charWidth coord) {
	taken, lines := c.covered(x, y)
	written := map[region]string{} // by centered label, so that coinciding points share one
	for i, curve := range c.Curves {
		color := curveColors[i%len(curveColors)].name
		for _, p := range curve.Points {
			label := fit(p.Load, pointLabelMax, charWidth)
			point := p.region(x, y)
			centered := region{
				point.x, point.y, maxTextWidth(label, charWidth) / 2, fontSize(charWidth) / 2,
			}
			at, ok := centered.movedAside(taken, lines)
			if !ok || written[centered] == label {
				continue
			}
			taken = append(taken, at)
			written[centered] = label
			baseline := at.y + fontSize(charWidth)*7/20
			d.text("cf-"+color+" cs-paper c-halo c-mid "+class, at.x, baseline, label)
		}
	}
}

func (p *CurvePoint) region(x, y scale) region {
	return region{x.at(p.Throughput), y.atLog(p.Latency), pointRadius, pointRadius}
}

// covered returns the regions of the points, and closely spaced samples of the lines between them.
func (c *Curves) covered(x, y scale) (points, lines []region) {
	const spacing = 40
	for _, curve := range c.Curves {
		from := curve.Points[0].region(x, y)
		for _, p := range curve.Points {
			to := p.region(x, y)
			dx := to.x - from.x
			dy := to.y - from.y
			steps := coord(max(abs(dx), abs(dy))) / spacing
			for k := range steps {
				lines = append(lines, region{from.x + dx*k/steps, from.y + dy*k/steps, 10, 10})
			}
			points = append(points, to)
			from = to
		}
	}
	return points, lines
}

// movedAside returns the best free place for a label that is centered on its point. If the places
// next to the point are taken, it tries those one line of text further away.
func (r region) movedAside(taken, lines []region) (place region, ok bool) {
	for _, gap := range []coord{pointRadius, pointRadius + 2*r.halfHeight} {
		free := freeOf(r.around(gap), taken)
		free = append(freeOf(free, lines), free...)
		if len(free) > 0 {
			return free[0], true
		}
	}
	return region{}, false
}

// around returns copies of r on each side of its center, best first. It omits those that cross an
// axis or the edge of the chart.
func (r region) around(gap coord) (places []region) {
	sides := [][2]coord{{0, -1}, {0, 1}, {1, 0}, {-1, 0}, {-1, -1}, {1, 1}, {1, -1}, {-1, 1}}
	for _, side := range sides {
		p := r
		p.x += side[0] * (gap + r.halfWidth)
		p.y += side[1] * (gap + r.halfHeight)
		fitsAcross := p.x-p.halfWidth >= frameLeft && p.x+p.halfWidth <= pictureWidth
		if fitsAcross && p.y-p.halfHeight >= pointLabelTop && p.y+p.halfHeight <= curvesBottom {
			places = append(places, p)
		}
	}
	return places
}

// freeOf returns the places that overlap no obstacle.
func freeOf(places, obstacles []region) (free []region) {
	for _, place := range places {
		if !slices.ContainsFunc(obstacles, place.overlaps) {
			free = append(free, place)
		}
	}
	return free
}
