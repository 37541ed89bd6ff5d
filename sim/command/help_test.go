package command

import (
	"bytes"
	"strings"
	"testing"
)

// A screen of the oldest kind.
const screenLines, screenColumns = 24, 80

// TestHelpFitsAScreen: and begins with the line that people came for.
func TestHelpFitsAScreen(t *testing.T) {
	lines := strings.Split(strings.TrimSuffix(overview(), "\n"), "\n")
	if len(lines) > screenLines {
		t.Errorf("sim help has %d lines, want at most %d", len(lines), screenLines)
	}
	for _, line := range lines {
		if len(line) > screenColumns {
			t.Errorf("%q is wider than %d columns", line, screenColumns)
		}
	}
	if want := "sim -scenario scenarios/default.toml -seed 42"; strings.TrimSpace(lines[0]) != want {
		t.Errorf("sim help begins with %q, want %q", lines[0], want)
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

// A word that is neither a command nor a scenario gets an answer that knows both.
func TestUnknownWords(t *testing.T) {
	for word, want := range map[string]string{
		"swep":          `did you mean "sweep"?`,
		"leader-crsh":   `did you mean "leader-crash"?`,
		"leader-crsh@7": `did you mean "leader-crash"?`,
		"nowhere.toml":  "no command, no file and no built-in scenario;",
	} {
		var stderr bytes.Buffer
		code := sim(&shell{stdout: new(bytes.Buffer), stderr: &stderr}, []string{word})
		if code != exitInvalid || !strings.Contains(stderr.String(), want) {
			t.Errorf("sim %s exits with %d and says %swant %s", word, code, &stderr, want)
		}
	}
}
