package command

import (
	"path/filepath"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/scenario"
)

// TestRegressions runs the case of each known bug in testdata/zoo, without injecting the bug. A
// case is a minimal scenario that fails when the bug is present. Every case must pass here, which
// shows that the bug causes the failure. A case that specifies no seed must also behave the same
// with any seed.
func TestRegressions(t *testing.T) {
	var files []string
	for dir, least := range map[string]int{"": 100, "by-hand": 4, "theorems": 20} {
		some, _ := filepath.Glob(filepath.Join("../../testdata/zoo", dir, "*.toml"))
		if len(some) < least {
			t.Fatalf("%q has %d cases, want %d at least", dir, len(some), least)
		}
		files = append(files, some...)
	}
	var l lab.Lab
	for _, file := range files {
		s, err := scenario.Load(file)
		if err != nil {
			t.Error(err)
			continue
		}
		if s.Expect.Result != "fail" {
			continue // no check detects this bug, so its file has no case
		}
		seed := uint64(1)
		if s.Seed != nil {
			seed = *s.Seed
		}
		first := l.Run(s.Scenario, seed, nil)
		if first.Violation != nil {
			t.Errorf("%s: the correct code is convicted: %+v", file, first.Violation)
		}
		if s.Seed != nil {
			continue // the case declares that it depends on the seed
		}
		if other := l.Run(s.Scenario, 2, nil); other.Hash != first.Hash {
			t.Errorf("%s: the seed makes a difference", file)
		}
	}
}
