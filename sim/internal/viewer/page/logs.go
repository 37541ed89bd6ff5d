package page

import (
	"cmp"
	"encoding/json"
	"html/template"
	"io"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/inspect"
	"raftkv/sim/internal/render/chart"
	"raftkv/sim/internal/viewer/view"
	"raftkv/sim/record"
)

// Logs is the page of real servers. It has their records, and in the place of a verdict what the
// logs tell.
type Logs struct {
	Header     trace.Header
	Play       func(record.Sink) // hands on all records, the same each time
	Answer     string            // what happened, in lines; "" if only the records are known
	Violations []inspect.Conviction
	Event      uint64 // at which the page opens; 0 for where something went wrong first
}

// ofLogs are the parts of that page.
var ofLogs = Parts{
	Files: files(), Page: "logs.html", Styles: []string{"logs.css"}, Scripts: []string{"main.js"},
}

// Write writes the page.
func (l *Logs) Write(w io.Writer) error {
	var o outline
	l.Play(o.observe)
	opens := cmp.Or(l.Event, o.lost, o.wrong)
	var records, told packed
	shown := view.OfLogs(l.Header, opens, o.events, o.records, records.begin(), told.begin())
	leaders := chart.Chart{Origin: l.Header.Origin}
	l.Play(func(r *record.Record) {
		shown.Observe(r)
		leaders.Observe(r)
	})
	if err := shown.Close(); err != nil {
		return err
	}
	around, err := shown.Around()
	if err != nil {
		return err
	}
	violations := append([]inspect.Conviction{}, l.Violations...) // none is a list too
	result, err := json.Marshal(map[string]any{"violations": violations})
	if err != nil {
		return err
	}
	return Write(w, ofLogs, map[string]any{
		"Title": l.Header.Scenario, "Answer": l.Answer, "Violations": l.Violations,
		"Opens": opens, "Leaders": template.HTML(leaders.Leaders().SVG),
		"Result": template.JS(result), "Around": template.JS(around),
		"Trace": records.text(), "Story": told.text(),
	})
}

// outline is what is to be known of records before they are shown.
type outline struct {
	servers         tracker.Servers
	events, records uint64
	lost, wrong     uint64 // the first events at which a leader is lost, and a fault begins
}

func (o *outline) observe(r *record.Record) {
	leads := func() bool { return o.servers.Server(r.Server).Role == raft.Leader }
	led := leads()
	o.servers.Observe(r)
	o.events, o.records = r.Event, o.records+1
	if o.lost == 0 && led && !leads() {
		o.lost = r.Event
	}
	if o.wrong == 0 && r.Kind == record.FaultBegan {
		o.wrong = r.Event
	}
}
