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
