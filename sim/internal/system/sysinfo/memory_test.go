package sysinfo

import (
	"fmt"
	"os"
	"testing"
	"testing/fstest"
)

// TestFree checks that the smallest memory limit applies, whichever /proc or /sys file sets it.
func TestFree(t *testing.T) {
	for name, test := range map[string]struct {
		files map[string]string
		want  uint64
	}{
		"another system": {nil, 0},
		"no limit": {map[string]string{
			"proc/self/cgroup": "0::/\n", "sys/fs/cgroup/memory.max": "max\n",
		}, 8 << 20},
		"cgroup 2, above the process": {map[string]string{
			"proc/self/cgroup": "0::/user/job/step\n", "sys/fs/cgroup/user/job/step/memory.max": "max\n",
			"sys/fs/cgroup/user/job/memory.max": "3000000\n", "sys/fs/cgroup/user/memory.max": "5000000\n",
		}, 3_000_000},
		"cgroup 1, seen from inside a container": {map[string]string{
			"proc/self/cgroup":                           "5:cpu,cpuacct:/docker/ab\n4:memory:/docker/ab\n0::/system\n",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "4000000\n",
		}, 4_000_000},
		"ulimit -v": {map[string]string{
			"proc/self/limits": fmt.Sprintf("Max address space  %d  %[1]d  bytes\n", 80<<20),
			"proc/self/statm":  fmt.Sprintf("%d 1 1 1 0 1 0\n", 10<<20/os.Getpagesize()),
		}, (80 - 10 - 64) << 20 / 2},
	} {
		root := fstest.MapFS{}
		for file, text := range test.files {
			root[file] = &fstest.MapFile{Data: []byte(text)}
		}
		if test.files != nil {
			root["proc/meminfo"] = &fstest.MapFile{Data: []byte("MemTotal:  9999 kB\nMemAvailable:       8192 kB\n")}
		}
		if got := linuxLimit(root); got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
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

func TestHardLimit(t *testing.T) {
	root := fstest.MapFS{"proc/self/cgroup": {Data: []byte("0::/\n")}}
	for _, c := range []struct {
		file, text string
		gigabytes  uint64
	}{
		{"proc/meminfo", "MemTotal: 8388608 kB\nMemAvailable: 1 kB\nSwapTotal: 1048576 kB", 9},
		{"sys/fs/cgroup/memory.max", "4294967296", 5},
		{"proc/self/limits", "Max address space 2147483648", 2},
	} {
		root[c.file] = &fstest.MapFile{Data: []byte(c.text)}
		if got := hardLimit(root) >> 30; got != c.gigabytes {
			t.Errorf("with %s: got %d GB, want %d", c.file, got, c.gigabytes)
		}
	}
}
