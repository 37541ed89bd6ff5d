package explore

import "slices"

// search goes through all states, breadth first: level n has the states that n moves lead to, and
// no fewer.
//
// A message may never arrive. So a state covers another one if it has the same servers, and all
// messages of the other: it can do all that the other can, which need not be looked at. Rules look
// at servers alone, and the search finds a state no later than the states that it covers. So it
// finds the same, after as few moves. States that differ in the names of servers alone are one: see
// [renaming].
//
// Each cluster belongs to a shard, with all its states. The search takes some states of each shard
// at a time, in two passes: each shard finds what follows from its states, and then which of the
// states that were found for it are new. The parts of a pass can be done side by side. All orders
// are fixed, so the result does not depend on the division of the work.
type search struct {
	*steps
	shards [shards]shard
	depth  int    // how many moves lead to the states that are found now
	tested uint64 // how many states there were when the assumptions were tested
	broken *successor
}

const (
	shards = 32
	atOnce = 1 << 10 // states of each shard
)

// reached is a state that was found, and how: it follows from another one, in some shard.
type reached struct {
	State state
	Shard uint8 // [shards] for the first state
	Move  move
	From  uint32
	Names uint8 // the renaming after the move

	Covered bool   // by another one at the same depth
	Bits    uint64 // one is set for each message: states with others cannot be covered
}

// successor is a state that follows, and the rule that is broken on the way there.
type successor struct {
	reached
	broken *Broken
}

// shard has the states of some clusters.
type shard struct {
	explorer
	number    uint8
	states    []reached // in the order in which they were found
	taken     int       // how many of them were looked at
	level     int       // and how many will be before any shard goes on to the next level
	uncovered uint64    // how many are not covered
	largest   map[cluster][]uint32
	follow    []successor         // from the state that is looked at
	found     [shards][]successor // by the shard to which they belong
	late      []int               // states that need steps which were not learnt
	broken    []successor
}

func newSearch(scope *Scope, a assumptions) *search {
	s := &search{steps: newSteps(scope, a)}
	s.begin(s.first())
	return s
}

// first returns the state in which all histories begin.
func (s *steps) first() (first state) {
	m := s.scope.moment
	if m == nil {
		m = s.life.found()
	}
	for i, server := range m.servers {
		first.Cluster.Servers[i] = s.server(server)
	}
	for i, at := range first.Cluster.Servers[:s.count] {
		for _, names := range s.names {
			s.servers[at].aliases = append(s.servers[at].aliases, first.Cluster.Servers[names[i]])
		}
	}
	first.Cluster.Committed = s.log(m.committed.entries, m.committed.term)
	for i := range m.messages {
		first.Messages = append(first.Messages, s.message(&m.messages[i]))
	}
	slices.Sort(first.Messages)
	return first
}

// begin makes a state the only one.
func (s *search) begin(first state) {
	for i := range s.shards {
		s.shards[i] = shard{
			number: uint8(i), explorer: explorer{steps: s.steps}, largest: map[cluster][]uint32{},
		}
	}
	h := &s.shards[first.Cluster.shard()]
	if h.add(&successor{reached: reached{State: first, Shard: shards}}); len(h.broken) > 0 {
		s.broken = &h.broken[0]
	}
}

// shard returns the shard to which a cluster belongs.
func (c *cluster) shard() int {
	sum := c.Committed
	for _, server := range c.Servers {
		sum = (sum ^ server) * 0x9e3779b9 // spreads what lies close
	}
	return int(sum >> 27)
}

// states returns how many states were found, without those that others cover.
func (s *search) states() (states uint64) {
	for i := range s.shards {
		states += s.shards[i].uncovered
	}
	return states
}

// advance looks at some more states. It returns false if there are none, or if a rule is broken.
func (s *search) advance(together func(int, func(int))) bool {
	if s.broken != nil {
		return false
	}
	isLeft := func(h shard) bool { return h.taken < h.level }
	if !slices.ContainsFunc(s.shards[:], isLeft) {
		for i := range s.shards {
			s.shards[i].level = len(s.shards[i].states)
		}
		if !slices.ContainsFunc(s.shards[:], isLeft) {
			return false
		}
		s.depth++
	}
	together(shards, func(i int) { s.shards[i].expand() })
	for i := range s.shards {
		s.shards[i].catchUp()
	}
	together(shards, s.collect)
	for i := range s.shards {
		if broken := s.shards[i].broken; len(broken) > 0 {
			s.broken = &broken[0]
			return false
		}
	}
	return true
}

// expand finds what follows from the next states.
func (h *shard) expand() {
	for i := range h.found {
		h.found[i] = h.found[i][:0]
	}
	h.learns, h.late = false, h.late[:0]
	for end := min(h.level, h.taken+atOnce); h.taken < end; h.taken++ {
		if !h.states[h.taken].Covered {
			h.look(h.taken)
		}
	}
}

// catchUp learns the steps that were missing, which no two shards may do at once.
func (h *shard) catchUp() {
	h.learns = true
	for _, at := range h.late {
		h.look(at)
	}
}

// look finds what follows from a state.
func (h *shard) look(at int) {
	h.follow, h.missed = h.follow[:0], false
	from := &h.states[at].State
	h.moves(from, func(m move, s *step) {
		r := reached{State: h.after(from, m, s), Shard: h.number, Move: m, From: uint32(at)}
		r.Names = h.rename(&r.State)
		h.follow = append(h.follow, successor{r, s.broken})
	})
	if h.missed {
		h.late = append(h.late, at)
		return
	}
	for i := range h.follow {
		to := h.follow[i].State.Cluster.shard()
		h.found[to] = append(h.found[to], h.follow[i])
	}
}

// collect adds the states that were found for a shard.
func (s *search) collect(i int) {
	for j := range s.shards {
		found := s.shards[j].found[i]
		for k := range found {
			s.shards[i].add(&found[k])
		}
	}
}

// add adds a state, unless another one covers it.
func (h *shard) add(r *successor) {
	c := &r.State.Cluster
	if _, isKnown := h.largest[*c]; !isKnown && r.broken == nil {
		r.broken = h.rule(c)
	}
	if r.broken != nil {
		h.broken = append(h.broken, *r)
	}
	for _, m := range r.State.Messages {
		r.Bits |= 1 << (m % 64)
	}
	h.states = append(h.states, r.reached)
	if h.uncovered++; h.cover(len(h.states) - 1) {
		h.states = h.states[:len(h.states)-1]
		h.uncovered--
	}
}

// cover reports whether a state is covered. If not, those that it covers are forgotten.
func (h *shard) cover(at int) bool {
	is := &h.states[at]
	largest := h.largest[is.State.Cluster]
	kept := largest[:0]
	for _, i := range largest {
		old := &h.states[i]
		if old.covers(is) {
			return true // and it covers none of the others
		}
		if !is.covers(old) {
			kept = append(kept, i)
		} else if int(i) >= h.level && !old.Covered {
			old.Covered = true
			h.uncovered--
		}
	}
	h.largest[is.State.Cluster] = append(kept, uint32(at))
	return false
}

// covers reports whether a state has all messages of another one of the same cluster.
func (r *reached) covers(other *reached) bool {
	if other.Bits&^r.Bits != 0 {
		return false
	}
	all := r.State.Messages
	for _, m := range other.State.Messages {
		i := slices.Index(all, m)
		if i < 0 {
			return false
		}
		all = all[i+1:]
	}
	return true
}
