package export

import (
	"bufio"
	"encoding/json"
	"io"
	"strconv"

	"raftkv/sim/internal/marker"
	"raftkv/sim/internal/vtime"
)

// traceEvent is a line of a trace in Chrome's format. Time and phase stand first: Perfetto looks
// for them before it understands all that JSON allows, such as \u in a text. Texts are ASCII.
type traceEvent struct {
	Time     microseconds `json:"ts"`
	Phase    phase        `json:"ph"`
	Process  int          `json:"pid"`
	Thread   int          `json:"tid"`
	Name     string       `json:"name,omitempty"`
	Category string       `json:"cat,omitempty"`
	ID       string       `json:"id,omitempty"` // of an arrow, hexadecimal
	Binding  string       `json:"bp,omitempty"` // "e": the arrow ends in the span that is open
	Scope    string       `json:"s,omitempty"`  // "t": the instant is of its track
	About    *details     `json:"args,omitempty"`
}

// phase is the type of an event.
type phase string

const (
	spanBegins  phase = "B"
	spanEnds    phase = "E"
	instantly   phase = "i"
	arrowBegins phase = "s"
	arrowEnds   phase = "f"
	names       phase = "M"
)

// details are shown when somebody clicks on an event.
type details struct {
	Generator string `json:"generator,omitempty"` // [marker.Perfetto] in the first event

	Name  string   `json:"name,omitempty"` // of a track or a process
	Event uint64   `json:"event,omitempty"`
	At    string   `json:"at,omitempty"`
	Does  []string `json:"does,omitempty"`
}

// microseconds is an instant as the format has it, with three decimals.
type microseconds vtime.Time

// MarshalJSON writes all digits: a float would lose some of a long run.
func (m microseconds) MarshalJSON() ([]byte, error) {
	const perMicrosecond = uint64(vtime.Microsecond)
	text := strconv.AppendUint(nil, uint64(m)/perMicrosecond, 10)
	fraction := strconv.FormatUint(perMicrosecond+uint64(m)%perMicrosecond, 10)
	return append(append(text, '.'), fraction[1:]...), nil
}

// The processes, which are groups of tracks.
const (
	serverProcess = iota + 1
	faultProcess
	clientProcess
)

// track is a line of the picture. On it spans lie beside or in each other.
type track struct{ process, thread int }

// traceEvents writes events, in the order of their times. Each is later than the one before, by a
// nanosecond at least: so programs that sort by time keep the order of what happened, and readers
// see no difference.
type traceEvents struct {
	w       *bufio.Writer // which keeps the first error
	encoder *json.Encoder
	at      vtime.Time // of the events that follow
	next    vtime.Time // the earliest that the next event can have
	threads int
	begun   bool
}

func newTraceEvents(w io.Writer) *traceEvents {
	e := &traceEvents{w: bufio.NewWriter(w)}
	e.encoder = json.NewEncoder(e.w)
	e.encoder.SetEscapeHTML(false)
	e.w.WriteString(`{"traceEvents":[` + "\n")
	return e
}

func (e *traceEvents) write(on track, event traceEvent) {
	if e.begun {
		e.w.WriteByte(',')
	}
	e.begun = true
	event.Time = microseconds(max(e.at, e.next))
	e.next = vtime.Time(event.Time).Add(vtime.Nanosecond)
	event.Process, event.Thread = on.process, on.thread
	_ = e.encoder.Encode(&event) // all in it can be written; if there is no room, close says so
}

func (e *traceEvents) close() error {
	e.w.WriteString("]}\n")
	return e.w.Flush()
}

func (e *traceEvents) nameProcess(process int, name string) {
	about := &details{Name: plain(name)}
	if !e.begun {
		about.Generator = marker.Perfetto
	}
	e.write(track{process, process}, traceEvent{Phase: names, Name: "process_name", About: about})
}

// newTrack returns a track of its own, below the earlier ones.
func (e *traceEvents) newTrack(process int, name string) track {
	const first = 100 // a thread of the number of its process would give that its name
	t := track{process, first + e.threads}
	e.threads++
	e.write(t, traceEvent{Phase: names, Name: "thread_name", About: &details{Name: name}})
	return t
}

func (e *traceEvents) begin(on track, name string, about *details) {
	e.write(on, traceEvent{Phase: spanBegins, Name: name, About: about})
}

func (e *traceEvents) end(on track, about *details) {
	e.write(on, traceEvent{Phase: spanEnds, About: about})
}

func (e *traceEvents) instant(on track, name string) {
	e.write(on, traceEvent{Phase: instantly, Name: name, Scope: "t"})
}

// arrow begins or ends an arrow in the span that is open on a track. The ends find each other by
// number, name and category.
func (e *traceEvents) arrow(on track, which phase, number uint64) {
	event := traceEvent{
		Phase: which, Name: "message", Category: "message",
		ID: "0x" + strconv.FormatUint(number, 16),
	}
	if which == arrowEnds {
		event.Binding = "e"
	}
	e.write(on, event)
}
