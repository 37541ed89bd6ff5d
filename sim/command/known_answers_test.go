package command

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/scenario"
)

// inAdvice changes to a copy of testdata/advice. A comment in each file gives its right answer.
func inAdvice(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../testdata/advice")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
}

func TestRehearse_NamesTheStepsAtRisk(t *testing.T) {
	inAdvice(t)
	type report struct {
		Rows []struct {
			Step  int
			Cells []struct{ Outage bool }
		}
	}
	for name, want := range map[string][]int{
		"plan-two-at-once": {1}, "plan-dead-member": {1, 2}, "plan-rolling": {1, 2}, "plan-safe": nil,
		"upgrade-by-replacement": nil,
	} {
		var got []int
		for _, row := range outputOf[report](t, exitPass, "rehearse -seeds 1-2 "+name+".toml").Rows {
			if slices.Contains(row.Cells, struct{ Outage bool }{true}) {
				got = append(got, row.Step)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got the steps %v, want %v", name, got, want)
		}
	}
	code, stdout, _ := typed("rehearse lose-two.toml -seeds 1")
	if code != exitViolation || mentions(stdout, "No step") {
		t.Errorf("a plan that loses the quorum got exit code %d\n%s", code, stdout)
	}
	expectCodes(t,
		verdictStep{exitPass, "sweep margin-demote.toml -seeds 1-10"},
		verdictStep{exitViolation, "sweep margin-demote-to-two.toml -seeds 1-10 -keep 0"})
}

func TestCause_GivesEachSettingItsRow(t *testing.T) {
	inAdvice(t)
	const required, notRequired = `  0 of 20 fail`, `  fails`
	for name, rows := range map[string][]string{
		"cause-latency": {`network.latency = .*` + required, `raft.pre_vote .*` + notRequired,
			`These settings were not tested: num_nodes, duration`},
		"cause-timeout": {`raft.election_timeout = .*` + required, `crash leader.*` + required,
			`workload.retry .*` + notRequired},
		"cause-link": {`the link with between = \["quick".*` + notRequired,
			`the link with between = \["slow".*` + required},
		"cause-retry":  {`power_loss leader.*` + required, `workload.retry .*` + notRequired},
		"either-pause": {`The original run still fails without pause n1 n2 at 1s`},
	} {
		_, stdout, stderr := typed("cause -q " + name + ".toml@1")
		for _, row := range rows {
			if !regexp.MustCompile(`(?m)^` + row).MatchString(stdout) {
				t.Errorf("%s: no line matches %s\n%s%s", name, row, stdout, stderr)
			}
		}
		if name != "either-pause" && strings.Contains(stdout, "original run") {
			t.Errorf("%s: got a further cause\n%s", name, stdout)
		}
	}
	if _, _, stderr := typed("shrink either-pause.toml@1"); !mentions(stderr, "still fails without pause") {
		t.Errorf("shrink names no further cause\n%s", stderr)
	}
}

func TestShrink_KeepsTheClusterThatHasGrown(t *testing.T) {
	inAdvice(t)
	for name, want := range map[string]string{
		"shrink-innocent":        "500ms 1s 1.5s 1.6s",
		"shrink-three":           "500ms 1s 1.5s 1.52s 1.54s",
		"shrink-new-server":      "500ms 1s 1.5s 1.6s",
		"shrink-needless-change": "2s",
	} {
		_, stdout, stderr := typed("shrink " + name + ".toml@1")
		s, err := scenario.Parse(name, []byte(stdout))
		if err != nil {
			t.Fatal(err, stderr)
		}
		var times []string
		for _, f := range s.Cluster.Faults {
			times = append(times, f.At.Sub(0).String())
		}
		if got := strings.Join(times, " "); got != want || strings.Contains(stderr, "original run") {
			t.Errorf("%s: got faults at %s, want %s, and no further cause\n%s", name, got, want, stderr)
		}
	}
}

func TestStudy_TiesOnlyInTheRequestsThatFail(t *testing.T) {
	inAdvice(t)
	for line, want := range map[string]string{
		"study-isolate.toml":                "150ms..300ms",
		"study-isolate.toml -by throughput": "150ms..300ms",
		"study-isolate.toml -by answers":    "150ms..300ms",
		"study-pause.toml":                  "150ms..300ms",
		"study-tie.toml":                    "1s..2s",
	} {
		_, stdout, stderr := typed("study -seeds 1-20 " + line)
		if !mentions(stdout, "Recommended: raft.election_timeout="+want) {
			t.Errorf("%s: want %s\n%s%s", line, want, stdout, stderr)
		}
	}
}

func TestExportPorcupine_ShowsTheFailureOfALongRun(t *testing.T) {
	inAdvice(t)
	_, page, stderr := typed("export porcupine late-failure.toml@1")
	if !strings.Contains(page, "put c=c3-803: key exists") || strings.Contains(page, "c1-1:") {
		t.Errorf("want the put that no linearization explains, and not the first request\n%s", stderr)
	}
	_, page, stderr = typed("export porcupine late-failure.toml@1 -set workload.sessions=true")
	if n := strings.Count(page, `"Description":`); n < 2000 || n > 2001 {
		t.Errorf("a run that passes shows %d bars, want 2,000 and a remark\n%s", n, stderr)
	}
}

func TestReplay_AcceptsASavedTimeoutWithoutEffect(t *testing.T) {
	inFolder(t)
	writeFile(t, "patient.toml", `workload.script = [{at = "1s", client = "c1", get = "x", timeout = "5s"}]`)
	expectCodes(t,
		verdictStep{exitInvalid, "run patient.toml@1"},
		verdictStep{exitPass, "run patient.toml@1 -set workload.timeout=2s -out saved"}, // only a warning
		verdictStep{exitPass, "replay saved"},
		verdictStep{exitPass, "run saved/scenario.toml"})
}

func TestTimeline_SaysThatANewLeaderHoldsRequests(t *testing.T) {
	inFolder(t)
	writeFile(t, "failover.toml", `num_nodes = 3
		raft = {first_leader = "n1", waits = {n2 = ["150ms"], n3 = ["300ms"]}}
		workload.script = [{at = "1.5s", client = "c1", get = "x"}]
		fault = [{at = "1s", do = "crash", node = "n1"}]`)
	for delay, want := range map[string]int{"0s": 0, "1s": 1} {
		_, stdout, stderr := typed("run failover.toml@1 -set raft.takeover_delay=" + delay)
		lines := linesWith(stdout, "holds requests for raft.takeover_delay")
		if strings.Count(lines, "\n") != want || strings.Count(lines, " n2 ") != want {
			t.Errorf("with a delay of %s, want %d such lines about n2\n%s%s", delay, want, stdout, stderr)
		}
	}
}
