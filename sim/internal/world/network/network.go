// Package network is the network between the servers, and between servers and clients. It decides
// about each message when it is sent: when it arrives, how often, or why it is lost on the way.
// What can happen to it on arrival is in messages.go of package world.
//
// The network does not know whether servers run. A message that arrives at a crashed server is
// lost, and at a paused one it waits. A message sent to a server before its crash still arrives
// after the restart. A cut link drops the messages sent while it is cut, and those that would
// arrive in that time. Lost messages can be sent again: see retransmission.go.
//
// Start reading at [Link], in config.go: how a link behaves by itself. What faults do to a link is
// a [Condition]. Messages that have not arrived yet are in in_flight.go.
package network

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/vtime"
)

// Fate decides about a message: whether and when it arrives, and how often.
type Fate struct {
	Lost      Reason
	Copies    int            // deliveries: 0 if it is lost, else 1 or 2
	Delay     vtime.Duration // of the first delivery; if it is lost, until it is sent again, or 0
	CopyDelay vtime.Duration // of the second
}

// Delays returns the delay of each delivery.
func (f Fate) Delays() [2]vtime.Duration { return [2]vtime.Duration{f.Delay, f.CopyDelay} }

// Reason is why a message does not arrive; 0 if it does.
type Reason uint8

// The reasons.
const (
	Chance Reason = iota + 1
	LinkCut
	LinkBusy
)

// String returns the string that records store for the reason.
func (r Reason) String() string {
	switch r {
	case Chance:
		return stored.LostAtRandom
	case LinkCut:
		return stored.LostLinkCut
	case LinkBusy:
		return stored.LostLinkBusy
	}
	return ""
}

// servers is the length of an array indexed by identity.
const servers = raft.MaxServers + 1

// Network is the state of all links, and holds the messages in flight.
type Network struct {
	config      Config
	profiles    []Link // how links behave; the first is for all links without a difference
	plain       bool   // all profiles are plain, see [Link.isPlain]
	links       [servers][servers]link
	clients     clients
	retransmits bool            // some link does, see [Link.backOff]
	conditions  []LinkCondition // the first is of links without a condition
	inFlight    inFlight
	exceptions  []pairExceptions // one for each pair between which there are exceptions
}

// link is one direction between two servers.
type link struct {
	sender
	way
	condition uint16 // its place in the network's conditions
	ended     uint64 // the last message that a crash has overtaken, see [Network.Disconnect]
}

// sender draws the random numbers of its messages, each by the message's number.
type sender struct {
	stream random.Stream
	sent   uint64 // messages so far
}

// next counts the sender's next message, and returns its source of random numbers.
func (s *sender) next() random.Occasion {
	s.sent++
	return s.stream.For(s.sent)
}

// way is the state of a link in one direction.
type way struct {
	profile uint32     // its place in the network's profiles
	free    vtime.Time // when everything that was sent has left
	last    vtime.Time // when the last message arrives, if they arrive in order
}

// link returns the link between two servers.
func (n *Network) link(from, to raft.ServerID) *link { return &n.links[from%servers][to%servers] }

// Reset makes the network new for the run of seed, with all links in order. It keeps its memory.
func (n *Network) Reset(config Config, seed uint64, members raft.ServerSet, clients uint32) {
	n.config = config
	n.profiles = append(n.profiles[:0], config.Link)
	n.conditions = append(n.conditions[:0], LinkCondition{})
	n.inFlight.reset()
	n.clients.reset(seed, members, clients)
	for from := members.Next(raft.None); from != raft.None; from = members.Next(from) {
		for to := members.Next(raft.None); to != raft.None; to = members.Next(to) {
			identity := random.Link(uint8(from), uint8(to))
			n.links[from][to] = link{sender: sender{stream: random.NewStream(seed, identity)}}
		}
	}
	if len(config.Differences) > 0 {
		n.differ(members)
	}
	n.resetExceptions()
	n.plain = !slices.ContainsFunc(n.profiles, func(l Link) bool { return !l.isPlain() })
	n.retransmits = slices.ContainsFunc(n.profiles, func(l Link) bool { return l.Retransmit != 0 })
}

// Send decides the fate of a message from one server to another, and returns its number on that
// link, from 1. The random numbers of a message do not depend on what becomes of others.
func (n *Network) Send(
	from, to raft.ServerID, now vtime.Time, bytes uint64,
) (fate Fate, number uint64) {
	l := n.link(from, to)
	draw, profile := l.next(), &n.profiles[l.profile]
	if n.givesUp(l, now) {
		return Fate{Lost: LinkBusy}, l.sent
	}
	if l.condition != 0 || !n.plain {
		return l.send(profile, &n.conditions[l.condition].Condition, draw, now, bytes), l.sent
	}
	if hit(profile.Loss, draw, random.Loss) {
		return Fate{Lost: Chance}, l.sent
	}
	latency := &profile.Latency
	delay := random.Between(draw.Draw(random.Latency), latency.Min, latency.Max)
	return Fate{Copies: 1, Delay: vtime.Duration(delay)}, l.sent
}

