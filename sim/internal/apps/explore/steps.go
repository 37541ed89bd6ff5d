package explore

import (
	"bytes"
	"encoding/binary"
	"slices"

	"raftkv/raft"
)

// steps holds every server, message and log that was met, and every step of a server, each once.
// There are few: the millions of states of a cluster combine some thousand states of its servers.
// So the real code takes each step once, and later ones are looked up. Elsewhere servers, messages
// and logs are numbers: their places here.
type steps struct {
	scope     *Scope
	limits    [acts]int // caches [Scope.limit]
	count     int       // of the servers of a cluster
	servers   []known
	messages  []raft.Message
	receivers []uint8    // the place of that of each message
	aliases   [][]uint32 // each message under all names
	committed []committed
	places    map[string]uint32 // of all three, by their bytes

	taken []step
	of    map[input]uint32 // the step of each input
	ranks map[raft.Term]int
	names []renaming // under which each step is taken

	assumptions
	exact  bool // every message arrives once, and none is dead: see [Inevitable]
	others []other
	tries  int // steps of the present test; -1 if goOn has ended it
	goOn   func() bool
	life   life
	bytes  []byte
}

// known is a server that was met.
type known struct {
	*server
	can     []move   // the acts that can occur on it, without At
	applied uint32   // what it has applied of the log
	aliases []uint32 // the server under all names
}

// input is something that happens to a server.
type input struct {
	Server uint32
	Act    act    // or 0, if a message arrives
	Number uint32 // the message, or the number of the act
}

// step is an input and its effects.
type step struct {
	input
	to      uint32   // the server afterwards
	sent    []uint32 // messages
	isMove  bool     // it leads to another state, which is in the scope
	exceeds bool     // it leads to a term beyond the scope; the result is not recorded
	isIdle  bool     // nothing has changed, and nothing was sent
	isDead  bool     // nor will this message ever have an effect: see [assumptions]
	turns   bool     // messages may be dead that were not before
	applies bool     // the server has applied more of the log
	broken  *Broken
}

func newSteps(scope *Scope, a assumptions) *steps {
	if a.refuted = ""; a.Revives == nil {
		a.Revives = map[kind]bool{}
	}
	s := &steps{
		scope: scope, assumptions: a, places: map[string]uint32{}, of: map[input]uint32{},
		ranks: map[raft.Term]int{0: 0}, names: renamings(scope), count: scope.everybody().Len(),
	}
	if s.NamesMatter {
		s.names = s.names[:1]
	}
	for a := range acts {
		s.limits[a] = scope.limit(a)
	}
	s.life.scope = scope
	return s
}

// place returns the place of what has the bytes in s.bytes: the next one if it is new.
func (s *steps) place(next int) (at uint32, isNew bool) {
	at, isKnown := s.places[string(s.bytes)]
	if !isKnown {
		at = uint32(next)
		s.places[string(s.bytes)] = at
	}
	return at, !isKnown
}

func (s *steps) server(is *server) uint32 {
	s.bytes = is.appendState(append(s.bytes[:0], 's'), s.Whole)
	at, isNew := s.place(len(s.servers))
	if isNew {
		k := known{server: is, applied: s.log(is.applied, is.CurrentTerm)}
		for a := timeout; a < acts; a++ {
			for to := range s.scope.variants(is, a) {
				k.can = append(k.can, move{Act: a, To: uint8(to)})
			}
		}
		s.servers = append(s.servers, k)
		s.meet(at, is)
	}
	return at
}

// log returns the place of a log that was applied, by a server in that term.
func (s *steps) log(applied []raft.Entry, term raft.Term) uint32 {
	if len(applied) == 0 {
		term = 0
	}
	s.bytes = binary.AppendUvarint(append(s.bytes[:0], 'c'), uint64(term))
	s.bytes = appendEntries(s.bytes, applied)
	at, isNew := s.place(len(s.committed))
	if isNew {
		s.committed = append(s.committed, committed{applied, term})
	}
	return at
}

func (s *steps) message(m *raft.Message) uint32 {
	s.bytes = m.AppendState(append(s.bytes[:0], 'm'))
	at, isNew := s.place(len(s.messages))
	if isNew {
		s.messages, s.aliases = append(s.messages, *m), append(s.aliases, nil)
		s.receivers = append(s.receivers, uint8(s.scope.place(m.To)))
		aliases := make([]uint32, len(s.names))
		for i := range s.names {
			if aliases[i] = at; i > 0 {
				other := s.names[i].message(m)
				aliases[i] = s.message(&other)
			}
		}
		s.aliases[at] = aliases
	}
	return at
}

