package command

import (
	"os"
	"strings"
	"testing"

	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/internal/operating/study"
)

// TestFilesOfStudies checks that a study handles a locked, read-only, or full results file as a
// sweep does.
func TestFilesOfStudies(t *testing.T) {
	run := inFolder(t)
	const command = "study default -vary num_nodes=3,5 -seeds 1-12"
	_, want, _ := run(command + " -resume lines")
	file, err := campaign.OpenSource("lines")
	if err != nil {
		t.Fatal(err)
	}
	plan, err := study.Kind.PlanOf(file)
	if err != nil {
		t.Fatal(err)
	}
	first := study.New(*plan.(*study.Plan))
	if err := first.Open("", "lines"); err != nil {
		t.Fatal(err)
	}
	code, stdout, stderr := run(command + " -resume lines")
	if code != exitInvalid || stdout != "" || !mentions(stderr, "lines") {
		t.Errorf("exit code %d, it says %s%s", code, stdout, stderr)
	}
	goldenOutput(t, command+" -resume lines", stderr)
	if err := first.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod("lines", 0o400); err != nil {
		t.Fatal(err)
	}
	if code, stdout, stderr := run("study -resume lines"); code != exitPass || stdout != want {
		t.Errorf("exit code %d, it says %s%s", code, stdout, stderr)
	}
	if _, err := os.Stat("/dev/full"); err != nil {
		return // skipping would discard the golden output
	}
	if code, stdout, stderr := run("merge lines -o /dev/full"); code != exitOutput || stdout != want ||
		strings.Count(stderr, "no space left") != 1 {
		t.Errorf("exit code %d, it says %s%s", code, stdout, stderr)
	}
}
