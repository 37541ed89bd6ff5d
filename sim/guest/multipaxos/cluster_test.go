package multipaxos

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/raft"
	"raftkv/sim/guest"
)

// A cluster holds a few servers, their disks, and the messages in flight. Tests drive every event
// explicitly.
type cluster struct {
	members  raft.Membership
	hosts    []*host // indexed by server ID
	inFlight []raft.Message
	log      func(string) // if not nil, called for each message sent
}

// A host is a server with its disk. A crash loses everything except the durable field.
type host struct {
	*node
	id      raft.ServerID
	durable raft.Durable
	pending []raft.Output // unsynced writes, oldest first
	held    []raft.Message
	out     raft.Output
	applied Slot
}

func newCluster(servers int) *cluster {
	c := &cluster{members: raft.Membership{Voters: raft.Servers(servers)}, hosts: make([]*host, servers+1)}
	for id := 1; id <= servers; id++ {
		c.hosts[id] = &host{id: raft.ServerID(id)}
		c.start(c.hosts[id])
	}
	return c
}

func (c *cluster) start(h *host) {
	h.out = raft.Output{}
	h.node = start(&guest.Start{ID: h.id, Founders: c.members, Disk: h.durable}, &h.out).(*node)
	h.applied = h.durable.Snapshot.Index
}

func (c *cluster) crash(h *host) {
	h.pending = nil
	h.held = nil
	c.start(h)
}

// step passes an input to a server. It holds messages that depend on unsynced writes, and sends the
// others.
func (c *cluster) step(h *host, in raft.Input) {
	h.out = raft.Output{}
	h.Step(&in, &h.out)
	out := &h.out
	out.Entries = slices.Clone(out.Entries)
	if out.SaveHardState || out.SaveFrom != 0 || out.InstallSnapshot || out.CutThrough != 0 {
		h.pending = append(h.pending, *out)
	}
	for _, m := range out.Messages {
		m.Entries = slices.Clone(m.Entries)
		if m.Promise() != (raft.Promise{}) && len(h.pending) > 0 {
			h.held = append(h.held, m)
		} else {
			c.send(m)
		}
	}
	h.applied = max(h.applied, out.ApplyThrough)
}

func (c *cluster) send(m raft.Message) {
	c.inFlight = append(c.inFlight, m)
	if c.log != nil {
		c.log(formatMessage(messageFrom(&m)))
	}
}

// sync makes all of a server's writes durable.
func (c *cluster) sync(h *host) {
	if len(h.pending) == 0 {
		return
	}
	for i := range h.pending {
		write(&h.durable, &h.pending[i])
	}
	held := h.held
	h.pending = nil
	h.held = nil
	for _, m := range held {
		c.send(m)
	}
	last := h.durable.Base
	if n := len(h.durable.Entries); n > 0 {
		last = raft.LogState{Index: last.Index + Slot(n), Term: h.durable.Entries[n-1].Term}
	}
	c.step(h, raft.Input{
		Type: raft.Persisted, Persistence: raft.Persistence{HardState: h.durable.HardState, LogState: last},
	})
}

func write(d *raft.Durable, out *raft.Output) {
	if out.SaveHardState {
		d.HardState = out.HardState
	}
	if out.SaveFrom != 0 {
		d.Entries = append(slices.Clone(d.Entries[:out.SaveFrom-d.Base.Index-1]), out.Entries...)
	}
	through := out.CutThrough
	if out.InstallSnapshot {
		d.Snapshot, through = out.Snapshot, out.Snapshot.Index
	}
	if out.DiscardLog {
		d.Base = d.Snapshot.LogState
		d.Entries = nil
	} else if through != 0 {
		cut := through - d.Base.Index
		d.Base = raft.LogState{Index: through, Term: d.Entries[cut-1].Term}
		d.Entries = d.Entries[cut:]
	}
}