// learn has a server take a step, under all names, and keeps it.
func (s *steps) learn(in input) *step {
	for i := range s.names {
		as := s.inputAs(in, i)
		if _, isKnown := s.of[as]; isKnown {
			continue
		}
		t := s.take(s.servers[as.Server].server, as)
		s.of[as] = uint32(len(s.taken))
		s.taken = append(s.taken, t)
		if i == 0 && !t.exceeds { // under other names it holds the same
			s.meet(t.to, s.life.server)
		}
	}
	for i := range s.names {
		s.compareNames(s.inputAs(in, i))
	}
	return &s.taken[s.of[in]]
}

// take has the real code take a step. What becomes of the server is in s.life.
func (s *steps) take(before *server, in input) step {
	r := step{input: in, to: in.Server}
	var m *raft.Message
	if in.Act == 0 {
		if m = &s.messages[in.Number]; before.isBlocked() {
			s.life.server, r.isIdle = before, true
			return r
		}
	}
	l := &s.life
	l.happen(before, in.Act, m, int(in.Number))
	if r.exceeds = s.rank(before.CurrentTerm, l.CurrentTerm) > s.scope.Terms; r.exceeds {
		return r
	}
	if actInfo[in.Act].input == raft.Timeout && s.onlyDisarms(before) {
		l.armed = before.armed
	}
	r.to, r.broken = s.server(l.server), l.broken
	for i := range l.sent {
		if s.scope.conveys(&l.sent[i]) {
			r.sent = append(r.sent, s.message(&l.sent[i]))
		}
	}
	r.isIdle = r.to == in.Server && len(r.sent) == 0 && r.broken == nil
	r.isDead = r.isIdle && m != nil && !s.exact && !s.Revives[kindOf(before, m)]
	r.isMove = !r.isIdle && !s.sendsTooMany()
	r.turns = before.CurrentTerm != l.CurrentTerm || before.Role != l.Role ||
		before.disk.CurrentTerm != l.disk.CurrentTerm
	r.applies = len(l.applied) > len(before.applied)
	return r
}

// onlyDisarms reports whether the last step did nothing but disarm timers. Such a step need not be
// explored: a server whose timers have not fired yet can do everything that the result can.
func (s *steps) onlyDisarms(before *server) bool {
	after := *s.life.server
	if after.armed == before.armed || after.armed&^before.armed != 0 || len(s.life.sent) > 0 {
		return false
	}
	after.armed = before.armed
	return bytes.Equal(after.appendState(nil, s.Whole), before.appendState(nil, s.Whole))
}

// sendsTooMany reports whether the last step sends a follower one more request than the scope has.
// A leader numbers them.
func (s *steps) sendsTooMany() bool {
	return s.scope.Requests > 0 && slices.ContainsFunc(s.life.sent, func(m raft.Message) bool {
		return m.Type == raft.AppendEntries && m.Number > uint64(s.scope.Requests)
	})
}

// rank returns the place of a term among the terms that a server goes through. Raft's terms have
// the ranks 1, 2 and so on. The ballots 101, 102 and 103 of a Paxos all follow none, and have the
// rank 1. The terms until a moment have the rank 0.
func (s *steps) rank(before, now raft.Term) int {
	m := s.scope.moment
	if _, isKnown := s.ranks[now]; !isKnown && (m == nil || now > m.term) {
		s.ranks[now] = s.ranks[before] + 1
	}
	return s.ranks[now]
}

// reached notes in how many terms of the scope some server led, how many commands were committed at
// most, and whether a change was.
func (s *steps) reached(r *Result) {
	ranks := map[int]bool{}
	for _, k := range s.servers {
		rank := s.ranks[k.CurrentTerm]
		if k.Role == raft.Leader && rank > 0 && rank <= s.scope.Terms {
			ranks[rank] = true
		}
	}
	r.Led = len(ranks)
	for _, c := range s.committed {
		commands, changed := 0, 0
		for _, e := range c.entries {
			if e.Kind == raft.Command && isCommand(e.Command) {
				commands++
			}
			if e.Kind == raft.Configuration && !e.Membership().IsJoint() &&
				slices.Contains(s.scope.Changes[:], e.Membership().Voters) {
				changed++
			}
		}
		r.Committed, r.Changed = max(r.Committed, commands), max(r.Changed, changed)
	}
}
