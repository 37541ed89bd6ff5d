package study

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/stats"
	"raftkv/sim/internal/text"
)

// TextOptions is how a report is printed.
type TextOptions struct {
	// Advice returns the lines to paste for a run of a cell.
	Advice func(c *Cell, seed, event uint64) string
	// Again is the command that gives the same report on any machine.
	Again string
}

// WriteText writes the report for people: a table with a row for each cell, and what to take.
func (r *Report) WriteText(w io.Writer, o TextOptions) error {
	var b strings.Builder
	b.WriteString(text.Line(r.Name))
	if r.Shard != campaign.Whole {
		fmt.Fprintf(&b, ", shard %v", r.Shard)
	}
	fmt.Fprintf(&b, ", %s", text.Count(r.Done(), "seed"))
	if len(r.Rows) > 1 {
		fmt.Fprintf(&b, " for each of %d settings", len(r.Rows))
	}
	b.WriteString("\n")
	if r.Done() > 0 {
		b.WriteString("\n")
		align, rows := r.numbers(r.columns(), withIntervals)
		r.writeTable(&b, align, rows)
		r.writeLegend(&b)
		for _, f := range r.flaws(o) {
			b.WriteString("\n" + text.Paragraph(text.Width, f.Why) + f.Advice)
		}
	}
	b.WriteString("\n" + text.Paragraph(text.Width, r.Answer()))
	if r.Done() > 0 && r.lacking() == "" {
		fmt.Fprintf(&b, "\nTo reproduce: %s\n", o.Again)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// others are the measures beside the one that counts; those after the first few are without their
// intervals, for which there is no room.
var others = []string{"outage", "p99", "leaderless", "elections", "answered"}

// withIntervals is how many columns have intervals.
const withIntervals = 3

// mostColumns is how many columns the table has room for, with the columns of the axes.
const mostColumns = 7

// columns returns the measures of the table: first those that are named.
func (r *Report) columns() []*Measure {
	columns := []*Measure{r.By}
	if r.Then != nil && r.Then != r.By {
		columns = append(columns, r.Then)
	}
	named := len(columns)
	for _, name := range others {
		if m, _ := MeasureNamed(name); !slices.Contains(columns, m) {
			columns = append(columns, m)
		}
	}
	if r.By.noneWords() != "" {
		named++ // the outage says what a plan costs if nothing else fails
	}
	if more := len(r.Axes) + len(columns) - mostColumns; more > 0 {
		columns = slices.Delete(columns, named, named+more)
	}
	return columns
}

// numbers returns the table of a report: of a single cell it has more to say.
func (r *Report) numbers(columns []*Measure, intervals int) (align string, rows [][]string) {
	if len(r.Rows) > 1 {
		return r.table(columns, intervals)
	}
	return r.spread(columns)
}

// table returns a row for each cell, after one with the names of the columns: the values, then the
// measures, of which the first few have intervals.
func (r *Report) table(columns []*Measure, intervals int) (align string, rows [][]string) {
	align = strings.Repeat("l", len(r.Axes)) + "r"
	var head []string
	for _, a := range r.Axes {
		head = append(head, shortKey(a.Key))
	}
	scales := make([]scale, len(columns))
	for k, m := range columns {
		scales[k] = r.scaleOf(m)
		head = append(head, m.headIn(scales[k]))
		if k == 0 {
			head, align = append(head, "vs. best"), align+"l"
		}
	}
	rows = [][]string{head}
	for i := range r.Rows {
		row := &r.Rows[i]
		cells := slices.Clone(row.Values)
		for k, m := range columns {
			cells = append(cells, scales[k].text(row.Estimates[m.index()], k < intervals))
			if row.Scenario == nil {
				cells[len(cells)-1] = ""
			}
			if k == 0 {
				cells = append(cells, r.verdict(i))
			}
		}
		rows = append(rows, cells)
	}
	return align + "r", rows
}

// headIn returns the name of a column of a measure, with its unit.
func (m *Measure) headIn(s scale) string { return strings.TrimSuffix(m.head+", "+s.name, ", ") }

// writeTable writes the table. The row of a rejected setting continues on a second line with the
// reason, which is too long for a column.
func (r *Report) writeTable(b *strings.Builder, align string, table [][]string) {
	for i, line := range text.Columns(align, table) {
		b.WriteString(text.Line(line) + "\n")
		if i > 0 && r.rejection(i-1) != "" {
			b.WriteString(text.Hanging("", 4, text.Width, r.rejection(i-1)))
		}
	}
}

// maxReason limits the reason in a row, in bytes. The full text follows the table.
const maxReason = 160

// rejection says how often a setting failed and why, for its row in the table. It returns "" if
// the setting never failed or the table does not compare settings.
func (r *Report) rejection(cell int) string {
	if len(r.Rows) == 1 || r.Rows[cell].failed == 0 { // the rows of a single setting are metrics
		return ""
	}
	row := &r.Rows[cell]
	return fmt.Sprintf("%d of %s failed: %s", row.failed, text.Count(row.ran, "seed"),
		text.Beginning(r.runs[row.first][cell].Wrong, maxReason))
}

// spread returns the numbers of the only cell, a row for each measure: how they differ between
// seeds, and with which seed to see the worst.
func (r *Report) spread(columns []*Measure) (align string, rows [][]string) {
	rows = [][]string{{"", "mean", "p50", "p90", "worst", "worst seed"}}
	for _, m := range columns {
		s, k := r.scaleOf(m), m.index()
		line := []string{m.headIn(s), s.text(r.Rows[0].Estimates[k], true)}
		seeds := r.fromBest(0, m)
		for _, place := range []int{(len(seeds) - 1) / 2, (9*len(seeds) - 1) / 10, len(seeds) - 1} {
			if len(seeds) > 0 {
				value := r.runs[seeds[place]][0].Measures[k]
				line = append(line, s.text(stats.Estimate{Mean: value}, false))
			}
		}
		if len(seeds) > 0 {
			worst := r.seed(seeds[len(seeds)-1])
			line = append(line, strconv.FormatUint(worst, 10))
		}
		rows = append(rows, line)
	}
	return "lr", rows
}

// fromBest returns the seeds of a cell that have a measure, by their places, the worst last and of
// equal ones the first one last.
func (r *Report) fromBest(cell int, m *Measure) (seeds []int) {
	value := func(seed int) float64 { return r.runs[seed][cell].Measures[m.index()] }
	for i := range r.runs {
		if !math.IsNaN(value(i)) {
			seeds = append(seeds, i)
		}
	}
	slices.SortFunc(seeds, func(a, b int) int {
		order := cmp.Compare(value(a), value(b))
		if m.more {
			order = -order
		}
		return cmp.Or(order, b-a)
	})
	return seeds
}

// writeLegend explains the columns.
func (r *Report) writeLegend(b *strings.Builder) {
	b.WriteString("\n")
	indent := 12
	for _, m := range r.columns() {
		indent = max(indent, len(m.head)+2)
	}
	define := func(term, definition string) {
		b.WriteString(text.Hanging(term, indent, text.Width, definition))
	}
	for _, m := range r.columns() {
		define(m.head, m.definition())
	}
	if r.Done() > 1 {
		define("±", "95% confidence interval of the mean")
	}
	for i, only := range r.apart() {
		if only != "" {
			define("only in", r.Arguments()[i]+": "+only)
		}
	}
	if modules := r.Modules(); modules != "" {
		define("modules", modules)
	}
}

// verdict compares a cell with the one that is ahead.
func (r *Report) verdict(cell int) string {
	switch row := &r.Rows[cell]; {
	case row.Scenario == nil:
		return "invalid"
	case row.failed > 0:
		return "rejected"
	case row.lacks:
		return "not measured"
	case cell == r.best && len(r.mayBeBest()) == 1:
		return "best"
	case cell == r.best:
		return "best so far"
	}
	return r.against(cell, r.best)
}

// against tells how much worse a cell is than another: in percent or, if the other has 0, in the
// unit of the measure.
func (r *Report) against(cell, other int) string {
	loss, base := r.loss(cell, other, r.By), math.Abs(r.Rows[other].Estimates[r.By.index()].Mean)
	if loss == (stats.Estimate{}) {
		return "same"
	}
	if math.IsInf(loss.Half, 0) {
		return "unknown"
	}
	show, unit := func(x float64) string { return outwards(100 * x / base) }, "%"
	if base == 0 {
		s := r.scaleOf(r.By)
		show = func(x float64) string { return outwards(x / s.unit) }
		unit = s.name
	}
	switch low, high := loss.Low(), loss.High(); {
	case low > 0:
		return between(-low, high, show) + unit + " worse"
	case high < 0:
		return between(high, -low, show) + unit + " better"
	default:
		return "at most " + show(high) + unit + " worse"
	}
}

// between formats a range of positive numbers. The lower bound is passed negated, so that show
// rounds it down.
func between(least, most float64, show func(float64) string) string {
	low, high := strings.TrimPrefix(show(least), "-"), show(most)
	if low == high {
		return high
	}
	return low + " to " + high
}

// outwards returns a number in two digits or so, rounded up.
func outwards(x float64) string {
	digits := 0
	if math.Abs(x) < 10 {
		digits = 1
	}
	power := math.Pow10(digits)
	rounded := math.Ceil(x*power-1e-9) / power
	return strings.TrimSuffix(fmt.Sprintf("%.*f", digits, rounded), ".0")
}

// scale is the unit in which a column shows a measure.
type scale struct {
	unit float64
	name string
}

// scaleOf returns the unit that suits the greatest mean of the cells that can be taken.
func (r *Report) scaleOf(m *Measure) scale {
	greatest := 0.0
	for i := range r.Rows {
		if mean := r.Rows[i].Estimates[m.index()].Mean; mean > greatest &&
			(r.Rows[i].fits() || r.best < 0) {
			greatest = mean
		}
	}
	switch {
	case m.unit == percent:
		return scale{1, "%"}
	case m.unit == plain:
		return scale{1, ""}
	case greatest >= 1e10:
		return scale{1e9, "s"}
	case greatest >= 1e6 || greatest == 0:
		return scale{1e6, "ms"}
	}
	return scale{1e3, "µs"}
}

// text returns an estimate with as many digits as it is worth.
func (s scale) text(e stats.Estimate, interval bool) string {
	mean, half := e.Mean/s.unit, e.Half/s.unit
	switch {
	case math.IsNaN(mean):
		return "none"
	case half == 0 || math.IsInf(half, 0) || math.IsNaN(half):
		return fmt.Sprintf("%.*f", decimals(mean, 3), mean)
	}
	digits := max(decimals(half, 1), min(decimals(half, 2), decimals(mean, 4)))
	if !interval {
		return fmt.Sprintf("%.*f", min(digits, decimals(mean, 3)), mean)
	}
	return fmt.Sprintf("%.*f ± %.*f", digits, mean, digits, half)
}

// withUnit is like text, but appends the unit, as in "20.9ms" or "172.0ms ± 7.8ms".
func (s scale) withUnit(e stats.Estimate, interval bool) string {
	if math.IsNaN(e.Mean) {
		return s.text(e, interval)
	}
	return strings.Replace(s.text(e, interval), " ±", s.name+" ±", 1) + s.name
}

// decimals returns how many digits behind the point show so many of a number.
func decimals(x float64, digits int) int {
	x = math.Abs(x)
	if x == 0 || x == math.Trunc(x) && digits == 3 {
		return 0
	}
	return min(max(digits-1-int(math.Floor(math.Log10(x))), 0), 3)
}

// flaw is why a cell cannot be taken, and the lines to paste to see it; "" for none.
type flaw struct{ Why, Advice string }

// flaws returns the reasons why cells cannot be taken. If the values of several cells do not fit
// for the same reason, it is there once.
func (r *Report) flaws(o TextOptions) (all []flaw) {
	said := map[string]bool{}
	for i := range r.Rows {
		row := &r.Rows[i]
		label := r.label(i)
		switch {
		case row.Scenario == nil && !said[row.Wrong]:
			said[row.Wrong] = true
			all = append(all, flaw{Why: "Invalid setting " + label + ": " + r.mistake(row)})
		case row.failed > 0:
			one, seed := &r.runs[row.first][i], r.seed(row.first)
			why := fmt.Sprintf("%d of %s failed. Seed %d: %s", row.failed,
				text.Count(row.ran, "seed"), seed, one.Wrong)
			if label != "" {
				why = "Rejected " + r.withKey(label) + ": " + why
			}
			all = append(all, flaw{why, o.Advice(row.Cell, seed, one.Event)})
		}
	}
	return all
}

// mistake tells why the values of a cell do not fit together, without the value that the label
// names already.
func (r *Report) mistake(row *Row) string {
	words := row.Wrong
	for _, one := range assignments(r.Axes, row.Values) {
		words = strings.TrimPrefix(words, one.Said+": ")
	}
	return words
}

// label names a cell by its values.
func (r *Report) label(cell int) string {
	var words []string
	for k := range r.Axes {
		words = append(words, r.valueOf(k, placeOf(r.Axes, cell, k)))
	}
	return together(words)
}

// together joins what a cell sets.
func together(words []string) string {
	if len(words) < 2 {
		return strings.Join(words, "")
	}
	return words[0] + " with " + strings.Join(words[1:], " and ")
}

// shortKey returns the last part of a key.
func shortKey(key string) string { return key[strings.LastIndex(key, ".")+1:] }
