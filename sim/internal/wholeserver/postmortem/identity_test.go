package postmortem

import (
	"slices"
	"strings"
	"testing"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/record"
)

func TestIdentityForm(t *testing.T) {
	for line, want := range map[string]string{
		"lost elements []":                           "lost elements [...]",
		"lost elements [3]":                          "lost elements [...]",
		"lost elements [3 1 2]":                      "lost elements [...]",
		"got map[a:[x y] b:[z]]":                     "got map[...]",
		`lost the keys "a", "b", "c"`:                `lost the keys "..."`,
		`[wal.go:33] ["cannot open segment"]`:        `[...] ["cannot open segment"]`,
		"12:00 [ERROR] lost 4, 5, 6":                 "[ERROR] lost N",
		"\x1b[31mERROR\x1b[0m cannot open segment 7": "ERROR cannot open segment N",
	} {
		if got := vocabulary.IdentityForm(line); got != want {
			t.Errorf("%q has the form %q, want %q", line, got, want)
		}
	}
}

func TestPanicIdentityNamesTheFirstPanic(t *testing.T) {
	const stack = `

goroutine 7 [running]:
main.guarded.func1()
	main.go:88 +0x1
panic({0x1, 0x2})
	runtime/panic.go:860 +0x1
example.com/nats%2ego.apply.func2(...)
	example.com/nats.go/apply.go:94
main.guarded(0x1)
	main.go:91 +0x1

goroutine 8 [running]:
panic({0x1, 0x2})
	runtime/panic.go:860 +0x1
main.other()
	main.go:5 +0x1`
	for _, messages := range []string{
		"panic: bad entry 3 [recovered, repanicked]",
		"panic: bad entry 4 [recovered]\n\tpanic: the job has failed",
	} {
		output := printed(strings.Split("an earlier panic: ignored\n"+messages+stack, "\n")...)
		if got, want := panicIdentity(output), "panic: bad entry N, in nats.go.apply"; got != want {
			t.Errorf("%q: got %q, want %q", messages, got, want)
		}
	}
}

func TestForbiddenLineIsNamedByItsMessage(t *testing.T) {
	line := `{"file":"` + strings.Repeat("a", 500) + `","level":"error","msg":"the log is corrupt"}`
	r := newRun()
	r.print(1, line)
	r.step(record.Record{Kind: record.Panicked, Server: 1, Key: "forbidden_output", Text: line[:400] + "..."})
	if got, want := r.log.Identity(r.violation(t), new(Facts)), "the log is corrupt"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestHangIsNamedByItsRecurringError(t *testing.T) {
	const symptom = "no server has acknowledged a write"
	for _, c := range []struct {
		server raft.ServerID
		line   string
		times  int
		want   string
	}{
		{1, "dial n2: missing port in address", 9, ", with the recurring error: dial N missing port in address"},
		{1, "dial n2: missing port in address", 2, ", for an unknown reason"},
		{1, "failed to dial n2: connection refused", 9, ", for an unknown reason"},
		{1, "starting an election", 9, ", for an unknown reason"},
		{2, "error in a server that has not healed", 9, ", for an unknown reason"},
	} {
		r := newRun()
		r.step(record.Record{Kind: record.Healed, Servers: raft.SetOf(1)})
		for range c.times {
			r.print(c.server, c.line)
		}
		r.step(record.Record{Kind: record.Finished, Ending: record.Stuck})
		if got := r.log.Identity(r.violation(t), new(Facts)); got != symptom+c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestWrongReadsOfSeveralKinds(t *testing.T) {
	r := newRun()
	r.put(1, "a")
	r.put(1, "b")
	r.get(2, "a") // overwritten before any read shows its kind
	r.put(1, "c")
	r.losePower(1)
	r.get(2, "x")
	r.put(1, "d")
	r.put(1, "e")
	r.get(2, "d")
	r.get(2, "e")
	all := append([]check.Violation{*r.violation(t)}, r.checker.OtherWrongReads()...)
	const without, with = ", even if no unsynced data is lost", ", only if unsynced data is lost"
	for _, c := range []struct {
		lossless []check.Violation
		want     []string
	}{
		{all, []string{"stale read" + without, "unwritten value" + without, "stale read" + without}},
		{all[2:], []string{"stale read" + without, "unwritten value" + with, "stale read" + without}},
		{nil, []string{"stale read or lost write" + without, "unwritten value" + with, "wrong read" + with}},
	} {
		var got []string
		for _, v := range all {
			got = append(got, r.log.Identity(&v, &Facts{WrongReads: all, Lossless: c.lossless}))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

// TestOneStaleReadProvesNoLoss also checks that the name from simulation version 9 still matches.
func TestOneStaleReadProvesNoLoss(t *testing.T) {
	r := newRun()
	r.put(1, "a")
	r.put(1, "b")
	r.get(1, "a")
	r.get(2, "a")
	want := []string{"stale read or lost write", "lost write"}
	if got := r.log.BroadNames(r.violation(t)); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
