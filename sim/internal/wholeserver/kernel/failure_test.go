package kernel

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/wholeserver/kernel/files"
)

// fsync syncs a file, and returns the error.
func (f *fixture) fsync(fd int) errno {
	done := f.number("start_sync", fd)
	f.await(done)
	_, err := f.call("fd_read", done, input(1), result)
	return err
}

// TestFailedSync checks that each file that is open at the time reports the failure once.
func TestFailedSync(t *testing.T) {
	f := newFixture(t)
	f.run(func(f *fixture) {
		writer := f.open("file", openReadWrite)
		other := f.open("file", 0)
		f.do("fd_write", writer, vector("J"), result)
		f.Disk.FailsNextSync = true
		got := []errno{f.fsync(writer), f.fsync(writer), f.fsync(f.open("file", 0)), f.fsync(other), f.fsync(other)}
		if want := []errno{errIO, 0, 0, errIO, 0}; !slices.Equal(got, want) {
			t.Errorf("the syncs return %v, want %v", got, want)
		}
		if data := f.do("fd_read", other, input(9), result); data != "hello" {
			t.Errorf("the file holds %q, want the old data", data)
		}
		f.Disk.FailsNextSync = true
		if _, err := f.call("fd_write", f.open("file", openWriteOnly|openSync), vector("J"), result); err != errIO {
			t.Errorf("a write with O_SYNC returns %d, want EIO", err)
		}
	})
	if len(f.notes) != 4 {
		t.Errorf("the host learns of %q, want two failures and their evictions", f.notes)
	}
}

func TestShortWriteToAFullDisk(t *testing.T) {
	newFixture(t).run(func(f *fixture) {
		fd := f.open("file", openWriteOnly|openAppend)
		page := vector(strings.Repeat("x", files.PageSize))
		f.Files.Full = true
		written := f.number("fd_write", fd, page)
		_, err := f.call("fd_write", fd, page, result)
		if written != files.PageSize-len("hello") || err != errno(files.ErrNoSpace) {
			t.Errorf("the writes return %d bytes and error %d, want the rest of a page and ENOSPC", written, err)
		}
	})
}

func TestInstalledFilesAreNotCorrupted(t *testing.T) {
	f := newFixture(t)
	f.FlipBit("")
	f.run(func(f *fixture) { f.do("fd_write", f.open("log", openCreate|openWriteOnly), vector("abc"), result) })
	f.LoseEnd("")
	if want := []string{"/log is truncated from 3 to 1 bytes"}; !slices.Equal(f.notes, want) {
		t.Errorf("the damage is %q, want %q", f.notes, want)
	}
}

func TestReservedSpaceOnAFullDisk(t *testing.T) {
	const page, full = files.PageSize, files.ErrNoSpace
	newFixture(t).run(func(f *fixture) {
		fd := f.open("file", openReadWrite)
		f.do("fallocate", fd, keepSize, 2*page, 2*page)
		f.Files.Full = true
		for i, s := range []step{
			returns(1, "is_disk_full"),
			call("fd_pwrite", fd, vector("x"), 2*page, result),
			fails(full, "fd_pwrite", fd, vector("x"), page, result), // a hole
			call("fallocate", fd, 0, 2*page, 2*page),
			fails(full, "fallocate", fd, 0, 2*page, 2*page+1),
			call("fallocate", fd, keepSize|punchHole, 0, 9*page),
			call("fd_filestat_set_size", fd, 3*page),
			fails(full, "fd_pwrite", fd, vector("x"), 3*page, result),
		} {
			if _, err := f.call(s.call, s.args...); err != s.err {
				t.Errorf("step %d, %s: got %d, want %d", i, s.call, err, s.err)
			}
		}
	})
}

// A lateHost makes the largest random choices.
type lateHost struct{ *fixture }

func (lateHost) Random(n int) int { return n - 1 }

// TestFailedDataStaysCached checks what the next process reads after a failed sync.
func TestFailedDataStaysCached(t *testing.T) {
	for name, c := range map[string]struct {
		act  func(f *fixture, fd int)
		want string
	}{
		"restart":    {func(*fixture, int) {}, "Jello"},
		"eviction":   {func(f *fixture, _ int) { f.process.spend(cachedMillisMax * 1e6) }, "hello"},
		"power loss": {func(f *fixture, fd int) { f.fsync(fd); f.losePower() }, "hello"},
		"fadvise":    {func(f *fixture, fd int) { f.do("drop_cache", fd) }, "hello"},
		"O_DIRECT": {func(f *fixture, _ int) {
			f.do("fd_read", f.open("file", openDirect), input(files.SectorSize), result)
		}, "hello"},
		"write to the page": {func(f *fixture, fd int) {
			f.do("fd_pwrite", fd, vector("y"), 4, result)
			f.fsync(fd)
			f.losePower()
		}, "Jelly"},
	} {
		f := newFixture(t)
		f.host = lateHost{f}
		f.Disk.FailsNextSync = true
		f.run(func(f *fixture) {
			f.call("fd_write", f.open("file", openWriteOnly|openSync), vector("J"), result)
		})
		f.run(func(f *fixture) { c.act(f, f.open("file", openReadWrite)) })
		if got := f.contents("file"); got != c.want {
			t.Errorf("%s: the file holds %q, want %q", name, got, c.want)
		}
	}
}

func TestMatchesEnd(t *testing.T) {
	for pattern, want := range map[string]bool{
		"": true, "*.wal": true, "log/*": true, "./log/0.wal": true, "/srv/*/0.wal": true,
		"wal": false, "log": false, "og/*": false, "/log/*": false, "srv/*.wal": false,
	} {
		if got := matchesEnd(pattern, "/srv/log/0.wal"); got != want {
			t.Errorf("%q: got %v, want %v", pattern, got, want)
		}
	}
}

func TestRepeatedErrorsHideNoOtherFile(t *testing.T) {
	f := newFixture(t)
	f.run(func(f *fixture) {
		for range failuresNotedMax {
			f.process.diskError("sync", "/log", errIO)
		}
		f.process.diskError("sync", "/vote", errIO)
	})
	if len(f.notes) != firstFailuresNoted+1 || !strings.Contains(f.notes[firstFailuresNoted], "/vote") {
		t.Errorf("the host learns of %q, want the first errors and that of /vote", f.notes)
	}
}
