package course

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"raftkv/sim/internal/encoding/junit"
	"raftkv/sim/internal/text"
)

// notGraded is the ID of the failure that [NotGraded] reports.
const notGraded = "not-graded"

// NotGraded returns the verdict for one of several submissions whose grading ended with an error.
func NotGraded(path string, asked int, err error) Verdict {
	return Verdict{Name: path, UpTo: asked, Failure: &Failure{
		ID: notGraded, Name: "not graded, because of an error", Lines: lastLines(err.Error()),
	}}
}

// ForLab returns the result of [NotGraded] or [FindLink] as the verdict for a solution of the lab.
func (v Verdict) ForLab() Verdict {
	v.Lab = new(LabInfo)
	v.UpTo = min(v.UpTo, len(LabParts))
	return v
}

// IsGraded reports whether v is a grade, as opposed to a result of [NotGraded].
func (v *Verdict) IsGraded() bool { return v.Failure == nil || v.Failure.ID != notGraded }

// Table formats the verdicts as a table with one row per submission.
func Table(verdicts []Verdict) string {
	rows := [][]string{{"", "steps", "exercises", "first failure"}}
	passed := 0
	for _, v := range verdicts {
		failure := ""
		if v.Failure != nil {
			failure = v.summary()
		} else {
			passed++
		}
		exercises := fmt.Sprint(v.Exercises)
		if v.Lab != nil {
			exercises = "-"
		}
		rows = append(rows, []string{
			text.Line(v.Name), fmt.Sprintf("%d of %d", v.Passed, v.UpTo), exercises, failure,
		})
	}
	return strings.Join(text.Columns("l", rows), "\n") +
		fmt.Sprintf("\n\n%d of %d passed\n", passed, len(verdicts))
}

func (v *Verdict) summary() string {
	if v.Lab != nil && v.Failure.Step > 0 {
		return fmt.Sprintf("%s (%s)", text.Line(v.Failure.Name), v.stepName(v.Failure.Step))
	}
	if v.Earlier != nil {
		return v.Earlier.title() + "; " + v.Failure.title()
	}
	return v.Failure.title()
}

// WriteJUnit writes one suite per submission and one test case per step. The steps after a failed
// step also fail.
func WriteJUnit(w io.Writer, verdicts []Verdict) error {
	var suites []junit.Suite
	for _, v := range verdicts {
		suite := junit.Suite{Name: v.Name}
		for i := range v.UpTo {
			c := junit.Case{Name: v.stepName(i + 1)}
			if !v.IsGraded() {
				c.Error = &junit.Problem{Message: v.Failure.Name, Text: v.Text(text.Width)}
			} else if i == v.Passed {
				name := cmp.Or(v.Earlier, v.Failure).Name
				c.Failure = &junit.Problem{Message: name, Text: v.Text(text.Width)}
			} else if i > v.Passed {
				step, _, _ := strings.Cut(v.stepName(v.Passed+1), ",")
				c.Failure = &junit.Problem{Message: step + " must pass first"}
			}
			suite.Cases = append(suite.Cases, c)
		}
		suites = append(suites, suite)
	}
	return junit.Write(w, suites)
}
