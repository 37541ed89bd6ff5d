package main

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestProperties_FollowsHelpers(t *testing.T) {
	const source = `package p
var numbers = rapid.Custom(func(*rapid.T) int { return 1 })
func helper(t testing.TB) { rapid.Check(t, nil) }
func TestDirect(t *testing.T) { t.Run("a", rapid.MakeCheck(nil)) }
func TestHelper(t *testing.T) { helper(t) }
func TestTrial(t *testing.T) { trial.CheckCluster(t, func(*rapid.T, *trial.Cluster) {}) }
func TestExample(t *testing.T) { numbers.Example(1) }
func TestMethod(t *testing.T) { other.helper() }
`
	pkg := testPackage{Dir: t.TempDir(), TestGoFiles: []string{"p_test.go"}}
	if err := os.WriteFile(filepath.Join(pkg.Dir, "p_test.go"), []byte(source), 0o644); err != nil {
		t.Fatal(err)
	}
	got, err := pkg.properties()
	if want := []string{"TestDirect", "TestHelper", "TestTrial"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q and error %v, want %q", got, err, want)
	}
}

// TestRepeat_CountsFailuresAndSkips replaces the test binary with shell scripts.
func TestRepeat_CountsFailuresAndSkips(t *testing.T) {
	*seeds = 3
	const skip = `printf '\n--- SKIP: TestA (0s)'`
	for _, c := range []struct {
		script       string
		runs, failed int
	}{
		{`mkdir "$RAPID_SEED"`, 3, 0}, // fails if a seed is repeated
		{"exit 1", 3, 3},
		{skip, 0, 0},
		{`[ "$RAFTKV_DEEP" ] || ` + skip, 3, 0},
	} {
		dir := t.TempDir()
		p := &property{testPackage: testPackage{Dir: dir}, name: "TestA", binary: filepath.Join(dir, "test")}
		if err := os.WriteFile(p.binary, []byte("#!/bin/sh\n"+c.script), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := repeat([]*property{p}); err != nil || p.runs != c.runs || p.failed != c.failed {
			t.Errorf("%s: got %d runs, %d failed, and error %v, want %d and %d",
				c.script, p.runs, p.failed, err, c.runs, c.failed)
		}
	}
}
