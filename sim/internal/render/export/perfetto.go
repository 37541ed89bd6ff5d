package export

import (
	"fmt"
	"io"
	"maps"
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// stepWidth is the maximum duration of the span drawn for a [step]. A step takes no virtual time,
// but a span of zero width cannot be seen or clicked. The span ends early if the server's next step
// begins.
const stepWidth = 100 * vtime.Microsecond

// writePerfetto writes the run in the Trace Event Format, which ui.perfetto.dev and Chrome display.
// Each server has a track on which roles are spans, steps are nested spans, and messages are arrows
// between steps. Clients and faults have their own tracks, with a span for each request or fault.
//
// Timestamps are in microseconds of virtual time. Simultaneous events are spaced one nanosecond
// apart to preserve their order. The arguments of each step give its event number and actual time.
//
// Requests and faults do not use the format's async spans, because Perfetto draws a separate track
// for each distinct async span name.
func writePerfetto(w io.Writer, run *Run) error {
	p := perfetto{
		events: newTraceWriter(w), clients: make(map[uint32]*trackGroup),
		inFlight: inFlight[uint64]{},
	}
	p.faults = trackGroup{process: faultProcess, name: "faults"}
	p.events.nameProcess(serverProcess, "servers of "+titleOf(&run.Header))
	p.events.nameProcess(faultProcess, "faults")
	p.events.nameProcess(clientProcess, "clients")
	p.vocab = run.vocab()
	p.state.BlackBox = p.vocab.Level.IsBlackBox()

	steps := stepBuilder{emit: p.write, vocab: p.vocab, part: run.Part, before: p.state.Observe}
	gap := func(g trace.Gap) {
		steps.flush()
		p.closeSpans(fmt.Sprintf("%d records omitted", g.Skipped))
	}
	if err := run.play(steps.observe, gap); err != nil {
		return err
	}
	steps.flush()

	p.closeSpans(pick(run.Part.To == 0, "the run has ended", "the rest is omitted"))
	for id := range p.servers {
		if line := &p.servers[id]; line.role != "" {
			p.events.end(line.track, nil)
		}
	}
	return p.events.close()
}

type perfetto struct {
	vocab     *vocabulary.Vocabulary
	events    *traceWriter
	state     tracker.Servers // roles, which real logs often leave implicit
	servers   [raft.MaxServers + 1]serverTrack
	openSteps []raft.ServerID // servers with an open step span, oldest first
	clients   map[uint32]*trackGroup
	faults    trackGroup

	inFlight inFlight[uint64] // maps each message to the ID of its arrow
	sent     uint64
}

// serverTrack is the track of one server.
type serverTrack struct {
	track track
	role  string     // name of the open role span, or ""
	until vtime.Time // when the open step span ends
}

func (p *perfetto) write(s *step) {
	p.expireSteps(s.at)
	p.events.at = s.at
	switch {
	case s.server != raft.None:
		p.writeServer(s)
	case s.client != 0:
		p.writeClient(s)
	default:
		p.writeRun(s)
	}
}

// expireSteps closes the step spans that have reached stepWidth by now.
func (p *perfetto) expireSteps(now vtime.Time) {
	for len(p.openSteps) > 0 && p.servers[p.openSteps[0]].until <= now {
		line := &p.servers[p.openSteps[0]]
		p.events.at = line.until
		p.events.end(line.track, nil)
		p.openSteps = p.openSteps[1:]
	}
}

func (p *perfetto) writeServer(s *step) {
	p.finishStep(s.server)
	for i := range s.actions {
		p.state.Observe(&s.actions[i].Record)
		if role := p.roleOf(p.state.Server(s.server)); role != "" {
			p.setRole(s.server, role)
		}
	}
	actions := make([]string, len(s.actions))
	for i := range s.actions {
		actions[i] = s.actions[i].describe()
	}
	args := &eventArgs{Event: s.event, At: p.vocab.Origin.Moment(s.at), Does: actions}
	p.beginStep(s.server, actions[0], args)
	for i := range s.actions {
		p.annotate(s.server, &s.actions[i])
	}
}

// finishStep closes the server's step span, if one is open.
func (p *perfetto) finishStep(id raft.ServerID) {
	if at := slices.Index(p.openSteps, id); at >= 0 {
		p.events.end(p.servers[id].track, nil)
		p.openSteps = slices.Delete(p.openSteps, at, at+1)
	}
}

func (p *perfetto) beginStep(id raft.ServerID, name string, args *eventArgs) {
	line := p.trackOf(id)
	p.events.begin(line.track, name, args)
	line.until = p.events.at.Add(stepWidth)
	p.openSteps = append(p.openSteps, id)
}

// trackOf returns the track of a server, creating it if necessary.
func (p *perfetto) trackOf(id raft.ServerID) *serverTrack {
	line := &p.servers[id]
	if line.track == (track{}) {
		line.track = p.events.newTrack(serverProcess, p.vocab.DisplayName(id.String()))
	}
	return line
}

// setRole opens a span for role and closes the previous one, unless the role is unchanged.
func (p *perfetto) setRole(id raft.ServerID, role string) {
	line := p.trackOf(id)
	if line.role == role {
		return
	}
	if line.role != "" {
		p.events.end(line.track, nil)
	}
	p.events.begin(line.track, role, nil)
	line.role = role
}

// roleOf formats a server's state or role. It returns "" if the records do not show the role.
func (p *perfetto) roleOf(s *tracker.ServerState) string {
	switch s.State {
	case tracker.Paused:
		return "paused"
	case tracker.Down:
		return "down"
	case tracker.Ruined:
		return "out of service"
	case tracker.Gone:
		return "removed"
	}
	if s.Role == 0 && s.State == tracker.Running && p.state.BlackBox {
		return "running"
	}
	if s.Role == 0 {
		return ""
	}
	return p.vocab.Sprintf("%v, %v", s.Role, s.Term)
}

// annotate adds a message arrow or, for a notable action, an instant event to the server's open
// step.
func (p *perfetto) annotate(id raft.ServerID, f *action) {
	line := &p.servers[id]
	r := &f.Record
	switch r.Kind {
	case record.Sent, record.Retransmitted:
		if r.Number == 0 {
			break
		}
		p.sent++
		p.inFlight.send(messageOf(r), p.sent)
		p.events.arrow(line.track, phaseFlowStart, p.sent)
	case record.Delivered, record.Lost:
		if arrow, known := p.inFlight.receive(messageOf(r)); known && r.Peer == id {
			p.events.arrow(line.track, phaseFlowEnd, arrow)
		}
	case record.BecameLeader, record.Committed, record.Crashed, record.Panicked, record.Damaged,
		record.Stalled:
		p.events.instant(line.track, f.describe())
	}
}

// writeClient opens and closes the spans of a client's requests.
func (p *perfetto) writeClient(s *step) {
	tracks := p.clients[s.client]
	if tracks == nil {
		tracks = &trackGroup{process: clientProcess, name: s.actor.String()}
		p.clients[s.client] = tracks
	}
	for i := range s.actions {
		f := &s.actions[i]
		args := &eventArgs{
			Event: s.event, At: p.vocab.Origin.Moment(s.at), Does: []string{f.describe()},
		}
		switch number := uint64(f.Operation); f.Kind {
		case record.Invoked:
			tracks.begin(p.events, number, requestText(&f.Record), args)
		case record.Returned:
			tracks.end(p.events, number, args)
		default:
			tracks.instant(p.events, number, f.describe())
		}
	}
}

// writeRun writes the records that concern the whole run. A fault with a duration becomes a span.
func (p *perfetto) writeRun(s *step) {
	for i := range s.actions {
		f := &s.actions[i]
		args := &eventArgs{
			Event: s.event, At: p.vocab.Origin.Moment(s.at), Does: []string{f.describe()},
		}
		switch {
		case f.Kind == record.FaultBegan && f.Success && f.Lasts():
			p.faults.begin(p.events, f.Number, textOf(&f.Record), args)
		case f.Kind == record.FaultEnded:
			p.faults.end(p.events, f.Number, args)
		default:
			p.faults.instant(p.events, 0, f.describe())
		}
	}
}

// closeSpans closes all step, request, and fault spans and ends the arrows of messages that are
// still in flight. Role spans stay open.
func (p *perfetto) closeSpans(why string) {
	pending := p.inFlight.pending()
	for id := range p.servers {
		id := raft.ServerID(id)
		p.finishStep(id)
		begun := false
		for _, n := range pending {
			if n.to.server != id {
				continue
			}
			if !begun {
				begun = true
				p.events.begin(p.trackOf(id).track, "in flight: "+why, nil)
			}
			arrow, _ := p.inFlight.receive(n)
			p.events.arrow(p.servers[id].track, phaseFlowEnd, arrow)
		}
		if begun {
			p.events.end(p.servers[id].track, nil)
		}
	}
	p.faults.endAll(p.events)
	for _, client := range slices.Sorted(maps.Keys(p.clients)) {
		p.clients[client].endAll(p.events)
	}
}
