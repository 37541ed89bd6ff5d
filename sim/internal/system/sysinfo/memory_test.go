package sysinfo

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

// TestLimit_SmallestApplies checks each /proc or /sys file that can set the limit. Neither the free memory nor the swap
// space matters.
func TestLimit_SmallestApplies(t *testing.T) {
	statm := fmt.Sprintf("%d 1 1 1 0 %d 0\n", 100<<20/os.Getpagesize(), 30<<20/os.Getpagesize())
	limits := func(data, space any) map[string]string {
		return map[string]string{"proc/self/statm": statm, "proc/self/limits": fmt.Sprintf(
			"Max data size  %v  unlimited  bytes\nMax address space  %v  unlimited  bytes\n", data, space)}
	}
	for name, test := range map[string]struct {
		files    map[string]string
		capacity uint64
		source   string
	}{
		"no limit": {map[string]string{
			"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "max\n",
		}, 1 << 30, "the machine"},
		"cgroup 2, above the process": {map[string]string{
			"proc/self/cgroup": "0::/user/job/step\n", "sys/fs/cgroup/user/job/step/memory.max": "max\n",
			"sys/fs/cgroup/user/job/memory.max": "3000000\n", "sys/fs/cgroup/user/memory.max": "5000000\n",
		}, 3_000_000, "the cgroup"},
		"cgroup 1, seen from inside a container": {map[string]string{
			"proc/self/cgroup":                           "5:cpu,cpuacct:/docker/ab\n4:memory:/docker/ab\n0::/system\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "4000000\n",
		}, 4_000_000, "the cgroup"},
		"ulimit -v":              {limits("unlimited", 500<<20), 400 << 20, "ulimit -v"},
		"ulimit -d":              {limits(330<<20, 500<<20), 300 << 20, "ulimit -d"},
		"only the first arena":   {limits("unlimited", 100<<20), 64 << 20, "ulimit -v"},
		"more than is installed": {limits(uint64(8<<30), uint64(8<<30)), 1 << 30, "the machine"},
	} {
		root := fstest.MapFS{
			"proc/meminfo": {Data: []byte("MemTotal: 1048576 kB\nMemAvailable: 1 kB\nSwapTotal: 1048576 kB\n")},
		}
		for file, text := range test.files {
			root[file] = &fstest.MapFile{Data: []byte(text)}
		}
		got := limitIn(root)
		if got.Capacity != test.capacity || got.Source != test.source {
			t.Errorf("%s: got %+v, want a capacity of %d from %s", name, got, test.capacity, test.source)
		}
		if want := strings.HasPrefix(test.source, "ulimit"); got.IsVirtual() != want {
			t.Errorf("%s: IsVirtual is %v", name, !want)
		}
	}
}

// TestTaken checks that the total from MemoryUsage includes a recent allocation and is at least the
// size of the live heap.
func TestTaken(t *testing.T) {
	kept := make([]byte, 1<<20)
	all, inUse := MemoryUsage()
	if all < uint64(len(kept)) || inUse > all {
		t.Errorf("%d bytes are taken, and %d are in use", all, inUse)
	}
}

func TestMeter_ReadsWithoutAllocating(t *testing.T) {
	const capacity = 1 << 40
	m := NewMeter(Limit{Capacity: capacity})
	if _, used, room := m.Read(); used == 0 || used+room != capacity {
		t.Errorf("got %d bytes in use and %d remaining, want a sum of %d", used, room, uint64(capacity))
	}
	if allocs := testing.AllocsPerRun(10, func() { m.Read() }); allocs != 0 {
		t.Errorf("got %v allocations, want 0", allocs)
	}
}
