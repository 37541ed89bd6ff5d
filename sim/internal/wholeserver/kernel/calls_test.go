package kernel

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/wholeserver/kernel/files"
	"raftkv/sim/internal/wholeserver/kernel/tcp"
)

// A step is a system call with the result that it must have.
type step struct {
	call string
	args []any
	err  uint64
	out  string // a prefix of the output; all of it, if the call has a buffer
}

func call(name string, args ...any) step { return step{call: name, args: args} }

func (s step) gives(out string) step { s.out = out; return s }

func fails[T errno | files.Error | tcp.Error](err T, name string, args ...any) step {
	return step{call: name, args: args, err: uint64(err)}
}

// returns is for a call whose result is not an error.
func returns(n uint64, name string, args ...any) step { return fails(n, name, args...) }

// The first descriptors that a program opens.
const fd4, fd5, fd6 = 4, 5, 6

const root, follow = rootNumber, 1

func open(path string, flags int) step { return call("open", root, path, flags, 0o640, result) }
func read(fd int, want string) step    { return call("fd_read", fd, input(64), result).gives(want) }
func write(fd int, data string) step   { return call("fd_write", fd, vector(data), result) }

func openFails(err files.Error, path string, flags int) step {
	return fails(err, "open", root, path, flags, 0, result)
}

// stat returns a step that checks the attributes of a path.
func stat(lookup int, path string, number, links, size uint64, mode files.Mode) step {
	return call("path_filestat_get", root, lookup, path, output(statSize)).
		gives(words(0, number, uint64(typeOf(mode)), links, size))
}

// The number of the node /file, and of the first that a program creates.
const fileNode, newNode = 6, 8

var (
	listen  = call("listen", tcp.Localhost, 80, result)
	connect = call("connect", tcp.Localhost+1, 99, tcp.Localhost, 80, result)
	accept  = call("sock_accept", fd4, 0, result)
)

