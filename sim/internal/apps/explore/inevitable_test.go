package explore

import (
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// TestInevitable checks that Inevitable reports true from exactly the right event on. In the
// scenario, n2 votes for n1, loses its disk, and receives a vote request from n3. The run can still
// be safe as long as n1's first entry can reach n2 before that request. Once n2 has voted again,
// every order of events leads to two leaders.
func TestInevitable(t *testing.T) {
	s, err := scenario.Parse("twice", []byte(`num_nodes = 3
num_clients = 0
duration = "300ms"
settle = "off"
fault = [
  {do = "cut", at = "0s", link = {between = ["n1", "n3"]}},
  {do = "reinstall", at = "208ms", node = "n2"},
]
[raft]
pre_vote = false
check_quorum = false
first_leader = "none"
waits = {n1 = ["200ms"], n2 = ["300ms"], n3 = ["208ms"]}
[network]
latency = "5ms"
`))
	if err != nil {
		t.Fatal(err)
	}
	var votes, leads uint64
	new(lab.Lab).Run(s, 1, func(r *record.Record) {
		switch {
		case r.Kind == record.Delivered && r.Server == 3 && r.Peer == 2 && votes == 0:
			votes = r.Event
		case r.Kind == record.BecameLeader && r.Server == 3 && leads == 0:
			leads = r.Event
		}
	})
	if votes == 0 || leads <= votes {
		t.Fatalf("n2 votes for n3 in event %d, which leads in event %d", votes, leads)
	}
	for event := uint64(1); event < leads; event++ {
		h, _, err := new(lab.Lab).Halt(s, 1, event)
		if err != nil {
			t.Fatal(err)
		}
		if _, inevitable := Inevitable(h, "", ElectionSafety, 10_000); inevitable != (event >= votes) {
			t.Errorf("after event %d: %v; n2 votes again in event %d", event, inevitable, votes)
		}
		if states, inevitable := Inevitable(h, "", ElectionSafety, 1); inevitable {
			t.Errorf("after event %d it is proved in %d states", event, states)
		}
	}
}
