package lab

import (
	"strings"
	"testing"
)

// TestWhomFaultsSpare: a verdict names the servers that a fault of the scenario names and did not strike, and why.
func TestWhomFaultsSpare(t *testing.T) {
	const load = "num_nodes = 3\nworkload = {requests_per_client = 40, think_time = \"50ms\"}\nfault = [\n"
	for _, test := range []struct{ faults, want string }{
		{`{at = "500ms", do = "crash", nodes = ["n2", "n3"], for = "100ms"}`, ""},
		{`{at = "500ms", do = "crash", nodes = ["n2", "n3"], for = "100ms", spare_majority = true}`,
			"#1 crash n2 n3, at 500ms: spared n2 n3 (no majority would be left; without spare_majority it strikes " +
				"all)"},
		{`{at = "500ms", do = "rot", nodes = ["n2", "n3"]}`, "#1 rot n2 n3, at 500ms: spared n3 (others' disks are " +
			"damaged; [storage] unrestricted = true has it strike all)"},
		{`{at = "500ms", do = "demote", node = "n2"}, {at = "600ms", do = "demote", node = "n2"}`,
			"#2 demote n2, at 600ms: spared n2 (without a vote, or the last that has one)"},
		{`{at = "500ms", do = "remove_node", node = "n2"}, {at = "1800ms", do = "crash", node = "n2", for = "1ms"}`,
			"#2 crash n2, at 1.8s: spared n2 (gone from the cluster)"},
		{`{at = "500ms", do = "transfer_leader", node = "n1"}`,
			"#1 transfer_leader n1, at 500ms: spared n1 (leading already, or there was no leader)"},
		{`{at = "500ms", do = "crash", node = "n2"}, {at = "600ms", do = "restart", nodes = ["n2", "n3"]}`, ""},
		{`{at = "500ms", do = "resume", node = "n2"}`, "#1 resume n2, at 500ms: spared n2 (not paused)"},
		{`{at = "500ms", do = "lose_disk", node = "n2"}, {at = "600ms", do = "lose_disk", node = "leader"}`,
			"#2 lose_disk leader, at 600ms: spared n1 (others' disks are damaged; [storage] unrestricted = true " +
				"has it strike all)"},
		{`{at = "500ms", do = "revert_disk", node = "n2", for = "1s"}`, ""},
		{`{at = "500ms", do = "revert_disk", node = "n2", for = "1h"}`, "#1 revert_disk n2, at 500ms: spared n2 " +
			"(the run was over, or healed, before the disk was put back)"},
		{`{at = "500ms", do = "remove_node", node = "n3"}, {at = "1s", do = "force_new_cluster", node = "n3"}`,
			"#2 force_new_cluster n3, at 1s: spared n3 (unable to trust its disk, asked to leave before, or another " +
				"has become the whole cluster without it)"},
		{`{at = "500ms", do = "isolate", node = "candidate", for = "1s"}`,
			"#1 isolate candidate, at 500ms: struck nobody (no candidate that it can strike)"},
	} {
		r := new(Lab).Run(parse(t, "f", load+test.faults+"]\n"), 1, nil)
		if got := strings.Join(r.Spared, "\n"); got != test.want {
			t.Errorf("%s\n%s\nwant\n%s", test.faults, got, test.want)
		}
	}
	// A nemesis takes what it finds.
	if r := new(Lab).Run(builtIn(t, "disk-storm"), 3, nil); r.Struck.Began == 0 || len(r.Spared) > 0 {
		t.Errorf("%+v", r.Struck)
	}
}
