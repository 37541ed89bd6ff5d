package explore

import (
	"cmp"
	"slices"

	"raftkv/raft"
)

// assumptions make the states fewer. They are tested while the search goes on, and at its end. If
// one is wrong, the search begins again without it.
//
//   - A message that has no effect now will never have one, whatever happens to its receiver: a
//     vote in an election that is over, for example. So it is left out of the state.
//   - What a server holds and does not count as its state decides nothing: the votes that a
//     follower once had, for example. So servers that differ in nothing else are one.
//   - A server's name makes no difference. So states that differ in nothing but names are one. Each
//     step is taken under all names, and the results are compared.
//
// The exported fields have what turned out to be wrong.
type assumptions struct {
	Revives     map[kind]bool // messages of this kind may have an effect later
	Whole       bool          // all that a server holds matters
	NamesMatter bool
	refuted     string // why the present search must begin again; "" if it need not
}

// The reasons for restarting a search, one for each assumption.
const (
	revivedMessage = "a message that had no effect at first can have an effect later"
	hiddenState    = "a server's behavior depends on memory that is not part of its reported state"
	asymmetry      = "the servers are not symmetric"
)

// other is a server that counts as another one, and holds something else.
type other struct {
	*server
	as uint32
}

// othersMax is how many others are noted of guests that can be copied; other guests have one more
// for each server that was met. Memory that is no longer in use makes countless ones.
const othersMax = 200

// meet notes a server that counts as the one at a place, if it holds something else.
func (s *steps) meet(as uint32, is *server) {
	v, isGuest := is.core.(*visitor)
	if more := len(s.others) - othersMax; s.Whole ||
		isGuest && (v.isCopy && more >= 0 || more >= len(s.servers)) {
		return
	}
	s.bytes = is.appendState(append(s.bytes[:0], 'w'), true)
	if _, isNew := s.place(0); isNew && is != s.servers[as].server {
		s.others = append(s.others, other{is, as})
	}
}

// test finds out whether the assumptions hold for all steps so far. False: goOn has ended it before
// that was known.
func (s *steps) test(goOn func() bool) bool {
	s.tries, s.goOn = 0, goOn
	if s.refuted == "" {
		s.testOthers()
	}
	if s.refuted == "" {
		s.testDead()
	}
	return s.tries >= 0
}

// triesOn counts a step of a test, and reports whether there is time for it.
func (s *steps) triesOn() bool {
	const atOnce = 1 << 14
	if s.tries >= 0 {
		if s.tries++; s.tries%atOnce == 0 && s.goOn != nil && !s.goOn() {
			s.tries = -1
		}
	}
	return s.tries >= 0
}

// testOthers has servers take the steps of those as which they count.
func (s *steps) testOthers() {
	taken := make([][]*step, len(s.servers))
	for i := range s.taken {
		t := &s.taken[i]
		taken[t.Server] = append(taken[t.Server], t)
	}
	for i := 0; i < len(s.others); i++ { // these steps may lead to more of them
		for _, t := range taken[s.others[i].as] {
			if !s.triesOn() {
				return
			}
			r := s.take(s.others[i].server, t.input)
			if !r.isLike(t) {
				s.Whole, s.refuted = true, hiddenState
				return
			}
			if !r.exceeds {
				s.meet(r.to, s.life.server)
			}
		}
	}
}

// compareNames tests whether the same comes of a step under all names. The first step that leads to
// a server also leads to its aliases.
func (s *steps) compareNames(in input) {
	t, isSame := &s.taken[s.of[in]], true
	to, sent := make([]uint32, len(s.names)), make([]uint32, len(t.sent))
	for i := range s.names {
		other := &s.taken[s.of[s.inputAs(in, i)]]
		to[i] = other.to
		for j, m := range t.sent {
			sent[j] = s.aliases[m][i]
		}
		slices.Sort(sent)
		isSame = isSame && (t.broken == nil) == (other.broken == nil) &&
			slices.Equal(sent, slices.Sorted(slices.Values(other.sent)))
	}
	is := &s.servers[t.to]
	if is.aliases == nil {
		is.aliases = to
	}
	if !isSame || !slices.Equal(is.aliases, to) {
		s.NamesMatter, s.refuted = true, asymmetry
	}
}

// isLike reports whether the same comes of two steps.
func (t *step) isLike(other *step) bool {
	return t.to == other.to && t.isMove == other.isMove && t.exceeds == other.exceeds &&
		slices.Equal(t.sent, other.sent) && (t.broken == nil) == (other.broken == nil)
}

// kind is a class of messages: if one turns out to have an effect later, all of them may. It has
// the type of the message, whether it says yes, how its term compares with its receiver's, and the
// receiver's role.
type kind struct {
	Type raft.MessageType
	Says bool
	Term int
	Role raft.Role
}

func kindOf(s *server, m *raft.Message) kind {
	return kind{
		m.Type, m.VoteGranted || m.Success || m.Done, cmp.Compare(m.Term, s.CurrentTerm), s.Role,
	}
}

// testDead gives each message that is taken to be dead to all that its receiver can become.
func (s *steps) testDead() {
	type assumed struct {
		kind
		message uint32
	}
	var all []assumed // in a fixed order
	receivers := map[assumed][]uint32{}
	next := make([][]uint32, len(s.servers))
	for i := range s.taken {
		t := &s.taken[i]
		if t.isMove {
			next[t.Server] = append(next[t.Server], t.to)
		}
		if t.isDead {
			a := assumed{kindOf(s.servers[t.Server].server, &s.messages[t.Number]), t.Number}
			if receivers[a] == nil {
				all = append(all, a)
			}
			receivers[a] = append(receivers[a], t.Server)
		}
	}
	met := make([]int, len(s.servers))
	for i, a := range all {
		for left := receivers[a]; len(left) > 0 && !s.Revives[a.kind] && s.tries >= 0; {
			server := left[len(left)-1]
			if left = left[:len(left)-1]; met[server] == i+1 {
				continue
			}
			met[server] = i + 1
			left = append(left, next[server]...)
			if !s.isIdle(input{Server: server, Number: a.message}) {
				s.Revives[a.kind] = true
				s.refuted = revivedMessage
			}
		}
	}
}

// isIdle reports whether an input has no effect.
func (s *steps) isIdle(in input) bool {
	if at, isKnown := s.of[in]; isKnown {
		return s.taken[at].isIdle
	}
	return !s.triesOn() || s.take(s.servers[in.Server].server, in).isIdle
}
