package chart

import (
	"fmt"
	"strings"

	"raftkv/sim/internal/text"
)

// Comparison is a chart of one metric across several settings. Its form depends on the keys:
//
//   - A single setting is drawn as a histogram of its runs.
//   - One ordered key is drawn as a line chart, and one categorical key as a bar chart.
//   - Two keys are drawn as a heat map, and more keys as several heat maps.
//
// All values are fixed-point integers with a common divisor.
type Comparison struct {
	Title    string // the metric and its unit
	About    string // short description of the runs
	Keys     []Key
	Settings []Setting // one for each combination of values, the last key varying fastest
	Divisor  int64     // power of ten by which values are divided for display
	Unit     string    // name of the display unit, or ""
	Below    *Curves   // a second chart in the same document, or nil
}

// Key is a scenario key whose value differs between settings.
type Key struct {
	Name    string
	Values  []string
	Ordered bool // the values are quantities in increasing or decreasing order
}

// Setting is a combination of key values and the results of its runs.
type Setting struct {
	Name            string
	Acceptable      bool    // if false, the setting's mean is not drawn
	Invalid         bool    // the combination of values is invalid, so there are no runs
	NotRun          bool    // the setting has not been run yet
	Chosen          bool    // the setting is the recommended one
	Mean, Low, High int64   // the mean and its confidence interval
	Runs            []int64 // the value of each run, in ascending order
	Brief           string  // the mean, without its unit
	Value           string  // the mean, with its unit and uncertainty
	Verdict         string  // how the setting compares with the others
}

// chartGap is the space between two charts in one document.
const chartGap coord = 200

// plot holds the state for drawing a Comparison.
type plot struct {
	*Comparison
	drawing
	overlay  strings.Builder // hover and focus targets, drawn on top
	height   coord
	cardAxis scale // scale shared by the tooltip histograms
}

// SVG draws the comparison. Like the SVG of a [Picture], the result is a complete document that can
// also be inlined in an HTML page.
func (c *Comparison) SVG() []byte {
	p := &plot{Comparison: c, cardAxis: c.cardScale()}
	switch {
	case len(c.Settings) == 1:
		p.drawRuns()
	case len(c.Keys) > 1:
		p.drawGrids()
	case c.Keys[0].Ordered:
		p.drawPoints()
	default:
		p.drawBars()
	}

	height := p.height
	colors := []paletteColor(nil)
	if c.Below != nil {
		height = p.height + chartGap + c.Below.height()
		colors = curveColors
	}

	d := newDrawingWithRole("group", "study", c.Title, c.describe(), height, colors)
	d.WriteString("<style>\n" + comparisonStyle + "</style>\n")
	d.heading(c.Title, c.legend())
	if c.Below != nil {
		d.WriteString(`<g transform="translate(0 ` + (p.height + chartGap).text() + ")\">\n")
		c.Below.draw(d)
		d.WriteString("</g>\n")
	}
	d.WriteString(p.String() + p.overlay.String())
	return d.picture("study", c.Title, "").SVG
}

// legendWidth is the width reserved for the legend after the description of the runs.
const legendWidth coord = 2800

// describe returns a text description of the chart for screen readers.
func (c *Comparison) describe() string {
	var all []string
	for i := range c.Settings {
		all = append(all, c.Settings[i].describe())
	}
	return c.About + ". " + strings.Join(all, "; ") + "."
}

func (s *Setting) describe() string {
	desc := s.Value
	if s.Verdict != "" {
		desc = strings.TrimPrefix(desc+", "+s.Verdict, ", ")
	}
	if s.Name == "" {
		return desc
	}
	return s.Name + ": " + desc
}

// legend returns the description of the runs and the legend items for the symbols in use.
func (c *Comparison) legend() []legendItem {
	parts := []legendItem{{text: fit(c.About, pictureWidth-legendWidth, layouts[1].charWidth)}}
	failed := false
	impossible := false
	untried := false
	for i := range c.Settings {
		s := &c.Settings[i]
		failed = failed || (!s.Acceptable && !s.Invalid && !s.NotRun)
		impossible = impossible || s.Invalid
		untried = untried || s.NotRun
	}
	if failed {
		parts = append(parts, legendItem{"unknown", "×", "rejected"})
	}
	if impossible {
		parts = append(parts, legendItem{"quiet", "–", "invalid"})
	}
	if untried {
		parts = append(parts, legendItem{"quiet", "?", "not run yet"})
	}
	return parts
}

// symbol returns the CSS class and the symbol for a setting that is not acceptable.
func (s *Setting) symbol() (class, sign string) {
	switch {
	case s.Invalid:
		return "cf-quiet", "–"
	case s.NotRun:
		return "cf-quiet", "?"
	}
	return "cf-unknown c-head", "×"
}

// highest returns the largest upper confidence bound of the acceptable settings.
func (c *Comparison) highest() (high int64) {
	for i := range c.Settings {
		if s := &c.Settings[i]; s.Acceptable {
			high = max(high, s.High)
		}
	}
	return high
}

// valueAxis returns a scale from low to high, and round ticks that divide it into at most about n
// intervals. The scale starts at 0 if low is at most half of high. Charts that compare settings
// pass 0 for low, to avoid exaggerating small differences.
func (c *Comparison) valueAxis(low, high int64, from, to coord, n int64) (s scale, ticks []tick) {
	if high <= 0 {
		high = c.Divisor
	}
	if low <= high/2 {
		low = 0
	}
	step := roundUp(max((high-low)/n, 1))
	low = low / step * step
	for v := low; v <= high; v += step {
		ticks = append(ticks, tick{v, text.Decimal(v, c.Divisor, 6, true)})
	}
	return scale{low: low, high: high, from: from, to: to}, ticks
}

// withUnit appends the unit to a formatted number.
func (c *Comparison) withUnit(number string) string {
	return strings.TrimSpace(number + " " + c.Unit)
}

// fit truncates text with an ellipsis so that it fits in width, given the width of a character.
func fit(text string, width, charWidth coord) string {
	if maxTextWidth(text, charWidth) <= width {
		return text
	}
	letters := []rune(text)
	for len(letters) > 0 && maxTextWidth(string(letters)+"…", charWidth) > width {
		letters = letters[:len(letters)-1]
	}
	return string(letters) + "…"
}

// fittedText draws text truncated to width. If the wide and narrow layouts need different
// truncations, it draws one for each.
func (d *drawing) fittedText(class string, x, y, width coord, text string) {
	wide := fit(text, width, layouts[0].charWidth)
	narrow := fit(text, width, layouts[1].charWidth)
	if wide == narrow {
		d.text(class, x, y, wide)
		return
	}
	d.text(class+" "+layouts[0].class, x, y, wide)
	d.text(class+" "+layouts[1].class, x, y, narrow)
}

// rectangle draws a filled rectangle with the given opacity in percent.
func (d *drawing) rectangle(class string, left, top, right, bottom coord, opacity int) {
	fmt.Fprintf(d, `<rect class="%s" x="%s" y="%s" width="%s" height="%s" fill-opacity=".%02d"/>`+
		"\n", class, left.text(), top.text(), (right - left).text(), (bottom - top).text(), opacity)
}
