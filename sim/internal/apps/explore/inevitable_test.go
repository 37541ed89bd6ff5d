package explore

import (
	"testing"

	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// n2 votes for n1, forgets that, and is asked by n3. While n1's first entry can come first, all may go well. Once n2
// has voted again, two lead in every order.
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
		if _, is := Inevitable(h, "", ElectionSafety, 10_000); is != (event >= votes) {
			t.Errorf("after event %d: %v; n2 votes again in event %d", event, is, votes)
		}
		if states, is := Inevitable(h, "", ElectionSafety, 1); is {
			t.Errorf("after event %d it is proved in %d states", event, states)
		}
	}
}