// Refuse returns how long it takes until a server learns that its message of that number has found
// no process, and whether it does: the way back may be cut or clogged.
func (n *Network) Refuse(from, to raft.ServerID, number uint64) (vtime.Duration, bool) {
	back := n.link(to, from)
	fault := &n.conditions[back.condition].Condition
	draw := n.link(from, to).stream.Draw(number, random.Refusal)
	return vtime.Duration(n.profiles[back.profile].Latency.Draw(draw)), !fault.Cut && !fault.Clogged
}

// Carry decides the fate of a message of another group between the same two servers. It has no
// number on the link.
func (n *Network) Carry(
	from, to raft.ServerID, draw random.Occasion, now vtime.Time, bytes uint64,
) Fate {
	l := n.link(from, to)
	condition := &n.conditions[l.condition].Condition
	if !condition.Blocks() && !n.givesUp(l, now) {
		return l.way.send(&n.profiles[l.profile], condition, draw, now, bytes)
	}
	return Fate{Lost: LinkCut}
}

// Occupy has bytes of other groups leave on a link, from an instant on.
func (n *Network) Occupy(from, to raft.ServerID, since vtime.Time, bytes uint64) {
	if l := n.link(from, to); !n.givesUp(l, since) {
		l.leave(&n.profiles[l.profile], since, bytes)
	}
}

// givesUp reports whether a message would wait for too long until it leaves.
func (n *Network) givesUp(l *link, now vtime.Time) bool {
	return n.config.GiveUp != 0 && l.free.Sub(now) > n.config.GiveUp
}

// isPlain reports whether a message can, without faults, only be lost or take a uniformly
// distributed latency. Then [Network.Send] decides its fate without [way.send], with the same
// result. A plain link stays plain when it heals.
func (l *Link) isPlain() bool {
	return l.Latency.Kind <= random.Uniform && l.Tail.Rate|l.Duplicate == 0 &&
		l.Bandwidth == 0 && l.Retransmit == 0 && !l.FIFO
}

// send decides the fate of a message on any link.
func (w *way) send(
	profile *Link, fault *Condition, draw random.Occasion, now vtime.Time, bytes uint64,
) Fate {
	if fault.Cut {
		return Fate{Lost: LinkCut, Delay: profile.Retransmit}
	}
	left := w.leave(profile, now, bytes)
	if hit(profile.Loss, draw, random.Loss) || hit(fault.Loss, draw, random.FaultLoss) {
		return Fate{Lost: Chance, Delay: profile.Retransmit}
	}
	fate := Fate{Copies: 1, Delay: arrival(left, profile, fault, draw, original).Sub(now)}
	if hit(profile.Duplicate, draw, random.Duplicate) ||
		hit(fault.Duplicate, draw, random.FaultDuplicate) {
		fate.Copies = 2
		fate.CopyDelay = arrival(left, profile, fault, draw, duplicate).Sub(now)
	}
	if profile.FIFO {
		w.queueUp(&fate, now)
	}
	return fate
}

// hit reports whether something happens to a message.
func hit(ratio random.Ratio, draw random.Occasion, purpose random.Purpose) bool {
	return ratio != 0 && ratio.Hit(draw.Draw(purpose))
}

// leave returns when a message has left: the link sends one message after another.
func (w *way) leave(profile *Link, now vtime.Time, bytes uint64) vtime.Time {
	if profile.Bandwidth == 0 {
		return now
	}
	w.free = max(now, w.free).Add(vtime.Scaled(vtime.Second, bytes, profile.Bandwidth))
	return w.free
}

// purposes are the purposes of the numbers that a delivery draws.
type purposes struct {
	latency, tail, tailDelay, slow, slowDelay random.Purpose
}

// A fault slows a message together with its copy or not at all, but each by a delay of its own.
var (
	original = purposes{random.Latency, random.Tail, random.TailDelay,
		random.Slow, random.SlowDelay}
	duplicate = purposes{random.CopyLatency, random.CopyTail, random.CopyTailDelay,
		random.Slow, random.CopySlowDelay}
)

// arrival returns when a message arrives that has left.
func arrival(
	left vtime.Time, profile *Link, fault *Condition, draw random.Occasion, of purposes,
) vtime.Time {
	at := left.Add(vtime.Duration(profile.Latency.Draw(draw.Draw(of.latency))))
	at = at.Add(vtime.Duration(profile.Tail.Draw(draw, of.tail, of.tailDelay)))
	return at.Add(vtime.Duration(fault.Slow.Draw(draw, of.slow, of.slowDelay)))
}

// queueUp delays the deliveries of a message until all earlier ones have arrived.
func (w *way) queueUp(fate *Fate, now vtime.Time) {
	before := w.last.Sub(now)
	fate.Delay = max(fate.Delay, before)
	if fate.Copies > 1 {
		fate.CopyDelay = max(fate.CopyDelay, before)
	}
	w.last = now.Add(max(fate.Delay, fate.CopyDelay))
}

// LinkSource returns the number of the link from one server to another in the event queue.
func LinkSource(from, to raft.ServerID) uint32 { return uint32(from)*servers + uint32(to) }
