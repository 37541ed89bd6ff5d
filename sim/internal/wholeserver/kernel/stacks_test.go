package kernel

import (
	"reflect"
	"testing"
)

func TestStackCalls(t *testing.T) {
	newFixture(t).run(func(f *fixture) {
		if now, _ := f.call("offer_stacks", output(8), 0); now != words[uint64](1e9) {
			t.Errorf("the program's time is %q, want one second", now)
		}
		f.call("goroutine", "select", 999_999_995, 3)
		f.call("holder", "main.g", "main.go", 9, 4)
		f.call("frame", "main.f", "main.go", 7)
		want := []Goroutine{{
			ID: 3, State: "select", Waited: 5, Frames: []Frame{{"main.f", "main.go", 7}},
			Holder: 4, LockedAt: Frame{"main.g", "main.go", 9},
		}}
		if got := f.process.stacks.goroutines; !reflect.DeepEqual(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}

func TestSharedFrames(t *testing.T) {
	loop := Frame{Function: "loop"}
	main := Frame{Function: "main"}
	got := sharedFrames([][]Frame{
		{{Function: "lock"}, {Function: "poll"}, loop, main}, {{Function: "poll"}, loop, main}, {loop, main},
	})
	if want := []Frame{loop, main}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
