package sysinfo

import (
	"bytes"
	"os"
	"runtime/metrics"
	"strconv"
)

// MemoryUsage returns two sizes in bytes. The first is the memory that the Go runtime currently
// holds from the operating system. The second is the live heap at the last garbage collection.
func MemoryUsage() (all, inUse uint64) {
	mapped, released, live := readSizes(sizeMetrics())
	return mapped - released, live
}

// A Meter measures how much of a [Limit] the process uses.
type Meter struct {
	limit   Limit
	samples []metrics.Sample
	statm   *os.File // nil on systems other than Linux
	buffer  [256]byte
}

// NewMeter returns a Meter for l. It keeps a file open until the process ends.
func NewMeter(l Limit) *Meter {
	statm, _ := os.Open("/proc/self/statm")
	return &Meter{limit: l, samples: sizeMetrics(), statm: statm}
}

// Read returns the live heap, the bytes in use including garbage, and the bytes that remain. It
// does not allocate, because that can block until the garbage collector has finished a cycle.
func (m *Meter) Read() (live, used, room uint64) {
	mapped, released, live := readSizes(m.samples)
	n, _ := m.statm.ReadAt(m.buffer[:], 0)
	sizes := parseStatm(m.buffer[:n])
	l := &m.limit
	if l.IsVirtual() {
		return live, mapped, l.ulimit - min(l.ulimit, sizes[l.column])
	}
	// The memory of whole servers is outside the Go heap.
	used = max(mapped-released, sizes[statmResident]-sizes[statmShared])
	return live, used, l.Capacity - min(l.Capacity, used)
}

func sizeMetrics() []metrics.Sample {
	return []metrics.Sample{
		{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"},
		{Name: "/gc/heap/live:bytes"},
	}
}

// readSizes updates a result of sizeMetrics, and returns its values.
func readSizes(samples []metrics.Sample) (mapped, released, live uint64) {
	metrics.Read(samples)
	return samples[0].Value.Uint64(), samples[1].Value.Uint64(), samples[2].Value.Uint64()
}

// The columns of /proc/self/statm; see proc_pid_statm(5).
const (
	statmSize     = 0
	statmResident = 1
	statmShared   = 2
	statmData     = 5
)

// parseStatm returns the columns of /proc/self/statm in bytes, or zeros if text is empty.
func parseStatm(text []byte) (sizes [statmData + 1]uint64) {
	for i := 0; i < len(sizes) && len(text) > 0; i++ {
		var column []byte
		column, text, _ = bytes.Cut(text, []byte(" "))
		pages, _ := strconv.ParseUint(string(column), 10, 64)
		sizes[i] = pages * uint64(os.Getpagesize())
	}
	return sizes
}
