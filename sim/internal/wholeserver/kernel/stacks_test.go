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
		f.call("goroutine", "select", 999_999_995)
		f.call("frame", "main.f", "main.go", 7)
		want := []Goroutine{{"select", 5, []Frame{{"main.f", "main.go", 7}}}}
		if got := f.process.stacks.goroutines; !reflect.DeepEqual(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}
