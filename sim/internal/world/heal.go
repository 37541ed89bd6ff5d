package world

import (
	"fmt"
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
)

// Heal selects the servers that heal when the second phase of a run begins. The zero Heal heals
// all.
type Heal struct {
	Kind HealKind
	Core raft.ServerSet // HealNamed: a majority
}

// HealKind is how the servers that heal are chosen. Zero counts as HealAll.
type HealKind uint8

// The kinds of healing. The servers that do not heal stay as broken as they are.
const (
	HealAll    HealKind = iota + 1 // all servers
	HealCore                       // a majority, drawn from the seed
	HealRandom                     // all or a majority, drawn from the seed
	HealNamed                      // those in Core
)

func (h Heal) draws() bool { return h.Kind == HealCore || h.Kind == HealRandom }

// resolve returns which servers heal in the run that draws from the stream. A drawn core is one of
// the first members; whoever joins later heals with it.
func (h Heal) resolve(stream random.Stream, members, joiners raft.ServerSet) Heal {
	if h.Kind == HealNamed {
		return h
	}
	draw := func(ordinal uint64) uint64 { return stream.Draw(ordinal, random.Core) }
	if !h.draws() || h.Kind == HealRandom && random.Below(draw(1), 2) == 0 {
		return Heal{Kind: HealAll}
	}
	majority := members.Len()/2 + 1
	size := int(random.Between(draw(2), int64(majority), int64(max(majority, members.Len()-1))))
	core := members
	for ordinal := uint64(3); core.Len() > size; ordinal++ {
		core = core.Without(core.Nth(int(random.Below(draw(ordinal), uint64(core.Len())))))
	}
	return Heal{Kind: HealNamed, Core: core | joiners}
}

// secondPhase is the phase in which all servers, or a core of them, are healthy and stay so. They
// have a limited time to finish what is left to do.
type secondPhase struct {
	began bool
	at    vtime.Time
	core  raft.ServerSet // the servers that have healed; none before the phase began
	cut   bool           // no message passes between the core and the others

	until vtime.Time     // when the phase ends at the latest
	seen  vtime.Time     // the time through which extensions have been decided
	left  vtime.Duration // by how much the phase can still be extended
}

// unhealed returns the servers to which the link from one has not healed.
func (p *secondPhase) unhealed(from raft.ServerID, to raft.ServerSet) raft.ServerSet {
	if p.core.Has(from) {
		return to &^ p.core
	}
	return to
}

// heal begins the second phase, as part of the present event. From now on no request begins, and no
// fault begins or ends by itself.
func (w *World) heal() {
	// A write that was to go astray has not been made yet, and will be made as it should.
	w.each(w.members, func(s *server.Server) { s.LetStray(0) })
	core := w.healing()
	limit := w.config.settleLimit()
	now := w.recorder.Now()
	w.watchOutage()
	w.second = secondPhase{
		began: true, at: now, core: core, cut: core != w.members && w.config.disturbs(),
		until: now.Add(limit), seen: now, left: limit,
	}
	if w.nemesis.Spent() == 0 { // a spent one draws nothing, but must still report its limit
		w.nemesis.Reset(nil, w.seed)
	}
	w.recorder.Emit(record.Record{
		Kind: record.Healed, Servers: core, Success: w.second.cut, Bound: limit,
		Text: w.second.text(w.members),
	})
	w.network.Heal(core)
	w.faults.Heal(core, w.members)
	w.stopped &^= core
	w.applyFaults()
	for id := core.Next(raft.None); id != raft.None; id = core.Next(id) {
		w.hasten(id)
	}
}

// healing returns the servers that heal: all, or those that are named. Others are added only where
// there would be no majority with undamaged disks in a configuration that some server uses.
func (w *World) healing() raft.ServerSet {
	members := w.members &^ w.leftBehind
	if w.config.Heal.Kind != HealNamed {
		return members
	}
	core, damaged := members&w.config.Heal.Core, w.damaged()
	for id := members.Next(raft.None); id != raft.None; id = members.Next(id) {
		for m := range w.servers[id].Memberships() {
			more := m.Electors() & members &^ core &^ damaged
			for more != 0 && !m.HasMajority(core&^damaged) {
				core = core.With(more.Next(raft.None))
				more &^= core
			}
		}
	}
	return core
}

