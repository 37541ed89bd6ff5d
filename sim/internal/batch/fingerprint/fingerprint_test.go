package fingerprint

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"raftkv/kv"
	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal"
	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/system/linked"
	"raftkv/sim/internal/testutil/deeptest"
)

// read returns a mutable copy of files.
func read(t *testing.T, files fs.FS) fstest.MapFS {
	t.Helper()
	all := fstest.MapFS{}
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := fs.ReadFile(files, name)
		all[name] = &fstest.MapFile{Data: data}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func hashed(files fs.FS) [sha256.Size]byte {
	var b bytes.Buffer
	hashText(&b, "raft", files)
	return sha256.Sum256(b.Bytes())
}

// TestWhatCounts checks that the hash changes if one comparison in the code changes. Comments, test
// files, line endings, and indentation must not affect it.
func TestWhatCounts(t *testing.T) {
	want := hashed(raft.Source)
	const comparison = "m.Term < n.CurrentTerm"
	found := false
	for name, file := range read(t, raft.Source) {
		if !isSource(name) {
			continue
		}
		data := string(file.Data)
		for _, test := range []struct {
			data    string
			changes bool
		}{
			{data + "\n// One comment more.\n", false},
			{strings.ReplaceAll(data, "\n", "\r\n"), false},
			{strings.ReplaceAll(data, "\t", "  "), false},
			{strings.ReplaceAll(data, comparison, strings.Replace(comparison, "<", "<=", 1)),
				strings.Contains(data, comparison)},
		} {
			files := read(t, raft.Source)
			files[name] = &fstest.MapFile{Data: []byte(test.data)}
			files["more_test.go"] = &fstest.MapFile{Data: []byte("package raft")}
			if got := hashed(files); (got != want) != test.changes {
				t.Errorf("%s: want other sources: %v, got them: %v", name, test.changes, !test.changes)
			}
			found = found || test.changes
		}
	}
	if !found {
		t.Errorf("nothing in raft compares %s", comparison)
	}
}

// TestOnlyListedPackagesCount checks that only the internal packages that can affect a run are
// hashed, although the binary embeds all of them.
func TestOnlyListedPackagesCount(t *testing.T) {
	for name, want := range map[string]bool{
		"world/new.go": true, "world/disk/journal/new.go": true, "world/unlisted/new.go": false,
		"apps/zoo/new.go": false, "wholeserver/kernel/new.go": true, "wholeserver/goserver/new.go": true,
	} {
		var b bytes.Buffer
		hashInternal(&b, fstest.MapFS{name: {Data: []byte("package p")}})
		if got := b.Len() > 0; got != want {
			t.Errorf("%s is hashed: %v, want %v", name, got, want)
		}
	}
}

// TestPackagesBelowRaftAndKV adds a package to a copy of each directory. Either the package must be embedded, or its
// absence must be noticed, so that the executable is hashed.
func TestPackagesBelowRaftAndKV(t *testing.T) {
	if !hashPublic(io.Discard) {
		t.Error("raft or kv imports a package that neither embeds: move it below one, and see source.go there")
	}
	for dir, source := range map[string]fs.FS{"raft": raft.Source, "kv": kv.Source} {
		for added, want := range map[string]bool{"tracker": true, "api/quorum": false, "a/b/c/d": false} {
			files := read(t, source)
			files["user.go"] = &fstest.MapFile{
				Data: fmt.Appendf(nil, "package %s; import _ %q", dir, path.Join(module, dir, added)),
			}
			files[added+"/request.go"] = &fstest.MapFile{Data: []byte("package p")}
			kept := embedded(t, files)
			if got := (sourceTrees{dir: kept}).hasImportsOf(kept); got != want {
				t.Errorf("with %s/%s, the embedded source is complete: %t, want %t", dir, added, got, want)
			}
		}
	}
}

// TestImportsFromOtherDirectories checks that an import of a package of the module that is not
// embedded is noticed, also if it is indirect.
func TestImportsFromOtherDirectories(t *testing.T) {
	for imported, want := range map[string]bool{
		"raftkv/quorum": false, "raftkv/internal/quorum": false, "raftkv/raftutil": false, "raftkv": false,
		"raftkv/tracker": false, "raftkv/kv/missing": false,
		"raftkv/kv": true, "raftkv/kv/api": true, "raftkv/raft/tracker": true, "raftkvx/quorum": true, "slices": true,
	} {
		for _, importer := range []string{"user.go", "tracker/user.go"} {
			empty := &fstest.MapFile{Data: []byte("package p")}
			files := fstest.MapFS{
				"tracker/tracker.go": empty, importer: {Data: fmt.Appendf(nil, "package p; import _ %q", imported)},
			}
			trees := sourceTrees{"raft": files, "kv": fstest.MapFS{"kv.go": empty, "api/api.go": empty}}
			if got := trees.hasImportsOf(files); got != want {
				t.Errorf("raft/%s imports %s: the source is complete: %t, want %t", importer, imported, got, want)
			}
		}
	}
}

func TestShortNamesAreEmbedded(t *testing.T) {
	names := map[string]bool{
		"x.go": true, "t.go": true, "ast.go": true, "rest.go": true, "test.go": true, "api/t.go": true,
		".#raft.go": false, "api/._doc.go": false,
	}
	for dir, source := range map[string]fs.FS{"raft": raft.Source, "kv": kv.Source} {
		files := read(t, source)
		for name := range names {
			files[name] = &fstest.MapFile{Data: []byte("package p")}
		}
		kept := embedded(t, files)
		for name, want := range names {
			if got := kept[name] != nil; got != want {
				t.Errorf("%s/%s is embedded: %t, want %t", dir, name, got, want)
			}
		}
	}
}

func TestHasBuildConstraint(t *testing.T) {
	for _, test := range []struct {
		name, start string
		want        bool
	}{
		{"on.go", "//go:build eager\n", true},
		{"api/off.go", "// A comment.\r\n\r\n//go:build\t!eager\r\n", true},
		{"old.go", "// +build eager\n", true},
		{"log_" + runtime.GOOS + ".go", "", true},
		{"log_" + runtime.GOARCH + ".go", "", true},
		{"slow_test.go", "//go:build slow\n", false},
		{"follower_reads.go", "// build a request", false},
	} {
		files := fstest.MapFS{test.name: {Data: []byte(test.start + "\npackage p")}}
		if got := hasBuildConstraint(files); got != test.want {
			t.Errorf("%s with %q: got %t, want %t", test.name, test.start, got, test.want)
		}
	}
}

// embedded returns the files that the package at the root of files embeds.
func embedded(t *testing.T, files fstest.MapFS) fstest.MapFS {
	list := exec.Command("go", "list", "-e", "-f", `{{join .EmbedFiles " "}}`, "source.go")
	list.Dir = t.TempDir()
	if err := os.CopyFS(list.Dir, files); err != nil {
		t.Fatal(err)
	}
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	kept := fstest.MapFS{}
	for name := range strings.FieldsSeq(string(out)) {
		kept[name] = files[name]
	}
	return kept
}

func TestTheRuntimeOfModulesCounts(t *testing.T) {
	defer func(saved fs.FS) { linked.Wasm = saved }(linked.Wasm)
	names := map[string]bool{}
	for _, text := range []string{"package wasm", "package wasm; var a int"} {
		linked.Wasm = fstest.MapFS{"wasi.go": {Data: []byte(text)}}
		name, err := compute(nil, new(debug.BuildInfo))
		if err != nil || names[name] {
			t.Errorf("%q: fingerprint %s and error %v, want a new fingerprint", text, name, err)
		}
		names[name] = true
	}
}

// TestModules checks that the fingerprint depends on the version and checksum of each dependency or
// its replacement. If the contents of a dependency or guest are unknown, the executable is hashed
// instead.
func TestModules(t *testing.T) {
	defer func(source embed.FS) { internal.Source = source }(internal.Source)
	internal.Source = embed.FS{} // hashing it for each name would take seconds
	dependency := func(path, version, sum string) *debug.Module {
		return &debug.Module{Path: path, Version: version, Sum: sum}
	}
	replaced := func(path string, by *debug.Module) *debug.Module {
		return &debug.Module{Path: path, Version: "v1.0.0", Replace: by}
	}
	const toml, other = "github.com/pelletier/go-toml/v2", "example.org/wise"
	paxos := guest.Protocol{Name: "paxos", Source: fstest.MapFS{"a.go": {Data: []byte("package paxos")}}}
	changed := guest.Protocol{Name: "paxos", Source: fstest.MapFS{"a.go": {Data: []byte("package paxos; var a int")}}}
	sourceless := guest.Protocol{Name: "paxos"}
	name := func(guests []guest.Protocol, deps ...*debug.Module) string {
		got, err := compute(guests, &debug.BuildInfo{Deps: deps})
		if err != nil {
			t.Fatal(err)
		}
		return got
	}
	names := map[string]int{}
	for i, same := range [][]string{
		{name(nil), name(nil, dependency(other, "v1.0.0", "h1:a")), name(nil, dependency(module, "v1.0.0", "h1:a"))},
		{name(nil, dependency(toml, "v1.0.0", "h1:a"))},
		{name(nil, dependency(toml, "v1.0.0", "h1:b"))},
		{name(nil, dependency(toml, "v1.0.1", "h1:b")),
			name(nil, replaced(toml, dependency(toml, "v1.0.1", "h1:b")))},
		{name(nil, replaced(toml, dependency("../toml", "(devel)", ""))), name([]guest.Protocol{sourceless})},
		{name([]guest.Protocol{paxos}),
			name([]guest.Protocol{paxos}, replaced(other, dependency("../wise", "(devel)", "")))},
		{name([]guest.Protocol{paxos}, dependency(other, "v1.0.0", "h1:a"))},
		{name([]guest.Protocol{changed})},
	} {
		for _, got := range same {
			if before, known := names[got]; known && before != i {
				t.Errorf("%d and %d have one name", before, i)
			}
			names[got] = i
		}
		if len(slices.Compact(same)) != 1 {
			t.Errorf("%d has several names", i)
		}
	}
}

// TestBorrowed checks that the variable dependencies lists exactly the third-party modules that a
// sweep uses.
func TestBorrowed(t *testing.T) {
	const modules = "{{with .Module}}{{.Path}}{{end}}"
	out, err := exec.Command("go", "list", "-deps", "-f", modules, "../../apps/sweep",
		"../../wholeserver/goserver").Output()
	if err != nil {
		t.Fatal(err)
	}
	want := slices.Compact(slices.Sorted(slices.Values(strings.Fields(string(out)))))
	// Wazero only maps memory with x/sys, and not on every platform.
	want = slices.DeleteFunc(want, func(path string) bool { return path == "golang.org/x/sys" })
	if got := append(slices.Clone(dependencies), module); !slices.Equal(got, want) {
		t.Errorf("they are %q, want %q", got, want)
	}
}

// TestNameOfAProgram checks that the fingerprint is independent of build flags and architecture,
// but changes if a comparison in package raft is modified.
func TestNameOfAProgram(t *testing.T) {
	deeptest.Only(t, "it builds all of the command several times")
	t.Parallel()
	dir := t.TempDir()
	root, err := filepath.Abs("../../../..")
	if err != nil {
		t.Fatal(err)
	}
	noRevision := []string{"build", "-buildvcs=false"} // a commit hash looks like a fingerprint
	// The settings match those of other tests, so that the builds share the build cache.
	name := func(env string, flags ...string) string {
		program := filepath.Join(dir, "sim")
		build := exec.Command("go", slices.Concat(noRevision, []string{"-o", program}, flags, []string{"./sim"})...)
		build.Dir = root
		build.Env = append(build.Environ(), strings.Fields(env)...)
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		out, err := exec.Command(program, "version").Output()
		if err != nil {
			t.Logf("the binary for %q does not run here: %v", env, err)
			return ""
		}
		return regexp.MustCompile(`\b[0-9a-f]{12}\b`).FindString(string(out))
	}
	want := name("")
	if want == "" {
		t.Fatal("it prints none")
	}
	other := append(strings.Fields(gobuild.Flags), "-gcflags=-N -l", "-ldflags=-s -w")
	if got := name("CGO_ENABLED=0", other...); got != want {
		t.Errorf("with other flags it is %s, not %s", got, want)
	}
	file := filepath.Join(root, "raft", "raft.go")
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	changed := filepath.Join(dir, "raft.go")
	overlay, err := json.Marshal(map[string]map[string]string{"Replace": {file: changed}})
	if err != nil {
		t.Fatal(err)
	}
	for name, data := range map[string][]byte{
		changed: bytes.Replace(data, []byte(" < "), []byte(" <= "), 1), filepath.Join(dir, "overlay"): overlay,
	} {
		if err := os.WriteFile(name, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if after := name("", "-overlay", filepath.Join(dir, "overlay")); after == "" || after == want {
		t.Errorf("the fingerprint is %q, and %q after an operator in raft/raft.go changed", want, after)
	}
	if got := name("CGO_ENABLED=0 GOARCH=386"); got != want && got != "" {
		t.Errorf("for another machine it is %s, not %s", got, want)
	}
}