// programs holds sequences of calls. Each starts with the file /file and the directory /dir.
var programs = map[string][]step{
	"arguments": {
		call("args_sizes_get", result, 0).gives(words[uint32](2)),
		call("args_get", 0, output(10)).gives("server\x00-v\x00"),
		call("environ_sizes_get", 0, result).gives(words[uint32](4)),
		call("environ_get", 0, output(4)).gives("A=1\x00"),
	},
	"identity": {returns(1001, "process_id"), returns(tcp.Subnet+1, "own_ip"), fails(errNotSupported, "fork")},
	"time": {
		call("clock_time_get", 0, 0, output(8)).gives(words[uint64](defaultEpoch)),
		call("preemptible", 0, 8), call("sched_yield"),
		call("clock_time_get", 1, 0, output(8)).gives(words[uint64](1e9 + sliceTime)),
		returns(7, "stall", 16, "main.go:1", 0),
	},
	"random": {call("random_get", buffer(4)).gives("\xe6|\\\xc2")},
	"root": {
		call("fd_prestat_get", root, output(8)).gives(words[uint32](0, 1)),
		call("fd_prestat_dir_name", root, output(1)).gives("/"), fails(errBadFile, "fd_prestat_get", fd4, 0),
	},
	"streams": {
		call("requests", result), call("signals", result), call("fd_fdstat_set_flags", fd4, 0),
		fails(errAgain, "fd_read", fd4, input(1), result), fails(errAgain, "fd_read", fd5, input(1), result),
		call("fd_fdstat_get", fd4, output(24)).gives(words[uint32](typeSocket | flagNonblock<<16)),
	},
	"read and seek": {
		open("file", 0), read(fd4, "hello"), read(fd4, ""),
		call("fd_seek", fd4, -2, 2, output(8)).gives(words[uint64](3)), read(fd4, "lo"),
		call("fd_pread", fd4, input(2), 1, result).gives("el"), read(fd4, ""),
		fails(errInvalid, "fd_seek", fd4, -1, 0, result), fails(errInvalid, "fd_seek", fd4, 0, 9, result),
		fails(errInvalid, "fd_pread", fd4, input(1), -1, result), fails(errNotSeekable, "fd_seek", 0, 0, 0, result),
		call("fd_close", fd4), fails(errBadFile, "fd_close", fd4), fails(errBadFile, "fd_read", fd4, input(1), result),
	},
	"seek data": {
		open("file", 0), call("fd_seek", fd4, 1, seekData, output(8)).gives(words[uint64](1)),
		call("fd_seek", fd4, 1, seekHole, output(8)).gives(words[uint64](5)),
		fails(errNoAddress, "fd_seek", fd4, 5, seekData, output(8)),
	},
	"write": {
		open("file", openReadWrite), write(fd4, "j"), call("fd_pwrite", fd4, vector("!"), 6, result),
		read(fd4, "ello\x00!"), call("fd_filestat_set_size", fd4, 2),
		open("file", openWriteOnly|openAppend), write(fd5, "t"), call("fd_pwrite", fd5, vector("s"), 0, result),
		open("file", 0), read(fd6, "jets"), open("file", openWriteOnly|openTruncate),
		call("fd_filestat_get", fd4, output(statSize)).gives(words[uint64](0, fileNode, typeFile, 1, 0)),
	},
	"fallocate": {
		open("file", openReadWrite|openAppend), call("fallocate", fd4, keepSize|punchHole, 0, 2),
		call("fallocate", fd4, zeroRange, 4, 2), call("fallocate", fd4, keepSize, 0, 99),
		read(fd4, "\x00\x00ll\x00\x00"), fails(errNotSupported, "fallocate", fd4, 8, 0, 1),
		fails(errInvalid, "fallocate", fd4, 0, 0, 0), returns(0, "is_disk_full"),
	},
	"access": {
		open("file", 0), open("file", openWriteOnly), open("file", openWriteOnly|openDirect),
		fails(errBadFile, "fd_write", fd4, vector("x"), result), fails(errInvalid, "fd_filestat_set_size", fd4, 0),
		fails(errBadFile, "fd_read", fd5, input(1), result), fails(errBadFile, "fd_pread", fd5, input(1), 0, result),
		fails(errInvalid, "fd_write", fd6, vector("x"), result), write(fd6, strings.Repeat("x", files.SectorSize)),
	},
	"open": {
		openFails(files.ErrNotExist, "missing", 0), openFails(files.ErrExist, "file", openCreate|openExclusive),
		openFails(files.ErrNotDir, "file", openDirectory), openFails(files.ErrNotDir, "file/", 0),
		openFails(files.ErrIsDir, "dir", openReadWrite), openFails(files.ErrIsDir, "new/", openCreate),
		openFails(files.ErrNameTooLong, strings.Repeat("n", 256), openCreate),
		openFails(files.ErrInvalid, "a\x00", openCreate),
		open("dir", 0), fails(files.ErrIsDir, "fd_read", fd4, input(1), result),
		call("open", fd4, "new", openCreate, 0, result), stat(0, "dir/new", newNode, 1, 0, files.Regular),
	},
	"directories": {
		call("mknod", root, "dir/a", int(files.Directory)), fails(files.ErrExist, "mknod", root, "dir", 0),
		open("dir", 0),
		call("fd_readdir", fd4, buffer(99), 0, result).gives(words[uint64](1, newNode, typeDirectory<<32|1) + "a"),
		call("fd_readdir", fd4, buffer(99), 1, result),
		fails(files.ErrNotEmpty, "path_remove_directory", root, "dir"), call("path_remove_directory", fd4, "a"),
		fails(files.ErrIsDir, "path_unlink_file", root, "dir"), call("path_remove_directory", root, "dir"),
		fails(files.ErrNotExist, "open", fd4, "new", openCreate, 0, result),
	},
	"names": {
		open("file", 0), call("path_link", root, 0, "file", root, "second"),
		stat(0, "second", fileNode, 2, 5, files.Regular), call("path_rename", root, "second", root, "dir/third"),
		call("path_unlink_file", root, "file"), stat(0, "dir/third", fileNode, 1, 5, files.Regular),
		call("path_unlink_file", root, "dir/third"), openFails(files.ErrNotExist, "dir/third", 0), read(fd4, "hello"),
		fails(files.ErrPermission, "path_link", root, 0, "dir", root, "x"),
	},
	"symbolic links": {
		call("path_symlink", "../file", root, "dir/link"), call("path_symlink", "/dir", root, "dir/self"),
		call("path_readlink", root, "dir/link", buffer(99), result).gives("../file"),
		fails(errInvalid, "path_readlink", root, "file", buffer(99), result),
		stat(0, "dir/link", newNode, 1, 7, files.Symlink), stat(follow, "dir/self/link", fileNode, 1, 5, files.Regular),
		openFails(files.ErrLoop, "dir/link", openNoFollow),
		call("path_symlink", "loop", root, "loop"), openFails(files.ErrLoop, "loop", 0),
	},
	"attributes": {
		open("file", 0), call("path_filestat_set_times", root, 0, "file", 1, 2, 5), call("chmod", root, "file", 0o400),
		call("fd_filestat_get", fd4, output(statSize)).
			gives(words[uint64](0, fileNode, typeFile, 1, 5, 1, 2, 2, 0o100400, owner<<32|owner)),
		call("fchmod", fd4, 0o4755),
		call("fd_filestat_get", fd4, output(statSize)).
			gives(words[uint64](0, fileNode, typeFile, 1, 5, 1, 2, 2, 0o104755)),
		stat(0, "dev/null", 0, 1, 0, modeDevice),
	},
	"dup": {
		open("file", 0), call("dup", fd4, result).gives(words[uint32](fd5)), call("dup2", fd4, 9),
		call("fd_read", fd4, input(2), result).gives("he"), call("fd_close", fd4), read(9, "llo"),
		fails(errBadFile, "dup", fd4, result),
	},
	"pipe": {
		call("pipe", output(8)).gives(words[uint32](fd4, fd5)), fails(errAgain, "fd_read", fd4, input(1), result),
		write(fd5, "x"), call("dup", fd5, result), call("fd_close", fd5), read(fd4, "x"),
		fails(errAgain, "fd_read", fd4, input(1), result), call("fd_close", fd6), read(fd4, ""),
	},
	"full pipe": {
		call("pipe", output(8)), write(fd5, strings.Repeat("x", 2*pipeSize)).gives(words[uint32](pipeSize)),
		fails(errAgain, "fd_write", fd5, vector("x"), result),
		call("fd_close", fd4), fails(errPipe, "fd_write", fd5, vector("x"), result),
	},
	"locks": {
		open("file", openReadWrite), open("file", 0), call("lock", fd4, 0, 1), call("lock", fd5, 0, 1),
		fails(errAgain, "lock", fd5, 0, 2), call("await_lock", fd5, 0, 2, result),
		fails(errAgain, "fd_read", fd6, input(1), result),
		call("lock", fd4, 1, 2), fails(errAgain, "lock", fd5, 1, 1), fails(errBadFile, "lock", fd5, 1, 2),
		call("fd_close", fd4), read(fd6, ""), call("lock", fd5, 0, 2),
	},
	"sync": {
		open("file", openWriteOnly), write(fd4, "x"), call("start_sync", fd4, result),
		call("start_data_sync", fd4, result),
		fails(errAgain, "fd_read", fd5, input(1), result), write(fd4, "y"), read(fd5, ""),
		fails(errInvalid, "start_sync", 1, result), call("drop_cache", fd4),
		call("start_sync_all", root, result),
	},
	"invalid mappings": {
		open("file", 0), open("file", openWriteOnly),
		fails(errAccess, "mmap", fd4, 0, 1, 0, 1), fails(errAccess, "mmap", fd5, 0, 1, 0, 0),
		fails(errInvalid, "mmap", fd4, 0, 1, 7, 0), fails(errNoDevice, "mmap", root, 0, 1, 0, 0),
		fails(errInvalid, "munmap", 0), fails(errNoMemory, "start_msync", 0, 1, result),
		fails(errInvalid, "mremap", 0, 0, 1),
	},
	"connection": {
		listen, fails(errAgain, "sock_accept", fd4, 0, result), connect, call("connected", fd5), accept,
		call("address", fd6, 1, output(8)).gives(words[uint32](tcp.Localhost+1, 99)),
		call("address", fd6, 0, output(8)).gives(words[uint32](tcp.Localhost, 80)),
		write(fd5, "x"), call("sock_shutdown", fd5, 2), read(fd6, "x"), read(fd6, ""),
		fails(tcp.ErrPipe, "fd_write", fd5, vector("x"), result),
		fails(errAgain, "fd_read", fd5, input(1), result), call("sock_shutdown", fd5, 1), read(fd5, ""),
		fails(tcp.ErrInUse, "listen", 0, 80, result), fails(errNotSocket, "sock_accept", root, 0, result),
	},
	"datagrams": {
		call("open_datagram", tcp.Localhost, 80, 0, 0, result),
		call("open_datagram", tcp.Localhost, 81, tcp.Localhost, 80, result),
		fails(tcp.ErrInUse, "open_datagram", 0, 80, 0, 0, result),
		fails(errAgain, "receive_from", fd4, buffer(1), output(12)), write(fd5, "xy"),
		call("receive_from", fd4, 0, 0, output(12)).gives(words[uint32](0, tcp.Localhost, 81)),
		call("send_to", fd4, "z", tcp.Localhost, 81), read(fd5, "z"),
		fails(errNotSocket, "send_to", root, "z", tcp.Localhost, 81),
	},
	"close": {
		listen, connect, accept, call("fd_close", fd6), read(fd5, ""), write(fd5, "x"),
		fails(tcp.ErrPipe, "fd_write", fd5, vector("x"), result),
	},
	"close with unread data": {
		listen, connect, accept, write(fd5, "x"), call("fd_close", fd6),
		fails(tcp.ErrReset, "fd_read", fd5, input(1), result),
	},
	"options": {
		listen, connect, call("set_option", fd4, 1, 2, 1), call("set_option", fd5, 6, 4, 1),
		fails(errInvalid, "set_option", fd5, 6, 5, 0),
	},
	"linger": {
		listen, connect, accept, call("linger", fd6, 0), call("fd_close", fd6),
		fails(tcp.ErrReset, "fd_read", fd5, input(1), result),
	},
}

