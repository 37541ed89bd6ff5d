package results

import (
	"encoding/json"
	"os"
	"path/filepath"

	"raftkv/sim/internal/lab"
)

// RestoreHints gives r, which repeats the run that is saved in dir, the hints and the skipped
// faults of that run. A saved scenario lists its random faults, so it would have others.
func RestoreHints(dir string, r *lab.Result) error {
	data, err := os.ReadFile(filepath.Join(dir, ResultFile))
	if err != nil {
		return err
	}
	r.Hints = nil
	r.Caveats = nil
	r.Spared = nil
	r.NeverBegun = nil
	type faults struct{ Spared any }
	return json.Unmarshal(data, &struct {
		Hints, Caveats any
		NeverBegun     any `json:"in_vain"`
		Faults         faults
	}{&r.Hints, &r.Caveats, &r.NeverBegun, faults{&r.Spared}})
}
