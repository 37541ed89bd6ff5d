package shrink

import (
	"flag"
	"fmt"
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// drawScripted returns a scenario in which c1 retries a put without a session, because the leader
// crashes. No random request has one of its keys.
func drawScripted(t *rapid.T) string {
	const request = "  {at = \"%dms\", client = %q, %s},\n"
	crash := rapid.IntRange(300, 1000).Draw(t, "crash")
	script := fmt.Sprintf(request, crash-rapid.IntRange(5, 12).Draw(t, "lead"), "c1", `put = "x", value = "1"`)
	at := 0
	for range rapid.IntRange(0, 3).Draw(t, "others") {
		at += rapid.IntRange(1, 700).Draw(t, "gap")
		script += fmt.Sprintf(request, at, "c2", rapid.SampledFrom([]string{
			`get = "x"`, `get = "y"`, `delete = "y"`, `append = "z", value = "+"`,
		}).Draw(t, "request"))
	}
	return fmt.Sprintf(`num_nodes = 3
fault = [{at = "%dms", do = "crash", node = "leader", for = "500ms"}]
[workload]
retry = "100ms"
sessions = false
script = [
%s]`, crash, script)
}

// requestsSent returns the action and the key of each request of a run.
func requestsSent(s *scenario.Scenario, seed uint64) (sent []string, r lab.Result) {
	r = new(lab.Lab).Run(s, seed, func(one *record.Record) {
		if one.Kind == record.Invoked {
			sent = append(sent, fmt.Sprint(one.Action, " ", one.Key))
		}
	})
	return sent, r
}

func TestShrink_SendsOnlyRequestsOfTheScript(t *testing.T) {
	checks := flag.Lookup("rapid.checks").Value
	defer checks.Set(checks.String())
	checks.Set(strconv.Itoa(deeptest.Of(5, 50)))
	rapid.Check(t, func(t *rapid.T) {
		s, err := scenario.Parse("script.toml", []byte(drawScripted(t)))
		if err != nil {
			t.Fatal(err)
		}
		seed := rapid.Uint64().Draw(t, "seed")
		script, r := requestsSent(s, seed)
		for tries := 0; r.Violation == nil; tries++ {
			if tries == 20 {
				t.Skip("no seed executes the put twice")
			}
			seed++
			script, r = requestsSent(s, seed)
		}
		small, fails := Shrink(s, seed, Options{Events: 100_000})
		sent, again := requestsSent(small.Scenario, small.Seed)
		if !fails || again.Violation == nil || len(sent) == 0 {
			t.Fatalf("the case sends %q and does not fail:\n%s", sent, small.Scenario.Short())
		}
		for _, request := range sent {
			if !slices.Contains(script, request) {
				t.Fatalf("the case sends %s, want only %q:\n%s", request, script, small.Scenario.Short())
			}
		}
	})
}
