package world

import (
	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world/disk"
	"raftkv/sim/record"
)

// expendable returns the servers whose disks may be damaged, one after another, such that the
// cluster can do without them.
func (w *World) expendable(servers raft.ServerSet) (some raft.ServerSet) {
	damaged := w.damaged()
	for id := servers.Next(raft.None); id != raft.None; id = servers.Next(id) {
		if w.canDoWithout(damaged.With(id)) {
			damaged, some = damaged.With(id), some.With(id)
		}
	}
	return some
}

// canDoWithout reports whether the other servers have a majority in every configuration that some
// server uses. It is always true where damage is not restricted.
func (w *World) canDoWithout(servers raft.ServerSet) bool {
	if w.config.Server.Disk.Unrestricted {
		return true
	}
	for id := w.members.Next(raft.None); id != raft.None; id = w.members.Next(id) {
		for m := range w.servers[id].Memberships() {
			if m.Voters != 0 && !m.HasMajority(w.members&^servers) {
				return false
			}
		}
	}
	return true
}

// damaged returns the servers whose disks are damaged, or that have not yet recovered what they
// lost.
func (w *World) damaged() raft.ServerSet {
	damaged := w.ruined
	for id := w.members.Next(raft.None); id != raft.None; id = w.members.Next(id) {
		s := &w.servers[id]
		if s.Disk().IsDamaged() || s.Lacks() != (raft.Loss{}) {
			damaged = damaged.With(id)
		}
	}
	return damaged
}

// damage damages the disks of servers.
func (w *World) damage(do record.Verb, servers raft.ServerSet) {
	for id := servers.Next(raft.None); id != raft.None; id = servers.Next(id) {
		switch s := &w.servers[id]; do {
		case record.LoseDisk:
			w.crash(id)
			s.LoseDisk()
		case record.Rot:
			s.Rot()
		case record.LoseWrite:
			s.LetStray(disk.Vanishes)
		case record.Misdirect:
			s.LetStray(disk.Misplaced)
		}
	}
}

// revertDisk copies a server's disk when a fault begins that puts it back, and puts it back when
// that fault ends, unless it is the second phase that ends it.
func (w *World) revertDisk(id raft.ServerID) {
	s, h := &w.servers[id], &w.hosts[id]
	lasts := w.faults.Last(record.RevertDisk, id) != nil
	switch {
	case lasts && h.backup == nil:
		h.backup = s.Disk().Copy()
	case !lasts && h.backup != nil && !w.second.began:
		w.crash(id)
		s.PutBack(h.backup)
		w.ruined = w.ruined.Without(id)
		h.backup = nil
	}
}

// notPutBack returns the servers whose disks were copied, and never put back.
func (w *World) notPutBack() (kept raft.ServerSet) {
	for id := range w.hosts {
		if w.hosts[id].backup != nil {
			kept = kept.With(raft.ServerID(id))
		}
	}
	return kept
}

// strayByChance may make the next write of a server go astray.
func (w *World) strayByChance(id raft.ServerID) {
	lost, misdirected := uint64(w.config.Damage.LoseWrite), uint64(w.config.Damage.Misdirect)
	if lost+misdirected == 0 {
		return
	}
	switch fate := w.diskFate(id); {
	case fate < lost:
		w.damageByChance(record.LoseWrite, id)
	case fate < lost+misdirected:
		w.damageByChance(record.Misdirect, id)
	}
}

// rotByChance may make a server's disk rot before the server starts again.
func (w *World) rotByChance(id raft.ServerID) {
	if rot := uint64(w.config.Damage.Rot); rot != 0 && w.diskFate(id) < rot {
		w.damageByChance(record.Rot, id)
	}
}

// diskFate draws a number below random.One that decides whether a server's disk is damaged now.
func (w *World) diskFate(id raft.ServerID) uint64 {
	h := &w.hosts[id]
	h.chances++
	seed := w.config.Server.Disk.SeedOr(w.seed)
	stream := random.NewStream(seed, random.Server(uint8(id)))
	return random.Below(stream.Draw(h.chances, random.DamageFate), uint64(random.One))
}

func (w *World) damageByChance(do record.Verb, id raft.ServerID) {
	if !w.second.began && !w.hand.halted {
		w.damage(do, w.expendable(raft.SetOf(id)))
	}
}
