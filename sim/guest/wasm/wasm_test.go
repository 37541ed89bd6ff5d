package wasm

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// These tests assemble small modules that have the required exports and a bug in one function. See
// https://webassembly.github.io/spec/core/binary for the encoding.

type module struct {
	imports []string          // names of imported functions
	bodies  map[string]string // bytecode by function name; other functions are empty
	pages   byte
}

// types maps the type names in [exported] and [imported] to their encodings.
var types = map[string]string{"i32": "\x7f", "i64": "\x7e"}

func section(id byte, items ...string) string {
	body := string(rune(len(items))) + strings.Join(items, "")
	return string([]byte{id}) + sized(body)
}

func sized(s string) string {
	return string([]byte{byte(len(s)&127 | 128), byte(len(s) >> 7)}) + s
}

func named(name string) string { return string(rune(len(name))) + name }

func (m module) code() []byte {
	var signatures, imports, functions, exports, bodies []string
	add := func(text string) string {
		takes, returns, _ := strings.Cut(text, "->")
		signature := "\x60"
		for _, list := range []string{takes, returns} {
			words := strings.Fields(list)
			signature += string(rune(len(words)))
			for _, word := range words {
				signature += types[word]
			}
		}
		signatures = append(signatures, signature)
		return string(rune(len(signatures) - 1))
	}
	for _, name := range m.imports {
		from := "sim"
		signature := imported[name]
		if wasiType, isWASI := wasiTypes[name]; isWASI {
			from, signature = "wasi_snapshot_preview1", wasiType
		}
		imports = append(imports, named(from)+named(name)+"\x00"+add(signature))
	}
	for i, name := range requiredTyped {
		functions = append(functions, add(exported[name]))
		exports = append(exports, named(name)+"\x00"+string(rune(len(m.imports)+i)))
		body := m.bodies[name]
		if name == "room" && body == "" {
			body = "\x41\x08" // i32.const 8
		}
		bodies = append(bodies, sized("\x00"+body+"\x0b"))
	}
	exports = append(exports, named("memory")+"\x02\x00")
	code := "\x00asm\x01\x00\x00\x00" + section(1, signatures...)
	if len(imports) > 0 {
		code += section(2, imports...)
	}
	return []byte(code + section(3, functions...) + section(5, "\x00"+string(rune(max(m.pages, 1)))) +
		section(7, exports...) + section(10, bodies...))
}

// start starts n1 in a cluster of three servers.
func start(p *program) *moduleServer {
	s := &guest.Start{ID: 1, Founders: raft.Membership{Voters: raft.SetOf(1, 2, 3)}}
	s.Random = func(int) int { return 0 }
	return startServer(p, s, new(raft.Output)).(*moduleServer)
}

// checkMessage checks that a message mentions the space-separated values, and records it in the
// golden file.
func checkMessage(t *testing.T, name, message, mentions string) {
	t.Helper()
	for word := range strings.FieldsSeq(mentions) {
		if !strings.Contains(message, word) {
			t.Errorf("%s: %q does not mention %s", name, message, word)
		}
	}
	golden.Printf(t, "%s\n\t%s", name, message)
}

