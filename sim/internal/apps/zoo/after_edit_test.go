package zoo

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
)

const modelCheckingPage = root + "/sim/docs/testing/model-checking.md"

// An editBug is a bug of the zoo that a row of the table "After an edit" must find.
type editBug struct {
	row   string // the row's first column
	spans []int  // the positions of the row's code spans that together are the flags
	bug   string
	check string // the check that the bug violates
}

var editBugs = []editBug{
	{"any message", []int{0}, "late-append-truncates", "no_panic"},
	{"elections", []int{0}, "longer-log-wins", "leader_completeness"},
	{"majorities", []int{0}, "half-elects", "election_safety"},
	{"majorities", []int{0}, "half-commits", "commit_durable"},
	{"reads", []int{0}, "earlier-round-confirms", "read_current"},
	{"reads", []int{0}, "read-before-own-commit", "read_current"},
	{"reads", []int{1}, "read-joins-the-round", "read_current"},
	{"the disk or restarts", []int{0}, "vote-lost-at-restart", "durability"},
	{"the disk or restarts", []int{0}, "vote-before-sync", "durability"},
	{"replication", []int{0}, "commit-unverified", "commit_verified"},
	{"replication", []int{1}, "late-append-truncates", "no_panic"},
	{"another extension", []int{0, 1}, "vote-cleared-by-asking", "vote_once"},
	{"another extension", []int{0, 2}, "snapshot-without-membership", "valid_state"},
}

var codeSpan = regexp.MustCompile("`([^`]+)`")

// afterAnEdit returns the code spans of each row of the table "After an edit", by its first column.
func afterAnEdit(t *testing.T) map[string][]string {
	t.Helper()
	page, err := os.ReadFile(modelCheckingPage)
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## After an edit\n")
	_, table, found := strings.Cut(section, "|---|---|\n")
	if !found {
		t.Fatalf("%s has no table under \"After an edit\"", modelCheckingPage)
	}
	table, _, _ = strings.Cut(table, "\n\n")
	rows := map[string][]string{}
	for line := range strings.Lines(table) {
		row, flags, _ := strings.Cut(strings.TrimPrefix(line, "| "), " | ")
		rows[row] = nil
		for _, span := range codeSpan.FindAllStringSubmatch(flags, -1) {
			rows[row] = append(rows[row], span[1])
		}
	}
	return rows
}

// flags returns the arguments of sim explore that the table recommends for b.
func (b editBug) flags(t *testing.T, rows map[string][]string) (flags []string) {
	t.Helper()
	for _, i := range b.spans {
		if i >= len(rows[b.row]) {
			t.Fatalf("row %q has the flags %q, want at least %d code spans", b.row, rows[b.row], i+1)
		}
		flags = append(flags, strings.Fields(rows[b.row][i])...)
	}
	return flags
}

func TestAfterAnEdit_AllFlagsHaveABug(t *testing.T) {
	for row, spans := range afterAnEdit(t) {
		if len(spans) == 0 {
			t.Errorf("row %q has no flags", row)
		}
		for i, span := range spans {
			uses := func(b editBug) bool { return b.row == row && slices.Contains(b.spans, i) }
			if !slices.ContainsFunc(editBugs, uses) {
				t.Errorf("editBugs has no bug for %q in row %q", span, row)
			}
		}
	}
}

func TestAfterAnEdit_EachRowFindsItsBugs(t *testing.T) {
	rows := afterAnEdit(t)
	for _, b := range editBugs {
		t.Run(b.row+"/"+b.bug, func(t *testing.T) {
			flags := b.flags(t, rows)
			p := builtWith(t, [][]string{{"", b.bug}})
			if e := p.explore(t, t.TempDir(), "", flags...); e.rule != b.check {
				t.Errorf("sim explore %s: got %+v, want a violation of %s", strings.Join(flags, " "), e, b.check)
			}
		})
	}
}

func TestAfterAnEdit_EachRowProvesTheCorrectCode(t *testing.T) {
	deeptest.Only(t, "it completes a search for each row")
	rows := afterAnEdit(t)
	searched := map[string]bool{}
	for _, b := range editBugs {
		flags := b.flags(t, rows)
		if scope := strings.Join(flags, " "); !searched[scope] {
			searched[scope] = true
			if e := correctProgram(t).explore(t, t.TempDir(), "", flags...); e.code != 0 {
				t.Errorf("sim explore %s: got %+v, want a proof", scope, e)
			}
		}
	}
}
