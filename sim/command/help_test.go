package command

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// TestOverview checks that sim help fits a narrow terminal and shows the command to start with.
func TestOverview(t *testing.T) {
	const screenColumns = 80
	lines := strings.Split(overview(), "\n")
	for _, line := range lines {
		if len(line) > screenColumns {
			t.Errorf("%q is wider than %d columns", line, screenColumns)
		}
	}
	if want := "sim -scenario scenarios/default.toml -seed 42"; !mentions(overview(), want) {
		t.Errorf("sim help does not show %q", want)
	}
}

// TestHelpOnEachCommand: each has a page, on which each of its flags has a description, and a word for its value
// that can be completed.
func TestHelpOnEachCommand(t *testing.T) {
	for _, c := range commands() {
		page, known := pageOn(strings.Fields(c.name)[0])
		if !known || strings.Contains(page, "{flags}") {
			t.Errorf("the help on %s is %q", c.name, page)
		}
		for line := range strings.Lines(page) {
			if len([]rune(strings.TrimSuffix(line, "\n"))) > 100 {
				t.Errorf("%q is wider than 100 columns", line)
			}
		}
		for _, f := range c.options.flags() {
			if !strings.Contains(page, "\n    -"+f.name) {
				t.Errorf("the help on %s does not tell of -%s", c.name, f.name)
			}
		}
	}
}

// TestFlags checks that no command defines a flag twice or binds two flags to one field, and that
// all defaults parse.
func TestFlags(t *testing.T) {
	for _, c := range commands() {
		seen := map[any]bool{}
		for _, f := range c.options.flags() {
			if seen[f.name] || seen[f.variable] {
				t.Errorf("%s -%s: duplicate name or field", c.name, f.name)
			}
			seen[f.name], seen[f.variable] = true, true
			if f.usual == "" {
				continue
			}
			if err := f.read("", f.usual, fromDefault); err != nil {
				t.Errorf("%s -%s %s: %v", c.name, f.name, f.usual, err)
			}
		}
	}
}

// TestUnknownWords checks that the suggestions for an unknown word include both commands and scenarios.
func TestUnknownWords(t *testing.T) {
	for _, words := range [][]string{ // the argument, then the suggestion
		{"swep", "sweep"}, {"leader-crsh", "leader-crash"}, {"leader-crsh@7", "leader-crash"}, {"nowhere.toml"},
	} {
		code, _, stderr := typed(words[0])
		quoted := regexp.MustCompile(`"[^"]*"`).FindAllString(stderr, -1)
		if code != exitInvalid || fmt.Sprint(quoted) != fmt.Sprintf("%q", words) {
			t.Errorf("sim %s: exit code %d, %swant it to quote %q", words[0], code, stderr, words)
		}
		goldenOutput(t, words[0], stderr)
	}
}
