package files

import (
	"fmt"
	"slices"
)

// The model of a power loss follows Pillai et al., "All File Systems Are Not Created Equal" (OSDI
// 2014), section 2.2. On ext4 and XFS, an overwrite of one sector is atomic, larger writes are not,
// writes to different files are not ordered, and changes of names are atomic and ordered. Ext2 and
// Btrfs reorder changes to different directories, as [System.StrictDirectories] does.
//
// The size of a file is in the journal, and its data is not. The paper saw the size reach the disk
// first only with data=writeback, but ext4_da_write_end also allows that for an append within an
// allocated block. The file then ends in zeros. It never exposes the old data of other files.
// The journal is sequential, so a new size is never durable before an earlier change of a name.

// SectorSize is the number of aligned bytes that a disk writes atomically.
const SectorSize = 512

// A Fate says what a power loss does to the unsynced writes of a file.
type Fate uint8

// The fates. After the last two, the file may have the size that the lost writes gave it.
const (
	Lost      Fate = iota + 1 // no write survives
	Kept                      // all writes survive
	Torn                      // the writes survive up to a point in one of them
	Reordered                 // each sector keeps only its earlier writes, whatever the others keep
)

// LosePower discards changes that are not durable, and makes the others durable. The function fate
// chooses the fate of each file, and of the journal. The function random returns a number below n.
//
// The results describe what is lost, as in "2 of 3 unsynced writes to /srv/log". They become part
// of trace hashes.
func (s *System) LosePower(fate func() Fate, random func(n int) int) (losses []string) {
	s.commitExpired()
	var lost []nameChange
	if len(s.journal) > 0 && fate() != Kept {
		lost = s.lostChanges(random)
	}
	if s.spares("") {
		lost = nil
	}
	losses, s.journal = undo(lost), nil
	followsLoss := func(w write) bool { return len(lost) > 0 && w.follows >= lost[0].number }
	s.Root.Walk(func(n *Node) {
		s.Evict(n)
		s.writeBack(n, s.clock.Now()-WriteBackDelay)
		if len(n.unsynced) == 0 {
			return
		}
		chosen := fate()
		if slices.ContainsFunc(n.unsynced, followsLoss) {
			chosen = Lost
		}
		losses = append(losses, s.loseWrites(n, chosen, random)...)
	})
	s.dirty, s.dirtyBytes = nil, 0 // the remaining files have no name
	s.countPages()
	return losses
}

func (s *System) spares(path string) bool { return s.Spares != nil && s.Spares(path) }

// lostChanges chooses the changes in the journal that a power loss undoes, oldest first.
func (s *System) lostChanges(random func(n int) int) (lost []nameChange) {
	// One in this many changes is lost even though the earlier ones to its directory survive.
	const odds = 2
	first := len(s.journal) - random(len(s.journal)+1)
	stopped := directorySet{}
	for i := range s.journal[first:] {
		c := &s.journal[first+i]
		if i == 0 || c.followsAll || stopped.overlaps(c) || random(odds) == 0 {
			stopped.add(c)
			lost = append(lost, *c)
		}
	}
	return lost
}

// undo reverts changes of names, and returns their descriptions.
func undo(changes []nameChange) (losses []string) {
	for _, c := range slices.Backward(changes) {
		for _, e := range slices.Backward(c.replaced) {
			e.apply()
		}
		losses = append(losses, c.what)
	}
	slices.Reverse(losses)
	return losses
}

// loseWrites applies a fate to a file that has unsynced writes, and returns the loss, if any.
func (s *System) loseWrites(n *Node, fate Fate, random func(n int) int) []string {
	count, whole, how := len(n.unsynced), 0, ""
	switch fate {
	case Kept:
		whole = count
		s.persist(n, whole)
	case Torn:
		whole = random(count)
		earlier := slices.Clone(n.unsynced[:whole])
		s.persist(n, whole)
		how = n.tear(earlier, random)
	case Reordered:
		whole, how = n.reorder(random), ", in whole or in part"
		if n.current.size > n.durable.size && random(2) == 0 {
			how += n.fillWithZeros(n.current.size)
		}
	}
	if s.spares(n.Path) { // only now, so that the other files get the same random numbers
		n.durable, whole = n.current, count
	}
	n.current, n.unsynced = n.durable, nil
	n.current.pages = slices.Clone(n.durable.pages)
	if whole == count {
		return nil
	}
	what := fmt.Sprintf("%d of %d unsynced writes to %s%s", count-whole, count, n.Path, how)
	return []string{what}
}

// sectors splits w at the boundaries of sectors.
func (w *write) sectors() (parts []write) {
	for from := w.offset; from < w.end(); from = parts[len(parts)-1].end() {
		parts = append(parts, w.within(from, from-from%SectorSize+SectorSize))
	}
	return parts
}

// tear makes a part of the first unsynced write durable, and describes the result. The argument
// earlier holds the writes before it that were not synced either.
func (n *Node) tear(earlier []write, random func(n int) int) (how string) {
	w := &n.unsynced[0]
	if w.data == nil {
		return ""
	}
	parts := w.sectors()
	first := parts[random(len(parts))] // the first sector that is not written whole
	end, size := first.offset, n.sizeAfter(1+random(len(n.unsynced)))
	grows := size > n.durable.size && random(2) == 0
	// Linux does not lock a page while the disk reads it, so the disk can see a part of an append.
	// The size that it later records covers the whole append. The disk reads the page at that
	// moment only if an earlier write has made it dirty.
	if grows && first.offset >= n.durable.size {
		part, page := random(2)*random(len(first.data)), first.offset-first.offset%PageSize
		dirties := func(w write) bool { return w.data != nil && w.end() > page }
		if slices.ContainsFunc(earlier, dirties) {
			end += int64(part)
		}
	}
	if kept := w.within(0, end); len(kept.data) > 0 {
		n.save(&kept)
		how = fmt.Sprintf(", except the first %d bytes of one", len(kept.data))
	}
	if grows {
		how += n.fillWithZeros(size)
	}
	return how
}

// sizeAfter returns the size of a file after the given number of its unsynced writes, or before the
// first truncation among them.
func (n *Node) sizeAfter(count int) int64 {
	size := n.durable.size
	for _, w := range n.unsynced[:count] {
		if w.data == nil {
			break
		}
		size = max(size, w.end())
	}
	return size
}

// fillWithZeros extends the durable content to a size, and describes the result.
func (n *Node) fillWithZeros(size int64) (how string) {
	how = fmt.Sprintf("; the file ends in %d zero bytes", size-n.durable.size)
	n.durable.resize(size, &n.current)
	return how
}

// reorder makes the unsynced writes durable, except that each sector may stop at an earlier
// version. It returns the number of writes that survive whole.
func (n *Node) reorder(random func(n int) int) (whole int) {
	const odds = 4 // one in this many writes to a sector is the first that it loses
	stopped := map[int64]bool{}
	for i := range n.unsynced {
		w, isWhole := &n.unsynced[i], true
		if w.data == nil {
			n.save(w)
		}
		for _, part := range w.sectors() {
			sector := part.offset / SectorSize
			if stopped[sector] = stopped[sector] || random(odds) == 0; stopped[sector] {
				isWhole = false
			} else {
				n.save(&part)
			}
		}
		if isWhole {
			whole++
		}
	}
	return whole
}
