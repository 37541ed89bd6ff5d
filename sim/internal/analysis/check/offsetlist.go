package check

import raft "raftkv/raft/api"

// An offsetList is a list indexed by log index that omits the items before its base. For an index
// below the base, at returns the item at the base, because the same snapshot covers both. An
// offsetList is never empty.
type offsetList[T any] struct {
	base  raft.Index
	items []T // items[0] is the item at base
}

// reset makes t a list with the single item first at base. It reuses t's memory.
func (t *offsetList[T]) reset(base raft.Index, first T) {
	t.base = base
	t.items = append(t.items[:0], first)
}

func (t *offsetList[T]) last() raft.Index { return t.base + raft.Index(len(t.items)) - 1 }

// find returns the item at index, or nil if index is out of range.
func (t *offsetList[T]) find(index raft.Index) *T {
	items := t.items
	i := index - t.base // i wraps around if index is below the base
	if i < raft.Index(len(items)) {
		return &items[i]
	}
	return nil
}

// at returns the item at index, which must not exceed t.last().
func (t *offsetList[T]) at(index raft.Index) *T { return &t.items[max(index, t.base)-t.base] }

func (t *offsetList[T]) add(item T) { t.items = append(t.items, item) }

// dropBefore removes the items before index, which becomes the base. It does nothing if the list
// ends before index.
func (t *offsetList[T]) dropBefore(index raft.Index) {
	if index <= t.base || index > t.last() {
		return
	}
	kept := copy(t.items, t.items[index-t.base:])
	clear(t.items[kept:]) // release references for the garbage collector
	t.base = index
	t.items = t.items[:kept]
}

// dropAfter removes the items after index.
func (t *offsetList[T]) dropAfter(index raft.Index) {
	t.items = t.items[:max(index, t.base)-t.base+1]
}
