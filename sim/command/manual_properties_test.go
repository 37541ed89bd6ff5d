package command

import (
	"errors"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/testutil/reader"
)

var (
	// goTestSession matches a session that runs go test. Its groups are the environment and the arguments.
	goTestSession = regexp.MustCompile(`^\$ ((?:\w+=\S+ )*)go (test .*)\n`)
	// testDuration matches the real times that go test and rapid print.
	testDuration = regexp.MustCompile(`(?m)(\t[0-9.]+s|\([0-9.m]+[µm]?s\))$`)
)

// checkGoTestSession is like checkSession, for a session that runs go test. It ignores the
// durations in a whole output. Because it compiles other test binaries, it runs only with
// RAFTKV_DEEP or -update.
func checkGoTestSession(t *testing.T, top, block string) string {
	t.Helper()
	if !deeptest.Deep && !golden.Update() {
		return block
	}
	match := goTestSession.FindStringSubmatch(block)
	command := match[0]
	want := strings.TrimPrefix(block, match[0])
	cmd := exec.CommandContext(t.Context(), "go", strings.Fields(match[2])...)
	cmd.Dir = top
	cmd.Env = slices.DeleteFunc(cmd.Environ(), func(v string) bool { return strings.HasPrefix(v, "RAPID_") })
	cmd.Env = append(cmd.Env, reader.Env()...)
	cmd.Env = append(cmd.Env, strings.Fields(match[1])...)
	out, err := cmd.CombinedOutput()
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		t.Fatal(err)
	}
	got := string(out)
	switch {
	case testDuration.ReplaceAllString(got, "") == testDuration.ReplaceAllString(want, ""):
	case strings.Contains(want, "\n"+excerptGap+"\n"):
		if !matchesExcerpt(strings.Split(got, "\n"), strings.Split(want, "\n")) {
			t.Errorf("%sprints\n%s\nthe manual says\n%s\nEdit the session by hand.", command, got, want)
		}
	case !golden.Update():
		t.Errorf("%sprints\n%s\nthe manual says\n%s\nIf the change is intended, run this test with -update.",
			command, got, want)
	case strings.Contains(got, "--- FAIL") != strings.Contains(want, "--- FAIL") ||
		(err != nil) != strings.Contains(want, "--- FAIL"):
		t.Errorf("%snot updated, because the result does not fit the old session:\n%s", command, got)
	default:
		return command + got
	}
	return block
}
