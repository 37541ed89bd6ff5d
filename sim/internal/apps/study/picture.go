package study

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/render/chart"
	"raftkv/sim/internal/text"
)

// WriteSVG draws the measure that counts, for all cells.
func (r *Report) WriteSVG(w io.Writer, _ TextOptions) error {
	_, err := w.Write(r.picture().SVG())
	return err
}

// finest is how many parts of a number without a unit a picture can tell.
const finest = 1_000_000

// whole returns a value in whole numbers, as pictures have them.
func (m *Measure) whole(value float64) int64 {
	if m.unit != nanoseconds {
		value *= finest
	}
	return int64(math.Round(value))
}

func (r *Report) picture() *chart.Comparison {
	s := r.scaleOf(r.By)
	c := &chart.Comparison{
		Title: text.Line(r.Name) + ": " + r.By.noun, One: int64(s.unit), Unit: s.name,
		About: text.Count(r.Done(), "seed"),
	}
	if s.name != "" {
		c.Title += " in " + s.name
	}
	if r.By.unit != nanoseconds {
		c.One = finest
	}
	if len(r.Rows) > 1 {
		c.About += " each"
	}
	if r.Done() > 1 && len(r.Axes) < 2 {
		c.About += ", with 95% CI"
	}
	var names []string
	for _, a := range r.Axes {
		key := chart.Key{Name: text.Line(shortKey(a.Key)), InOrder: inOrder(a.Values)}
		for _, value := range briefly(a.Values) {
			key.Values = append(key.Values, text.Line(value))
		}
		c.Keys = append(c.Keys, key)
		names = append(names, key.Name)
	}
	if len(names) > 0 {
		c.Title += " by " + named(names, "and")
	}
	for i := range r.Rows {
		c.Settings = append(c.Settings, r.drawn(i))
	}
	return c
}

// drawn returns a cell as it is drawn.
func (r *Report) drawn(cell int) chart.Setting {
	row := &r.Rows[cell]
	one := chart.Setting{
		Name: text.Line(r.label(cell)), Impossible: row.Scenario == nil, Taken: r.takes(cell),
	}
	one.Untried = !one.Impossible && row.ran == 0
	if len(r.Rows) > 1 && r.Done() > 0 {
		one.Verdict = r.verdict(cell)
		if row.failed > 0 {
			one.Verdict += fmt.Sprintf(", %d of %s failed", row.failed, text.Count(row.ran, "seed"))
		}
	}
	if one.Fits = row.fits() && row.ran > 0; !one.Fits {
		return one
	}
	e := row.Estimates[r.By.index()]
	if math.IsInf(e.Half, 0) {
		e.Half = 0
	}
	one.Mean, one.Low, one.High = r.By.whole(e.Mean), r.By.whole(e.Low()), r.By.whole(e.High())
	one.Brief, one.Value = r.scaleOf(r.By).text(e, false), r.value(cell, r.By)
	for _, value := range r.values(cell, r.By.index()) {
		one.Runs = append(one.Runs, r.By.whole(value))
	}
	slices.Sort(one.Runs)
	return one
}

// takes reports whether the answer is to take that cell.
func (r *Report) takes(cell int) bool {
	return cell == r.choice && len(r.Rows) > 1 && r.Status() == Answered && !r.allTheSame()
}

// amount is a number with its unit. One right behind a letter belongs to a name, such as n1.
var amount = regexp.MustCompile(`(^|\W)(-?\d[\d_]*(?:\.\d+)?(?:e-?\d+)?)([A-Za-zµ]*)`)

// units has the factors of units. Amounts with other units count as they are.
var units = map[string]float64{
	"ns": 1, "us": 1e3, "µs": 1e3, "ms": 1e6, "s": 1e9, "m": 60e9, "h": 3600e9,
	"kb": 1e3, "mb": 1e6, "gb": 1e9, "kib": 1 << 10, "mib": 1 << 20, "gib": 1 << 30,
}

// inOrder reports whether the values differ in amounts alone, and these grow from each to the next,
// or shrink.
func inOrder(values []string) bool {
	order := 0
	for i := 1; i < len(values); i++ {
		form, before := amounts(values[i-1])
		same, after := amounts(values[i])
		now := slices.Compare(before, after)
		if form != same || now == 0 || order != 0 && now != order {
			return false
		}
		order = now
	}
	return true
}

// amounts returns the amounts in a value, and what is left without them.
func amounts(value string) (form string, all []float64) {
	form = amount.ReplaceAllStringFunc(value, func(found string) string {
		parts := amount.FindStringSubmatch(found)
		n, _ := strconv.ParseFloat(strings.ReplaceAll(parts[2], "_", ""), 64)
		all = append(all, n*cmp.Or(units[strings.ToLower(parts[3])], 1))
		return parts[1] + "#"
	})
	return form, all
}

// longValue is how many bytes a value has that is too long for an axis.
const longValue = 20

// briefly returns values as an axis has them: of long ones that are in order, the amounts that
// differ.
func briefly(values []string) []string {
	long := func(value string) bool { return len(value) > longValue }
	if !slices.ContainsFunc(values, long) || len(values) < 2 || !inOrder(values) {
		return values
	}
	brief := make([]string, len(values))
	first := amount.FindAllStringSubmatch(values[0], -1)
	for k := range first {
		differs := false
		for _, value := range values {
			differs = differs || amount.FindAllStringSubmatch(value, -1)[k][0] != first[k][0]
		}
		for i, value := range values {
			if found := amount.FindAllStringSubmatch(value, -1)[k]; differs {
				brief[i] = strings.TrimSpace(brief[i] + " " + found[2] + found[3])
			}
		}
	}
	return brief
}

// question returns the title of the HTML report.
func (r *Report) question() string {
	if len(r.Rows) == 1 {
		return "Measurements"
	}
	var names []string
	for _, a := range r.Axes {
		names = append(names, shortKey(a.Key))
	}
	return fmt.Sprintf("Comparison by %s", named(names, "and"))
}
