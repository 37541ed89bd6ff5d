package live

import (
	"slices"
	"testing"

	"raftkv/sim/record"
)

func TestNotableCalls_KeepFaultsAndDropRepetitions(t *testing.T) {
	request := func(method string, o record.Outcome) []call {
		return []call{{Call: Call{Method: method}, result: &Request{Outcome: o}}}
	}
	write := request("Write", record.OK)
	get := request("Get", record.OK)
	crash := []call{{Call: Call{Method: "Crash"}, isFault: true}}
	note := []call{{Call: Call{Method: "c1: leads"}, isNote: true}}
	span := func(from, to int) (all []int) {
		for i := from; i < to; i++ {
			all = append(all, i)
		}
		return all
	}
	for _, test := range []struct {
		name  string
		calls []call
		want  []int
	}{
		{"short", slices.Repeat(write, 20), span(0, 20)},
		{"repeated", slices.Concat(crash, slices.Repeat(write, 199)), append(span(0, 2), span(190, 200)...)},
		{"another outcome",
			slices.Concat(slices.Repeat(write, 50), request("Write", record.Unknown), slices.Repeat(write, 49)),
			append([]int{0, 49, 50, 51}, span(90, 100)...)},
		{"many notes", slices.Repeat(slices.Concat(write, note), 50),
			slices.Concat([]int{79}, span(81, 100))},
		{"varied", slices.Concat(crash, slices.Repeat(slices.Concat(write, get), 50)),
			append([]int{0}, span(82, 101)...)},
	} {
		c := Cluster{calls: test.calls}
		if got := c.notableCalls(20); !slices.Equal(got, test.want) {
			t.Errorf("%s: got the calls %v, want %v", test.name, got, test.want)
		}
	}
}
