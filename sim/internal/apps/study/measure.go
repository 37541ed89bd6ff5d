package study

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/lab"
)

// Measure is a number that each run has. Some runs may lack it: then it is not a number.
type Measure struct {
	Name  string // as -by and files have it
	head  string // of a column
	about string
	unit  unit
	more  bool // the more the better
	rare  bool // a run that lacks it may be a good one
	of    func(r *lab.Result) float64
}

// unit is how the values of a measure are shown.
type unit uint8

const (
	nanoseconds unit = iota // in the unit that suits them
	percent
	plain
)

// Usual is the measure that counts if none is named.
const Usual = "outage"

// measures are the measures of a study, in the order of its columns.
var measures = []Measure{
	{"outage", "outage", "the longest time in which clients waited and nobody was answered",
		nanoseconds, false, false,
		func(r *lab.Result) float64 {
			if r.Ops.Total == 0 {
				return math.NaN()
			}
			return float64(r.Unavailable)
		}},
	{"p99", "p99", "99 % of the answers took no longer", nanoseconds, false, false,
		func(r *lab.Result) float64 { return ofAnswers(r, float64(r.Numbers.Latency.P99)) }},
	{"p50", "p50", "half of the answers took no longer", nanoseconds, false, false,
		func(r *lab.Result) float64 { return ofAnswers(r, float64(r.Numbers.Latency.P50)) }},
	{"longest", "longest", "the answer that took longest", nanoseconds, false, false,
		func(r *lab.Result) float64 { return ofAnswers(r, float64(r.Numbers.Latency.Longest)) }},
	{"leaderless", "leaderless", "for how long nobody could commit, in all",
		nanoseconds, false, false,
		func(r *lab.Result) float64 {
			all, _ := r.Numbers.WithoutLeader()
			return float64(all)
		}},
	{"failover", "failover", "the longest time from one leader to the next, without the first one",
		nanoseconds, false, true,
		func(r *lab.Result) float64 {
			if len(r.Numbers.Leaderless) < 2 {
				return math.NaN()
			}
			return float64(slices.Max(r.Numbers.Leaderless[1:]))
		}},
	{"elections", "elections", "how many were won; the first leader's is one", plain, false, false,
		func(r *lab.Result) float64 { return float64(r.Elections) }},
	{"split", "split", "in how many of the terms with an election nobody won it",
		percent, false, false,
		func(r *lab.Result) float64 {
			return 100 * (1 - float64(r.Elections)/float64(r.Numbers.Stood))
		}},
	{"answered", "answered", "how many of all requests got an answer", percent, true, false,
		func(r *lab.Result) float64 {
			return 100 * float64(r.Ops.Answered()) / float64(r.Ops.Total)
		}},
	{"throughput", "answers/s", "answers a second, from the first request to the last answer",
		plain, true, false,
		func(r *lab.Result) float64 {
			return ofAnswers(r, 1e9*float64(r.Numbers.Answered)/float64(r.Numbers.Span))
		}},
	{"messages", "messages", "between servers, for each answer", plain, false, false,
		func(r *lab.Result) float64 {
			return ofAnswers(r, float64(r.Messages)/float64(r.Numbers.Answered))
		}},
	{"bytes", "bytes", "in these messages, for each answer", plain, false, false,
		func(r *lab.Result) float64 {
			return ofAnswers(r, float64(r.SentBytes)/float64(r.Numbers.Answered))
		}},
	{"downtime", "downtime", "the longest outage, without the time in which a leader was " +
		"there and nobody asked it", nanoseconds, false, false,
		func(r *lab.Result) float64 {
			if r.Ops.Total == 0 {
				return math.NaN()
			}
			return float64(r.Numbers.Downtime)
		}},
	{"standstill", "standstill", "for how long nobody could be answered, even if nothing " +
		"else failed", nanoseconds, false, false,
		func(r *lab.Result) float64 { return float64(marginWithin(r, -1)) }},
	{"marginless", "marginless", "for how long one more failure would have been an outage, or " +
		"there was one", nanoseconds, false, false,
		func(r *lab.Result) float64 { return float64(marginWithin(r, 0)) }},
	{"staleness", "staleness", "the age of the oldest answer, with reads = \"stale\"",
		nanoseconds, false, false,
		func(r *lab.Result) float64 {
			if r.Numbers.Stale.Reads == 0 {
				return math.NaN()
			}
			return float64(r.Numbers.Stale.Longest)
		}},
	{"recovery", "recovery", "the longest time until all other groups had a leader",
		nanoseconds, false, false,
		func(r *lab.Result) float64 {
			if r.Groups == nil || r.Groups.Leaderless > 0 {
				return math.NaN()
			}
			return float64(r.Groups.Longest)
		}},
}

// marginWithin returns for how long no more servers could fail than that.
func marginWithin(r *lab.Result, most int) (all vtime.Duration) {
	for more := -1; more <= most; more++ {
		for from, to := range r.Numbers.Margins.At(more, vtime.Time(r.Simulated)) {
			all += to.Sub(from)
		}
	}
	return all
}

// ofAnswers returns what was measured of a run's answers, if there were any.
func ofAnswers(r *lab.Result, value float64) float64 {
	if r.Numbers.Answered == 0 {
		return math.NaN()
	}
	return value
}

// MeasureNamed returns the measure of that name. The error lists the measures.
func MeasureNamed(name string) (*Measure, error) {
	i := slices.IndexFunc(measures, func(m Measure) bool { return m.Name == name })
	if i < 0 {
		return nil, fmt.Errorf("%q is no measure%s, want %s", name,
			text.DidYouMean(name, MeasureNames()), text.Either(MeasureNames()))
	}
	return &measures[i], nil
}

// measuresNamed returns the measure that counts, and the one that decides between settings about as
// good, nil if only one is named: "outage" or "outage,messages".
func measuresNamed(text string) (by, then *Measure, err error) {
	first, second, both := strings.Cut(text, ",")
	if by, err = MeasureNamed(first); err == nil && both {
		then, err = MeasureNamed(second)
	}
	return by, then, err
}

// MeasureNames returns the names of all measures.
func MeasureNames() (names []string) {
	for _, m := range measures {
		names = append(names, m.Name)
	}
	return names
}

// MeasuresText explains the measures, a line each.
func MeasuresText(indent string) string {
	var b strings.Builder
	for _, m := range measures {
		fmt.Fprintf(&b, "%s%-11s %s\n", indent, m.Name, m.about)
	}
	return b.String()
}

// worseWords says that there is a worse value of a measure.
func (m *Measure) worseWords() string {
	switch {
	case m.more:
		return "fewer " + m.head
	case m.unit == plain:
		return "more " + m.head
	}
	return "a longer " + m.head
}

// noneWords says that a run was without that for good; "" if no sentence does.
func (m *Measure) noneWords() string {
	switch m.Name {
	case "standstill":
		return "it is never at a standstill"
	case "marginless":
		return "one more server may fail at any time"
	}
	return ""
}

// lackWords says why there is no value of a measure.
func (m *Measure) lackWords() string {
	switch m.Name {
	case "failover":
		return "no leader was replaced"
	case "staleness":
		return `no read was answered with reads = "stale"`
	case "recovery":
		return "there are no other groups, or some had no leader in the end"
	}
	return "nothing was answered"
}

func (m *Measure) index() int {
	return slices.IndexFunc(measures, func(other Measure) bool { return other.Name == m.Name })
}
