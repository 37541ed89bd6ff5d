package gorelease

import (
	"os"
	"runtime"
	"strings"
	"testing"

	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

func TestThisReleaseIsListed(t *testing.T) {
	if !IsTested(runtime.Version()) {
		t.Errorf("%s is not a tested release; follow the checklist in the package comment", runtime.Version())
	}
}

func TestManualNamesTheNewestRelease(t *testing.T) {
	want := "Go " + strings.TrimPrefix(tested[len(tested)-1], "go")
	for _, name := range []string{"README.md", "sim/docs/testing/servers.md"} {
		text, err := os.ReadFile("../../../../" + name)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(text), want) {
			t.Errorf("%s does not mention %s", name, want)
		}
	}
}

func TestWarnsOncePerRelease(t *testing.T) {
	warned.Clear()
	for _, c := range []struct {
		version string
		lines   int
	}{
		{"go1.26.8", 0}, {"go1.27rc1", 0}, {"go1.27.3-X:nodwarf5", 0}, {"", 0},
		{"go1.99.0", 1}, {"devel go1.99-8f2e1c0", 0}, {"go1.260", 1}, {"go1.24.1", 1},
	} {
		var out strings.Builder
		warn(&out, c.version)
		if strings.Count(out.String(), "\n") != c.lines {
			t.Errorf("%q: got %q, want %d lines", c.version, &out, c.lines)
		}
	}
}
