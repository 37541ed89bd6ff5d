package study

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/scenario"
)

func TestParseAxis(t *testing.T) {
	for text, want := range map[string][]string{
		"a=1": {"1"}, "a.b = x, y": {"x", "y"}, "a={b = 1, c = [2, 3]},4": {"{b = 1, c = [2, 3]}", "4"},
		`a="x,y",'z,"'`: {`"x,y"`, `'z,"'`}, "a[0].b=1..2,3..4": {"1..2", "3..4"},
		"a": nil, "=1": nil, "a=": nil, "a=1,": nil, "a={1": nil, "a=1}": nil, "a='": nil, "a=}{": nil,
	} {
		got, err := ParseAxis(text)
		if (want == nil && err == nil) || (want != nil && (err != nil || !slices.Equal(got.Values, want))) {
			t.Errorf("%s: got %q and %v, want %q", text, got.Values, err, want)
		}
	}
}

// FuzzParseAxis checks that every input is either rejected or round-trips through String.
func FuzzParseAxis(f *testing.F) {
	for _, text := range []string{"a=1,2", "a={b=[1,2]},'x,y'", "=", "a=,", `a="`, "a=1..2,3..4", "a=]["} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		a, err := ParseAxis(text)
		if err != nil {
			return
		}
		again, err := ParseAxis(a.String())
		if err != nil || again.Key != a.Key || !slices.Equal(again.Values, a.Values) {
			t.Errorf("%q is %q, and then %q: %v", text, a, again, err)
		}
	})
}

// TestGrid checks the order of the cells and valueIndex. It also checks that Load skips invalid
// combinations, but fails for a value that is invalid in every cell.
func TestGrid(t *testing.T) {
	axes := []Axis{{Key: "a", Values: []string{"1", "2"}}, {Key: "b", Values: []string{"x", "y", "z"}}}
	cells, err := Grid(axes)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for i, c := range cells {
		all = append(all, strings.Join(c.Values, ""))
		for k := range axes {
			if got := axes[k].Values[valueIndex(axes, i, k)]; got != c.Values[k] {
				t.Errorf("cell %d: %s is at the place of %s", i, c.Values[k], got)
			}
		}
	}
	if want := []string{"1x", "1y", "1z", "2x", "2y", "2z"}; !slices.Equal(all, want) {
		t.Errorf("got %q, want %q", all, want)
	}
	refuse := func(invalid ...string) error {
		return Load(axes, cells, func(set []scenario.Assignment) (*scenario.Scenario, error) {
			if name := set[0].Value + set[1].Value; slices.Contains(invalid, name) {
				return nil, errors.New(name)
			}
			return new(scenario.Scenario), nil
		})
	}
	if err := refuse("1x", "2y"); err != nil || cells[0].Invalid != "1x" || cells[0].Scenario != nil {
		t.Errorf("got %v and %+v", err, cells[0])
	}
	if err := refuse("1y", "2y"); err == nil || err.Error() != "1y" {
		t.Errorf("got %v, want the first mistake", err)
	}
	long := Axis{Key: "c", Values: make([]string, MaxCells)}
	if _, err := Grid([]Axis{axes[0], long}); err == nil {
		t.Error("there are too many cells")
	}
}
