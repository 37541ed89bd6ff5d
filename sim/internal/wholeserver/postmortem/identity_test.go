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
	if got, _ := r.log.Identity(r.violation(t), new(Facts)); got != "the log is corrupt" {
		t.Errorf("got %q", got)
	}
}

// TestIdentityHasNoDate also checks that the identity from simulation version 10 still matches.
func TestIdentityHasNoDate(t *testing.T) {
	for line, former := range map[string]string{
		"02 Jan 15:04:05.000 no log":           "Jan N no log",
		"1:M 02 Feb 2030 15:04:05.000 no log":  "Feb N no log",
		"Mon Jan  2 15:04:05 UTC 2030 no log":  "Mon Jan N UTC N no log",
		"Mon, 02 Dec 2030 15:04:05 UTC no log": "Mon, N Dec N UTC no log",
	} {
		r := newRun()
		r.print(1, line)
		r.step(record.Record{Kind: record.Panicked, Server: 1, Key: "forbidden_output", Text: line})
		got, names := r.log.Identity(r.violation(t), new(Facts))
		if got != "no log" || !slices.Contains(names, former) {
			t.Errorf("%q: got %q and the former names %q", line, got, names)
		}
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
		v := r.violation(t)
		if got, _ := r.log.Identity(v, new(Facts)); got != symptom+c.want {
			t.Errorf("%+v: got %q", c, got)
		}
		got, former := r.log.Identity(v, &Facts{Healthy: r.log})
		if got != symptom+", for an unknown reason" || !slices.Contains(former, symptom+c.want) {
			t.Errorf("%+v: got %q and the former names %q if healthy servers print that too", c, got, former)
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
		testLosses := func(v *check.Violation) Lossless {
			if !r.log.HasLosses(v.Event) || HasAlike(v, c.lossless) {
				return FailsAlike
			}
			return Passes
		}
		var got []string
		for _, v := range all {
			identity, _ := r.log.Identity(&v, &Facts{WrongReads: all, TestLosses: testLosses})
			got = append(got, identity)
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

// TestUncertainLossIsNotBlamed also checks that the identity from simulation version 10 still matches.
func TestUncertainLossIsNotBlamed(t *testing.T) {
	r := newRun()
	r.put(1, "a")
	r.put(1, "b")
	r.losePower(1)
	r.get(2, "a")
	r.get(2, "b")
	isUncertain := func(*check.Violation) Lossless { return Uncertain }
	got, former := r.log.Identity(r.violation(t), &Facts{TestLosses: isUncertain})
	if got != "stale read, for an unknown reason" || former[0] != "wrong read, only if unsynced data is lost" {
		t.Errorf("got %q and the former names %q", got, former)
	}
}

// TestOnlyAReadAfterHealingProvesALoss has reads that miss a write on every server.
func TestOnlyAReadAfterHealingProvesALoss(t *testing.T) {
	r := newRun()
	r.put(1, "a")
	r.put(1, "b")
	for range 2 {
		r.get(1, "a")
		r.get(2, "a")
	}
	v := r.violation(t)
	got, former := r.log.Identity(v, &Facts{TestLosses: func(*check.Violation) Lossless { return FailsAlike }})
	if got != "stale read or lost write"+withoutLoss || !slices.Contains(former, "lost write"+withoutLoss) {
		t.Errorf("got %q and the former names %q", got, former)
	}
}

func TestRedirectsAreAbbreviated(t *testing.T) {
	const one = "307 | after redirect 307 http://n1/"
	if got := withOneRedirect(one); got != one {
		t.Errorf("got %q for one redirect", got)
	}
	if got := withOneRedirect("307 | after redirect 307 http://n2/" + one[3:]); got != one+", the last of 2" {
		t.Errorf("got %q for two redirects", got)
	}
}
