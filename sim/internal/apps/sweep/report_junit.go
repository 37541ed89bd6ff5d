package sweep

import (
	"encoding/xml"
	"fmt"
	"io"
	"strings"

	"raftkv/sim/internal/text"
	"raftkv/sim/lab"
)

// A report as a file of JUnit, which CI systems show beside the tests. Nobody has standardised the
// format. The report has the elements that both Jenkins and GitLab read:
//
//	junit-10.xsd in https://github.com/jenkinsci/xunit-plugin
//	https://docs.gitlab.com/ci/testing/unit_test_reports
//
// GitLab knows a test by its class and name, and shows the text of a failure without the message.
type junitReport struct {
	XMLName xml.Name     `xml:"testsuites"`
	Suites  []junitSuite `xml:"testsuite"`
}

// junitSuite is a scenario.
type junitSuite struct {
	Name     string      `xml:"name,attr"`
	Tests    int         `xml:"tests,attr"`
	Failures int         `xml:"failures,attr"`
	Errors   int         `xml:"errors,attr"`
	Cases    []junitCase `xml:"testcase"`
}

// junitCase is a group of failures, or all seeds of a scenario.
type junitCase struct {
	Class   string      `xml:"classname,attr"`
	Name    string      `xml:"name,attr"`
	Failure *junitCause `xml:"failure"` // the scenario is not kept
	Error   *junitCause `xml:"error"`   // whether it is kept is not known
}

type junitCause struct {
	Type    string `xml:"type,attr"`
	Message string `xml:"message,attr"`
	Text    string `xml:",cdata"`
}

// WriteJUnit writes the report for CI systems. Something in it fails unless the status is to pass.
func (r *Report) WriteJUnit(w io.Writer, o TextOptions) error {
	o.Width, o.Quiet = textWidth, true
	var report junitReport
	for i := range r.parts {
		report.Suites = append(report.Suites, r.junitSuite(&r.parts[i], o))
	}
	if r.Status() == lab.Void {
		s := junitSuite{Name: r.plan.Canary.Scenario}
		s.add("canary", lab.Void, r.plan.Canary.String(), "")
		report.Suites = append(report.Suites, s)
	}
	data, err := xml.MarshalIndent(&report, "", "  ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "%s%s\n", xml.Header, data)
	return err
}

func (r *Report) junitSuite(p *part, o TextOptions) junitSuite {
	s := junitSuite{Name: text.Line(p.subject.Scenario.Name)}
	for _, g := range p.groups.sorted() {
		status, message := g.Status, g.Least.Undecided+strings.Join(g.Least.Unmet, "; ")
		if v := g.Least.Violation; v != nil {
			message = v.Message
		}
		if g.Differs() {
			status = lab.Nondeterministic
		}
		t := sheet{TextOptions: o}
		t.group(p, g)
		s.add(g.Signature, status, message, t.String())
	}
	t := sheet{TextOptions: o}
	t.runs(r, p)
	never, _ := r.lacking(p)
	switch _, missing := r.missing(p); {
	case len(never) > 0:
		s.add("all seeds", lab.Unmet, "no run shows "+strings.Join(never, " "), t.String())
	case missing > 0 || p.runs == 0 && r.plan.Count() > 0:
		s.add("all seeds", lab.Undecided, text.Count(missing, "seed")+" missing", t.String())
	case len(s.Cases) == 0:
		s.add("all seeds", lab.Pass, "", "")
	}
	return s
}

// add adds a test with its status. XML has no way to write most control characters: they are
// escaped as they are for people.
func (s *junitSuite) add(name string, status lab.Status, message, details string) {
	c := junitCase{Class: s.Name, Name: text.Line(name)}
	cause := &junitCause{string(status), text.Line(message), "\n" + details}
	switch status {
	case lab.Pass:
	case lab.Violated, lab.Unmet:
		c.Failure = cause
		s.Failures++
	default:
		c.Error = cause
		s.Errors++
	}
	s.Tests++
	s.Cases = append(s.Cases, c)
}
