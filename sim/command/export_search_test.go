package command

import (
	"strings"
	"testing"

	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/record"
)

// lateStaleRead has over 2,000 requests before a read at an isolated follower misses a write.
const lateStaleRead = `num_nodes = 3
num_clients = 5
duration = "4s"
raft = {reads = "stale", first_leader = "n1"}
fault = [{at = "3s", do = "isolate", node = "n3", for = "1s"}]
[workload]
random_others = true
mix = {write = 1}
arrivals.rate = 1400
stop = "3s"
script = [{at = "3.3s", client = "c1", write = "late", value = "1"},
	{at = "3.5s", client = "c2", get = "late", via = "n3"}]
`

func TestIsLinearizable_OnlyIfTheChecksHaveShownIt(t *testing.T) {
	inFolder(t)
	writeFile(t, "stale.toml", lateStaleRead)
	writeFile(t, "unchecked.toml", "checks.linearizability = false")
	expectCodes(t,
		verdictStep{exitPass, "run default@1 -q -out passed"},
		verdictStep{exitPass, "run minority-read-stale@1 -q -out exempt"},
		verdictStep{exitPass, "run lost-reply-no-session@1 -q -out failed"})
	for name, want := range map[string]bool{
		"default@1": true, "passed": true, "passed/trace.jsonl": false, "unchecked.toml@1": false,
		"stale.toml@1": false, "exempt": false, "lost-reply-no-session@1": false, "failed": false,
	} {
		r, err := openRecords(name, nil)
		if err != nil {
			t.Fatal(err)
		}
		err = r.play(func(*record.Record) {}, func(trace.Gap) {})
		if got := r.isLinearizable(); err != nil || got != want {
			t.Errorf("%s: got %v and the error %v, want %v", name, got, err, want)
		}
		r.close()
	}
}

func TestExportPorcupine_ShowsALateStaleReadOfAPassingRun(t *testing.T) {
	inFolder(t)
	writeFile(t, "stale.toml", lateStaleRead)
	expectCodes(t, verdictStep{exitPass, "run stale.toml@1 -q"})
	_, page, stderr := typed("export porcupine stale.toml@1")
	if n := strings.Count(page, `"Description":`); n > 10 || !strings.Contains(page, "get late") {
		t.Errorf("got %d bars, want only the requests for the key of the stale read\n%s", n, stderr)
	}
}
