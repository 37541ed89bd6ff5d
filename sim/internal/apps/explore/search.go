package explore

import "slices"

// A search visits all states breadth-first. Level n holds the states whose shortest path from the
// start state has n moves.
//
// State A subsumes, or covers, state B if both have the same [cluster] and A has every message of
// B. Since any message may be lost, A can make every move that B can, so B need not be expanded.
// Skipping B does not change which violations are found or at what depth, because rules depend only
// on the cluster and A is found no later than B. States that differ only in server IDs are merged;
// see [renaming].
//
// All states with the same cluster belong to the same shard. The search processes a batch of states
// from each shard in two passes. First, each shard computes the successors of its states. Then each
// shard collects the successors that belong to it and adds the new ones. Within a pass, the shards
// can run in parallel. All iteration orders are fixed, so the result does not depend on how the
// work is scheduled.
type search struct {
	*stepTable
	shards    [shards]shard
	depth     int    // number of moves to the states that are being added
	tested    uint64 // number of states at the last test of the assumptions
	violation *successor
}

const (
	shards    = 32
	batchSize = 1 << 10 // states that each shard expands per pass
)

// A searchNode is a visited state with a link to its predecessor. The fields Shard and From give
// the predecessor's shard and its index in that shard.
type searchNode struct {
	State state
	Shard uint8 // [shards] for the start state
	Move  move
	From  uint32
	Names uint8 // the renaming applied after the move

	Covered bool   // subsumed by another state at the same depth
	Bits    uint64 // Bloom filter of the messages, to rule out subsumption quickly
}

// A successor is a newly computed state. If the move that leads to it violates a rule, it also
// holds the violation.
type successor struct {
	searchNode
	violation *Violation
}

// A shard holds the states of the clusters that hash to it.
type shard struct {
	explorer
	number    uint8
	states    []searchNode // in order of discovery
	expanded  int          // number of states expanded so far
	level     int          // end of the current level in states
	uncovered uint64       // number of states that are not subsumed

	// maximal lists, for each cluster, the states that no other state subsumes.
	maximal map[cluster][]uint32

	successors []successor         // successors of the state being expanded
	found      [shards][]successor // successors of the batch, by destination shard
	deferred   []int               // states that need steps missing from the step table
	violations []successor
}

func newSearch(scope *Scope, a assumptions) *search {
	s := &search{stepTable: newStepTable(scope, a)}
	s.begin(s.first())
	return s
}

// first returns the start state.
func (s *stepTable) first() (first state) {
	m := s.scope.start
	if m == nil {
		m = s.stepper.newCluster()
		for _, server := range m.servers { // a guest may start in a term above 0
			s.ranks[server.CurrentTerm] = 0
			s.bootstrapped = max(s.bootstrapped, len(server.log))
		}
	}
	for i, server := range m.servers {
		first.Cluster.Servers[i] = s.internServer(server)
	}
	for i, at := range first.Cluster.Servers[:s.count] {
		for _, perm := range s.renamings {
			s.servers[at].aliases = append(s.servers[at].aliases, first.Cluster.Servers[perm[i]])
		}
	}
	first.Cluster.Committed = s.internLog(m.committed.entries, m.committed.term)
	for i := range m.messages {
		first.Messages = append(first.Messages, s.internMessage(&m.messages[i]))
	}
	slices.Sort(first.Messages)
	return first
}

// begin resets the shards so that they hold only the given state.
func (s *search) begin(first state) {
	for i := range s.shards {
		s.shards[i] = shard{
			number: uint8(i), explorer: explorer{stepTable: s.stepTable},
			maximal: map[cluster][]uint32{},
		}
	}
	h := &s.shards[first.Cluster.shard()]
	h.add(&successor{searchNode: searchNode{State: first, Shard: shards}})
	if len(h.violations) > 0 {
		s.violation = &h.violations[0]
	}
}

