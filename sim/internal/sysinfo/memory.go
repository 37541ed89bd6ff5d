// Package sysinfo measures the memory and the CPU time of this process, and their limits.
// Nothing that a run shows depends on that.
package sysinfo

import (
	"bytes"
	"io/fs"
	"os"
	"path"
	"runtime/debug"
	"runtime/metrics"
	"strconv"
	"strings"
	"sync"
)

// Memory returns how many bytes this process may take without being killed for it: no more than
// GOMEMLIMIT allows, and less than the machine has. On Linux it is less than the machine has free,
// and than containers and ulimit -v allow. It does not change.
var Memory = sync.OnceValue(func() uint64 {
	limit, least := uint64(debug.SetMemoryLimit(-1)), free(os.DirFS("/"))
	if least == 0 {
		least = installed()
	}
	if least > 0 {
		limit = min(limit, least/4*3) // not all is counted, and others need some
	}
	return limit
})

// inUse returns how much memory can be in use in so much free address space: half of it, but for
// what the Go runtime takes at a time. Unlike memory, address space is never given back. A table
// that grows needs room for the old one and the new one at once.
func inUse(space uint64) uint64 {
	const arena = 64 << 20
	return (space - min(space, arena)) / 2
}

// free returns the least of the limits that Linux has in files; 0 if there are none.
func free(root fs.FS) (least uint64) {
	allow := func(limit uint64, known bool) {
		if known && (least == 0 || limit < least) {
			least = max(limit, 1)
		}
	}
	read := func(name string) []byte {
		text, _ := fs.ReadFile(root, name)
		return text
	}
	if kilobytes, known := numberAfter(read("proc/meminfo"), "MemAvailable:"); known {
		allow(kilobytes<<10, true)
	}
	if limit, isLimited := numberAfter(read("proc/self/limits"), "Max address space"); isLimited {
		pages, _ := numberAfter(read("proc/self/statm"), "")
		allow(inUse(limit-min(limit, pages*uint64(os.Getpagesize()))), true)
	}
	for line := range strings.Lines(string(read("proc/self/cgroup"))) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(parts) < 3 {
			continue
		}
		folder, file := "sys/fs/cgroup", "memory.max"
		switch {
		case parts[1] == "memory":
			folder, file = folder+"/memory", "memory.limit_in_bytes"
		case parts[1] != "":
			continue
		}
		// A limit holds for all groups below it. In a container only some of them can be seen.
		for group := path.Join("/", parts[2]); ; group = path.Dir(group) {
			allow(numberAfter(read(path.Join(folder, group, file)), ""))
			if group == "/" {
				break
			}
		}
	}
	return least
}

// numberAfter returns the number that follows some words.
func numberAfter(text []byte, words string) (n uint64, ok bool) {
	_, rest, _ := bytes.Cut(text, []byte(words))
	fields := bytes.Fields(rest)
	if len(fields) == 0 {
		return 0, false
	}
	n, err := strconv.ParseUint(string(fields[0]), 10, 64)
	return n, err == nil
}

// Taken returns how many bytes of memory the Go runtime has taken and not given back, and how many
// of them were in use when garbage was collected last.
func Taken() (all, inUse uint64) {
	samples := []metrics.Sample{
		{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"},
		{Name: "/gc/heap/live:bytes"},
	}
	metrics.Read(samples)
	return samples[0].Value.Uint64() - samples[1].Value.Uint64(), samples[2].Value.Uint64()
}
