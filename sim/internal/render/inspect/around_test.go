package inspect

import (
	"encoding/json"
	"fmt"
	"testing"
)

// UnmarshalText is the inverse of MarshalText. Tests use it to decode a State.
func (n *name) UnmarshalText(text []byte) error {
	_, err := fmt.Sscanf(string(text), "n%d", n)
	return err
}

// UnmarshalJSON is the inverse of MarshalJSON.
func (s *names) UnmarshalJSON(data []byte) error {
	var list []name
	err := json.Unmarshal(data, &list)
	for _, server := range list {
		*s = s.with(server)
	}
	return err
}

// TestAroundOneServer checks that Around keeps the items that involve the given server, as well as
// those not tied to any server.
func TestAroundOneServer(t *testing.T) {
	all := State{
		Servers: []Server{{Name: 1}, {Name: 2}, {Name: 3}},
		Uncertain: []Uncertain{
			{Durable: names(0).with(1)}, {Durable: names(0).with(1), Volatile: names(0).with(2)},
		},
		Messages: []Message{{From: "n1", To: "n2"}, {From: "n1", To: "n3"}, {From: "n2", To: "c1"}},
		Clients:  []Client{{Name: "c1", Asks: "n2"}, {Name: "c2", Asks: "n1"}},
		Faults:   []Fault{{Struck: names(0).with(1)}, {Struck: names(0).with(1).with(2)}, {}},
		Cuts:     []Cut{{From: 1, To: names(0).with(3)}, {From: 3, To: names(0).with(1).with(2)}},

		MessagesOmitted: 7,
	}
	n2, known := all.Around("n2")
	if !known || len(n2.Servers) != 1 || n2.Servers[0].Name != 2 {
		t.Fatalf("around n2 there is %+v", n2)
	}
	for what, count := range map[string][2]int{
		"entries":  {len(n2.Uncertain), 1},
		"messages": {len(n2.Messages) + n2.MessagesOmitted, 2},
		"clients":  {len(n2.Clients), 1},
		"faults":   {len(n2.Faults), 2},
		"cuts":     {len(n2.Cuts), 1},
	} {
		if count[0] != count[1] {
			t.Errorf("%d %s, want %d", count[0], what, count[1])
		}
	}
	if len(all.Servers) != 3 || len(all.Messages) != 3 {
		t.Error("the state has changed")
	}
	if _, known := all.Around("n4"); known {
		t.Error("there is an n4")
	}
}
