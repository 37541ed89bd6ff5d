package scenario_test

import (
	"testing"

	"raftkv/sim/scenario"
)

// TestNobodyRefersToServersThatAreNotThere checks that Tidy's removals cascade. Tidy removes a
// fault whose target never exists. If that fault would have added a server, Tidy also removes all
// references to the added server.
func TestNobodyRefersToServersThatAreNotThere(t *testing.T) {
	s, err := scenario.Parse("f.toml", []byte(`num_nodes = 3
num_clients = 1
workload.script = [{at = "9s", client = "c1", get = "k", via = "n4"}, {at = "9s", client = "c1", get = "k", via = "n2"}]
fault = [{at = "1s", do = "add_node"}, {at = "5s", do = "replace_node", node = "n5"},
  {at = "6s", do = "cut", link = {from = "n1", to = "n4"}}, {at = "7s", do = "partition", groups = [["n1", "n5"]]},
  {at = "8s", do = "crash", node = "n3"}]
`))
	if err != nil {
		t.Fatal(err)
	}
	c := &s.Cluster
	c.Faults = c.Faults[1:]
	c.Tidy()
	if len(c.Faults) != 1 || c.Client.Script[0].Via != 0 || c.Client.Script[1].Via != 2 {
		t.Errorf("left are %+v and %+v", c.Faults, c.Client.Script)
	}
}
