package lab_test

import (
	"reflect"
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/guest"
	_ "raftkv/sim/guest/multipaxos"
	inner "raftkv/sim/internal/lab"
	released "raftkv/sim/internal/lab/world"
	_ "raftkv/sim/internal/testutil/golden" // defines -update
	"raftkv/sim/internal/world"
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
				t.Errorf("the halted node of %v differs from the simulator's", w.ID)
			}
		}
		if halted, _, err := new(lab.Lab).Halt(s, seed, 0); halted != nil || err == nil {
			t.Errorf("%s: halting at event 0 returned %v, %v; want nil and an error", protocol, halted, err)
		}
	}
}

// TestHaltCopiesEveryField sets one field at a time, because a real run leaves many of them zero.
func TestHaltCopiesEveryField(t *testing.T) {
	for field := range reflect.TypeFor[released.Halted]().Fields() {
		var want world.Halted
		setNonzero(t, reflect.ValueOf(&want).Elem().FieldByName(field.Name))
		compareFields(t, *released.Convert(&want), want, "Servers")
	}
	for field := range reflect.TypeFor[released.HaltedServer]().Fields() {
		var want world.HaltedServer
		switch field.Name {
		case "Node":
			continue // see TestHaltReturnsTheSimulatorsState
		case "Copy":
			want.Copy = struct{ guest.Guest }{}
		default:
			setNonzero(t, reflect.ValueOf(&want).Elem().FieldByName(field.Name))
		}
		got := released.Convert(&world.Halted{Servers: []world.HaltedServer{want}})
		compareFields(t, got.Servers[0], want, "Node")
	}
}

func setNonzero(t *testing.T, v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
	case reflect.Array:
		setNonzero(t, v.Index(0))
	case reflect.Struct:
		setNonzero(t, v.Field(0))
	default:
		if !v.CanInt() && !v.CanUint() {
			t.Fatalf("add a case for %v", v.Type())
		}
		v.Set(reflect.ValueOf(1).Convert(v.Type()))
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
