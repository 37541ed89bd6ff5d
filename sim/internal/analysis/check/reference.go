package check

import (
	"fmt"
	"strings"

	"raftkv/sim/internal/text"
)

// groups are the checks as help lists them.
var groups = []struct {
	kind  Kind
	about string
}{
	{Theorem, "Theorems: what Raft and the store promise"},
	{Lemma, "Lemmas: rules that every server keeps, from which the theorems follow"},
	{OfRun, "Of a run: what no protocol promises for every run"},
}

// Reference returns all checks with their rules, for people.
func Reference() string {
	var b strings.Builder
	b.WriteString("Every run is checked against these rules. " +
		"[checks] in a scenario can switch them off.\n")
	for _, g := range groups {
		fmt.Fprintf(&b, "\n%s\n", g.about)
		for _, c := range Checks() {
			if c.Kind() == g.kind {
				b.WriteString(text.Hanging("  "+c.String(), 24, text.Width, c.Rule()))
			}
		}
	}
	return b.String()
}
