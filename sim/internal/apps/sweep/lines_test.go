package sweep

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"

	"raftkv/sim/internal/batch/campaign"
)

// TestTwoNewSweepsOnOneFile checks that a second sweep cannot create the same file.
func TestTwoNewSweepsOnOneFile(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := New(Plan{}).Open("lines", ""); err != nil {
		t.Fatal(err)
	}
	err := New(Plan{}).Open("lines", "")
	golden.Error(t, "a second sweep with -jsonl lines", err)
	if !containsAll(err.Error(), "-jsonl", "lines") {
		t.Errorf("%q does not name the flag and the file", err)
	}
}

// TestLongScenarios checks that no file is created if its header would exceed the reader's size
// limit.
func TestLongScenarios(t *testing.T) {
	t.Chdir(t.TempDir())
	p := planOf(t, "1", 0)
	p.Subjects[0].Text = strings.Repeat("x", 16<<20)
	err := New(p).Open("lines", "")
	golden.Error(t, "a scenario of 16 MiB", err)
	if !slices.Contains(numbersIn(err.Error()), "16777216") {
		t.Errorf("%q does not name the limit", err)
	}
	if _, err := os.Stat("lines"); err == nil {
		t.Error("there is a file")
	}
}

// TestFilesThatCannotBeWritten checks that if the results file is read-only, the sweep still
// reports the runs in that file. It must also record the write error.
func TestFilesThatCannotBeWritten(t *testing.T) {
	deeptest.OnlyUnix(t, "read-only directories")
	if os.Geteuid() == 0 {
		t.Skip("root may write everything")
	}
	t.Chdir(t.TempDir())
	p := planOf(t, "1-3", 0)
	lines := referenceLines(&p)
	for name, file := range map[string][]byte{"whole": joined(lines), "half": joined(lines[:4])} {
		if err := os.WriteFile(name, file, 0o400); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Chmod(".", 0o500); err != nil {
		t.Fatal(err)
	}
	defer os.Chmod(".", 0o700)
	for _, test := range []struct {
		create, resume string
		done           uint64
		wantErr        bool
	}{
		{"new", "", 0, true}, {"", "new", 0, true}, {"", "half", 3, true}, {"new", "half", 3, true},
		{"", "whole", 6, true}, // complete, so no runs are left to write
	} {
		r := New(p)
		if err := errors.Join(r.Open(test.create, test.resume), r.Run(campaign.Options{})); err != nil {
			t.Errorf("%+v: %v", test, err)
		}
		if done, _ := r.Done(); done != test.done || errors.Is(r.WriteErr, fs.ErrPermission) != test.wantErr {
			t.Errorf("%+v: %d runs are known, %v", test, done, r.WriteErr)
		}
	}
}
