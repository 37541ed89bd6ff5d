package zoo

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
)

// shortestFile has the shortest history in which each of some bugs breaks a rule.
const shortestFile = root + "/" + Folder + "/shortest.md"

// shortestLine matches a row of the table: the bug, its description, the events, the rule, the states, and the flags of
// sim explore.
var shortestLine = regexp.MustCompile("(?m)^\\| \\[(.+?)\\]\\(.*?\\) \\| (.*) \\|(.*\\|.*\\|)(.*)\\| `(.*)` \\|$")

// TestShortestHistories finds them all again: go test ./sim/internal/apps/zoo -run Shortest -all. With -rebaseline it
// writes the table again.
func TestShortestHistories(t *testing.T) {
	page, err := os.ReadFile(shortestFile)
	if err != nil {
		t.Fatal(err)
	}
	bugs, err := Read(root)
	if err != nil {
		t.Fatal(err)
	}
	byName := map[string]*Bug{}
	for i := range bugs {
		byName[bugs[i].Name] = &bugs[i]
	}
	var some []Bug
	for _, line := range shortestLine.FindAllStringSubmatch(string(page), -1) {
		if b := byName[line[1]]; b == nil {
			t.Errorf("there is no bug %s", line[1])
		} else if !hasBug(some, b.Name) {
			some = append(some, *b)
		}
	}
	if len(some) < 30 {
		t.Errorf("the table has %d bugs", len(some))
	}
	// The descriptions are wording, so -update copies them from the files of the bugs.
	rewrite := func(measure func(line []string) string) string {
		return shortestLine.ReplaceAllStringFunc(string(page), func(text string) string {
			line := shortestLine.FindStringSubmatch(text)
			return fmt.Sprintf("| [%s](%[1]s.toml) | %s |%s| `%s` |", line[1], byName[line[1]].About, measure(line),
				line[5])
		})
	}
	if t.Failed() {
		return
	}
	recorded := rewrite(func(line []string) string { return line[3] + line[4] })
	golden.File(t, shortestFile, recorded)
	if !*everything {
		return
	}
	again := rewrite(func(line []string) string { return shortestOf(t, byName[line[1]], line[5], line[4]) })
	if golden.Rebaseline() {
		err = os.WriteFile(shortestFile, []byte(again), 0o666)
	} else if again != recorded {
		err = fmt.Errorf("the table is no longer true; now it is\n%s", again)
	}
	if err != nil {
		t.Error(err)
	}
}

func hasBug(bugs []Bug, name string) bool {
	for i := range bugs {
		if bugs[i].Name == name {
			return true
		}
	}
	return false
}

// shortestOf explores a scope with the bug and returns the columns for the events, the rule, and the states.
func shortestOf(t *testing.T, b *Bug, flags, recordedStates string) string {
	p := built(t, b)
	arguments := append([]string{"-j", "1", "-memory", "100", "-o", "history.toml"}, strings.Fields(flags)...)
	e := p.explore(t, p.folder, recordedStates, arguments...)
	if e.rule == "" || e.warnings != "" {
		t.Logf("%s %s: %+v", b.Name, flags, e)
	}
	if e.rule == "" {
		return " - | | "
	}
	return fmt.Sprintf(" %d | `%s` | %s ", e.events, e.rule, e.states)
}
