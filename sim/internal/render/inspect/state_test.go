package inspect_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"raftkv/scenarios"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/render/inspect"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

func builtIn(t testing.TB, name string) *scenario.Scenario {
	t.Helper()
	text, _ := scenarios.Read(name)
	return parse(t, name, string(text))
}

func parse(t testing.TB, name, text string) *scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse(name+".toml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestAStateIsJSON(t *testing.T) {
	s := builtIn(t, "squall")
	for event := uint64(0); event < 600; event += 13 {
		m := new(lab.Lab).RunUntil(s, 3, lab.AfterEvent(event), nil)
		line := m.World.JSON()
		var back inspect.State
		if err := json.Unmarshal(line, &back); err != nil {
			t.Fatal(err)
		}
		if got := back.JSON(); !bytes.Equal(got, line) {
			t.Fatalf("after event %d: %s, want %s", event, got, line)
		}
		again := new(lab.Lab).RunUntil(s, 3, lab.AfterEvent(event), nil)
		if !bytes.Equal(again.World.JSON(), line) {
			t.Fatalf("after event %d the second state differs", event)
		}
		if !bytes.HasPrefix(line, []byte(`{"format":"raftkv-state","version":3,"scenario":"squall",`)) {
			t.Fatalf("it begins %.80s", line)
		}
	}
}

// TestUncertainEntriesFollowTheInitialSnapshot inspects a cluster with a server whose log is empty.
// The test would not end if the search began at that server's commit index.
func TestUncertainEntriesFollowTheInitialSnapshot(t *testing.T) {
	s := parse(t, "joiner", `
num_nodes = 3
num_clients = 0
caller.initial_snapshot = {index = 1_000_000_000_000, term = 1}
fault = [{at = "0s", do = "add_node", learner = true}, {at = "1us", do = "isolate", node = "n4"}]`)
	m := new(lab.Lab).RunUntil(s, 1, lab.AfterEvent(100), nil)
	if got := m.World.Uncertain; len(got) == 0 || got[0].Index != 1_000_000_000_001 {
		t.Errorf("the uncertain entries are %+v, want those after the snapshot", got)
	}
}

// TestDownServer_EndsWhereItsDiskIsReadable damages the disk of a server that is already down.
func TestDownServer_EndsWhereItsDiskIsReadable(t *testing.T) {
	s := parse(t, "rot", `
num_nodes = 3
duration = "3s"
fault = [{at = "300ms", do = "crash", node = "n3", for = "2s"}, {at = "500ms", do = "rot", node = "n3"}]`)
	shortened := 0
	for seed := range uint64(20) {
		before := new(lab.Lab).RunUntil(s, seed, after(400), nil).World.Servers[2]
		got := new(lab.Lab).RunUntil(s, seed, after(1000), nil).World.Servers[2]
		var want inspect.Position
		if n := len(got.Log); n > 0 {
			want = inspect.Position{Index: got.Log[n-1].Index, Term: got.Log[n-1].Term}
		}
		if got.Last != want || got.Disk.Last != want {
			t.Errorf("seed %d: last is %v and durable is %v, want %v", seed, got.Last, got.Disk.Last, want)
		}
		if want.Index < before.Last.Index {
			shortened++
		}
	}
	if shortened == 0 {
		t.Error("the damage shortened no log")
	}
}

