package latencyfile

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/vtime"
)

// These words classify a column by its name. Those in latencyWords suggest durations, those in
// otherWords suggest timestamps or counts, and those in timeWords are ambiguous.
var (
	latencyWords = []string{"latency", "latencies", "latenz", "latenzen", "latence", "latencia",
		"latenza", "rtt", "ping", "delay", "duration", "dauer", "elapsed", "response",
		"antwortzeit", "laufzeit", "fsync", "sync"}
	otherWords = []string{"timestamp", "ts", "date", "datum", "datetime", "epoch", "clock",
		"uhrzeit", "seq", "sequence", "index", "id", "no", "nr", "num", "number", "count", "ttl",
		"size", "bytes", "port", "loss", "lost", "code", "line", "row", "unnamed"}
	timeWords = []string{"time", "zeit", "temps", "tiempo", "tempo"}
)

func containsWord(name string, words []string) bool {
	return slices.ContainsFunc(wordsOf(name), func(word string) bool {
		return slices.Contains(words, word)
	})
}

// namesRoundTrip reports whether a column name denotes round-trip times, such as rtt_us, "RTT
// (ms)", "round trip", or roundTripTime.
func namesRoundTrip(name string) bool {
	return containsWord(name, []string{"rtt", "ping", "roundtrip"}) ||
		strings.Contains(strings.Join(wordsOf(name), " "), "round trip")
}

// column returns the index of the column that contains the durations. It uses the hint if there is
// one, and otherwise the column names and contents. If the choice is ambiguous, the error lists the
// candidates.
func (h *tableHead) column(hint Column) (int, *Problem) {
	all := make([]int, h.width)
	for i := range all {
		all[i] = i
	}
	switch {
	case hint.Name != "":
		if at := indexOf(h.names, hint.Name); at >= 0 {
			return at, nil
		}
		return 0, h.columnError(all, "has no such column")
	case hint.Number > h.width:
		return 0, h.columnError(all, "has no such column")
	case hint.Number > 0:
		return hint.Number - 1, nil
	case h.width <= 1:
		return 0, nil
	}

	named := slices.DeleteFunc(slices.Clone(all), func(i int) bool {
		return !containsWord(h.name(i), latencyWords) || containsWord(h.name(i), otherWords)
	})
	if len(named) == 1 {
		return named[0], nil
	}
	if len(named) == 0 {
		named = all
	}

	candidates := slices.DeleteFunc(slices.Clone(named), func(i int) bool {
		return !h.canHoldDurations(i)
	})
	if len(candidates) == 1 {
		return candidates[0], nil
	}

	withUnit := slices.DeleteFunc(slices.Clone(candidates), func(i int) bool {
		return !h.hasUnit(i)
	})
	if len(withUnit) == 1 {
		return withUnit[0], nil
	}

	if len(candidates) == 0 {
		candidates = named
	}
	return 0, h.columnError(candidates, "has several columns that could contain the durations")
}

// canHoldDurations reports whether a column could hold the durations. It must be mostly numeric,
// and its name must not suggest timestamps or counts. If the table has a header, an unnamed column
// is assumed to hold row numbers.
func (h *tableHead) canHoldDurations(column int) bool {
	name := h.name(column)
	if containsWord(name, otherWords) || (name == "" && len(h.names) > 0) {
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

// hasUnit reports whether a column's name or first value includes a unit. It returns false for a
// column named "time", which may hold timestamps.
func (h *tableHead) hasUnit(column int) bool {
	if containsWord(h.name(column), timeWords) {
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

// columnError returns an error that lists the given columns as possible values for [Hint.Column].
func (h *tableHead) columnError(columns []int, what string) *Problem {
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
	return &Problem{Key: "column", Text: text, Want: want}
}

// unitIn returns the time unit mentioned in a column name, or 0 if there is none. The word "s"
// means seconds only at the end of the name.
func unitIn(name string) (unit vtime.Duration) {
	words := wordsOf(name)
	for i, word := range words {
		mayBeUnit := len(word) > 1 || i == len(words)-1
		if u := unitOf(word); u != 0 && u <= vtime.Second && mayBeUnit {
			unit = u
		}
	}
	return unit
}

// unit returns the unit of a column, taken from its name, the row below the header, or the hint. It
// returns 0 if there is none, and an error if the hint contradicts the file.
func (h *tableHead) unit(column int, hint Hint) (vtime.Duration, *Problem) {
	declared := unitIn(h.name(column))
	hinted := unitOf(hint.Unit)
	if declared == 0 && len(h.rows) > 0 && column < len(h.rows[0]) {
		declared = unitOf(h.rows[0][column])
	}
	if declared != 0 && hinted != 0 && declared != hinted {
		name := brief(h.name(column))
		want := fmt.Sprintf("%q, to match the column name %q", unitName(declared), name)
		return 0, &Problem{Key: "unit", Text: "", Want: want}
	}
	return max(declared, hinted), nil
}

func unitName(unit vtime.Duration) string {
	i := slices.IndexFunc(units, func(u unitWords) bool { return u.duration == unit })
	return units[i].words[0]
}
