package kv_test

import (
	"math"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"raftkv/kv"
)

// retainedBy returns the number of bytes that stay allocated while the result of build is in use.
func retainedBy(build func() any) int {
	live := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	before := live()
	result := build()
	defer runtime.KeepAlive(result)
	return live() - before
}

func TestCompareAndSetFreesTheOldValue(t *testing.T) {
	const keys, size = 50, 64 << 10
	retained := retainedBy(func() any {
		s := new(kv.Store)
		large := strings.Repeat("x", size)
		for i := range keys {
			key := strconv.Itoa(i)
			s.Apply(1, put(key, large))
			swap := kv.Command{Op: kv.CompareAndSet, Key: key, Expected: large, Value: "y"}
			if err := s.Apply(2, swap.Encode()).Err(); err != nil {
				t.Fatal(err)
			}
		}
		return s
	})
	if retained > keys*size/10 {
		t.Errorf("%d values of one byte retain %d bytes", keys, retained)
	}
}

func TestVersionsOfAValueShareMemory(t *testing.T) {
	const appends, size = 200, 100
	var want strings.Builder
	var reads []string
	retained := retainedBy(func() any {
		var s kv.Store
		for i := range appends {
			suffix := strings.Repeat(string(rune('a'+i%26)), size)
			s.Apply(1, kv.Command{Op: kv.Append, Key: "a", Value: suffix}.Encode())
			reads = append(reads, s.Read(get("a")).Value)
			want.WriteString(suffix)
		}
		return reads
	})
	if retained > 20*appends*size {
		t.Errorf("the versions of a value of %d bytes retain %d", appends*size, retained)
	}
	for i, read := range reads {
		if read != want.String()[:(i+1)*size] {
			t.Fatalf("a later append has changed the result of read %d", i)
		}
	}
}

// TestSizeOfSessionsInASnapshot checks the bound that Options.SessionsMax documents.
func TestSizeOfSessionsInASnapshot(t *testing.T) {
	const overhead, id = 35, 1 << 63
	var s kv.Store
	empty := len(snapshot(&s))
	s.Apply(1, put("a", strings.Repeat("x", kv.MaxValue)))
	s.Apply(2, get("a"))
	s.Apply(3, del("a"))
	if size := len(snapshot(&s)); size != empty {
		t.Errorf("after a get outside a session: %d bytes, want %d", size, empty)
	}
	s.Apply(4, put("a", strings.Repeat("x", kv.MaxValue)))
	s.Apply(id, openSession)
	s.Apply(id+1, getIn(id, math.MaxUint64, "a"))
	s.Apply(id+2, del("a"))
	if size := len(snapshot(&s)) - empty; size != kv.MaxValue+overhead {
		t.Errorf("the largest session has %d bytes, want %d", size, kv.MaxValue+overhead)
	}
}
