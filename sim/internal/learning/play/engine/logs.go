package engine

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"raftkv/sim/internal/apps/viewer/view"
	"raftkv/sim/internal/operating/logs/cases"
	"raftkv/sim/internal/operating/logs/cluster"
	"raftkv/sim/internal/operating/logs/incident"
	"raftkv/sim/internal/operating/logs/lines"
	"raftkv/sim/internal/operating/logs/records"
	"raftkv/sim/internal/operating/logs/report"
	"raftkv/sim/record"
)

// A Log is a log file from one or more real servers.
type Log struct {
	Name string // "" for pasted text
	Text io.Reader
}

// LogReport is the report on a set of logs, as printed by sim read.
type LogReport struct {
	Error  string           `json:"mistake"` // error message; "" on success
	Parts  []report.Section `json:"parts"`
	Around json.RawMessage  `json:"around"`
}

// Read analyzes the logs of a real cluster. It writes the trace records to events, followed by the
// timeline.
func (e *Engine) Read(logs []Log, events io.Writer) LogReport {
	e.incident = nil
	var r lines.Reader
	for _, log := range logs {
		if err := r.Read(log.Name, log.Text); err != nil {
			return LogReport{Error: fmt.Sprintf("%s: %v", log.Name, err)}
		}
	}
	c, err := cluster.New(r.Log())
	if err != nil {
		return LogReport{Error: err.Error()}
	}
	e.incident = incident.Analyze(c, c.Start, c.End)
	return LogReport{Parts: report.New(e.incident).Sections(), Around: e.events(events)}
}

// events writes the records and the timeline of the logs and returns the result of
// [view.View.Metadata].
func (e *Engine) events(to io.Writer) json.RawMessage {
	all := records.New(e.incident)
	var events, count uint64
	all.Play(func(r *record.Record) {
		events = r.Event
		count++
	})
	var timeline bytes.Buffer
	v := view.OfLogs(all.Header(), 0, events, count, to, &timeline)
	all.Play(v.Observe)
	err := v.Close()
	if err == nil {
		_, err = timeline.WriteTo(to)
	}
	around, aroundErr := v.Metadata()
	if err = errors.Join(err, aroundErr); err != nil {
		panic("engine: " + err.Error()) // only in-memory writes
	}
	return around
}

// A Case is a scenario that reproduces a leader loss found in logs.
type Case struct {
	Text   string           `json:"text"`   // "" if no scenario could be built
	Remark string           `json:"remark"` // why there is no scenario, or how it may be inexact
	Advice []report.Section `json:"advice"` // the recommendation, if there is one
}

// Case returns a scenario that reproduces the logs passed to the last call to Read. It runs the
// scenario several hundred times to compute the advice.
func (e *Engine) Case() Case {
	if e.incident == nil {
		return Case{Remark: "no logs are loaded"}
	}
	lost, err := cases.New(e.incident)
	if err != nil {
		return Case{Remark: err.Error()}
	}
	var text strings.Builder
	_ = lost.Write(&text) // writes to memory
	c := Case{Text: text.String(), Advice: report.Recommend(e.incident, lost.Advise()).Sections()}
	if caveat := lost.Caveat(); caveat != "" {
		c.Remark = "The scenario may not reproduce the incident exactly: " + caveat
	}
	return c
}
