package check

import (
	"raftkv/raft"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// server is the state of one server, by its records.
type server struct {
	id  raft.ServerID
	log tail[prefix] // the log through each index

	// logUnknown says that the records left a gap in the log. What is not known is not judged: the
	// gap is the violation, and all others would only follow from it.
	logUnknown bool

	term            raft.Term // currentTerm, as last recorded
	leadsTerm       raft.Term // the term that it leads; 0 if none
	unwrittenChange prefix    // the log through a configuration that it has made, not written yet
	ledTerm         raft.Term // the last term that it has led, in this life
	committedTerm   raft.Term // the last term that it led and committed an entry of
	commit          raft.Index
	applied         raft.Index
	state           uint64 // digest of its store after applied

	// What it was last told.
	lastVoteRequest voteRequest
	voteRequest     voteRequest // the last that it has sent
	votesReceived   receivedVotes
	heard           leaderNews
	stickiness      stickiness
	lastRefusal     refusal         // of a leader's entries
	requestedChange raft.Membership // the configuration that it was last asked for
	lastGranted     vote            // the last vote that it granted
	written         givenVote       // the last that it has written, if it has threads
	waitingReads    int             // of a leader: taken without an entry, and not answered yet

	heldUntil vtime.Time // the end of its stalls

	learnerNeeded bool // a learner has to win an election: see noteAsked
	learnerTried  bool // its election timer has expired since then

	// These survive a crash: the disk, which will show what it holds, and the votes that have left.
	disk      disk
	votesSent []vote // in the order of terms

	held heldMessages // messages that wait for its disk

	knew raft.Index // how far it ever knew the log to be committed

	damage       damage
	diskFailedAt vtime.Time // when it last stopped because its disk failed; 0 for never
	crashedAt    vtime.Time // when it last stopped

	blocked  raft.ServerSet // faults keep its messages from these
	survives bool           // it is about to start as the whole cluster: see survivor

	restarting bool // the disk has yet to give back a part of what it holds
	restored   restart

	// Of Paxos.
	acceptances []acceptance   // that wait for the disk
	promisers   raft.ServerSet // who had promised the ballot that it leads as it began to

	// What it has proposed as a leader, and no other before it: the first value in that ballot, a
	// configuration that is not written yet, and the slot of the last one that is.
	proposedFrom      raft.LogState
	unwrittenProposal configuration
	proposedChange    raft.Index

	restartedIn uint64 // the event of its last restart
}

// reset makes s a server of which nothing is known, with an empty disk.
func (s *server) reset() {
	s.begin()
	s.disk.reset()
	s.votesSent = s.votesSent[:0]
	s.held.reset()
	s.restarting, s.restored, s.survives = false, restart{}, false
	s.damage, s.diskFailedAt, s.crashedAt, s.blocked = damage{}, 0, 0, 0
	s.stickiness, s.lastRefusal, s.knew = stickiness{}, refusal{}, 0
}

// begin makes s a server with an empty log and nothing committed, as before its disk has given
// anything back.
func (s *server) begin() {
	s.log.begin(0, empty)
	s.logUnknown = false
	s.stop()
}

// stop clears what does not survive a crash. The log stays until the disk shows what it holds.
func (s *server) stop() {
	s.term, s.leadsTerm, s.committedTerm, s.unwrittenChange = 0, 0, 0, empty
	s.ledTerm, s.heldUntil = 0, 0
	s.knew = max(s.knew, s.commit)
	s.commit, s.applied, s.state = 0, 0, 0
	s.acceptances, s.promisers = s.acceptances[:0], 0
	s.proposedFrom, s.unwrittenProposal, s.proposedChange = raft.LogState{}, configuration{}, 0
	s.requestedChange, s.learnerNeeded, s.learnerTried = raft.Membership{}, false, false
	s.lastVoteRequest, s.lastGranted, s.votesReceived = voteRequest{}, vote{}, receivedVotes{}
	s.written = givenVote{}
	s.heard = leaderNews{}
	s.stickiness.hearsLeader, s.stickiness.transferAsked = false, false
}

func (s *server) last() raft.Index { return s.log.last() }

// tip returns the whole log.
func (s *server) tip() prefix { return s.log.items[len(s.log.items)-1] }

// holds reports whether s has this log through index, or a snapshot in its place.
func (s *server) holds(log prefix, index raft.Index) bool {
	return index < s.log.base || index <= s.last() && *s.log.at(index) == log
}

// leads reports whether s leads a term. A server whose term has changed no longer leads, even if no
// record has said so.
func (s *server) leads(term raft.Term) bool { return s.leadsTerm != 0 && s.leadsTerm == term }

// firstEvent is the event in which the servers of the first configuration start.
const firstEvent = 1

func (j *Judges) onStarted(r *record.Record, s *server) {
	j.exercised[NoPanic]++
	s.begin()
	if j.event == firstEvent {
		first := &j.tree.configurations[0]
		first.Learners |= r.Membership.Learners
		first.Voters = first.Voters.With(s.id) &^ first.Learners
	}
	j.started = j.started.With(s.id)
	j.alive = j.alive.With(s.id)
	j.paused = j.paused.Without(s.id)
}

func (j *Judges) onCrashed(s *server) {
	s.stop()
	s.crashedAt = j.at
	s.held.crash()
	j.alive = j.alive.Without(s.id)
	j.paused = j.paused.Without(s.id)
}

func (j *Judges) onAppended(r *record.Record, s *server) {
	if s.leads(r.Term) && !s.logUnknown {
		j.exercised[LeaderAppendOnly]++
		if r.Index > 0 && r.Index <= s.last() {
			j.fail(LeaderAppendOnly, "%v, which leads %v, rewrites %v",
				s.id, r.Term, r.Index)
			s.log.cut(r.Index - 1)
		}
		j.judgeIsVoter(s, "leads on")
	}
	j.extend(r, s)
	j.judgeAppended(r, s)
}

func (j *Judges) onTruncated(r *record.Record, s *server) {
	if s.logUnknown {
		return
	}
	if r.Index > s.last() {
		j.fail(LogMatching, "%v keeps its log through %v, but the log ends with %v",
			s.id, r.Index, s.last())
		s.logUnknown = true
		return
	}
	if r.Index < s.last() && s.leads(r.Term) {
		j.fail(LeaderAppendOnly, "%v, which leads %v, drops %v",
			s.id, r.Term, r.Index+1)
	}
	if r.Index < s.last() {
		j.judgeDropped(r, s)
	}
	if r.Index < s.commit {
		j.fail(StateMachineSafety, "%v drops %v, but it knows that entries through %d are %s",
			s.id, r.Index+1, s.commit, j.own.Committed)
	}
	s.log.cut(r.Index)
}

// extend adds the record's entry to the server's log, and compares it with all other entries of the
// same index and term: the entries before them must be the same too (§5.3).
func (j *Judges) extend(r *record.Record, s *server) {
	next := s.last() + 1
	if (s.logUnknown || r.Index != next || next <= j.tree.tops.base) && !j.canExtend(r, s) {
		return
	}
	var log, first prefix
	if top := j.tree.tops.find(r.Index); top != nil && j.tree.isTop(*top, s.tip(), r) {
		log, first = *top, *top // nearly always: another server has had it before
	} else {
		log, first = j.tree.extend(s.tip(), entryOf(r), s.id)
	}
	s.log.add(log)
	if r.Entry == raft.Configuration {
		j.tree.configure(log, r.Membership)
		if s.leads(r.Term) {
			s.unwrittenChange = log
			j.leaderships[s.id].unanswered = 0
		}
	}
	if first == empty {
		return
	}
	j.exercised[LogMatching]++
	if first != log {
		j.failLogMatching(s, log, first)
	}
}

// canExtend reports whether the record's entry is still to be added to a log that is unknown, ends
// elsewhere, or ends before the judges' memory begins. A log has no gaps, and no entry is
// overwritten before it is dropped.
func (j *Judges) canExtend(r *record.Record, s *server) bool {
	if j.resumesAtBase(r, s) || s.logUnknown {
		return false
	}
	if r.Index == s.last()+1 {
		s.logUnknown = true // nothing is known any more of the log before
		return false
	}
	j.fail(LogMatching, "%v writes %v, but its log ends with %v",
		s.id, r.Index, s.last())
	if r.Index == 0 || r.Index > s.last() {
		s.logUnknown = true
		return false
	}
	s.log.cut(r.Index - 1)
	return true
}

// resumesAtBase reports whether a log that is unknown or empty has reached the place where the
// judges' memory begins, and continues it there: a disk may have lost what they have forgotten.
// Everything there is committed, and therefore known (§5.3).
func (j *Judges) resumesAtBase(r *record.Record, s *server) bool {
	base := j.tree.tops.base
	comes := base != 0 && r.Index == base && (s.logUnknown || r.Index == s.last()+1)
	if !comes || !j.tree.ends(stem, r) {
		return false
	}
	s.log.begin(base, stem)
	s.logUnknown = false
	return true
}

func (j *Judges) failLogMatching(s *server, log, first prefix) {
	a, b := &j.tree.nodes[log], &j.tree.nodes[first]
	if a.entry != b.entry {
		j.fail(LogMatching, "%v and %v hold different entries %d of %v",
			b.holder, s.id, a.index, a.term)
		return
	}
	j.fail(LogMatching, "%v and %v hold the same %v of %v, but different entries %d",
		b.holder, s.id, a.index, a.term, j.tree.nodes[j.tree.firstMissing(log, first)].index)
}
