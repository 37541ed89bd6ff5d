package multipaxos_test

import (
	"testing"

	"raftkv/scenarios"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/scenario"
)

func TestBuiltInsDoNotWarnOfIgnoredKeys(t *testing.T) {
	valid := 0
	for _, name := range scenarios.Names() {
		s, err := scenario.Find(name, scenario.Assignment{Key: "protocol", Value: "multipaxos"})
		if err == nil {
			valid++
		}
		if warnings := toml.WarningsOf(s); warnings != nil {
			t.Errorf("%s: got the warnings %v, want none", name, warnings)
		}
	}
	if valid == 0 {
		t.Error("no built-in scenario accepts multipaxos")
	}
}
