package export

import (
	"bufio"
	"encoding/json"
	"io"
	"strconv"

	"raftkv/sim/internal/encoding/marker"
	"raftkv/sim/internal/vtime"
)

// A traceEvent is an event in Chrome's Trace Event Format. The timestamp and phase come first,
// because Perfetto finds them with a simplified JSON scanner that does not support \u escapes, for
// example. All strings are ASCII.
type traceEvent struct {
	Time     microseconds `json:"ts"`
	Phase    phase        `json:"ph"`
	Process  int          `json:"pid"`
	Thread   int          `json:"tid"`
	Name     string       `json:"name,omitempty"`
	Category string       `json:"cat,omitempty"`
	ID       string       `json:"id,omitempty"` // the ID of an arrow, in hexadecimal
	Binding  string       `json:"bp,omitempty"` // "e" binds an arrow's end to the open span
	Scope    string       `json:"s,omitempty"`  // "t" limits an instant event to its track
	About    *eventArgs   `json:"args,omitempty"`
}

// phase is the type of an event.
type phase string

const (
	phaseBegin     phase = "B"
	phaseEnd       phase = "E"
	phaseInstant   phase = "i"
	phaseFlowStart phase = "s"
	phaseFlowEnd   phase = "f"
	phaseMetadata  phase = "M"
)

// eventArgs holds the details that the viewer shows when an event is selected.
type eventArgs struct {
	Generator string `json:"generator,omitempty"` // [marker.Perfetto] in the first event

	Name  string   `json:"name,omitempty"` // the name of a track or a process
	Event uint64   `json:"event,omitempty"`
	At    string   `json:"at,omitempty"`
	Does  []string `json:"does,omitempty"`
}

// microseconds is a timestamp that is encoded in microseconds with three decimals.
type microseconds vtime.Time

// MarshalJSON encodes m exactly. A float64 would lose precision in a long run.
func (m microseconds) MarshalJSON() ([]byte, error) {
	const perMicrosecond = uint64(vtime.Microsecond)
	text := strconv.AppendUint(nil, uint64(m)/perMicrosecond, 10)
	fraction := strconv.FormatUint(perMicrosecond+uint64(m)%perMicrosecond, 10)
	return append(append(text, '.'), fraction[1:]...), nil
}

// Process IDs. A process is a group of tracks.
const (
	serverProcess = iota + 1
	faultProcess
	clientProcess
)

// A track is a row in the viewer. The spans on a track must be disjoint or nested.
type track struct{ process, thread int }

// A traceWriter writes trace events in time order. Each event is at least one nanosecond later than
// the previous one, so viewers that sort by time preserve the order. The shift is too small to see.
type traceWriter struct {
	w       *bufio.Writer // retains the first write error
	encoder *json.Encoder
	at      vtime.Time // time of the events that follow
	next    vtime.Time // earliest timestamp that the next event may have
	threads int
	begun   bool
}

func newTraceWriter(w io.Writer) *traceWriter {
	e := &traceWriter{w: bufio.NewWriter(w)}
	e.encoder = json.NewEncoder(e.w)
	e.encoder.SetEscapeHTML(false)
	e.w.WriteString(`{"traceEvents":[` + "\n")
	return e
}

func (e *traceWriter) write(on track, event traceEvent) {
	if e.begun {
		e.w.WriteByte(',')
	}
	e.begun = true
	event.Time = microseconds(max(e.at, e.next))
	e.next = vtime.Time(event.Time).Add(vtime.Nanosecond)
	event.Process = on.process
	event.Thread = on.thread
	_ = e.encoder.Encode(&event) // encoding cannot fail, and close reports write errors
}

func (e *traceWriter) close() error {
	e.w.WriteString("]}\n")
	return e.w.Flush()
}

func (e *traceWriter) nameProcess(process int, name string) {
	args := &eventArgs{Name: clip(name)}
	if !e.begun {
		args.Generator = marker.Perfetto
	}
	e.write(track{process, process},
		traceEvent{Phase: phaseMetadata, Name: "process_name", About: args})
}

// newTrack adds a track below the existing ones and returns it.
func (e *traceWriter) newTrack(process int, name string) track {
	const first = 100 // a thread with the same ID as its process would rename the process
	t := track{process, first + e.threads}
	e.threads++
	e.write(t, traceEvent{Phase: phaseMetadata, Name: "thread_name", About: &eventArgs{Name: name}})
	return t
}

func (e *traceWriter) begin(on track, name string, args *eventArgs) {
	e.write(on, traceEvent{Phase: phaseBegin, Name: name, About: args})
}

func (e *traceWriter) end(on track, args *eventArgs) {
	e.write(on, traceEvent{Phase: phaseEnd, About: args})
}

func (e *traceWriter) instant(on track, name string) {
	e.write(on, traceEvent{Phase: phaseInstant, Name: name, Scope: "t"})
}

// arrow writes the start or end of an arrow (a flow event) in the track's open span. The viewer
// pairs the two ends by ID, name, and category.
func (e *traceWriter) arrow(on track, which phase, number uint64) {
	event := traceEvent{
		Phase: which, Name: "message", Category: "message",
		ID: "0x" + strconv.FormatUint(number, 16),
	}
	if which == phaseFlowEnd {
		event.Binding = "e"
	}
	e.write(on, event)
}
