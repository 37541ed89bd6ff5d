package timeline_test

import (
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/render/timeline"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

func TestInitialSnapshot_CountsAsCommitted(t *testing.T) {
	s, err := scenario.Parse("f", []byte(`num_nodes = 3
num_clients = 0
duration = "100ms"
caller.initial_snapshot = {index = 100, term = 5}
raft = {first_leader = "n1", pre_vote = false}
network.latency = "10ms"
storage.fsync = "1ms"
fault = [{at = "25ms", do = "isolate", node = "n1"}]
`))
	if err != nil {
		t.Fatal(err)
	}
	text := render(t, timeline.Options{Servers: 3, Width: 400}, func(sink record.Sink) {
		new(lab.Lab).Run(s, 1, sink)
	})
	if !strings.Contains(text, "entry 101 of term 6 on disk") || strings.Contains(text, "1-101") {
		t.Errorf("want only entry 101 to be uncommitted in\n%s", text)
	}
}
