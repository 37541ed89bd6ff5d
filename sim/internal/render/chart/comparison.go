package chart

import (
	"fmt"
	"strings"

	"raftkv/sim/internal/text"
)

// Comparison is a measure of the runs of several settings, to be drawn. Settings that grow from one
// to the next are points on a line, and names have bars. Two keys make a grid, whose colours are
// stronger where the measure is greater; more keys make several grids. Of a single setting the
// distribution of its runs is drawn. All amounts are whole numbers of the same small unit.
type Comparison struct {
	Title    string // names the measure and its unit
	About    string // the runs, in a few words
	Keys     []Key
	Settings []Setting // one for each combination of values, the last key varying fastest
	One      int64     // how many make up the unit in which amounts are shown, a power of ten
	Unit     string    // the name of that unit; "" for none
}

// Key is a key whose value differs between settings.
type Key struct {
	Name    string
	Values  []string
	InOrder bool // they are amounts, each greater than the one before, or each smaller
}

// Setting is a combination of values, and what its runs have measured.
type Setting struct {
	Name            string
	Fits            bool // it can be taken; the mean of another is not drawn
	Impossible      bool // its values do not fit together, so there are no runs
	Untried         bool // there are no runs yet
	Taken           bool // it is the one to take
	Mean, Low, High int64
	Runs            []int64 // in ascending order
	Brief           string  // the mean, without its unit
	Value           string  // the mean with its unit and how sure it is
	Verdict         string  // how it compares with the others
}

// plot is a comparison that is being drawn.
type plot struct {
	*Comparison
	drawing
	over   strings.Builder // what answers to the pointer and the keyboard, above all else
	height place
	spread scale // of all runs, on cards
}

// SVG draws the comparison. As any [Picture] it is a whole document, and may stand in a page.
func (c *Comparison) SVG() []byte {
	p := &plot{Comparison: c, spread: c.spread()}
	switch {
	case len(c.Settings) == 1:
		p.drawRuns()
	case len(c.Keys) > 1:
		p.drawGrids()
	case c.Keys[0].InOrder:
		p.drawPoints()
	default:
		p.drawBars()
	}
	d := begin("group", "study", c.Title, c.tells(), p.height, nil)
	d.WriteString("<style>\n" + comparisonStyle + "</style>\n")
	d.heading(c.Title, c.legend())
	d.WriteString(p.String() + p.over.String())
	return d.picture("study", c.Title, "").SVG
}

// signsRoom is for what stands behind the words about the runs.
const signsRoom place = 2800

// tells says in words what is drawn.
func (c *Comparison) tells() string {
	var all []string
	for i := range c.Settings {
		all = append(all, c.Settings[i].tells())
	}
	return c.About + ". " + strings.Join(all, "; ") + "."
}

func (s *Setting) tells() string {
	words := s.Value
	if s.Verdict != "" {
		words = strings.TrimPrefix(words+", "+s.Verdict, ", ")
	}
	if s.Name == "" {
		return words
	}
	return s.Name + ": " + words
}

// legend describes the runs, and explains the signs.
func (c *Comparison) legend() []part {
	parts := []part{{text: fit(c.About, pictureWidth-signsRoom, windows[1].letter)}}
	failed, impossible, untried := false, false, false
	for i := range c.Settings {
		s := &c.Settings[i]
		failed = failed || !s.Fits && !s.Impossible && !s.Untried
		impossible = impossible || s.Impossible
		untried = untried || s.Untried
	}
	if failed {
		parts = append(parts, part{"unknown", "×", "rejected"})
	}
	if impossible {
		parts = append(parts, part{"quiet", "–", "invalid"})
	}
	if untried {
		parts = append(parts, part{"quiet", "?", "not run yet"})
	}
	return parts
}

// sign stands for a setting that cannot be taken.
func (s *Setting) sign() (class, sign string) {
	switch {
	case s.Impossible:
		return "cf-quiet", "–"
	case s.Untried:
		return "cf-quiet", "?"
	}
	return "cf-unknown c-head", "×"
}

// highest returns the end of the highest interval of a setting that can be taken.
func (c *Comparison) highest() (high int64) {
	for i := range c.Settings {
		if s := &c.Settings[i]; s.Fits {
			high = max(high, s.High)
		}
	}
	return high
}

// amounts returns a scale from low, or from 0 if that is not far, to high, and names round amounts
// on it, at most so many and one more. What is compared begins at 0, so that a small difference
// looks small.
func (c *Comparison) amounts(low, high int64, from, to place, most int64) (s scale, ticks []tick) {
	if high <= 0 {
		high = c.One
	}
	if low <= high/2 {
		low = 0
	}
	step := roundUp(max((high-low)/most, 1))
	low = low / step * step
	for n := low; n <= high; n += step {
		ticks = append(ticks, tick{n, text.Decimal(n, c.One, 6, true)})
	}
	return scale{low: low, high: high, from: from, to: to}, ticks
}

// named returns a number with its unit.
func (c *Comparison) named(number string) string { return strings.TrimSpace(number + " " + c.Unit) }

// fit returns as much of a text as has room.
func fit(words string, room, letter place) string {
	if roomFor(words, letter) <= room {
		return words
	}
	letters := []rune(words)
	for len(letters) > 0 && roomFor(string(letters)+"…", letter) > room {
		letters = letters[:len(letters)-1]
	}
	return string(letters) + "…"
}

// fitted writes a text in the room that it has, which holds fewer letters in a narrow window.
func (d *drawing) fitted(class string, x, y, room place, words string) {
	wide, narrow := fit(words, room, windows[0].letter), fit(words, room, windows[1].letter)
	if wide == narrow {
		d.text(class, x, y, wide)
		return
	}
	d.text(class+" "+windows[0].class, x, y, wide)
	d.text(class+" "+windows[1].class, x, y, narrow)
}

// rectangle draws a filled rectangle of some opacity, in hundredths.
func (d *drawing) rectangle(class string, left, top, right, bottom place, opacity int) {
	fmt.Fprintf(d, `<rect class="%s" x="%s" y="%s" width="%s" height="%s" fill-opacity=".%02d"/>`+
		"\n", class, left.text(), top.text(), (right - left).text(), (bottom - top).text(), opacity)
}
