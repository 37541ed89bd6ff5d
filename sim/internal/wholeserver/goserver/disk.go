package goserver

import (
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/wholeserver/kernel/files"
	"raftkv/sim/internal/world/disk"
	"raftkv/sim/record"
)

// This file implements the methods of [server.Process] that concern the disk.

func (p *process) SetCondition(c disk.Condition) {
	p.Machine.Files.Full = c.Full
	p.Disk.Failing = c.Failing
}

func (p *process) FailNextSync() { p.Disk.FailsNextSync = true }

// A corruption holds the arguments of [process.Corrupt].
type corruption struct {
	do      record.Verb
	pattern string
}

// Corrupt postpones the damage, because a running process reads its files from the page cache.
func (p *process) Corrupt(do record.Verb, pattern string) {
	p.corruptions = append(p.corruptions, corruption{do, pattern})
}

// applyCorruptions damages the files before a process starts.
func (m *machine) applyCorruptions() {
	for _, c := range m.corruptions {
		damage := m.LoseEnd
		if c.do == record.Rot {
			damage = m.FlipBit
		}
		if !damage(c.pattern) && c.pattern != "" {
			m.host.Note(frozen.NoFile.With(c.pattern))
		}
	}
	m.corruptions = nil
}

func (m *machine) Damaged(how string) {
	m.isDamaged = true
	m.host.Damaged(how)
}

func (m *machine) CallFailed(how string) {
	if m.NeedsRepair {
		m.Damaged(how)
		return
	}
	m.hasFailedCall = true
	m.host.CallFailed(how)
}

// isExcused reports whether a panic may be the process's way of refusing to continue with its disk.
func (m *machine) isExcused() bool { return m.isDamaged || m.hasFailedCall }

func (p *process) LosePower(c *disk.Config, choose func(n int) int) (lost []string) {
	fate := func() files.Fate {
		x := random.Ratio(choose(int(random.One)))
		switch {
		case !c.LoseUnsynced:
			return files.Kept
		case x < c.Torn:
			return files.Torn
		case x < c.Torn+c.Reorder:
			return files.Reordered
		}
		return files.Lost
	}
	p.Machine.Files.Spares = p.host.Spares
	for _, what := range p.Machine.Files.LosePower(fate, choose) {
		lost = append(lost, "loses "+what)
	}
	return lost
}

func (p *process) Files() (all []disk.FileInfo) {
	if p.installs != p.row.Installs {
		return nil // the next process gets a new disk
	}
	p.Machine.Files.Root.Walk(func(n *files.Node) {
		if durable, unsynced := n.Unsynced(); n.Path != "/etc/hosts" {
			all = append(all, disk.FileInfo{
				Name: shortPath(n.Path), Size: int(n.Size()),
				Durable: int(durable), Unsynced: unsynced,
			})
		}
	})
	return all
}
