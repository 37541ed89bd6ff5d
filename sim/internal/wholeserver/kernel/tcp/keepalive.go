package tcp

// A probe needs no response: it counts as answered unless the network reports its loss. A paused
// peer, whose kernel would answer, therefore causes no timeout.

const second = 1_000_000_000

// keepAlive is the longest time between the probes of an idle connection, and the default of
// package net. It applies whatever the options are, because the probes also stand for the
// retransmissions of a socket that outlives its process.
const keepAlive = 15 * second

// A KeepAlive holds the options of a connection that decide when it times out; see tcp(7).
type KeepAlive struct {
	Enabled        bool
	Idle, Interval int64 // in seconds
	Count          int64
}

// probeState describes the probes since a connection was last known to work.
type probeState struct {
	aliveAt   int64
	sentAt    int64 // the time of the last probe, or aliveAt
	lost      int64
	isPending bool // the last probe is not known to be lost
}

// markAlive restarts the wait for the first probe.
func (c *Conn) markAlive(at int64) { c.probes = probeState{aliveAt: at, sentAt: at} }

// probeAt returns the time of the next call of [Conn.probe].
func (c *Conn) probeAt() int64 {
	k := &c.KeepAlive
	p := &c.probes
	switch {
	case !k.Enabled:
		return p.sentAt + keepAlive
	case p.lost > 0 && !p.isPending:
		return p.sentAt + min(k.Interval*second, keepAlive)
	}
	return p.sentAt + min(k.Idle*second, keepAlive)
}

// probe sends a probe, or ends the connection if too many were lost.
func (c *Conn) probe(now int64) {
	k := &c.KeepAlive
	p := &c.probes
	if p.isPending {
		c.markAlive(p.sentAt)
	}
	deadline := p.aliveAt + (k.Idle+k.Count*k.Interval)*second
	switch {
	case len(c.backlog) > 0: // Linux sends no probes while it retransmits
		c.markAlive(now)
	case k.Enabled && p.lost >= k.Count && now >= deadline:
		c.stack.transmit(c.machine, &segment{kind: reset, from: c.id, to: c.peerID})
		c.abort()
		c.err = ErrTimedOut
	default:
		c.stack.transmit(c.machine, &segment{kind: probe, from: c.id, to: c.peerID})
		p.sentAt = now
		p.isPending = true
	}
}
