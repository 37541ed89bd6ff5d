package explore

import (
	"maps"
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/guest"
)

// A naiveSearch is a breadth-first search without reductions. It shares no stepper or rule with the model checker.
// It identifies a server by all its memory and rebuilds it from its inputs, so it needs neither AppendState nor
// CopyFrom.
type naiveSearch struct {
	Scope
	indexes  map[string]int // of each server and message, by its memory
	servers  []*naiveServer
	messages []raft.Message
	steps    map[[3]int]naiveStep // by server, action, and number
}

type naiveServer struct {
	node    raft.Node
	disk    raft.Durable
	history []naiveEvent
	sent    []raft.Message // by the last event
	beats   bool           // the heartbeat timer is armed
}

type naiveEvent struct {
	action action
	number int // of the message or the command
}

type naiveStep struct {
	server int
	sent   []int
}

type naiveState struct {
	servers, messages []int
	left              [actionCount]int
}

func (s *naiveServer) step(in raft.Input) {
	var out raft.Output
	s.node.Step(&in, &out)
	s.beats = s.beats || out.Arm.Has(raft.HeartbeatTimer)
	for _, m := range out.Messages {
		m.Entries = slices.Clone(m.Entries)
		s.sent = append(s.sent, m)
	}
	if out.SaveHardState {
		s.disk.HardState = out.HardState
	}
	if out.SaveFrom != 0 {
		s.disk.Entries = append(s.disk.Entries[:out.SaveFrom-1], out.Entries...)
	}
	if out.SaveHardState || out.SaveFrom != 0 {
		last := raft.LogState{Index: s.node.LastIndex(), Term: s.node.LastTerm()}
		s.step(raft.Input{
			Type: raft.Persisted, Persistence: raft.Persistence{HardState: s.disk.HardState, LogState: last},
		})
	}
}

// replay runs a new server through a history, and returns the result of the last event.
func (n *naiveSearch) replay(id raft.ServerID, history []naiveEvent) (result naiveStep) {
	s := &naiveServer{history: history}
	start := func() {
		s.node = raft.Node{}
		s.beats = false
		s.node.Init(id, n.founders(), n.options(), new(raft.Output))
	}
	start()
	for _, e := range history {
		s.sent = nil
		switch e.action {
		case timeout:
			s.step(raft.Input{Type: raft.Timeout, Timer: raft.ElectionTimer})
		case heartbeat:
			s.beats = false
			s.step(raft.Input{Type: raft.Timeout, Timer: raft.HeartbeatTimer})
		case propose:
			s.step(raft.Input{Type: raft.Propose, Command: command(e.number)})
		case crash:
			start()
			s.node.Restart(s.disk, new(raft.Output))
		default:
			s.step(raft.Input{Type: raft.Receive, Message: new(n.messages[e.number])})
		}
	}
	result.server = indexOf(n.indexes, &n.servers, s, &s.node, s.disk, s.beats)
	for _, m := range s.sent {
		result.sent = append(result.sent, indexOf(n.indexes, &n.messages, m, m))
	}
	return result
}

// indexOf returns the index in all of the value that has the given memory. It appends the value if it is new.
func indexOf[T any](indexes map[string]int, all *[]T, value T, memory ...any) int {
	key := string(guest.AppendMemory(nil, memory))
	if _, ok := indexes[key]; !ok {
		indexes[key], *all = len(*all), append(*all, value)
	}
	return indexes[key]
}

func (n *naiveSearch) successors(from naiveState) (all []naiveState) {
	try := func(at int, e naiveEvent) {
		key := [3]int{from.servers[at], int(e.action), e.number}
		server := n.servers[from.servers[at]]
		if _, ok := n.steps[key]; !ok {
			n.steps[key] = n.replay(server.node.ID(), append(slices.Clip(server.history), e))
		}
		to := naiveState{slices.Clone(from.servers), slices.Concat(from.messages, n.steps[key].sent), from.left}
		to.servers[at] = n.steps[key].server
		if e.action != 0 && e.action != timeout {
			to.left[e.action]--
		}
		slices.Sort(to.messages)
		if n.Copies {
			to.messages = slices.Compact(to.messages)
		} else if i := slices.Index(to.messages, e.number); e.action == 0 {
			to.messages = slices.Delete(to.messages, i, i+1)
		}
		isRejected := e.action == propose && to.servers[at] == from.servers[at] // it keeps its number
		if to.left[e.action] >= 0 && !isRejected && int(n.servers[to.servers[at]].node.Term()) <= n.Terms {
			all = append(all, to)
		}
	}
	for _, m := range from.messages {
		try(int(n.messages[m].To)-1, naiveEvent{0, m})
	}
	for at, server := range from.servers {
		try(at, naiveEvent{timeout, 0})
		try(at, naiveEvent{crash, 0})
		try(at, naiveEvent{propose, n.Commands - from.left[propose] + 1})
		if n.servers[server].beats {
			try(at, naiveEvent{heartbeat, 0})
		}
	}
	return all
}

