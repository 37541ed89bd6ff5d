package command

import (
	"strings"
	"testing"
)

// TestBuildProgress checks that the announcement of a build goes only to stderr, and that -q omits it.
func TestBuildProgress(t *testing.T) {
	for flag, want := range map[string]string{"-json": "building\n", "-q": ""} {
		var stdout, stderr strings.Builder
		sh := &shell{stdout: &stdout, stderr: &stderr}
		if code := sim(sh, []string{"default@1", flag}); code != exitPass {
			t.Fatalf("%s: exit code %d: %s", flag, code, &stderr)
		}
		stdout.Reset()
		stderr.Reset()
		sh.tellProgress("building")
		if stdout.Len() > 0 || stderr.String() != want {
			t.Errorf("%s: stdout has %q and stderr %q, want nothing and %q", flag, &stdout, &stderr, want)
		}
	}
}
