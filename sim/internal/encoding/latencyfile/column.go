package latencyfile

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/vtime"
)

// Words in names of columns: for a duration; for a moment or a number; and for either, as time.
var (
	latencyWords = []string{"latency", "latencies", "latenz", "latenzen", "latence", "latencia",
		"latenza", "rtt", "ping", "delay", "duration", "dauer", "elapsed", "response",
		"antwortzeit", "laufzeit", "fsync", "sync"}
	otherWords = []string{"timestamp", "ts", "date", "datum", "datetime", "epoch", "clock",
		"uhrzeit", "seq", "sequence", "index", "id", "no", "nr", "num", "number", "count", "ttl",
		"size", "bytes", "port", "loss", "lost", "code", "line", "row", "unnamed"}
	timeWords = []string{"time", "zeit", "temps", "tiempo", "tempo"}
)

func saysAny(name string, words []string) bool {
	return slices.ContainsFunc(wordsOf(name), func(word string) bool {
		return slices.Contains(words, word)
	})
}

// saysRoundTrips reports whether a column is called after the way there and back: rtt_us, RTT (ms),
// "round trip" or roundTripTime.
func saysRoundTrips(name string) bool {
	return saysAny(name, []string{"rtt", "ping", "roundtrip"}) ||
		strings.Contains(strings.Join(wordsOf(name), " "), "round trip")
}

// column returns the column with the spans: the one in the hint, the one with such a name, or the
// only one that can. If that is not clear, the mistake names the columns there are.
func (h *head) column(hint Column) (int, *Mistake) {
	all := make([]int, h.width)
	for i := range all {
		all[i] = i
	}
	switch {
	case hint.Name != "":
		if at := indexOf(h.names, hint.Name); at >= 0 {
			return at, nil
		}
		return 0, h.unclear(all, "has no such column")
	case hint.Number > h.width:
		return 0, h.unclear(all, "has no such column")
	case hint.Number > 0:
		return hint.Number - 1, nil
	case h.width <= 1:
		return 0, nil
	}
	named := slices.DeleteFunc(slices.Clone(all), func(i int) bool {
		return !saysAny(h.name(i), latencyWords) || saysAny(h.name(i), otherWords)
	})
	if len(named) == 1 {
		return named[0], nil
	}
	if len(named) == 0 {
		named = all
	}
	able := slices.DeleteFunc(slices.Clone(named), func(i int) bool { return !h.canHaveSpans(i) })
	if len(able) == 1 {
		return able[0], nil
	}
	sure := slices.DeleteFunc(slices.Clone(able), func(i int) bool { return !h.hasUnit(i) })
	if len(sure) == 1 {
		return sure[0], nil
	}
	if len(able) == 0 {
		able = named
	}
	return 0, h.unclear(able, "has several columns that could contain the durations")
}

// canHaveSpans reports whether a column has mostly numbers, and its name does not say that they are
// something else. If the others have names, a column without one numbers the rows.
func (h *head) canHaveSpans(column int) bool {
	name := h.name(column)
	if saysAny(name, otherWords) || name == "" && len(h.names) > 0 {
		return false
	}
	numbers, others := 0, 0
	for _, row := range h.rows {
		switch {
		case column >= len(row) || isAbsent(row[column]):
		case isQuantity(row[column]):
			numbers++
		default:
			others++
		}
	}
	return numbers > others
}

// hasUnit reports whether a column has a unit, in its name or with its first value. One called time
// may be a clock all the same.
func (h *head) hasUnit(column int) bool {
	if saysAny(h.name(column), timeWords) {
		return false
	}
	if unitIn(h.name(column)) != 0 {
		return true
	}
	for _, row := range h.rows {
		if column < len(row) && isQuantity(row[column]) {
			return strings.Trim(row[column], "0123456789.,") != ""
		}
	}
	return false
}

// unclear is a mistake that names columns, each as the hint has to.
func (h *head) unclear(columns []int, what string) *Mistake {
	var names []string
	for _, i := range columns {
		name := strconv.Itoa(i + 1)
		if h.name(i) != "" {
			name = strconv.Quote(brief(h.name(i)))
		}
		names = append(names, name)
	}
	want := strings.Join(names, " or ")
	text := fmt.Sprintf("%s; add column = %s", what, want)
	return &Mistake{Key: "column", Text: text, Want: want}
}

// unitIn returns the unit that a name has in it, 0 if it has none. An s is one only at the end.
func unitIn(name string) (unit vtime.Duration) {
	words := wordsOf(name)
	for i, word := range words {
		if u := unitOf(word); u != 0 && u <= vtime.Second && (len(word) > 1 || i == len(words)-1) {
			unit = u
		}
	}
	return unit
}

// unit returns the unit of a column's numbers, 0 if nothing has it: its name or the line below
// that. The hint must not contradict the name.
func (h *head) unit(column int, hint Hint) (vtime.Duration, *Mistake) {
	said, hinted := unitIn(h.name(column)), unitOf(hint.Unit)
	if said == 0 && len(h.rows) > 0 && column < len(h.rows[0]) {
		said = unitOf(h.rows[0][column])
	}
	if said != 0 && hinted != 0 && said != hinted {
		name := brief(h.name(column))
		want := fmt.Sprintf("%q, to match the column name %q", unitName(said), name)
		return 0, &Mistake{Key: "unit", Text: "", Want: want}
	}
	return max(said, hinted), nil
}

func unitName(unit vtime.Duration) string {
	return units[slices.IndexFunc(units, func(u unitWords) bool { return u.span == unit })].words[0]
}
