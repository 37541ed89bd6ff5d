package wasmbuild

import (
	"path/filepath"
	"testing"

	"raftkv/sim/internal/system/gobuild"
)

func TestCachingFailures(t *testing.T) {
	const lib, own, plugin = 0, 1, 2
	const undefined = "\na.go:1:1: undefined: x\n"
	for _, c := range []struct {
		name, stderr string
		change       func(*builder) // between the two builds
		compilations int
	}{
		{"a dependency", "# lib" + undefined, nil, 1},
		{"a dependency and the program", "# lib" + undefined + "# own" + undefined, nil, 1},
		{"bbolt", "# lib\na.go:1:1: undefined array length MaxAllocSize\n", nil, 1},
		{"an edit", "# lib" + undefined, func(b *builder) { b.packages[own].GoFiles = nil }, 1},
		{"a port", "# lib" + undefined, func(b *builder) { b.packages[lib].GoFiles = nil }, 2},
		{"a version", "# lib" + undefined, func(b *builder) { b.packages[lib].Module.Version = "v1" }, 2},
		{"a setting", "# lib" + undefined, func(b *builder) { b.key = []byte("tags") }, 2},
		{"the program", "# own" + undefined, nil, 2},
		{"an importer of the program", "# plugin" + undefined, nil, 2},
		{"a full disk", "# lib\nno space left on device\n", nil, 2},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, name := range []string{"XDG_CACHE_HOME", "HOME", "LocalAppData"} {
				t.Setenv(name, t.TempDir())
			}
			b := &builder{Server: Server{Dir: t.TempDir()}, goEnv: goEnv{GOMODCACHE: t.TempDir()}}
			for _, path := range []string{lib: "lib", own: "own", plugin: "plugin"} {
				b.packages = append(b.packages, &goPackage{
					ImportPath: path, Dir: filepath.Join(b.goEnv.GOMODCACHE, path), GoFiles: []string{"a.go"},
					Module: new(struct{ Path, Version, Dir, GoMod string }),
				})
			}
			b.packages[own].Dir = b.Dir
			b.packages[plugin].Imports = []string{"own"}
			compilations := 0
			compile := b.cachingFailures(func(string) error {
				compilations++
				return &gobuild.Error{Stderr: c.stderr}
			})
			want := compile("")
			if c.change != nil {
				c.change(b)
			}
			if got := compile(""); got.Error() != want.Error() || compilations != c.compilations {
				t.Errorf("got %q after %d compilations, want %q after %d", got, compilations, want, c.compilations)
			}
		})
	}
}
