package text

import (
	"fmt"
	"strings"
)

// Either joins words as "a or b" or "a, b, or c".
func Either(words []string) string {
	if len(words) < 2 {
		return strings.Join(words, "")
	}
	last := len(words) - 1
	if last == 1 {
		return words[0] + " or " + words[1]
	}
	return strings.Join(words[:last], ", ") + ", or " + words[last]
}

// Count returns a number of things in words: "1 run" or "2 runs".
func Count[N int | uint64](n N, thing string) string {
	switch {
	case n == 1:
	case strings.HasSuffix(thing, "sh"): // crashes
		thing += "es"
	default:
		thing += "s"
	}
	return fmt.Sprintf("%d %s", n, thing)
}

// DidYouMean returns the end of a sentence about a misspelt word: the candidate that it resembles
// most, as [Nearest] finds it, or "" if it resembles none.
func DidYouMean(word string, candidates []string) string {
	if near := Nearest(word, candidates); near != "" {
		return fmt.Sprintf(" (did you mean %q?)", near)
	}
	return ""
}

// Nearest returns the one of the candidates, which are in lower case, that a misspelt word
// resembles most, or "" if it resembles none. Of two that it resembles alike it is the first.
func Nearest(word string, candidates []string) string {
	best, least := "", 0
	for _, candidate := range candidates {
		edits, near := resemblance(word, candidate)
		if near && (best == "" || edits < least) {
			best, least = candidate, edits
		}
	}
	return best
}

// IsSlip reports whether a word is a candidate, which is in lower case, but for one letter and for
// capitals.
func IsSlip(word, candidate string) bool {
	gap := len(word) - len(candidate)
	return -1 <= gap && gap <= 1 && word != candidate &&
		distance(strings.ToLower(word), candidate) <= 1
}

// resemblance returns how many edits a word is from a candidate, and whether that is near.
func resemblance(word, candidate string) (edits int, near bool) {
	const beginningMin, tooMuch = 4, 2 // clog_link is clog and too much
	if len(candidate) >= beginningMin && strings.HasPrefix(word, candidate) {
		return min(len(word)-len(candidate), tooMuch), true
	}
	limit := max(2, len(candidate)/3)
	if gap := len(candidate) - len(word); gap > limit || -gap > limit {
		return 0, false
	}
	edits = distance(strings.ToLower(word), candidate)
	return edits, edits <= limit && edits < len(word)
}

// distance counts the bytes to insert, drop or replace that make b of a.
func distance(a, b string) int {
	row := make([]int, len(b)+1) // from a's first i bytes to b's first j
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			replaced := diagonal
			if a[i] != b[j] {
				replaced++
			}
			diagonal = row[j+1]
			row[j+1] = min(replaced, row[j]+1, diagonal+1)
		}
	}
	return row[len(b)]
}
