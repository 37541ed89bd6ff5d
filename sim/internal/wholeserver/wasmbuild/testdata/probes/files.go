package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

func put(name, text string) string {
	must(0, os.WriteFile(name, []byte(text), 0o644))
	return name
}

func get(name string) string               { return fmt.Sprintf("%q", must(os.ReadFile(name))) }
func open(name string, flags int) *os.File { return must(os.OpenFile(name, flags, 0o644)) }
func rw(name string) *os.File              { return open(name, os.O_RDWR|os.O_CREATE) }

const readOnly, readWrite = syscall.PROT_READ, syscall.PROT_READ | syscall.PROT_WRITE

func mmap(f *os.File, size, prot int) []byte {
	return must(syscall.Mmap(int(f.Fd()), 0, size, prot, syscall.MAP_SHARED))
}

func files() {
	b := make([]byte, 16)
	probe("excl", func() any {
		return errorOf(os.OpenFile(put("a", "x"), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o644))
	})
	for _, name := range []string{"a", "missing"} {
		probe("root-chown-"+name, func() any {
			root := must(os.OpenRoot("."))
			defer root.Close()
			return []any{textOf(root.Chown(name, -1, -1)), textOf(root.Lchown(name, -1, -1))}
		})
	}
	probe("missing", func() any {
		_, e := os.Open("no/x")
		return []any{textOf(e), os.IsNotExist(e)}
	})
	probe("notdir", func() any { return errorOf(os.Open("a/x")) })
	probe("trailing-slash", func() any { return errorOf(os.Stat("a/")) })
	must(0, os.MkdirAll("dots/in", 0o755))
	must(0, os.Symlink("dots/in", "dots-link"))
	put("dots/target", "x")
	for name, path := range map[string]string{
		"dot-after-file":       "a/.",
		"dotdot-after-missing": "no/../a",
		"dotdot-after-symlink": "dots-link/../target",
	} {
		probe(name, func() any { return errorOf(os.Stat(path)) })
	}
	probe("empty-name", func() any { return errorOf(os.Open("")) })
	probe("long-name", func() any { return errorOf(os.Create(strings.Repeat("n", 300))) })
	probe("read-wronly", func() any { return errorOf(open("a", os.O_WRONLY).Read(b)) })
	probe("read-wronly-append", func() any {
		return errorOf(io.ReadAll(open("a", os.O_WRONLY|os.O_APPEND)))
	})
	probe("write-rdonly", func() any { return errorOf(open("a", os.O_RDONLY).Write(b)) })
	probe("write-append-without-wronly", func() any {
		return errorOf(open("a0", os.O_CREATE|os.O_APPEND).Write(b))
	})
	probe("truncate-rdonly", func() any { return textOf(open("a", os.O_RDONLY).Truncate(0)) })
	probe("sync-rdonly", func() any { return textOf(open("a", os.O_RDONLY).Sync()) })
	probe("sync-dir", func() any { return textOf(must(os.Open(".")).Sync()) })
	probe("sync-closed", func() any {
		f := rw("a")
		f.Close()
		return textOf(f.Sync())
	})
	probe("open-dir-rw", func() any { return errorOf(os.OpenFile(".", os.O_RDWR, 0)) })
	probe("open-dir-flag", func() any { return errorOf(os.OpenFile(".", syscall.O_DIRECTORY, 0)) })
	probe("read-dir", func() any { return errorOf(must(os.Open(".")).Read(b)) })
	probe("append-after-seek", func() any {
		f := open(put("b", "abc"), os.O_RDWR|os.O_APPEND)
		f.Seek(0, 0)
		f.WriteString("d")
		return []any{get("b"), must(f.Seek(0, 1))}
	})
	probe("append-after-truncate", func() any {
		f := open(put("b", "abc"), os.O_RDWR|os.O_APPEND)
		f.WriteString("d")
		f.Truncate(1)
		f.WriteString("e")
		return get("b")
	})
	probe("write-after-truncate", func() any {
		f := rw("c")
		f.WriteString("abc")
		f.Truncate(0)
		f.WriteString("d")
		return get("c")
	})
	probe("shrink-grow", func() any {
		f := rw(put("c", "abcd"))
		f.Truncate(1)
		f.Truncate(3)
		return get("c")
	})
	probe("os-truncate", func() any {
		return []any{textOf(os.Truncate(put("c", "abcd"), 2)), get("c"), textOf(os.Truncate("nope", 0))}
	})
	probe("readat-short", func() any {
		n, e := rw(put("c", "abc")).ReadAt(b, 1)
		return []any{n, textOf(e)}
	})
	probe("seek-negative", func() any { return errorOf(rw("c").Seek(-1, 0)) })
	probe("rename-open", func() any {
		f := rw(put("d", "1"))
		os.Rename(put("e", "2"), "d")
		return []any{string(must(io.ReadAll(f))), get("d")}
	})
	probe("unlink-open", func() any {
		f := rw("f")
		os.Remove("f")
		f.WriteString("x")
		return []any{must(f.Stat()).Size(), textOf(f.Sync())}
	})
	probe("rename-dir-onto-full", func() any {
		os.MkdirAll("g/x", 0o755)
		os.Mkdir("h", 0o755)
		return []any{textOf(os.Rename("h", "g")), textOf(syscall.Rename("h", "g"))}
	})
	probe("rename-into-self", func() any { return textOf(os.Rename("g", "g/x/y")) })
	probe("remove-full", func() any {
		e := os.Remove("g")
		return []any{textOf(e), errors.Is(e, fs.ErrExist)}
	})
	probe("removeall", func() any {
		put("g/x/z", "1")
		return []any{textOf(os.RemoveAll("g")), errorOf(os.Stat("g"))}
	})
	probe("rename-dir-open", func() any {
		os.Mkdir("w.tmp", 0o755)
		d := must(os.Open("w.tmp"))
		put("w.tmp/1", "x")
		os.Rename("w.tmp", "w")
		return []any{textOf(d.Sync()), must(d.Readdirnames(-1))}
	})
	probe("link", func() any {
		e := os.Link(put("i", "1"), "j")
		return []any{
			textOf(e),
			os.SameFile(must(os.Stat("i")), must(os.Stat("j"))),
			must(os.Stat("i")).Sys().(*syscall.Stat_t).Nlink,
		}
	})
	probe("symlink", func() any { return textOf(os.Symlink("i", "k")) })
	probe("evalsymlinks", func() any {
		return errorOf(filepath.EvalSymlinks(must(filepath.Abs("i"))))
	})
	probe("mode-file", func() any {
		os.WriteFile("m", nil, 0o640)
		return must(os.Stat("m")).Mode()
	})
	probe("mode-dir", func() any {
		os.Mkdir("md", 0o750)
		return must(os.Stat("md")).Mode()
	})
	probe("chmod", func() any {
		e := os.Chmod("m", 0o400)
		return []any{textOf(e), must(os.Stat("m")).Mode(), textOf(rw("c").Chmod(0o600))}
	})
	probe("chown", func() any {
		return []any{textOf(os.Chown("m", os.Getuid(), os.Getgid())), textOf(rw("c").Chown(-1, -1))}
	})
	probe("chtimes", func() any {
		t := time.Unix(1e9, 0)
		e := os.Chtimes("m", t, t)
		return []any{textOf(e), must(os.Stat("m")).ModTime().Equal(t)}
	})
	probe("mtime", func() any {
		return time.Since(must(os.Stat(put("n", "x"))).ModTime()).Abs() < time.Second
	})
	probe("temp", func() any {
		f, e := os.CreateTemp(".", "t")
		return []any{textOf(e), textOf(os.Remove(f.Name()))}
	})
	probe("glob-walk", func() any {
		os.Mkdir("many", 0o755)
		for i := range 400 {
			put(fmt.Sprintf("many/%040d", i), "")
		}
		return []any{len(must(filepath.Glob("many/*"))), textOf(os.RemoveAll("many"))}
	})
	probe("chdir", func() any {
		os.Chdir("w")
		defer os.Chdir("..")
		return []any{get("1"), filepath.Base(must(os.Getwd()))}
	})
	probe("root", func() any {
		r := must(os.OpenRoot("w"))
		return []any{errorOf(r.Open("1")), errorOf(r.Open("../a"))}
	})
	probe("openat", func() any {
		const workingDir = -100
		must(0, syscall.Mkdirat(workingDir, "at", 0o755))
		must(syscall.Openat(workingDir, "at/1", syscall.O_CREAT|syscall.O_RDWR, 0o644))
		return errorOf(syscall.Openat(-1, must(filepath.Abs("at/1")), syscall.O_RDONLY, 0))
	})
	probe("copy", func() any {
		return []any{must(io.Copy(rw("o"), rw(put("p", "hello")))), get("o")}
	})
	probe("dup", func() any { return errorOf(syscall.Dup(int(rw("o").Fd()))) })
	probe("pipe", func() any {
		_, _, e := os.Pipe()
		return textOf(e)
	})
	probe("devnull", func() any {
		f := open(os.DevNull, os.O_WRONLY)
		return []any{errorOf(f.Write(b)), errorOf(os.Stat(os.DevNull))}
	})
	probe("stderr-sync", func() any { return textOf(os.Stderr.Sync()) })
	probe("flock-twice", func() any {
		f, g := rw("lock"), rw("lock")
		defer f.Close()
		return []any{
			textOf(syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)),
			textOf(syscall.Flock(int(g.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)),
		}
	})
	probe("fallocate", func() any {
		f := rw("q")
		return []any{
			textOf(syscall.Fallocate(int(f.Fd()), 0, 0, 8192)),
			textOf(syscall.Fallocate(int(f.Fd()), 1, 0, 1<<20)),
			must(f.Stat()).Size(),
			textOf(syscall.Fallocate(int(f.Fd()), 3, 0, 4096)),
		}
	})
	probe("osync", func() any {
		return errorOf(open("r", os.O_CREATE|os.O_WRONLY|os.O_SYNC).Write(b))
	})
	probe("odirect-unaligned", func() any {
		f, e := os.OpenFile("r", os.O_WRONLY|syscall.O_DIRECT, 0)
		if e != nil {
			return "open " + textOf(e)
		}
		return errorOf(f.Write(b[:3]))
	})
}

