package timeline_test

import (
	"strings"
	"testing"

	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// TestRetriedRequests covers the entries that are not executed, the outcome of a request whose
// session has expired, and a leader that releases its client.
func TestRetriedRequests(t *testing.T) {
	const script = `num_nodes = 3
workload.retry = "50ms"
workload.timeout = "500ms"
workload.script = [
	{at = "500ms", client = "c1", put = "warm", value = "1"},
	{at = "1001ms", client = "c1", append = "x", value = "a"},
	{at = "1200ms", client = "c2", put = "y", value = "1"},
	{at = "1700ms", client = "c1", append = "x", value = "b"},
	{at = "3s", client = "c2", get = "x"},
]
`
	const lostReply = `message = [{link = {from = "n1", to = "c1"}, since = "1s", nth = 1, do = "drop"}]`
	for _, c := range []struct{ name, settings string }{
		{"duplicate", lostReply},
		{"superseded", `message = [{link = {from = "c1", to = "n1"}, since = "1s", nth = 1, do = "delay", by = "1s"}]`},
		{"expired", lostReply + "\nstore.sessions_max = 1"},
		{"released", `fault = [{at = "1s", do = "isolate", node = "n1", for = "1s"}]`},
	} {
		s, err := scenario.Parse(c.name, []byte(script+c.settings))
		if err != nil {
			t.Fatal(err)
		}
		golden.Printf(t, "== %s\n", c.name)
		o := optionsFor(&s.Cluster)
		o.OnLine = func(l timeline.Line) {
			if strings.HasPrefix(l.Who, "c") || strings.Contains(l.What, "execute") ||
				strings.Contains(l.What, "steps down") {
				golden.Printf(t, "%s %s\n", l.Who, l.What)
			}
		}
		render(t, o, func(sink record.Sink) { run(&s.Cluster, 1, sink) })
	}
}
