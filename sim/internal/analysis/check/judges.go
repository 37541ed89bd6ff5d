package check

import (
	"raftkv/raft"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// Judges check one run at a time. Call Reset before each run, Observe for each of its records, and
// Finish after the last one. A record costs amortised O(1), and no allocation once earlier runs
// have made the memory large enough.
//
// The judges go on after a check has failed. Any stream of records is legal, however torn.
type Judges struct {
	tree         tree
	servers      [raft.MaxServers + 1]server
	started      raft.ServerSet // ever, and not retired
	alive        raft.ServerSet // started, and not crashed since
	paused       raft.ServerSet
	unknownDisks raft.ServerSet // the log on their disks is not known, and not judged
	outOfService raft.ServerSet // will never serve again

	anyDamage    bool   // disks may lose more than any Raft can bear
	silentDamage string // such a loss, in words; "" if there was none

	elections    []election       // in the order of their terms
	newestLeader *server          // elected last, or servers[None]: see leaderOf
	slots        slots            // of Paxos
	committed    tail[commitment] // as leaders committed it first; index 0 has nothing
	applied      tail[application]

	requests  requests
	proposers proposers
	// deliveries has the result of each delivery of a request after the first: Proposed or Refused.
	deliveries map[delivery]record.Kind
	// lowestRequested is the lowest index of the log that an unsettled request may still refer to;
	// 0 if there is none.
	lowestRequested raft.Index

	model model
	keys  keys

	phase liveness

	// commitsUnknown says that a leader has committed entries that the judges do not know. From
	// then on, more is committed than committed has.
	commitsUnknown bool

	transferRequested bool // a leader has been asked to transfer its leadership

	survivors []survivor // in their order
	keepsAll  bool       // see [Judges.RememberAll]

	catchUp         catchUp
	stickyPreVoters raft.ServerSet // see [Judges.ExpectStickiness]
	stickyVoters    raft.ServerSet // the same for votes
	anyRaft, leases bool           // see [Judges.AllowAnyRaft]
	threads         bool           // see [Judges.AllowThreads]
	clocks          Clocks
	timed           raft.ServerSet // whose clocks are as [Judges.ExpectClocks] says
	readsWait       raft.ServerSet // whose stores have stood still
	leaderships     [raft.MaxServers + 1]leadership
	quorumChecks    [raft.MaxServers + 1]uint64 // see [Judges.ExpectQuorum]
	checkPutOff     raft.ServerSet              // whose clocks have jumped since their last check

	off        Set
	violated   Set
	undecided  Set
	excused    Set
	violations []Violation
	excuses    []Violation
	exercised  [checkCount]uint64
	budget     uint64 // for each key, in steps of the model
	searchAll  bool   // see [Judges.SearchAll]
	searched   uint64 // see [Judges.Searched]

	late    bool   // requests have been forgotten, or the second phase has begun
	records uint64 // so far

	own      *vocabulary.Vocabulary // the words of the protocol: see [Judges.Speak]
	protocol string

	event uint64 // of the current record
	at    vtime.Time
	kind  record.Kind
}

// Reset prepares the judges for another run, without the checks in off. It reuses their memory.
func (j *Judges) Reset(off Set) {
	j.tree.reset()
	for id := range j.servers {
		j.servers[id].id = raft.ServerID(id)
		j.servers[id].reset()
	}
	j.started, j.alive, j.paused, j.unknownDisks, j.outOfService = 0, 0, 0, 0, 0
	j.anyDamage, j.silentDamage = false, ""
	j.elections, j.newestLeader = j.elections[:0], &j.servers[raft.None]
	j.slots.reset()
	j.committed.begin(0, commitment{})
	j.applied.begin(0, application{})
	if j.deliveries == nil {
		j.deliveries = make(map[delivery]record.Kind)
	}
	clear(j.deliveries)
	j.proposers.reset()
	j.requests.reset()
	j.lowestRequested = 0
	j.survivors, j.keepsAll = j.survivors[:0], false
	j.model.reset()
	j.keys.reset()
	j.phase = liveness{}
	j.commitsUnknown, j.transferRequested = false, false
	j.catchUp, j.stickyPreVoters, j.stickyVoters = catchUp{}, 0, 0
	j.anyRaft, j.leases, j.threads = false, false, false
	j.clocks, j.timed = Clocks{}, 0
	clear(j.quorumChecks[:])
	j.checkPutOff, j.readsWait = 0, 0
	j.off, j.violated, j.excused = off, 0, 0
	// The end of the run decides these.
	j.undecided = SetOf(Agreement, Linearizability, Finished, Liveness)
	j.violations, j.excuses = nil, nil // the caller may keep the old ones
	j.exercised = [checkCount]uint64{}
	j.budget = stepBudget
	j.searchAll, j.searched = false, 0
	j.late = false
	j.Speak("")
	j.records, j.event, j.at, j.kind = 0, 0, 0, 0
}

// Speak makes the judges say what they find in the words of a protocol. Call it after Reset.
func (j *Judges) Speak(protocol string) {
	if j.own == nil || protocol != j.protocol {
		j.own, j.protocol = vocabulary.Of(protocol), protocol
	}
}

// LimitSessions sets how many sessions the store has room for. Call it after Reset; without it
// there is no limit.
func (j *Judges) LimitSessions(most int) { j.model.max = most }

// ExcuseLiveness gives the reason why no Raft need be live in the world of this run; "" for none.
// If elections is true, the reason holds only for elections that come to nothing. Call it after
// Reset.
func (j *Judges) ExcuseLiveness(reason string, elections bool) {
	j.phase.excuse, j.phase.onlyElections = reason, elections
}

// ExcuseDamage excuses violations that follow from damage to disks that no server can notice. Call
// it after Reset.
func (j *Judges) ExcuseDamage() { j.anyDamage = true }

// Observe judges one record. It keeps nothing that r points to.
//
// The records of a server must be in the order in which things happened to it. A change of role
// comes before the changes of the log that follow from it, and these come before the write that
// saves them and the messages that report them. Committed comes before Applied, and Delivered and
// Persisted come before everything that follows from them.
func (j *Judges) Observe(r *record.Record) {
	j.records++
	j.event, j.at, j.kind = r.Event, r.At, r.Kind
	id := r.Server
	if id > raft.MaxServers {
		return // there is no such server
	}
	if j.late {
		if j.requests.isForgotten(r) {
			j.servers[id].noteWaitingRead(r)
			return
		}
		j.keepTime()
	}
	if r.Kind == record.Delivered {
		j.onDelivered(r) // the sender does not know of it
		return
	}
	s := &j.servers[id]
	if hasCurrentTerm>>(r.Kind%64)&1 == 1 {
		j.judgeTerm(r, s)
	}
	if id == raft.None {
		j.observeOthers(r)
		return
	}
	if s.restarting && duringRestart>>(r.Kind%64)&1 == 0 {
		j.finishRestart(s) // the disk has given back less than it announced
	}
	// The most frequent records are messages and entries.
	switch r.Kind {
	case record.Sent:
		j.onSent(r, s)
	case record.Applied:
		j.onApplied(r, s)
	case record.Recovered:
		j.onRecovered(r, s)
	case record.Truncated:
		j.onTruncated(r, s)
	case record.Appended:
		j.onAppended(r, s)
	case record.Written:
		j.onWritten(r, s)
	case record.Persisted:
		j.onPersisted(r, s)
	case record.Committed:
		j.onCommitted(r, s)
		j.noteActivity(r)
	case record.Held:
		j.onHeld(r, s)
	case record.TimerFired:
		j.onTimerFired(r, s)
	case record.Accepted:
		j.onAccepted(r, s)
	case record.Blocked:
		s.blocked = r.Servers
	default:
		j.observeServer(r, s)
	}
}

func (j *Judges) onTimerFired(r *record.Record, s *server) {
	j.endTurn(s)
	switch raft.Timer(r.Number) {
	case raft.MinElectionTimer:
		j.judgeForgotten(s)
		s.stickiness.hearsLeader = false
	case raft.ElectionTimer:
		j.checkPutOff = j.checkPutOff.Without(s.id)
		if j.anyRaft && !j.leases {
			s.stickiness.hearsLeader = false // it has given its leader up
		}
		if s.learnerTried && s.leadsTerm == 0 {
			s.learnerNeeded = false // it has had its election
		}
		s.learnerTried = true
	case raft.HeartbeatTimer:
		j.judgeQuorum(r, s)
		if p := &j.catchUp; p.leader == s.id && p.term == r.Term {
			p.heartbeats++
		}
	}
}

// observeServer handles what happens to a server: its life, its role, its disk and its snapshots.
func (j *Judges) observeServer(r *record.Record, s *server) {
	switch r.Kind {
	case record.Started, record.Restarted:
		j.onRestarted(r, s)
	case record.Crashed:
		j.phase.preCandidates = j.phase.preCandidates.Without(s.id)
		j.onCrashed(s)
		if r.Text != "" {
			s.diskFailedAt = r.At
		}
	case record.Retired:
		j.phase.preCandidates = j.phase.preCandidates.Without(s.id)
		j.onCrashed(s)
		j.started = j.started.Without(s.id)
	case record.Paused:
		j.paused = j.paused.With(s.id)
	case record.Resumed:
		j.paused = j.paused.Without(s.id)
	case record.Stalled:
		s.heldUntil = max(s.heldUntil, r.At.Add(r.Bound))
	case record.BecameFollower:
		s.leadsTerm = 0
		j.phase.preCandidates = j.phase.preCandidates.Without(s.id)
		j.judgeKnownLeader(r, s)
	case record.BecamePreCandidate:
		s.leadsTerm = 0
		j.phase.preCandidates = j.phase.preCandidates.With(s.id)
		j.judgeAsksFirst(s)
		j.judgeIsVoter(s, "asks whether it could win an election")
		j.noteActivity(r)
	case record.BecameCandidate:
		j.phase.preCandidates = j.phase.preCandidates.Without(s.id)
		s.leadsTerm, s.held.candidateTerm = 0, r.Term
		s.noteCandidate(r)
		j.judgeIsVoter(s, j.own.Stands)
		j.noteActivity(r)
	case record.LearnedLeader:
		j.judgeKnownLeader(r, s)
	case record.BecameLeader:
		j.onBecameLeader(r, s)
		j.noteActivity(r)
	case record.SnapshotRecovered:
		j.onSnapshotRecovered(r, s)
	case record.SnapshotTaken:
		j.onSnapshotTaken(r, s)
	case record.SnapshotInstalled:
		j.onSnapshotInstalled(r, s)
	case record.SnapshotWritten:
		j.onSnapshotWritten(r, s)
	case record.Compacted:
		j.onCompacted(r, s)
	case record.Damaged:
		j.onDamaged(r, s)
	case record.LogLost:
		j.onLogLost(r, s)
	case record.LogRegained:
		j.onLogRegained(r, s)
	case record.Distrusted:
		j.onDistrusted(r, s)
	case record.TransferAsked:
		j.transferRequested = j.transferRequested || r.Success
	case record.ChangeAsked:
		// With slots or threads it can be proposed later, when others have been refused.
		if r.Success || !j.slots.isUsed() && !j.threads {
			s.requestedChange = r.Membership
		}
	default:
		j.observeOthers(r)
	}
}

// observeOthers handles what clients do, and what happens to the run. Some of these records also
// name a server.
func (j *Judges) observeOthers(r *record.Record) {
	switch r.Kind {
	case record.Invoked:
		j.onInvoked(r)
	case record.Proposed:
		j.onProposed(r)
	case record.Refused:
		j.onRefused(r)
	case record.TakenToRead:
		j.onTakenToRead(r)
	case record.Answered:
		j.onAnswered(r)
	case record.Missed:
		j.onMissed(r)
	case record.Returned:
		j.onReturned(r)
	case record.Panicked:
		j.onPanicked(r)
	case record.FaultBegan:
		j.noteClock(r)
		j.noteSurvivor(r)
	case record.Healed:
		j.onHealed(r)
	case record.Finished:
		j.onFinished(r)
	}
}
