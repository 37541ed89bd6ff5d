package postmortem

import (
	"testing"

	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/record"
)

func TestUnprovokedExit(t *testing.T) {
	note := func(text string) record.Record {
		return record.Record{Kind: record.Printed, Server: 1, Success: true, Text: text}
	}
	for name, c := range map[string]struct {
		before record.Record // between a response and the exit
		status int
		want   bool
	}{
		"nothing":           {note("has joined the cluster"), 1, true},
		"a skipped fault":   {record.Record{Kind: record.FaultBegan, Verb: record.Crash}, 1, true},
		"status 0":          {note("has joined the cluster"), 0, false},
		"a fault":           {record.Record{Kind: record.FaultBegan, Success: true}, 1, false},
		"a lost message":    {record.Record{Kind: record.Lost, Server: 2, Peer: 1}, 1, false},
		"a stall":           {record.Record{Kind: record.Stalled, Server: 2}, 1, false},
		"a disk error":      {record.Record{Kind: record.Damaged, Server: 2, Verb: record.IOError}, 1, false},
		"SIGTERM":           {note(string(frozen.Terminated)), 1, false},
		"a tolerated panic": {note(frozen.Panics.With("on purpose")), 2, false},
		"an unused process": {record.Record{Kind: record.Restarted, Server: 1}, 1, false},
	} {
		r := newRun()
		r.put(1, "a")
		r.log.Observe(&c.before)
		r.step(record.Record{Kind: record.Crashed, Server: 1, Text: frozen.ExitStatus(c.status)})
		r.losePower(0) // a later fault excuses nothing
		if exit, _ := r.log.UnprovokedExit(); (exit != nil) != c.want {
			t.Errorf("%s: got the exit %v, want one: %v", name, exit, c.want)
		}
	}
}
