package groups

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
)

// machine is what all members on a server share.
type machine struct {
	processor vtime.Time     // when it has done all that waits for it
	seen      vtime.Time     // through when that counts heartbeats
	owed      vtime.Duration // see [Groups.Sheds]
	disk      line
	leads     int            // of how many groups the leader is here
	heard     raft.ServerSet // by whom these leaders are, in time
}

// line is the last sync that a disk has begun, or will begin.
type line struct{ begins, ends vtime.Time }

// Work has a processor take a step of one more group, after all that waits for it, and returns when
// that is done.
func (g *Groups) Work(id raft.ServerID, now vtime.Time) vtime.Time {
	m := &g.machines[id]
	g.beat(m, now)
	m.processor = max(m.processor, now).Add(g.config.Step)
	return m.processor
}

// beat has a processor take the heartbeats since somebody last looked, as if they had come evenly,
// but for those that would have waited for too long.
func (g *Groups) beat(m *machine, now vtime.Time) {
	if g.heartbeat > 0 {
		works := vtime.Scaled(now.Sub(m.seen), uint64(g.round(m)), uint64(g.heartbeat))
		done := max(m.processor, m.seen).Add(works)
		if g.giveUp != 0 {
			done = min(done, max(m.processor, now.Add(g.full())))
		}
		m.processor = done
	}
	m.seen = now
}

// round returns how long a processor takes for one heartbeat of each group: it is a step of its
// leader, and so is each answer, and one of each follower.
func (g *Groups) round(m *machine) vtime.Duration {
	return vtime.Duration(g.led+m.leads*(g.servers.Len()-1)) * g.config.Step
}

// full returns how much can wait for a processor, so that one more message is still handled.
func (g *Groups) full() vtime.Duration { return max(g.giveUp-g.config.Step, 0) }

// excess returns how much of each round of heartbeats a processor drops, as its queue is full.
func (g *Groups) excess(id raft.ServerID, now vtime.Time) vtime.Duration {
	if g.giveUp == 0 || g.heartbeat == 0 || g.late(id, now) < g.full() {
		return 0
	}
	return max(g.round(&g.machines[id])-g.heartbeat, 0)
}

// Sheds reports whether a full queue drops a message. It drops the same share of them as of
// heartbeats, evenly.
func (g *Groups) Sheds(id raft.ServerID, now vtime.Time) bool {
	m, excess := &g.machines[id], g.excess(id, now)
	if m.owed += excess; excess == 0 || m.owed < g.round(m) {
		return false
	}
	m.owed -= g.round(m)
	return true
}

// drops reports whether a message is dropped, since it would wait for too long for its member or
// for the processor.
func (g *Groups) drops(id raft.ServerID, m *member, now vtime.Time) bool {
	return g.giveUp != 0 && (max(m.free.Sub(now), g.late(id, now)) > g.giveUp || g.Sheds(id, now))
}

// Sync has a disk do one more sync, after all that waits for it, and returns when that is done.
// With one log, a sync that has not begun yet is for this too.
func (g *Groups) Sync(id raft.ServerID, now vtime.Time, takes vtime.Duration) vtime.Time {
	d := &g.machines[id].disk
	if !g.config.OneLog || now >= d.begins {
		d.begins = max(now, d.ends)
		d.ends = d.begins.Add(takes)
	}
	return d.ends
}

// write has one group after another append an entry, if it has a leader.
func (g *Groups) write(now vtime.Time) {
	group := uint32(g.written % uint64(len(g.groups)))
	g.written++
	g.push(event{what: write}, now.Add(vtime.Second/vtime.Duration(g.config.Writes)))
	if g.groups[group].leader != raft.None {
		g.append(group, now)
	}
}

// append has the members of a group append an entry. The leader sends it to each of the others, and
// handles their answers.
func (g *Groups) append(group uint32, now vtime.Time) {
	leader := g.groups[group].leader
	for id := g.servers.Next(raft.None); id != raft.None; id = g.servers.Next(id) {
		if !g.around.Runs(id) || g.drops(id, g.member(group, id), now) {
			continue
		}
		g.Work(id, now)
		g.Work(leader, now)
		g.Sync(id, now, g.around.Sync(id, g.chance(group)))
		if id != leader && g.around.Connects(leader, id) {
			g.around.Occupy(leader, id, now, 1, g.config.ValueSize)
			g.around.Occupy(id, leader, now, 1, 0)
		}
	}
}

// event is what happens to a member, or to all.
type event struct {
	what     kind
	begun    bool // the processor has got to it
	group    uint32
	from, to raft.ServerID
	term     uint32
}

type kind uint8

const (
	saved   kind = iota + 1 // a vote for from is durable: it comes before all that waits for that
	timeUp                  // an election timeout
	asked                   // a candidate asks for a vote
	granted                 // and has it
	look                    // at who hears whom
	write                   // an entry
)

// Source is that of all events of groups, among those of [vtime.ClassTimer].
const Source = vtime.MaxSource

// The layout of an event's ordinal, from the top: the group, 3 bits for what happens, 1 for whether
// it has begun, 6 for each server, and the last bits of the term. The term itself is the handle.
const (
	termBits  = 7
	groupMove = termBits + 2*6 + 1 + 3
)

// MaxCount is how many groups there can be.
const MaxCount = 100_000

func (g *Groups) push(e event, at vtime.Time) {
	ordinal := uint64(e.group)<<groupMove | uint64(e.what)<<(termBits+13) |
		uint64(e.from)<<(termBits+6) | uint64(e.to)<<termBits | uint64(e.term)%(1<<termBits)
	if e.begun {
		ordinal |= 1 << (termBits + 12)
	}
	key := vtime.MakeKey(at, vtime.ClassTimer, Source, ordinal)
	g.queue.Push(vtime.Event{Key: key, Handle: e.term})
}

func read(what vtime.Event) event {
	ordinal := what.Ordinal()
	id := func(from int) raft.ServerID { return raft.ServerID(ordinal >> from % 64) }
	return event{
		what: kind(ordinal >> (termBits + 13) % 8), begun: ordinal>>(termBits+12)%2 == 1,
		group: uint32(ordinal >> groupMove),
		from:  id(termBits + 6), to: id(termBits), term: what.Handle,
	}
}
