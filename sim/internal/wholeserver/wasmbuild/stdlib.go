package wasmbuild

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
)

// additions maps the files that are added to the standard library to their sources in overlay.
var additions = map[string]string{
	"net/sim.go":             "net",
	"net/sim_udp.go":         "net_udp",
	"os/sim.go":              "os",
	"syscall/sim_errors.go":  "syscall_errors",
	"os/signal/sim.go":       "signal",
	"runtime/sim.go":         "runtime",
	"runtime/sim_recover.go": "runtime_recover",
	"runtime/sim_stacks.go":  "runtime_stacks",
	"sync/sim.go":            "sync",
	"syscall/sim_files.go":   "syscall_files",
	"syscall/sim_names.go":   "syscall_names",
	"syscall/sim_numbers.go": "syscall_numbers",
	"syscall/sim_paths.go":   "syscall_paths",
}

// An edit replaces a text that must occur exactly count times in a file of the standard library.
type edit struct {
	file     string
	count    int
	old, new string
}

func replace(file, old, new string) edit { return edit{file, 1, old, new} }
func after(file, old, added string) edit { return edit{file, 1, old, old + added} }

// retire renames a function, so that an added file can declare it.
func retire(file, name string) edit { return edit{file, 1, "func " + name + "(", "func _("} }

