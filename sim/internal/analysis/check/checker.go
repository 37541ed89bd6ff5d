package check

import (
	"math"

	"raftkv/raft"
)

// A Checker checks one run at a time. Call Reset and set the options before each run, call Observe
// for each record, and call Finish after the last one. A record costs amortized O(1), and no
// allocation once earlier runs have grown the buffers.
//
// Checking continues after a violation. Any stream of records is legal, even an inconsistent one.
// A Checker must not be copied between Reset and the end of the run.
type Checker struct {
	report reporter
	view   view

	election        electionChecker
	stickiness      stickinessChecker
	transfer        transferChecker
	quorum          quorumChecker
	log             logChecker
	catchUp         catchUpChecker
	commit          commitChecker
	disk            diskChecker
	promise         promiseChecker
	snapshot        snapshotChecker
	membership      membershipChecker
	paxos           paxosChecker
	client          clientChecker
	session         sessionChecker
	read            readChecker
	linearizability linearizabilityChecker
	liveness        livenessChecker
	end             endChecker
	survivor        survivorTracker
}

// A family is the part that all families of checks have in common.
type family struct {
	*view
	*reporter
}

// Reset prepares c for another run, with the checks in off disabled. It reuses c's memory.
func (c *Checker) Reset(off Set) {
	c.view.reset()
	c.report.reset(off)

	// A family depends only on families above it.
	f := family{&c.view, &c.report}
	c.transfer.reset(f)
	c.stickiness.reset(f, &c.transfer)
	c.election.reset(f, &c.stickiness)
	c.quorum.reset(f)
	c.log.reset(f)
	c.catchUp.reset(f)
	c.membership.reset(f)
	c.paxos.reset(f, &c.membership)
	c.linearizability.reset(f)
	c.session.reset(f, &c.transfer, &c.paxos, &c.linearizability)
	c.client.reset(f, &c.session, &c.linearizability)
	c.read.reset(f, &c.transfer)
	c.commit.reset(f, &c.election, &c.paxos, &c.session, &c.client)
	c.disk.reset(f)
	c.promise.reset(f)
	c.snapshot.reset(f, &c.commit, &c.disk)
	c.survivor.reset(f, &c.commit, &c.linearizability)
	c.liveness.reset(f, &c.quorum, &c.read)
	c.end.reset(f)
}

// Speak makes messages use the vocabulary of the named protocol. Call it after Reset.
func (c *Checker) Speak(protocol string) { c.report.setProtocol(protocol) }

// LimitSessions sets the store's session capacity. Call it after Reset; the default is no limit.
func (c *Checker) LimitSessions(most int) { c.view.model.max = most }

// ExcuseLiveness gives the reason why no Raft implementation has to be live in this run, or "" for
// none. If elections is true, the reason applies only to repeated failed elections. Call it after
// Reset.
func (c *Checker) ExcuseLiveness(reason string, elections bool) {
	c.liveness.reason, c.liveness.onlyElections = reason, elections
}

// ExcuseDamage excuses violations caused by disk damage that no server can detect. Call it after
// Reset.
func (c *Checker) ExcuseDamage() { c.disk.anyDamage = true }

// ExpectClocks sets the minimum election timeout and the maximum lease. Call it after Reset.
// Without it, the checker relies on the servers' own timers, and reads need no confirmation: other
// Raft implementations choose their own leases and timeouts.
func (c *Checker) ExpectClocks(clocks Clocks) {
	c.view.clocks, c.view.timed = clocks, ^raft.ServerSet(0)
}

// ExpectQuorum requires leaders to step down if no majority responds. heartbeats holds, for each
// server, the number of heartbeats in its longest election timeout, or 0 if it need not step down.
// Call it after Reset; by default no leader has to step down.
func (c *Checker) ExpectQuorum(heartbeats [raft.MaxServers + 1]uint64) {
	c.quorum.perTimeout = heartbeats
}

// ExpectNoQuorum cancels ExpectQuorum for the rest of the run.
func (c *Checker) ExpectNoQuorum() { clear(c.quorum.perTimeout[:]) }

// ExpectStickiness requires servers not to help depose a leader that they hear from: preVoters must
// reject a pre-vote (thesis §9.6), and voters a vote (§4.2.3). Call it after Reset; by default no
// server has to.
func (c *Checker) ExpectStickiness(preVoters, voters raft.ServerSet) {
	c.stickiness.preVoters, c.stickiness.voters = preVoters, voters
}

// AllowAnyRaft limits the checks to what holds for every correct Raft implementation, and not only
// for raftkv/raft. leases reports whether leaders serve reads under a lease. Call it after Reset.
func (c *Checker) AllowAnyRaft(leases bool) { c.view.anyRaft, c.view.leases = true, leases }

// AllowThreads relaxes the checks that assume the ordering of a single-threaded server. Call it
// after Reset.
func (c *Checker) AllowThreads() { c.view.threads = true }

// RememberAll keeps the whole run in memory, so that the checker can go back to the log of a
// survivor or of a disk restored from a backup. Call it after Reset.
func (c *Checker) RememberAll() { c.view.keepsAll, c.view.requests.keep = true, math.MaxUint64 }

// SearchAll runs the linearizability search even for keys that the log explains, if they have at
// most searchMax requests. Two independent methods must then agree. Call it after Reset.
func (c *Checker) SearchAll() { c.linearizability.searchAll = true }

// Inspected reports the result of inspecting a server (see [raft.Inspector]). A violation is
// attributed to the last record.
func (c *Checker) Inspected(err error) { c.end.checkInspection(err) }

// Finish checks linearizability for the keys that the log does not explain, or for all keys after
// [Checker.SearchAll].
func (c *Checker) Finish() { c.linearizability.finish() }

// Violations returns the first violation of each check that has one, in the order of their events,
// and for one event in the order in which they were found. The caller may keep the slice.
func (c *Checker) Violations() []Violation { return c.report.violations }

// First returns the first of the violations, or nil.
func (c *Checker) First() *Violation {
	if len(c.report.violations) == 0 {
		return nil
	}
	return &c.report.violations[0]
}

// Excuses returns the first excused violation of each check that has one, in the order in which
// they were found. Their messages include the excuse. The caller may keep the slice.
func (c *Checker) Excuses() []Violation { return c.report.excuses }

// Status returns the result of a check so far. A check that depends on the end of the run is
// Undecided until then.
func (c *Checker) Status(check Check) Status { return c.report.status(check) }

// Exercised returns how often the check had something to compare. An OK with 0 means nothing.
func (c *Checker) Exercised(check Check) uint64 {
	if check >= checkCount {
		return 0
	}
	return c.report.exercised[check]
}

// Searched returns the number of requests in all linearizability searches, including requests that
// the log explains.
func (c *Checker) Searched() uint64 { return c.linearizability.searched }

// Behind returns the running servers that have not applied every committed entry.
func (c *Checker) Behind() raft.ServerSet { return c.view.behind() }

// Survivors describes, for each server that was forced to become the whole cluster, which
// acknowledged writes were lost and how many each other server would have lost. It also returns the
// lost writes.
func (c *Checker) Survivors() (words []string, all []LostWrite) { return c.survivor.losses() }