// isStuck reports whether a message had not left its sender when the link healed, because more was
// sent than the link could carry. It was meant for a connection that no longer exists.
func (w *World) isStuck(m *raft.Message, left vtime.Time) bool {
	p := &w.second
	return p.began && left > p.at && p.core.Has(m.From) && p.core.Has(m.To)
}

// hasten shortens what a slow disk, a slow processor or a clock jump has made long for a server
// that has healed: the sync and the step under way, and its timers.
func (w *World) hasten(id raft.ServerID) {
	s := &w.servers[id]
	s.PutClockRight()
	if sync := s.Disk().Syncing(); sync != 0 {
		w.scheduleSync(id, sync, vtime.Duration(w.hosts[id].config.Disk.Fsync.Usual()))
	}
	if w.working.Has(id) {
		w.scheduleStep(id, 0)
	}
}

// disturbs reports whether a server that has not healed could depose a healthy leader again and
// again. PreVote and CheckQuorum on every server prevent that (§9.6, §4.2.3, §6.2).
func (c *Config) disturbs() bool {
	options := &c.Server.Raft
	if !options.PreVote || !options.CheckQuorum {
		return true
	}
	return slices.ContainsFunc(c.Own, func(o Own) bool {
		return o.PreVote != nil && !*o.PreVote || o.CheckQuorum != nil && !*o.CheckQuorum
	}) || slices.ContainsFunc(c.Faults, func(f fault.Fault) bool {
		return f.PreVote != nil && !*f.PreVote
	})
}

// text returns the Text of the Healed record.
func (p *secondPhase) text(members raft.ServerSet) string {
	rest := members &^ p.core
	switch {
	case rest == 0:
		return stored.HealedAll
	case p.cut:
		return fmt.Sprintf(stored.HealedCoreIsolated, p.core, rest)
	}
	return fmt.Sprintf(stored.HealedCore, p.core, rest)
}

// isolateCore adds conditions that cut the links between the core and the other servers, if those
// would disturb it.
func (w *World) isolateCore() {
	if !w.second.cut {
		return
	}
	cut := network.Condition{Cut: true}
	rest := w.members &^ w.second.core
	for in := w.second.core.Next(raft.None); in != raft.None; in = w.second.core.Next(in) {
		for out := rest.Next(raft.None); out != raft.None; out = rest.Next(out) {
			w.conditions = append(w.conditions,
				network.LinkCondition{From: in, To: out, Condition: cut},
				network.LinkCondition{From: out, To: in, Condition: cut})
		}
	}
}

// extendPhase extends the second phase by the time until the next event, if that time does not
// count: while a server outside of the core leads that can reach the core. At most, it doubles the
// phase.
func (w *World) extendPhase(until vtime.Time) {
	p := &w.second
	if until <= p.seen {
		return
	}
	if w.outsiderLeads() {
		more := min(p.left, until.Sub(p.seen))
		p.left -= more
		p.until = p.until.Add(more)
	}
	p.seen = until
}

func (w *World) outsiderLeads() bool {
	if w.second.cut {
		return false
	}
	return w.leaderAmong(w.members&^w.second.core) != raft.None
}

// mended reports whether the second phase has reached its goal: a leader of the core has committed
// an entry of its term and answered all reads that it has taken, no request is open, no membership
// change is half done, and every running server of the core has applied all that is committed.
func (w *World) mended() bool {
	if w.open > 0 || w.committed == 0 || w.isChanging() {
		return false
	}
	core := w.second.core & w.configured()
	leader := w.leaderAmong(core)
	if leader == raft.None || !w.haveApplied(core) {
		return false
	}
	return w.servers[leader].HasCommitted() && !w.servers[leader].IsReading()
}
