package kernel

import "slices"

// A lock belongs to an open file and covers the whole file, so two parts of one process can exclude
// each other. The kinds, which do not interact, are those of flock(2) and the open file description
// locks of fcntl(2).
const lockKinds = 2

// A lockMode has the value of LOCK_SH or LOCK_EX, or is 0.
type lockMode uint8

const (
	unlocked lockMode = iota
	sharedLock
	exclusiveLock
)

// canLock reports whether no other open file holds a conflicting lock.
func (f *file) canLock(kind uint64, mode lockMode) bool {
	return mode == unlocked || !slices.ContainsFunc(f.process.descriptors, func(d descriptor) bool {
		other, ok := d.(*file)
		if !ok || other == f || other.node != f.node || other.locks[kind] == unlocked {
			return false
		}
		return mode == exclusiveLock || other.locks[kind] == exclusiveLock
	})
}

// lock sets or releases a lock. It fails instead of waiting.
func (f *file) lock(a []uint64) errno {
	kind := a[0]
	mode := lockMode(a[1])
	const flock = 0
	switch {
	case kind >= lockKinds || mode > exclusiveLock:
		return errInvalid
	case kind == flock:
		f.locks[kind] = unlocked // flock does not convert a lock atomically
	case mode == sharedLock && !f.canRead, mode == exclusiveLock && !f.canWrite:
		return errBadFile
	}
	if !f.canLock(kind, mode) {
		return errAgain
	}
	f.locks[kind] = mode
	return 0
}

// A lockWaiter is a descriptor that is readable while a lock is available.
type lockWaiter struct {
	inert
	file *file
	kind uint64
	mode lockMode
}

func (w lockWaiter) readable() bool           { return w.file.canLock(w.kind, w.mode) }
func (w lockWaiter) read([]byte) (int, errno) { return 0, eofIf(w.readable()) }

func (f *file) awaitLock(a []uint64) errno {
	kind := a[0]
	mode := lockMode(a[1])
	result := a[2]
	return f.process.open(lockWaiter{file: f, kind: kind % lockKinds, mode: mode}, result)
}
