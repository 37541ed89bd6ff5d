package course

import (
	"cmp"
	"slices"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/record"
)

// A bugClass explains a failure of a lab solution. It points to the cause, but gives no fix.
type bugClass struct{ name, rule, question, paper string }

const (
	orderRule = "applyCh must deliver each committed entry in index order. After a snapshot " +
		"through index N, the next entry is N+1."
	opaqueRule = "A snapshot is the service's state, in the service's format. Raft must store " +
		"and send it unchanged."
	progressRule = "Once all servers are up and connected, every server must apply new commands."
)

// bugClasses maps the IDs of failures to their explanations.
var bugClasses = map[string]bugClass{
	"apply-order": {"entries on applyCh are missing or out of order", orderRule,
		"Which goroutines send on applyCh, and what keeps one from overtaking another? Can a " +
			"send be skipped or time out? What else changes lastApplied? The service also " +
			"expects entries that Raft itself appends.",
		"Figure 2, All Servers"},
	"snapshot-order": {"snapshots and entries reach applyCh out of order", orderRule,
		"Which statements send entries and snapshots on applyCh? Can one message overtake " +
			"another, and does lastApplied always match what the service has received?",
		"§7; Figure 13; Figure 2, All Servers"},
	"stale-snapshot": {"an old snapshot rolls back the service, and later entries are not repeated",
		orderRule, "Can a snapshot reach applyCh after entries that it does not cover?",
		"§7; Figure 13"},
	"snapshot-data": {"a snapshot does not match its index",
		"A snapshot must reach the service unchanged, with the index that it was taken at.",
		"Are a snapshot and its last included index always read, sent, and saved together?",
		"§7; Figure 13"},
	"snapshot-changed": {"Raft changes the data of a snapshot", opaqueRule,
		"Does Raft wrap, decode, or overwrite the data? Since 2022, the service reads it " +
			"directly from the Persister after a restart.", "§7; Figure 13"},
	"snapshot-parsed": {"Raft keeps only a part of a snapshot", opaqueRule,
		"Where does Raft decode a snapshot? The Raft tests of 2021 miss this bug, because their " +
			"snapshot is a single integer. A key/value service would lose its data.",
		"§7; Figure 13"},
	"start-index": {"Start returns the wrong index",
		"If a command is committed, it must appear at the index that Start returned.",
		"Can the log change between appending the command and computing its index? Can a " +
			"follower store an entry at another index than the leader did?", "§5.3"},
	"two-votes": {"a server votes twice in one term",
		"A server votes for at most one candidate per term, even across a restart.",
		"Is every vote recorded, and saved before the reply? What clears the vote, and can that " +
			"happen without a higher term?",
		"§5.2; Figure 2, Persistent state and RequestVote RPC"},
	"two-leaders": {"two servers are leader in the same term",
		"Election Safety: at most one leader can be elected in a given term.",
		"In which terms were the winners' votes cast? Can a server vote twice? Does GetState " +
			"return a term and a role from the same instant?", "§5.2; Figure 3"},
	"term-decreases": {"a server's term decreases", "currentTerm increases monotonically.",
		"Which assignments to the term use a value that may be out of date?", "§5.1; Figure 2"},
	"divergence": {"different commands are applied at the same index",
		"State Machine Safety: if a server has applied an entry at an index, no server ever " +
			"applies a different entry there.",
		"Was the first of the two entries really committed? If so, why does a later leader lack " +
			"it, or why does a follower apply a different entry?",
		"§5.3, §5.4; Figures 3 and 8"},
	"no-leader": {"no stable leader is elected",
		"Once all servers are connected, one must become leader and remain so.",
		"Do elections start, do they collect votes, and do heartbeats prevent new ones?", "§5.2"},
	"deadlock": {"a server is deadlocked", progressRule,
		"What does each blocked goroutine hold, and what is it waiting for? The service calls " +
			"Snapshot from the goroutine that reads applyCh.", "§7; the lab's advice on locking"},
	"no-progress": {"a server never catches up, or the cluster never commits", progressRule,
		"Is there a stable leader? If so, what does it send to each follower, and what does it " +
			"learn from the reply?", "§5.3; Figure 2, Leaders"},
	"panic": {"the solution panics or exits", "",
		"Which assumption of the failing line does this run break? A request or a reply can be " +
			"arbitrarily old when it arrives.", ""},
	"endless-loop": {"a goroutine runs forever without blocking", "",
		"What ends the loop or the recursion in this function, and can that happen in this run?",
		""},
	"out-of-memory": {"a server runs out of memory", "",
		"What grows without a limit: a slice, a map, or the number of goroutines?", ""},
	"api": {"the solution does not fit the lab's API", "", "", ""},
	"storm": {"the servers exchange RPCs endlessly without making progress", "",
		"Which replies trigger a new request at once, and does that request differ from the last?",
		"§5.3; Figure 2, Leaders"},
	"limit": {"a run exceeds the simulator's limits", "",
		"Does each reply trigger more than one new request, or does a loop barely sleep?", ""},
}

