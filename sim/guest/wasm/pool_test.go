package wasm

import (
	"bytes"
	"math/bits"
	"runtime"
	"testing"
)

// poolOf returns the pool of a command that has 48 pages, data at address 16, and one global. Its
// function _start runs code, and its function size returns the number of pages.
func poolOf(t *testing.T, code assembly) *commandPool {
	t.Helper()
	p, err := loadCommand([]byte("\x00asm\x01\x00\x00\x00" +
		section(typeSection, "\x60\x00\x00", "\x60\x00\x01\x7f") +
		section(importSection, named("sim")+named("preemptible")+"\x00\x00") +
		section(functionSection, "\x00", "\x01") +
		section(memorySection, "\x00\x30") +
		section(globalSection, "\x7f\x01\x41\x07\x0b") +
		section(exportSection, named("_start")+"\x00\x01", named("size")+"\x00\x02") +
		section(codeSection, sized("\x00"+string(code)+"\x0b"), sized("\x00\x3f\x00\x0b")) +
		section(dataSection, "\x00\x41\x10\x0b"+named("constant"))))
	if err != nil {
		t.Fatal(err)
	}
	return p.(*command).pool
}

func mustGet(t *testing.T, get func() (*commandInstance, error)) *commandInstance {
	t.Helper()
	i, err := get()
	if err != nil {
		t.Fatal(err)
	}
	return i
}

// wantLikeNew compares an instance with a new one, before and after their memories grow.
func wantLikeNew(t *testing.T, p *commandPool, got *commandInstance) {
	t.Helper()
	want := mustGet(t, p.instantiate)
	defer want.close()
	for _, name := range []string{globalName(0), fuelName, iterationsName} {
		if g, w := got.module.ExportedGlobal(name), want.module.ExportedGlobal(name); g.Get() != w.Get() {
			t.Errorf("%s = %v, want %v", name, g, w)
		}
	}
	for range 2 {
		pages, err := got.module.ExportedFunction("size").Call(t.Context())
		if err != nil || int(pages[0])<<16 != len(want.memory.bytes) {
			t.Errorf("the program sees %v pages (%v), want %d", pages, err, len(want.memory.bytes)>>16)
		}
		if !bytes.Equal(got.memory.bytes, want.memory.bytes) {
			t.Errorf("with %v pages, the memory differs from that of a new instance", pages)
		}
		got.module.Memory().Grow(100)
		want.module.Memory().Grow(100)
	}
}

func TestReusedInstanceIsLikeNew(t *testing.T) {
	// overwrite grows the memory, and changes all of it and the global.
	overwrite := func(pages int32) assembly {
		const fill = 11
		return assembly{}.i32(pages).ops(opMemoryGrow, 0, opDrop).i32(9).with(opGlobalSet, 0).
			i32(0).i32(0xff).i32((48+pages)<<16).ops(opMisc, fill, 0)
	}
	for name, code := range map[string]assembly{
		"overwritten":   overwrite(0),
		"grown":         overwrite(90),
		"trapped":       overwrite(1).ops(opUnreachable),
		"out of bounds": overwrite(1).i32(-8).i64(0).ops(opI64Store, 0, 0),
		"host panic":    overwrite(1).with(opCall, 0), // no process is attached
	} {
		t.Run(name, func(t *testing.T) {
			p := poolOf(t, code)
			i := mustGet(t, p.acquire)
			defer i.close()
			for _, canDiscard := range []bool{true, false, true} {
				i.module.ExportedFunction("_start").Call(t.Context())
				if i.memory.bytes[16] != 0xff {
					t.Fatal("the program has not overwritten its data")
				}
				if !canDiscard { // as on other systems than Linux
					old := *i.memory
					defer old.release()
					i.memory.reserved = nil
				}
				p.release(i)
				if mustGet(t, p.acquire) != i {
					t.Fatal("the instance is not reused")
				}
				wantLikeNew(t, p, i)
			}
		})
	}
}

func TestFullInstanceIsNotReused(t *testing.T) {
	if runtime.GOOS != "linux" || bits.UintSize < 64 {
		t.Skip("needs 2 GB of addresses")
	}
	p := poolOf(t, nil)
	i := mustGet(t, p.acquire)
	if _, ok := i.module.Memory().Grow(commandMemoryMax - 48); !ok {
		t.Fatal("the memory cannot reach its limit")
	}
	p.release(i)
	if len(p.idle) > 0 || !i.module.IsClosed() {
		t.Error("the instance is kept")
	}
}

func TestPoolIsBounded(t *testing.T) {
	p := poolOf(t, nil)
	var all []*commandInstance
	for range idleMax + 2 {
		all = append(all, mustGet(t, p.acquire))
	}
	for index, i := range all {
		p.release(i)
		defer i.close()
		if isKept := i.memory.bytes != nil; isKept != (index < idleMax) {
			t.Errorf("instance %d: kept = %v", index, isKept)
		}
	}
}