// TestAStateIsBounded checks the size of a State of 63 servers with long logs, large stores, and
// many messages.
func TestAStateIsBounded(t *testing.T) {
	var keys strings.Builder
	for i := range 400 {
		fmt.Fprintf(&keys, "%q, ", fmt.Sprint("key", i))
	}
	s := parse(t, "crowd", fmt.Sprintf(`
num_nodes = 63
num_clients = 200
duration = "3s"
checks = {finished = false}
[workload]
keys = [%s]
requests_per_client = 5
mix = {put = 1}
[[fault]]
at = "1500ms"
do = "partition"
groups = [["n1", "n2"], ["n3", "n4"], ["n5", "n7"]]
`, keys.String()))
	for _, until := range []string{"500ms", "1500ms", "2s", "3s"} {
		stop, _ := lab.Until(until)
		m := new(lab.Lab).RunUntil(s, 1, stop, nil)
		if n := len(m.World.JSON()); n > 500_000 {
			t.Errorf("until %s: %d bytes", until, n)
		}
		if lines := strings.Count(textIn(t, &m.World, 1000), "\n"); lines > 350 {
			t.Errorf("until %s: %d lines", until, lines)
		}
		first := &m.World.Servers[0]
		if len(first.Log) != 20 || first.LogOmitted < 50 || len(first.Store) != 50 {
			t.Errorf("until %s: %d entries and %d, %d keys", until, len(first.Log), first.LogOmitted,
				len(first.Store))
		}
		if len(m.World.Clients) != 50 || m.World.ClientsOmitted != 150 {
			t.Errorf("until %s: %d clients", until, len(m.World.Clients))
		}
	}
}

// TestWhenAServerStartsAgain checks that a server restarts one second after a disk error stops it.
// The State must report that restart time, unless a fault keeps the server down longer.
func TestWhenAServerStartsAgain(t *testing.T) {
	for _, test := range []struct {
		faults   string
		reported bool
	}{
		{``, true},
		{`{at = "800ms", do = "crash", node = "n2", for = "100ms"}`, true},
		{`{at = "800ms", do = "crash", node = "n2", for = "2s"}`, false},
		{`{at = "800ms", do = "crash", node = "n2"}`, false},
	} {
		s := parse(t, "world", `duration = "3s"
checks = {finished = false}
fault = [{at = "500ms", do = "io_error", node = "n2", for = "300ms"}, `+test.faults+`]
workload = {requests_per_client = 1000, think_time = "3ms"}
`)
		var stops, starts record.Record // the first crash and the first restart
		new(lab.Lab).Run(s, 1, func(r *record.Record) {
			if r.Kind == record.Crashed && stops.Kind == 0 {
				stops = *r
			} else if r.Kind == record.Restarted && starts.Kind == 0 {
				starts = *r
			}
		})
		const ms = vtime.Millisecond
		if stops.Server != 2 || stops.At >= vtime.Time(0).Add(800*ms) {
			t.Fatalf("%+v: want n2 to stop for its disk", stops)
		}
		stop, _ := lab.Until("850ms")
		m := new(lab.Lab).RunUntil(s, 1, stop, nil)
		want := int64(-1)
		text := stops.At.Add(1000 * ms).String()
		if test.reported {
			again := starts.At
			if again != stops.At.Add(1000*ms) {
				t.Errorf("%s: it starts again at %v, want a second after %v", test.faults, again, stops.At)
			}
			want = int64(again)
		}
		if got := m.World.Servers[1].StartsNS; got != want ||
			strings.Contains(textOf(t, &m.World), text) != test.reported {
			t.Errorf("%s: it is to start again at %d, want %d, and in words: %v", test.faults, got, want, test.reported)
		}
	}
}

// TestALeaderDoesNotProbeItself checks that a leader's own Peer is replicating and has no requests
// in flight.
func TestALeaderDoesNotProbeItself(t *testing.T) {
	leaders := 0
	for event := uint64(1); event <= 200; event += 7 {
		m := new(lab.Lab).RunUntil(builtIn(t, "default"), 42, lab.AfterEvent(event), nil)
		for _, v := range m.World.Servers {
			for _, p := range v.Peers {
				if p.Name != v.Name.String() {
					continue
				}
				leaders++
				if !p.Replicating || p.InFlight != 0 {
					t.Errorf("event %d: %s is told to probe itself, or to send itself entries: %+v", event, v.Name, p)
				}
			}
		}
	}
	if leaders == 0 {
		t.Error("nobody leads")
	}
}
