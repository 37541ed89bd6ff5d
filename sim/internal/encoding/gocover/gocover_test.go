package gocover

import (
	"slices"
	"strings"
	"testing"

	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

func TestProfile(t *testing.T) {
	blocks := []Block{
		{"p/a.go", "1.1,2.1", 1, "partly", 1}, {"p/a.go", "2.1,3.1", 9, "partly", 1},
		{"p/a.go", "4.1,5.1", 2, "init", 4}, {"p/a.go", "6.1,7.1", 3, "init", 6},
		{"p/a.pb.go", "1.1,2.1", 50, "", 0},
	}
	var p Profile
	p.Add(Set{})
	for _, program := range [][]Block{blocks[:2], blocks} {
		s := Set{Source: Register(program)}
		s.Add(0)
		p.Add(s)
	}
	var out strings.Builder
	p.Write(&out)
	const want = "mode: count\np/a.go:1.1,2.1 1 2\np/a.go:2.1,3.1 9 0\np/a.go:4.1,5.1 2 0\n" +
		"p/a.go:6.1,7.1 3 0\np/a.pb.go:1.1,2.1 50 0\n"
	if out.String() != want || p.Err() != nil {
		t.Errorf("got error %v and\n%swant\n%s", p.Err(), &out, want)
	}
	unreached := []Func{{"init", "p/a.go", 6, 3}, {"init", "p/a.go", 4, 2}}
	if got := p.Unreached(); !slices.Equal(got, unreached) {
		t.Errorf("Unreached() = %v, want %v", got, unreached)
	}
	p.Add(Set{Source: "unknown"})
	if p.Err() == nil {
		t.Error("no error for an unknown source")
	}
}
