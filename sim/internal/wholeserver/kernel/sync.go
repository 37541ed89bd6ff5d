package kernel

import "raftkv/sim/internal/wholeserver/kernel/files"

// A pendingSync is a descriptor that becomes readable when its sync has completed.
type pendingSync struct {
	inert
	parts []files.Sync
	// failures counts the failed syncs of the file or the disk, and reported is the count that the
	// open file has seen. Both are nil for a sync of a mapping.
	failures, reported *int

	done bool
	err  errno
}

func (s *pendingSync) readable() bool { return s.done }

func (s *pendingSync) read([]byte) (int, errno) {
	if s.err != 0 {
		return 0, s.err
	}
	return 0, eofIf(s.done)
}

// finish completes s. As in Linux, each file that was open when a sync failed reports that once.
func (s *pendingSync) finish() {
	s.done = true
	if s.failures != nil && *s.reported != *s.failures {
		*s.reported = *s.failures
		s.err = errIO
	}
}

// eofIf returns the error of a read from a descriptor that only signals an event.
func eofIf(hasHappened bool) errno {
	if hasHappened {
		return 0
	}
	return errAgain
}

// beginSync begins a sync of a directory, or of the range [from, to) of a file. The argument f is
// the open file through which the program asks for it, or nil.
func (p *Process) beginSync(
	f *file, n *files.Node, from, to int64, scope files.Scope,
) *pendingSync {
	p.writeBackFile(n)
	s := new(pendingSync)
	if sync, needed := p.Files.BeginSync(n, from, to, scope); needed {
		s.parts = []files.Sync{sync}
	}
	if f != nil {
		s.failures = &n.SyncFailures
		s.reported = &f.syncFailures
	}
	return p.submit(s)
}

// submit passes s to the disk, unless it has nothing to do, and returns it.
func (p *Process) submit(s *pendingSync) *pendingSync {
	if len(s.parts) > 0 {
		p.syncs = append(p.syncs, s)
		p.host.BeginSync()
	} else {
		s.finish()
	}
	return s
}

// Synced completes the oldest sync that the process has asked its host for.
func (p *Process) Synced() {
	s := p.syncs[0]
	p.syncs = p.syncs[1:]
	for _, part := range s.parts {
		if p.Disk.Failing || p.Disk.FailsNextSync {
			s.err = p.failSync(part)
		} else {
			p.Files.EndSync(part)
		}
	}
	p.Disk.FailsNextSync = false
	s.finish()
}

// startSync begins a sync for which only the calling goroutine waits.
func (f *file) startSync(a []uint64) errno {
	result := a[0]
	return f.process.open(f.process.beginSync(f, f.node, 0, files.End, files.Everything), result)
}

// startDataSync is like startSync, for fdatasync.
func (f *file) startDataSync(a []uint64) errno {
	result := a[0]
	return f.process.open(f.process.beginSync(f, f.node, 0, files.End, files.OnlyData), result)
}

// startSyncAll is like startSync, for the whole file system.
func (f *file) startSyncAll(a []uint64) errno {
	p := f.process
	result := a[0]
	for i := range p.mappings {
		p.writeBack(&p.mappings[i])
	}
	return p.open(p.submit(&pendingSync{
		parts: p.Files.BeginSyncAll(), failures: &p.Disk.failures, reported: &f.diskFailures,
	}), result)
}

// syncAndWait syncs a range of a file, and blocks the whole process meanwhile.
func (f *file) syncAndWait(from, to int64, scope files.Scope) errno {
	s := f.process.beginSync(f, f.node, from, to, scope)
	if !s.done {
		f.process.suspend(never, s.readable)
	}
	return s.err
}
