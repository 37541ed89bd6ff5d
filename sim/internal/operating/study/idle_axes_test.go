package study

import (
	"math"
	"slices"
	"testing"

	"raftkv/sim/internal/lab"
)

func TestIsIdle_ComparesOnlyRunsThatDifferOnTheAxis(t *testing.T) {
	// Each letter is a run: "-" was not run, "F" fails with the metric of "a", and "?" has no value.
	// Each string is a seed, with the second axis varying fastest.
	for _, test := range []struct {
		name  string
		seeds []string
		want  []bool
	}{
		{"neither matters", []string{"aaaaaa", "bbbbbb"}, []bool{true, true}},
		{"only the first matters", []string{"aaabbb"}, []bool{false, true}},
		{"only the second matters", []string{"abcabc"}, []bool{true, false}},
		{"one run differs", []string{"aaaaaa", "aaaaab"}, []bool{false, false}},
		{"only a status differs", []string{"aaFaaF"}, []bool{true, false}},
		{"a metric has no value", []string{"???aaa"}, []bool{false, true}},
		{"the first setting is invalid", []string{"-aabbb"}, []bool{false, true}},
		{"settings are rejected early", []string{"FFFaaa", "---bbb"}, []bool{false, true}},
		{"no runs differ only on the first", []string{"a---aa"}, []bool{false, true}},
		{"no runs", nil, []bool{false, false}},
	} {
		s := New(Plan{Axes: []Axis{{Values: make([]string, 2)}, {Values: make([]string, 3)}}})
		for _, letters := range test.seeds {
			var runs []run
			for _, letter := range letters {
				one, isSpecial := map[rune]run{
					'-': {},
					'F': {Status: lab.Unmet, Measures: values{'a'}},
					'?': {Status: lab.Pass, Measures: values{math.NaN()}},
				}[letter]
				if !isSpecial {
					one = run{Status: lab.Pass, Measures: values{float64(letter)}}
				}
				runs = append(runs, one)
			}
			s.runs = append(s.runs, runs)
		}
		r := &Report{Study: s}
		if got := []bool{r.isIdle(0), r.isIdle(1)}; !slices.Equal(got, test.want) {
			t.Errorf("%s: the axes are idle: %v, want %v", test.name, got, test.want)
		}
	}
}
