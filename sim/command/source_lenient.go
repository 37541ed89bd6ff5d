package command

import (
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/scenario"
)

// loadLeniently is like [load], but accepts keys that cannot take effect. It is for a scenario that
// is checked with other overrides.
func loadLeniently(name string, set []scenario.Assignment) (scenario.Resolved, error) {
	in, err := inputNamed(name, set)
	if err != nil {
		return scenario.Resolved{}, err
	}
	toml.Tolerate(&in)
	return scenario.Read(in)
}