func TestCalls(t *testing.T) {
	untested := processCalls()
	maps.Copy(untested, fileCalls())
	maps.Copy(untested, socketCalls())
	// These are tested separately.
	for _, name := range []string{
		"panicking", "recovered", "counters", "poll_oneoff", "not_implemented", "offer_stacks", "goroutine", "frame",
		"holder",
	} {
		delete(untested, name)
	}
	for name, steps := range programs {
		f := newFixture(t)
		f.run(func(f *fixture) {
			for i, s := range steps {
				out, err := f.call(s.call, s.args...)
				isRight := out == s.out || (!s.hasBuffer() && strings.HasPrefix(out, s.out))
				if err != s.err || !isRight {
					t.Errorf("%s, step %d, %s: got %d and %q, want %d and %q", name, i, s.call, err, out, s.err, s.out)
				}
			}
		})
		maps.DeleteFunc(untested, func(name string, _ Function) bool { return f.called[name] })
	}
	for name := range untested {
		t.Errorf("no program calls %s", name)
	}
}

func (s step) hasBuffer() bool {
	for _, arg := range s.args {
		switch arg.(type) {
		case input, buffer:
			return true
		}
	}
	return false
}

func TestPoll(t *testing.T) {
	const timeout = 5_000_000
	newFixture(t).run(func(f *fixture) {
		client, server := f.connect()
		subscriptions := int(f.alloc(words[uint64](1, onClock, 0, timeout, 0, 0, 2, onRead, uint64(server), 0, 0, 0)))
		for id := range uint64(2) { // the timeout, and then the socket
			event := f.do("poll_oneoff", subscriptions, output(2*eventSize), 2, 0)
			if !strings.HasPrefix(event, words(id+1)) || f.time != timeout+timerSlack {
				t.Errorf("got the event %q at %d ns, want number %d at %d", event, f.time, id+1, timeout+timerSlack)
			}
			f.number("fd_write", client, vector("x"))
		}
	})
}

