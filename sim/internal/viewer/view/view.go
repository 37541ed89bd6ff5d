// Package view has what a browser needs to draw a run: the records and the story, in lines of JSON,
// and what neither of them says. The programs that draw them are in the folder browser of package
// page.
package view

import (
	"encoding/json"
	"errors"
	"io"
	"strings"

	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/inspect"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// A view has so many events, or as many as have so many records: then a page with it has some 5 MB,
// and opens in two seconds. Of what clients write it has the beginning.
const (
	eventsMax  = 120_000
	recordsMax = 330_000
	valueMax   = 40 // bytes
)

// View is the view of one run in the making.
type View struct {
	result   *lab.Result
	from, to uint64 // the events that it shows
	event    uint64 // the event of the last record
	start    []inspect.Server
	blocked  map[string]string    // by sender, the unreachable servers before the first event
	timers   map[string]*timerLog // by server

	records *trace.Writer   // nil if they are not wanted
	lines   *json.Encoder   // of the story
	story   *timeline.Story // nil if it is not wanted
	faults  spans
	own     *vocabulary.Vocabulary
}

// New returns the view of a run that has that result, and whose records are still to come. Of a
// long run it has the part around an event; for 0 around the one that [notable] returns. The
// records and the story are written to memory: to write them must not fail. Either can be nil, and
// is then left out.
func New(s *scenario.Scenario, result *lab.Result, event uint64, records, told io.Writer) *View {
	if event == 0 {
		event = notable(result)
	}
	from, to := partOf(result, event)
	v := begin(s, result.Seed, from, to, records, told)
	v.result = result
	if from > 1 {
		before := new(lab.Lab).RunUntil(s, result.Seed, lab.AfterEvent(from-1), nil)
		v.start = before.World.Servers
	}
	return v
}

// Begin returns the view of a run whose result is still to come: see [View.End].
func Begin(s *scenario.Scenario, seed uint64, records, told io.Writer) *View {
	return begin(s, seed, 1, eventsMax, records, told)
}

// End gives a view the result of its run, and reports whether it has what [New] would have: of a
// long run it has the beginning.
func (v *View) End(result *lab.Result) bool {
	v.result = result
	from, to := partOf(result, notable(result))
	v.to = min(v.to, result.Events)
	return from == v.from && to == v.to
}

func begin(
	s *scenario.Scenario, seed, from, to uint64, records, told io.Writer,
) *View {
	h := trace.Header{
		Scenario: s.Name, Seed: seed, Nodes: s.Cluster.Servers, Clients: s.Cluster.Clients,
	}
	return write(h, timeline.Options{
		Protocol: s.Cluster.Server.Protocol, Patience: s.Cluster.Patience(),
	}, from, to, records, told)
}

// OfLogs returns the view of real servers, whose records are still to come: of many the part around
// an event. There are so many events and records.
func OfLogs(h trace.Header, event, events, all uint64, records, told io.Writer) *View {
	from, to := partOf(&lab.Result{Events: events, Records: all}, event)
	return write(h, timeline.Options{Protocol: h.Protocol}, from, to, records, told)
}

func write(
	h trace.Header, o timeline.Options, from, to uint64, records, told io.Writer,
) *View {
	v := &View{from: from, to: to, blocked: map[string]string{}, timers: map[string]*timerLog{}}
	v.own = vocabulary.Of(o.Protocol).From(h.Origin)
	if records != nil {
		v.records = trace.NewWriter(records, h)
	}
	if told != nil {
		v.lines = json.NewEncoder(told)
		o.Servers, o.Clients, o.Told, o.Origin = h.Nodes, h.Clients, v.tell, h.Origin
		v.story = timeline.New(io.Discard, o)
	}
	return v
}

// notable returns the event that a page of the run opens at: the first violation, or else the first
// fault. It returns 0 for a run without either, which is shown from its beginning.
func notable(result *lab.Result) uint64 {
	if result.Violation != nil {
		return result.Violation.Event
	}
	return result.Struck.First
}

// partOf returns the events of a run to show: around the given one, as many after it as before.
func partOf(result *lab.Result, around uint64) (from, to uint64) {
	most := min(eventsMax, recordsMax*result.Events/max(1, result.Records))
	if result.Events <= most {
		return 1, result.Events
	}
	to = min(max(around+most/2, most), result.Events)
	return to - most + 1, to
}

func (v *View) shows(event uint64) bool { return event >= v.from && event <= v.to }

func (v *View) tell(l timeline.Line) {
	if v.shows(v.event) {
		_ = v.lines.Encode(l) // into memory
	}
}

// Observe takes the next record of the run: it is a [record.Sink].
func (v *View) Observe(r *record.Record) {
	v.event = r.Event
	if v.story != nil {
		v.story.Observe(r)
	}
	v.faults.observe(r)
	if r.Kind == record.Blocked && r.Event < v.from {
		v.blocked[r.Server.String()] = r.Servers.String()
	}
	if v.records == nil || !v.shows(r.Event) {
		return
	}
	brief := v.briefly(r)
	v.records.Observe(&brief)
}

// briefly returns r without the fields that the browser knows from earlier records. The browser
// only prints Text, so it gets the display text.
func (v *View) briefly(r *record.Record) record.Record {
	brief := *r
	brief.Text = vocabulary.RecordText(r)
	brief.Key, brief.Value = beginning(r.Key), beginning(r.Value)
	switch r.Kind {
	case record.Delivered, record.Lost, record.Retransmitted:
		if v.from > 1 || r.Number == 0 {
			return brief // when it was sent is not in these records
		}
		return record.Record{
			Kind: r.Kind, Event: r.Event, At: r.At,
			Server: r.Server, Peer: r.Peer, Number: r.Number, Text: brief.Text,
		}
	case record.Applied:
		brief.Digest, brief.State = 0, 0
	}
	return brief
}

// beginning returns as much of a key or a value as is shown, as it can stand in a line.
func beginning(word string) string {
	if len(word) > valueMax {
		word = strings.ToValidUTF8(word[:valueMax], "") + "…"
	}
	return text.Line(word)
}

// Close ends the records and the story.
func (v *View) Close() error {
	var err error
	if v.records != nil {
		err = v.records.Close()
	}
	if v.story != nil {
		err = errors.Join(err, v.story.Close())
	}
	return err
}

// Around returns, as JSON, the data that the records lack: the state of the servers and links
// before the first record, the interval of each fault, the election timers, the protocol's
// vocabulary, and the display text for the stored names of outcomes and actions.
func (v *View) Around() ([]byte, error) {
	outcomes, actions := map[string]string{}, map[string]string{}
	for o := range record.OutcomeCount {
		outcomes[o.String()] = vocabulary.Outcome(o)
	}
	for a := record.Action(1); a < record.ActionCount; a++ {
		actions[a.String()] = vocabulary.Action(a)
	}
	return json.Marshal(map[string]any{
		"servers": v.start, "faults": v.faults, "words": v.own,
		"outcomes": outcomes, "actions": actions, "blocked": v.blocked, "timers": v.timers,
	})
}
