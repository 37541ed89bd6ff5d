package scenario_test

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"raftkv/sim/scenario"
)

// TestFind checks that a file takes precedence over a built-in scenario of the same name, and that
// a directory does not.
func TestFind(t *testing.T) {
	t.Chdir(t.TempDir())
	servers := func(name string) int {
		t.Helper()
		s, err := scenario.Find(name)
		if err != nil {
			t.Fatal(err)
		}
		return s.Cluster.Servers
	}
	for _, name := range []string{"default", "scenarios/default.toml"} {
		if got := servers(name); got != 5 {
			t.Errorf("the built-in %s has %d servers, want 5", name, got)
		}
	}
	if err := os.Mkdir("default", 0o755); err != nil {
		t.Fatal(err)
	}
	if got := servers("default"); got != 5 {
		t.Errorf("beside a folder there are %d servers, want the built-in 5", got)
	}
	if err := os.Remove("default"); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile("default", []byte("num_nodes = 3\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	if got := servers("default"); got != 3 {
		t.Errorf("the file has %d servers, want its 3", got)
	}
}

func TestFind_OwnFileInCheckout(t *testing.T) {
	checkout := t.TempDir()
	err := os.CopyFS(checkout, fstest.MapFS{
		"scenarios/scenarios.go":      {},
		"scenarios/mine.toml":         {Data: []byte("num_nodes = 3")},
		"scenarios/default.toml":      {Data: []byte("num_nodes = 4")},
		"scenarios/studies/deep.toml": {Data: []byte("num_nodes = 7")},
		"raft/raft.go":                {},
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{".", "raft"} {
		t.Chdir(filepath.Join(checkout, dir))
		for name, want := range map[string]int{
			"mine": 3, "scenarios/mine.toml": 3, "deep": 7, "studies/deep": 7, "default": 5,
		} {
			if s, err := scenario.Find(name); err != nil {
				t.Errorf("%s in %s: %v", name, dir, err)
			} else if s.Cluster.Servers != want {
				t.Errorf("%s in %s: got %d servers, want %d", name, dir, s.Cluster.Servers, want)
			}
		}
	}
	if err := os.Remove("../scenarios/scenarios.go"); err != nil {
		t.Fatal(err)
	}
	if _, err := scenario.Find("mine"); err == nil {
		t.Error("mine is found outside a checkout")
	}
}