func TestMappings(t *testing.T) {
	f := newFixture(t)
	f.run(func(f *fixture) {
		fd := f.open("file", openReadWrite)
		first := f.mmap(fd, 1)
		second := f.mmap(fd, 1)
		f.memory[first], f.memory[second+1] = 'j', 'o'
		f.number("fd_pwrite", fd, vector("y"), 4)
		got := f.do("fd_read", fd, input(9), result)
		if mapped := string(f.memory[first:][:5]); got != "jolly" || mapped != got {
			t.Errorf("the file holds %q and a mapping %q, want jolly", got, mapped)
		}
		f.do("munmap", first)
		f.memory[first], f.memory[second+1] = 'x', 'e'
	})
	if got := f.contents("file"); got != "jelly" {
		t.Errorf("the process has left %q, want jelly", got)
	}
}

func TestRemap(t *testing.T) {
	f := newFixture(t)
	f.run(func(f *fixture) {
		old := f.mmap(f.open("file", openReadWrite), 1)
		f.memory[old] = 'j'
		moved := int(f.alloc(strings.Repeat("\x00", 64)))
		f.do("mremap", old, moved, 64)
		f.do("munmap", old)
		f.memory[moved+4] = 'y'
	})
	if got := f.contents("file"); got != "jelly" {
		t.Errorf("the process has left %q, want jelly", got)
	}
}

func TestMissingCallIsNotedOnce(t *testing.T) {
	f := newFixture(t)
	f.run(func(f *fixture) {
		for _, call := range []string{"a", "b", "a"} {
			f.do("not_implemented", call)
		}
	})
	want := []string{"gets ENOSYS from a", "gets ENOSYS from b"}
	if !slices.Equal(f.notes, want) {
		t.Errorf("got the notes %q, want %q", f.notes, want)
	}
}

func TestPrivateMapping(t *testing.T) {
	const page = files.PageSize
	newFixture(t).run(func(f *fixture) {
		fd := f.open("file", openReadWrite)
		at := int(f.alloc(strings.Repeat("\x00", 5*page)))
		f.do("mmap", fd, at, 2*page, 0, privateStores)
		f.memory[at] = 'j'
		f.number("fd_write", fd, vector(strings.Repeat("x", 2*page)))
		f.do("mremap", at, at+2*page, 3*page)
		for _, m := range [][]byte{f.memory[at:], f.memory[at+2*page:]} {
			if string(m[:5]) != "jello" || m[page] != 'x' {
				t.Errorf("the pages begin with %q and %q, want jello and x", m[:5], m[page])
			}
		}
	})
}