// shard returns the shard to which a cluster belongs.
func (c *cluster) shard() int {
	sum := c.Committed
	for _, server := range c.Servers {
		sum = (sum ^ server) * 0x9e3779b9 // multiplicative hashing spreads nearby values
	}
	return int(sum >> 27)
}

// states returns the number of states found, excluding subsumed ones.
func (s *search) states() (states uint64) {
	for i := range s.shards {
		states += s.shards[i].uncovered
	}
	return states
}

// advance expands the next batch of states. It returns false if no states are left or if it has
// found a violation.
func (s *search) advance(together func(int, func(int))) bool {
	if s.violation != nil {
		return false
	}

	isLeft := func(h shard) bool { return h.expanded < h.level }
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
		s.shards[i].expandDeferred()
	}
	together(shards, s.collect)

	for i := range s.shards {
		if violations := s.shards[i].violations; len(violations) > 0 {
			s.violation = &violations[0]
			return false
		}
	}
	return true
}

// expand computes the successors of the shard's next batch of states.
func (h *shard) expand() {
	for i := range h.found {
		h.found[i] = h.found[i][:0]
	}
	h.mayCompute = false
	h.deferred = h.deferred[:0]
	for end := min(h.level, h.expanded+batchSize); h.expanded < end; h.expanded++ {
		if !h.states[h.expanded].Covered {
			h.expandState(h.expanded)
		}
	}
}

// expandDeferred expands the states that needed steps missing from the step table. It modifies the
// table, so only one shard may call it at a time.
func (h *shard) expandDeferred() {
	h.mayCompute = true
	for _, at := range h.deferred {
		h.expandState(at)
	}
}

// expandState computes the successors of h.states[at], or defers the state if a step is missing.
func (h *shard) expandState(at int) {
	h.successors = h.successors[:0]
	h.missed = false
	from := &h.states[at].State
	h.moves(from, func(m move, s *step) {
		r := searchNode{State: h.after(from, m, s), Shard: h.number, Move: m, From: uint32(at)}
		r.Names = h.canonicalize(&r.State)
		h.successors = append(h.successors, successor{r, s.violation})
	})
	if h.missed {
		h.deferred = append(h.deferred, at)
		return
	}
	for i := range h.successors {
		to := h.successors[i].State.Cluster.shard()
		h.found[to] = append(h.found[to], h.successors[i])
	}
}

// collect adds to shard i the successors that belong to it.
func (s *search) collect(i int) {
	for j := range s.shards {
		found := s.shards[j].found[i]
		for k := range found {
			s.shards[i].add(&found[k])
		}
	}
}

// add checks the rules for a state and adds it to the shard, unless another state subsumes it.
func (h *shard) add(r *successor) {
	c := &r.State.Cluster
	if _, isKnown := h.maximal[*c]; !isKnown && r.violation == nil {
		r.violation = h.rule(c)
	}
	if r.violation != nil {
		h.violations = append(h.violations, *r)
	}
	for _, m := range r.State.Messages {
		r.Bits |= 1 << (m % 64)
	}
	h.states = append(h.states, r.searchNode)
	h.uncovered++
	if h.cover(len(h.states) - 1) {
		h.states = h.states[:len(h.states)-1]
		h.uncovered--
	}
}

// cover reports whether another state subsumes h.states[at]. If not, cover adds h.states[at] to
// h.maximal, replacing any states that it subsumes.
func (h *shard) cover(at int) bool {
	added := &h.states[at]
	maximal := h.maximal[added.State.Cluster]
	kept := maximal[:0]
	for _, i := range maximal {
		old := &h.states[i]
		if old.covers(added) {
			return true // h.maximal is unchanged: added subsumes none of its states
		}
		if !added.covers(old) {
			kept = append(kept, i)
		} else if int(i) >= h.level && !old.Covered {
			old.Covered = true
			h.uncovered--
		}
	}
	h.maximal[added.State.Cluster] = append(kept, uint32(at))
	return false
}

// covers reports whether r has all messages of other. Both must have the same cluster.
func (r *searchNode) covers(other *searchNode) bool {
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
