package disk

import (
	"fmt"

	"raftkv/raft"
	"raftkv/sim/internal/world/disk/journal"
)

// chain holds the writes of a disk that may still be read, in order. They are turned into bytes
// only when the bytes matter.
type chain struct {
	writes   []write
	entries  []raft.Entry   // of all writes, one after another
	damaged  []damagedWrite // in the order of the writes
	leftover [][]byte       // bytes behind the last write: writes that recovery has dropped
	first    uint64         // the first write that is needed, as it was last searched
	searchAt int            // the number of writes at which it is searched again

	superseded raft.Index // the snapshot file replaces the snapshots through this entry
}

// write is one write, and the state after it.
type write struct {
	number   uint64
	previous uint64 // the number of the write before it
	state
	snapshot *raft.Snapshot // a new snapshot, or nil
	before   raft.LogState  // the entry that its entries follow
	count    int            // the number of its entries
}

// state is the content of a server's disk, except for the entries. The log begins after base and
// ends with last.
type state struct {
	hardState  raft.HardState
	base, last raft.LogState
}

func (s *state) persistence() raft.Persistence {
	return raft.Persistence{HardState: s.hardState, LogState: s.last}
}

// searchMin is a number of writes that need not be searched for those to drop.
const searchMin = 64

func (c *chain) reset() {
	clear(c.writes)
	clear(c.entries)
	*c = chain{
		writes: c.writes[:0], entries: c.entries[:0], damaged: c.damaged[:0], searchAt: searchMin,
	}
}

// add adds a write to the end of the chain, for the caller to fill in. So far it changes nothing.
func (c *chain) add(number uint64, now *state) *write {
	previous := c.last()
	c.writes = append(c.writes, write{})
	w := &c.writes[len(c.writes)-1]
	w.number, w.previous = number, previous
	w.state = *now
	return w
}

// through returns how many writes there are up to that number. It is fast near the end.
func (c *chain) through(number uint64) int {
	count := len(c.writes)
	for count > 0 && c.writes[count-1].number > number {
		count--
	}
	return count
}

// keep drops all writes except the first count.
func (c *chain) keep(count int) {
	for i := len(c.writes) - 1; i >= count; i-- {
		c.entries = c.entries[:len(c.entries)-c.writes[i].count]
	}
	c.writes = c.writes[:count]
	for len(c.damaged) > 0 && c.damaged[len(c.damaged)-1].number > c.last() {
		c.damaged = c.damaged[:len(c.damaged)-1]
	}
}

// abandon drops all writes except the first count, as recovery does: their bytes stay where they
// are.
func (c *chain) abandon(count int) {
	var left [][]byte
	for i := count; i < len(c.writes); i++ {
		left = append(left, c.bytesOf(i))
	}
	c.leftover = append(left, c.leftover...)
	c.keep(count)
}

// takeLeftover returns the bytes in the place of the next write, which will overwrite them, or nil.
func (c *chain) takeLeftover() (before []byte) {
	if len(c.leftover) > 0 {
		before, c.leftover = c.leftover[0], c.leftover[1:]
	}
	return before
}

// last returns the number of the last write, or 0 if there is none.
func (c *chain) last() uint64 {
	if len(c.writes) == 0 {
		return 0
	}
	return c.writes[len(c.writes)-1].number
}

// forget drops the writes before that number. Their memory is used again.
func (c *chain) forget(number uint64) {
	if len(c.writes) > 0 && c.writes[0].number < number {
		c.dropBefore(number)
	}
}

func (c *chain) dropBefore(number uint64) {
	count, entries := 0, 0
	for count < len(c.writes) && c.writes[count].number < number {
		entries += c.writes[count].count
		count++
	}
	kept := copy(c.writes, c.writes[count:])
	clear(c.writes[kept:]) // so that their snapshots can be freed
	c.writes = c.writes[:kept]
	kept = copy(c.entries, c.entries[entries:])
	clear(c.entries[kept:]) // and their commands too
	c.entries = c.entries[:kept]
	for len(c.damaged) > 0 && c.damaged[0].number < number {
		c.damaged = append(c.damaged[:0], c.damaged[1:]...)
	}
}

// firstNeeded returns the number of a write from which on the first count writes are enough to read
// the state after them. It searches only when the chain has doubled, so that its cost does not
// matter.
func (c *chain) firstNeeded(count int) uint64 {
	if len(c.writes) >= c.searchAt {
		c.searchFirst(count)
	}
	return max(c.first, c.writes[0].number)
}

