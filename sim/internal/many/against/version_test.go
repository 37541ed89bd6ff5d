package against

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"raftkv/scenarios"
	"raftkv/sim/internal/files/trace"
	"raftkv/sim/internal/judge/cost"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// A revision is built as it was, whatever has been changed, added or removed since, and wherever its module is.
func TestRevisions(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip(err)
	}
	beside := t.TempDir()
	write := func(name, text string) {
		path := filepath.Join(beside, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil || os.WriteFile(path, []byte(text), 0o666) != nil {
			t.Fatal(name, err)
		}
	}
	write("library/go.mod", "module library\ngo 1.22\n")
	write("library/a.go", "package library\nconst Format = \"raftkv-trace \"\n")
	write("repository/own/go.mod", "module own\ngo 1.22\nrequire library v0.0.0\nreplace library => ../../library\n")
	write("repository/own/sim/main.go", "package main\nimport (\"library\"; \"os\")\n"+
		"func main() { os.Stdout.WriteString(library.Format + version) }\n")
	write("repository/own/sim/old.go", "package main\nconst version = \"1\"\n")
	t.Chdir(filepath.Join(beside, "repository"))
	for _, line := range []string{"init -q", "add .", "-c user.name=a -c user.email=a@b commit -qm a", "tag old"} {
		if _, err := tool(t.Context(), ".", "git", strings.Fields(line)...); err != nil {
			t.Fatal(err)
		}
	}
	os.Remove("own/sim/old.go")
	write("repository/own/sim/new.go", "package main\nconst version = \"2\"\n")
	t.Chdir("own/sim")
	f := Finder{Scratch: t.TempDir(), Module: "own", Package: "own/sim", Tell: t.Logf}
	for name, want := range map[string]int{"old": 1, "../..": 2} {
		if v, err := f.Find(t.Context(), name); err != nil || v.traces != want || v.IsRevision() != (want == 1) {
			t.Errorf("%s is %+v, %v; want version %d", name, v, err, want)
		}
	}
	for name, want := range map[string]string{
		"older": "no such revision", "../../../library": "no go.mod of the module own", "main.go": "it is no sim",
	} {
		if _, err := f.Find(t.Context(), name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", name, err, want)
		}
	}
}

// A trace has all counts of its run, the bytes too; and those that sim study has as well are the same.
func TestTracesHaveTheCounts(t *testing.T) {
	for _, name := range []string{"squall", "log-storm", "retries", "slow-follower-snapshot"} {
		s := with(t, name, "raft").Scenario
		var file bytes.Buffer
		writer, meter := trace.NewWriter(&file, trace.Header{Nodes: s.Cluster.Servers}), new(cost.Meter)
		meter.Reset()
		result := new(lab.Lab).Run(s, 7, func(r *record.Record) { writer.Observe(r); meter.Observe(r) })
		path := filepath.Join(t.TempDir(), "trace.jsonl")
		if writer.Close() != nil || os.WriteFile(path, file.Bytes(), 0o666) != nil {
			t.Fatal("the trace is not written")
		}
		want := meter.Counts(int64(result.SentBytes))
		if got, err := count(meter, path); err != nil || got != want {
			t.Errorf("%s: %v; the trace has\n%v, want\n%v", name, err, got, want)
		}
		leaderless, _ := result.Numbers.WithoutLeader()
		if want[cost.Messages] != int64(result.Messages) || want[cost.P99] != int64(result.Numbers.Latency.P99) ||
			want[cost.Elections] != int64(result.Elections) || want[cost.Leaderless] != int64(leaderless) {
			t.Errorf("%s: the counts are %v, and the result %+v", name, want, result.Numbers)
		}
	}
}

// What another version is given is the same world.
func TestWhatIsSaid(t *testing.T) {
	for _, name := range append(scenarios.Names(), scenarios.Studies()...) {
		s, err := scenario.Find(name)
		if err != nil || !isSameWorld(s.Said(), s.TOML()) {
			t.Errorf("%s: %v; it says\n%s", name, err, s.Said())
		}
	}
	s, err := scenario.Read(scenario.Input{Name: "a", Data: []byte("[nemesis]\n[raft]\nelection_timeout = \"1s..2s\"")})
	const want = "name = \"a\"\n\n[raft]\nelection_timeout = {min = \"1s\", max = \"2s\"}\n\n" +
		"[nemesis]\nstart = \"0s\"\n"
	if err != nil || string(s.Said()) != want {
		t.Errorf("%v; it says\n%s", err, s.Said())
	}
}
