package check

import (
	"fmt"
	"strings"

	"raftkv/raft"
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
func (j *Judges) onDamaged(r *record.Record, s *server) {
	s.damage.cause = r.Text
	if !r.Success {
		return
	}
	s.disk.lostThrough = r.Number
	if j.anyDamage && j.silentDamage == "" {
		j.silentDamage = fmt.Sprintf("the disk of %v was damaged, and could not tell: %s",
			s.id, r.Text)
	}
}

// onLogLost checks the report of a server that starts with less of its log than its disk held. The
// server names the last entry of the log before the loss: as the disk held it, perhaps including
// the last sync; or, if the server had not made up for an earlier loss, as it was before that.
func (j *Judges) onLogLost(r *record.Record, s *server) {
	j.exercised[Durability]++
	told, d := lastOf(r), &s.disk
	known := told == s.damage.repaired || d.mayHold(func(w *diskState) bool {
		return w.logUnknown || j.slots.isUsed() || told == j.tree.end(w.log)
	})
	lacks := s.damage.lostLog
	// It may have made up for the earlier loss, and crashed before it knew.
	further := told.Term > s.damage.highestTerm ||
		(told.Term == lacks.Term || j.slots.isUsed()) && told.Index > lacks.Index
	switch earlier := lacks != (raft.LogState{}); {
	case earlier && told == lacks:
	case earlier && j.slots.isUsed() && told.Index == lacks.Index: // accepted in another ballot
	case earlier && !(known && further):
		j.fail(Durability, "%v says that its log ended with %v, but had said that with %v",
			s.id, told, lacks)
	case s.damage.cause == "":
		j.fail(Durability, "%v has lost a part of its log, but nothing has happened to its disk",
			s.id)
	case !known:
		j.fail(Durability, "%v says that its log ended with %v, but its disk had held %v",
			s.id, told, j.tree.end(d.durable.log))
	}
	s.damage.lostLog, s.damage.reported = told, s.damage.cause != ""
	s.damage.highestTerm = max(s.damage.highestTerm, told.Term)
}

// onLogRegained checks that the log is as good as before the loss: it has the last entry that was
// lost, or what is committed there, or an entry of a higher term than all that was lost.
func (j *Judges) onLogRegained(r *record.Record, s *server) {
	lacks := s.damage.lostLog
	ok := s.logUnknown || r.EntryTerm > s.damage.highestTerm ||
		lacks.Index < s.log.base || lacks.Index <= s.commit ||
		lacks.Index <= s.last() && (j.slots.isUsed() || j.tree.end(*s.log.at(lacks.Index)) == lacks)
	if !ok {
		j.fail(Durability, "%v says that it has its log again, which ends with %v, but lacks %v",
			s.id, lastOf(r), lacks)
	}
	s.damage.repaired, s.damage.lostLog, s.damage.highestTerm = lacks, raft.LogState{}, 0
}

// onDistrusted checks that a server that will never serve again has a reason.
func (j *Judges) onDistrusted(r *record.Record, s *server) {
	j.exercised[Durability]++
	if s.damage.cause == "" {
		j.fail(Durability, "%v does not trust its disk, but nothing has happened to that: %s",
			s.id, r.Text)
	}
	j.outOfService = j.outOfService.With(s.id)
}

func lastOf(r *record.Record) raft.LogState {
	return raft.LogState{Index: r.Index, Term: r.EntryTerm}
}

// followsFromDamage reports whether a violation may be the result of a disk that has silently lost
// something. Servers may then disagree about the leader and the committed entries. Wrong answers
// and stores follow only from such a disagreement, and from nothing else that a disk does. The same
// is true of the panic of a server that has to replace an entry that it knows to be committed.
func (j *Judges) followsFromDamage(c Check) bool {
	disagreement := SetOf(ElectionSafety, LogMatching, LeaderCompleteness, StateMachineSafety)
	switch c {
	case Durability, VoteOnce, VoteUpToDate, ElectedByMajority, CommitDurable, AppendAgrees,
		ChangeInTurn, ValidState, TransferCanWin:
		return j.silentDamage != ""
	case Acknowledged, Agreement, Linearizability, Sessions, ReadCurrent, Finished, Liveness,
		NoPanic:
		return j.excused&disagreement != 0
	}
	return j.silentDamage != "" && disagreement.Has(c)
}

// damagedMajority names the servers without which the others have no majority, and whose disks are
// lost, damaged or full; "" if there is a majority without them. It looks at the committed
// configuration, and at the one in the best log that a candidate could have.
func (j *Judges) damagedMajority() string {
	best := j.bestLog()
	for _, log := range []prefix{j.commitment(j.lastCommitted()).log, best} {
		now := j.tree.configuration(log)
		if unable, why := j.cannotVote(now, best); why != "" {
			if _, ok := majority(now.Electors()&^unable, now.Membership); !ok {
				return "there is no majority without those whose disks are damaged: " + why
			}
		}
	}
	return ""
}

// bestLog returns the log of the most up-to-date server that could lead. In Paxos, a server sends a
// candidate the snapshot that it has in place of the slots asked for, though it could not lead
// itself.
func (j *Judges) bestLog() (best prefix) {
	for id := j.started.Next(raft.None); id != raft.None; id = j.started.Next(id) {
		s := &j.servers[id]
		log := s.tip()
		able := !s.logUnknown && s.damage.lostLog == (raft.LogState{}) &&
			j.tree.membership(log).Electors().Has(id)
		if !able && j.slots.isUsed() {
			log, able = s.disk.durable.snapshot, !s.disk.durable.snapshotUnknown
		}
		if able && j.alive.Has(id) && j.isBetter(log, best) {
			best = log
		}
	}
	return best
}

// isBetter reports whether a log is at least as up-to-date as another. In Paxos, it has what is
// chosen, so the longer one is.
func (j *Judges) isBetter(log, than prefix) bool {
	if j.slots.isUsed() {
		return j.tree.nodes[log].index >= j.tree.nodes[than].index
	}
	return isUpToDate(j.tree.end(log), j.tree.end(than))
}

// cannotVote returns the voters that cannot vote for a candidate with the best log because of their
// disks, and the reasons.
func (j *Judges) cannotVote(now *configuration, best prefix) (ids raft.ServerSet, why string) {
	var refusing, failing raft.ServerSet
	for id := j.started.Next(raft.None); id != raft.None; id = j.started.Next(id) {
		s := &j.servers[id]
		if j.mustRefuseFor(s.damage.lostLog, now, best) {
			refusing = refusing.With(id)
		}
		if j.phase.isRecent(s.diskFailedAt, j.at) {
			failing = failing.With(id)
		}
	}
	var parts []string
	add := func(some raft.ServerSet, what string) {
		if some &= now.Electors() &^ ids; some != 0 {
			ids |= some
			parts = append(parts, some.String()+" "+what)
		}
	}
	add(j.outOfService, "never to serve again")
	add(refusing, "without a part of the log that nobody else has")
	add(failing, "with a disk that fails")
	return ids, strings.Join(parts, "; ")
}

// mustRefuseFor reports whether a server that has lost a part of its log must not vote for a
// candidate with the best log. It still votes for one that has that part.
//
// In Paxos, the disk still holds what the server has promised, but not what it has accepted, up to
// the last slot that it lost. It can promise a ballot to a candidate that knows what is chosen in
// all of these slots. And a candidate that leads the voters of a configuration knows what is chosen
// through the slot of that.
func (j *Judges) mustRefuseFor(lost raft.LogState, now *configuration, best prefix) bool {
	if j.slots.isUsed() {
		return lost.Index > max(j.tree.nodes[best].index, now.index)
	}
	return !isUpToDate(j.tree.end(best), lost)
}
