package command

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"raftkv/sim/internal/text"
)

// excerptGap is the marker line that stands for any number of omitted lines in an excerpt.
const excerptGap = "..."

// matchesExcerpt reports whether excerpt is an excerpt of lines.
func matchesExcerpt(lines, excerpt []string) bool {
	switch {
	case len(excerpt) == 0:
		return len(lines) == 0
	case excerpt[0] == excerptGap:
		for skip := range len(lines) + 1 {
			if matchesExcerpt(lines[skip:], excerpt[1:]) {
				return true
			}
		}
		return false
	}
	return len(lines) > 0 && lines[0] == excerpt[0] && matchesExcerpt(lines[1:], excerpt[1:])
}

var statusWord = regexp.MustCompile(`(?m)^[A-Z][A-Z ]{3,}:`)

// renewExcerpt updates an excerpt of a command's output. Given old, an excerpt of earlier output,
// it returns the corresponding excerpt of lines, the current output. Both slices end with an empty
// string, as the results of strings.Split do.
//
// The lines "..." divide an excerpt into parts. Each part is located in the current output either
// by its values or by its words: values survive a rewording, and words survive a change to the
// simulation. It is an error if a part does not match exactly once, or if a status such as PASS has
// changed.
func renewExcerpt(lines, old []string) ([]string, error) {
	for _, status := range statusWord.FindAllString(strings.Join(old, "\n"), -1) {
		if !slices.ContainsFunc(lines, func(line string) bool { return strings.HasPrefix(line, status) }) {
			return nil, fmt.Errorf("the status %q is gone", status)
		}
	}
	if !slices.Contains(old, excerptGap) {
		return lines, nil
	}
	var renewed []string
	rest := splitPassages(lines[:len(lines)-1])
	for old = old[:len(old)-1]; len(old) > 0; {
		n := slices.Index(old, excerptGap)
		if n == 0 {
			renewed = append(renewed, excerptGap)
			old = old[1:]
			continue
		}
		if n < 0 {
			n = len(old)
		}
		from, to, err := locatePassages(rest, splitPassages(old[:n]), len(renewed) == 0, n == len(old))
		if err != nil {
			return nil, fmt.Errorf("%w:\n%s", err, strings.Join(old[:n], "\n"))
		}
		for _, p := range rest[from:to] {
			renewed = append(renewed, p.lines...)
		}
		rest = rest[to:]
		old = old[n:]
	}
	return append(renewed, ""), nil
}

// A passage is a logical line of output, including its continuation lines. Excerpts are updated in
// whole passages, because a rewording can change how many lines a passage takes.
type passage struct {
	lines         []string
	values, words []string
}

// passageValue matches the tokens that survive a rewording: numbers, server and client names,
// identifiers, status words, question marks, and the role column and fault banners of a timeline.
var passageValue = regexp.MustCompile(`\b[a-z]?[0-9]+(\.[0-9]+)?|\w+_\w+|\b[A-Z]{4,}\b|  [LCPxz.]{2,}  |===|\?`)

var passageWord = regexp.MustCompile(`[A-Za-z]+`)

func splitPassages(lines []string) []passage {
	var passages []passage
	for i, line := range lines {
		if i == 0 || !wrapsOnto(passages[len(passages)-1].lines, line) {
			passages = append(passages, passage{})
		}
		p := &passages[len(passages)-1]
		p.lines = append(p.lines, line)
		p.values = append(p.values, passageValue.FindAllString(line, -1)...)
		p.words = append(p.words, passageWord.FindAllString(passageValue.ReplaceAllString(line, " "), -1)...)
	}
	return passages
}

// wrapsOnto reports whether next is a continuation of the preceding lines. A line with a hanging
// indent is a continuation. So is a line of prose whose first word would not have fit on the
// previous line.
func wrapsOnto(lines []string, next string) bool {
	const hangingIndent = 8
	indent := func(s string) int { return len(s) - len(strings.TrimLeft(s, " ")) }
	hasColumns := func(s string) bool { return strings.Contains(strings.TrimSpace(s), "  ") }
	last := lines[len(lines)-1]
	words := strings.Fields(next)
	switch {
	case last == "" || len(words) == 0 || hasColumns(next):
		return false
	case indent(next) >= indent(lines[0])+hangingIndent:
		return true
	}
	return indent(next) == indent(last) && !hasColumns(last) && utf8.RuneCountInString(last+" "+words[0]) > text.Width
}

