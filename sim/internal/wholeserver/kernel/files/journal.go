package files

import (
	"cmp"
	"slices"
)

// A change is an element of the journal: an atomic change of one or two directory entries, or a
// truncation. Without [System.StrictDirectories], changes become durable in order.
type change struct {
	number uint64
	at     int64
	what   string // such as "the creation of /srv/log"
	// replaced holds the entries before the change. For a truncation, the file stands in for dir.
	replaced     []entry
	isTruncation bool

	followsAll       bool // it cannot be durable before any earlier change, in whatever directory
	followsDirectory bool // it cannot be durable before the earlier changes in its directories

	// With StrictDirectories, the renaming of a file is two consecutive changes. The first gives
	// the file moved its new name. The second ends the move by removing the old one.
	moved           *Node
	endsMove        bool
	isSameDirectory bool // the move ends in the directory in which it has begun
}

// log adds a change to the journal, and returns its number.
func (s *System) log(c change) uint64 {
	s.changes++
	c.number = s.changes
	c.at = s.clock.Now()
	c.followsAll = c.followsAll || !s.StrictDirectories
	s.journal = append(s.journal, c)
	return c.number
}

// changeNames applies entries as the change c.
func (s *System) changeNames(c change, entries ...entry) {
	number := s.changes + 1
	last := entries[len(entries)-1]
	// Reordering the moves of directories could make one its own ancestor.
	c.followsAll = last.dir != entries[0].dir && last.node.IsDir()
	for _, e := range entries {
		old := e.dir.entries[e.name]
		c.replaced = append(c.replaced, entry{e.dir, e.name, old})
		e.apply()
		e.dir.edited = number
		e.dir.Modified = s.clock.WallClock()
		if old != nil {
			old.relinked = number
			c.followsDirectory = c.followsDirectory || old.IsDir()
		}
		if n := e.node; n != nil {
			n.created = cmp.Or(n.created, number)
			n.named = number
			n.relinked = number
		}
	}
	s.log(c)
	s.commitExpired()
}

// findChange returns the index in the journal of the change with a number, unless it is durable.
func (s *System) findChange(number uint64) (index int, isPending bool) {
	return slices.BinarySearchFunc(s.journal, number, func(c change, number uint64) int {
		return cmp.Compare(c.number, number)
	})
}

// commit makes the change with a number durable, with the earlier changes in its directories and
// those that they depend on.
func (s *System) commit(number uint64) {
	index, isPending := s.findChange(number)
	if !isPending {
		return
	}
	if s.journal[index].followsAll {
		s.commitOldest(index + 1)
		return
	}

	needed := placeSet{}
	needsAll := false
	needed.add(&s.journal[index])
	var committed, kept []change
	for _, c := range slices.Backward(s.journal[:index+1]) {
		if needsAll || needed.hasDirectoryOf(&c) {
			needed.add(&c)
			committed = append(committed, c)
			needsAll = needsAll || c.followsAll
		} else {
			kept = append(kept, c)
		}
	}

	reordered := append(kept, committed...)
	slices.Reverse(reordered)
	copy(s.journal, reordered)
	s.commitOldest(len(committed))
}

// commitOldest makes the first changes in the journal durable.
func (s *System) commitOldest(count int) {
	for _, c := range s.journal[:count] {
		if c.isTruncation {
			s.persistTruncation(c.replaced[0].dir)
		}
	}
	clear(s.journal[:count])
	s.journal = s.journal[count:]
}

// commitExpired makes the changes in the journal durable that have waited for [WriteBackDelay], or
// for which it has no room.
func (s *System) commitExpired() {
	expired := s.clock.Now() - WriteBackDelay
	for len(s.journal) > journalMax || (len(s.journal) > 0 && s.journal[0].at < expired) {
		s.commitOldest(1)
	}
}

// A placeSet holds the entries of some changes, without their nodes. It also holds their
// directories, as entries without a name.
type placeSet map[entry]bool

func (p placeSet) add(c *change) {
	for _, e := range c.replaced {
		p[entry{dir: e.dir}] = true
		p[entry{dir: e.dir, name: e.name}] = true
	}
}

func (p placeSet) hasDirectoryOf(c *change) bool {
	return slices.ContainsFunc(c.replaced, func(e entry) bool { return p[entry{dir: e.dir}] })
}

func (p placeSet) hasEntryOf(c *change) bool {
	return slices.ContainsFunc(c.replaced, func(e entry) bool {
		return p[entry{dir: e.dir, name: e.name}]
	})
}
