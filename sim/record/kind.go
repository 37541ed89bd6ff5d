package record

import "fmt"

// kinds holds the name and a short description of each kind.
var kinds = [KindCount]struct{ name, about string }{
	Started:    {"started", "a server starts for the first time"},
	Crashed:    {"crashed", "a server crashes"},
	Restarted:  {"restarted", "a crashed server starts again"},
	Recovered:  {"recovered", "a restarted server reads an entry from its disk"},
	Paused:     {"paused", "a server is paused"},
	Resumed:    {"resumed", "a paused server resumes"},
	TimerFired: {"timer_fired", "a server's timer fires"},
	BecameFollower: {"became_follower",
		"a server becomes a follower, or a follower enters a new term"},
	BecameCandidate:    {"became_candidate", "a server becomes a candidate"},
	BecameLeader:       {"became_leader", "a server becomes the leader of its term"},
	LearnedLeader:      {"learned_leader", "a follower first hears from the leader of its term"},
	Truncated:          {"truncated", "a server truncates its log"},
	Appended:           {"appended", "a server appends an entry to its log"},
	Committed:          {"committed", "a server learns that entries are committed"},
	Applied:            {"applied", "a server applies an entry to its state machine"},
	Written:            {"written", "a server writes to its disk"},
	Persisted:          {"persisted", "a server learns that a write is durable"},
	Held:               {"held", "a message waits until a write is durable"},
	Sent:               {"sent", "a server sends a message"},
	Lost:               {"lost", "a message is lost"},
	Delivered:          {"delivered", "a message arrives"},
	Invoked:            {"invoked", "a client sends a request"},
	Proposed:           {"proposed", "a leader appends a request to its log"},
	Refused:            {"refused", "a server rejects a request"},
	Answered:           {"answered", "a server responds to a request"},
	Missed:             {"missed", "a request or its response is lost"},
	Returned:           {"returned", "a client learns the outcome of a request or gives up on it"},
	Panicked:           {"panicked", "a server's protocol code panics"},
	FaultBegan:         {"fault_began", "a fault is injected"},
	FaultEnded:         {"fault_ended", "a fault ends (not recorded for instantaneous faults)"},
	Finished:           {"finished", "the run ends"},
	Retried:            {"retried", "a client retries a request"},
	TakenToRead:        {"taken_to_read", "a server accepts a read that bypasses the log (§6.4)"},
	BecamePreCandidate: {"became_pre_candidate", "a server starts a pre-vote (§9.6)"},
	TransferAsked:      {"transfer_asked", "a server is asked to transfer leadership (§3.10)"},
	Healed:             {"healed", "faults are healed on all servers or on a majority"},
	SnapshotTaken:      {"snapshot_taken", "a server takes a snapshot of its state machine (§7)"},
	SnapshotInstalled:  {"snapshot_installed", "a server installs a snapshot from the leader"},
	SnapshotRecovered:  {"snapshot_recovered", "a restarted server reads a snapshot from its disk"},
	SnapshotWritten:    {"snapshot_written", "a server writes a snapshot to its disk"},
	Compacted:          {"compacted", "a server compacts its log"},
	ChangeAsked:        {"change_asked", "a server is asked for a membership change (§4)"},
	Retired:            {"retired", "a server is shut down permanently"},
	Damaged:            {"damaged", "a disk is silently corrupted"},
	LogLost:            {"log_lost", "a server finds that its disk has lost part of its log"},
	LogRegained:        {"log_regained", "a server recovers the entries that its disk lost"},
	Distrusted: {"distrusted",
		"a server finds its disk unusable and stays down permanently"},
	Blocked:       {"blocked", "a fault blocks or unblocks a server's outgoing links"},
	Accepted:      {"accepted", "a server accepts a value in a slot (Paxos)"},
	Unreachable:   {"unreachable", "a server is told that another server is down"},
	Printed:       {"printed", "an implementation prints a line"},
	Stalled:       {"stalled", "a server's thread stalls before a statement"},
	Retransmitted: {"retransmitted", "a lost message is retransmitted"},
	GroupsLed:     {"groups_led", "all other Raft groups have a leader again"},
	Submitted:     {"submitted", "a black box receives a command"},
}

// String returns the kind's name in trace files, such as "became_leader".
func (k Kind) String() string {
	if k > 0 && k < KindCount {
		return kinds[k].name
	}
	return fmt.Sprintf("Kind(%d)", uint8(k))
}

// About returns a short description of the kind.
func (k Kind) About() string {
	if k < KindCount {
		return kinds[k].about
	}
	return ""
}
