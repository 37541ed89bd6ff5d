package rules

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
)

// slowPackages lists packages that would each add about a CPU second or more to a first build. The
// program needs none of them, but a library could import one for a feature that we do not use.
var slowPackages = []string{
	"archive/tar", "crypto/tls", "encoding/gob", "go/ast", "go/parser", "go/printer", "net/http", "os/user",
	toml,
}

func TestSlowPackagesAreNotLinked(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", "-f", "{{.ImportPath}} {{join .Imports \" \"}}",
		module+"sim").Output()
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(out)) {
		packages := strings.Fields(line)
		for _, imported := range packages[1:] {
			if slices.Contains(slowPackages, imported) {
				t.Errorf("%s imports %s, which is slow to compile", packages[0], imported)
			}
		}
	}
}

// recompiledMax limits the packages of sim that an edit of the protocol or the store recompiles.
const recompiledMax = 5

// TestEditsRecompileFewPackages tries edits that change how a package is described to its
// importers: each adds to its main type, or moves the declarations below that type.
func TestEditsRecompileFewPackages(t *testing.T) {
	deeptest.OnlyFull(t, "it compiles sim several times")
	before := actionIDs(t)
	for _, subject := range []struct{ pkg, file, typ string }{
		{"raft", "raft.go", "Node"},
		{"kv", "store.go", "Store"},
	} {
		declaration := "type " + subject.typ + " struct {\n"
		for _, edit := range []struct{ name, replacement string }{
			{"function", "func (x *" + subject.typ + ") Added() { println(x) }\n\n" + declaration},
			{"field", declaration + "\tadded []string\n"},
			{"comment", "// Added.\n" + declaration},
		} {
			t.Run(subject.pkg+"/"+edit.name, func(t *testing.T) {
				file := filepath.Join(root, subject.pkg, subject.file)
				var recompiled []string
				for pkg, id := range actionIDs(t, "-overlay", overlayWith(t, file, declaration, edit.replacement)) {
					if id != before[pkg] {
						recompiled = append(recompiled, pkg)
					}
				}
				slices.Sort(recompiled)
				t.Logf("recompiled %d packages: %v", len(recompiled), recompiled)
				if !slices.Contains(recompiled, module+subject.pkg) || len(recompiled) > recompiledMax {
					t.Errorf("want %s and at most %d in all; see package builtin", subject.pkg, recompiledMax)
				}
			})
		}
	}
}

// overlayWith returns the path of an overlay for the go command that replaces text in a file.
func overlayWith(t *testing.T, file, text, replacement string) string {
	file, err := filepath.Abs(file)
	if err != nil {
		t.Fatal(err)
	}
	source, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	edited := filepath.Join(dir, "edited.go")
	overlay := filepath.Join(dir, "overlay.json")
	replace, _ := json.Marshal(map[string]any{"Replace": map[string]string{file: edited}})
	for name, data := range map[string][]byte{
		edited:  []byte(strings.Replace(string(source), text, replacement, 1)),
		overlay: replace,
	} {
		if err := os.WriteFile(name, data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return overlay
}

// actionIDs compiles sim, and returns for each package the hash of the compiler's inputs, which is
// the first part of a build ID. The go command recompiles a package if that hash changes.
func actionIDs(t *testing.T, flags ...string) map[string]string {
	args := append([]string{"list", "-export", "-deps", "-f", "{{.ImportPath}} {{.BuildID}}"}, flags...)
	cmd := exec.Command("go", append(args, module+"sim")...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	ids := map[string]string{}
	for line := range strings.Lines(string(out)) {
		pkg, id, _ := strings.Cut(strings.TrimSpace(line), " ")
		ids[pkg], _, _ = strings.Cut(id, "/")
	}
	return ids
}
