package command

import (
	"fmt"
	"path/filepath"
	"testing"

	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/testutil/deeptest"
)

// describeForwarder changes to a new directory. The result writes a description of servers that
// forward their requests to n1, and returns the flag that selects it.
func describeForwarder(t *testing.T) func(name, flags, keys string) string {
	deeptest.OnlyFull(t, "it runs a whole server")
	source := filepath.Join(repository(t), "sim/internal/wholeserver/goserver/testdata/forwarder")
	t.Chdir(t.TempDir())
	return func(name, flags, keys string) string {
		mustWrite(t, name, fmt.Sprintf(`package = %q
			servers = 3
			args = "-id {i} %s"
			put = "PUT localhost:800{i}/{key} {value}"
			get = "GET localhost:800{i}/{key}"
			no_failover = true
			%s`, source, flags, keys))
		return " -set protocol=" + name
	}
}

func TestWholeServer_HintNamesNotFound(t *testing.T) {
	describe := describeForwarder(t)
	const deletes = `delete = "DELETE localhost:800{i}/{key}"` + "\n"
	wrong := describe("wrong.toml", "-missing 500", deletes)
	right := describe("right.toml", "-missing 500", deletes+`not_found = "no such key"`)
	failed := 0
	for seed := 1; seed <= 4; seed++ {
		run := fmt.Sprintf("default@%d -q", seed)
		if code, verdict, _ := typed(run + wrong); code != exitPass { // only if a key is missing at the end
			failed++
			expectMatches(t, verdict, `\bnot_found\b`, `500\s+no\s+such\s+key`)
		}
		expectExit(t, exitPass, run+right)
	}
	if failed == 0 {
		t.Error("no seed fails without not_found")
	}
}

func TestWholeServer_LostProbeNamesItsPut(t *testing.T) {
	protocol := describeForwarder(t)("server.toml", "-swallow", "stale_reads = true\nlimits.recovery = '5s'")
	// n1 is down until the faults heal, and listens only after n2 has acknowledged the probe.
	mustWrite(t, "restart.toml", `num_nodes = 3
		num_clients = 1
		duration = "3s"
		workload.requests_per_client = 5
		fault = [{do = "crash", at = "2s", node = "n1"}]`)
	r := outputOf[struct {
		Violation struct{ Message, Identity string }
	}](t, exitViolation, "restart.toml@1"+protocol)
	expectMatches(t, r.Violation.Message, `n2 had acknowledged the put of "[^"]+" for key "`+frozen.ProbeKey+`"`)
	const want = "a server still does not return the value of an acknowledged write, for an unknown reason"
	if r.Violation.Identity != want {
		t.Errorf("got the identity %q, want %q", r.Violation.Identity, want)
	}
}
