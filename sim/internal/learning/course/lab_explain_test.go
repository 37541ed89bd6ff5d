package course

import (
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/analysis/traffic"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

func TestLabReport(t *testing.T) {
	at := func(event uint64, server raft.ServerID, kind record.Kind, text string) record.Record {
		return record.Record{
			Event: event, At: vtime.Time(0).Add(vtime.Duration(event) * vtime.Second), Server: server, Kind: kind,
			Text: text, Index: 1, Bound: vtime.Second,
		}
	}
	const waits = "2 goroutines are blocked in sync.Mutex.Lock"
	for _, c := range []struct {
		id            string
		check         check.Check
		offender      int // index in records
		records       []record.Record
		shown, hidden []string
	}{
		{"divergence", check.StateMachineSafety, 3, []record.Record{
			at(1, 1, record.Printed, "applyCh: entry 1 (#1)"), at(2, 2, record.Stalled, "raft.go:7"),
			at(3, 2, record.Printed, "applyCh: entry 1 (#2)"), at(3, 2, record.Applied, ""),
			at(9, 3, record.Printed, "too late"), at(9, 3, record.Applied, ""),
		}, []string{"applyCh of n2", "stalls on n2", "other servers"}, []string{"n3", "too late"}},
		{"deadlock", check.Liveness, 4, []record.Record{
			at(1, 3, record.Printed, "last words"), at(2, 1, record.Printed, "still running"),
			at(3, 2, record.Printed, "1 goroutine is blocked in time.Sleep"), at(3, 3, record.Printed, waits),
			at(3, 0, record.Finished, ""),
		}, []string{"last words", "n3: " + waits}, []string{"still running"}},
		{"two-leaders", check.ElectionSafety, 0, slices.Concat(
			[]record.Record{at(99, 1, record.Finished, ""), at(1, 2, record.Crashed, "")},
			slices.Repeat([]record.Record{at(2, 1, record.Printed, "\x1b[36mchatter\x1b[0m")}, 50),
		), []string{"crashes", "n1  chatter\n"}, []string{"\x1b"}},
		{"snapshot-changed", check.StateMachineSafety, 0, []record.Record{
			at(1, 2, record.SnapshotInstalled, frozen.NotASnapshot),
		}, nil, nil},
		{"no-leader", check.Liveness, 3, []record.Record{
			at(1, 1, record.BecameLeader, ""), at(2, 1, record.Crashed, ""), at(3, 0, record.Healed, ""),
			at(4, 0, record.Finished, ""),
		}, nil, nil},
		{"no-progress", check.Liveness, 3, []record.Record{
			at(1, 1, record.BecameLeader, ""), at(2, 0, record.Healed, ""), at(3, 1, record.BecameFollower, ""),
			at(4, 0, record.Finished, ""),
		}, nil, nil},
		{"endless-loop", check.NoPanic, 0, []record.Record{
			at(1, 2, record.Panicked, "it does not return: its loops have made a billion turns, in lab_raft.f"),
		}, []string{"raft.f"}, nil},
		{"panic", check.NoPanic, 0, []record.Record{at(1, 2, record.Panicked,
			"panic: boom; ; goroutine 8 [running]:; lab/raft.f(); \tlab@v0.0.0/raft/raft.go:9 +0x1; "+
				"reflect.Value.call(); it traps: unreachable, in lab_raft.__Raft_.f, "+
				"called by raftkv_x.__server_.Receive"),
		}, []string{"boom", "\traft/raft.go:9"}, []string{"reflect", "lab", "it traps", "raft.(*Raft).f"}},
	} {
		h := labHistory{isolated: map[uint64]raft.ServerID{}, traffic: traffic.NewLog("", nil)}
		for _, r := range c.records {
			h.observe(&r)
		}
		r := c.records[c.offender]
		id, lines := h.describe(&lab.Result{
			Violation: &check.Violation{Check: c.check, Event: r.Event, At: r.At, Record: r.Kind},
		}, false)
		report := strings.Join(lines, "\n")
		if id != c.id {
			t.Errorf("got %s, want %s:\n%s", id, c.id, report)
		}
		for want, texts := range map[bool][]string{true: c.shown, false: c.hidden} {
			for _, text := range texts {
				if strings.Contains(report, text) != want {
					t.Errorf("%s: shows %q: got %t, want %t:\n%s", c.id, text, !want, want, report)
				}
			}
		}
	}
}

func TestHintAfterRestart(t *testing.T) {
	vote := record.Record{Server: 2, Kind: record.Printed, Text: "RequestVote: grants the vote of term 6 to n1"}
	restart := record.Record{Server: 2, Kind: record.Restarted}
	second := record.Record{Server: 2, Kind: record.Panicked, Text: "RequestVote grants the vote of term 6 to n3"}
	for want, records := range map[string][]record.Record{
		"":                 {restart, vote, second},
		"between the two":  {vote, restart, {Server: 2, Kind: record.BecameFollower, Term: 6}, second},
		"and is in term 1": {vote, restart, {Server: 2, Kind: record.BecameFollower, Term: 1}, second},
	} {
		var h labHistory
		for _, r := range records {
			h.observe(&r)
		}
		if got := h.hintAfterRestart("two-votes"); !strings.Contains(got, want) || (want == "" && got != "") {
			t.Errorf("got the hint %q, want %q", got, want)
		}
	}
}

func TestCauseIsTheFirstDivergentEntry(t *testing.T) {
	h := labHistory{causes: []record.Record{
		{Kind: record.Applied, Event: 1, Server: 1, Index: 6, Digest: 6},
		{Kind: record.Applied, Event: 1, Server: 1, Index: 7, Digest: 7},
		{Kind: record.Applied, Event: 2, Server: 2, Index: 6, Digest: 6},
		{Kind: record.Applied, Event: 2, Server: 2, Index: 7, Digest: 70},
		{Kind: record.Applied, Event: 2, Server: 2, Index: 8, Digest: 80},
	}}
	if got := h.cause(); got != h.causes[3] {
		t.Errorf("got entry %d of %v, want entry 7 of n2", got.Index, got.Server)
	}
}
