package command

import (
	"bufio"
	"bytes"
	"path/filepath"
	"strings"
	"testing"

	"raftkv/sim/internal/apps/results"
	"raftkv/sim/internal/lab"
)

// TestVerdictOfLongRunPrecedesSaving also checks that the last verdict is right if saving finds another trace.
func TestVerdictOfLongRunPrecedesSaving(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "unmet.toml", "expect.min_leaders = 9")
	s, err := load("unmet.toml", nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct{ isLong, differs bool }{{false, false}, {false, true}, {true, false}, {true, true}} {
		result := (&lab.Lab{Thorough: true}).Run(s.Scenario, 1, nil)
		if test.isLong {
			result.Records = quickRecords + 1
		}
		if test.differs {
			result.Hash++
		}
		var output bytes.Buffer
		sh := &shell{stdout: &output, stderr: &output}
		out := bufio.NewWriter(&output)
		if err := new(runOptions).saveAndPrint(sh, s.Scenario, &result, 0, out); err != nil {
			t.Fatal(err)
		}
		out.Flush()
		before, after, isSaved := strings.Cut(output.String(), "saved in ")
		if !isSaved || strings.Contains(before, "UNMET: ") != test.isLong {
			t.Errorf("%+v: the order is wrong:\n%s", test, &output)
		}
		if strings.Contains(after, "NONDETERMINISTIC: ") != test.differs ||
			(result.Status == lab.Nondeterministic) != test.differs {
			t.Errorf("%+v: the status is %s, and the output is:\n%s", test, result.Status, &output)
		}
	}
}

// TestVerdictPrecedesASlowSave has a run whose trace is short enough to be saved in full.
func TestVerdictPrecedesASlowSave(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "unmet.toml", `duration = "4s"
		workload.stop = "end"
		expect.min_leaders = 9`)
	s, err := load("unmet.toml", nil)
	if err != nil {
		t.Fatal(err)
	}
	result := (&lab.Lab{Thorough: true}).Run(s.Scenario, 1, nil)
	if result.Records < 20_000 || result.Records > results.TraceRecords {
		t.Fatalf("the run has %d records, want 20000 to %d", result.Records, results.TraceRecords)
	}
	var output bytes.Buffer
	sh := &shell{stdout: &output, stderr: &output}
	out := bufio.NewWriter(&output)
	if err := new(runOptions).saveAndPrint(sh, s.Scenario, &result, 0, out); err != nil {
		t.Fatal(err)
	}
	before, after, isSaved := strings.Cut(output.String(), "saved in ")
	if !isSaved || !strings.Contains(before, "UNMET: ") {
		t.Fatalf("the verdict does not precede the save:\n%s", &output)
	}
	trace := contents(t, filepath.Join(strings.Fields(after)[0], results.TraceFile))
	if lines := strings.Count(trace, "\n"); lines < int(result.Records) {
		t.Errorf("the trace has %d lines, want all %d records", lines, result.Records)
	}
}
