package command

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/testutil/deeptest"
)

// coveredDependency is a module in the module cache.
const coveredDependency = "github.com/rickar/props"

// coveredProject returns a module with a copy of the test server, to which it adds a dependency
// and a file that needs a port. In crash.toml, only a process that is killed calls firstStart.
func coveredProject(t *testing.T) string {
	const testdata = "../internal/wholeserver/goserver/testdata/"
	dir := t.TempDir()
	description := contents(t, testdata+"server.toml")
	if err := os.CopyFS(dir, os.DirFS(testdata)); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"go.mod": strings.Replace(contents(t, "../../go.mod"), "raftkv", "example.com/kv", 1),
		"go.sum": contents(t, "../../go.sum"),
		"server/start.go": `package main
import "os"
func init() { if os.Mkdir("started", 0o777) == nil { firstStart() } }`,
		"server/start_unix.go": `//go:build unix

package main
import "` + coveredDependency + `"
func firstStart() { props.NewProperties() }`,
		"crash.toml": `protocol = "server.toml"
num_nodes = 1
duration = "10s"
workload = {requests_per_client = 10, think_time = "150ms"}
expect = {min_answered_ratio = 0}
fault = [{do = "crash", at = "500ms", node = "n1", for = "100ms"}]`,
		"bug.toml": strings.Replace(description, "-id", "-bug panic -id", 1) + "preempt = true",
	} {
		if err := gobuild.WriteFiles(dir, map[string][]byte{name: []byte(text)}); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// expectExit runs a command, checks its exit code, and returns all its output.
func expectExit(t *testing.T, want int, line string) string {
	t.Helper()
	code, stdout, stderr := typed(line)
	if code != want {
		t.Fatalf("sim %s: exit code %d, want %d\n%s%s", line, code, want, stdout, stderr)
	}
	return stdout + stderr
}

func expectMatches(t *testing.T, text string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
			t.Errorf("no match for %s in:\n%s", pattern, text)
		}
	}
}

func TestCoverProfile(t *testing.T) {
	deeptest.Only(t, "compiles the server")
	t.Chdir(coveredProject(t))
	const sweep = "sweep crash.toml -seeds 1-4 -coverpkg ./...," + coveredDependency
	expectMatches(t, expectExit(t, exitPass, sweep+" -j 1 -coverprofile want.out"), `Expander.expand, \d+`)
	want := contents(t, "want.out")
	expectMatches(t, want, `example.com/kv/server/start_unix.go:5.21,5.44 1 4\n`)
	funcs, err := gobuild.Go(t.Context(), ".", nil, "tool", "cover", "-func", "want.out")
	if err != nil {
		t.Fatal(err)
	}
	expectMatches(t, funcs, `firstStart\s+100`, `NewProperties\s+100`, `followPrimary\s+0`)

	// The later sweeps reuse instances in which a backup has set other counters.
	typed(sweep + " -set num_nodes=2 -keep 0 -coverprofile backup.out")
	if contents(t, "backup.out") == want {
		t.Error("a backup does not change the profile")
	}
	expectExit(t, exitPass, sweep+" -shard 1/2 -jsonl 1.jsonl")
	expectExit(t, exitPass, sweep+" -shard 2/2 -jsonl 2.jsonl")
	for _, line := range []string{
		sweep + " -j 3 -resume all.jsonl", sweep + " -resume all.jsonl", "sweep -resume all.jsonl",
		"merge 1.jsonl 2.jsonl",
	} {
		os.Remove("got.out")
		expectExit(t, exitPass, line+" -coverprofile got.out")
		if contents(t, "got.out") != want {
			t.Errorf("sim %s wrote another profile", line)
		}
	}
	expectExit(t, exitInvalid, "sweep -resume all.jsonl -coverpkg all")
	expectExit(t, exitInvalid, sweep+" -coverprofile go.mod")
	expectMatches(t, expectExit(t, exitInvalid, sweep+",net/http"), `"net/http"`)
}

func TestCoveredFailureReplays(t *testing.T) {
	deeptest.Only(t, "compiles the server")
	dir := coveredProject(t)
	// A test binary can build preemption points only while it is in the repository.
	expectExit(t, exitPass, "explain stress -set guest.coverpkg=module -set protocol="+dir+"/bug.toml")
	t.Chdir(dir)
	out := expectExit(t, exitViolation,
		"sweep stress -seeds 1-20 -max-failures 1 -set protocol=bug.toml -coverprofile c.out")
	expectMatches(t, contents(t, "c.out"), `start_unix.go:\S+ 1 [1-9]`)
	found := regexp.MustCompile(`(?s)hash (\w{16}).*?(stress -seed [^\n]*coverpkg=module).*saved in (\S+)`).
		FindStringSubmatch(out)
	if found == nil {
		t.Fatal("the report lacks a hash, a command with the setting, or a saved run")
	}
	for _, line := range []string{found[2], "replay " + found[3]} {
		expectMatches(t, expectExit(t, exitViolation, line+" -json"), found[1])
	}
}

func TestCoverageNeedsAWholeServer(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, flag := range []string{"-coverpkg", "-coverprofile"} {
		expectMatches(t, expectExit(t, exitInvalid, "sweep default "+flag+" all"), flag)
	}
	expectExit(t, exitPass, "sweep default -seeds 1 -jsonl plain.jsonl")
	expectExit(t, exitInvalid, "sweep -resume plain.jsonl -coverprofile c.out")
	expectExit(t, exitOutput, "merge plain.jsonl -coverprofile c.out")
}
