package kernel

import (
	"path"
	"slices"
	"strings"

	"raftkv/sim/internal/wholeserver/kernel/files"
)

// A Disk holds the failures that a machine's disk reports. For a full disk, see [files.System].
type Disk struct {
	Failing       bool // every sync fails, and so do some writes
	FailsNextSync bool

	failures int // the number of failed syncs
}

// writeFailureOdds is the number of writes to a failing disk of which one fails. The others only
// reach the page cache.
const writeFailureOdds = 4

// admitWrite returns how many of size bytes the disk accepts at an offset of a file, or the reason
// why it accepts none.
func (p *Process) admitWrite(n *files.Node, offset int64, size int) (int, errno) {
	if size == 0 || offset < 0 {
		return size, 0
	}
	if p.Disk.Failing && p.host.Random(writeFailureOdds) == 0 {
		return 0, p.diskError("write", n.Path, errIO)
	}
	size = p.Files.Fitting(n, offset, size)
	if size == 0 {
		return 0, p.diskError("write", n.Path, errno(files.ErrNoSpace))
	}
	return size, 0
}

// An eviction is the time at which the data of a failed sync leaves the page cache.
type eviction struct {
	node *files.Node
	at   int64
}

// cachedMillisMax limits the time until an eviction. It is long enough for a server to restart and
// read the data, and short enough for the run to see the loss.
const cachedMillisMax = 10_000

// failSync fails the sync of one node. Half of the time, the data is evicted at once.
func (p *Process) failSync(s files.Sync) errno {
	n := s.Node()
	wasCached := n.HasFailedData()
	p.Files.FailSync(s)
	p.Disk.failures++
	if n.HasFailedData() && !wasCached {
		delay := int64(p.host.Random(2)*p.host.Random(cachedMillisMax)) * 1_000_000
		p.evictions = append(p.evictions, eviction{n, p.host.Now() + delay})
	}
	return p.diskError("sync", n.Path, errIO)
}

// evictDue performs the evictions that are due. They need no timer, because only a running process
// can observe them.
func (p *Process) evictDue() {
	p.evictions = slices.DeleteFunc(p.evictions, func(e eviction) bool {
		if e.at <= p.host.Now() {
			p.evict(e.node)
		}
		return !e.node.HasFailedData()
	})
}

// noteInheritedFailures reports the files in which a new process can read what an earlier one has
// failed to sync. No call tells it that this data will vanish.
func (p *Process) noteInheritedFailures() {
	for _, e := range p.evictions {
		p.host.Damaged("the cache still has the pages of " + e.node.Path + " whose sync has failed")
	}
}

func (p *Process) evict(n *files.Node) {
	if !n.HasFailedData() {
		return
	}
	p.writeBackFile(n)
	end := n.DataEnd()
	p.Files.Evict(n)
	p.updateMappings(n, 0, end)
	p.host.Note("evicts the pages of " + n.Path + " that a failed sync has left unwritten")
}

// dropCache implements POSIX_FADV_DONTNEED, for the whole file.
func (f *file) dropCache([]uint64) errno {
	f.process.evict(f.node)
	return 0
}

// The host learns of the first disk errors of a process, and then only of different ones.
const (
	firstFailuresNoted = 3
	failuresNotedMax   = 20
)

// diskError tells the host that a call has failed, and returns err.
func (p *Process) diskError(call, path string, err errno) errno {
	name := "ENOSPC"
	if err == errIO {
		name = "EIO"
	}
	p.noteFailure("a " + call + " of " + path + " fails with " + name)
	return err
}

func (p *Process) noteFailure(how string) {
	n := len(p.failuresNoted)
	if n < firstFailuresNoted || (n < failuresNotedMax && !slices.Contains(p.failuresNoted, how)) {
		p.failuresNoted = append(p.failuresNoted, how)
		p.host.CallFailed(how)
	}
}

// isDiskFull returns 1 if statfs must report no free space. That counts as a failed call, because
// a server may rightly stop when it sees it.
func (p *Process) isDiskFull([]uint64) uint64 {
	if !p.Files.Full {
		return 0
	}
	p.noteFailure("statfs reports a full disk")
	return 1
}

// FlipBit inverts a bit of a random file that matches a pattern, and reports whether there is one.
// No process may be running.
func (m *Machine) FlipBit(pattern string) bool { return m.corrupt(m.Files.FlipBit, pattern) }

// LoseEnd is like FlipBit, but truncates the file.
func (m *Machine) LoseEnd(pattern string) bool { return m.corrupt(m.Files.LoseEnd, pattern) }

// corrupt damages a file that a process has created, if there is one. Small files of metadata are
// chosen as often as large ones, because recovery depends on them as much.
func (m *Machine) corrupt(damage func(*files.Node, func(int) int) string, pattern string) bool {
	var candidates []*files.Node
	m.Files.Root.Walk(func(n *files.Node) {
		if matchesEnd(pattern, n.Path) && n.UsedSize() > 0 && !slices.Contains(m.installed, n) {
			candidates = append(candidates, n)
		}
	})
	if len(candidates) > 0 {
		m.host.Damaged(damage(candidates[m.host.Random(len(candidates))], m.host.Random))
	}
	return len(candidates) > 0
}

// matchesEnd reports whether a pattern is empty, or matches the last elements of a path.
func matchesEnd(pattern, name string) bool {
	for more := true; more; _, name, more = strings.Cut(name, "/") {
		if ok, _ := path.Match(path.Clean(pattern), name); ok {
			return true
		}
	}
	return pattern == ""
}
