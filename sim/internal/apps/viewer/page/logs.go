package page

import (
	"cmp"
	"encoding/json"
	"html/template"
	"io"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/apps/viewer/view"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/render/chart"
	"raftkv/sim/internal/render/inspect"
	"raftkv/sim/record"
)

// Logs is a page that visualizes the logs of real servers. It shows an analysis of the logs instead
// of a verdict.
type Logs struct {
	Header     trace.Header
	Play       func(record.Sink) // replays all records; may be called repeatedly
	Answer     string            // multi-line analysis; "" if only the records are known
	Violations []inspect.Conviction
	Event      uint64 // initial event; 0 for the first leader loss or fault
}

// logsParts lists the files of the [Logs] page.
var logsParts = Parts{
	Files: browserDir{}, Page: "logs.html",
	Styles: []string{"logs.css"}, Scripts: []string{"main.js"},
}

// Write writes the page to w.
func (l *Logs) Write(w io.Writer) error {
	var o outline
	l.Play(o.observe)
	opens := cmp.Or(l.Event, o.firstLeaderLoss, o.firstFault)

	var records, timeline gzipBuffer
	shown := view.OfLogs(l.Header, opens, o.events, o.records, records.begin(), timeline.begin())
	leaders := chart.Chart{Origin: l.Header.Origin}
	l.Play(func(r *record.Record) {
		shown.Observe(r)
		leaders.Observe(r)
	})
	if err := shown.Close(); err != nil {
		return err
	}

	around, err := shown.Metadata()
	if err != nil {
		return err
	}
	violations := append([]inspect.Conviction{}, l.Violations...) // encode as [], not null
	result, err := json.Marshal(map[string]any{"violations": violations})
	if err != nil {
		return err
	}

	return Write(w, logsParts, map[string]any{
		"Title": l.Header.Scenario, "Answer": l.Answer, "Violations": l.Violations,
		"Opens": opens, "Leaders": template.HTML(leaders.Leaders().SVG),
		"Result": template.JS(result), "Around": template.JS(around),
		"Trace": records.text(), "Story": timeline.text(),
	})
}

// An outline holds the totals and notable events that a first pass over the records collects.
type outline struct {
	servers                     tracker.Servers
	events, records             uint64
	firstLeaderLoss, firstFault uint64 // events of the first leader loss and the first fault
}

func (o *outline) observe(r *record.Record) {
	leads := func() bool { return o.servers.Server(r.Server).Role == raft.Leader }
	led := leads()
	o.servers.Observe(r)
	o.events = r.Event
	o.records++
	if o.firstLeaderLoss == 0 && led && !leads() {
		o.firstLeaderLoss = r.Event
	}
	if o.firstFault == 0 && r.Kind == record.FaultBegan {
		o.firstFault = r.Event
	}
}
