package export

import (
	"fmt"
	"io"
	"maps"
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// stepWidth is how long a step is drawn at most; the next step at its server ends it. In the run it
// takes no time, but a span without a width cannot be seen or clicked.
const stepWidth = 100 * vtime.Microsecond

// writePerfetto writes the trace events that ui.perfetto.dev and Chrome show: a track for each
// server, on which its roles are spans, its steps are spans in them, and messages are arrows from
// step to step; tracks for clients, with a span for each request; and for faults.
//
// Times are in microseconds of the run. What shares an instant is apart by a nanosecond each, in
// the order in which it happened; each step tells its event and its moment.
//
// Requests and faults are no asynchronous spans, as the format has them: Perfetto draws a track for
// each name of such a span.
func writePerfetto(w io.Writer, run *Run) error {
	p := perfetto{
		events: newTraceEvents(w), clients: make(map[uint32]*lanes),
		inFlight: inFlight[uint64]{},
	}
	p.faults = lanes{process: faultProcess, name: "faults"}
	p.events.nameProcess(serverProcess, "servers of "+titleOf(&run.Header))
	p.events.nameProcess(faultProcess, "faults")
	p.events.nameProcess(clientProcess, "clients")
	p.own = vocabulary.Of(run.Header.Protocol).From(run.Header.Origin)
	steps := steps{tell: p.write, own: p.own, part: run.Part, before: p.state.Observe}
	gap := func(g trace.Gap) {
		steps.end()
		p.conclude(fmt.Sprintf("%d records omitted", g.Skipped))
	}
	if err := run.play(steps.observe, gap); err != nil {
		return err
	}
	steps.end()
	p.conclude(pick(run.Part.To == 0, "the run has ended", "the rest is omitted"))
	for id := range p.servers {
		if line := &p.servers[id]; line.role != "" {
			p.events.end(line.track, nil)
		}
	}
	return p.events.close()
}

type perfetto struct {
	own     *vocabulary.Vocabulary
	events  *traceEvents
	state   tracker.Servers // their roles: of logs the facts say too little
	servers [raft.MaxServers + 1]lifeline
	lit     []raft.ServerID // whose last step is still drawn, the oldest first
	clients map[uint32]*lanes
	faults  lanes

	inFlight inFlight[uint64] // messages, each with the number of its arrow
	sent     uint64
}

// lifeline is the track of a server.
type lifeline struct {
	track track
	role  string     // the name of the open span; "" for none
	until vtime.Time // when the open step ends
}

func (p *perfetto) write(s *step) {
	p.darken(s.at)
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

// darken ends the steps that have been drawn for long enough.
func (p *perfetto) darken(now vtime.Time) {
	for len(p.lit) > 0 && p.servers[p.lit[0]].until <= now {
		line := &p.servers[p.lit[0]]
		p.events.at = line.until
		p.events.end(line.track, nil)
		p.lit = p.lit[1:]
	}
}

func (p *perfetto) writeServer(s *step) {
	p.finishStep(s.server)
	for i := range s.facts {
		p.state.Observe(&s.facts[i].Record)
		if role := p.roleOf(p.state.Server(s.server)); role != "" {
			p.play(s.server, role)
		}
	}
	does := make([]string, len(s.facts))
	for i := range s.facts {
		does[i] = s.facts[i].words()
	}
	about := &details{Event: s.event, At: p.own.Origin.Moment(s.at), Does: does}
	p.beginStep(s.server, does[0], about)
	for i := range s.facts {
		p.mark(s.server, &s.facts[i])
	}
}

// finishStep ends the last step of a server, if it is still drawn.
func (p *perfetto) finishStep(id raft.ServerID) {
	if at := slices.Index(p.lit, id); at >= 0 {
		p.events.end(p.servers[id].track, nil)
		p.lit = slices.Delete(p.lit, at, at+1)
	}
}

func (p *perfetto) beginStep(id raft.ServerID, name string, about *details) {
	line := p.line(id)
	p.events.begin(line.track, name, about)
	line.until = p.events.at.Add(stepWidth)
	p.lit = append(p.lit, id)
}

// line returns the track of a server, which has one from then on.
func (p *perfetto) line(id raft.ServerID) *lifeline {
	line := &p.servers[id]
	if line.track == (track{}) {
		line.track = p.events.newTrack(serverProcess, p.own.Own(id.String()))
	}
	return line
}

// play begins a role, and ends the one before.
func (p *perfetto) play(id raft.ServerID, role string) {
	line := p.line(id)
	if line.role == role {
		return
	}
	if line.role != "" {
		p.events.end(line.track, nil)
	}
	p.events.begin(line.track, role, nil)
	line.role = role
}

// roleOf returns what a server is, in words; "" if the records do not say.
func (p *perfetto) roleOf(s *tracker.Server) string {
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
	if s.Role == 0 {
		return ""
	}
	return p.own.Say("%v, %v", s.Role, s.Term)
}

// mark adds to the open step of a server the arrows that begin and end in it, and what is to be
// found at a glance.
func (p *perfetto) mark(id raft.ServerID, f *fact) {
	line, r := &p.servers[id], &f.Record
	switch r.Kind {
	case record.Sent, record.Retransmitted:
		if r.Number == 0 {
			break
		}
		p.sent++
		p.inFlight.send(messageOf(r), p.sent)
		p.events.arrow(line.track, arrowBegins, p.sent)
	case record.Delivered, record.Lost:
		if arrow, known := p.inFlight.receive(messageOf(r)); known && r.Peer == id {
			p.events.arrow(line.track, arrowEnds, arrow)
		}
	case record.BecameLeader, record.Committed, record.Crashed, record.Panicked, record.Damaged,
		record.Stalled:
		p.events.instant(line.track, f.words())
	}
}

// writeClient begins and ends the spans of requests.
func (p *perfetto) writeClient(s *step) {
	own := p.clients[s.client]
	if own == nil {
		own = &lanes{process: clientProcess, name: s.place.String()}
		p.clients[s.client] = own
	}
	for i := range s.facts {
		f := &s.facts[i]
		about := &details{Event: s.event, At: p.own.Origin.Moment(s.at), Does: []string{f.words()}}
		switch number := uint64(f.Operation); f.Kind {
		case record.Invoked:
			own.begin(p.events, number, request(&f.Record), about)
		case record.Returned:
			own.end(p.events, number, about)
		default:
			own.instant(p.events, number, f.words())
		}
	}
}

// writeRun tells of what concerns them all: faults that last are spans.
func (p *perfetto) writeRun(s *step) {
	for i := range s.facts {
		f := &s.facts[i]
		about := &details{Event: s.event, At: p.own.Origin.Moment(s.at), Does: []string{f.words()}}
		switch {
		case f.Kind == record.FaultBegan && f.Success && f.Lasts():
			p.faults.begin(p.events, f.Number, textOf(&f.Record), about)
		case f.Kind == record.FaultEnded:
			p.faults.end(p.events, f.Number, about)
		default:
			p.faults.instant(p.events, 0, f.words())
		}
	}
}

// conclude ends all but the roles: the steps, the spans of requests and faults, and the arrows of
// messages that are on their way, of which nothing more is known.
func (p *perfetto) conclude(why string) {
	underway := p.inFlight.underway()
	for id := range p.servers {
		id := raft.ServerID(id)
		p.finishStep(id)
		begun := false
		for _, n := range underway {
			if n.to.server != id {
				continue
			}
			if !begun {
				begun = true
				p.events.begin(p.line(id).track, "in flight: "+why, nil)
			}
			arrow, _ := p.inFlight.receive(n)
			p.events.arrow(p.servers[id].track, arrowEnds, arrow)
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
