package zoo

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/testutil/golden"
)

// validBug is a valid bug file for the source tree that newTree creates.
const validBug = `# A case.
num_nodes = 2

[bug]
about = "the answer is wrong"
source = "nowhere"
rule = "§5.2"
judges = ["vote_once", "election_safety"]
scenario = "hunts/calm.toml"

[[bug.change]]
file = "raft/answer.go"
text = "42"
replacement = "41"
`

// newTree creates a small source tree with one bug file and returns its root.
func newTree(t *testing.T, bug string) (root string) {
	t.Helper()
	root = t.TempDir()
	for name, text := range map[string]string{
		"raft/answer.go":                       "package raft\n\nconst answer, other = 42, 7 + 7\n",
		"raft/answer_test.go":                  "package raft\n",
		"sim/internal/analysis/check/judge.go": "package check // 42\n",
		"testdata/zoo/bug.toml":                bug,
		"testdata/zoo/hunts/calm.toml":         "",
		"testdata/zoo/hunts/notes.text":        "",
		"testdata/zoo/hunts/old.toml/x":        "",
		"kv/store.go":                          "package kv\n",
		"scenarios/calm.toml":                  "",
	} {
		file := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

func TestABugIsRead(t *testing.T) {
	bugs, err := Read(newTree(t, validBug))
	if err != nil || len(bugs) != 1 {
		t.Fatalf("read %d bugs, %v", len(bugs), err)
	}
	b := bugs[0]
	if b.Name != "bug" || b.Case != "# A case.\nnum_nodes = 2\n" || b.About != "the answer is wrong" ||
		b.Source != "nowhere" || b.Rule != "§5.2" || b.Scenario != "hunts/calm.toml" ||
		!slices.Equal(b.Judges, []string{"vote_once", "election_safety"}) ||
		!slices.Equal(b.Changes, []Change{{"raft/answer.go", "42", "41"}}) {
		t.Errorf("read %+v", b)
	}
}

// TestMistakes checks that the error for an invalid bug file names the file and the problem.
func TestMistakes(t *testing.T) {
	for name, c := range map[string]struct{ from, to, mentions string }{
		"an unknown key":         {"judges", "judge", `"judge"`},
		"one of a change":        {"replacement", "replace", `"replace"`},
		"a value of other type":  {`rule = "§5.2"`, `rule = 5.2`, "rule = 5.2"},
		"a check without a list": {`["vote_once", "election_safety"]`, `"vote_once"`, "want an array"},
		"a syntax error":         {`text = "42"`, `text = "42`, "bug.toml:13:"},
		"no change":              {validBug[strings.Index(validBug, "[[bug.change"):], "", ""},
		"no bug":                 {"[bug]", "[expect]", ""},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := Read(newTree(t, strings.Replace(validBug, c.from, c.to, 1)))
			golden.Error(t, fmt.Sprintf("%q becomes %q", c.from, c.to), err)
			if !strings.Contains(err.Error(), Dir+"/bug.toml") || !strings.Contains(err.Error(), c.mentions) ||
				errors.Is(err, errIncomplete) != (c.mentions == "") {
				t.Errorf("the error is\n\t%v\nwant the file and %q in it", err, c.mentions)
			}
		})
	}
	t.Chdir(t.TempDir())
	_, err := Read("empty")
	golden.Error(t, "a directory without bugs", err)
}

// dirsUnderTest lists the directories of the code under test. A bug anywhere else would be a bug in
// the simulator or the checkers, and detecting it would validate nothing.
var dirsUnderTest = []string{"raft", "raft/api", "kv", "sim/internal/world/server", "sim/internal/world/disk",
	"sim/internal/world/disk/journal", "sim/internal/world/client", "sim/guest/multipaxos"}

// prose matches a string of several words, or the text of a comment.
var prose = regexp.MustCompile(`"[^"\n]* [^"\n]*"|//.*\w.*`)

// TestEveryBugFitsTheSource checks that each bug's patch applies to the current source and that its
// file refers only to existing checks and scenarios. Each description must fit on one line, for the
// manual's tables.
func TestEveryBugFitsTheSource(t *testing.T) {
	bugs, err := Read(root)
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range bugs {
		if _, err := b.apply(root); err != nil {
			t.Errorf("%s: %v", b.file(), err)
		}
		for _, c := range b.Changes {
			if !slices.Contains(dirsUnderTest, path.Dir(c.File)) || strings.HasSuffix(c.File, "_test.go") {
				t.Errorf("%s changes %s, want a file of %v", b.file(), c.File, dirsUnderTest)
			}
			if quoted := prose.FindString(c.Text); quoted != "" {
				t.Errorf("%s quotes %s, which may be reworded: match code only", b.file(), quoted)
			}
		}
		for _, name := range b.Judges {
			if _, known := check.Lookup(name); !known && !b.Expects() {
				t.Errorf("%s: there is no check %s", b.file(), name)
			}
		}
		for _, name := range []string{b.Scenario, cmp.Or(b.ShrunkFrom, b.Scenario)} {
			if _, known := scenarioFile(root, name); !known {
				t.Errorf("%s: there is no scenario %s", b.file(), name)
			}
		}
		for _, line := range []string{b.About, b.Source, b.Rule} {
			if line == "" || strings.Contains(line, "\n") {
				t.Errorf("%s: %q, want a line", b.file(), line)
			}
		}
	}
}

// TestChangesAreMadeInTheirOrder checks that each change applies to the result of the previous
// ones.
func TestChangesAreMadeInTheirOrder(t *testing.T) {
	root := newTree(t, validBug)
	b := Bug{Changes: []Change{
		{"raft/answer.go", "42", "41"},
		{"raft/answer.go", "41, 7", "41, 6"},
	}}
	changed, err := b.apply(root)
	if want := "package raft\n\nconst answer, other = 41, 6 + 7\n"; err != nil ||
		changed["raft/answer.go"] != want || len(changed) != 1 {
		t.Errorf("changed %q, %v", changed, err)
	}
}