// deliver removes the ith in-flight message and delivers it.
func (c *cluster) deliver(i int) {
	m := c.inFlight[i]
	c.inFlight = slices.Delete(c.inFlight, i, i+1)
	c.step(c.hosts[m.To], raft.Input{Type: raft.Receive, Message: &m})
}

// deliverLink delivers all messages in flight from one server to another.
func (c *cluster) deliverLink(from, to raft.ServerID) {
	for i := 0; i < len(c.inFlight); {
		if m := c.inFlight[i]; m.From == from && m.To == to {
			c.deliver(i)
		} else {
			i++
		}
	}
}

// settle delivers messages and syncs disks until the cluster is idle. It drops messages to or from
// the isolated servers.
func (c *cluster) settle(isolated ...raft.ServerID) {
	lost := func(m raft.Message) bool { return slices.Contains(isolated, m.From) || slices.Contains(isolated, m.To) }
	for busy := true; busy; {
		busy = false
		for _, h := range c.hosts[1:] {
			busy = busy || len(h.pending) > 0
			c.sync(h)
		}
		if c.inFlight = slices.DeleteFunc(c.inFlight, lost); len(c.inFlight) > 0 {
			c.deliver(0)
			busy = true
		}
	}
}

func (c *cluster) timeout(id raft.ServerID) {
	c.step(c.hosts[id], raft.Input{Type: raft.Timeout, Timer: raft.ElectionTimer})
}

// elect starts an election on server id and runs the cluster just until that server is the leader.
func (c *cluster) elect(id raft.ServerID, isolated ...raft.ServerID) {
	c.timeout(id)
	for c.hosts[id].role != raft.Leader {
		for _, h := range c.hosts[1:] {
			c.sync(h)
		}
		if m := c.inFlight[0]; slices.Contains(isolated, m.From) || slices.Contains(isolated, m.To) {
			c.inFlight = c.inFlight[1:]
		} else {
			c.deliver(0)
		}
	}
}

func (c *cluster) heartbeat(id raft.ServerID) {
	c.step(c.hosts[id], raft.Input{Type: raft.Timeout, Timer: raft.HeartbeatTimer})
}

func (c *cluster) request(id raft.ServerID, command string) {
	c.step(c.hosts[id], raft.Input{Type: raft.Propose, Command: command})
}

// formatMessage formats a message in the terminology of the papers.
func formatMessage(m *message) string {
	text := fmt.Sprintf("%v to %v: ", m.from, m.to)
	switch {
	case m.rejected && m.kind != probeResponse:
		return text + fmt.Sprintf("no, I have promised ballot %d", m.ballot)
	case m.kind == prepare:
		return text + fmt.Sprintf("prepare ballot %d, from slot %d on", m.ballot, m.slot)
	case m.kind == promise:
		text += fmt.Sprintf("I promise ballot %d", m.ballot)
		for i, p := range m.pvalues {
			if p.ballot != 0 {
				text += fmt.Sprintf("; in slot %d I have accepted %s in ballot %d",
					m.slot+Slot(i), formatValue(p.value), p.ballot)
			}
		}
		return text
	case m.kind == accept && len(m.values) > 0:
		var names []string
		for _, value := range m.values {
			names = append(names, formatValue(value))
		}
		return text + fmt.Sprintf("accept %s from slot %d on in ballot %d", strings.Join(names, ", "), m.slot, m.ballot)
	case m.kind == accept:
		return text + fmt.Sprintf("slots through %d are chosen", m.chosen)
	case m.kind == accepted && m.count > 0:
		slots := fmt.Sprintf("slot %d", m.slot)
		if m.count > 1 {
			slots = fmt.Sprintf("slots %d to %d", m.slot, m.slot+m.count-1)
		}
		return text + fmt.Sprintf("I have accepted %s in ballot %d", slots, m.ballot)
	case m.kind == accepted:
		return text + "heartbeat acknowledged"
	}
	return text + fmt.Sprintf("a snapshot through slot %d", m.snapshot.Index)
}

func formatValue(value Value) string {
	if value.Kind == raft.NoOp {
		return "a no-op"
	}
	return value.Command
}
