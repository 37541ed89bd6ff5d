package study

import (
	"encoding/csv"
	"io"
	"math"
	"regexp"
	"strconv"
	"strings"
)

// column returns the name of the metric in CSV and JSON, which includes its unit.
func (m *Metric) column() string {
	switch m.unit {
	case nanoseconds:
		return m.Name + "_ns"
	case percent:
		return m.Name + "_percent"
	}
	return m.Name
}

// WriteCSV writes a header line, followed by one line for each seed and cell.
func (r *Report) WriteCSV(w io.Writer, _ TextOptions) error {
	c := csv.NewWriter(w)
	head := []string{"seed", "status"}
	for _, a := range r.Axes {
		head = append(head, a.Key)
	}
	for i := range allMetrics {
		head = append(head, allMetrics[i].column())
	}
	c.Write(head)

	for i, row := range r.runs {
		for cell, result := range row {
			if result.Status == "" {
				continue // the cell was not run with this seed
			}
			seed := strconv.FormatUint(r.seed(i), 10)
			line := []string{seed, string(result.Status)}
			for _, v := range r.Cells[cell].Values {
				line = append(line, escapeFormula(v))
			}
			for _, v := range result.Measures {
				line = append(line, formatNumber(v))
			}
			c.Write(line)
		}
	}

	c.Flush()
	return c.Error()
}

// signedQuantity matches a signed number with an optional unit, or a range that starts with one.
var signedQuantity = regexp.MustCompile(`^[-+][\d.]+[a-zµ%]*(\.\.[-+]?[\d.]+[a-zµ%]*)?$`)

// escapeFormula prefixes v with an apostrophe if a spreadsheet would evaluate it as a formula.
func escapeFormula(v string) string {
	if strings.IndexAny(v, "=+-@\t\r") == 0 && !signedQuantity.MatchString(v) {
		return "'" + v
	}
	return v
}

// formatNumber formats v, rounding non-integers to nine significant digits so that the output is
// the same with every compiler. It returns "" for NaN and infinities.
func formatNumber(v float64) string {
	switch {
	case math.IsNaN(v) || math.IsInf(v, 0):
		return ""
	case v == math.Trunc(v) && math.Abs(v) < 1e15:
		return strconv.FormatFloat(v, 'f', -1, 64)
	}
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'e', 8, 64), 64)
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}
