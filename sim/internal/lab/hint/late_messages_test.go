package hint_test

import (
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/golden"
)

func TestHintForAMessageInFlight(t *testing.T) {
	const servers, request = `link = {from = "n1", to = "n2"}, `, `link = {from = "c1", to = "n1"}, `
	var l lab.Lab
	for _, c := range []struct {
		rule string
		want int
	}{
		{servers + `do = "delay", by = "5s"`, 1},
		{servers + `do = "copy", by = "5s"`, 1},
		{request + `do = "delay", by = "5s"`, 1},
		{servers + `do = "delay", by = "2m"`, 1},
		{`link = {from = "n1", to = "c1"}, do = "delay", by = "5s"`, 1},
		{servers + `do = "delay", by = "1ms"`, 0},
		{servers + `do = "copy", by = "1ms"`, 0},
		{servers + `do = "drop"`, 0},
		{request + `do = "delay", by = "1ms"`, 0},
	} {
		r := l.Run(parse(t, "delayed", `num_nodes = 3
message = [{since = "1s", nth = 1, `+c.rule+`}]
workload.script = [{at = "1s", client = "c1", put = "x", value = "1"},
  {at = "1.01s", client = "c2", get = "x"}]`), 1, nil)
		if len(r.Hints) != c.want || r.Status != lab.Pass {
			t.Errorf("%s: %s with the hints %v, want a pass with %d", c.rule, r.Status, r.Hints, c.want)
		}
		for _, h := range r.Hints {
			golden.Printf(t, "%s", h.Says)
		}
	}
}
