// Package multipaxos implements MultiPaxos as described in section 3 of "Paxos Made Simple"
// (Lamport), using the terminology of "Paxos Made Moderately Complex" (van Renesse and Altinbuken).
// To run it in the simulator, set protocol = "multipaxos" in a scenario.
//
// Every server plays all roles. As an acceptor, it promises ballots and accepts a value in each
// slot. As a replica, it learns which values are chosen and applies them in slot order. A server
// becomes the leader, and proposes values, once a majority has promised its ballot. One promise
// covers all open slots, which are those that the server does not know to be chosen.
//
// To read the code alongside the papers, start with [node] and [node.Step] in this file, and
// continue in this order:
//
//	ballot.go      ballot numbers, each of which belongs to one server
//	acceptor.go    promises, accepted values, and persistent state
//	leader.go      phase 1: prepare, promise, and the values that a new leader must adopt
//	propose.go     phase 2: accept, accepted, and when a value is chosen
//	window.go      flow control: how many bytes may be in flight to an acceptor
//	replica.go     learning the chosen values
//	snapshot.go    snapshots and compaction
//	stable.go      leader stability: pre-vote, check quorum, and leadership transfer
//	reads.go       linearizable reads that use no slot
//	membership.go  membership changes
//	message.go     the messages and their encoding as Raft messages
//	guest.go       the rest of the simulator's interface: startup, disk writes, and View
//	words.go       the Paxos terms used in the simulator's output
//
// The package examples show both phases, message by message.
//
// # Terminology
//
// Each item gives a term of the papers, its code, and its counterpart in raftkv/raft:
//
//   - ballot, slot: [Ballot] and [Slot]. Raft has Term and Index.
//   - acceptor (ballot_num, accepted): acceptor keeps only the highest-ballot value of each slot.
//     Raft's persistent has currentTerm, votedFor, and the log.
//   - proposer, leader: leader. In Raft, it is a candidate and then the leader.
//   - learner, replica: replica. In Raft, every server calls commitThrough.
//   - scout, phase 1a: prepare. Raft's startElection sends RequestVote.
//   - phase 1b (promise): onPrepare reports only the undecided slots. Raft's onRequestVote grants a
//     vote, without values.
//   - adopted: countPromise completes phase 1 for all slots at once. Raft has countVote.
//   - pmax: adopt. Raft does not need it, because of isUpToDate (§5.4.1).
//   - no-ops for gaps: lead. Raft's becomeLeader appends one no-op per term (§5.4.2).
//   - preempted: in promise, a leader steps down when it sees a higher ballot, as a Raft leader
//     does for a higher term.
//   - slot_in, proposals: onRequest and propose. Only the leader assigns slots. Raft uses the
//     leader's log.
//   - commander, phase 2a (accept): sendValues is one commander for all slots. Raft's sendEntries
//     sends AppendEntries.
//   - phase 2b (accepted): onAccept and countAccepted. Raft has the response of onAppendEntries.
//   - decision: sendDecision announces that all slots up to a given one are chosen. Raft's
//     sendCommit announces commitIndex.
//   - slot_out, perform: learn. The simulator applies the chosen values, as it does Raft's entries
//     up to commitIndex.
//   - WINDOW: lastOpen. A new configuration takes effect in the slot after its own, and the leader
//     holds back later slots until the configuration is chosen. Raft uses joint consensus.
package multipaxos

import raft "raftkv/raft/api"

// A Slot numbers an instance of Paxos, starting at 1. One value is chosen in each slot. See
// [raftkv/raft/api.Index].
type Slot = raft.Index

// A Value is a command, no-op, or configuration that is proposed for a slot. Its Term is the ballot
// in which it was first proposed, and does not change when a later leader proposes it again. The
// slot and Term therefore identify a value. See [raftkv/raft/api.Entry].
type Value = raft.Entry

// A node is the Paxos state of one server, from a start to the next crash.
type node struct {
	id      raft.ServerID
	members raft.Membership
	options raft.Options

	acceptor
	replica
	leader
	stability
	reads
	reconfiguration
}

// Step handles one input and records the resulting actions in out.
func (s *node) Step(in *raft.Input, out *raft.Output) {
	s.beginStep(out)
	switch in.Type {
	case raft.Receive:
		s.receive(messageFrom(in.Message), out)
	case raft.Timeout:
		s.onTimeout(in.Timer, out)
	case raft.Propose:
		s.onRequest(in.Command, out)
	case raft.Persisted:
		s.onPersisted(&in.Persistence, out)
	case raft.Read:
		s.onRead(out)
	case raft.TransferLeadership:
		s.onTransfer(in.Target, out)
	case raft.ChangeMembership:
		s.onChangeMembership(in.Membership, out)
	case raft.SnapshotTaken:
		s.onSnapshotTaken(&in.Snapshot, out)
	}
	s.endStep(out)
}

func (s *node) receive(m *message, out *raft.Output) {
	if m.ballot > s.promised && m.isPromised() {
		s.promise(m.ballot, out) // a higher ballot exists, so reject all lower ones
	}
	switch m.kind {
	case prepare:
		s.onPrepare(m, out)
	case promise:
		s.onPromise(m, out)
	case accept:
		s.onAccept(m, out)
	case accepted:
		s.onAccepted(m, out)
	case probe:
		s.onProbe(m, out)
	case probeResponse:
		s.onProbeResponse(m, out)
	case timeoutNow:
		s.onTimeoutNow(m, out)
	case install:
		s.onInstall(m, out)
	case installed:
		s.onInstalled(m, out)
	}
}

func (s *node) onTimeout(timer raft.Timer, out *raft.Output) {
	switch {
	case timer == raft.ElectionTimer:
		s.onElectionTimeout(out)
	case timer == raft.MinElectionTimer:
		s.hearsLeader = false
	case timer == raft.HeartbeatTimer && (s.role == raft.Leader || s.announcing):
		s.onHeartbeat(out)
	}
}

// onPersisted handles a completed disk write. A server counts its own promise and its own accepted
// values only once they are durable, because a crash could lose them until then.
func (s *node) onPersisted(p *raft.Persistence, out *raft.Output) {
	s.lacksOnDisk = p.Lacks
	if s.chosen >= s.lacks.Index {
		s.lacks = raft.Loss{} // the lost slots are chosen, so the loss no longer matters
	}
	switch {
	case s.role == raft.Candidate && p.CurrentTerm == s.ballot:
		s.countPromise(s.id, out)
	case s.role == raft.Leader && p.LogState.Term == s.ballot:
		// The disk ends with an entry of this ballot, so earlier proposals are durable too.
		last := min(p.Index, s.last())
		s.countAccepted(s.id, s.lastCounted(last)+1, last, out)
		if p.Index >= s.selfInformedSlot {
			s.markInformed(s.id)
		}
		s.confirmReads(out)
	}
}

// waitForLeader resets the election timer to a new random timeout.
func waitForLeader(out *raft.Output) {
	out.Arm |= 1 << raft.ElectionTimer
	out.Draw |= 1 << raft.ElectionTimer
}
