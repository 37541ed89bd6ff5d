package zoo

import (
	"bytes"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"
)

// shortestFile has the shortest history in which each of some bugs breaks a rule.
const shortestFile = root + "/" + Folder + "/shortest.md"

// A line of the table: a bug, how many events it takes, the rule, and the flags of sim explore.
var shortestLine = regexp.MustCompile("(?m)^\\| \\[(.+?)\\]\\(.*\\) \\|.*\\| `(.*)` \\|$")

// found is what sim explore says of a broken rule.
var found = regexp.MustCompile(`^(\w+) is broken, found after ([\d,]+) states(?s:.*)fewer than (\d+) event`)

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
	if !*everything {
		return
	}
	again := shortestLine.ReplaceAllStringFunc(string(page), func(text string) string {
		line := shortestLine.FindStringSubmatch(text)
		return shortestOf(t, byName[line[1]], line[2])
	})
	if golden.Rebaseline() {
		err = os.WriteFile(shortestFile, []byte(again), 0o666)
	} else if again != string(page) {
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

// shortestOf explores a scope with the bug, and returns its line.
func shortestOf(t *testing.T, b *Bug, flags string) string {
	p := built(t, b)
	arguments := append([]string{"explore", "-q", "-j", "1", "-memory", "100"}, strings.Fields(flags)...)
	c := p.command(t.Context(), append(arguments, "-o", "history.toml")...)
	var stderr bytes.Buffer
	c.Stderr = &stderr
	output, _ := c.Output()
	line := fmt.Sprintf("| [%s](%[1]s.toml) | %s |", b.Name, b.About)
	if stderr.Len() > 0 {
		t.Logf("%s: %s", b.Name, &stderr)
	}
	if m := found.FindStringSubmatch(string(output)); m != nil {
		return line + fmt.Sprintf(" %s | `%s` | %s | `%s` |", m[3], m[1], m[2], flags)
	}
	t.Logf("%s %s: %s", b.Name, flags, output)
	return line + fmt.Sprintf(" - | | | `%s` |", flags)
}
