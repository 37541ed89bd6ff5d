package zoo

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// conclude sweeps a scenario with the program, and returns the exit code and what it says.
func (p Program) conclude(t *testing.T, arguments ...string) (code int, stdout string) {
	t.Helper()
	sweep := p.command(t.Context(), append([]string{"sweep"}, arguments...)...)
	output, err := sweep.Output()
	if sweep.ProcessState == nil {
		t.Fatal(err)
	}
	return sweep.ProcessState.ExitCode(), string(output)
}

// TestSweepsOfBugs: a sweep of code with a bug has failed, and is not void.
func TestSweepsOfBugs(t *testing.T) {
	bugs, err := Read(root)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"equal-timeouts", "late-append-truncates"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			i := slices.IndexFunc(bugs, func(b Bug) bool { return b.Name == name })
			if i < 0 {
				t.Fatal("there is no such bug")
			}
			file, _ := scenarioFile(root, bugs[i].Scenario)
			if filepath.Ext(file) != "" {
				file, _ = filepath.Abs(file)
			}
			code, stdout := built(t, &bugs[i]).conclude(t, file, "-seeds", "1-3", "-q")
			said := strings.Join(strings.Fields(stdout), " ")
			if code != 1 || !strings.Contains(said, " VIOLATION: 1 scenario, 3 runs ") ||
				strings.Contains(said, changesTheCanary) {
				t.Errorf("exit code %d, it says\n%s", code, stdout)
			}
		})
	}
}

const changesTheCanary = " canary this code changes the canary: "

// TestASweepOfACandidateThatNeverLeads: code that is wrong may spare the canary some of the judges that convict it
// where the code is right. This breaks no rule of Raft's, so that hardly any does, and yet the sweep has failed.
func TestASweepOfACandidateThatNeverLeads(t *testing.T) {
	code, stdout := built(t, &neverLeads).conclude(t, "default", "-seeds", "1-3", "-q")
	said := strings.Join(strings.Fields(stdout), " ")
	if code != 1 || !strings.Contains(said, " VIOLATION: 1 scenario, 3 runs ") ||
		!strings.Contains(said, changesTheCanary) {
		t.Errorf("exit code %d, it says\n%s", code, stdout)
	}
}

// TestBlindJudges: judges that let everything pass make a sweep void.
func TestBlindJudges(t *testing.T) {
	code, stdout := built(t, &blind).conclude(t, "default", "-seeds", "1-3", "-q")
	if code != 70 || !strings.Contains(stdout, "\nVOID: 1 scenario, 3 runs\n") ||
		!strings.Contains(stdout, "no judge convicts it") {
		t.Errorf("exit code %d, it says\n%s", code, stdout)
	}
}