func mappings() {
	page := strings.Repeat("a", 8192)
	probe("mmap-sees-write", func() any {
		f := rw(put("s", page))
		m := mmap(f, 8192, readOnly)
		f.WriteAt([]byte("z"), 5)
		return string(m[4:7])
	})
	probe("mremap", func() any {
		const mayMove = 1
		f := rw(put("remapped", page))
		m := mmap(f, 4096, readWrite)
		m[0] = 'y'
		f.Truncate(1 << 20)
		at, size, errno := syscall.Syscall6(syscall.SYS_MREMAP,
			uintptr(unsafe.Pointer(&m[0])), 4096, 1<<20, mayMove, 0, 0)
		m = unsafe.Slice(*(**byte)(unsafe.Pointer(&at)), 1<<20)
		m[8192] = 'z'
		text := get("remapped")
		return []any{int(errno), size, string(m[:2]), text[:2], text[8192:8193]}
	})
	probe("read-sees-store", func() any {
		f := rw(put("t", page))
		m := mmap(f, 8192, readWrite)
		m[1] = 'z'
		return get("t")[:4]
	})
	probe("two-mappings", func() any {
		f := rw(put("u", page))
		m, r := mmap(f, 8192, readWrite), mmap(f, 8192, readOnly)
		m[1] = 'z'
		return string(r[:3])
	})
	probe("two-writable-mappings", func() any {
		f := rw(put("u2", page))
		m, r := mmap(f, 8192, readWrite), mmap(f, 8192, readWrite)
		m[0], r[1] = 'y', 'z'
		f.Sync()
		return get("u2")[:4]
	})
	probe("store-to-readonly-mapping", func() any {
		m := mmap(rw(put("v", page)), 8192, readOnly)
		m[0] = 1
		return "ok"
	})
	probe("load-after-munmap", func() any {
		m := mmap(rw(put("v2", page)), 8192, readOnly)
		syscall.Munmap(m)
		return m[0]
	})
	probe("store-beyond-eof", func() any {
		m := mmap(rw(put("v3", "a")), 8192, readWrite)
		m[5000] = 1
		return "ok"
	})
	probe("mmap-rw-of-rdonly", func() any {
		return errorOf(syscall.Mmap(int(must(os.Open("s")).Fd()), 0, 4096, readWrite, syscall.MAP_SHARED))
	})
	probe("mmap-unaligned", func() any {
		return errorOf(syscall.Mmap(int(rw("s").Fd()), 7, 4096, readOnly, syscall.MAP_SHARED))
	})
	probe("mmap-grow", func() any {
		f := rw("x")
		m := mmap(f, 1<<20, readWrite)
		f.Truncate(8192)
		m[5000] = 'k'
		f.Close()
		syscall.Munmap(m)
		return must(os.ReadFile("x"))[5000]
	})
}
