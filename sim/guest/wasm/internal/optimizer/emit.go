package optimizer

import (
	"cmp"
	"encoding/binary"
	"slices"
)

// An emitter encodes a function.
type emitter struct {
	*function
	code   []byte
	labels []*node // the targets of the enclosing blocks and loops, outermost first
	trap   *node   // the label of code that traps
	failed bool    // a branch enters a loop in the middle

	// The added locals. resume starts as a copy of the parameter, which Go uses as a temporary.
	resume int64
	bases  map[base]int64 // the local that holds each base as an i32

	lowestSP int64          // the offset of baseFrame from SP
	limits   map[base]int64 // the largest offset that is accessed from baseFrame and baseZero

	checked checked
	arrived map[*node][]checked // the state at each branch to a node that has not been emitted
	epochs  int
}

// emit returns the body of a function, or nil if its control flow is irreducible.
func (m *Module) emit(f *function) []byte {
	e := emitter{
		function: f, bases: map[base]int64{}, limits: map[base]int64{},
		arrived: map[*node][]checked{}, lowestSP: -f.frame, trap: new(node),
	}
	e.resume = e.newLocal()
	s := simplifier{Module: m, temporary: e.newLocal()}
	e.newLocal()

	nodes := nodesOf(f)
	start := &node{next: nodes[0]} // stays first, whereas arrange may put another entry first
	nodes[0].entry = nil
	items := append([]item{{node: start}}, arrange(nodes[:len(f.entries)])...)

	each(items, func(n *node) {
		n.code = s.simplify(n.code)
		e.measure(n)
	})
	if _, used := e.limits[baseFrame]; used {
		e.limits[baseFrame] -= e.lowestSP
	}

	e.checked.bounds = map[base]int64{}
	e.ops(f.preamble...)
	e.prologue()
	e.open(opBlock, e.trap)
	e.items(items, false)
	e.close()
	e.ops(op(opUnreachable, 0), op(opEnd, 0))
	if e.failed {
		return nil
	}

	body := binary.AppendUvarint(nil, uint64(len(f.locals)-1))
	for _, t := range f.locals[1:] {
		body = append(body, 1, t)
	}
	return append(body, e.code...)
}

// measure records a node's edges and the offsets that it accesses.
func (e *emitter) measure(n *node) {
	for _, s := range [...]*node{n.taken, n.next} {
		if s != nil {
			s.incoming = append(s.incoming, n)
		}
	}
	for _, in := range n.code {
		switch {
		case in.op == opBase && (in.base == baseFrame || in.base == baseZero):
			if limit, ok := e.limits[in.base]; !ok || in.n > limit {
				e.limits[in.base] = in.n
			}
		case (in.op.isLoad() || in.op.isStore()) && in.n < 0:
			e.lowestSP = min(e.lowestSP, in.n-frameOffset)
		}
	}
}

func (e *emitter) newLocal() int64 {
	e.locals = append(e.locals, typeI32)
	return int64(len(e.locals) - 1)
}

// local returns the local that holds a base.
func (e *emitter) local(b base) int64 {
	if e.bases[b] == 0 {
		e.bases[b] = e.newLocal()
	}
	return e.bases[b]
}

func (e *emitter) ops(code ...instruction) {
	for _, in := range code {
		e.code = encode(e.code, in)
	}
}

// prologue computes baseFrame.
func (e *emitter) prologue() {
	start := e.entries[0].high + 1
	e.ops(op(opGlobalGet, globalSP), op(opI32Const, e.lowestSP))
	if len(e.entries) > 1 && e.frame != 0 {
		e.ops(op(opI32Const, e.lowestSP+e.frame),
			op(opLocalGet, localPC), op(opI32Const, start), op(opI32LtU, 0), op(opSelect, 0))
	}
	e.ops(op(opI32Add, 0), op(opLocalSet, e.local(baseFrame)))
	e.ops(op(opLocalGet, localPC), op(opLocalSet, e.resume))
}

// items emits a list of items, which is either the function's or a loop's body.
func (e *emitter) items(items []item, inLoop bool) {
	var entries []route
	labeled := make([]bool, len(items))
	for i, it := range slices.Backward(items) {
		before := len(entries)
		each(items[i:i+1], func(n *node) {
			if n.entry != nil {
				entries = append(entries, route{n.entry, it.node})
			}
		})
		labeled[i] = i > 0 && (len(entries) > before || !fallsInto(items[i-1], it))
		if labeled[i] {
			e.open(opBlock, it.node)
		}
	}

	resumes := slices.ContainsFunc(entries, func(r route) bool { return r.via != items[0].node })
	e.checkBases(items, inLoop, resumes)
	if resumes {
		e.dispatch(entries, items[0].node)
	}

	for i, it := range items {
		if labeled[i] {
			e.land()
		}
		var following *node
		if i+1 < len(items) {
			following = items[i+1].node
		}
		if it.body == nil {
			e.node(it.node, following, i+1 < len(items) && labeled[i+1])
			continue
		}

		e.open(opLoop, it.node)
		e.merge(nil)
		e.items(it.body, true)
		e.close()
		e.ops(op(opUnreachable, 0))
	}
}

