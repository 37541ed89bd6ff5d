package wasm

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/testutil/deeptest"
)

// padding is code that does nothing but counts as much work, so that a test reaches the limit soon.
var padding = strings.Repeat("\x01", pointUnits*bytesPerUnit)

// forever returns an infinite loop around code.
func forever(code string) string { return "\x03\x40" + code + "\x0c\x00\x0b" }

// bugIn returns the bug with which a server fails to start or to handle a proposal.
func bugIn(p *program) (bug moduleBug) {
	defer func() { bug, _ = recover().(moduleBug) }()
	start(p).Step(&raft.Input{Type: raft.Propose, Command: "x"}, new(raft.Output))
	return
}

// withSection returns code with a section added.
func withSection(code []byte, id byte, body string) []byte {
	sections, _ := splitSections(code)
	sections.set(id, []byte(body))
	return sections.join(code[:8])
}

// TestEndlessCalls checks that each kind of call that does not return ends at the work limit.
func TestEndlessCalls(t *testing.T) {
	// twice returns the body of f(n) { if (n) { f(n-1); f(n-1); } }.
	twice := func(call string) string {
		return padding + "\x20\x00\x04\x40" + strings.Repeat("\x20\x00\x41\x01\x6b"+call, 2) + "\x0b"
	}
	const timeout60 = "\x41\x3c\x10\x03"
	indirect := module{bodies: map[string]string{"timeout": twice("\x41\x00\x11\x03\x00"), "start": timeout60}}.code()
	indirect = withSection(indirect, 4, "\x01\x70\x00\x01")             // a table
	indirect = withSection(indirect, 9, "\x01\x00\x41\x00\x0b\x01\x03") // whose element 0 is timeout
	inPropose := func(code string, imports ...string) []byte {
		return module{imports: imports, bodies: map[string]string{"propose": code}}.code()
	}
	const size = "\x41\x80\x80\x02" // 32 KB
	for _, c := range []struct {
		name, calls string
		code        []byte
	}{
		{"recursion in start", "$3",
			module{bodies: map[string]string{"timeout": twice("\x10\x03"), "start": timeout60}}.code()},
		{"indirect recursion", "$3", indirect},
		{"tail calls", "$3", module{bodies: map[string]string{ // f(n) { if (n) return f(n-1); }
			"timeout": padding + "\x20\x00\x04\x40\x20\x00\x41\x01\x6b\x10\x03\x0f\x0b",
			"start":   forever("\x41\xff\x07\x10\x03")}}.code()},
		{"SIMD", "$4", inPropose(forever(padding + "\xfd\x0c" + strings.Repeat("\x03", 16) + "\x1a"))},
		{"memory.fill", "$4", inPropose(forever("\x41\x00\x41\x00" + size + "\xfc\x0b\x00"))},
		{"an import of sim.h", "sim.arm, called by $5", inPropose(forever("\x41\x01\x10\x00"), "arm")},
		{"random_get", "$5", inPropose(forever("\x41\x00"+size+"\x10\x00\x1a"), "random_get")},
	} {
		p, err := load(c.code)
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
			continue
		}
		if bug := bugIn(p); bug.kind != endlessStep || !strings.HasSuffix(bug.message, ", in "+c.calls) {
			t.Errorf("%s: got %q of kind %q, want an endless step in %s", c.name, bug.message, bug.kind, c.calls)
		}
	}
}

// TestLimitIsPerCall checks that the work of earlier calls does not count.
func TestLimitIsPerCall(t *testing.T) {
	// do { ... } while (--timer), with 60% of the limit.
	count := string(assembly{}.i32(iterationsMax / pointUnits * 6 / 10))
	body := count + "\x21\x00\x03\x40" + padding + "\x20\x00\x41\x01\x6b\x22\x00\x0d\x00\x0b"
	p, err := load(module{bodies: map[string]string{"timeout": body}}.code())
	if err != nil {
		t.Fatal(err)
	}
	s := start(p)
	for range 2 {
		s.call("timeout", 0)
		if work := s.iterations.Get(); work < iterationsMax/2 || work >= iterationsMax {
			t.Errorf("the work is %d, want about 60%% of %d", work, iterationsMax)
		}
	}
}

// withStartFunction returns m with a start section. The start function has the given body.
func withStartFunction(m module, body string) []byte {
	code := m.code()
	sections, _ := splitSections(code)
	index := byte(sections.count(typeSection)) // each function has its own type
	sections.add(typeSection, []byte{0x60, 0, 0})
	sections.add(functionSection, []byte{index})
	sections.add(codeSection, []byte(sized("\x00"+body+"\x0b")))
	sections.set(startSection, []byte{index})
	return sections.join(code[:8])
}

