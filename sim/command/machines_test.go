package command

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
)

const machines = "../docs/testing/shards.md"

// recipe returns the first fenced block under the given heading in the manual's page on shards. It
// adapts the block to run a short sweep in which some runs fail.
func recipe(t *testing.T, heading string) string {
	t.Helper()
	_, section, found := strings.Cut(contents(t, machines), "\n## "+heading+"\n")
	blocks := fenced(section)
	if !found || len(blocks) == 0 {
		t.Fatalf("the page has no recipe for %s", heading)
	}
	few := regexp.MustCompile(`stress(,?) -seeds,? 1-10+\b`)
	text := few.ReplaceAllString(blocks[0], "short.toml$1 default$1 -seeds$1 1-40")
	if text == blocks[0] {
		t.Fatalf("the recipe for %s has no sweep as expected here:\n%s", heading, text)
	}
	return strings.ReplaceAll(text, "go run ./sim", "sim")
}

// site is a directory that several simulated machines share.
type site struct {
	*testing.T
	dir string
}

func newSite(t *testing.T) site {
	deeptest.OnlyUnix(t, "shell scripts")
	dir := t.TempDir()
	scenario := "duration = \"120ms\"\nsettle = \"off\"\n"
	if err := os.WriteFile(filepath.Join(dir, "short.toml"), []byte(scenario), 0o644); err != nil {
		t.Fatal(err)
	}
	return site{t, dir}
}

// run runs a command in the directory with extra environment variables, and returns its output and
// exit code.
func (s site) run(variables []string, words ...string) (stdout string, code int) {
	s.Helper()
	var out, diagnostics bytes.Buffer
	command := exec.Command(words[0], words[1:]...)
	command.Dir = s.dir
	command.Env = append(command.Environ(), variables...)
	command.Stdout = &out
	command.Stderr = &diagnostics
	if err := command.Run(); command.ProcessState == nil {
		s.Fatal(err)
	}
	s.Logf("%q: exit code %d\n%s", words, command.ProcessState.ExitCode(), &diagnostics)
	return out.String(), command.ProcessState.ExitCode()
}

// quick is an environment setting that disables saving runs.
const quick = "SIM_KEEP=0"

// shard runs the command of one shard. It may report failing runs, but no other error.
func (s site) shard(variables []string, words ...string) {
	s.Helper()
	if out, code := s.run(append(variables, quick), words...); code != exitViolation {
		s.Fatalf("%q: exit code %d\n%s", words, code, out)
	}
}

// expectReport fails unless the merged report equals that of a single machine.
func (s site) expectReport(merge string) {
	s.Helper()
	s.expectReportOn("1-40", merge)
}

func (s site) expectReportOn(seeds, merge string) {
	s.Helper()
	want, _ := s.run([]string{quick}, "sim", "sweep", "short.toml", "default", "-seeds", seeds)
	got, code := s.run(nil, "sh", "-c", merge)
	if code != exitViolation || got != want || !regexp.MustCompile(`(?m)^VIOLATION: \D*2\b`).MatchString(want) {
		s.Errorf("exit code %d, the report is\n%s\nthat of one machine\n%s", code, got, want)
	}
}

const mergeAll = "sim merge sweep-1/*.jsonl"

// TestOneCommand runs the first recipe in the manual's page on shards, with a job array that starts
// at index 0.
func TestOneCommand(t *testing.T) {
	deeptest.Only(t, "it runs a sweep in many processes")
	command := recipe(t, "Shards")
	s := newSite(t)
	for i := range 8 {
		s.shard([]string{fmt.Sprint("SLURM_ARRAY_TASK_ID=", i)}, "sh", "-c", command)
	}
	s.expectReport(mergeAll)
}

