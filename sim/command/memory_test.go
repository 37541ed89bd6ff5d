package command

import (
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"

	"raftkv/sim/internal/system/sysinfo"
)

// TestLargeValuesTakeLittleMemory checks that equal values are shared, and that those which cannot
// fit are rejected before they are expanded.
func TestLargeValuesTakeLittleMemory(t *testing.T) {
	if !inOwnProcess(t) {
		return
	}
	debug.SetMemoryLimit(300 << 20)
	sysinfo.HardMemoryLimit = func() uint64 { return 3 << 30 }
	t.Chdir(t.TempDir())
	for _, c := range []struct {
		line             string
		writes, distinct int
		code             int
	}{
		{"explain big.toml", 1000, 1, exitPass},
		{"explain big.toml", 16, 16, exitPass},
		{"explain big.toml", 1000, 1000, exitInvalid},
		{"big.toml@1 -q -set duration=900ms", 1000, 1, exitInvalid},
		{"sweep big.toml", 1000, 1, exitInvalid},
		{"big.toml@1", 1000, 1, exitInvalid},
		{"sweep big.toml -set num_nodes=5", 1000, 1000, exitInvalid},
	} {
		file := "num_nodes = 3\nworkload.script = [\n"
		for i := range c.writes {
			file += fmt.Sprintf("{at = '1s', client = 'c1', write = 'k', value = {bytes = '%dx', size = %d}},\n",
				i%c.distinct, 4<<20+i)
		}
		mustWrite(t, "big.toml", file+"]")
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		code, _, stderr := typed(c.line)
		runtime.ReadMemStats(&after)
		if code != c.code || code == exitInvalid && strings.Count(stderr, "4000 MB") != 1 {
			t.Errorf("%+v: exit code %d: %s", c, code, stderr)
		}
		if allocated := (after.TotalAlloc - before.TotalAlloc) >> 20; allocated > 100 {
			t.Errorf("%+v: allocated %d MB", c, allocated)
		}
	}
}

func TestLargePreloadGetsOnlyAWarning(t *testing.T) {
	if !inOwnProcess(t) {
		return
	}
	sysinfo.MemoryLimit = func() uint64 { return 200 << 20 }
	sysinfo.HardMemoryLimit = sysinfo.MemoryLimit
	t.Chdir(t.TempDir())
	mustWrite(t, "big.toml", `duration = "100ms"
workload = {keys = {count = 100000}, value_size = "100KB", pool = [{name = "load", num_clients = 1, preload = true}]}
expect.min_answered_ratio = 0`)
	for line, want := range map[string]int{
		"big.toml@1 -q":                              1,
		"sweep big.toml -seeds 1-2":                  1,
		"big.toml@1 -q -set workload.keys.count=100": 0,
		"big.toml@1 -q -set workload.value_size=9":   1,
	} {
		code, _, stderr := typed(line)
		if got := strings.Count(stderr, "sim: warning:"); code != exitPass || got != want {
			t.Errorf("%s: exit code %d and %d warnings, want a pass and %d: %s", line, code, got, want, stderr)
		}
	}
}
