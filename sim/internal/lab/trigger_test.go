package lab_test

import (
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

func TestSinceAndWait(t *testing.T) {
	s, err := scenario.Parse("test.toml", []byte(`duration = "2s"
num_clients = 0
fault = [
  {when = "sent n1 #2", since = "500ms", wait = "70ms", do = "pause", node = "n2", for = "10ms", as = "first"},
  {after = "first", wait = "200ms", do = "pause", node = "n3", for = "10ms"},
]`))
	if err == nil {
		s, err = scenario.Parse("saved.toml", []byte(s.TOML()))
	}
	if err != nil {
		t.Fatal(err)
	}
	var sent, began []vtime.Time
	new(lab.Lab).Run(s, 1, func(r *record.Record) {
		if r.Kind == record.Sent && r.Server == 1 && r.At.Sub(0) >= 500*vtime.Millisecond {
			sent = append(sent, r.At)
		} else if r.Kind == record.FaultBegan {
			began = append(began, r.At)
		}
	})
	first := sent[1].Add(70 * vtime.Millisecond)
	if second := first.Add(210 * vtime.Millisecond); len(began) != 2 || began[0] != first || began[1] != second {
		t.Errorf("the faults begin at %v, want %v and %v", began, first, second)
	}
	for _, key := range []string{"since", "wait"} {
		if _, err := scenario.Parse("", []byte(`fault = [{at = "1s", do = "heal", `+key+` = "1s"}]`)); err == nil {
			t.Errorf("%s without a trigger: no error", key)
		}
	}
}
