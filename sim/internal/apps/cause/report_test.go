package cause

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/scenario"
)

func TestWrapCells_FitsTheWidthAndKeepsEveryWord(t *testing.T) {
	rows := [][]string{
		{"", "if removed", "still fails if moved", "on another server"},
		{"  its end, after 1s", "passes", "-1s to +1s", ""},
		{strings.Repeat("a long setting, ", 20), "3 of 20 fail, 4 differently (vote_once)", "",
			strings.Repeat("n2: 3 of 20 fail, ", 8) + "n9: passes"},
	}
	column := func(rows [][]string, i int) (words []string) {
		for _, row := range rows {
			words = append(words, strings.Fields(row[i])...)
		}
		return words
	}
	for _, width := range []int{80, 100, 1000} {
		wrapped := wrapCells(rows, width)
		for _, line := range text.Columns("l", wrapped) {
			if len(line) > width {
				t.Errorf("got a line of %d columns, want at most %d: %s", len(line), width, line)
			}
		}
		for i := range rows[0] {
			if got, want := column(wrapped, i), column(rows, i); !slices.Equal(got, want) {
				t.Errorf("width %d: column %d has the words %q, want %q", width, i, got, want)
			}
		}
		if !slices.Equal(wrapped[len(wrapped)-1], rows[2]) && width == 1000 {
			t.Errorf("a table that fits has become %q", wrapped)
		}
	}
}

func TestWaitPlan_CountsManyTimeouts(t *testing.T) {
	s, err := scenario.Parse("", []byte(`num_nodes = 3`+"\n"+`raft.waits = {n1 = ["200ms"]}`))
	if err != nil {
		t.Fatal(err)
	}
	s.Cluster.Waits[0].Spans = slices.Repeat([]vtime.Duration{vtime.Second}, 90)
	if got := waitPlan(s, 0).Description; len(got) > 40 || !strings.Contains(got, "90") {
		t.Errorf("got %q, want a short description with the number of timeouts", got)
	}
}
