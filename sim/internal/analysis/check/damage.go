package check

import (
	"fmt"

	"raftkv/raft"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/record"
)

// damage describes the damage to a server's disk, and how far the server has repaired it.
type damage struct {
	cause string // what happened to the disk since the last start, in words; "" for nothing

	// lostLog is the last entry of the log before the disk lost a part of it, until the server has
	// made up for that; zero if nothing is lost. highestTerm is the highest term among the entries
	// that were lost and those that were left.
	lostLog     raft.LogState
	highestTerm raft.Term
	reported    bool // the server has reported the loss in the present restart

	// repaired is the last loss that the server has made up for. It may count again after a crash,
	// if the disk did not hold the repaired log yet.
	repaired raft.LogState
}

// onDamaged handles damage that a server is not told of. If the disk has lost something that it had
// reported as durable, no server can notice: if the scenario allows that, no Raft could be correct.
func (c *diskChecker) onDamaged(r *record.Record, s *server) {
	s.damage.cause = r.Text
	if !r.Success {
		return
	}
	s.disk.lostThrough = r.Number
	if c.anyDamage && c.silentDamage == "" {
		c.silentDamage = fmt.Sprintf("%v's disk was silently corrupted (%s)",
			s.id, vocabulary.RecordText(r))
	}
}

// onLogLost checks the report of a server that starts with less of its log than its disk held. The
// server names the last entry of the log before the loss: as the disk held it, perhaps including
// the last sync; or, if the server had not made up for an earlier loss, as it was before that.
func (c *diskChecker) onLogLost(r *record.Record, s *server) {
	c.exercised[Durability]++
	told, d := lastOf(r), &s.disk
	// A survivor may have lost the entries that the operator wrote, which no record shows.
	known := s.survives || told == s.damage.repaired || d.mayHold(func(w *diskState) bool {
		return w.logUnknown || c.usesSlots || told == c.tree.end(w.log)
	})
	lacks := s.damage.lostLog
	// It may have made up for the earlier loss, and crashed before it knew.
	further := told.Term > s.damage.highestTerm ||
		(told.Term == lacks.Term || c.usesSlots) && told.Index > lacks.Index
	switch earlier := lacks != (raft.LogState{}); {
	case earlier && told == lacks:
	case earlier && c.usesSlots && told.Index == lacks.Index: // accepted in another ballot
	case earlier && !(known && further):
		c.fail(Durability, "%v reports that its log ended with %v before the data loss, but it "+
			"earlier reported %v",
			s.id, told, lacks)
	case s.damage.cause == "":
		c.fail(Durability, "%v reports losing part of its log, but its disk had no fault", s.id)
	case !known:
		c.fail(Durability,
			"%v reports that its log ended with %v before the data loss, but the log on disk "+
				"ended with %v",
			s.id, told, c.tree.end(d.durable.log))
	}
	s.damage.lostLog, s.damage.reported = told, s.damage.cause != ""
	s.damage.highestTerm = max(s.damage.highestTerm, told.Term)
}

// onLogRegained checks that the log is as good as before the loss: it has the last entry that was
// lost, or what is committed there, or an entry of a higher term than all that was lost.
func (c *diskChecker) onLogRegained(r *record.Record, s *server) {
	lacks := s.damage.lostLog
	ok := s.logUnknown || r.EntryTerm > s.damage.highestTerm ||
		lacks.Index < s.log.base || lacks.Index <= s.commit ||
		lacks.Index <= s.last() && (c.usesSlots || c.tree.end(*s.log.at(lacks.Index)) == lacks)
	if !ok {
		c.fail(Durability,
			"%v reports that its log is repaired and ends with %v, but it still lacks %v",
			s.id, lastOf(r), lacks)
	}
	s.damage.repaired, s.damage.lostLog, s.damage.highestTerm = lacks, raft.LogState{}, 0
}

// onDistrusted checks that a server that will never serve again has a reason.
func (c *diskChecker) onDistrusted(r *record.Record, s *server) {
	c.exercised[Durability]++
	if s.damage.cause == "" {
		c.fail(Durability, "%v reports a corrupt disk (%s), but its disk had no fault",
			s.id, vocabulary.RecordText(r))
	}
	c.outOfService = c.outOfService.With(s.id)
}

func lastOf(r *record.Record) raft.LogState {
	return raft.LogState{Index: r.Index, Term: r.EntryTerm}
}
