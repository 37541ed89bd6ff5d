package lab

import "testing"

// TestRequestsAtNonMembersAreCounted sends a stale read to a new server that never receives an entry.
func TestRequestsAtNonMembersAreCounted(t *testing.T) {
	s := parse(t, "outside", `num_nodes = 3
num_clients = 1
duration = "3s"
raft.reads = "stale"
workload.script = [{at = "2.96s", client = "c1", get = "x", via = "n4"}, {at = "1h", client = "c1", get = "x"}]
fault = [{at = "2.95s", do = "add_node"}, {at = "2.95s", do = "crash", node = "leader"}]`)
	if r := new(Lab).Run(s, 1, nil); r.Violation != nil || r.Exempt != (Exemptions{Waiting: 1}) {
		t.Errorf("got %s, the violation %+v, and exemptions %#v; want no violation and one waiting request",
			r.Status, r.Violation, r.Exempt)
	}
}

// TestStarvedClientsAreCounted has clients that evict each other's session before they use it.
func TestStarvedClientsAreCounted(t *testing.T) {
	s := parse(t, "starved", `num_nodes = 3
num_clients = 4
duration = "1s"
network.latency = "5ms"
store.sessions_max = 1
workload = {requests_per_client = 100, retry = "10ms", think_time = "0s", after_heal = 20}`)
	r := new(Lab).Run(s, 1, nil)
	if r.Violation != nil || r.Exempt.Starved == 0 {
		t.Errorf("got %s, the violation %+v, and exemptions %#v; want no violation and starved clients",
			r.Status, r.Violation, r.Exempt)
	}
}
