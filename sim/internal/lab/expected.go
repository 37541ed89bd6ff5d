package lab

import "raftkv/sim/internal/names/checkname"

// IsOnlyExpectedByName reports whether a first violation of the named check fails a run that
// expects a failure, unless expect.check names it. Such a violation shows a bug in the code,
// whatever the scenario does to the cluster.
func IsOnlyExpectedByName(name string) bool {
	return name == checkname.NoPanic || name == checkname.ValidState
}
