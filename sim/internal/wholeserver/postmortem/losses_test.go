package postmortem

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

func TestHarmlessFiles(t *testing.T) {
	l := newRun().log
	v := &check.Violation{Event: 100}
	for i := range 34 {
		text := fmt.Sprintf("loses 1 of 2 unsynced writes to /%c%d, in whole or in part", 'a'+i%8, i)
		l.events = append(l.events, event{number: uint64(i), isLoss: true, text: text})
	}
	for _, culprit := range "abcdefgh" {
		runs := 0
		path := fmt.Sprintf("/%c1", culprit)
		harmless := l.HarmlessFiles(v, func(spares func(string) bool) bool { runs++; return !spares(path) })
		if len(harmless) != 7 || slices.Contains(harmless, familyOf(path)) || runs > narrowRunsMax {
			t.Errorf("%s: %q are harmless after %d runs", path, harmless, runs)
		}
	}
	runs := 0
	if got := l.HarmlessFiles(v, func(func(string) bool) bool { runs++; return false }); got != nil ||
		runs != narrowRunsMax {
		t.Errorf("%q are harmless after %d runs that passed", got, runs)
	}
	l.events[0].text = "loses 1 of 1 unsynced writes to /early"
	if got := nearestLosses(l.events, v.Event); len(got) != lossesMax || got[0].number != 0 {
		t.Errorf("got %+v, want the only loss of a file among them", got)
	}
}

func TestAnUnknownCauseListsTheLosses(t *testing.T) {
	r := newRun()
	r.put(1, "a")
	r.losePower(1)
	r.panic("corrupt log")
	v := r.violation(t)
	loss := r.log.lossesThrough(v.Event)[0].text
	for lossless, want := range map[Lossless]bool{Uncertain: true, FailsAlike: false} {
		if got := fmt.Sprint(r.log.Report(v, Reruns{Lossless: lossless})); strings.Contains(got, loss) != want {
			t.Errorf("result %d: want %q: %v; got %s", lossless, loss, want, got)
		}
	}
}

func TestSuspectLoss(t *testing.T) {
	for name, test := range map[string]struct {
		fail func(r *run)
		want int // an index of the three losses
	}{
		"the first after the missed write": {func(r *run) { r.get(1, "a") }, 1},
		"the last before a panic":          {func(r *run) { r.panic("corrupt log") }, 2},
	} {
		r := newRun()
		var losses []vtime.Time
		losePower := func() {
			r.losePower(1)
			losses = append(losses, r.now().Add(-100*vtime.Millisecond)) // before the restart
		}
		r.put(1, "a")
		losePower()
		r.put(1, "b")
		losePower()
		losePower()
		test.fail(r)
		if got := r.log.SuspectLoss(r.violation(t)); got != losses[test.want] {
			t.Errorf("%s: got the loss at %v, want the one at %v", name, got, losses[test.want])
		}
	}
}

func TestPanicFunctionSkipsTheStandardLibrary(t *testing.T) {
	const head = "panic: x\n\ngoroutine 1 [running]:\n" +
		"encoding/binary.bigEndian.Uint32(...)\n\tencoding/binary/binary.go:1\n"
	for rest, want := range map[string]string{
		"kv/log.read(0x1)\n\tkv/log/a.go:2":                   "kv/log.read",
		"\ngoroutine 2 [sleep]:\nmain.main()\n\tkv/main.go:2": "encoding/binary.bigEndian.Uint32",
	} {
		var report []record.Record
		for line := range strings.SplitSeq(head+rest, "\n") {
			report = append(report, record.Record{Text: line})
		}
		if got := panicFunction(report); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestCrashLoop_OmitsLaterLosses(t *testing.T) {
	const harmless = "loses 1 of 1 unsynced writes to /harmless"
	r := newRun()
	r.losePower(1)
	culprit := r.log.FirstLoss()
	for range 3 {
		r.step(record.Record{Kind: record.Crashed, Server: 1, Text: frozen.ExitStatus(1)})
		r.step(record.Record{Kind: record.Restarted, Server: 1})
		r.step(record.Record{Kind: record.FaultBegan, Verb: record.PowerLoss, Success: true},
			record.Record{Kind: record.Printed, Server: 2, Success: true, Text: harmless})
	}
	v := &check.Violation{Check: check.Liveness, Event: r.event, At: r.now()}
	got := fmt.Sprint(r.log.Report(v, Reruns{Lossless: Passes}).Evidence)
	if !strings.Contains(got, "/srv/0.wal") || strings.Contains(got, harmless) || r.log.SuspectLoss(v) != culprit {
		t.Errorf("got the suspect %v and %s, want only the loss at %v", r.log.SuspectLoss(v), got, culprit)
	}
}
