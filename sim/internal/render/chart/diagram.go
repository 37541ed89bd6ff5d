package chart

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Diagram draws the messages between servers around a moment: a line for each server, in the colour
// of its role, an arrow for each message, a bar for each request. Heartbeats are left out, and so
// are answers that repeat the last one. It shows as long a part of the run as can be read, or the
// part that it is told to.
type Diagram struct {
	Event uint64     // around which the run is drawn; 0 if At says it
	At    vtime.Time // likewise; 0 for the beginning of the run
	Text  string     // what is wrong there, in words; "" for nothing
	// From and To limit the part that is drawn, whatever is around Event or At. 0 leaves either
	// open.
	From, To vtime.Time
	// Protocol is the protocol of the servers, if it has words of its own.
	Protocol string
	Origin   *record.Origin // nil for a run

	servers  tracker.Servers
	known    raft.ServerSet
	looks    [raft.MaxServers + 1]stretch // of each server, the present one
	past     []stretch
	messages []*arrow
	onTheWay map[messageName]*arrow

	answered [raft.MaxServers + 1]string
	lost     map[[2]raft.ServerID]int // how many messages in a row from one server to another
	requests []*asked
	open     map[uint64]*asked
	faults   faults

	now      vtime.Time
	from     vtime.Time // the part that is drawn
	focus    vtime.Time
	reached  bool
	left     int // messages that still have room, once the focus is reached
	complete bool
	hidden   int // requests that have no room
}

// How many messages are drawn before the focus and after it, and how much time; or where there is
// none.
const (
	arrowsBefore = 80
	arrowsAfter  = 20
	timeBefore   = 500 * vtime.Millisecond
	timeAfter    = 100 * vtime.Millisecond
	arrowsAtMost = 160
)

// lossesMax is how many lost messages are drawn on a link from which nothing arrives.
const lossesMax = 3

// stretch is the time in which a server was the same: follower, leader of a term, down.
type stretch struct {
	server   raft.ServerID
	from, to vtime.Time
	state    tracker.State
	ink      string    // "" while it does not run
	term     raft.Term // that it leads or wants to lead
}

// asked is a request of a client.
type asked struct {
	from, to vtime.Time
	text     string
	fate     fate
}

// Observe takes the next record. It must be given all of the run up to the end of the part that is
// drawn. Later records only give the results of requests that are open there.
func (d *Diagram) Observe(r *record.Record) {
	if !d.complete {
		d.begin(r)
		d.complete = d.isBeyond(r.At)
	}
	if d.complete {
		if r.Kind == record.Returned {
			d.answer(r)
		}
		return
	}
	d.servers.Observe(r)
	d.now = r.At
	switch r.Kind {
	case record.Sent, record.Retransmitted:
		d.send(r)
	case record.Delivered, record.Lost:
		d.arrive(r)
	case record.Invoked:
		d.ask(r)
	case record.Returned:
		d.answer(r)
	case record.FaultBegan, record.FaultEnded, record.Healed:
		d.faults.observe(r)
	}
	if r.Server != raft.None {
		d.look(r.Server)
	}
}

// begin makes the maps, and notes that the focus is reached.
func (d *Diagram) begin(r *record.Record) {
	if d.onTheWay == nil {
		d.onTheWay, d.open = make(map[messageName]*arrow), make(map[uint64]*asked)
		d.lost = make(map[[2]raft.ServerID]int)
		d.beginPart()
	}
	if d.reached {
		return
	}
	switch {
	case d.Event == 0 && d.At == 0:
		d.reached, d.left = true, arrowsAtMost
	case d.Event != 0 && r.Event > d.Event:
		d.reach(d.now)
	case d.Event == 0 && r.At > d.At:
		d.reach(d.At) // and so two runs are drawn over the same time
	}
}

func (d *Diagram) isPart() bool { return d.From != 0 || d.To != 0 }

// beginPart: what is to be drawn is known beforehand. Where the end is, all before it has room.
func (d *Diagram) beginPart() {
	if !d.isPart() {
		return
	}
	d.reached, d.from, d.focus, d.left = true, d.From, d.At, arrowsAtMost
	if d.To != 0 {
		d.left = math.MaxInt
	}
}

// isBeyond reports whether a moment is after the part that is drawn.
func (d *Diagram) isBeyond(at vtime.Time) bool {
	if d.isPart() {
		return d.To != 0 && at > d.To
	}
	return d.focus > 0 && at > d.focus.Add(timeAfter)
}

func (d *Diagram) reach(focus vtime.Time) {
	d.reached, d.left, d.focus = true, arrowsAfter, focus
	if extra := len(d.messages) - arrowsBefore; extra > 0 {
		d.messages = d.messages[extra:]
		d.from = d.messages[0].from
	}
	d.from = max(d.from, vtime.Time(max(0, vtime.Duration(focus)-timeBefore)))
}

