package command

import "testing"

// A counterexample can serve as the start of another search, whose steps replace its own.
func TestExploreFromACounterexample(t *testing.T) {
	run := inFolder(t)
	for _, args := range []string{
		"explore -terms 1 -commands 0 -slow-disks -set protocol=quitter -q -o first.toml",
		"explore first.toml@1 -event 1 -timeouts 1 -q -o second.toml",
		"run second.toml -q",
	} {
		if code, _, stderr := run(args); code != exitViolation {
			t.Fatalf("sim %s: exit code %d, want %d\n%s", args, code, exitViolation, stderr)
		}
	}
}
