package records

import (
	"slices"
	"time"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/tracker"
	"raftkv/sim/internal/operating/logs/incident"
	"raftkv/sim/record"
)

// An inferredRecord is a change of a server's state that the server itself did not log.
type inferredRecord struct {
	at time.Time
	record.Record
}

// findInferred returns the leaderships, stalls, and downtimes that follow from other servers' lines
// or from later ones.
func (p *Records) findInferred() []inferredRecord {
	var all, ends []inferredRecord // at equal times, the end of a leadership comes last
	add := func(at time.Time, kind record.Kind, server raft.ServerID, text string) {
		all = append(all, inferredRecord{at, record.Record{Kind: kind, Server: server, Text: text}})
	}

	for _, l := range p.incident.Leaderships {
		if !l.Elected() && (l.End == nil || l.End.At.After(l.Start.At)) {
			add(l.Start.At, record.BecameLeader, l.Leader, " (at an earlier time)")
			all[len(all)-1].Term = l.Term
		}
		if len(l.Stalls) > 0 {
			e := l.Stalls[0]
			add(e.At.Add(-e.Took), record.Paused, l.Leader, "stalls (inferred)")
			add(e.At, record.Resumed, l.Leader, "resumes")
		}
		if l.Cause == incident.Replaced || l.Cause == incident.Unheard {
			ends = append(ends, inferredRecord{l.End.At, record.Record{Kind: record.Finished,
				Server: l.Leader, Term: l.Term, Text: "its state is unknown from here"}})
		}
	}

	for _, d := range p.incident.Downtimes {
		if d.Stop == nil {
			add(d.From.At, record.Crashed, d.Server, "goes down (inferred)")
		}
		if d.To != nil && !d.To.IsStart() {
			add(d.To.At, record.Started, d.Server, "")
		}
	}

	all = append(all, ends...)
	slices.SortStableFunc(all, func(a, b inferredRecord) int { return a.at.Compare(b.at) })
	return all
}

// emitInferred emits the inferred records up to a time. It holds back the end of a leadership at
// exactly that time, because the next line may state it.
func (p *player) emitInferred(until time.Time) {
	for ; p.passed < len(p.inferred); p.passed++ {
		m := p.inferred[p.passed]
		if m.at.After(until) || (m.Kind == record.Finished && m.at.Equal(until)) {
			return
		}
		if p.isOutdated(&m.Record) {
			continue
		}
		if !m.at.Equal(p.last) {
			p.begin(m.at)
		}
		p.line = nil
		p.last = m.at
		if m.Kind == record.Finished {
			m.Term = 0 // the term only identified the leadership
		}
		p.emit(m.Record)
	}
}

// isOutdated reports whether a line has already stated or superseded an inferred record.
func (p *player) isOutdated(r *record.Record) bool {
	state := p.state.Server(r.Server)
	leads := state.Role == raft.Leader && state.Term == r.Term
	switch r.Kind {
	case record.BecameLeader:
		return leads || (r.Term != 0 && state.Term > r.Term)
	case record.Finished:
		return !leads || state.State != tracker.Running
	}
	return false
}
