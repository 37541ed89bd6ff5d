package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
)

// TestAPI compares the public Go API with the lists in testdata/api, which has one feature per line:
//
//	REVISION.txt  the features that a release added
//	next.txt      the features added since the last release; -update rewrites it
//	except.txt    released features that no longer exist, with the reason
//
// To make a release, rename next.txt. Programs cannot name internal packages or types, so these may
// be renamed; see [listedNames]. Their fields and methods may not. For that reason, no further
// such type may become reachable from a public package.
func TestAPI(t *testing.T) {
	dir := filepath.Join(root, "testdata", "api")
	lists, err := filepath.Glob(filepath.Join(dir, "*.txt"))
	if err != nil {
		t.Fatal(err)
	}
	current, excepted := publicAPI(t), readFeatures(t, filepath.Join(dir, "except.txt"))
	released := map[string]bool{}
	for _, list := range lists {
		if name := filepath.Base(list); name == "next.txt" || name == "except.txt" {
			continue
		}
		for _, feature := range readFeatures(t, list) {
			released[feature] = true
			if _, exists := slices.BinarySearch(current, feature); !exists && !slices.Contains(excepted, feature) {
				t.Errorf("released in %s, now removed or changed: %s", filepath.Base(list), feature)
			}
		}
	}
	var added strings.Builder
	for _, feature := range current {
		if slices.Contains(excepted, feature) {
			t.Errorf("except.txt lists a feature that exists: %s", feature)
		}
		if !released[feature] {
			added.WriteString(feature + "\n")
			if isHiddenType(feature, current) {
				t.Errorf("a public package exposes another internal or unexported type: %s", feature)
			}
		}
	}
	golden.File(t, filepath.Join(dir, "next.txt"), added.String())
}

// isHiddenType reports whether a feature declares a type that programs cannot name. The argument api
// lists all features.
func isHiddenType(feature string, api []string) bool {
	name, _, isType := strings.Cut(feature, ": type ")
	pkg, name, _ := strings.Cut(name, ".")
	isPublic := slices.ContainsFunc(api, func(f string) bool { return strings.HasPrefix(f, pkg+": package ") })
	return isType && !(isPublic && token.IsExported(name))
}

func TestHiddenTypesAreDetected(t *testing.T) {
	api := []string{"lab: package raftkv/sim/lab"}
	for feature, want := range map[string]bool{
		"lab.Result: type struct":       false,
		"lab.result: type struct":       true,
		"world.Config: type struct":     true,
		"world.Config.Seed: field uint": false,
	} {
		if got := isHiddenType(feature, api); got != want {
			t.Errorf("isHiddenType(%q) = %v, want %v", feature, got, want)
		}
	}
}

func readFeatures(t *testing.T, name string) []string {
	data, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(strings.Split(string(data), "\n"), func(line string) bool {
		return line == "" || line[0] == '#'
	})
}

// TestAPIListDetectsBreaks checks that each incompatible edit removes a feature from the list, and
// that compatible edits do not.
func TestAPIListDetectsBreaks(t *testing.T) {
	const source = `package p
		const Limit = 3
		type Result struct { Inner []*hidden; base; n int }
		type hidden struct { Count int }
		type base struct { Promoted bool }
		type Sink interface { Put(int) }
		func (hidden) Len() int { return 0 }
		func Run(seeds ...int) (r Result) { return }
		type Key struct { id int }`
	before := featuresOf(t, source)
	for _, edit := range []struct {
		old, new string
		breaks   bool
	}{
		{"Limit", "limit", true},
		{"Count int", "Count uint", true},
		{"Promoted", "promoted", true},
		{"Put(int)", "Put(int); Close()", true},
		{"(hidden) Len", "(*hidden) Len", true},
		{"...int", "[]int", true},
		{"id int", "id []int", true},
		{"seeds", "all", false},
		{"n int", "n, More int", false},
	} {
		after := featuresOf(t, strings.Replace(source, edit.old, edit.new, 1))
		breaks := slices.ContainsFunc(before, func(f string) bool { return !slices.Contains(after, f) })
		if breaks != edit.breaks {
			t.Errorf("replacing %q with %q: breaks = %v, want %v", edit.old, edit.new, breaks, edit.breaks)
		}
	}
}

func featuresOf(t *testing.T, source string) []string {
	t.Helper()
	fset := token.NewFileSet()
	f, err := parser.ParseFile(fset, "p.go", source, 0)
	if err != nil {
		t.Fatal(err)
	}
	pkg, err := new(types.Config).Check(module+"p", fset, []*ast.File{f}, nil)
	if err != nil {
		t.Fatal(err)
	}
	w := newAPIWalker()
	w.walkPackage(pkg)
	return slices.Sorted(maps.Keys(w.features))
}