// TestMistakesOfModules checks that each bug in a module causes a panic whose message describes it.
func TestMistakesOfModules(t *testing.T) {
	const call0, call1 = "\x10\x00", "\x10\x01"
	const request, refusal = "\x20\x00", "\x41\x01" // local.get 0, i32.const 1
	for _, c := range []struct {
		name, mentions string
		module
	}{
		{"unreachable", "unreachable $4", module{bodies: map[string]string{"propose": "\x00"}}},
		{"division by zero", "divide", module{bodies: map[string]string{
			"propose": "\x41\x01\x41\x00\x6d\x1a"}}},
		{"endless loop", "$4", module{
			bodies: map[string]string{"propose": "\x03\x40\x0c\x00\x0b"}}}, // loop, br 0, end
		{"endless recursion", "overflow", module{bodies: map[string]string{
			"timeout": "\x41\x01" + "\x10\x03", "propose": "\x41\x01\x10\x03"}}},
		{"load outside memory", "bounds", module{bodies: map[string]string{
			"propose": "\x41\x7f\x28\x02\x00\x1a"}}},
		{"two answers", "1 sim.refuse", module{
			imports: []string{"refuse"},
			bodies: map[string]string{
				"propose": request + refusal + call0 + request + refusal + call0}}},
		{"unknown request", "5 1", module{
			imports: []string{"refuse"},
			bodies:  map[string]string{"propose": "\x42\x05" + refusal + call0}}},
		{"bad pointer", "216 4294967295", module{
			imports: []string{"send"}, bodies: map[string]string{"propose": "\x41\x7f" + call0}}},
		{"endless messages", "100000", module{ // loop, i32.const 0, call, br 0, end
			imports: []string{"send"},
			bodies:  map[string]string{"propose": "\x03\x40\x41\x00" + call0 + "\x0c\x00\x0b"}}},
		{"unknown timer", "7", module{
			imports: []string{"arm"}, bodies: map[string]string{"propose": "\x41\x07" + call0}}},
		{"commit beyond the log", "9 0", module{
			imports: []string{"arm", "state"},
			bodies:  map[string]string{"propose": "\x41\x01\x42\x01\x42\x00\x42\x09" + call1}}},
		{"entry beyond the log", "9 0", module{
			imports: []string{"accept"},
			bodies:  map[string]string{"propose": request + "\x42\x09\x42\x01" + call0}}},
		{"unreported term", "1 0", module{
			imports: []string{"save_vote"}, bodies: map[string]string{"propose": "\x42\x01\x42\x00" + call0}}},
		{"late refusal of a read", "sim.refuse", module{
			imports: []string{"refuse"},
			bodies:  map[string]string{"propose": "\x42\x81\x80\x80\x80\x10" + refusal + call0}}},
		{"output before a trap", "hi; unreachable", module{
			imports: []string{"fd_write"}, bodies: map[string]string{"propose": printing("\x03") + "\x00"}}},
		{"gap in the log", "9 1", module{
			imports: []string{"save_log"},
			bodies:  map[string]string{"propose": "\x42\x09\x41\x00\x41\x00" + call0}}},
	} {
		p, err := load(c.code())
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
			continue
		}
		func() {
			defer func() {
				switch value := recover().(type) {
				case nil, runtime.Error:
					t.Errorf("%s: got %v, want a panic that describes the bug", c.name, value)
				default:
					checkMessage(t, c.name, fmt.Sprint(value), c.mentions)
				}
			}()
			start(p).Step(&raft.Input{Type: raft.Propose, Command: "x"}, new(raft.Output))
		}()
	}
}

// TestRefusedRead checks that rejecting a read does not reject the proposal with the same number.
func TestRefusedRead(t *testing.T) {
	s := moduleServer{requests: 1, open: map[uint64]bool{1: true}}
	s.currentStep().Reading = 1
	refuse(&s, []uint64{firstRead + 1, uint64(raft.Transferring)})
	if out := s.currentStep(); out.Reading != 0 || out.Refusal != raft.Transferring || !s.open[1] {
		t.Errorf("the output is %+v, and of the proposals %v are open", out, s.open)
	}
}

// printing returns bytecode that prints size bytes: "hi", a newline, and then zeros. size is
// LEB128-encoded.
func printing(size string) string {
	const store = "\x36\x02\x00"
	return "\x41\x10\x41\x20" + store + "\x41\x14\x41" + size + store + // the iovec at address 16
		"\x41\x20\x41\xe8\xd2\x29" + store +
		"\x41\x01\x41\x10\x41\x01\x41\x08\x10\x00\x1a"
}

// TestPrintsMuch checks that only the end of a step's output is kept if the output is too long.
func TestPrintsMuch(t *testing.T) {
	p, err := load(module{
		imports: []string{"fd_write"}, bodies: map[string]string{"timeout": printing("\x88\x27")}}.code())
	if err != nil {
		t.Fatal(err)
	}
	s := start(p)
	s.Step(&raft.Input{Type: raft.Timeout, Timer: raft.ElectionTimer}, new(raft.Output))
	if output := s.Printed(); !strings.HasPrefix(output, "(904 bytes left out) \x00") {
		t.Errorf("of 5000 bytes it says %.40q", output)
	}
}

