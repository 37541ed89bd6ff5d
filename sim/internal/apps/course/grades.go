package course

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"strings"

	"raftkv/sim/internal/text"
)

// Table returns a line for each verdict.
func Table(verdicts []Verdict) string {
	rows, passed := [][]string{{"", "steps", "exercises", "first mistake"}}, 0
	for _, v := range verdicts {
		mistake := ""
		if v.Mistake != nil {
			mistake = v.summary()
		} else {
			passed++
		}
		rows = append(rows, []string{
			text.Line(v.Name), fmt.Sprintf("%d of %d", v.Passed, v.Asked), fmt.Sprint(v.Exercises),
			mistake,
		})
	}
	return strings.Join(text.Columns("l", rows), "\n") +
		fmt.Sprintf("\n\n%d of %d pass\n", passed, len(verdicts))
}

func (v *Verdict) summary() string {
	if v.Before != nil {
		return v.Before.title() + "; " + v.Mistake.title()
	}
	return v.Mistake.title()
}

// A submission is a suite of JUnit, and each step a case.
type (
	junitSuite struct {
		Name     string      `xml:"name,attr"`
		Tests    int         `xml:"tests,attr"`
		Failures int         `xml:"failures,attr"`
		Cases    []junitCase `xml:"testcase"`
	}
	junitCase struct {
		Class   string        `xml:"classname,attr"`
		Name    string        `xml:"name,attr"`
		Failure *junitFailure `xml:"failure"`
	}
	junitFailure struct {
		Message string `xml:"message,attr"`
		Text    string `xml:",chardata"`
	}
)

// WriteJUnit writes the verdicts for CI systems. The steps after a mistake fail with it.
func WriteJUnit(w io.Writer, verdicts []Verdict) error {
	var report struct {
		XMLName xml.Name     `xml:"testsuites"`
		Suites  []junitSuite `xml:"testsuite"`
	}
	for _, v := range verdicts {
		suite := junitSuite{Name: v.Name, Tests: v.Asked, Failures: v.Asked - v.Passed}
		for i, s := range Steps[:v.Asked] {
			c := junitCase{Class: v.Name, Name: fmt.Sprintf("step %d, %s", i+1, s.Title)}
			if i == v.Passed {
				c.Failure = &junitFailure{cmp.Or(v.Before, v.Mistake).Name, v.Text(100)}
			} else if i > v.Passed {
				c.Failure = &junitFailure{Message: fmt.Sprintf("step %d comes first", v.Passed+1)}
			}
			suite.Cases = append(suite.Cases, c)
		}
		report.Suites = append(report.Suites, suite)
	}
	data, err := xml.MarshalIndent(&report, "", "  ")
	if err == nil {
		_, err = fmt.Fprintf(w, "%s%s\n", xml.Header, data)
	}
	return err
}
