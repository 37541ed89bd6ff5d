package main_test

import (
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal"
)

// module is the prefix of this repository's import paths.
const module = "raftkv/"

// A listedPackage is a package of this module, as go list reports it.
type listedPackage struct {
	ImportPath                                         string
	GoFiles, IgnoredGoFiles, EmbedFiles, EmbedPatterns []string
}

// dir returns the directory of the package, relative to the root of the repository.
func (p *listedPackage) dir() string { return strings.TrimPrefix(p.ImportPath, module) }

// sources returns the names of the package's source files for all platforms.
func (p *listedPackage) sources() []string {
	return slices.DeleteFunc(slices.Concat(p.GoFiles, p.IgnoredGoFiles), func(name string) bool {
		return strings.HasSuffix(name, "_test.go")
	})
}

// listPackages returns the packages of this module that match the patterns, and their dependencies in this module.
func listPackages(t *testing.T, patterns ...string) (all []listedPackage) {
	t.Helper()
	args := []string{"list", "-e", "-deps", "-json=ImportPath,GoFiles,IgnoredGoFiles,EmbedFiles,EmbedPatterns"}
	out, err := exec.Command("go", append(args, patterns...)...).Output()
	if err != nil {
		t.Fatal(err)
	}
	for d := json.NewDecoder(strings.NewReader(string(out))); d.More(); {
		var p listedPackage
		if err := d.Decode(&p); err != nil {
			t.Fatal(err)
		}
		if strings.HasPrefix(p.ImportPath, module) {
			all = append(all, p)
		}
	}
	if len(all) == 0 {
		t.Fatalf("go list found no packages for %q", patterns)
	}
	return all
}

// TestNoTestFileIsEmbedded checks that no package embeds a test file. Otherwise every edit of that
// test would recompile the package and its importers. The implementations are exempt: users add
// files to them, and patterns that exclude both tests and hidden files miss some short names.
func TestNoTestFileIsEmbedded(t *testing.T) {
	for _, p := range listPackages(t, module+"...") {
		if slices.Contains([]string{"raft", "kv", "sim/guest/multipaxos"}, p.dir()) {
			continue
		}
		for _, name := range p.EmbedFiles {
			dirs := strings.Split(path.Dir(name), "/")
			if strings.HasSuffix(name, "_test.go") || slices.Contains(dirs, "testdata") ||
				slices.Contains(dirs, "testutil") {
				t.Errorf("%s embeds the test file %s: narrow its patterns as in sim/record/source.go", p.dir(), name)
			}
		}
	}
}

// TestNoHiddenFileIsEmbedded checks that no pattern matches a name such as .#raft.go, the dangling
// link with which Emacs locks a file. The go command would refuse to build the package. In the
// packages that users edit, no pattern may match a hidden directory, which would change the fingerprint.
func TestNoHiddenFileIsEmbedded(t *testing.T) {
	for _, p := range listPackages(t, module+"...") {
		for _, pattern := range p.EmbedPatterns {
			if matches, _ := path.Match(path.Base(pattern), ".#unsaved"+path.Ext(pattern)); matches {
				t.Errorf("%s embeds %s, which matches hidden files: begin the name with [^.]", p.dir(), pattern)
			}
			matches, _ := path.Match(pattern, ".ipynb_checkpoints/raft-checkpoint.go")
			if matches && (p.dir() == "raft" || p.dir() == "kv") {
				t.Errorf("%s embeds %s, which matches hidden directories", p.dir(), pattern)
			}
		}
	}
}

// notFingerprinted lists the dependencies of sweeps and studies that cannot affect their results, with the reason.
var notFingerprinted = map[string]string{
	"scenarios":                    "the header of a sweep contains its scenarios",
	"sim/internal/render/chart":    "it only draws results",
	"sim/internal/system/filelock": "it only locks files",
	"sim/internal/system/cache":    "it only stores files",
	"sim/internal/system/linked":   "it only holds source",

	"sim":                                "it only registers the source that it embeds",
	"sim/guest/multipaxos":               "it gives its source to guest.Register",
	"sim/internal/system/gobuild":        buildsModules,
	"sim/internal/learning/labbuild":     buildsModules,
	"sim/internal/wholeserver/wasmbuild": buildsModules,
}

const buildsModules = "it builds modules, which have their own hashes"

// selfRegistering returns the packages of sim and sim/trial that have an init function. They can
// affect a sweep although it does not import them.
func selfRegistering(t *testing.T) (paths []string) {
	isInit := func(d ast.Decl) bool {
		f, ok := d.(*ast.FuncDecl)
		return ok && f.Recv == nil && f.Name.Name == "init"
	}
	for _, p := range listPackages(t, ".", "./trial") {
		for _, name := range p.GoFiles {
			file, err := parser.ParseFile(token.NewFileSet(), path.Join("..", p.dir(), name), nil, 0)
			if err != nil {
				t.Fatal(err)
			}
			if slices.ContainsFunc(file.Decls, isInit) && notFingerprinted[p.dir()] == "" {
				paths = append(paths, p.ImportPath)
			}
		}
	}
	return paths
}

// TestFingerprintCoversSweeps checks that the fingerprint covers every source file that can affect
// a sweep or a study, and no other internal package.
func TestFingerprintCoversSweeps(t *testing.T) {
	embedded := map[string]bool{}
	for _, p := range listPackages(t, "./internal/batch/fingerprint", "./guest/wasm") {
		for _, name := range p.EmbedFiles {
			embedded[path.Join(p.dir(), name)] = true
		}
	}
	unused := slices.Clone(internal.Fingerprinted)
	roots := append(selfRegistering(t), "./internal/apps/sweep", "./internal/operating/study")
	for _, p := range listPackages(t, roots...) {
		if notFingerprinted[p.dir()] != "" {
			continue
		}
		dir, isInternal := strings.CutPrefix(p.dir(), "sim/internal/")
		if isInternal && !slices.Contains(unused, dir) {
			t.Errorf("%s can affect a sweep: add %q to Fingerprinted in sim/internal/source.go", p.dir(), dir)
		}
		unused = slices.DeleteFunc(unused, func(d string) bool { return d == dir })
		for _, name := range p.sources() {
			if file := path.Join(p.dir(), name); !embedded[file] {
				t.Errorf("%s can affect a sweep: add it to go:embed in the nearest source.go", file)
			}
		}
	}
	for _, dir := range unused {
		t.Errorf("%s cannot affect a sweep: remove it from Fingerprinted in sim/internal/source.go", dir)
	}
}