// edits are the changes to the standard library. None of them changes a line number. A change to
// them, or to the additions, recompiles every package of a program.
var edits = []edit{
	// Preemption; see overlay/runtime.go.txt.
	after("runtime/os_wasm.go", "func osinit() {", " simInit();"),
	after("runtime/stack.go", "preempt := stackguard0 == stackPreempt",
		" || stackguard0 == simPreempt"),
	after("runtime/proc.go", "now, pollUntil, _ := pp.timers.check(0, nil)",
		"; if simOverdue != 0 { simPoll() }"),
	// The check in a loop also fires whenever the stack is nearly full.
	after("runtime/proc.go", "func goschedguarded() {",
		" if gp := getg(); gp.stackguard0 < simPreempt && !gp.preempt { return };"),
	// The scheduler's nonblocking poll is redundant if the blocking one follows at once.
	replace("runtime/proc.go", "&& sched.pollingNet.Swap(1) == 0 {",
		"&& gcBlackenEnabled != 0 && sched.pollingNet.Swap(1) == 0 {"),

	// Stacks; see overlay/runtime_stacks.go.txt.
	after("runtime/proc.go", "mp.waitunlockf = unlockf", "; gp.waitsince = simStacks.now"),
	after("sync/mutex.go", `isync "internal/sync"`, `; "internal/runtime/sys"`),
	after("sync/mutex.go", "m.mu.Lock()", "; simLocked(m, sys.GetCallerPC())"),
	replace("sync/mutex.go", "m.mu.Unlock()", "simUnlocked(m); m.mu.Unlock()"),
	replace("sync/mutex.go", "return m.mu.TryLock()",
		"ok := m.mu.TryLock(); if ok { simLocked(m, sys.GetCallerPC()) }; return ok"),
	after("sync/cond.go", `"sync/atomic"`, `; "internal/runtime/sys"`),
	after("sync/cond.go", "(&c.notify, t)\n\tc.L.Lock()", "; simRelocked(c.L, sys.GetCallerPC())"),
	after("sync/rwmutex.go", `"internal/race"`, `; "internal/runtime/sys"`),
	after("sync/rwmutex.go", "runtime_SemacquireRWMutex(&rw.writerSem, false, 0)\n\t}",
		"; simLocked(&rw.w, sys.GetCallerPC())"),

	// Files.
	replace("runtime/runtime.go", "int { return int(physPageSize) }", "int { return 4096 }"),
	retire("syscall/fs_wasip1.go", "Fsync"),
	retire("syscall/fs_wasip1.go", "openat"),
	after("syscall/fs_wasip1.go",
		"func Openat(dirFd int, path string, openmode int, perm uint32) (int, error) {",
		" if simIgnoresDir(dirFd, path) { return Open(path, openmode, perm) };"),
	retire("syscall/fs_wasip1.go", "Mkdir"),
	retire("syscall/fs_wasip1.go", "Chmod"),
	retire("syscall/fs_wasip1.go", "Fchmod"),
	retire("syscall/fs_wasip1.go", "Chown"),
	retire("syscall/fs_wasip1.go", "Fchown"),
	retire("syscall/fs_wasip1.go", "Lchown"),
	retire("syscall/fs_wasip1.go", "setDefaultMode"),
	retire("syscall/fs_wasip1.go", "Dup"),
	retire("syscall/fs_wasip1.go", "Dup2"),
	retire("syscall/fs_wasip1.go", "Pipe"),
	retire("syscall/syscall_wasip1.go", "Umask"),
	retire("os/pipe_wasm.go", "Pipe"),
	after("internal/syscall/unix/at_wasip1.go",
		"func Fchownat(dirfd int, path string, uid, gid int, flags int) error {",
		" return Fstatat(dirfd, path, new(syscall.Stat_t), flags);"),
	after("internal/syscall/unix/at_wasip1.go",
		"func Mkdirat(dirfd int, path string, mode uint32) error {",
		" return syscall.Mkdirat(dirfd, path, mode);"),
	after("internal/syscall/unix/at_wasip1.go",
		"func Fchmodat(dirfd int, path string, mode uint32, flags int) error {",
		" return syscall.Fchmodat(dirfd, path, mode, flags);"),
	// The kernel resolves "." and "..", which may follow a file or a symbolic link.
	replace("syscall/fs_wasip1.go", "path = joinPath(dir, path)\n\n\tfor",
		"path = dir + \"/\" + path\n\n\tfor"),
	replace("os/stat_wasip1.go", "fs.mode |= 0700", "fs.mode |= simMode(&fs.sys)"),
	replace("os/stat_wasip1.go", "fs.mode |= 0600", "fs.mode |= simMode(&fs.sys)"),
	replace("os/file_unix.go", "pollable := kind == kindOpenFile || ", "pollable := "),

	// Types and constants are those of Linux; see [builder.completeSyscall].
	replace("syscall/syscall_wasip1.go", "type Rusage struct", "type _ struct"),
	replace("syscall/syscall_wasip1.go", "type SysProcAttr struct", "type _ struct"),
	replace("syscall/syscall_wasip1.go", "type Signal uint8", "type Signal int"),
	replace("syscall/syscall_wasip1.go", "RLIMIT_NOFILE = iota", "_ = iota"),
	replace("syscall/syscall_wasip1.go", "type Dirent struct", "type WASIDirent struct"),
	{"syscall/syscall_wasip1.go", 4, "Dirent{}", "WASIDirent{}"},
	replace("syscall/dirent.go", "Dirent{}", "WASIDirent{}"),
	replace("os/dir_unix.go", "syscall.Dirent{}", "syscall.WASIDirent{}"),
	{"os/dirent_wasip1.go", 5, "syscall.Dirent{}", "syscall.WASIDirent{}"},
	{"internal/poll/fd_wasip1.go", 4, "syscall.Dirent{}", "syscall.WASIDirent{}"},
	replace("syscall/fs_wasip1.go", "Size     uint64\n\tAtime", "Size int64\n\tAtime"),
	replace("syscall/fs_wasip1.go", "Mode int\n", "Mode, _ uint32\n"),
	after("syscall/fs_wasip1.go", "Gid uint32",
		"; Rdev uint64; Blksize, Blocks int64; Atim, Mtim, Ctim Timespec"),

	// Calls by number, and calls that are not implemented.
	retire("syscall/syscall_wasip1.go", "Syscall"),
	retire("syscall/syscall_wasip1.go", "Syscall6"),
	retire("syscall/syscall_wasip1.go", "RawSyscall"),
	retire("syscall/syscall_wasip1.go", "RawSyscall6"),
	{"syscall/syscall_wasip1.go", 7, "0, ENOSYS", "0, SimNotImplemented()"},
	{"syscall/net_wasip1.go", 13, "ENOSYS", "SimNotImplemented()"},

	// Errors are those of Linux.
	replace("syscall/tables_wasip1.go", "var errorstr =", "var _ ="),
	after("syscall/syscall_wasip1.go", "return e == ENOSYS", " || e == ENOTSUP"),
	{"syscall/fs_wasip1.go", 11, "\"\" {\n\t\treturn EINVAL", "\"\" {\n\t\treturn ENOENT"},
	replace("syscall/fs_wasip1.go", "return -1, EINVAL", "return -1, ENOENT"),
	replace("syscall/fs_wasip1.go", "return 0, EINVAL", "return 0, ENOENT"),
	replace("os/file_open_wasip1.go", "syscall.EINVAL", "syscall.ENOENT"),
	replace("net/fd_fake.go", `"fd_read"`, `"read"`),
	replace("net/fd_fake.go", `"fd_write"`, `"write"`),

	// The process.
	after("runtime/panic.go", "func startpanic_m() bool {", " simPanicking();"),
	after("runtime/panic.go", "p.recovered = true", "; simRecover(p, sys.GetCallerPC())"),
	after("net/fd_fake.go", "func (fd *netFD) Read(p []byte) (n int, err error) {",
		" simReading();"),
	retire("syscall/syscall_wasip1.go", "Getpid"),
	retire("syscall/syscall_wasip1.go", "Getrlimit"),
	replace("syscall/syscall_wasip1.go", `return "wasip1", nil`,
		`name, _ := Getenv("HOSTNAME"); return name, nil`),
	replace("os/executable_wasm.go", `return "", errors.New(`,
		`return "/srv/server", nil; return "", errors.New(`),

	// Signals. The runtime's own implementation spins on wasip1.
	replace("syscall/syscall_wasip1.go", "ProcExit(128 + int32(signum))",
		"if simIsFatal(signum) { ProcExit(128 + int32(signum)) }"),
	replace("os/signal/signal.go", "\tsignalWaitUntilIdle()", ""),
	replace("os/signal/signal_unix.go", "watchSignalLoop = loop", ""),
	replace("os/signal/signal_unix.go", "signal_enable(uint32(sig))", "simHandle(sig, false)"),
	replace("os/signal/signal_unix.go", "signal_disable(uint32(sig))", "simHandle(sig, false)"),
	replace("os/signal/signal_unix.go", "signal_ignore(uint32(sig))", "simHandle(sig, true)"),
	replace("os/signal/signal_unix.go", "signal_ignored(uint32(sig))", "simIgnored[sig]"),

	// Sockets.
	replace("net/net_fake.go", "func socket(", "func fakeSocket("),
	after("net/fd_fake.go", `netfd = newFD("tcp", d)`,
		"; netfd.setAddr(netfd.simAddr(false), netfd.simAddr(true))"),
	// The name of a Unix socket need not contain a directory.
	replace("net/net_fake.go", "if sa.Name != \"\" {\n\t\t\ti :=", "if false {\n\t\t\ti :="),
	retire("net/sockopt_fake.go", "setLinger"),
	retire("net/sockopt_fake.go", "setKeepAlive"),
	retire("net/tcpsockopt_stub.go", "setKeepAliveIdle"),
	retire("net/tcpsockopt_stub.go", "setKeepAliveInterval"),
	retire("net/tcpsockopt_stub.go", "setKeepAliveCount"),
	{"net/file_wasip1.go", 2, "fd := newPollFD(net, pfd)",
		"fd := newPollFD(net, pfd); fd.setAddr(fd.simAddr(false), fd.simAddr(true))"},
	{"net/sockopt_fake.go", 4, "syscall.ENOPROTOOPT", "nil"},
	replace("net/sockopt_fake.go", `"syscall"`, `_ "syscall"`),
	{"net/tcpsockopt_stub.go", 4, "syscall.ENOPROTOOPT", "nil"},
	replace("net/tcpsockopt_stub.go", `"syscall"`, `_ "syscall"`),
	retire("syscall/net_wasip1.go", "GetsockoptInt"),
	retire("syscall/net_wasip1.go", "SetsockoptInt"),
	retire("net/interface_stub.go", "interfaceTable"),
	retire("net/interface_stub.go", "interfaceAddrTable"),
	replace("net/http/transport_default_wasm.go", "return nil", "return dialer.DialContext"),

	// Name lookup reads only /etc/hosts. Every DNS query fails as it does for an invalid name.
	after("net/conf.go", "func (c *conf) lookupOrder(r *Resolver, hostname string) "+
		"(ret hostLookupOrder, dnsConf *dnsConfig) {", " return hostLookupFiles, nil;"),
	{"net/dnsclient_unix.go", 2, "if !isDomainName(name) {", "if true {"},
}

// standardFiles returns the changed and added files of the standard library in goroot, by their
// slash-separated paths below src.
func standardFiles(goroot string) (map[string][]byte, error) {
	files := map[string][]byte{}
	for name, source := range additions {
		files[name] = overlayFile(source)
	}
	for _, e := range edits {
		text, ok := files[e.file]
		if !ok {
			var err error
			if text, err = os.ReadFile(filepath.Join(goroot, "src", e.file)); err != nil {
				return nil, err
			}
		}
		if n := bytes.Count(text, []byte(e.old)); n != e.count {
			return nil, fmt.Errorf("%s contains %q %d times, want %d", e.file, e.old, n, e.count)
		}
		files[e.file] = bytes.ReplaceAll(text, []byte(e.old), []byte(e.new))
	}
	return files, nil
}
