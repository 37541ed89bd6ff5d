package lab

import (
	"fmt"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/analysis/cost"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/text"
	"raftkv/sim/scenario"
)

// unmet says in words what the scenario expects, and after a colon what the run shows instead.
// Sweeps group runs by what stands before the colon: it is the same for all runs of a scenario.
func unmet(e *scenario.Expect, r *Result) []string {
	var words []string
	add := func(format string, args ...any) { words = append(words, fmt.Sprintf(format, args...)) }
	switch {
	case e.Result != "fail" || r.convictedBy(e.Check):
	case e.Check == "":
		add("a check to fail: none did")
	default:
		add("the check %s to fail: it did not", e.Check)
	}
	if r.answersNothing(e) || !r.answeredAtLeast(e.MinAnsweredRatio) {
		add("%s answered: %s", requestsInWords(e.MinAnsweredRatio), r.Ops.answeredInWords())
	}
	if e.MaxUnavailable != 0 && r.Unavailable > e.MaxUnavailable {
		add("an answer at least every %v while clients wait: nobody was answered for %v",
			e.MaxUnavailable, r.Unavailable)
	}
	if oldest := r.Numbers.Stale.Longest; e.MaxStale != 0 && oldest > e.MaxStale {
		add("reads that are at most %v old: one was %v old", e.MaxStale, oldest)
	}
	if r.Elections < e.MinLeaders {
		add("at least %s won: %s", text.Count(e.MinLeaders, "election"), were(r.Elections, ""))
	}
	if e.MaxLeaders != 0 && r.Elections > e.MaxLeaders {
		add("at most %s won: %s", text.Count(e.MaxLeaders, "election"), were(r.Elections, ""))
	}
	if lacks := r.lacksMargin(e.MinMargin); lacks != "" {
		words = append(words, lacks)
	}
	for _, m := range e.AtLeast {
		if r.Marks[m.Mark] < m.Times {
			add("%v at least %s: it occurred %s%s", m.Mark, text.Count(m.Times, "time"),
				text.Count(r.Marks[m.Mark], "time"), r.Guest.never(m.Mark))
		}
	}
	for _, m := range e.AtMost {
		if r.Marks[m.Mark] > m.Times {
			add("%v at most %s: it occurred %s", m.Mark, text.Count(m.Times, "time"),
				text.Count(r.Marks[m.Mark], "time"))
		}
	}
	return words
}

// tooCostly says in the same way which limits of its costs a run exceeds.
func tooCostly(limits []scenario.CostLimit, c cost.Counts) (words []string) {
	for _, limit := range limits {
		m, _ := cost.Named(limit.Measure)
		parts := int64(1000)
		inWords := func(n int64) string { return text.Decimal(n, 1000, 3, true) }
		if m.IsTime() {
			parts, inWords = 1, text.Span
		}
		if per := c[m.Per]; per > 0 {
			if is := (parts*c[m.Of] + per - 1) / per; is > int64(limit.Most) {
				words = append(words, fmt.Sprintf("%s to be at most %s: it was %s", m.Words,
					inWords(int64(limit.Most)), inWords(is)))
			}
		}
	}
	return words
}

// convictedBy reports whether the judge of that name convicts the run; any judge, for no name.
func (r *Result) convictedBy(name string) bool {
	if name == "" {
		return r.Violation != nil
	}
	for _, v := range r.Checks {
		if v.Check.String() == name {
			return v.Status == check.Violated
		}
	}
	return false
}

// answersNothing reports whether no request was answered in a run that should answer some. A run
// that is expected to fail need not.
func (r *Result) answersNothing(e *scenario.Expect) bool {
	return e.MinAnsweredRatio == scenario.SomeAnswered && e.Result != "fail" &&
		r.Ops.Total > 0 && r.Ops.Answered() == 0
}

// answeredAtLeast reports whether that ratio of all requests was answered. Of no requests none is.
func (r *Result) answeredAtLeast(ratio random.Ratio) bool {
	if ratio == scenario.SomeAnswered {
		return true // see answersNothing
	}
	if r.Ops.Total == 0 {
		return ratio == 0
	}
	return uint64(r.Ops.Answered())*uint64(random.One) >= uint64(ratio)*uint64(r.Ops.Total)
}

// requestsInWords writes a share of all requests.
func requestsInWords(ratio random.Ratio) string {
	switch ratio {
	case scenario.SomeAnswered:
		return "at least one request"
	case random.One:
		return "all requests"
	}
	percent := text.Decimal(100*int64(ratio), int64(random.One), 7, true)
	return fmt.Sprintf("at least %s %% of the requests", percent)
}

// answeredInWords counts the answered requests.
func (o *Ops) answeredInWords() string {
	if o.Total == 0 {
		return "there were none"
	}
	return were(o.Answered(), fmt.Sprintf(" of %d", o.Total))
}

// were counts things in words: "1 of 3 was", "none was".
func were(n int, of string) string {
	switch n {
	case 0:
		return "none" + of + " was"
	case 1:
		return "1" + of + " was"
	}
	return fmt.Sprintf("%d%s were", n, of)
}
