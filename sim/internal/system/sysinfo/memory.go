// Package sysinfo measures the memory and CPU time that this process uses, and its memory limit.
// The outcome of a run does not depend on these values.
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

// MemoryLimit returns the number of bytes that this process can use without risking being killed.
// The result is at most GOMEMLIMIT and less than the installed memory. On Linux it is also less
// than the available memory, the cgroup limit, and ulimit -v. It is computed once.
var MemoryLimit = sync.OnceValue(func() uint64 {
	limit, least := uint64(debug.SetMemoryLimit(-1)), linuxLimit(os.DirFS("/"))
	if least == 0 {
		least = installed()
	}
	if least > 0 {
		limit = min(limit, least/4*3) // leave room for uncounted memory and other processes
	}
	return limit
})

// usableMemory returns the amount of memory that can be used within the given free address space.
// It subtracts one Go heap arena and halves the rest, because address space is never released and a
// growing table needs room for both its old and its new copy.
func usableMemory(space uint64) uint64 {
	const arena = 64 << 20
	return (space - min(space, arena)) / 2
}

// linuxLimit returns the smallest memory limit in the /proc and /sys files under root, or 0 if
// there is none.
func linuxLimit(root fs.FS) (least uint64) {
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
		allow(usableMemory(limit-min(limit, pages*uint64(os.Getpagesize()))), true)
	}
	for line := range strings.Lines(string(read("proc/self/cgroup"))) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(parts) < 3 {
			continue
		}
		dir, file := "sys/fs/cgroup", "memory.max"
		switch {
		case parts[1] == "memory":
			dir, file = dir+"/memory", "memory.limit_in_bytes"
		case parts[1] != "":
			continue
		}
		// A cgroup's limit applies to all its descendants. A container sees only part of the
		// hierarchy.
		for group := path.Join("/", parts[2]); ; group = path.Dir(group) {
			allow(numberAfter(read(path.Join(dir, group, file)), ""))
			if group == "/" {
				break
			}
		}
	}
	return least
}

// numberAfter parses the number that follows the first occurrence of label in text.
func numberAfter(text []byte, label string) (n uint64, ok bool) {
	_, rest, _ := bytes.Cut(text, []byte(label))
	fields := bytes.Fields(rest)
	if len(fields) == 0 {
		return 0, false
	}
	n, err := strconv.ParseUint(string(fields[0]), 10, 64)
	return n, err == nil
}

// MemoryUsage returns two sizes in bytes. The first is the memory that the Go runtime currently
// holds from the operating system. The second is the live heap at the last garbage collection.
func MemoryUsage() (all, inUse uint64) {
	samples := []metrics.Sample{
		{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"},
		{Name: "/gc/heap/live:bytes"},
	}
	metrics.Read(samples)
	return samples[0].Value.Uint64() - samples[1].Value.Uint64(), samples[2].Value.Uint64()
}
