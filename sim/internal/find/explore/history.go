package explore

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/raft"
)

// event is one thing that happens in a history.
type event struct {
	act           act
	message       *raft.Message // that arrives; nil for an act
	before, after *server
	sent          []raft.Message
}

// history returns the events that led to a state, and the rule that is broken at their end, or nil.
func (s *search) history(last *reached) (events []event, broken *Broken) {
	way := make([]*reached, s.depth+1)
	for i := s.depth; i > 0; i-- {
		way[i], last = last, &s.shards[last.Shard].states[last.From]
	}
	way[0] = last
	names := 0 // the renaming that gives the servers of a state the names that they had at first
	for i, r := range way[1:] {
		in := s.inputAs(s.input(&way[i].State, r.Move), names)
		t := &s.taken[s.of[in]]
		e := event{act: in.Act, before: s.servers[in.Server].server, after: s.servers[t.to].server}
		if e.act == 0 {
			e.message = &s.messages[in.Number]
		}
		for _, sent := range t.sent {
			e.sent = append(e.sent, s.messages[sent])
		}
		events, broken = append(events, e), t.broken
		next := s.names[0]
		for at, now := range s.names[r.Names] {
			next[now] = s.names[names][at]
		}
		names = slices.Index(s.names, next)
	}
	if broken == nil {
		c := s.clusterAs(&way[s.depth].State.Cluster, names)
		broken = s.rule(&c)
	}
	return events, broken
}

// String tells the event in a line: to whom it happens, what, and what changes.
func (e *event) String() string {
	return fmt.Sprintf("%v  %s: %s", e.before.ID(), e.cause(), strings.Join(e.effects(), ", "))
}

// cause describes the event itself.
func (e *event) cause() string {
	switch e.act {
	case timeout:
		if e.before.Role == raft.Leader {
			return "counts who has answered it"
		}
		return "hears from no leader"
	case silence:
		return "has not heard from its leader for a while"
	case propose:
		return "is asked to replicate a command"
	case heartbeat:
		return "sends heartbeats"
	case crash:
		return "crashes, and starts again"
	case snapshot:
		return "takes a snapshot"
	case read:
		return "is asked to read"
	case transfer:
		return fmt.Sprintf("is asked to hand over to %v", e.after.core.(*node).Transferee())
	case abort:
		return "gives up handing over"
	case persist:
		return "has its writes on disk"
	case persistFirst:
		return "has its first writes on disk, and not the later ones"
	}
	return fmt.Sprintf("gets %v's %v of term %d", e.message.From, e.message.Type, e.message.Term)
}

// effects lists the changes on the server, and the messages that it sends.
func (e *event) effects() (all []string) {
	add := func(format string, arguments ...any) {
		all = append(all, fmt.Sprintf(format, arguments...))
	}
	was, is := e.before, e.after
	switch {
	case is.Role != was.Role && is.Role != raft.Follower:
		add("is %v in term %d", is.Role, is.CurrentTerm)
	case is.CurrentTerm != was.CurrentTerm:
		add("is in term %d", is.CurrentTerm)
	}
	if is.VotedFor != was.VotedFor && is.VotedFor != raft.None {
		add("votes for %v", is.VotedFor)
	}
	if is.Leader != was.Leader && is.Leader != raft.None && is.Leader != is.ID() {
		add("follows %v", is.Leader)
	}
	if !is.extends(&was.shown) || !was.extends(&is.shown) {
		add("has %s", is.logText())
	}
	if is.Commit.Index > was.Commit.Index {
		add("commits through entry %d", is.Commit.Index)
	}
	for i, m := range e.sent {
		if i == 0 || m.Type != e.sent[i-1].Type {
			add("sends %v to %v", m.Type, m.To)
		} else {
			all[len(all)-1] += " " + m.To.String()
		}
	}
	if len(all) == 0 {
		add("nothing changes that others see")
	}
	return all
}

// logText lists the terms of a log's entries, and which command each has.
func (s *shown) logText() string {
	var terms []string
	for _, e := range s.log {
		text := fmt.Sprint(e.Term)
		if e.Kind == raft.Command {
			text += "(" + e.Command + ")"
		}
		terms = append(terms, text)
	}
	text := "entries of terms " + strings.Join(terms, " ")
	switch len(terms) {
	case 0:
		text = "no entries"
	case 1:
		text = "an entry of term " + terms[0]
	}
	if s.First > 1 {
		return fmt.Sprintf("a snapshot through entry %d and %s", s.Snapshot.Index, text)
	}
	return text
}
