package inspect_test

import (
	"strings"
	"testing"

	"raftkv/kv"
	"raftkv/sim/internal/render/inspect"
	"raftkv/sim/internal/world/builtin"
)

func TestFirstDifference(t *testing.T) {
	put := func(key, value string) kv.Command { return kv.Command{Op: kv.Put, Key: key, Value: value} }
	contents := func(commands ...kv.Command) inspect.Contents {
		store := builtin.NewStore()
		store.Reset(kv.Options{})
		for i, c := range commands {
			store.Apply(uint64(i+1), c.Encode())
		}
		return inspect.ContentsOf(store)
	}
	long := strings.Repeat("v", 200)
	for _, test := range []struct {
		a, b inspect.Contents
		want []string // in this order
	}{
		{contents(put("a", "1"), put("b", "2"), put("c", "3")), contents(put("a", "1"), put("b", "9")),
			[]string{`"b"`, `"2"`, "A", `"9"`, "B"}},
		{contents(put("c", "3")), contents(put("b", "2"), put("c", "3")), []string{`"b"`, "A", `"2"`, "B"}},
		{contents(put("c", "3")), contents(), []string{`"c"`, `"3"`, "A", "B"}},
		{contents(put("a", long+"x")), contents(put("a", long+"y")), []string{"A", "B", "200", `"x"`, `"y"`}},
		{contents(put("a", long[:38]+"xvv")), contents(put("a", long[:38]+"yvv")), []string{"A", "B", "xvv", "yvv"}},
		{contents(kv.Command{Op: kv.OpenSession}), contents(), []string{"1", "A", "0", "B"}},
	} {
		got := inspect.FirstDifference(test.a, test.b, "A", "B")
		rest, found := got, false
		for _, part := range test.want {
			if _, rest, found = strings.Cut(rest, part); !found {
				t.Errorf("%q lacks %q in this order", got, test.want)
				break
			}
		}
	}
}
