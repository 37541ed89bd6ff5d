// Package sysinfo measures the memory and CPU time that this process uses, and its memory limit.
// The outcome of a run does not depend on these values.
package sysinfo

import (
	"bytes"
	"io/fs"
	"math"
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

// HardMemoryLimit returns a number of bytes that this process certainly cannot allocate more than.
// Unlike [MemoryLimit], it ignores GOMEMLIMIT and other processes, and includes swap space. It is
// computed once, and is the largest uint64 on systems other than Linux.
var HardMemoryLimit = sync.OnceValue(func() uint64 { return hardLimit(os.DirFS("/")) })

func hardLimit(root fs.FS) uint64 {
	least := uint64(math.MaxUint64)
	info := read(root, "proc/meminfo")
	swap, _ := numberAfter(info, "SwapTotal:")
	allow := func(limit uint64, known bool) {
		if known {
			least = min(least, limit+swap<<10)
		}
	}
	kilobytes, known := numberAfter(info, "MemTotal:")
	allow(kilobytes<<10, known)
	cgroupLimits(root, allow)
	if space, isLimited := freeAddressSpace(root); isLimited {
		held, _ := MemoryUsage()
		least = min(least, space+held+arena) // the heap has already reserved some space
	}
	return least
}

const arena = 64 << 20 // the unit in which the Go heap reserves address space

// usableMemory returns the amount of memory that can be used within the given free address space.
// It subtracts one Go heap arena and halves the rest, because address space is never released and a
// growing table needs room for both its old and its new copy.
func usableMemory(space uint64) uint64 {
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
	if kilobytes, known := numberAfter(read(root, "proc/meminfo"), "MemAvailable:"); known {
		allow(kilobytes<<10, true)
	}
	if space, isLimited := freeAddressSpace(root); isLimited {
		allow(usableMemory(space), true)
	}
	cgroupLimits(root, allow)
	return least
}

func read(root fs.FS, name string) []byte {
	text, _ := fs.ReadFile(root, name)
	return text
}

// freeAddressSpace returns the number of bytes that remain of ulimit -v.
func freeAddressSpace(root fs.FS) (space uint64, isLimited bool) {
	limit, isLimited := numberAfter(read(root, "proc/self/limits"), "Max address space")
	pages, _ := numberAfter(read(root, "proc/self/statm"), "")
	return limit - min(limit, pages*uint64(os.Getpagesize())), isLimited
}

// cgroupLimits calls allow with the memory limit of each cgroup that contains this process.
func cgroupLimits(root fs.FS, allow func(limit uint64, known bool)) {
	for line := range strings.Lines(string(read(root, "proc/self/cgroup"))) {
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
			allow(numberAfter(read(root, path.Join(dir, group, file)), ""))
			if group == "/" {
				break
			}
		}
	}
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
