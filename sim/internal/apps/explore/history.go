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
	number        int           // as in [steps.input]
	target        raft.ServerID // of transfer or unreachable
	before, after *server
	sent          []raft.Message
}

// history returns the events that led to a state, and the rule that is broken at their end, or nil.
func (s *search) history(last *reached) (events []event, broken *Broken) {
	way := []*reached{last}
	for r := last; r.Shard != shards; way = append(way, r) {
		r = &s.shards[r.Shard].states[r.From]
	}
	slices.Reverse(way)
	names := 0 // the renaming that gives the servers of a state the names that they had at first
	for i, r := range way[1:] {
		in := s.inputAs(s.input(&way[i].State, r.Move), names)
		t := &s.taken[s.of[in]]
		e := event{act: in.Act, before: s.servers[in.Server].server, after: s.servers[t.to].server}
		if e.number = int(in.Number); e.act == 0 {
			e.message = &s.messages[in.Number]
		} else if e.act == transfer || e.act == unreachable {
			e.target = s.scope.idAt(e.number)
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
		c := s.clusterAs(&last.State.Cluster, names)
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
	case timeout, heartbeat, silence, abort, leaseExpiry:
		return actInfo[e.act].timer.String() + " timeout"
	case earlyTimeout:
		return "early election timeout"
	case propose:
		return "receives command " + command(e.number)
	case crash:
		return "crashes and restarts"
	case snapshot:
		return fmt.Sprintf("saves a snapshot through entry %d", e.snapshotIndex())
	case read:
		return "receives a read request"
	case transfer:
		return fmt.Sprintf("is asked to transfer leadership to %v", e.target)
	case unreachable:
		return fmt.Sprintf("learns that %v is unreachable", e.target)
	case change:
		return "is asked to change the membership"
	case persist:
		return "syncs its disk"
	case persistFirst:
		return fmt.Sprintf("syncs %d of %d pending writes", e.number+1, len(e.before.earlier)+1)
	}
	m := e.message
	return fmt.Sprintf("receives %v from %v (term %d)", m.Type, m.From, m.Term)
}

// snapshotIndex returns the last index that the snapshot of a snapshot event covers.
func (e *event) snapshotIndex() raft.Index { return e.before.snapshotAt[e.number].index }

// effects lists the changes on the server, and the messages that it sends.
func (e *event) effects() (all []string) {
	add := func(format string, arguments ...any) {
		all = append(all, fmt.Sprintf(format, arguments...))
	}
	was, is := e.before, e.after
	switch {
	case is.Role != was.Role:
		add("becomes %v in term %d", is.Role, is.CurrentTerm)
	case is.CurrentTerm != was.CurrentTerm:
		add("moves to term %d", is.CurrentTerm)
	}
	if is.VotedFor != was.VotedFor && is.VotedFor != raft.None {
		add("votes for %v", is.VotedFor)
	}
	if is.Leader != was.Leader && is.Leader != raft.None && is.Leader != is.ID() {
		add("follows %v", is.Leader)
	}
	if !is.extends(&was.shown) || !was.extends(&is.shown) {
		add("now has %s", is.logText())
	}
	if m := is.Membership; m != was.Membership && m.IsJoint() {
		add("enters the joint configuration of %v and %v", m.Outgoing, m.Voters)
	} else if m.Voters != was.Membership.Voters || was.Membership.IsJoint() && !m.IsJoint() {
		add("changes the voters to %v", m.Voters)
	}
	if is.Commit.Index > was.Commit.Index {
		add("commits through entry %d", is.Commit.Index)
	}
	for i, m := range e.sent {
		if i == 0 || m.Type != e.sent[i-1].Type {
			add("sends %v to %v", m.Type, m.To)
		} else if m.To != e.sent[i-1].To {
			all[len(all)-1] += " " + m.To.String()
		}
	}
	if len(all) == 0 {
		add("no visible change")
	}
	return all
}

// logText lists the terms of a log's entries, and which command each has.
func (s *shown) logText() string {
	const most = 8 // the last ones
	var terms []string
	if len(s.log) > most {
		terms = append(terms, "...")
	}
	for _, e := range s.log[max(0, len(s.log)-most):] {
		text := fmt.Sprint(e.Term)
		if e.Kind == raft.Command && isCommand(e.Command) {
			text += "(" + e.Command + ")"
		}
		terms = append(terms, text)
	}
	text := "log [" + strings.Join(terms, " ") + "]"
	if s.First > 1 {
		return fmt.Sprintf("a snapshot through entry %d and %s", s.Snapshot.Index, text)
	}
	return text
}
