package lab

import (
	"fmt"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
)

// crashPoint is a scenario template in which a server crashes immediately after a given action and
// restarts later. The first leader is n1.
const crashPoint = `
num_nodes = 3
num_clients = 3
[raft]
%s
[workload]
keys = ["a", "b"]
requests_per_client = 10
timeout = "200ms"
retry = "50ms"
%s
[[fault]]
when = "%s %s #%d"
do = "crash"
node = %q
for = %q
[expect]
min_answered_ratio = 1.0
`

// crashPoints lists the activities that the test interrupts at every step. They are log writes,
// snapshots (including transfer and compaction), and membership changes by joint consensus.
var crashPoints = []struct {
	name, raft, fault string
	after             []string // record kinds after which to crash
	least             int      // minimum total number of such records per server
}{
	{"log", `reads = "log"`, "", []string{"written"}, 20},
	{"read index", `reads = "read_index"`, "", []string{"written"}, 20},
	{"lease", `reads = "lease"`, "", []string{"written"}, 20},
	{"snapshot", "snapshot_every = 6\ntrailing_entries = 1\nsnapshot_chunk = 90",
		"[[fault]]\nat = \"40ms\"\ndo = \"isolate\"\nnode = \"n3\"\nfor = \"150ms\"",
		[]string{"snapshot_taken", "snapshot_written", "compacted", "persisted"}, 25},
	{"change", "snapshot_every = 15\ntrailing_entries = 1",
		"[[fault]]\nat = \"40ms\"\ndo = \"replace_node\"\nnode = \"n3\"",
		[]string{"written", "held", "committed"}, 60},
}

// TestCrashAfterEveryStep crashes a leader or follower after each of its steps in turn. Every run
// must complete all requests without a violation.
func TestCrashAfterEveryStep(t *testing.T) {
	t.Parallel()
	l := Lab{Unread: onlyVerdict}
	for _, of := range crashPoints {
		for _, target := range []string{"n1", "n2"} {
			for _, back := range []string{"5ms", "400ms"} {
				t.Run(of.name+" "+target+" "+back, func(t *testing.T) {
					points := 0
					for _, kind := range of.after {
						for nth := 1; crashAfter(t, &l, of.raft, of.fault, kind, target, nth, back); nth++ {
							points++
						}
					}
					if points < of.least {
						t.Errorf("crashed the server at %d steps, want at least %d", points, of.least)
					}
				})
			}
		}
	}
}

// crashAfter crashes a server after its nth record of the given kind, and reports whether that
// record occurred.
func crashAfter(t *testing.T, l *Lab, raft, fault, kind, target string, nth int, back string) (crashed bool) {
	s := parse(t, "crash-point", fmt.Sprintf(crashPoint, raft, fault, kind, target, nth, target, back))
	for seed := uint64(1); seed <= deeptest.Of[uint64](1, 5); seed++ {
		lost := false
		r := l.Run(s, seed, func(r *record.Record) { lost = lost || r.Kind == record.Crashed })
		if r.Status != Pass {
			t.Fatalf("crash after %s #%d, seed %d: got %s (%v %+v), want a pass",
				kind, nth, seed, r.Status, r.Unmet, r.Violation)
		}
		crashed = crashed || lost
	}
	return crashed
}