func TestGNUParallel(t *testing.T) {
	deeptest.Only(t, "it runs a sweep in many processes")
	if version, _ := exec.Command("parallel", "--version").Output(); !bytes.HasPrefix(version, []byte("GNU")) {
		t.Skip("there is no GNU parallel")
	}
	s := newSite(t)
	command := recipe(t, "GNU parallel")
	if _, failed := s.run([]string{quick}, "sh", "-c", command); failed != 8 { // each shard has a failure
		t.Errorf("%d of 8 shards have failed", failed)
	}
	s.expectReport(mergeAll)
}

// TestKubernetes decodes the manifest strictly, and runs the container's command for each index.
func TestKubernetes(t *testing.T) {
	deeptest.Only(t, "it runs a sweep in many processes")
	type named struct{ Name string }
	type condition struct{ Type, Status string }
	type rule struct {
		Action          string
		OnPodConditions []condition
	}
	var job struct {
		APIVersion, Kind string
		Metadata         named
		Spec             struct {
			CompletionMode                                 string
			Completions, Parallelism, BackoffLimitPerIndex int
			PodFailurePolicy                               struct{ Rules []rule }
			Template                                       struct {
				Spec struct {
					RestartPolicy string
					Containers    []struct {
						Name, Image, WorkingDir string
						Command                 []string
						VolumeMounts            []struct{ Name, MountPath string }
					}
					Volumes []struct {
						Name                  string
						PersistentVolumeClaim struct{ ClaimName string }
					}
				}
			}
		}
	}
	decoder := json.NewDecoder(bytes.NewReader(jsonOf(t, recipe(t, "Kubernetes"))))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&job); err != nil {
		t.Fatal(err)
	}
	pod := job.Spec.Template.Spec
	if job.APIVersion != "batch/v1" || job.Kind != "Job" || job.Spec.CompletionMode != "Indexed" ||
		pod.RestartPolicy != "Never" || pod.Containers[0].WorkingDir != pod.Containers[0].VolumeMounts[0].MountPath ||
		pod.Containers[0].VolumeMounts[0].Name != pod.Volumes[0].Name {
		t.Errorf("the job is %+v", job)
	}
	want := []rule{{"Ignore", []condition{{"DisruptionTarget", "True"}}}}
	if got := job.Spec.PodFailurePolicy.Rules; !reflect.DeepEqual(got, want) {
		t.Errorf("got the failure policy %+v, want %+v, so that a preemption uses no retry", got, want)
	}
	s := newSite(t)
	for i := range job.Spec.Completions {
		s.shard([]string{fmt.Sprint("JOB_COMPLETION_INDEX=", i)}, pod.Containers[0].Command...)
	}
	s.expectReport(mergeAll)
}

// TestGitHubActions runs the commands of the workflow.
func TestGitHubActions(t *testing.T) {
	deeptest.Only(t, "it runs a sweep in many processes")
	text := recipe(t, "GitHub Actions")
	var workflow struct {
		Jobs map[string]struct {
			Strategy struct{ Matrix struct{ Shard []int } }
			Steps    []struct{ Run string }
		}
	}
	if err := json.Unmarshal(jsonOf(t, text), &workflow); err != nil {
		t.Fatal(err)
	}
	commands := map[string][]string{}
	for name, job := range workflow.Jobs {
		for _, step := range job.Steps {
			if step.Run != "" {
				commands[name] = append(commands[name], step.Run)
			}
		}
	}
	s := newSite(t)
	for _, shard := range workflow.Jobs["shard"].Strategy.Matrix.Shard {
		s.shard(nil, "sh", "-c", strings.ReplaceAll(commands["shard"][0], "${{ matrix.shard }}", fmt.Sprint(shard)))
	}
	s.expectReport(commands["merge"][0])
	s.expectFailures()
	if _, err := exec.LookPath("jq"); err == nil {
		printed, _ := s.run(nil, "sh", "-c", commands["merge"][1])
		annotation := regexp.MustCompile(`(?m)^::error::\w+ .*%0A.* sim -scenario short.toml -seed \d+%0A`)
		if !annotation.MatchString(printed) {
			t.Errorf("the annotations are\n%s", printed)
		}
	}
}

