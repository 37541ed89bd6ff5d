package command

import (
	"regexp"
	"testing"
)

var reproduceArguments = regexp.MustCompile(`(?m)^ +reproduce +.* (-scenario .*)$`)

// checkNamesFailure checks that a command reaches the memory limit and exits with code 1, and that
// the command which it prints reproduces a missed limit.
func checkNamesFailure(t *testing.T, line string) {
	t.Helper()
	code, _, stderr := runInChild(t, memoryVariable+"=100", line)
	command := reproduceArguments.FindStringSubmatch(stderr)
	if code != exitViolation || command == nil || !mentions(stderr, "100 MB") {
		t.Fatalf("sim %s: got exit code %d, want %d, the limit, and a command: %s", line, code, exitViolation, stderr)
	}
	type result struct{ Status, Seed string }
	if got := outputOf[result](t, exitViolation, command[1]); got != (result{"unmet", "71"}) {
		t.Errorf("sim %s: got %+v, want seed 71 to miss its limit", command[1], got)
	}
}

func TestMemoryLimit_StudyNamesItsFailure(t *testing.T) {
	t.Chdir(t.TempDir())
	mustWrite(t, "large.toml", largeWrites)
	// The failure needs both the override and the setting.
	checkNamesFailure(t, "study large.toml -seeds 71-72 -j 1 -set expect.max_cost.p99=1ms "+
		"-set workload.value_size=1MB -vary workload.arrivals.rate=3,2000")
}

func TestMemoryLimit_ResumedSweepNamesAStoredFailure(t *testing.T) {
	t.Chdir(t.TempDir())
	mustWrite(t, "large.toml", largeWrites)
	mustWrite(t, "small.toml", "num_nodes = 3")
	checkNamesFailure(t, "sweep small.toml large.toml -seeds 71 -j 1 -set expect.max_cost.p99=1ms -resume a.jsonl")
	if lines := contents(t, "a.jsonl"); !mentions(lines, `"status":"unmet"`) {
		t.Fatalf("the failure is not stored:\n%s", lines)
	}
	checkNamesFailure(t, "sweep -resume a.jsonl -j 1")
}
