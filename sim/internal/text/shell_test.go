package text

import (
	"slices"
	"strings"
	"testing"
)

func TestWords(t *testing.T) {
	for line, want := range map[string][]string{
		"":                         {""},
		"sim ":                     {"sim", ""},
		"  sim\tswe":               {"sim", "swe"},
		`a\ b 'c "d' "e 'f"`:       {"a b", `c "d`, `e 'f`},
		`"\$x \n" '\' ""`:          {`$x \n`, `\`, ""},
		`open "a b`:                {"open", "a b"},
		"it''s one, $HOME/x ~/y é": {"its", "one,", "$HOME/x", "~/y", "é"},
	} {
		if got, _ := ShellSplit(line); !slices.Equal(got, want) {
			t.Errorf("%s is %q, want %q", line, got, want)
		}
	}
}

// FuzzQuoted checks that appending quoted text to any partial command line extends its last word by
// exactly that text.
func FuzzQuoted(f *testing.F) {
	f.Add("sim ", "my own")
	f.Add(`sim "a`, "$x `y` \\ \"z\"")
	f.Add("sim 'a", "it's")
	f.Add(`sim a'b'`, "~ é *?[!]{}()&|;<>#")
	f.Fuzz(func(t *testing.T, line, rest string) {
		if Line(rest) != rest || strings.HasSuffix(line, `\`) {
			t.Skip("no text that stands in one line, or the half of a character")
		}
		before, quote := ShellSplit(line)
		after, same := ShellSplit(line + ShellEscape(rest, quote))
		before[len(before)-1] += rest
		if !slices.Equal(after, before) || same != quote {
			t.Errorf("%q, then %q: %q, want %q", line, rest, after, before)
		}
		if got, open := ShellSplit(ShellQuote(rest)); open != "" || !slices.Equal(got, []string{rest}) {
			t.Errorf("%s is %q, want %q", ShellQuote(rest), got, rest)
		}
	})
}
