package study

import (
	"encoding/csv"
	"io"
	"math"
	"strconv"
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
			line := append([]string{seed, string(result.Status)}, r.Cells[cell].Values...)
			for _, v := range result.Measures {
				line = append(line, formatNumber(v))
			}
			c.Write(line)
		}
	}
	c.Flush()
	return c.Error()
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
