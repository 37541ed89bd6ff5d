package explore

import (
	"fmt"
	"slices"
	"strings"

	raft "raftkv/raft/api"
)

// An event is one step of an execution.
type event struct {
	action        action
	message       *raft.Message // the delivered message; nil for other actions
	number        int           // see [stepTable.input]
	target        raft.ServerID // target of a transfer or unreachable action
	before, after *serverState
	sent          []raft.Message
}

// history returns the events that lead from the start state to the node last. It also returns the
// violation at the end, if any.
func (s *search) history(last *searchNode) (events []event, violation *Violation) {
	path := []*searchNode{last}
	for r := last; r.Shard != shards; path = append(path, r) {
		r = &s.shards[r.Shard].states[r.From]
	}
	slices.Reverse(path)

	perm := 0 // the renaming that restores the servers' original IDs
	for i, r := range path[1:] {
		in := s.renameInput(s.input(&path[i].State, r.Move), perm)
		t := &s.taken[s.byInput[in]]
		e := event{
			action: in.Act,
			before: s.servers[in.Server].state,
			after:  s.servers[t.to].state,
		}
		e.number = int(in.Number)
		if e.action == 0 {
			e.message = &s.messages[in.Number]
		} else if e.action == transfer || e.action == unreachable {
			e.target = s.scope.idAt(e.number)
		}
		for _, sent := range t.sent {
			e.sent = append(e.sent, s.messages[sent])
		}
		events = append(events, e)
		violation = t.violation

		next := s.renamings[0]
		for at, to := range s.renamings[r.Names] {
			next[to] = s.renamings[perm][at]
		}
		perm = slices.Index(s.renamings, next)
	}

	if violation == nil {
		c := s.renameCluster(&last.State.Cluster, perm)
		violation = s.rule(&c)
	}
	return events, violation
}

// String formats the event as one line: the server, the cause, and the effects.
func (e *event) String() string {
	return fmt.Sprintf("%v  %s: %s", e.before.ID(), e.cause(), strings.Join(e.effects(), ", "))
}

// cause describes the input of the event.
func (e *event) cause() string {
	switch e.action {
	case timeout, heartbeat, minTimeout, transferTimeout, leaseExpiry:
		return actionInfo[e.action].timer.String() + " timeout"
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
	before := e.before
	after := e.after

	switch {
	case after.Role != before.Role:
		add("becomes %v in term %d", after.Role, after.CurrentTerm)
	case after.CurrentTerm != before.CurrentTerm:
		add("moves to term %d", after.CurrentTerm)
	}
	if after.VotedFor != before.VotedFor && after.VotedFor != raft.None {
		add("votes for %v", after.VotedFor)
	}
	if after.Leader != before.Leader && after.Leader != raft.None && after.Leader != after.ID() {
		add("follows %v", after.Leader)
	}

	if !after.extends(&before.protocolView) || !before.extends(&after.protocolView) {
		add("now has %s", after.logText())
	}
	if m := after.Membership; m != before.Membership && m.IsJoint() {
		add("enters the joint configuration of %v and %v", m.Outgoing, m.Voters)
	} else if m.Voters != before.Membership.Voters ||
		(before.Membership.IsJoint() && !m.IsJoint()) {
		add("changes the voters to %v", m.Voters)
	}
	if after.Commit.Index > before.Commit.Index {
		add("commits through entry %d", after.Commit.Index)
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

// logText formats the end of the log as a list of terms and client commands.
func (s *protocolView) logText() string {
	const shownMax = 8 // maximum number of entries shown
	var terms []string
	if len(s.log) > shownMax {
		terms = append(terms, "...")
	}
	for _, e := range s.log[max(0, len(s.log)-shownMax):] {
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
