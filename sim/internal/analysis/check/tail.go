package check

import "raftkv/raft"

// tail is a list by index, without the items before its base. For an earlier index, at returns the
// item at the base: a snapshot stands for both. A tail is never empty.
type tail[T any] struct {
	base  raft.Index
	items []T // from the base on
}

// begin makes t a list of one item, and reuses its memory.
func (t *tail[T]) begin(base raft.Index, first T) {
	t.base, t.items = base, append(t.items[:0], first)
}

func (t *tail[T]) last() raft.Index { return t.base + raft.Index(len(t.items)) - 1 }

// find returns the item at an index, or nil if the list has none there.
func (t *tail[T]) find(index raft.Index) *T {
	items, i := t.items, index-t.base // huge if index is below the base
	if i < raft.Index(len(items)) {
		return &items[i]
	}
	return nil
}

// at returns the item at an index, which must not be beyond the last.
func (t *tail[T]) at(index raft.Index) *T { return &t.items[max(index, t.base)-t.base] }

func (t *tail[T]) add(item T) { t.items = append(t.items, item) }

// forget drops the items before index, which becomes the base. It does nothing if the list ends
// before index.
func (t *tail[T]) forget(index raft.Index) {
	if index <= t.base || index > t.last() {
		return
	}
	kept := copy(t.items, t.items[index-t.base:])
	clear(t.items[kept:]) // what they point to can be collected
	t.base, t.items = index, t.items[:kept]
}

// cut drops the items after index.
func (t *tail[T]) cut(index raft.Index) { t.items = t.items[:max(index, t.base)-t.base+1] }
