package page_test

import (
	"html"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
)

// TestLongRun_PrintsACommandThatWorks follows the advice on a page, and then that on the page
// that results. It expects other parts of the same run.
func TestLongRun_PrintsACommandThatWorks(t *testing.T) {
	deeptest.Only(t, "it builds sim, and the runs are long")
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("there is no sh here")
	}
	dir := t.TempDir()
	if out, err := exec.Command("go", "build", "-o", dir, "raftkv/sim").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	const long = "num_nodes = 3\nduration = \"1h\"\nworkload.requests_per_client = 8000\n" +
		"nemesis.every = \"5s..10s\"\n"
	if err := os.WriteFile(filepath.Join(dir, "long run.toml"), []byte(long), 0o600); err != nil {
		t.Fatal(err)
	}
	// write runs a command in a subdirectory, and returns the page that it writes there.
	write := func(in, command, page string) string {
		t.Helper()
		cmd := exec.Command("sh", "-c", command)
		cmd.Dir = filepath.Join(dir, in)
		cmd.Env = append(os.Environ(), "PATH="+dir+string(os.PathListSeparator)+os.Getenv("PATH"))
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
		data, err := os.ReadFile(filepath.Join(cmd.Dir, page))
		if err != nil {
			t.Fatal(err)
		}
		return html.UnescapeString(string(data))
	}
	advice := regexp.MustCompile(`Showing only .* \(events (\d+ to \d+)\).*go to the directory of this page, ` +
		`and run: (sim .* -at [\d.]+s -o ([^<]*))`)
	hash := regexp.MustCompile(`trace hash +[0-9a-f]{16}`)
	caveats := regexp.MustCompile(`<p id="exempt">[^<]*`)
	if err := os.Mkdir(filepath.Join(dir, "other"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ in, command, page string }{
		{".", `sim run 'long run.toml' -seed 7 -q -out saved`, "saved/index.html"},
		{".", `sim export html 'long run.toml@7' -set 'workload.keys=["a", "b"]' -o other/a.html`, "other/a.html"},
		{"saved", `sim export html . -o ../b.html`, "../b.html"},
		{".", `sim replay 'long run.toml' -seed 7 -q -view`, "results/long run-7.html"},
	} {
		first := write(c.in, c.command, c.page)
		page := first
		path := filepath.Join(c.in, c.page)
		for range 2 {
			m := advice.FindStringSubmatch(page)
			if m == nil {
				t.Fatalf("%s: %s has no advice", c.command, path)
			}
			page = write(filepath.Dir(path), m[2], m[3])
			path = filepath.Join(filepath.Dir(path), m[3])
			if want := hash.FindString(first); want == "" || hash.FindString(page) != want ||
				strings.Contains(page, "(events "+m[1]+")") {
				t.Errorf("%s: want another part of the run with %q", m[2], want)
			}
			if got, want := caveats.FindString(page), caveats.FindString(first); got != want {
				t.Errorf("%s: the part has the caveats %q, want %q", m[2], got, want)
			}
		}
		if strings.HasPrefix(c.command, "sim run") {
			write(c.in, c.command, c.page) // the part must not keep -out from overwriting the run
		}
	}
}
