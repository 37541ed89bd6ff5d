package engine

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"raftkv/sim/internal/apps/logs/answer"
	"raftkv/sim/internal/apps/logs/cases"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
	"raftkv/sim/internal/apps/logs/records"
	"raftkv/sim/internal/apps/logs/report"
	"raftkv/sim/internal/viewer/view"
	"raftkv/sim/record"
)

// Log is a file with the log of a real server, or of several.
type Log struct {
	Name string // "" for a text without a file
	Text io.Reader
}

// Told is what logs say, in the words of sim read.
type Told struct {
	Mistake string          `json:"mistake"` // why they say nothing; "" if they do
	Parts   []report.Part   `json:"parts"`
	Around  json.RawMessage `json:"around"`
}

// Read returns what happened to a cluster of real servers, by their logs. The records come first,
// and then the story.
func (e *Engine) Read(logs []Log, events io.Writer) Told {
	e.cluster = nil
	var r lines.Reader
	for _, log := range logs {
		if err := r.Read(log.Name, log.Text); err != nil {
			return Told{Mistake: fmt.Sprintf("%s: %v", log.Name, err)}
		}
	}
	c, err := cluster.Of(r.Log())
	if err != nil {
		return Told{Mistake: err.Error()}
	}
	e.cluster, e.answer = c, answer.Of(c)
	return Told{Parts: report.Of(c, e.answer, c.Began, c.Ended), Around: e.events(events)}
}

// events writes what a page draws of the logs, and returns what it needs beside that.
func (e *Engine) events(to io.Writer) json.RawMessage {
	all := records.Of(e.cluster, e.answer)
	var events, count uint64
	all.Play(func(r *record.Record) { events, count = r.Event, count+1 })
	var story bytes.Buffer
	v := view.OfLogs(all.Header(), 0, events, count, to, &story)
	all.Play(v.Observe)
	err := v.Close()
	if err == nil {
		_, err = story.WriteTo(to)
	}
	around, wrong := v.Around()
	if err = errors.Join(err, wrong); err != nil {
		panic("engine: " + err.Error()) // all is written to memory
	}
	return around
}

// Case is the scenario of a lost leader.
type Case struct {
	Text   string        `json:"text"`   // "" if there is none
	Remark string        `json:"remark"` // why there is none, or what it may lack
	Advice []report.Part `json:"advice"` // which setting would have helped
}

// Case returns the scenario of what was read last. To know what would have helped it runs that some
// hundred times.
func (e *Engine) Case() Case {
	if e.cluster == nil {
		return Case{Remark: "no logs are loaded"}
	}
	lost, err := cases.New(e.cluster, e.answer, e.cluster.Began, e.cluster.Ended)
	if err != nil {
		return Case{Remark: err.Error()}
	}
	var text strings.Builder
	_ = lost.Write(&text) // to memory
	c := Case{Text: text.String(), Advice: report.Helps(lost.Advise())}
	if doubt := lost.Doubt(); doubt != "" {
		c.Remark = "The scenario may not reproduce the incident exactly: " + doubt
	}
	return c
}
