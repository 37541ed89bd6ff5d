package wasmbuild

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
)

const notLinux = "//go:build !linux\n\npackage p\n"

func TestSelection(t *testing.T) {
	offline(t)
	cases := []struct{ name, linux, obstacle string }{
		{"plain", `// It does not read "/proc".`, ""},
		{"signals", `import ("os/signal"; "syscall"); func f() { signal.Ignore(syscall.Signal(1)) }`, ""},
		{"statfs", `import "syscall"; var _ = syscall.Statfs("/system", nil)`, ""},
		{"helped", `import _ "app/helper"`, ""},
		{"storage", `import "syscall"; var _, _ = syscall.Fdatasync(0), syscall.Sysinfo(nil)`, ""},
		{"epoll", `import sys "syscall"; var _, _ = sys.EpollCreate1(0)`, "sys.EpollCreate1"},
		{"socket", `import "syscall"; var _, _ = syscall.Socket(0, 0, 0)`, "syscall.Socket"},
		{"number", `import "syscall"; var _, _, _ = syscall.Syscall(13, 0, 0, 0)`, "syscall.Syscall"},
		{"proc", `const stat = "/proc/self/stat"`, "/proc"},
		{"linked", "//go:linkname f runtime.f\nfunc f()", "go:linkname"},
		{"indirect", `import _ "app/cgroup"`, "app/cgroup"},
		{"lost", `import _ "example.com/lost"`, "example.com/lost"},
	}
	files := map[string]string{
		"go.mod": "module app\ngo 1.26\n", "helper/a.go": "package helper",
		"cgroup/a.go": "package cgroup\nconst root = `/sys/fs/cgroup`",
	}
	var imports []string
	for _, c := range cases {
		files[c.name+"/a_linux.go"], files[c.name+"/other.go"] = "package p\n"+c.linux, notLinux
		imports = append(imports, "app/"+c.name)
	}
	files["main.go"] = mainWith(imports...)
	b := load(t, Server{Dir: writeTree(t, files), Package: "."})
	for _, c := range cases {
		path := "app/" + c.name
		want := "a_linux_.go"
		if c.obstacle != "" {
			want = "other.go"
		}
		i := slices.IndexFunc(b.packages, func(p *goPackage) bool { return p.ImportPath == path })
		got := b.packages[i].GoFiles
		obstacle := b.ports[path].obstacle
		if !slices.Equal(got, []string{want}) || obstacle != c.obstacle {
			t.Errorf("%s: got %q and the obstacle %q, want %s and %q", path, got, obstacle, want, c.obstacle)
		}
		if isListed := strings.Contains(b.unported(), path+":"); isListed != (c.obstacle != "") {
			t.Errorf("%s: listed = %v in %q", path, isListed, b.unported())
		}
	}
}

// TestStubsAreKept checks that a file only for wasip1 is used, and that the rest of its package still
// gets the files for Linux.
func TestStubsAreKept(t *testing.T) {
	offline(t)
	const unless = "//go:build !wasip1\n\npackage p\n"
	b := load(t, Server{Package: ".", Dir: writeTree(t, map[string]string{
		"go.mod":  "module app\ngo 1.26\n",
		"main.go": mainWith("app/named", "app/tagged", "app/storage"),

		"named/host.go": unless, "named/host_wasip1.go": "package p",
		"named/signal.go": "//go:build !wasm\n\npackage p", "named/signal_wasm.go": "package p",
		"tagged/host.go": unless, "tagged/stub.go": "//go:build wasip1\n\npackage p",
		"storage/sync.go":        unless + `import "syscall"; var _ = syscall.Fdatasync(0)`,
		"storage/sync_wasip1.go": "package p",
	})})
	for path, want := range map[string][]string{
		"app/named": {"host_wasip1.go", "signal_.go"}, "app/tagged": {"stub.go"}, "app/storage": {"sync_.go"},
	} {
		p := b.packages[slices.IndexFunc(b.packages, func(p *goPackage) bool { return p.ImportPath == path })]
		if warning := b.stubWarnings(p); !slices.Equal(p.GoFiles, want) || (warning != "") != (path == "app/storage") {
			t.Errorf("%s: got %q and the warning %q, want %q", path, p.GoFiles, warning, want)
		}
	}
}

func TestBodyMax(t *testing.T) {
	want := fmt.Sprintf("= %d << 20", BodyMax>>20)
	if !regexp.MustCompile(`bodyMax +` + want).Match(overlayFile("http")) {
		t.Errorf("the client lacks bodyMax %s", want)
	}
}

// A package gets its files for wasip1 back if those for Linux, or their imports, do not compile.
func TestOptionalPortIsReverted(t *testing.T) {
	deeptest.Only(t, "compiles the standard library")
	offline(t)
	root := writeTree(t, map[string]string{
		"go.mod":  "module app\ngo 1.26\n",
		"main.go": mainWith("app/direct", "app/indirect", "app/proc"),

		"direct/a_linux.go":   "package p\nvar _ = missing",
		"direct/a_freebsd.go": "package p",
		"direct/a_wasm.go":    "package p\nfunc init() { println(`the first fallback`) }",
		"indirect/a_linux.go": "package p\nimport _ \"app/broken\"",
		"indirect/other.go":   notLinux + "func init() { println(`the second fallback`) }",
		"proc/a_linux.go":     "package p\nconst _ = `/proc`",
		"proc/other.go":       notLinux,
		"broken/a.go":         "package broken\nvar _ = missing",
	})
	s := Server{Dir: root, Package: "."}
	module := build(t, s)
	for _, want := range []string{"the first fallback", "the second fallback"} {
		if !bytes.Contains(module, []byte(want)) {
			t.Errorf("the module lacks %s", want)
		}
	}
	cached, _ := s.Build(t.Context())
	list, _ := os.ReadFile(filepath.Join(filepath.Dir(cached), unportedName))
	if !regexp.MustCompile(`^app/proc: .*\n$`).Match(list) {
		t.Errorf("a cached build lists %q, want only app/proc", list)
	}
}
