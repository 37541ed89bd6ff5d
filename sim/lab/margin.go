package lab

import (
	"fmt"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

// jsonMargin is one margin of a run, as tracker.Servers.Margin defines it.
type jsonMargin struct {
	From vtime.Time `json:"from_ns"` // time of the change
	// further failures tolerated; -1 if quorum is lost or the state machine is stalled
	More int `json:"more"`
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
	words := tolerance(most)
	if most == least {
		return words + " throughout the run"
	}
	if most > 0 {
		words += " at best"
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
	what := "the cluster to be able to make progress"
	if *expected > 0 {
		what = "the cluster to tolerate " + text.Count(*expected, "more failure")
	}
	actual := "it had "
	if least > 0 {
		actual = "it tolerated "
	} else if least < 0 {
		actual = "saw "
	}
	r.addUnmet("expect.min_margin", what+" at all times", actual+r.marginAt(least))
}

// marginAt tells when just so many servers may fail.
func (r *Result) marginAt(more int) string {
	what := "only " + text.Count(more, "more failure")
	switch more {
	case 0:
		what = tolerance(0)
	case -1:
		what = r.stoppageInWords()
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
		what += fmt.Sprintf(" during %d periods totaling %s, the first", times, spanOf(sum))
	}
	return what + " " + first
}

// rangeOf says from when to when something was so in a run that ended then.
func rangeOf(from, to, end vtime.Time) string {
	began, ended := momentOf(from), momentOf(to)
	switch {
	case to == end:
		return "from " + began + " to the end"
	case began == ended:
		return "at " + began
	}
	return "from " + began + " to " + ended
}

func momentOf(at vtime.Time) string {
	return text.Decimal(int64(at), int64(vtime.Second), 2, true) + "s"
}

// tolerance describes a margin that is not negative.
func tolerance(more int) string {
	if more == 0 {
		return "no fault tolerance"
	}
	return "tolerates " + text.Count(more, "more failure")
}

// stoppageInWords names the reason why the margin was negative.
func (r *Result) stoppageInWords() string {
	switch {
	case !r.stoppage.Stalled:
		return "quorum lost"
	case !r.stoppage.QuorumLost:
		return "state machine stalled"
	}
	return "quorum lost or state machine stalled"
}
