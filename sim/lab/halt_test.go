package lab_test

import (
	"reflect"
	"slices"
	"testing"

	"raftkv/raft"
	_ "raftkv/sim/guest/multipaxos"
	inner "raftkv/sim/internal/lab"
	_ "raftkv/sim/internal/testutil/golden" // defines -update
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

func TestHaltReturnsTheSimulatorsState(t *testing.T) {
	const seed, event = 1, 60
	for _, protocol := range []string{"raft", "multipaxos"} {
		s, err := scenario.Parse("halt.toml", []byte("protocol = '"+protocol+"'"))
		if err != nil {
			t.Fatal(err)
		}
		got, _, err := new(lab.Lab).Halt(s, seed, event)
		if err != nil {
			t.Fatal(err)
		}
		want, _, _ := new(inner.Lab).Halt(s, seed, event)
		compareFields(t, *got, *want, "Servers")
		for i, w := range want.Servers {
			g := got.Servers[i]
			compareFields(t, g, w, "Node", "Start", "Copy") // the last two may hold functions
			if (g.Copy == nil) != (w.Copy == nil) || g.Start.ID != w.Start.ID ||
				(g.Node == nil) != (protocol != "raft") {
				t.Fatalf("%s: %v is %+v, want %+v", protocol, w.ID, g, w)
			}
			if g.Node != nil && !reflect.DeepEqual(g.Node, w.Node.Unwrap().(*raft.Node)) {
				t.Errorf("%v has another node", w.ID)
			}
		}
		if halted, _, err := new(lab.Lab).Halt(s, seed, 0); halted != nil || err == nil {
			t.Errorf("%s: halting at event 0 returns %v, %v", protocol, halted, err)
		}
	}
}

// compareFields compares each field of the struct got with the field of want that has its name.
func compareFields(t *testing.T, got, want any, except ...string) {
	t.Helper()
	for field, value := range reflect.ValueOf(got).Fields() {
		other := reflect.ValueOf(want).FieldByName(field.Name)
		if !slices.Contains(except, field.Name) && !reflect.DeepEqual(value.Interface(), other.Interface()) {
			t.Errorf("%s is %v, want %v", field.Name, value, other)
		}
	}
}
