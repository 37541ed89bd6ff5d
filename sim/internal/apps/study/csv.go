package study

import (
	"encoding/csv"
	"io"
	"math"
	"strconv"
)

// column returns what files call a measure: with its unit.
func (m *Measure) column() string {
	switch m.unit {
	case nanoseconds:
		return m.Name + "_ns"
	case percent:
		return m.Name + "_percent"
	}
	return m.Name
}

// WriteCSV writes a line for each seed and cell, after one with the names of the columns.
func (r *Report) WriteCSV(w io.Writer, _ TextOptions) error {
	c := csv.NewWriter(w)
	head := []string{"seed", "status"}
	for _, a := range r.Axes {
		head = append(head, a.Key)
	}
	for i := range measures {
		head = append(head, measures[i].column())
	}
	c.Write(head)
	for i, row := range r.runs {
		for cell, one := range row {
			if one.Status == "" {
				continue // the values do not fit together
			}
			seed := strconv.FormatUint(r.seed(i), 10)
			line := append([]string{seed, string(one.Status)}, r.Cells[cell].Values...)
			for _, v := range one.Measures {
				line = append(line, number(v))
			}
			c.Write(line)
		}
	}
	c.Flush()
	return c.Error()
}

// number writes a value with as many digits as all compilers agree about; "" for none.
func number(v float64) string {
	switch {
	case math.IsNaN(v) || math.IsInf(v, 0):
		return ""
	case v == math.Trunc(v) && math.Abs(v) < 1e15:
		return strconv.FormatFloat(v, 'f', -1, 64)
	}
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'e', 8, 64), 64)
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}
