// Package junit writes JUnit XML reports for CI systems.
//
// The format has no standard. Reports use the elements that both Jenkins and GitLab read:
//
//	junit-10.xsd in https://github.com/jenkinsci/xunit-plugin
//	https://docs.gitlab.com/ci/testing/unit_test_reports
//
// GitLab identifies a test by its class and name, and shows a failure's text without its message.
// Some readers require the attribute time. It is always 0, so that reports are reproducible.
package junit

import (
	"encoding/xml"
	"fmt"
	"io"
	"strings"

	"raftkv/sim/internal/encoding/marker"
	"raftkv/sim/internal/text"
)

// A Suite is a named group of test cases.
type Suite struct {
	Name  string
	Cases []Case
}

// A Case is one test. It passed if Failure, Error, and Skipped are all nil.
type Case struct {
	Name    string   `xml:"name,attr"`
	Failure *Problem `xml:"failure"` // set if the test ran and failed
	Error   *Problem `xml:"error"`   // set if the test was inconclusive
	Skipped *Problem `xml:"skipped"` // set if the test did not run
}

// A Problem describes why a test did not pass.
type Problem struct {
	Type    string `xml:"type,attr,omitempty"`
	Message string `xml:"message,attr"`
	Text    string `xml:",cdata"`
}

type xmlReport struct {
	XMLName xml.Name   `xml:"testsuites"`
	Suites  []xmlSuite `xml:"testsuite"`
}

type xmlSuite struct {
	Name     string    `xml:"name,attr"`
	Tests    int       `xml:"tests,attr"`
	Failures int       `xml:"failures,attr"`
	Errors   int       `xml:"errors,attr"`
	Time     int       `xml:"time,attr"`
	Cases    []xmlCase `xml:"testcase"`
}

type xmlCase struct {
	Class string `xml:"classname,attr"`
	Time  int    `xml:"time,attr"`
	Case
}

// Write writes the suites to w as one XML document. XML cannot represent most control characters,
// so Write escapes them with [text.Line].
func Write(w io.Writer, suites []Suite) error {
	var report xmlReport
	for _, s := range suites {
		suite := xmlSuite{Name: text.Line(s.Name), Tests: len(s.Cases)}
		for _, c := range s.Cases {
			if c.Failure != nil {
				suite.Failures++
			}
			if c.Error != nil {
				suite.Errors++
			}
			c = Case{text.Line(c.Name), c.Failure.escaped(), c.Error.escaped(), c.Skipped.escaped()}
			suite.Cases = append(suite.Cases, xmlCase{Class: suite.Name, Case: c})
		}
		report.Suites = append(report.Suites, suite)
	}
	data, err := xml.MarshalIndent(&report, "", "  ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "%s%s\n%s\n", xml.Header, marker.JUnit, data)
	return err
}

// escaped returns a copy of p that contains no control characters except the newlines of its text.
func (p *Problem) escaped() *Problem {
	if p == nil {
		return nil
	}
	lines := strings.Split(p.Text, "\n")
	for i, line := range lines {
		lines[i] = text.Line(line)
	}
	return &Problem{p.Type, text.Line(p.Message), strings.Join(lines, "\n")}
}
