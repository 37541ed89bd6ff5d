package chart_test

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftkv/sim/internal/render/chart"
	"raftkv/sim/internal/testutil/deeptest"
)

// randomComparison returns a Comparison with random results in thousandths. Each element of lengths
// is the number of values of one key. Some settings are not acceptable.
func randomComparison(r *rand.Rand, inOrder bool, lengths ...int) *chart.Comparison {
	c := &chart.Comparison{Title: "drawn in ms", About: "9 seeds each", Divisor: 1000, Unit: "ms"}
	count := 1
	for k, length := range lengths {
		key := chart.Key{Name: "key" + strconv.Itoa(k), Ordered: inOrder}
		for v := range length {
			key.Values = append(key.Values, fmt.Sprintf("%dms..%dms", v, 10*v+r.IntN(10)))
		}
		c.Keys = append(c.Keys, key)
		count *= length
	}
	most := 1 + r.Int64N(1+r.Int64N(1_000_000_000))
	if r.IntN(8) == 0 {
		most = 1 // all results are 0
	}
	for i := range count {
		s := chart.Setting{Name: fmt.Sprint("setting ", i), Acceptable: count == 1 || r.IntN(5) > 0, Verdict: "so"}
		s.Invalid = !s.Acceptable && r.IntN(2) == 0
		for range r.IntN(50) + 1 {
			s.Runs = append(s.Runs, r.Int64N(most))
		}
		slices.Sort(s.Runs)
		s.Mean = s.Runs[len(s.Runs)/2]
		s.Low, s.High = s.Mean-r.Int64N(most), s.Mean+r.Int64N(most)
		s.Brief, s.Value = strconv.FormatInt(s.Mean/1000, 10), fmt.Sprint(s.Mean, " µs")
		c.Settings = append(c.Settings, s)
	}
	c.Settings[0].Chosen = c.Settings[0].Acceptable
	return c
}

// A shape is an SVG element and its text content.
type shape struct {
	name, text string
	attributes map[string]string
}

// number returns a numeric attribute in tenths of a unit, like a chart coordinate.
func (s *shape) number(t *testing.T, name string) int {
	t.Helper()
	return tenths(t, s.attributes[name])
}

func tenths(t *testing.T, word string) int {
	t.Helper()
	n, err := strconv.ParseFloat(word, 64)
	if err != nil {
		t.Fatal(err)
	}
	return int(n*10 + 0.5)
}

// shapesOf returns the initially visible elements of an SVG document, excluding the cards that
// appear on hover.
func shapesOf(t *testing.T, svg []byte) (shapes []shape) {
	t.Helper()
	var open []int
	hidden := 0
	for d := xml.NewDecoder(bytes.NewReader(svg)); ; {
		token, err := d.Token()
		if token == nil {
			return shapes
		}
		if err != nil {
			t.Fatal(err)
		}
		switch token := token.(type) {
		case xml.StartElement:
			s := shape{name: token.Name.Local, attributes: map[string]string{}}
			for _, a := range token.Attr {
				s.attributes[a.Name.Local] = a.Value
			}
			if hidden > 0 || s.attributes["display"] == "none" {
				hidden++
				continue
			}
			open = append(open, len(shapes))
			shapes = append(shapes, s)
		case xml.EndElement:
			if hidden > 0 {
				hidden--
				continue
			}
			open = open[:len(open)-1]
		case xml.CharData:
			if hidden == 0 && len(open) > 0 {
				shapes[open[len(open)-1]].text += string(token)
			}
		}
	}
}

// TestComparisonsAreDrawnWithin checks that all visible elements are inside the view box, for any
// number of settings.
func TestComparisonsAreDrawnWithin(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 7))
	for i := range deeptest.Of(100, 400) {
		lengths := [][]int{{}, {1 + r.IntN(40)}, {1 + r.IntN(8), 1 + r.IntN(12)}, {2, 3, 1 + r.IntN(4)}}[i%4]
		c := randomComparison(r, r.IntN(2) == 0, lengths...)
		svg := c.SVG()
		if !bytes.Equal(svg, c.SVG()) {
			t.Fatal("the same comparison has another picture")
		}
		shapes := shapesOf(t, svg)
		var box [4]int
		for k, word := range strings.Fields(shapes[0].attributes["viewBox"]) {
			box[k] = tenths(t, word)
		}
		inside := func(x, y int) {
			if x < box[0] || x > box[0]+box[2] || y < box[1] || y > box[3] {
				t.Fatalf("%v: %d %d is not within %v\n%s", lengths, x, y, box, svg)
			}
		}
		for _, s := range shapes[1:] {
			switch {
			case s.name == "rect":
				x := s.number(t, "x")
				y := s.number(t, "y")
				inside(x, y)
				inside(x+s.number(t, "width"), y+s.number(t, "height"))
			case s.name == "text" && s.attributes["transform"] == "":
				inside(s.number(t, "x"), s.number(t, "y"))
			case s.name == "path":
				for _, at := range corners(t, s.attributes["d"]) {
					inside(at[0], at[1])
				}
			}
		}
	}
}

