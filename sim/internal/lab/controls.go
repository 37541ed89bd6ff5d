package lab

import (
	"slices"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/encoding/stacks"
	"raftkv/sim/internal/wholeserver/postmortem"
)

// Controls caches what the control runs of whole servers have shown, so that a failed run can be
// simulated again without them. The zero value is empty. It is not safe for concurrent use.
type Controls struct{ byHash map[string]*controlResults }

// controlResults holds the results for one failed run. Each field is nil until it is needed.
type controlResults struct {
	lossTests []*LossTest
	faultless *wholeRun
	healthy   []stacks.Goroutine
}

// A LossTest records whether a violation depends on the changes that power losses have discarded.
type LossTest struct {
	Event   uint64 `json:"event"`   // the event of the violation
	Message string `json:"message"` // its message
	// how the run ends without the losses: "fails_alike", "fails_otherwise", "passes", or
	// "uncertain"
	Lossless string `json:"lossless"`
	Narrowed bool   `json:"narrowed"` // whether single files were tested too
	// the files whose losses the violation does not need, with N for each number; omitted if there
	// are none
	Harmless []string `json:"harmless,omitempty"`
	CutShort bool     `json:"cut_short"` // whether a budget ended the tests of single files
}

// losslessNames holds the values of [LossTest].Lossless, which are part of the file format.
var losslessNames = []string{
	postmortem.FailsAlike: "fails_alike", postmortem.FailsOtherwise: "fails_otherwise",
	postmortem.Passes: "passes", postmortem.Uncertain: "uncertain",
}

// ControlsOf returns a cache with the control runs of r.
func ControlsOf(r *Result) Controls {
	e := r.wholeExplainer()
	if e == nil {
		return Controls{}
	}
	return Controls{map[string]*controlResults{r.Hash.String(): e.controlResults}}
}

// SavedControls returns a cache with the tests of a saved run that has the given trace hash.
func SavedControls(hash string, tests []LossTest) (c Controls) {
	results := c.of(hash)
	for _, t := range tests {
		if slices.Contains(losslessNames, t.Lossless) {
			results.lossTests = append(results.lossTests, &t)
		}
	}
	return c
}

// Attach makes l use and fill c, or no cache if c is nil. It returns l.
func (c *Controls) Attach(l *Lab) *Lab {
	l.controls = c
	return l
}

func (c *Controls) of(hash string) *controlResults {
	if c.byHash == nil {
		c.byHash = map[string]*controlResults{}
	}
	if c.byHash[hash] == nil {
		c.byHash[hash] = new(controlResults)
	}
	return c.byHash[hash]
}

// recallControls connects a run that has just ended to the Lab's cache.
func (l *Lab) recallControls() {
	e, isWhole := l.explainer.(*wholeExplainer)
	if isWhole && l.controls != nil && !l.Unread.Hash && !l.Unread.Identity {
		e.controlResults = l.controls.of(l.hash.String())
	}
}

// lossTestOf returns the test of v, and runs it if there is none yet.
func (e *wholeExplainer) lossTestOf(v *check.Violation) *LossTest {
	for _, t := range e.lossTests {
		if t.Event == v.Event && t.Message == v.Message {
			return t
		}
	}
	t := &LossTest{Event: v.Event, Message: v.Message, Lossless: losslessNames[e.runControls(v)]}
	e.lossTests = append(e.lossTests, t)
	return t
}

// savedLossTests returns the tests that belong in the JSON of r. Like [Result.Sources], they are
// only in result.json.
func (r *Result) savedLossTests() (tests []LossTest) {
	if e := r.wholeExplainer(); e != nil && r.Sources != "" {
		for _, t := range e.lossTests {
			tests = append(tests, *t)
		}
	}
	return tests
}
