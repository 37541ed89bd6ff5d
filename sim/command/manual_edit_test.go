package command

import (
	"cmp"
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
	"raftkv/sim/internal/testutil/reader"
)

var (
	// fencedStep matches the text before a fenced block, the block's language, and its contents.
	fencedStep = regexp.MustCompile("(?s)(.*?)```(\\w*)\n(.*?)```")
	// editedFile matches a link to a source file, or the path of one that the reader has created.
	editedFile = regexp.MustCompile("(?:\\]\\(([^()]+\\.go)\\)|`(\\w+/\\S+\\.go)`)[^`]*$")
	// savedFile matches the name under which a page tells the reader to save a block.
	savedFile = regexp.MustCompile("Save this as\\s`(\\S+)`")
)

// checkEditedSessions follows a page that edits the source, and checks the sessions after its first edit. They run in a
// copy of the repository, and so only with RAFTKV_DEEP or -update. It returns the page, rewritten if -update is set.
func checkEditedSessions(t *testing.T, top, name, page string) string {
	t.Helper()
	if !strings.Contains(page, "```diff\n") {
		return page
	}
	clone := copyModule(t, top)
	isEdited := false
	runs := deeptest.Deep || golden.Update()
	return fencedStep.ReplaceAllStringFunc(page, func(step string) string {
		parts := fencedStep.FindStringSubmatch(step)
		before := parts[1]
		language := parts[2]
		block := parts[3]
		switch saved := savedFile.FindStringSubmatch(before); {
		case language == "diff":
			file := fileOfDiff(t, name, before)
			writeBelow(t, clone, file, applyDiff(t, contents(t, filepath.Join(clone, file)), block))
			isEdited = true
		case saved != nil:
			writeBelow(t, clone, saved[1], block)
			if runs && !isEdited && strings.HasSuffix(saved[1], "_test.go") {
				if out, ok := runIn(t, clone, "go test ./"+filepath.Dir(saved[1])); !ok {
					t.Errorf("%s fails before the edit:\n%s", saved[1], out)
				}
			}
		case runs && isEdited && strings.HasPrefix(block, "$ "):
			return strings.Replace(step, block, checkSessionIn(t, clone, block), 1)
		}
		return step
	})
}

// fileOfDiff returns the path of the file that the text before a diff names.
func fileOfDiff(t *testing.T, page, before string) string {
	t.Helper()
	file := editedFile.FindStringSubmatch(before)
	if file == nil {
		t.Fatal("a diff must follow a link to its file")
	}
	return cmp.Or(file[2], filepath.Join(filepath.Dir(page), file[1]))
}

// checkSessionIn runs a session in dir and returns it, rewritten if -update is set.
func checkSessionIn(t *testing.T, dir, block string) string {
	t.Helper()
	command, want, _ := strings.Cut(strings.TrimPrefix(block, "$ "), "\n")
	out, _ := runIn(t, dir, command)
	printed := strings.Split(out, "\n")
	excerpt := strings.Split(want, "\n")
	const screen = 45
	if lines := strings.Count(out, "\n"); strings.HasPrefix(command, "go test ./mine") && lines > screen {
		t.Errorf("%s prints %d lines, want at most %d:\n%s", command, lines, screen, out)
	}
	if matchesExcerpt(printed, excerpt) {
		return block
	}
	renewed, err := renewExcerpt(printed, excerpt)
	if err != nil || !golden.Update() {
		t.Errorf("%s prints\n%s\nthe manual says\n%s", command, out, want)
		return block
	}
	return "$ " + command + "\n" + strings.Join(renewed, "\n")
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
	words := shellWord.FindAllString(command, -1)
	for i := range words {
		words[i] = strings.Trim(words[i], "'")
	}
	cmd := exec.CommandContext(t.Context(), words[0], words[1:]...)
	cmd.Dir = dir
	cmd.Env = slices.DeleteFunc(cmd.Environ(), func(v string) bool { return strings.HasPrefix(v, "RAPID_") })
	cmd.Env = append(cmd.Env, reader.Env()...)
	out, err := cmd.CombinedOutput()
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		t.Fatal(err)
	}
	return string(out), err == nil
}
