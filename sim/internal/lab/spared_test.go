package lab

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftkv/sim/scenario"

	"raftkv/sim/internal/testutil/golden"
)

// TestVerdict_ListsSkippedFaultTargets checks that a verdict lists the targets that a scenario's
// faults skipped, with the reason.
func TestVerdict_ListsSkippedFaultTargets(t *testing.T) {
	const load = "num_nodes = 3\nworkload = {requests_per_client = 40, think_time = \"50ms\"}\nfault = [\n"
	// want is the number of the fault, followed by the servers that it skips.
	for _, test := range []struct{ faults, want string }{
		{`{at = "500ms", do = "crash", nodes = ["n2", "n3"], for = "100ms"}`, ""},
		{`{at = "500ms", do = "crash", nodes = ["n2", "n3"], for = "100ms", spare_majority = true}`, "#1 n2 n3"},
		{`{at = "500ms", do = "rot", nodes = ["n2", "n3"]}`, "#1 n3"},
		{`{at = "500ms", do = "demote", node = "n2"}, {at = "600ms", do = "demote", node = "n2"}`, "#2 n2"},
		{`{at = "500ms", do = "remove_node", node = "n2"}, {at = "1800ms", do = "crash", node = "n2", for = "1ms"}`,
			"#2 n2"},
		{`{at = "500ms", do = "transfer_leader", node = "n1"}`, "#1 n1"},
		{`{at = "500ms", do = "crash", node = "n2"}, {at = "600ms", do = "restart", nodes = ["n2", "n3"]}`, ""},
		{`{at = "500ms", do = "add_node"}, {at = "501ms", do = "demote", node = "n4"}`, "#2 n4"},
		{`{at = "500ms", do = "resume", node = "n2"}`, "#1 n2"},
		{`{at = "500ms", do = "lose_disk", node = "n2"}, {at = "600ms", do = "lose_disk", node = "leader"}`, "#2 n1"},
		{`{at = "500ms", do = "revert_disk", node = "n2", for = "1s"}`, ""},
		{`{at = "500ms", do = "revert_disk", node = "n2", for = "1h"}`, "#1 n2"},
		{`{at = "500ms", do = "remove_node", node = "n3"}, {at = "1s", do = "force_new_cluster", node = "n3"}`,
			"#2 n3"},
		{`{at = "500ms", do = "isolate", node = "candidate", for = "1s"}`, "#1"},
	} {
		s := parse(t, "f", load+test.faults+"]\n")
		r := new(Lab).Run(s, 1, nil)
		got := strings.Join(r.Spared, "\n")
		if len(r.Spared) != min(len(test.want), 1) || (test.want != "" && sparedIn(got, s) != test.want) {
			t.Errorf("%s\ngot %q, want %s", test.faults, got, test.want)
		}
		golden.Printf(t, "%s\n\t%q", test.faults, got)
	}
	// Skipped targets are not reported for nemesis faults.
	if r := new(Lab).Run(builtIn(t, "disk-storm"), 3, nil); r.Struck.Began == 0 || len(r.Spared) > 0 {
		t.Errorf("got the faults %+v and the skipped targets %q, want some faults and no skipped targets",
			r.Struck, r.Spared)
	}
}

// sparedIn parses an element of Result.Spared. It returns the number of the fault and the names of
// the skipped servers, ignoring any servers in the description of the fault itself.
func sparedIn(message string, s *scenario.Scenario) string {
	values := valuesIn(message)
	number := values[slices.IndexFunc(values, func(v string) bool { return v[0] == '#' })]
	n, _ := strconv.Atoi(number[1:])
	for _, named := range valuesIn(s.Cluster.Faults[n-1].String()) {
		if i := slices.Index(values, named); i >= 0 {
			values = slices.Delete(values, i, i+1)
		}
	}
	servers := slices.DeleteFunc(values, func(v string) bool { return v[0] != 'n' })
	return strings.Join(append([]string{number}, servers...), " ")
}