// expectFailures fails unless the artifact directory contains a failed run and the JUnit report.
func (s site) expectFailures() {
	s.Helper()
	for _, name := range []string{"report.xml", "results/latest/index.html", "results/latest/scenario.toml"} {
		if info, err := os.Stat(filepath.Join(s.dir, name)); err != nil || info.Size() == 0 {
			s.Errorf("there is no %s: %v", name, err)
		}
	}
}

// TestWorkflowIsValid checks the GitHub workflow with a linter.
func TestWorkflowIsValid(t *testing.T) {
	deeptest.Only(t, "it may load a program")
	const linter = "github.com/rhysd/actionlint/cmd/actionlint@v1.7.12"
	if err := exec.Command("go", "run", linter, "-version").Run(); err != nil {
		t.Skipf("there is no %s: %v", linter, err)
	}
	lint := exec.Command("go", "run", linter, "-")
	lint.Stdin = strings.NewReader(recipe(t, "GitHub Actions"))
	if out, err := lint.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestGitLab(t *testing.T) {
	deeptest.Only(t, "it runs a sweep in many processes")
	var jobs map[string]struct {
		Parallel int
		Script   []string
	}
	if err := json.Unmarshal(jsonOf(t, recipe(t, "GitLab")), &jobs); err != nil {
		t.Fatal(err)
	}
	s := newSite(t)
	count := jobs["shard"].Parallel
	for i := range count {
		s.shard([]string{fmt.Sprint("CI_NODE_INDEX=", i+1), fmt.Sprint("CI_NODE_TOTAL=", count)},
			"sh", "-c", jobs["shard"].Script[0])
	}
	s.expectReport(jobs["merge"].Script[0])
	s.expectFailures()
}

// TestCommentOnAPullRequest runs the manual's recipe for reporting performance regressions. Two
// protocols that do not change with raft/ stand in for the versions.
func TestCommentOnAPullRequest(t *testing.T) {
	_, section, _ := strings.Cut(contents(t, "../docs/testing/regressions.md"), "\n## Continuous integration\n")
	var workflow struct {
		Jobs struct {
			Costs struct{ Steps []struct{ Run string } }
		}
	}
	if err := json.Unmarshal(jsonOf(t, fenced(section)[0]), &workflow); err != nil {
		t.Fatal(err)
	}
	s := newSite(t)
	steps := workflow.Jobs.Costs.Steps
	module := contents(t, "../guest/wasm/c/raft.wasm")
	if err := os.WriteFile(filepath.Join(s.dir, "base.wasm"), []byte(module), 0o644); err != nil {
		t.Fatal(err)
	}
	const versions = "./base.wasm steady -set protocol=multipaxos -seeds 1-10"
	study := strings.NewReplacer("go run ./sim", "sim", "HEAD^ -seeds 1-200", versions)
	if _, code := s.run(nil, "sh", "-c", study.Replace(steps[2].Run)); code != exitViolation {
		t.Errorf("exit code %d, though Multi-Paxos sends 40%% more messages", code)
	}
	comment, _ := s.run([]string{"GITHUB_STEP_SUMMARY=summary", "NUMBER=7"}, "sh", "-c",
		`gh() { echo "$@"; cat; }; `+steps[3].Run)
	summary := contents(t, filepath.Join(s.dir, "summary"))
	if !strings.HasPrefix(comment, "pr comment 7 ") || !strings.HasSuffix(comment, summary) ||
		!mentions(summary, "steady", "multipaxos", "1-10") {
		t.Errorf("the comment is\n%s\nand the summary\n%s", comment, summary)
	}
	const byMessages = "sim study -against " + versions + " -worse 10% -by messages"
	if _, code := s.run(nil, strings.Fields(byMessages)...); code != exitViolation {
		t.Errorf("%s: exit code %d, want %d", byMessages, code, exitViolation)
	}
}
