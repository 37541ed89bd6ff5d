package explore

import (
	"bytes"
	"cmp"
	"fmt"

	"raftkv/raft"
	"raftkv/sim/guest"
)

// core is the protocol of a server: a node of raftkv/raft, or a guest.
type core interface {
	guest.Guest
	ID() raft.ServerID
	// again returns another core in the same state.
	again() core
	// restart returns the core that starts from a disk after a crash.
	restart(d *disk, out *raft.Output) core
	// holds reports whether a message of the last step waits for the disk, which may be behind.
	holds(m *raft.Message, behind bool) bool
	// appendState appends what decides all that it does, by its own account, and appendMemory all
	// that it holds.
	appendState(b []byte) []byte
	appendMemory(b []byte) []byte
}

// node is a node of raftkv/raft.
type node struct{ raft.Node }

func (n *node) View() guest.View { return guest.ViewOf(&n.Node) }

func (n *node) again() core {
	var other node
	other.CopyFrom(&n.Node)
	return &other
}

func (n *node) restart(d *disk, out *raft.Output) core {
	other := n.again().(*node)
	other.Restart(d.Durable, out)
	return other
}

func (n *node) holds(m *raft.Message, behind bool) bool { return !n.Keeps(m.Promise()) }

func (n *node) appendState(b []byte) []byte { return n.AppendState(b) }

func (n *node) appendMemory(b []byte) []byte { return guest.AppendMemory(b, &n.Node) }

// visitor is a guest. Few can be copied, but each is a function of its inputs: another one that
// gets the same ones comes to the same state.
type visitor struct {
	guest.Guest
	scope    *Scope
	protocol *guest.Protocol
	start    *guest.Start
	draws    []int // that it has drawn in a run; all later ones are 0
	last     *past
	hasClock bool // it wakes up by itself
	isCopy   bool // it is a [guest.Copier]
}

// past is an input of a guest, and those before it.
type past struct {
	raft.Input
	before *past
}

// visit starts a guest.
func visit(
	p *guest.Protocol, scope *Scope, start *guest.Start, draws []int, out *raft.Output,
) *visitor {
	left := draws
	start.Random = func(int) (n int) { // chance decides how long timers run, which is free here
		if len(left) > 0 {
			n, left = left[0], left[1:]
		}
		return n
	}
	start.Heartbeats, start.Stalls = cmp.Or(start.Heartbeats, 10), nil
	*out = raft.Output{}
	v := &visitor{protocol: p, scope: scope, start: start, draws: draws, Guest: p.Start(start, out)}
	v.check(&raft.Input{}, out)
	program, isProgram := v.Guest.(guest.Program)
	if g, ok := v.Guest.(guest.Copier); ok {
		v.Guest, v.isCopy = g.Copy(), true
	}
	if isProgram {
		v.hasClock = program.Wake() != 0
		program.Close()
	}
	return v
}

func (v *visitor) ID() raft.ServerID { return v.start.ID }

func (v *visitor) restart(d *disk, out *raft.Output) core {
	start, recovered := *v.start, d.Disk
	recovered.Recover()
	start.Again, start.Disk, start.Commit = true, recovered.Durable, d.commit
	return visit(v.protocol, v.scope, &start, nil, out)
}

func (v *visitor) Step(in *raft.Input, out *raft.Output) {
	v.last = &past{*in, v.last}
	*out = raft.Output{}
	v.Guest.Step(in, out)
	v.check(in, out)
}

// check panics if a step breaks the rules for all guests.
func (v *visitor) check(in *raft.Input, out *raft.Output) {
	_, isProgram := v.Guest.(guest.Program)
	shown, rules := v.View(), guest.Rules{
		ID: v.start.ID, Founders: v.start.Founders, Accepts: v.accepts(), Later: isProgram,
		Servers: v.scope.everybody().Len(),
	}
	if v.scope.moment != nil {
		rules.Servers = raft.MaxServers // some may be gone
	}
	if why := rules.Broken(in, out, &shown); why != "" {
		panic(why)
	}
}

func (v *visitor) accepts() bool {
	_, accepts := v.Guest.(guest.Acceptor)
	return accepts
}

func (v *visitor) again() core {
	if v.isCopy {
		other := *v
		other.Guest, other.last = v.Guest.(guest.Copier).Copy(), nil
		return &other
	}
	var inputs []*past
	for p := v.last; p != nil; p = p.before {
		inputs = append(inputs, p)
	}
	start := *v.start
	var out raft.Output
	other := visit(v.protocol, v.scope, &start, v.draws, &out)
	for i := range inputs {
		in := inputs[len(inputs)-1-i].Input
		other.Step(&in, &out)
	}
	if !bytes.Equal(v.appendState(nil), other.appendState(nil)) {
		panic(fmt.Sprintf("guest: %s is not deterministic: the same inputs led to "+
			"different states", v.protocol.Name))
	}
	return other
}

func (v *visitor) holds(m *raft.Message, behind bool) bool {
	if v.protocol.Blocks {
		return behind
	}
	if g, ok := v.Guest.(guest.Holder); ok {
		return g.Holds(m)
	}
	return behind && m.Promise() != raft.Promise{}
}

func (v *visitor) appendState(b []byte) []byte {
	if g, ok := v.Guest.(guest.Stateful); ok {
		return g.AppendState(v.appendStart(b))
	}
	return v.appendMemory(b)
}

func (v *visitor) appendMemory(b []byte) []byte {
	return guest.AppendMemory(v.appendStart(b), v.Guest)
}

// appendStart appends the server's ID, which the guest itself may not store.
func (v *visitor) appendStart(b []byte) []byte { return append(b, byte(v.ID())) }

// hasMore reports whether c is a program that needs another step to finish its last output.
func hasMore(c core) bool {
	if v, isGuest := c.(*visitor); isGuest {
		p, isProgram := v.Guest.(guest.Program)
		return isProgram && p.HasMore()
	}
	return false
}
