package world

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/record"
)

// hasBandwidth reports whether any link has a limited bandwidth.
func hasBandwidth(config *network.Config) bool {
	limits := func(d network.Difference) bool { return d.Bandwidth != nil }
	return config.Bandwidth != 0 || slices.ContainsFunc(config.Differences, limits)
}

// updateLinks puts the links in the condition that the faults in force want.
func (w *World) updateLinks() {
	w.conditions = w.conditions[:0]
	for f, links := range w.faults.OnLinks(w.members) {
		condition := conditionOf(f)
		for from := w.members.Next(raft.None); from != raft.None; from = w.members.Next(from) {
			struck := w.second.unhealed(from, links[from])
			for to := struck.Next(raft.None); to != raft.None; to = struck.Next(to) {
				w.conditions = append(w.conditions, network.LinkCondition{
					From: from, To: to, Condition: condition,
				})
			}
		}
	}
	w.isolateCore()
	w.network.SetConditions(w.conditions)
	w.linksClear = len(w.conditions) == 0 && !(w.hasBandwidth && w.second.began) &&
		!w.network.Retransmits()
	w.recordBlocked()
	w.unclog()
}

// recordBlocked records which links faults block, where that has changed.
func (w *World) recordBlocked() {
	for from := w.members.Next(raft.None); from != raft.None; from = w.members.Next(from) {
		var blocked raft.ServerSet
		for to := w.members.Next(raft.None); to != raft.None; to = w.members.Next(to) {
			if w.Blocks(from, to) {
				blocked = blocked.With(to)
			}
		}
		if blocked != w.blocked[from] {
			w.blocked[from] = blocked
			w.recorder.Emit(record.Record{Kind: record.Blocked, Server: from, Servers: blocked})
		}
	}
}

// conditionOf returns what a fault does to each link that it strikes.
func conditionOf(f *fault.Fault) network.Condition {
	switch f.Do {
	case record.SlowLink:
		return network.Condition{Slow: random.LongTail{Rate: f.Rate, By: f.By}}
	case record.Clog:
		return network.Condition{Clogged: true}
	case record.Loss:
		return network.Condition{Loss: f.Rate}
	case record.Duplicate:
		return network.Condition{Duplicate: f.Rate}
	}
	return network.Condition{Cut: true}
}
