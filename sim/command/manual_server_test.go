package command

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
)

// exampleServer is the directory of the server that fixing.md tests.
const exampleServer = "sim/guest/quorumkv"

// formOf returns a text without its numbers and the padding of its values.
func formOf(text string) string { return regexp.MustCompile(`\d+|x*\.\.\.`).ReplaceAllString(text, "") }

// TestExampleServer checks the example of a whole server in fixing.md. Its runs
// depend on the release of Go, so the test compares no seeds or times.
func TestExampleServer(t *testing.T) {
	t.Chdir("../..")
	const (
		protocol = " -set protocol=" + exampleServer + "/server.toml"
		search   = "sweep stress -seeds 1-20 -max-failures 2" + protocol
		confirm  = "sweep stress -seeds 1-20" + protocol
		bug, fix = "return r, nil", "return r, s.file.Sync()"
	)
	files := map[string]string{"go.mod": "module quorumkv\n\ngo 1.27.0\n"}
	for _, name := range []string{"main.go", "store.go", "server.toml"} {
		data, err := os.ReadFile(filepath.Join(exampleServer, name))
		if err != nil {
			t.Fatal(err)
		}
		files[name] = string(data)
	}
	manual := pages(t)
	manual["store.go"] = files["store.go"]
	for name, parts := range map[string][]string{
		"sim/docs/testing/fixing.md": {search + "\n", bug, fix, confirm + "\n"},
		"store.go":                   {bug},
	} {
		for _, part := range parts {
			if n := strings.Count(manual[name], part); n != 1 {
				t.Errorf("%s contains %q %d times, want once", name, part, n)
			}
		}
	}

	t.Run("bug", func(t *testing.T) {
		deeptest.Only(t, "compiles the server")
		code, stdout, stderr := typed(search + " -keep 0")
		if code != exitViolation {
			t.Fatalf("exit code %d, want a violation:\n%s%s", code, stdout, stderr)
		}
		verdict := regexp.MustCompile("(?s)```\n(  history .*?)```")
		excerpt := verdict.FindStringSubmatch(manual["sim/docs/testing/fixing.md"])
		if excerpt == nil {
			t.Fatal("fixing.md shows no verdict")
		}
		// No seed need have all the lines that the manual shows, so search for each line.
		unseen := slices.DeleteFunc(slices.Collect(strings.Lines(excerpt[1])), func(line string) bool {
			return line == "...\n"
		})
		cause := regexp.MustCompile(`(?s)\n  history .*\n  cause .* unsynced writes? to /srv/n\d\.log`)
		for seed := 1; ; seed++ {
			if strings.Contains(strings.Join(strings.Fields(stdout), " "), lossIdentity) {
				if !cause.MatchString(stdout) || strings.Contains(stdout, "stale_reads") {
					t.Fatalf("want unsynced writes as the cause, and no suggestion of stale_reads:\n%s", stdout)
				}
				unseen = slices.DeleteFunc(unseen, func(line string) bool {
					return strings.Contains(formOf(stdout), formOf(line))
				})
			}
			if len(unseen) == 0 {
				break
			} else if seed > 60 {
				t.Fatalf("no failure with the identity %q has lines like %q", lossIdentity, unseen)
			}
			_, stdout, _ = typed(fmt.Sprint("sweep stress -keep 0 -seeds ", seed, protocol))
		}
	})
	t.Run("fix", func(t *testing.T) {
		deeptest.Only(t, "compiles the server")
		t.Chdir(t.TempDir())
		if err := os.MkdirAll(exampleServer, 0o777); err != nil {
			t.Fatal(err)
		}
		for name, text := range files {
			text = strings.Replace(text, bug, fix, 1)
			if err := os.WriteFile(filepath.Join(exampleServer, name), []byte(text), 0o666); err != nil {
				t.Fatal(err)
			}
		}
		// Descriptions are cached by absolute path, so this is not the server of the first subtest.
		code, stdout, stderr := typed(confirm + " -keep 0")
		t.Log(stdout, stderr)
		if code != exitPass {
			t.Errorf("exit code %d, want a pass", code)
		}
	})
}
