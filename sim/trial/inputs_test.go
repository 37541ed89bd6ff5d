package trial_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/trial"
)

const outsideVariable = "RAFTKV_TRIAL_OUTSIDE"

// This stands for a build in TestMain.
func init() {
	if dir := os.Getenv(outsideVariable); dir != "" {
		gobuild.AddInput(filepath.Join(dir, "server.go"))
	}
}

func TestWithOutsideFiles(t *testing.T) {
	dir := os.Getenv(outsideVariable)
	if dir == "" {
		t.Skip("it is a part of TestCacheSeesOutsideFiles")
	}
	trial.Run(t, trial.Seeds(1, 1), filepath.Join(dir, "three.toml"))
}

// TestCacheSeesOutsideFiles runs the go command, because it relies on undocumented behavior.
func TestCacheSeesOutsideFiles(t *testing.T) {
	deeptest.Only(t, "links the tests three times")
	dir := t.TempDir()
	for _, c := range []struct{ changed, text string }{
		{"three.toml", "num_nodes = 3"}, {},
		{"server.go", "package main"}, {"three.toml", "num_nodes = 1"},
	} {
		if c.changed != "" {
			path := filepath.Join(dir, c.changed)
			if err := os.WriteFile(path, []byte(c.text), 0o666); err != nil {
				t.Fatal(err)
			}
			os.Chtimes(path, time.Time{}, time.Now().Add(-time.Hour)) // a new file disables caching
		}
		out, err := gobuild.Go(t.Context(), ".", []string{outsideVariable + "=" + dir},
			"test", "-vet=off", "-run=^TestWithOutsideFiles$", ".")
		if err != nil || strings.Contains(out, "(cached)") != (c.changed == "") {
			t.Errorf("after a change to %q: %s, error %v", c.changed, out, err)
		}
	}
}
