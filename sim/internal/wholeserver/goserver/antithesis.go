package goserver

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path"
	"strings"

	guest "raftkv/sim/guest/api"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/wholeserver/kernel"
)

// Outside of Antithesis, its Go SDK writes a line of JSON to a file when an assertion is first true
// in a process, and when it is first false. Releases that are off by default need a build tag.
const (
	antithesisOutput = "ANTITHESIS_SDK_LOCAL_OUTPUT=" + kernel.ReportsPath
	antithesisTag    = "enable_antithesis_sdk"
)

func (d *description) buildTags() string {
	if !d.antithesis {
		return d.tags
	}
	return strings.TrimPrefix(d.tags+","+antithesisTag, ",")
}

// An assertion is an evaluation of an assertion, as the SDK reports it.
type assertion struct {
	Type      string `json:"assert_type"` // "always", "sometimes", or "reachability"
	Hit       bool   // false if the line only declares the assertion
	Condition bool   // for "reachability", whether the line may be reached
	Message   string
	Details   json.RawMessage
	Location  struct {
		File string
		Line int `json:"begin_line"`
	}
}

func (a *assertion) isViolated() bool { return a.Hit && !a.Condition && a.Type != "sometimes" }
func (a *assertion) isCoverage() bool { return a.Hit && a.Condition && a.Type != "always" }

// String returns the location and the details of a.
func (a *assertion) String() string {
	const detailsMax = 1000
	s := fmt.Sprintf("at %s:%d", path.Base(a.Location.File), a.Location.Line)
	if details := string(a.Details); details != "" && details != "null" {
		s += ", with " + strings.ToValidUTF8(text.Truncate(details, detailsMax), "?")
	}
	return s
}

// readAssertions handles the lines that the SDK has written. It skips those about other things.
func (p *process) readAssertions() {
	for {
		line, rest, isWhole := bytes.Cut(p.kernel.Reports, []byte("\n"))
		if !isWhole {
			return
		}
		p.kernel.Reports = rest
		var report struct {
			Assertion assertion `json:"antithesis_assert"`
		}
		if err := json.Unmarshal(line, &report); err != nil {
			panic(misuse("cannot decode a report of the Antithesis SDK: " + err.Error()))
		}
		p.onAssertion(&report.Assertion)
	}
}

func (p *process) onAssertion(a *assertion) {
	switch {
	case a.isCoverage():
		p.host.NoteCoverage(frozen.Reaches, a.Message)
	case a.isViolated():
		p.fail(guest.Failure{Name: a.Message, Message: a.String()})
	case a.Type == "sometimes":
		p.host.NoteCoverage(frozen.Misses, a.Message)
	}
}
