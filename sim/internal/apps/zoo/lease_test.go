package zoo

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/testutil/deeptest"
)

// TestLeaseSearchesDetectBugs validates the exhaustive tests of leases in raft/.
func TestLeaseSearchesDetectBugs(t *testing.T) {
	needGo(t)
	deeptest.Only(t, "it compiles the tests of raft/ for each bug")
	const voter, leader = "TestLeaseHoldsInEveryState", "TestLeaseReadsInEveryState"
	for name, test := range map[string]string{
		"campaign-ends-loyalty":     voter,
		"loyalty-not-renewed":       voter,
		"disloyal-after-restart":    voter,
		"lease-of-an-earlier-reign": leader,
		"lease-back-after-abort":    leader,
		"lease-outlives-transfer":   leader,
		"lease-without-end":         leader,
		"earlier-round-confirms":    leader,
	} {
		t.Run(name, func(t *testing.T) {
			bug, err := read(FileOf(filepath.Join(root, Dir), name))
			if err != nil {
				t.Fatal(err)
			}
			requireFailingTest(t, &bug, "raftkv/raft", test)
		})
	}
}

// requireFailingTest checks that the given test of a package fails with bug b.
func requireFailingTest(t *testing.T, b *Bug, pkg, test string, flags ...string) {
	t.Helper()
	file := overlayFile(t, b)
	binary := filepath.Join(t.TempDir(), "test.exe")
	if out, err := exec.Command("go", "test", "-c", "-o", binary, "-overlay", file, pkg).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	cmd := exec.Command(binary, append(flags, "-test.run=^"+test+"$")...)
	cmd.Dir = t.TempDir() // a property saves its failure
	if out, _ := cmd.CombinedOutput(); !strings.Contains(string(out), "--- FAIL: "+test) {
		t.Errorf("%s does not detect the bug:\n%s", test, out)
	}
}

// overlayFile returns a file for the -overlay flag of the go command that applies bug b.
func overlayFile(t *testing.T, b *Bug) string {
	t.Helper()
	source, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	overlay, err := b.Overlay(source, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	file, err := gobuild.WriteOverlay(t.TempDir(), overlay)
	if err != nil {
		t.Fatal(err)
	}
	return file
}