// symptomOf returns the ID of a failure, as far as the result shows it.
func symptomOf(r *lab.Result) string {
	switch {
	case r.Violation == nil && hitsLimit(r):
		return "limit"
	case r.Violation == nil:
		return "no-leader"
	}
	if r.Ending == record.Stormed && r.Violation.Check == check.Liveness {
		return "storm"
	}

	v := r.Violation
	switch v.Check {
	case check.Assertion:
		alias := map[string]string{
			"apply-changed": "divergence", "rpc": "api", "snapshot-order": "apply-order",
		}
		return cmp.Or(alias[v.Assertion], v.Assertion)
	case check.ElectionSafety:
		return "two-leaders"
	case check.Monotonic:
		return "term-decreases"
	case check.NoPanic:
		return "panic"
	case check.Finished:
		return "no-leader"
	case check.Liveness, check.Agreement:
		return "no-progress"
	}
	if r.LacksProgress() {
		return "no-progress"
	}
	return "divergence"
}

// lacksProgress reports whether a run has failed for lack of progress. A lab's scenarios expect
// nothing but a leader, so that includes an expectation that is not met.
func lacksProgress(r *lab.Result) bool { return r.Violation == nil || r.LacksProgress() }

// electionBugs lists the IDs of the failures that have nothing to do with applyCh.
var electionBugs = []string{"two-votes", "two-leaders", "term-decreases", "no-leader"}

// classify returns the ID of a failure, and the server that shows it. The blocked records describe
// the goroutines of the lagging servers and the leader.
func (h *labHistory) classify(
	r *lab.Result, hasSnapshots bool, blocked []record.Record,
) (id string, server raft.ServerID) {
	id = symptomOf(r)
	cause := h.cause()
	server = cause.Server
	if lacksProgress(r) {
		server = h.traffic.Progress().Subject
	}

	stuck := slices.IndexFunc(blocked, func(e record.Record) bool {
		return strings.Contains(e.Text, "goroutines are blocked in sync.") &&
			strings.Contains(e.Text, "Lock")
	})
	switch {
	case id == "apply-order" && hasSnapshots:
		id = "snapshot-order"
	case id == "divergence" && cause.Text == frozen.NotASnapshot:
		id = "snapshot-changed"
	case id == "no-progress" && stuck >= 0:
		id = "deadlock"
		server = blocked[stuck].Server
	case id == "no-progress" && h.lacksLeader():
		id = "no-leader"
	case id == "panic" && strings.Contains(cause.Text, "fatal error: out of memory"):
		id = "out-of-memory"
	case id == "panic" && strings.Contains(cause.Text, "it does not return: "): // file format
		id = "endless-loop"
	}
	return id, server
}

// lacksLeader reports whether no server has been leader since the faults ended.
func (h *labHistory) lacksLeader() bool {
	leaders := map[raft.ServerID]bool{}
	healed := false
	for _, e := range h.events {
		switch e.Kind {
		case record.Healed:
			healed = true
		case record.BecameLeader:
			leaders[e.Server] = true
		case record.BecameFollower, record.Crashed:
			if !healed {
				delete(leaders, e.Server)
			}
		}
	}
	return len(leaders) == 0
}