func TestLongOutputIsCutBetweenCharacters(t *testing.T) {
	for chunk := 1; chunk <= 2000; chunk *= 2000 {
		var i instance
		for range 2000 / chunk {
			i.print([]byte(strings.Repeat("节", chunk)))
		}
		if want := strings.Repeat("节", outputMax/3); string(i.output) != want || i.omitted != 6000-len(want) {
			t.Errorf("chunks of %d: kept %.9q..., and omitted %d bytes", chunk, i.output, i.omitted)
		}
	}
}

// TestFailedStartFreesTheInstance covers both levels of the interface.
func TestFailedStartFreesTheInstance(t *testing.T) {
	for level, boot := range map[string]func(*program){
		"typed":     func(p *program) { start(p) },
		"black box": func(p *program) { bootBlackBox(p, new(guest.Start), nil) }, // panics for lack of a host
	} {
		p, err := load(module{bodies: map[string]string{"start": "\x00"}}.code())
		if err != nil {
			t.Fatal(err)
		}
		used := p.idle[p.image.size()][0]
		func() {
			defer func() { recover() }()
			boot(p)
			t.Errorf("%s: the server starts", level)
		}()
		if !used.module.IsClosed() && len(p.idle[p.image.size()]) == 0 {
			t.Errorf("%s: the instance is neither closed nor in the pool", level)
		}
	}
}

// TestPrints checks that printed output appears in the trace directly after the event that caused
// it.
func TestPrints(t *testing.T) {
	path := filepath.Join(t.TempDir(), "prints.wasm")
	code := module{
		imports: []string{"fd_write"}, bodies: map[string]string{"timeout": printing("\x03")}}.code()
	if err := os.WriteFile(path, code, 0o600); err != nil {
		t.Fatal(err)
	}
	s, err := scenario.Parse("prints.toml", fmt.Appendf(nil, "protocol = %q", path))
	if err != nil {
		t.Fatal(err)
	}
	var l lab.Lab
	var kinds []record.Kind
	l.Run(s, 1, func(r *record.Record) {
		kinds = append(kinds, r.Kind)
		if r.Kind == record.Printed && r.Text != "hi" {
			t.Errorf("%q is printed, want hi", r.Text)
		}
	})
	at := slices.Index(kinds, record.Printed)
	if at < 0 || kinds[at-1] != record.TimerFired {
		t.Errorf("the run is %v, want a line printed as the first timer fires", kinds)
	}
}

// TestLoopsCanBeInterrupted checks that a module in an infinite loop does not block garbage
// collection, with or without DWARF.
func TestLoopsCanBeInterrupted(t *testing.T) {
	for _, more := range []string{"", "\x00\x0d\x0b.debug_line\x00"} {
		// loop, i32.const 0, i32.load, i32.eqz, br_if 0, end
		loops := module{bodies: map[string]string{
			"propose": "\x03\x40\x41\x00\x28\x02\x00\x45\x0d\x00\x0b"}}
		p, err := load(append(loops.code(), more...))
		if err != nil {
			t.Fatal(err)
		}
		s := start(p)
		ended := make(chan bool)
		go func() {
			s.Step(&raft.Input{Type: raft.Propose}, new(raft.Output))
			close(ended)
		}()
		for range 5 {
			time.Sleep(time.Millisecond)
			runtime.GC() // must stop every goroutine
		}
		s.memory.WriteUint32Le(0, 1)
		<-ended
	}
}

func example(t *testing.T) []byte {
	code, err := os.ReadFile("c/raft.wasm")
	if err != nil {
		t.Fatal(err)
	}
	return code
}

