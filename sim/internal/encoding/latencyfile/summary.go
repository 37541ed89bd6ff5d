package latencyfile

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/vtime"
)

// These words name a column that says how many measurements a row stands for.
var (
	countWords = []string{
		"cnt", "count", "counts", "freq", "frequency", "occurrences", "samples", "weight",
	}
	percentileWords = []string{"percentile", "percentiles", "quantile", "percent", "percentage"}
)

// bucketWords name the bounds or the numbers of a histogram's buckets.
var bucketWords = []string{"bucket", "buckets"}

// percentileLabel matches a row's label in a table of percentiles, such as p99.9 or 50%.
var percentileLabel = regexp.MustCompile(`(?i)^(p(50|9[059][0-9.]*)|(50|9[059][0-9.]*) ?(%|th))$`)

// checkSummary returns an error if the rows are not equally likely measurements, but a histogram or
// selected percentiles. The durations are in the given column.
func (h *tableHead) checkSummary(durations int) *Problem {
	for column := range h.width {
		first, step, uneven := h.spacing(column)
		isEven := 10*uneven <= len(h.rows) // allow for a few rows such as 99.9
		isSummary := false
		name := h.name(column)
		isConstant := step == 0 && uneven == 0
		switch {
		case containsWord(name, bucketWords):
			isRowNumber := h.width <= 2 && h.numbersRows(column)
			isSummary = column == durations || (h.hasDigits(column) && !isRowNumber)
		case column == durations:
		case strings.EqualFold(name, "n"): // not n1, which names a server
			isSummary = !isConstant && !h.numbersRows(column)
		case containsWord(name, countWords): // equal counts and row numbers are harmless
			countsUp := step == vtime.Second && isEven
			isSummary = !isConstant && !countsUp
		case containsWord(name, percentileWords), column == 0 && h.hasPercentileLabels():
			isSummary = !isEven || first > step
		}
		if isSummary {
			text := fmt.Sprintf("column %d shows that the file is a histogram or a table of "+
				"percentiles; want one row for each measurement", column+1)
			return &Problem{Line: max(1, h.line), Column: 1, Text: text}
		}
	}
	return nil
}

// numbersRows reports whether a column counts up by one in most rows. Lost measurements leave gaps.
func (h *tableHead) numbersRows(column int) bool {
	steps := 0
	next := -1
	for _, row := range h.rows {
		n, err := strconv.Atoi(row[min(column, len(row)-1)])
		if err != nil {
			continue
		}
		if n == next {
			steps++
		}
		next = n + 1
	}
	return 2*steps >= len(h.rows) || len(h.rows) == 1
}

func (h *tableHead) hasDigits(column int) bool {
	return slices.ContainsFunc(h.rows, func(row []string) bool {
		return column < len(row) && strings.ContainsAny(row[column], "0123456789")
	})
}

func (h *tableHead) hasPercentileLabels() bool {
	return slices.ContainsFunc(h.rows, func(row []string) bool {
		return percentileLabel.MatchString(row[0])
	})
}

// spacing returns the first number of a column and the step to the second, both read as seconds. It
// also returns the number of rows that do not keep that step.
func (h *tableHead) spacing(column int) (first, step vtime.Duration, uneven int) {
	var previous vtime.Duration
	for i, row := range h.rows {
		cell := strings.TrimLeft(row[min(column, len(row)-1)], "pP")
		n, _, isNumber := parseNumber(strings.ReplaceAll(cell, ",", "."), '.')
		value, _ := n.times(vtime.Second)
		switch i {
		case 0:
			first = value
		case 1:
			step = value - previous
		}
		if !isNumber || (i > 0 && value-previous != step) {
			uneven++
		}
		previous = value
	}
	return first, step, uneven
}