func (d *Diagram) ask(r *record.Record) {
	if r.Action == record.OpenSession {
		return
	}
	o := record.Operation{Action: r.Action, Key: r.Key, Value: r.Value}
	one := &asked{
		from: r.At, to: vtime.Never, fate: unknown,
		text: record.ClientName(r.Client) + " " + vocabulary.Operation(&o),
	}
	d.open[uint64(r.Client)<<32|uint64(r.Operation)] = one
	d.requests = append(d.requests, one)
}

func (d *Diagram) answer(r *record.Record) {
	name := uint64(r.Client)<<32 | uint64(r.Operation)
	if one := d.open[name]; one != nil {
		one.to, one.fate = r.At, fateOf(r.Outcome)
		delete(d.open, name)
	}
}

// look notes the state of a server, if it has changed.
func (d *Diagram) look(id raft.ServerID) {
	s := d.servers.Server(id)
	now := stretch{server: id, from: d.now, state: s.State}
	if s.State == tracker.Running {
		now.ink = s.Role.String()
		if s.Role == raft.Leader || s.Role == raft.Candidate {
			now.term = s.Term
		}
	}
	before := d.looks[id]
	if d.known.Has(id) {
		same := now
		if same.from = before.from; same == before {
			return
		}
		before.to = d.now
		d.past = append(d.past, before)
	}
	d.known, d.looks[id] = d.known.With(id), now
}

// nameOf names the state of a server in a stretch.
func (d *Diagram) nameOf(one stretch) string {
	own := d.words()
	switch {
	case one.ink == "":
		return halted[one.state]
	case one.ink == raft.Candidate.String():
		return own.Say("%v in %v", raft.Candidate, one.term)
	case one.term != 0:
		return own.Say("leader of %v", one.term)
	}
	return own.Own(one.ink)
}

func (d *Diagram) words() *vocabulary.Vocabulary {
	return vocabulary.Of(d.Protocol).From(d.Origin)
}

// halted names the states in which a server does not run.
var halted = [...]string{
	0:              "?", // of a real server, if no line says it
	tracker.Paused: "paused", tracker.Down: "down", tracker.Ruined: "down", tracker.Gone: "removed",
}

// The inks that only this picture has.
var roleInks = []ink{
	{"follower", "#8494a3", "#7b8996"},
	{"pre-candidate", "#f6dc9a", "#8a6a1c"},
	{"candidate", "#e69f00", "#e69f00"},
	{"leader", "#0072b2", "#0072b2"},
	{"on-leader", "#fff", "#fff"},
	{"vote", "#c25400", "#ec8a3c"},
	{"append", "#2b8cc9", "#56b4e9"},
	{"answer", "#86b9dc", "#3d7ba6"},
	{"snapshot", "#a8508a", "#d998c0"},
	{"wrong", "#c8102e", "#ff6b78"},
}

// Heights of what stands below each other.
const (
	laneHeight    place = 420
	roleHeight    place = 150 // of a server that is more than a follower
	requestHeight place = 170
	requestRows         = 8
)

// SVG draws what was observed. The title names the run.
func (d *Diagram) SVG(title string) []byte {
	until := max(d.now, d.from+1)
	if d.To != 0 && d.complete {
		until = d.To
	}
	d.skipWait(until)
	t := timeline{from: d.from, end: until, faults: d.inForce(until), own: d.words()}
	s := t.scale()
	lanes := make(map[raft.ServerID]place, d.known.Len())
	bottom := frameTop
	for id := d.known.Next(raft.None); id != raft.None; id = d.known.Next(id) {
		lanes[id] = bottom + laneHeight/2
		bottom += laneHeight
	}
	rows := d.rows()
	end := bottom + requestHeight*place(len(rows)) + 100
	out := newDrawing("diagram", title, d.inWords(&t), end+pictureHeight-frameBottom, roleInks...)
	t.background(out, bottom)
	var above drawing // what lines do not cover
	d.drawServers(out, &above, s, lanes, until)
	d.drawMessages(out, &above, s, lanes, until)
	out.WriteString(above.String())
	d.drawRequests(out, s, rows, bottom+100, until)
	if d.Text != "" {
		x := s.at(int64(d.focus))
		out.path("cs-wrong c-bold", upright(x, frameTop, end))
	}
	out.columns(s, timeTicks(d.Origin, d.from, until), end)
	out.heading(title, d.legend(out.String()))
	return out.picture("diagram", title, "").SVG
}