// TestFilesThatAreNoServers checks that load rejects invalid files and gives the reason.
func TestFilesThatAreNoServers(t *testing.T) {
	good := string(module{}.code())
	_, notWasmErr := load(nil)
	for _, c := range []struct {
		name, code, mentions string
		isNotWasm            bool // the error is the generic one for a file that is not a module
	}{
		{"empty", "", "", true},
		{"text", "hello, world", "", true},
		{"gzip", "\x1f\x8b\x08 and more", "", false},
		{"component", "\x00asm\x0d\x00\x01\x00", "wasip1 wasip2", false},
		{"no functions", "\x00asm\x01\x00\x00\x00", `"room"`, false},
		{"no start", strings.Replace(good, "start", "Start", 1), `"start"`, false},
		{"no timeout", strings.Replace(good, "timeout", "_start7", 1), `"timeout"`, false},
		{"wrong type", strings.Replace(good, "\x7f\x00\x60\x01\x7f\x00", "\x7e\x00\x60\x01\x7f\x00", 1),
			"i64 i32", false},
		{"64-bit memory", strings.Replace(good, "\x00\x01\x07", "\x04\x01\x07", 1), "wasm64", false},
	} {
		_, err := load([]byte(c.code))
		if err == nil || (err.Error() == notWasmErr.Error()) != c.isNotWasm {
			t.Errorf("%s: got %v; for an empty file %v", c.name, err, notWasmErr)
			continue
		}
		checkMessage(t, c.name, err.Error(), c.mentions)
	}
}

// TestDamagedModules checks that loading a truncated or corrupted module does not panic.
func TestDamagedModules(t *testing.T) {
	code := example(t)
	stride := deeptest.Of(61, 7) // skip offsets to save time
	for size := 0; size < len(code); size += stride {
		if _, err := load(code[:size]); err == nil && size < len(code)/2 {
			t.Fatalf("%d of %d bytes are a module", size, len(code))
		}
	}
	for at := 0; at < len(code); at += stride {
		damaged := bytes.Clone(code)
		damaged[at] ^= byte(1 + at%255)
		load(damaged)
	}
}

// TestPriorityWithoutLeadershipTransfer checks that a module without transfer_leader remains leader
// when another server has a higher priority.
func TestPriorityWithoutLeadershipTransfer(t *testing.T) {
	s, err := scenario.Parse("priority.toml", []byte(`protocol = "c/raft.wasm"
raft.first_leader = "n1"
server = [{name = "n2", priority = 2}]`))
	if err != nil {
		t.Fatal(err)
	}
	asked := false
	r := new(lab.Lab).Run(s, 1, func(r *record.Record) { asked = asked || r.Kind == record.TransferAsked })
	if r.Status != lab.Pass || !asked || r.Elections != 1 {
		t.Errorf("%v with %d elections, transfer requested: %v; %+v", r.Status, r.Elections, asked, r.Violation)
	}
}

// TestCloseTwice checks that two servers never share an instance.
func TestCloseTwice(t *testing.T) {
	protocol, err := open("c/raft.wasm")
	if err != nil {
		t.Fatal(err)
	}
	boot := func() *moduleServer {
		return protocol.Start(&guest.Start{ID: 1}, new(raft.Output)).(*moduleServer)
	}
	s := boot()
	s.Close()
	s.Close()
	if a, b := boot(), boot(); a.instance == b.instance {
		t.Error("two servers have the same instance")
	}
}

// TestCopiesHaveSeparateLogs checks that changing a server's log does not change its copies.
func TestCopiesHaveSeparateLogs(t *testing.T) {
	for _, from := range []raft.Index{2, 3} { // replace an entry, or append one
		var original detachedServer
		original.log = append(make([]raft.Entry, 0, 4), raft.Entry{Term: 1}, raft.Entry{Term: 1})
		unchanged := original.Copy()
		other := original.Copy().(*detachedServer)
		other.replaceEntries(from, []raft.Entry{{Term: 2}})
		original.replaceEntries(from, []raft.Entry{{Term: 3}})
		got := []raft.Term{unchanged.Entry(2).Term, other.Entry(from).Term, original.Entry(from).Term}
		if want := []raft.Term{1, 2, 3}; !slices.Equal(got, want) {
			t.Errorf("from index %d: got terms %v, want %v", from, got, want)
		}
	}
}
