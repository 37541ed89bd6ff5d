package goserver_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/history"
	"raftkv/sim/internal/apps/results"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
)

// describeRecording is like describeAlone for a workload that records its requests.
func describeRecording(t *testing.T, serverFlags, workloadFlags string) string {
	path := describeAlone(t, serverFlags, workloadFlags)
	edit(t, path, "workload_args", "workload_history = 'HISTORY'\nworkload_args")
	return path
}

func TestWorkloadHistory(t *testing.T) {
	for _, c := range []struct{ server, workload, check, want string }{
		{"", "", "", "workload read"},
		{"-bug stale-read", "", "linearizability", "which ends with the wrong response"},
		{"", "-bug two-holders", "linearizability", "wrong holder of a lock"},
		{"", "-bug empty-list", "", "workload read"},
		{"", "-bug no-key", "no_panic", "line 1: the value [] has no key"},
		{"", "-bug unknown-operation", "", `unchecked in the workload's history, 1 "expire"`},
		{"", "-bug no-history", "no_panic", "has written no request"},
		{"", "-bug bad-line", "no_panic", "line 1: invalid JSON"},
		{"", "-bug no-invocation", "no_panic", "line 1: process 7 completes an operation that it did not invoke"},
		{"", "-bug long-line", "no_panic", "a line of the workload's history has more than"},
		{"", "-bug huge-history", "no_panic", "record fewer requests"},
	} {
		t.Run(c.server+c.workload, func(t *testing.T) {
			if c.workload == "-bug huge-history" {
				deeptest.Only(t, "writes a history of the maximum size")
			}
			t.Parallel()
			r, verdict := verdictOf(load(t, describeRecording(t, c.server, c.workload), alone(latePowerLoss)))
			if violated(&r) != c.check || (c.check == "" && r.Status != lab.Pass) ||
				!strings.Contains(verdict, c.want) {
				t.Errorf("want the violation %q and %q, got\n%s", c.check, c.want, verdict)
			}
		})
	}
}

// TestWorkloadHistoryOutsideTheSimulator checks that sim check gives the saved history the same verdict.
func TestWorkloadHistoryOutsideTheSimulator(t *testing.T) {
	t.Parallel()
	for flags, want := range map[string]history.Status{"": history.Undecided, "-bug stale-read": history.Violated} {
		s := load(t, describeRecording(t, flags, "-bug unknown-operation"), alone())
		dir := t.TempDir()
		_, writeErr := results.Write(dir, s, new(new(lab.Lab).Run(s, 1, nil)), 0)
		file, readErr := os.ReadFile(filepath.Join(dir, results.WorkloadFile))
		h, err := history.Read(file)
		if err := cmp.Or(writeErr, readErr, err); err != nil {
			t.Fatal(err)
		}
		if v := h.Verdict(); v.Status != want || v.Unchecked < 2 {
			t.Errorf("flags %q: got %s, want %s with unchecked requests", flags, v.JSON(), want)
		}
	}
}

// TestStressAimsAtTheWorkloadHistory checks that a fault follows a response that the workload records.
func TestStressAimsAtTheWorkloadHistory(t *testing.T) {
	t.Parallel()
	s := load(t, describeRecording(t, "", ""), "generate = true")
	for seed := range uint64(100) {
		for i, f := range s.ForSeed(seed).Cluster.Faults {
			if !strings.HasPrefix(f.When.Matching, "^records") {
				continue
			}
			var last, trigger string
			new(lab.Lab).Run(s, seed, func(r *record.Record) {
				if r.Kind == record.Printed && r.Server == f.When.Server {
					last = r.Text
				} else if r.Kind == record.FaultBegan && r.Number == uint64(i+1) {
					trigger = last
				}
			})
			if strings.Contains(trigger, `"type":"ok"`) {
				return
			}
		}
	}
	t.Error("no fault has followed a successful request")
}

// TestKnownFailureOfAWorkloadHidesNoOther lists a stale read by its identity, and by the one that
// simulation version 10 gave it.
func TestKnownFailureOfAWorkloadHidesNoOther(t *testing.T) {
	t.Parallel()
	const even = ", even if no unsynced data is lost"
	const stale, unwritten, holder = "stale read" + even, "unwritten value" + even, "wrong holder of a lock" + even
	for _, c := range []struct {
		bugs, known string
		want        []string // the first is the main one
	}{
		{"old-value", stale, []string{stale}},
		{"old-value", "inconsistent reads" + even, []string{stale}},
		{"old-value,two-holders", stale, []string{holder, stale}},
		{"old-value,unwritten-value", "inconsistent reads" + even, []string{unwritten, stale}},
		{"list-errors", stale, []string{"duplicated write" + even, stale}},
		{"two-holders,old-value", holder, []string{stale, holder}},
	} {
		path := describeRecording(t, "", "-bug "+c.bugs)
		edit(t, path, "workload_args", fmt.Sprintf("known_failures = [%q]\nworkload_args", c.known))
		r := new(lab.Lab).Run(load(t, path, alone()), 1, nil)
		var got []string
		for _, f := range r.Findings {
			got = append(got, f.Identity)
		}
		if !slices.Equal(got, c.want) || r.IsKnownFailure() != (len(c.want) == 1) {
			t.Errorf("%+v: got the findings %+v", c, r.Findings)
		}
	}
}
