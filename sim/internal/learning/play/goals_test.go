package play_test

import (
	"slices"
)

// This file decides from the records of a run whether it shows the goal of a lesson or task. It uses
// neither the page's model of the servers, nor the checks, nor the coverage points.

// A fact is a record, with the fields that the goals need.
type fact struct {
	Kind, Server            string
	Action, Outcome, Digest string
	Term, Index             int
	EntryTerm               int `json:"entry_term"`
	Client, Operation       int
	At                      int64 `json:"at_ns"`
}

// A trace is the records of a run, without those of messages, timers, and disks.
type trace []fact

func (t trace) of(kind string) trace {
	return slices.DeleteFunc(slices.Clone(t), func(f fact) bool { return f.Kind != kind })
}

// leadersOf returns the servers that have won a term.
func (t trace) leadersOf(term int) (names []string) {
	for _, f := range t {
		if f.Kind == "became_leader" && f.Term == term {
			names = append(names, f.Server)
		}
	}
	return names
}

// A node is the state of a server.
type node struct {
	role     string // the kind of the record that set it; "" if the server is down
	term     int
	isPaused bool
	lies     bool         // in these attempts, either every sync of a disk lies or none does
	log      map[int]fact // by index; no run of a lesson is long enough for a snapshot
}

type cluster map[string]*node

// replay calls visit with each record and the state just before it. It returns the final state.
func (t trace) replay(visit func(fact, cluster)) cluster {
	c := cluster{}
	for _, f := range t {
		if f.Kind == "started" {
			c[f.Server] = &node{log: map[int]fact{}}
		}
		visit(f, c)
		switch n := c[f.Server]; f.Kind {
		case "started", "became_follower", "became_pre_candidate", "became_candidate", "became_leader":
			n.role = f.Kind
			n.term = f.Term
		case "restarted":
			n.role = f.Kind
			n.term = f.Term
			n.log = map[int]fact{}
		case "crashed", "panicked":
			n.role = ""
			n.isPaused = false
			if n.lies {
				clear(n.log)
			}
		case "damaged":
			n.lies = true
		case "paused", "resumed":
			n.isPaused = f.Kind == "paused"
		case "appended", "recovered":
			n.log[f.Index] = f
		case "truncated":
			for index := len(n.log); index > f.Index; index-- {
				delete(n.log, index)
			}
		}
	}
	return c
}

func (t trace) replacesLeader() bool {
	won := t.of("became_leader")
	return slices.ContainsFunc(won, func(f fact) bool { return f.Server != won[0].Server })
}

func (t trace) electsInTerm1() bool { return len(t.leadersOf(1)) > 0 }

func (t trace) electsN1AndN2() bool {
	return slices.Contains(t.leadersOf(1), "n1") && slices.Contains(t.leadersOf(1), "n2")
}

func (t trace) truncatesN2() bool {
	return slices.ContainsFunc(t.of("truncated"), func(f fact) bool { return f.Server == "n2" })
}

// keepsEntry2 reports whether a later leader commits entry 2 of term 1 without an entry of its own
// term, and every server that has ever had that entry still has it.
func (t trace) keepsEntry2() bool {
	isCommitted := false
	isEarly := false
	holders := map[string]bool{}
	end := t.replay(func(f fact, c cluster) {
		if f.Kind == "appended" && f.Index == 2 && f.EntryTerm == 1 {
			holders[f.Server] = true
		}
		if n := c[f.Server]; f.Kind == "committed" && f.Index >= 2 && !isCommitted {
			isCommitted = true
			isEarly = n.log[2].EntryTerm == 1 && n.log[f.Index].EntryTerm < n.term
		}
	})
	for name := range holders {
		if end[name].log[2].EntryTerm != 1 {
			return false
		}
	}
	return isEarly
}

type requestID struct{ client, operation int }

// writes returns the acknowledgments of the requests that have changed the store.
func (t trace) writes() (acknowledged trace) {
	isWrite := map[requestID]bool{}
	for _, f := range t {
		id := requestID{f.Client, f.Operation}
		if f.Kind == "invoked" {
			isWrite[id] = f.Action == "put" || f.Action == "delete"
		}
		if f.Kind == "returned" && f.Outcome == "ok" && isWrite[id] {
			acknowledged = append(acknowledged, f)
		}
	}
	return acknowledged
}

// readsAreCurrent reports whether each read reflects the writes that were acknowledged before it began.
func (t trace) readsAreCurrent() bool {
	writes := t.writes()
	latest := 0
	needs := map[requestID]int{}
	for _, f := range t {
		switch id := (requestID{f.Client, f.Operation}); {
		case f.Kind == "invoked" && f.Action == "get":
			needs[id] = latest
		case slices.Contains(writes, f):
			latest = max(latest, f.Index)
		case f.Kind == "returned" && (f.Outcome == "ok" || f.Outcome == "key missing") && f.Index < needs[id]:
			return false
		}
	}
	return true
}

// hasTwoLeaders reports whether some time passes in which two servers are running as leaders.
func (t trace) hasTwoLeaders() (found bool) {
	check := func(c cluster) {
		leaders := 0
		for _, n := range c {
			if n.role == "became_leader" && !n.isPaused {
				leaders++
			}
		}
		found = found || leaders > 1
	}
	var now int64
	check(t.replay(func(f fact, c cluster) {
		if f.At > now {
			check(c)
		}
		now = f.At
	}))
	return found
}

// losesWrite reports whether an acknowledged write is in no log at the end, or a server has
// committed another entry in its place.
func (t trace) losesWrite() (found bool) {
	writes := t.writes()
	has := func(n *node, write fact) bool {
		return n.log[write.Index].Digest == write.Digest && n.log[write.Index].EntryTerm == write.EntryTerm
	}
	end := t.replay(func(f fact, c cluster) {
		found = found || (f.Kind == "committed" &&
			slices.ContainsFunc(writes, func(w fact) bool { return w.Index <= f.Index && !has(c[f.Server], w) }))
	})
	return found || slices.ContainsFunc(writes, func(w fact) bool {
		for _, n := range end {
			if has(n, w) {
				return false
			}
		}
		return true
	})
}
