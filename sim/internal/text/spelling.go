package text

import (
	"fmt"
	"strings"
)

// JoinOr joins words as "a or b" or "a, b, or c".
func JoinOr(words []string) string { return join(words, "or") }

// JoinAnd joins words as "a and b" or "a, b, and c".
func JoinAnd(words []string) string { return join(words, "and") }

// List joins the texts of values with commas.
func List[V fmt.Stringer](values []V) string {
	var texts []string
	for _, v := range values {
		texts = append(texts, v.String())
	}
	return strings.Join(texts, ", ")
}

func join(words []string, conjunction string) string {
	if last := len(words) - 1; last > 1 {
		return strings.Join(words[:last], ", ") + ", " + conjunction + " " + words[last]
	}
	return strings.Join(words, " "+conjunction+" ")
}

// Count formats n with a singular or plural noun, such as "1 run" or "2 runs".
func Count[N int | uint64](n N, noun string) string {
	switch {
	case n == 1:
	case strings.HasSuffix(noun, "sh"): // as in "crashes"
		noun += "es"
	case strings.HasSuffix(noun, "try"): // as in "retries"
		noun = strings.TrimSuffix(noun, "y") + "ies"
	default:
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}

// DidYouMean returns text to append to an error message about a misspelled word. The text suggests
// the [Nearest] candidate, and is "" if no candidate is close.
func DidYouMean(word string, candidates []string) string {
	if near := Nearest(word, candidates); near != "" {
		return fmt.Sprintf(" (did you mean %q?)", near)
	}
	return ""
}

// Nearest returns the candidate that is closest to a misspelled word, or "" if none is close. The
// candidates must be in lower case. Ties go to the earlier candidate.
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

// IsTypo reports whether word is a typo of candidate: the two differ, but by at most one edit when
// case is ignored. The candidate must be in lower case.
func IsTypo(word, candidate string) bool {
	gap := len(word) - len(candidate)
	return -1 <= gap && gap <= 1 && word != candidate &&
		editDistance(strings.ToLower(word), candidate) <= 1
}

// resemblance returns the number of edits between word and candidate, and whether they are close
// enough for a suggestion.
func resemblance(word, candidate string) (edits int, near bool) {
	const prefixMin, suffixCost = 4, 2 // an added suffix, as in clog_link, costs at most 2
	if len(candidate) >= prefixMin && strings.HasPrefix(word, candidate) {
		return min(len(word)-len(candidate), suffixCost), true
	}
	limit := max(2, len(candidate)/3)
	if gap := len(candidate) - len(word); gap > limit || -gap > limit {
		return 0, false
	}
	edits = editDistance(strings.ToLower(word), candidate)
	return edits, edits <= limit && edits < len(word)
}

// editDistance returns the Levenshtein distance between a and b, in bytes.
func editDistance(a, b string) int {
	row := make([]int, len(b)+1) // row[j] is the distance from a[:i] to b[:j]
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

// FirstFew joins the first three items, and says how many more there are.
func FirstFew(items []string, separator string) string {
	const listed = 3
	list := strings.Join(items[:min(len(items), listed)], separator)
	if more := len(items) - listed; more > 0 {
		list += fmt.Sprintf("%sand %d more", separator, more)
	}
	return list
}
