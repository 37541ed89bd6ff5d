package stacks

import "testing"

func TestPanicPlace_AddsTheCallerOfAHelper(t *testing.T) {
	for function, isHelper := range map[string]bool{
		"raftkv/raft.assert": true, "raftkv/raft.(*Node).assertf": true, "main.debugAssert": true,
		"main.must[...]": true, "main.mustLead": true, "zap.Panicf": true, "main.assert.func1": true,
		"raftkv/raft.invariant": true, "main.requiref": true, "raftkv/raft.(*Node).checkQuorum": false,
		"raftkv/raft.(*Node).abortTransfer": false, "example.com/assert.Step": false, "main.muster": false,
	} {
		want := StableName(function)
		if isHelper {
			want += ", called by main.vote"
		}
		if got := PanicPlace([]string{function, "main.vote", "main.step"}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestFailingStatement(t *testing.T) {
	const (
		trap      = "WebAssembly trap: unreachable (in abort, called by on_message)"
		exit      = "the module exited with code 3 (in exit, called by on_message)"
		bounds    = "WebAssembly trap: out of bounds memory access (in term_at, called by on_message)"
		goroutine = "; ; goroutine 8 [running]:; "
		caller    = `main.(*s).Receive({}, 0x2); \tm/main.go:34 +0xa; main.f(); \tm/main.go:9; `
	)
	for _, c := range []struct{ name, output, text, place string }{
		{"Rust", "panicked at src/raft.rs:187:32:; no entry 5; " + trap, "no entry 5", "raft.rs at column 32"},
		{"C", "Assertion failed: i > last (m.c: on_append: 225); " + trap,
			"Assertion failed: i > last (m.c: on_append: 225)", ""},
		{"assert(0)", "a hole; Assertion failed: 0 (m.c: die: 6); " + trap,
			"a hole; Assertion failed: 0 (m.c: die: 6); " + trap, ""},
		{"C helper", "a hole; Assertion failed: ok (m.c: must: 6); " + trap,
			"a hole; Assertion failed: ok (m.c: must: 6); " + trap, ""},
		{"abort", "a hole; " + trap, "a hole; " + trap, ""},
		{"exit", "a hole; " + exit, "a hole; " + exit, ""},
		{"trap", bounds, bounds, ""},
		{"Go", "panic: short" + goroutine + caller + trap, "short", "main.(*s).Receive"},
		{"two lines", `panic: short; \tstate: 0` + goroutine + caller + trap, `short; \tstate: 0`, "main.(*s).Receive"},
		{"Go helper", "panic: short" + goroutine + `main.assert(...); \tm/main.go:3; ` + caller + trap,
			"short", "main.assert, called by main.(*s).Receive"},
		{"Go library", "panic: short" + goroutine + `slices.Max[...](...); \tslices/sort.go:9; ` + caller + trap,
			"short", "main.(*s).Receive"},
		{"Go literal", "panic: short" + goroutine + `main.vote.func2(); \tm/main.go:3 +0x1; ` + caller + trap,
			"short", "main.vote"},
	} {
		for _, earlier := range []string{"", "has entry 17; ", "got a message; has entry 4; "} {
			text, place := FailingStatement("n1 panicked: " + earlier + c.output)
			if (text != "panicked: "+c.text && text != "n1 panicked: "+c.text) || place != c.place {
				t.Errorf("%s after %q: got %q in %q, want %q in %q", c.name, earlier, text, place, c.text, c.place)
			}
		}
	}
}

// If the cause is not in the last line of the output, omitting the others would merge bugs.
func TestFailingStatement_KeepsOtherMessages(t *testing.T) {
	for _, text := range []string{
		"panicked: a hole; want none",
		`panicked: fatal error: out of memory; ; goroutine 8 [running]:; main.f(); \tm/main.go:9; ` +
			"WebAssembly trap: unreachable (in $12)",
	} {
		if got, place := FailingStatement("n1 " + text); (got != text && got != "n1 "+text) || place != "" {
			t.Errorf("got %q in %q, want %q", got, place, text)
		}
	}
}
