package command

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"raftkv/sim/internal/learning/course"
	"raftkv/sim/internal/testutil/deeptest"
)

// memoryHog is a submission that allocates about 100 MB and then loops forever.
const memoryHog = `#include "sim.h"
void start(const struct sim_start *s) { sim_state(SIM_FOLLOWER, 0, 0, 0); sim_arm(SIM_ELECTION); }
void receive(const struct sim_message *m) {}
void propose(uint64_t request, const char *command, uint32_t size) {}
void timeout(enum sim_timer timer) { __builtin_wasm_memory_grow(0, 1600); for (;;) {} }
`

// TestCourseSurvivesAMemoryHog checks that a submission that exhausts memory fails and that the
// others are still graded.
func TestCourseSurvivesAMemoryHog(t *testing.T) {
	deeptest.OnlyFull(t, "it compiles submissions")
	for _, tool := range []string{"clang", "wasm-ld"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip(err)
		}
	}
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	good := filepath.Join(repository(t), "sim", "guest", "wasm", "c", "raft.wasm")
	t.Chdir(t.TempDir())
	if err := os.WriteFile("hog.c", []byte(memoryHog), 0o666); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Cmd{
		Path: program, Args: append(strings.Fields("sim course 1 -json -junit grades.xml hog.c"), good),
		Env: append(os.Environ(), memoryVariable+"=80"),
	}
	output, _ := cmd.Output()
	var hog, other course.Verdict
	decoder := json.NewDecoder(bytes.NewReader(output))
	if code := cmd.ProcessState.ExitCode(); code != exitViolation ||
		decoder.Decode(&hog) != nil || decoder.Decode(&other) != nil {
		t.Fatalf("exit code %d, want %d and two verdicts:\n%s", code, exitViolation, output)
	}
	if hog.Name != "hog.c" || hog.Failure == nil || !mentions(strings.Join(hog.Failure.Lines, " "), "80") {
		t.Errorf("want hog.c to fail at the memory limit:\n%s", output)
	}
	if other.Passed != 1 || !mentions(contents(t, "grades.xml"), "hog.c", "raft.wasm") {
		t.Errorf("want raft.wasm to pass, and both in the JUnit report:\n%s", output)
	}
}

func TestCourseOverwritesLabFailure(t *testing.T) {
	sh := &shell{stdout: io.Discard, stderr: io.Discard, program: "sim"}
	o := &courseOptions{file: filepath.Join(t.TempDir(), "failure.toml")}
	for _, scenario := range []string{"num_nodes = 3\n", "num_nodes = 5\n"} {
		v := &course.Verdict{Lab: new(course.LabInfo), Failure: &course.Failure{Scenario: scenario}}
		if err := saveCase(sh, o, v); err != nil || !strings.Contains(contents(t, o.file), scenario) {
			t.Errorf("got %v and the file:\n%s", err, contents(t, o.file))
		}
	}
}

// TestCourseRunsNoProgramAmongLabs checks that a class of lab solutions never leaves the sandbox.
func TestCourseRunsNoProgramAmongLabs(t *testing.T) {
	solution := filepath.Join(repository(t), "sim/internal/learning/course/testdata/mit/raft")
	t.Chdir(t.TempDir())
	if err := os.WriteFile("main.go", []byte("package main\nfunc main() {}"), 0o666); err != nil {
		t.Fatal(err)
	}
	sh := &shell{stdout: io.Discard, stderr: io.Discard, program: "sim"}
	stop := newStopContext(0)
	defer stop.release()
	for _, operands := range [][]string{{".", solution}, {"log", ".", solution}} {
		var o courseOptions
		step, paths, err := o.parseOperands(operands)
		if err != nil {
			t.Fatal(err)
		}
		v, err := gradeFiles(sh, &o, stop, step, paths[:1])
		if err != nil || v[0].Lab == nil || v[0].Failure == nil || v[0].Failure.ID != "no-solution" {
			t.Errorf("%q: got %+v, %v", operands, v, err)
		}
	}
	for word, args := range map[string][]string{
		"-rounds": {solution, "-rounds", "0"}, "protocol": {solution, "-set", "protocol=raft"},
		"snapshots": {"logs", solution}, "no/such": {"no/such"},
	} {
		var stderr strings.Builder
		code := sim(&shell{stdout: io.Discard, stderr: &stderr}, append([]string{"course"}, args...))
		if code != exitInvalid || !strings.Contains(filepath.ToSlash(stderr.String()), word) {
			t.Errorf("%q: exit code %d, want %d and a message with %s: %s", args, code, exitInvalid, word, &stderr)
		}
	}
}
