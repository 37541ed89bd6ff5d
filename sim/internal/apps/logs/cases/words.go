package cases

import (
	"fmt"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/answer"
	"raftkv/sim/internal/apps/logs/cluster"
)

// sentence says which leader was lost, why, and for how long nobody led.
func (s *scene) sentence() string {
	term, day := "", "2 January"
	if s.lost.Term != 0 {
		term = fmt.Sprintf(" term %d", s.lost.Term)
	}
	if cluster.HasYear(s.lost.To) { // the lines of journald have none
		day += " 2006"
	}
	words := fmt.Sprintf("%s led%s until %s on %s: %s.", s.name(s.lost.Leader), term,
		answer.Clock(s.cluster, s.lost.To), s.lost.To.Format(day), s.lost.End.Brief(s.cluster))
	// Of a leader that was not heard the logs have when others gave it up, which is later.
	if s.gap() > 0 && s.cause() != answer.Unheard {
		words += " Nobody led for " + seconds(s.gap()) + "."
	}
	return words
}

// name returns what people call a server of the case.
func (s *scene) name(id raft.ServerID) string {
	if id == raft.None {
		return "another server"
	}
	return name(&s.cluster.Servers[id-1])
}

// remark says what a fault was, by the clock of the logs.
func (s *scene) remark(f *fault) string {
	when := answer.Clock(s.cluster, f.From)
	if f.earlier {
		when = "before " + when
	}
	if !f.To.IsZero() {
		when += " to " + answer.Clock(s.cluster, f.To)
	}
	who := s.name(f.Server)
	what := map[string]string{
		"crash": who + " is down", "pause": who + " stands still",
		"cut":             s.name(f.Peer) + " does not hear " + who,
		"isolate":         "nothing gets to " + who + " or from it",
		"partition":       "no server hears another",
		"stall_disk":      "the disk of " + who + " is slow",
		"slow_disk":       "the disk of " + who + " is slow",
		"transfer_leader": "the leader hands over to " + who,
		"remove_node":     who + " is removed from the cluster",
	}[f.do()]
	if f.both {
		what = s.name(f.Peer) + " and " + who + " do not hear each other"
	}
	switch {
	case f.guess:
		return "? " + when + ": " + what + ". The logs do not show this fault, but what followed."
	case f.Likely:
		return "? " + when + ": " + what + ". Another fault would have left the same lines."
	}
	return when + ": " + what + "."
}