// fallsInto reports whether the only way to reach an item is from the node before it.
func fallsInto(before, it item) bool {
	return before.body == nil && len(it.incoming) == 1 && it.incoming[0] == before.node
}

func (e *emitter) open(kind opcode, target *node) {
	e.ops(op(kind, 0))
	e.labels = append(e.labels, target)
}

func (e *emitter) close() {
	e.ops(op(opEnd, 0))
	e.labels = e.labels[:len(e.labels)-1]
}

// land ends the innermost block, at which branches to its label arrive.
func (e *emitter) land() {
	target := e.labels[len(e.labels)-1]
	e.close()
	e.merge(e.arrived[target])
	delete(e.arrived, target)
}

// branch emits a br or br_if to a node.
func (e *emitter) branch(kind opcode, to *node) {
	e.arrive(to)
	for i, label := range slices.Backward(e.labels) {
		if label == to {
			e.ops(op(kind, int64(len(e.labels)-1-i)))
			return
		}
	}
	e.failed = true
}

// A route leads to an entry, by way of the item that contains it.
type route struct {
	*entry
	via *node
}

// dispatch emits code that branches toward the entry at which the function is to resume, if any.
// Each entry clears e.resume, so the dispatch code of a loop does nothing once it has been reached.
func (e *emitter) dispatch(routes []route, first *node) {
	slices.SortFunc(routes, func(a, b route) int { return cmp.Compare(a.low, b.low) })
	e.open(opBlock, first)
	e.ops(op(opLocalGet, e.resume), op(opI32Const, e.entries[0].high+1), op(opI32LtU, 0))
	e.branch(opBrIf, first)
	e.search(routes)
	e.land()
}

// search emits a binary search for e.resume in the routes. It traps if no entry matches.
func (e *emitter) search(routes []route) {
	for len(routes) > 1 {
		half := len(routes) / 2
		e.open(opBlock, nil)
		e.ops(op(opLocalGet, e.resume), op(opI32Const, routes[half].low), op(opI32GeU, 0),
			op(opBrIf, 0))
		e.search(routes[:half])
		e.close()
		routes = routes[half:]
	}
	r := routes[0]
	e.ops(op(opLocalGet, e.resume), op(opI32Const, r.low), op(opI32Sub, 0),
		op(opI32Const, r.high-r.low+1), op(opI32GeU, 0))
	e.branch(opBrIf, e.trap)
	e.branch(opBr, r.via)
}

// node emits a node. following is the next node in the code, or nil at the end of a list.
func (e *emitter) node(n, following *node, isLabeled bool) {
	if n.entry != nil {
		e.ops(op(opI32Const, 0), op(opLocalSet, e.resume))
	}

	taken := n.taken
	next := n.next
	code := n.code
	if taken != nil && taken == following && next != following {
		taken, next = next, taken
		if last := &code[len(code)-1]; last.op.negated() != 0 {
			last.op = last.op.negated()
		} else {
			code = append(code, op(opI32Eqz, 0))
		}
	}

	for i := range code {
		e.instruction(n, code, i)
	}

	if taken != nil {
		e.branch(opBrIf, taken)
	}
	switch {
	case next == nil:
	case next != following:
		e.branch(opBr, next)
	case isLabeled:
		e.arrive(next)
	}
}

// instruction emits the ith instruction of a node's code.
func (e *emitter) instruction(n *node, code []instruction, i int) {
	switch in := code[i]; in.op {
	case opFrame:
		e.frameAddress(in.n)
	case opFrame64:
		e.frameAddress(in.n)
		e.ops(op(opI64ExtendU, 0))
	case opSetSP:
		e.frameAddress(in.n)
		e.ops(op(opGlobalSet, globalSP))
	case opGoReturn:
		e.frameAddress(in.n)
		e.ops(op(opGlobalSet, globalSP), op(opI32Const, 0), op(opReturn, 0))
	case opBase:
		e.base(n, code[i:])
	default:
		if (in.op.isLoad() || in.op.isStore()) && in.n < 0 {
			in.n -= frameOffset + e.lowestSP
		}
		e.ops(in)
		if b, ok := in.overwrites(); ok {
			delete(e.checked.bounds, b)
		}
	}
}

func (e *emitter) frameAddress(offset int64) {
	e.ops(op(opLocalGet, e.local(baseFrame)))
	if offset != e.lowestSP {
		e.ops(op(opI32Const, offset-e.lowestSP), op(opI32Add, 0))
	}
}