// locatePassages returns the range all[from:to] that corresponds to part. If atStart is set, from
// must be 0. If atEnd is set, to must be len(all).
func locatePassages(all, part []passage, atStart, atEnd bool) (from, to int, err error) {
	const minLead = 0.1 // minimum lead of the best score over the second best
	type candidate struct {
		from, to int
		score    float64
	}
	var found []candidate
	for from := range all {
		for to := from + 1; to <= min(from+2*len(part), len(all)); to++ {
			if (atStart && from > 0) || (atEnd && to < len(all)) {
				continue
			}
			if score, ok := comparePassages(part, all[from:to]); ok {
				found = append(found, candidate{from, to, score})
			}
		}
	}
	slices.SortFunc(found, func(a, b candidate) int { return cmp.Compare(b.score, a.score) })
	switch {
	case len(found) == 0:
		return 0, 0, errors.New("nothing in the output resembles these lines")
	case len(found) > 1 && found[0].score-found[1].score < minLead:
		return 0, 0, errors.New("several places in the output resemble these lines")
	}
	return found[0].from, found[0].to, nil
}

// comparePassages scores the similarity of two lists of passages, old and now. The lists must be
// similar both overall and at two anchors. The anchors are the first and last passages in old that
// contain values. Passages outside the anchors, such as headings, are matched by position.
func comparePassages(old, now []passage) (score float64, ok bool) {
	first := 0
	last := len(old) - 1
	for first < last && len(old[first].values) == 0 {
		first++
	}
	for first < last && len(old[last].values) == 0 {
		last--
	}
	added := len(now) - len(old)
	if last+added < first || (first == last && added != 0) {
		return 0, false
	}
	for _, pair := range [][2]passage{
		{old[first], now[first]}, {old[last], now[last+added]}, {joinPassages(old), joinPassages(now)},
	} {
		values := tokenOverlap(pair[0].values, pair[1].values)
		words := tokenOverlap(pair[0].words, pair[1].words)
		if values < 0.5 && words < 0.75 {
			return 0, false
		}
		score += values + words/2
	}
	return score - 0.1*float64(max(added, -added)), true
}

func joinPassages(passages []passage) (joined passage) {
	for _, p := range passages {
		joined.values, joined.words = append(joined.values, p.values...), append(joined.words, p.words...)
	}
	return joined
}

// tokenOverlap returns the Dice coefficient of two multisets: 1 if they are equal, 0 if they share nothing.
func tokenOverlap(a, b []string) float64 {
	counts := map[string]int{}
	shared := 0
	for _, token := range a {
		counts[token]++
	}
	for _, token := range b {
		if counts[token]--; counts[token] >= 0 {
			shared++
		}
	}
	return 2 * float64(shared) / float64(max(len(a)+len(b), 1))
}

func TestRenewExcerpt(t *testing.T) {
	long := strings.Repeat("word ", 19) + "7"
	for _, test := range []struct {
		name, old, output string
		want              string // empty for an error
	}{
		{"whole", "a|b", "c|d|e", "c|d|e"},
		{"reworded", "...|0.2s n2 stands|...", "0.1s n1 stands|0.2s n2 campaigns|0.3s n3 stands",
			"...|0.2s n2 campaigns|..."},
		{"other numbers", "...|the mean is 5|...", "the worst case|the mean is 6|done", "...|the mean is 6|..."},
		{"hanging indent", "...|0.2s n2 wins|...", "0.1s n1|0.2s n2 becomes|          leader|0.3s n3",
			"...|0.2s n2 becomes|          leader|..."},
		{"longer paragraph", "...|take 7|...", "head|" + long + "|continued||tail", "...|" + long + "|continued|..."},
		{"shorter paragraph", "...|" + long + "|continued|...", "head|take 7|tail", "...|take 7|..."},
		{"heading", "...|stores|  n1 5|...", "logs|  n2 1|data|  n1 5|end", "...|data|  n1 5|..."},
		{"added row", "...|a 1|b 2|...", "x 0|c 1|new 9|d 2|y 3", "...|c 1|new 9|d 2|..."},
		{"both ends", "a 1|...|z 9", "b 1|c 1|x 9|y 9", "b 1|...|y 9"},
		{"no values", "...|some words|...", "a|other text|b", ""},
		{"removed", "...|0.2s n2 stands|...", "0.1s n1 votes|0.3s n3 votes", ""},
		{"ambiguous", "...|0.2s n2 stands|...", "0.2s n2 campaigns|0.2s n2 votes", ""},
		{"reordered", "...|a 1|...|b 2|...", "d 2|c 1", ""},
		{"other status", "PASS: a 1", "VIOLATION: a 1", ""},
	} {
		split := func(s string) []string { return strings.Split(s+"|", "|") }
		got, err := renewExcerpt(split(test.output), split(test.old))
		if (err != nil) != (test.want == "") || (err == nil && !slices.Equal(got, split(test.want))) {
			t.Errorf("%s: got %q, %v; want %q", test.name, got, err, test.want)
		}
		if err == nil && !matchesExcerpt(split(test.output), got) {
			t.Errorf("%s: %q is not an excerpt of the output", test.name, got)
		}
	}
}
