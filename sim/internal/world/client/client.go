// Package client decides what each client asks for next, which server it asks, and what it
// concludes from the answer.
//
// A [Client] chooses its requests. It makes them on a [Lane], which knows which server to ask and
// whether to ask again, and has one open request at a time. A client that waits for each answer has
// one lane. In an open loop, requests come whether or not earlier ones are answered, and a client
// has as many lanes as it needs.
package client

import (
	"strconv"
	"strings"

	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Client is one client. It must be initialised with Reset.
//
// A request is drawn by its place among the client's requests, begun. Its name, numbered, also
// counts the requests that open sessions, and how many of those there are depends on the run.
type Client struct {
	Lanes []Lane
	free  []uint32 // in an open loop: the lanes that are not in use

	number   uint32
	config   *Config
	stream   random.Stream
	requests uint32 // to be made in all
	openLoop bool
	begun    uint32 // requests so far
	numbered uint32 // requests so far, including those that open sessions
	arrived  uint32 // in an open loop: requests that have come so far
	taken    uint32 // of those, the ones that a lane has taken
	searches uint64 // how often it chose a server by chance
	next     int    // the place of the client's next request in the script

	text strings.Builder // holds many commands and values in one piece of memory
}

// textBytes is the size of such a piece. It is in use as long as a server refers to any part of it.
const textBytes = 1 << 10

// Reset makes c the client of that number, in the run of seed. It keeps the memory of the lanes.
func (c *Client) Reset(number uint32, config *Config, seed uint64) {
	*c = Client{
		Lanes:    c.Lanes[:0],
		free:     c.free[:0],
		number:   number,
		config:   config,
		stream:   random.NewStream(seed, random.Client(number)),
		requests: config.RequestsOf(number),
		openLoop: config.Arrivals.Rate > 0 && !config.follows(number),
	}
	if !c.IsOpenLoop() {
		c.Lanes = append(c.Lanes, Lane{config: config})
	}
	c.seekScript()
}

// Request is a request of a client.
type Request struct {
	Operation record.Operation
	Command   string     // the operation as the store reads it
	Session   raft.Index // the entry that opened its session; 0 for none
	Sequence  uint64     // of the request in its session, from 1
}

// Opens reports whether the request opens a session.
func (r *Request) Opens() bool { return r.Operation.Action == record.OpenSession }

// Left returns how many requests the client has yet to begin.
func (c *Client) Left() uint32 { return c.requests - c.begun }

// Think returns how long the client waits before its next request. A script says when that is due.
func (c *Client) Think(now vtime.Time) vtime.Duration {
	if s := c.scripted(); s != nil {
		return max(0, s.At.Sub(now))
	}
	draw := c.stream.Draw(uint64(c.begun), random.ThinkTime)
	return vtime.Duration(c.config.ThinkTime.Draw(draw))
}

// In an open loop, requests come by themselves and wait in line until a lane takes them.

// IsOpenLoop reports whether requests come without waiting for answers.
func (c *Client) IsOpenLoop() bool { return c.openLoop }

// Gap returns how long after the last request, or after the start of the run, the next one comes,
// and whether there is one.
func (c *Client) Gap() (gap vtime.Duration, ok bool) {
	draw := c.stream.Draw(uint64(c.arrived), random.Arrival)
	return vtime.Duration(c.config.Arrivals.Gap.Draw(draw)), c.arrived < c.requests
}

// Arrive puts the next request in line.
func (c *Client) Arrive() { c.arrived++ }

// InLine returns how many requests wait for a lane.
func (c *Client) InLine() uint32 { return c.arrived - c.taken }

// Take takes a request out of the line, for a lane to begin.
func (c *Client) Take() { c.taken++ }

// FreeLane returns a lane that is not in use. It returns false if the client has as many as it may
// have, and all are in use.
func (c *Client) FreeLane() (lane uint32, ok bool) {
	if last := len(c.free) - 1; last >= 0 {
		lane = c.free[last]
		c.free = c.free[:last]
		return lane, true
	}
	if len(c.Lanes) >= int(c.config.LanesMax) {
		return 0, false
	}
	c.Lanes = append(c.Lanes, Lane{config: c.config})
	return uint32(len(c.Lanes) - 1), true
}

// Release makes a lane free.
func (c *Client) Release(lane uint32) { c.free = append(c.free, lane) }

// Begin begins the lane's next request. The client must have one left. If the lane needs a session
// and has none, the request opens one.
func (c *Client) Begin(l *Lane) *Request {
	if c.Left() == 0 {
		panic("client: no request is left to begin")
	}
	c.numbered++
	l.request = Request{Operation: record.Operation{Client: c.number, Number: c.numbered}}
	if c.config.sessions() && l.session == 0 {
		l.request.Operation.Action = record.OpenSession
		l.request.Command = kv.Command{Op: kv.OpenSession}.Encode()
	} else {
		c.compose(l)
	}
	l.begin()
	return &l.request
}

// compose makes the lane's next request.
func (c *Client) compose(l *Lane) {
	c.begun++
	o := &l.request.Operation
	if s := c.scripted(); s != nil {
		o.Action, o.Key, o.Value = s.Action, s.Key, s.Value
		c.next++
		c.seekScript()
	} else {
		c.draw(o)
	}
	if c.config.sessions() {
		l.sequence++
		l.request.Session, l.request.Sequence = l.session, l.sequence
	}
	l.request.Command = c.encode(&l.request)
}

func (c *Client) draw(o *record.Operation) {
	n := uint64(c.begun)
	o.Action = c.action(c.stream.Draw(n, random.Operation))
	o.Key = c.key(c.stream.Draw(n, random.Key))
	if o.Action.SetsValue() {
		o.Value = c.value(o.Number)
	}
}

// nextAction returns what the client's next request does.
func (c *Client) nextAction() record.Action {
	if s := c.scripted(); s != nil {
		return s.Action
	}
	return c.action(c.stream.Draw(uint64(c.begun)+1, random.Operation))
}

func (c *Client) action(draw uint64) record.Action {
	m := c.config.Mix
	weights := [...]uint64{m.Put, m.Get, m.Delete, m.Write}
	actions := [...]record.Action{record.Put, record.Get, record.Delete, record.Write}
	return actions[random.WeightedIndex(draw, weights[:])]
}

func (c *Client) key(draw uint64) string {
	if len(c.config.Keys) > 0 {
		return c.config.Keys[random.Below(draw, uint64(len(c.config.Keys)))]
	}
	rank := random.Below(draw, uint64(c.config.KeyCount)) + 1
	if c.config.Skew != nil {
		rank = uint64(c.config.Skew.Draw(draw))
	}
	return string(strconv.AppendUint([]byte("k"), rank, 10))
}

const dots = "................................................................"

// value returns a value that no other request puts, so that a read shows which write it saw. Dots
// fill it up to its size.
func (c *Client) value(number uint32) string {
	const longest = len("c4294967295-4294967295")
	size := int(c.config.ValueSize.Draw(c.stream.Draw(uint64(c.begun), random.ValueSize)))
	from := c.reserve(max(size, longest))
	var digits [longest]byte
	text := strconv.AppendUint(append(digits[:0], 'c'), uint64(c.number), 10)
	text = strconv.AppendUint(append(text, '-'), uint64(number), 10)
	c.text.Write(text)
	for missing := from + size - c.text.Len(); missing > 0; missing -= len(dots) {
		c.text.WriteString(dots[:min(missing, len(dots))])
	}
	return c.text.String()[from:]
}

// reserve makes room for so many more bytes of text, and returns where they begin.
func (c *Client) reserve(bytes int) (from int) {
	if c.text.Cap()-c.text.Len() < bytes {
		c.text.Reset()
		c.text.Grow(max(bytes, textBytes))
	}
	return c.text.Len()
}

func (c *Client) encode(r *Request) string {
	command := commandOf(&r.Operation)
	command.Session, command.Sequence = uint64(r.Session), r.Sequence
	from := c.reserve(command.MaxLen())
	command.EncodeTo(&c.text)
	return c.text.String()[from:]
}

// CommandOf returns the command for an operation outside any session.
func CommandOf(o *record.Operation) string { return commandOf(o).Encode() }

func commandOf(o *record.Operation) kv.Command {
	command := kv.Command{Key: o.Key, Value: o.Value}
	switch o.Action {
	case record.Put:
		command.Op = kv.Put
	case record.Get:
		command.Op = kv.Get
	case record.Delete:
		command.Op = kv.Delete
	case record.Write:
		command.Op = kv.Write
	}
	return command
}

// scripted returns the client's next request in the script, or nil.
func (c *Client) scripted() *Scripted {
	if c.next < len(c.config.Script) {
		return &c.config.Script[c.next]
	}
	return nil
}

// seekScript goes on to the client's next request in the script.
func (c *Client) seekScript() {
	for c.next < len(c.config.Script) && c.config.Script[c.next].Client != c.number {
		c.next++
	}
}

// Choose chooses a server for a lane that has none, if its next request in the script names one,
// its route is Discover, or any server can answer. Otherwise the lane has to be told the leader.
func (c *Client) Choose(l *Lane, servers raft.ServerSet) {
	if c.config.ReadsAnywhere && c.begins(l) && c.nextAction() == record.Get {
		l.away, l.home = true, l.Server
		l.Server, l.asked = raft.None, raft.None
	}
	if s := c.scripted(); s != nil && s.Via != raft.None && c.begins(l) {
		l.Server = s.Via
	}
	if l.Server != raft.None || c.config.Route != Discover && !l.away {
		return
	}
	c.searches++
	if others := servers.Without(l.asked); others != 0 {
		servers = others // without the one that did not help
	}
	draw := c.stream.Draw(c.searches, random.Route)
	l.Server = servers.Nth(int(random.Below(draw, uint64(servers.Len()))))
}

// begins reports whether the lane is about to begin a request, and needs no session first.
func (c *Client) begins(l *Lane) bool {
	return l.Open() == 0 && (l.session != 0 || !c.config.sessions())
}