// corners returns the vertices of a path.
func corners(t *testing.T, path string) (all [][2]int) {
	t.Helper()
	var x, y int
	for path != "" {
		end := strings.IndexAny(path[1:], "MLHVhz") + 1
		if end == 0 {
			end = len(path)
		}
		words := strings.Fields(path[1:end])
		switch path[0] {
		case 'M', 'L':
			x, y = tenths(t, words[0]), tenths(t, words[1])
		case 'H':
			x = tenths(t, words[0])
		case 'V':
			y = tenths(t, words[0])
		}
		all = append(all, [2]int{x, y})
		path = path[end:]
	}
	return all
}

// TestPointsAreAtTheirPlaces checks that the position of each point agrees with the axis labels.
func TestPointsAreAtTheirPlaces(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 3))
	for range 200 {
		c := randomComparison(r, true, 2+r.IntN(12))
		c.Settings[0].Acceptable, c.Settings[0].Invalid = true, false // ensure at least one point
		type tick struct{ amount, y int }
		var ticks []tick
		var points [][2]int
		var signs []int
		for _, s := range shapesOf(t, c.SVG()) {
			switch s.attributes["class"] {
			case "cf-quiet c-end":
				ticks = append(ticks, tick{tenths(t, s.text) * 100, s.number(t, "y") - 40})
			case "cf-quiet c-mid", "cf-unknown c-head c-mid":
				signs = append(signs, s.number(t, "y"))
			case "cs-answered c-marks":
				points = corners(t, strings.ReplaceAll(s.attributes["d"], "h0", ""))
			}
		}
		low := ticks[0]
		high := ticks[len(ticks)-1]
		for _, y := range signs {
			if y >= high.y {
				t.Fatalf("a setting that cannot be taken is at %d, as if it had an amount: %v", y, ticks)
			}
		}
		next := 0
		for _, s := range c.Settings {
			if !s.Acceptable {
				continue
			}
			want := low.y + int(float64(int(s.Mean)-low.amount)*float64(high.y-low.y)/float64(high.amount-low.amount))
			if got := points[next][1]; max(got-want, want-got) > 2 {
				t.Fatalf("%d is at %d, want %d: %v", s.Mean, got, want, ticks)
			}
			next++
		}
	}
}

// TestComparisonsHoldAnyText checks that user-supplied keys and values are escaped and that the SVG
// references no external resources.
func TestComparisonsHoldAnyText(t *testing.T) {
	const evil = `"><script>alert(1)</script>&amp;<a href="x">`
	r := rand.New(rand.NewPCG(1, 1))
	for _, lengths := range [][]int{{}, {4}, {2, 2}, {2, 2, 2}} {
		for _, inOrder := range []bool{true, false} {
			c := randomComparison(r, inOrder, lengths...)
			c.Title = evil
			c.About = evil
			c.Unit = evil
			for k := range c.Keys {
				c.Keys[k].Name = evil
				for v := range c.Keys[k].Values {
					c.Keys[k].Values[v] = evil
				}
			}
			for i := range c.Settings {
				s := &c.Settings[i]
				s.Name = evil
				s.Brief = evil
				s.Value = evil
				s.Verdict = evil
			}
			svg := c.SVG()
			expectDocument(t, fmt.Sprint(lengths), svg, map[string]string{})
			if bytes.Contains(svg, []byte("<script")) || bytes.Contains(svg, []byte("<a")) ||
				bytes.Contains(svg, []byte("url(")) || bytes.Count(svg, []byte("://")) != 1 { // the xmlns URL
				t.Errorf("%v: a text is no text:\n%s", lengths, svg)
			}
			if title := shapesOf(t, svg)[1]; title.text != evil {
				t.Errorf("the title is %q", title.text)
			}
		}
	}
}
