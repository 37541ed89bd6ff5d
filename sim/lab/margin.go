package lab

import (
	"fmt"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

// jsonMargin is one margin of a run, as tracker.Servers.Margin defines it.
type jsonMargin struct {
	From vtime.Time `json:"from_ns"` // since when
	More int        `json:"more"`    // how many; -1 if the others cannot even now
}

func (r *Result) jsonMargins() (all []jsonMargin) {
	for _, m := range r.Numbers.Margins {
		all = append(all, jsonMargin{m.From, m.More})
	}
	return all
}

// marginInWords tells how many more servers may fail, and when it is fewer; nothing of a run
// without faults in which that never changes.
func (r *Result) marginInWords() string {
	most, least := r.Numbers.Margins.Range()
	if most < 0 || most == least && !r.Struck.Has {
		return ""
	}
	words := text.Count(most, "more server") + " may fail"
	if most == 0 {
		words = "no server may fail"
	}
	if most == least {
		return words + " at any time"
	}
	for more := most - 1; more >= least; more-- {
		if r.Numbers.Margins.Has(more) {
			words += "; " + r.marginAt(more)
		}
	}
	return words
}

// checkMargin records an unmet expectation if the margin was ever lower than expected.
func (r *Result) checkMargin(expected *int) {
	_, least := r.Numbers.Margins.Range()
	if expected == nil || least >= *expected {
		return
	}
	what := "no standstill"
	if *expected > 0 {
		what = fmt.Sprintf("at least %s that may fail", text.Count(*expected, "more server"))
	}
	r.addUnmet("expect.min_margin", what+" at any time", r.marginAt(least))
}

// marginAt tells when just so many servers may fail.
func (r *Result) marginAt(more int) string {
	what := fmt.Sprintf("only %d", more)
	switch more {
	case 0:
		what = "none"
	case -1:
		what = "a standstill"
	}
	first, times, sum := "", 0, vtime.Duration(0)
	end := vtime.Time(0).Add(r.Simulated)
	for from, to := range r.Numbers.Margins.At(more, end) {
		if times++; times == 1 {
			first = rangeOf(from, to, end)
		}
		sum += to.Sub(from)
	}
	if times > 1 {
		what += fmt.Sprintf(" for %s in all, first", spanOf(sum))
	}
	return what + " " + first
}

// rangeOf says from when to when something was so in a run that ended then.
func rangeOf(from, to, end vtime.Time) string {
	began, ended := momentOf(from), momentOf(to)
	switch {
	case to == end:
		return "from " + began + " on"
	case began == ended:
		return "at " + began
	}
	return "from " + began + " to " + ended
}

func momentOf(at vtime.Time) string {
	return text.Decimal(int64(at), int64(vtime.Second), 2, true) + " s"
}