func (c *chain) searchFirst(count int) {
	c.first = c.needed(count)
	c.searchAt = 2*(count-c.through(c.first)) + searchMin
}

// needed returns the number of the first write that is needed to read the state after the first
// count writes. This is the one with the newest snapshot, or the last one whose entries begin no
// later than the log does then, whichever comes first.
func (c *chain) needed(count int) uint64 {
	base, newest := c.writes[count-1].base, count-1
	snapshot, log := newest, newest
	for i := newest; i >= 0 && (snapshot == newest || log == newest); i-- {
		w := &c.writes[i]
		if snapshot == newest && w.snapshot != nil && w.snapshot.Index > c.superseded {
			snapshot = i
		}
		if log == newest && w.count > 0 && w.before.Index <= base.Index {
			log = i
		}
	}
	return c.writes[min(snapshot, log)].number
}

// at returns the entry at an index of the log, after the last write. It is fast near the end.
func (c *chain) at(index raft.Index, now *state) raft.LogState {
	if index == now.last.Index {
		return now.last
	}
	entries := c.entries
	for i := len(c.writes) - 1; i >= 0 && index > now.base.Index; i-- {
		w := &c.writes[i]
		own := entries[len(entries)-w.count:]
		entries = entries[:len(entries)-w.count]
		if len(own) > 0 && index > w.before.Index {
			return raft.LogState{Index: index, Term: own[index-w.before.Index-1].Term}
		}
		if len(own) > 0 && index == w.before.Index {
			return w.before
		}
	}
	if index != now.base.Index {
		panic(fmt.Sprintf("disk: an output has the log go on after entry %d, but it ends with %d",
			index, now.last.Index))
	}
	return now.base
}

// walk goes through writes and turns each into a record.
type walk struct {
	journal.Record // the present one
	chain          *chain
	next, end      int // of the writes, by their places
	entries        int // of the writes before the next one
}

// from returns a walk through the first count writes that begins with that number. It is fast if
// that is near the end, or the first of all.
func (c *chain) from(first uint64, count int) walk {
	if len(c.writes) > 0 && c.writes[0].number >= first {
		return walk{chain: c, end: count}
	}
	w := walk{chain: c, next: len(c.writes), end: count, entries: len(c.entries)}
	for w.next > 0 && (w.next > count || c.writes[w.next-1].number >= first) {
		w.next--
		w.entries -= c.writes[w.next].count
	}
	return w
}

// advance goes to the next record, and reports whether there is one.
func (w *walk) advance() bool {
	if w.next == w.end {
		return false
	}
	of := &w.chain.writes[w.next]
	w.Record = journal.Record{
		Number: of.number, Previous: of.previous,
		HardState: of.hardState, Base: of.base, Last: of.last, Snapshot: of.snapshot,
		Before: of.before, Entries: w.chain.entries[w.entries : w.entries+of.count],
	}
	w.next++
	w.entries += of.count
	return true
}

// nextRun goes to the next record, as advance does, and merges it with all the writes that only
// append to its log. Replaying it leads to the same state in fewer steps.
func (w *walk) nextRun() bool {
	if !w.advance() {
		return false
	}
	if len(w.Entries) == 0 {
		return true
	}
	first, last := w.entries-len(w.Entries), &w.chain.writes[w.next-1]
	for ; w.next < w.end && w.chain.writes[w.next].goesOnWith(last); w.next++ {
		last = &w.chain.writes[w.next]
		w.entries += last.count
	}
	w.Number, w.Previous = last.number, last.previous
	w.HardState, w.Last = last.hardState, last.last
	w.Entries = w.chain.entries[first:w.entries]
	return true
}

// goesOnWith reports whether the write only appends entries to the log as it was after the write
// before.
func (w *write) goesOnWith(before *write) bool {
	return w.snapshot == nil && w.before == before.last && w.base == before.base
}

// bytes returns the bytes on the disk of the first count writes, beginning with that number.
func (c *chain) bytes(first uint64, count int) (bytes []byte) {
	for w := c.from(first, count); w.advance(); {
		if d := c.damageTo(w.Number); d != nil {
			bytes = append(bytes, d.bytes...)
		} else {
			bytes = w.Append(bytes)
		}
	}
	return bytes
}