// skipWait lets the picture begin right before the first thing that happens in it, unless it is
// known where it begins.
func (d *Diagram) skipWait(until vtime.Time) {
	first := until
	happens := func(at vtime.Time) {
		if at >= d.from {
			first = min(first, at)
		}
	}
	for _, m := range d.messages {
		happens(m.from)
	}
	for _, one := range d.past {
		happens(one.to)
	}
	for _, one := range d.requests {
		happens(one.from)
	}
	for _, one := range d.faults.through(until) {
		happens(one.from)
	}
	if d.From == 0 {
		d.from = max(d.from, first.Add(-until.Sub(first)/20))
	}
}

func (d *Diagram) inWords(t *timeline) string {
	words := fmt.Sprintf("%d servers and %d messages, from %s to %s.",
		d.known.Len(), len(d.messages), t.instant(d.from), t.instant(d.now))
	if d.Text != "" {
		words += " " + d.Text
	}
	return words
}

// legend explains what was drawn.
func (d *Diagram) legend(drawn string) (parts []part) {
	if d.Text != "" {
		return []part{{"wrong", "│", d.Text}}
	}
	own := d.words()
	for _, one := range []struct {
		class string
		part
	}{
		{"cf-leader", part{"leader", "■", "leader"}},
		{"cf-candidate", part{"candidate", "■", own.Own("candidate")}},
		{"cs-vote", part{"vote", "→", own.Votes}},
		{"cf-vote cs-paper", part{"vote", "●", "granted"}},
		{"cf-paper cs-", part{"vote", "○", "rejected"}},
		{"cs-append", part{"append", "→", own.Entries}},
		{"cs-answer", part{"answer", "→", "responses"}},
		{"cf-answered", part{"answered", "▬", "requests"}},
		{"cf-unknown", part{"unknown", "▬", "no response"}},
	} {
		if strings.Contains(drawn, `class="`+one.class) {
			parts = append(parts, one.part)
		}
	}
	if d.hidden > 0 {
		parts = append(parts, part{text: fmt.Sprintf("%d more requests", d.hidden)})
	}
	return parts
}

// inForce returns the faults of the part that is drawn.
func (d *Diagram) inForce(until vtime.Time) []span {
	return slices.DeleteFunc(d.faults.through(until), func(s span) bool { return s.to < d.from })
}

func (d *Diagram) drawServers(
	out, above *drawing, s scale, lanes map[raft.ServerID]place, until vtime.Time,
) {
	all := slices.Clone(d.past)
	for id := d.known.Next(raft.None); id != raft.None; id = d.known.Next(id) {
		out.text("cf-quiet c-end", frameLeft-60, lanes[id]+45, serverName(d.words(), id))
		last := d.looks[id]
		last.to = until
		all = append(all, last)
	}
	for _, one := range all {
		if one.to < d.from {
			continue
		}
		text := d.nameOf(one)
		left, right, middle := s.at(int64(one.from)), s.at(int64(one.to)), lanes[one.server]
		ink := "ink" // of the text
		switch one.ink {
		case raft.Follower.String():
			out.box("cf-follower", left, middle-20, right, middle+20, text)
			continue
		case "":
			ink, one.ink = "quiet", "paper"
		case raft.Leader.String():
			ink = "on-leader"
		}
		if ink != "quiet" {
			out.box("cf-"+one.ink, left, middle-roleHeight/2, right-8, middle+roleHeight/2, text)
		}
		if widthOf(text, windows[0].letter)+60 < right-left {
			above.text("cf-"+ink+" c-halo c-wide cs-"+one.ink, left+40, middle+40, text)
		}
	}
}

// rows puts the requests below each other, as many in a row as do not overlap.
func (d *Diagram) rows() (rows [][]*asked) {
	var ends []vtime.Time
	for _, one := range d.requests {
		if one.to < d.from {
			continue
		}
		at := slices.IndexFunc(ends, func(end vtime.Time) bool { return end <= one.from })
		switch {
		case at >= 0:
		case len(rows) == requestRows:
			d.hidden++
			continue
		default:
			at, rows, ends = len(rows), append(rows, nil), append(ends, 0)
		}
		rows[at], ends[at] = append(rows[at], one), one.to
	}
	return rows
}

func (d *Diagram) drawRequests(
	out *drawing, s scale, rows [][]*asked, top place, until vtime.Time,
) {
	if len(rows) > 0 {
		out.text("cf-quiet c-end", frameLeft-60, top+120, "clients")
	}
	for _, row := range rows {
		for _, one := range row {
			left, right := s.at(int64(max(one.from, d.from))), s.at(int64(min(one.to, until)))
			out.box("cf-"+fateNames[one.fate]+" c-area", left+8, top+10, max(right-8, left+16),
				top+requestHeight-10, one.text+": "+fateLabels[one.fate])
			if widthOf(one.text, windows[0].letter)+60 < right-left {
				out.text("cf-ink c-wide", left+30, top+125, one.text)
			}
		}
		top += requestHeight
	}
}