// isDurable reports whether a majority of the disks holds every entry that a server has committed.
func (n *naiveSearch) isDurable(state naiveState) bool {
	for _, i := range state.servers {
		committed := n.servers[i].disk.Entries[:n.servers[i].node.CommitIndex()]
		holders := 0
		for _, j := range state.servers {
			if log := n.servers[j].disk.Entries; slices.Equal(log[:min(len(log), len(committed))], committed) {
				holders++
			}
		}
		if 2*holders <= n.Servers {
			return false
		}
	}
	return true
}

// run returns the views of all reachable clusters, or else the depth of the first violation of commit_durable.
func (n *naiveSearch) run() (views map[string]bool, depth int) {
	first := naiveState{left: [actionCount]int{propose: n.Commands, crash: n.Crashes, heartbeat: n.Heartbeats}}
	for i := range n.Servers {
		first.servers = append(first.servers, n.replay(raft.ServerID(i+1), nil).server)
	}
	views = map[string]bool{}
	seen := map[string]bool{}
	for level := []naiveState{first}; len(level) > 0; depth++ {
		var next []naiveState
		for _, state := range level {
			key := string(guest.AppendMemory(nil, state))
			if seen[key] {
				continue
			}
			seen[key] = true
			if !n.isDurable(state) {
				return nil, depth
			}
			var view []byte
			for _, i := range state.servers {
				view = appendView(view, guest.ViewOf(&n.servers[i].node), n.servers[i].disk.Entries)
			}
			views[string(view)], next = true, append(next, n.successors(state)...)
		}
		level = next
	}
	return views, 0
}

func appendView(b []byte, v guest.View, log []raft.Entry) []byte {
	return guest.AppendMemory(guest.AppendMemory(b, v), log)
}

// exploredViews returns the views of the clusters that the model checker covers.
func exploredViews(scope Scope, a assumptions) map[string]bool {
	s := newSearch(&scope, a)
	views := map[string]bool{}
	s.run(&Options{Parallel: sequentially}, new(Result))
	if s.refuted != "" {
		return exploredViews(scope, s.assumptions)
	}
	for i := range s.shards {
		for c := range s.shards[i].maximal {
			for perm := range s.renamings {
				var view []byte
				renamed := s.renameCluster(&c, perm)
				for _, at := range renamed.Servers[:s.count] {
					view = appendView(view, s.servers[at].state.protocolView.View, s.servers[at].state.log)
				}
				views[string(view)] = true
			}
		}
	}
	return views
}

// Package zoo also runs this test with an asymmetric edit of raft/.
func TestExplore_AgreesWithNaiveSearch(t *testing.T) {
	for _, scope := range []Scope{
		{Servers: 3, Terms: 1},
		{Servers: 3, Terms: 1, Commands: 1},
		{Servers: 3, Terms: 1, Crashes: 1},
		{Servers: 3, Terms: 1, Copies: true},
		{Servers: 2, Terms: 2, Commands: 1, Crashes: 1},
		{Servers: 2, Terms: 1, Commands: 2, Heartbeats: 1, Inflight: 2},
	} {
		t.Run(scope.String(), func(t *testing.T) {
			r := Explore(scope, Options{})
			if !r.Done {
				t.Fatalf("the search has no end: %s", r.Stuck)
			}
			naive := naiveSearch{Scope: scope, indexes: map[string]int{}, steps: map[[3]int]naiveStep{}}
			want, depth := naive.run()
			if len(r.History) != depth || (depth > 0 && r.Violation.Rule != CommitDurable) {
				t.Fatalf("got %+v after %d events, want commit_durable after %d (0 for never)",
					r.Violation, len(r.History), depth)
			}
			if got := exploredViews(scope, assumptions{}); depth == 0 && !maps.Equal(got, want) {
				t.Errorf("got %d views of the cluster, want the %d of the naive search", len(got), len(want))
			}
		})
	}
}
