package optimizer

import "slices"

// A node is a block with its place in the emitted code.
type node struct {
	code          []instruction
	taken, next   *node
	cold, failure bool    // see [block]
	entry         *entry  // not nil if the function can start at this node
	incoming      []*node // the predecessors

	index, low int  // for Tarjan's algorithm; index is 0 until the node is visited
	pending    bool // the node is on the stack of Tarjan's algorithm
	heads      bool // the node is the first of a loop
}

// An item is a single node or a loop. WebAssembly can branch forward to any later item of an
// enclosing list, and backward to the start of an enclosing loop.
type item struct {
	*node        // the first node
	body  []item // for a loop, its items, of which the first is the node itself
}

// nodesOf returns the nodes of a function in the order of [reachable].
func nodesOf(f *function) []*node {
	blocks := reachable(f.entries)
	nodes := make([]*node, len(blocks))
	byBlock := make(map[*block]*node, len(blocks))
	for i, b := range blocks {
		nodes[i] = &node{code: b.code, cold: b.cold, failure: b.failure}
		byBlock[b] = nodes[i]
	}
	for i := range f.entries {
		nodes[i].entry = &f.entries[i]
	}
	// skipEmpty returns the first node from b on that is an entry or does more than jump. The limit
	// ends the search in an empty infinite loop.
	skipEmpty := func(b *block) *node {
		for n := 0; n < 8 && b != nil && len(b.code) == 0 && byBlock[b].entry == nil; n++ {
			b = b.next
		}
		return byBlock[b]
	}
	for i, b := range blocks {
		nodes[i].taken = skipEmpty(b.taken)
		nodes[i].next = skipEmpty(b.next)
	}
	return nodes
}

// An arranger sorts nodes topologically and groups them into nested loops.
type arranger struct {
	count int
	stack []*node
	items []item // in reverse order
}

// arrange returns the items for the unvisited nodes that can be reached from the roots.
func arrange(roots []*node) []item {
	var a arranger
	var all []item
	for _, root := range roots {
		if root.index == 0 {
			a.visit(root)
			// The nodes of a later root can lead to those of an earlier one, but not the reverse.
			slices.Reverse(a.items)
			all = append(a.items, all...)
			a.items = nil
		}
	}
	return all
}

// visit is Tarjan's algorithm for strongly connected components. Each component with a cycle
// becomes a loop, whose body is arranged without the edges to its first node.
func (a *arranger) visit(n *node) {
	a.count++
	n.index = a.count
	n.low = a.count
	n.pending = true
	height := len(a.stack)
	a.stack = append(a.stack, n)

	successors := [...]*node{n.taken, n.next} // the one that is visited last is placed first
	if n.taken != nil && !n.taken.cold && n.next.cold {
		successors = [...]*node{n.next, n.taken}
	}
	for _, s := range successors {
		if s == nil || s.heads {
			continue
		}
		if s.index == 0 {
			a.visit(s)
		}
		if s.pending {
			n.low = min(n.low, s.low)
		}
	}
	if n.low != n.index {
		return
	}

	component := a.stack[height:]
	a.stack = a.stack[:height:height]
	for _, member := range component {
		member.pending = false
	}
	isAcyclic := len(component) == 1 && n.taken != n && n.next != n
	if n.heads || isAcyclic {
		a.items = append(a.items, item{node: n})
		return
	}

	for _, member := range component {
		member.index = 0
	}
	n.heads = true
	a.items = append(a.items, item{n, arrange([]*node{n})})
}

// each calls f for each node of the items, in order.
func each(items []item, f func(*node)) {
	for _, it := range items {
		if it.body != nil {
			each(it.body, f)
		} else {
			f(it.node)
		}
	}
}
