package rules

import (
	"encoding/json"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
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

// TestEditingARuleRecompilesOnlyImporters checks that an edit of the protocol leaves the compiled
// form of its importers unchanged. The go command then takes all other packages from its cache.
func TestEditingARuleRecompilesOnlyImporters(t *testing.T) {
	original, err := filepath.Abs(filepath.Join(root, "raft", "election.go"))
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(original)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	edited, overlay := filepath.Join(dir, "election.go"), filepath.Join(dir, "overlay.json")
	replace, _ := json.Marshal(map[string]any{"Replace": map[string]string{original: edited}})
	for name, data := range map[string][]byte{
		edited:  []byte(strings.Replace(string(text), "return m.LastLogIndex >= own.Index", "\nreturn true", 1)),
		overlay: replace,
	} {
		if err := os.WriteFile(name, data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	before, after := contentIDs(t), contentIDs(t, "-overlay", overlay)
	if before[module+"raft"] == after[module+"raft"] {
		t.Fatal("the edit does not change raft")
	}
	for pkg := range before {
		if pkg != module+"raft" && before[pkg] != after[pkg] {
			t.Errorf("the edit changes %s, so its importers are recompiled; see raft/node.go", pkg)
		}
	}
}

// contentIDs compiles package inspect and its dependencies, which include most importers of raft.
// It returns the hash of each result, which is the last part of a build ID.
func contentIDs(t *testing.T, flags ...string) map[string]string {
	args := append([]string{"list", "-export", "-deps", "-f", "{{.ImportPath}} {{.BuildID}}"}, flags...)
	out, err := exec.Command("go", append(args, module+packagePath("render/inspect"))...).Output()
	if err != nil {
		t.Fatal(err)
	}
	ids := map[string]string{}
	for line := range strings.Lines(string(out)) {
		pkg, id, _ := strings.Cut(strings.TrimSpace(line), " ")
		ids[pkg] = path.Base(id)
	}
	return ids
}