// TestStartSection checks that a start function runs once, can use WASI, and has the work limit.
func TestStartSection(t *testing.T) {
	const increment = "\x41\x00\x41\x00\x28\x02\x00\x41\x01\x6a\x36\x02\x00" // of the word at address 0
	p, err := load(withStartFunction(module{imports: []string{"fd_write"}}, printing("\x03")+increment))
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range []*moduleServer{start(p), start(p)} {
		if runs, _ := s.memory.ReadUint32Le(0); runs != 1 {
			t.Errorf("the start function ran %d times, want 1", runs)
		}
	}
	_, err = load(withStartFunction(module{}, forever(padding)))
	if err == nil || !strings.HasSuffix(err.Error(), ", in $5") || !strings.Contains(err.Error(), "billion") {
		t.Errorf("got %v, want the work limit in the start function", err)
	}
}

// debugSource traps at a line that follows several yield points.
const debugSource = `#include "sim.h"
volatile int v;
__attribute__((noinline)) static void fail(int n) {
	for (int i = 0; i < n; i++) for (int j = 0; j < n; j++) v++;
	for (int i = 0; i < n; i++) v++;
	if (v) __builtin_trap(); // trap
	v = 5;
}
void discarded(void) __attribute__((visibility("hidden")));
void discarded(void) { for (int i = 0; i < v; i++) fail(i); }
void start(const struct sim_start *s) { for (int i = 0; i < v; i++) fail(i); }
void receive(const struct sim_message *m) {}
void timeout(enum sim_timer timer) {}
void propose(uint64_t request, const char *command, uint32_t size) {
	for (int i = 0; i < 9; i++) v += i * v + 1;
	fail(size); // call
	v = 7;
}
#ifdef CONSTRUCTOR
static char buffer[1 << 15];
volatile int size = sizeof buffer;
__attribute__((export_name("_initialize"))) void initialize(void) {
	for (;;) __builtin_memset(buffer, 0, size); // spin
}
#endif
`

// buildDebugSource compiles [debugSource] with clang.
func buildDebugSource(t *testing.T, flags string) []byte {
	deeptest.OnlyFull(t, "it compiles a module")
	for _, tool := range []string{"clang", "wasm-ld"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip(err)
		}
	}
	source := filepath.Join(t.TempDir(), "debug.c")
	built := filepath.Join(t.TempDir(), "debug.wasm")
	if err := os.WriteFile(source, []byte(debugSource), 0o600); err != nil {
		t.Fatal(err)
	}
	arguments := strings.Fields("--target=wasm32 -mbulk-memory -nostdlib -Wl,--no-entry -Ic " + flags)
	if out, err := exec.Command("clang", append(arguments, "-o", built, source)...).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	code, err := os.ReadFile(built)
	if err != nil {
		t.Fatal(err)
	}
	return code
}

// TestLineNumbers checks that stack traces have the right lines after yield points are inserted.
func TestLineNumbers(t *testing.T) {
	at := func(function, comment string) string {
		line := slices.IndexFunc(strings.Split(debugSource, "\n"), func(line string) bool {
			return strings.HasSuffix(line, "// "+comment)
		})
		return fmt.Sprintf("%s at debug.c:%d:", function, line+1)
	}
	for _, flags := range []string{"-gdwarf-4", "-gdwarf-5 -O2"} {
		p, err := load(buildDebugSource(t, flags))
		if err != nil {
			t.Fatal(err)
		}
		message := bugIn(p).message
		for _, want := range []string{at("fail", "trap"), at("propose", "call")} {
			if !strings.Contains(message, want) {
				t.Errorf("%s: %q does not mention %q", flags, message, want)
			}
		}
	}
	_, err := load(buildDebugSource(t, "-g -DCONSTRUCTOR"))
	if want := at("initialize", "spin"); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an endless loop in %s", err, want)
	}
}

// FuzzYieldPoints checks that rewriting arbitrary bytes either fails or yields well-formed sections.
func FuzzYieldPoints(f *testing.F) {
	f.Add(withStartFunction(module{imports: []string{"arm"}}, forever("\x41\x01\x10\x00"))[8:])
	lines := sectionList{
		{customSection, append(appendName(nil, ".debug_abbrev"), unitAbbrev...)},
		{customSection, appendUnit(appendName(nil, ".debug_info"), 0, 1, 9)},
		{customSection, appendLineTable(appendName(nil, ".debug_line"), nil)},
	}
	f.Add(lines.join(module{}.code())[8:])
	const producers = "\x09producers\x01\x08language\x01\x02Go\x06go1.26"
	const data = "\x02\x00\x41\x01\x0b\x01a\x00\x41\x05\x0b\x01b"
	withData := withSection(module{imports: []string{"clock_time_get"}}.code(), dataSection, data)
	f.Add(appendSection(withData, customSection, []byte(producers))[8:])
	f.Fuzz(func(t *testing.T, sections []byte) {
		code := append([]byte("\x00asm\x01\x00\x00\x00"), sections...)
		exportGlobals(code)
		if changed, err := rewrite(code); err == nil {
			if _, ok := splitSections(changed); !ok {
				t.Error("the result is malformed")
			}
		}
	})
}
