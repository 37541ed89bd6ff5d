package command

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"
)

var (
	// sourceEdit matches the link to a source file, and the diff that a page then tells the reader to apply.
	sourceEdit = regexp.MustCompile("\\]\\(([^()]+\\.go)\\)[^`]*```diff\n([^`]*)```")
	// savedTest matches a Go test that a page tells the reader to save, and its name.
	savedTest = regexp.MustCompile("Save this as\\s`(\\S+_test\\.go)`[^`]*```go\n([^`]*)```")
)

// checkEditedSessions checks the sessions that follow a page's edit of the source, and returns the page,
// rewritten if -update is set. They run in a copy of the repository, and so only with RAFTKV_DEEP or -update.
func checkEditedSessions(t *testing.T, top, name, page string) string {
	t.Helper()
	edit := sourceEdit.FindStringSubmatch(page)
	if (edit != nil) != strings.Contains(page, "```diff\n") {
		t.Fatal("a diff must follow a link to its file")
	}
	if edit == nil {
		return page
	}
	file := filepath.Join(filepath.Dir(name), edit[1])
	edited := applyDiff(t, contents(t, filepath.Join(top, file)), edit[2])
	if !deeptest.Deep && !golden.Update() {
		return page
	}
	clone := copyModule(t, top)
	if test := savedTest.FindStringSubmatch(page); test != nil {
		writeBelow(t, clone, test[1], test[2])
		if out, ok := runIn(t, clone, "go test ./"+filepath.Dir(test[1])); !ok {
			t.Errorf("%s fails before the edit:\n%s", test[1], out)
		}
	}
	writeBelow(t, clone, file, edited)
	_, rest, _ := strings.Cut(page, edit[0])
	for _, block := range fenced(rest) {
		command, want, _ := strings.Cut(strings.TrimPrefix(block, "$ "), "\n")
		if !strings.HasPrefix(block, "$ ") {
			continue
		}
		out, _ := runIn(t, clone, command)
		printed, excerpt := strings.Split(out, "\n"), strings.Split(want, "\n")
		if matchesExcerpt(printed, excerpt) {
			continue
		}
		renewed, err := renewExcerpt(printed, excerpt)
		if err != nil || !golden.Update() {
			t.Errorf("%s prints\n%s\nthe manual says\n%s", command, out, want)
			continue
		}
		page = strings.Replace(page, block, "$ "+command+"\n"+strings.Join(renewed, "\n"), 1)
	}
	return page
}

// applyDiff returns source with a diff applied, whose old lines must occur once.
func applyDiff(t *testing.T, source, diff string) string {
	t.Helper()
	var before, after string
	for line := range strings.Lines(diff) {
		if line[0] != '+' {
			before += line[1:]
		}
		if line[0] != '-' {
			after += line[1:]
		}
	}
	if n := strings.Count(source, before); n != 1 {
		t.Fatalf("the source has these lines %d times, want once:\n%s", n, before)
	}
	return strings.Replace(source, before, after, 1)
}

// copyModule returns a directory with a copy of the module's source.
func copyModule(t *testing.T, top string) string {
	t.Helper()
	clone := t.TempDir()
	for _, dir := range []string{"kv", "raft", "scenarios", "sim", "testdata/zoo"} {
		if err := os.CopyFS(filepath.Join(clone, dir), os.DirFS(filepath.Join(top, dir))); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"go.mod", "go.sum"} {
		writeBelow(t, clone, name, contents(t, filepath.Join(top, name)))
	}
	return clone
}

func writeBelow(t *testing.T, dir, name, text string) {
	t.Helper()
	name = filepath.Join(dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o777), os.WriteFile(name, []byte(text), 0o666)); err != nil {
		t.Fatal(err)
	}
}

// runIn runs a command in dir, and returns its output and whether it has succeeded.
func runIn(t *testing.T, dir, command string) (output string, ok bool) {
	t.Helper()
	words := strings.Fields(command)
	cmd := exec.CommandContext(t.Context(), words[0], words[1:]...)
	cmd.Dir = dir
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "RAPID_") })
	out, err := cmd.CombinedOutput()
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		t.Fatal(err)
	}
	return string(out), err == nil
}
