package goserver_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
)

// harsh holds the keys with which the server in testdata, with the flag -local, exposes the state of
// its backups and depends on syncs of its directories.
const harsh = "stale_reads = true\nevery_server = true\nstrict_directories = true"

// TestStressFindsBugsInSystemCalls checks the bugs that only a realistic machine exposes. Each must
// fail with a seed that the correct server passes.
func TestStressFindsBugsInSystemCalls(t *testing.T) {
	deeptest.Only(t, "runs hundreds of seeds")
	correct := load(t, describe(t, "-local", harsh), "generate = true")
	for _, bug := range []string{"short-read", "snapshot-eof", "zero-tail", "wrong-directory"} {
		s := load(t, describe(t, "-local -bug "+bug, harsh), "generate = true")
		var l lab.Lab
		seed := uint64(1)
		for ; l.Run(s, seed, nil).Violation == nil; seed++ {
			if seed == 500 {
				t.Fatalf("%d seeds do not find the bug %s", seed, bug)
			}
		}
		if r := l.Run(correct, seed, nil); r.Status != lab.Pass {
			t.Errorf("seed %d finds %s, but the correct server has the violation %v", seed, bug, r.Violation)
		}
	}
}

// TestSeeOther checks that the client fetches the target of status 303, instead of repeating a write.
func TestSeeOther(t *testing.T) {
	t.Parallel()
	s := load(t, describe(t, "-see-other", ""), "num_nodes = 1\nworkload.mix = {write = 1}")
	if r := new(lab.Lab).Run(s, 1, nil); r.Status != lab.Pass || r.Numbers.Answered != 15 {
		t.Errorf("status %v, violation %v, %d responses", r.Status, r.Violation, r.Numbers.Answered)
	}
}

// TestMachine checks the output of the program in testdata/machine, which serves no requests.
func TestMachine(t *testing.T) {
	deeptest.Only(t, "compiles another program")
	t.Parallel()
	dir, err := filepath.Abs("testdata/machine")
	if err != nil {
		t.Fatal(err)
	}
	description := filepath.Join(t.TempDir(), "machine.toml")
	err = os.WriteFile(description, fmt.Appendf(nil, `package = %q
args = "{i}"
put = "PUT localhost:1/{key} {value}"
get = "GET localhost:1/{key}"
disk_faults = ["disk_full"]`, dir), 0o666)
	if err != nil {
		t.Fatal(err)
	}
	fault := func(do, node, lasts string) string {
		return fmt.Sprintf("{at = '1s', do = %q, node = %q, for = %q}", do, node, lasts)
	}
	for _, c := range []struct{ mode, fault, want string }{
		{"keepalive", fault("power_loss", "n2", "8s"), "5s read: connection timed out"},
		{"keepalive", fault("power_loss", "n2", "1s"), "3s read: connection reset by peer"},
		{"keepalive", fault("pause", "n2", "8s"), "9s i/o timeout"},
		{"keepalive", fault("pause", "n1", "8s"), "9s i/o timeout"},
		{"sync", fault("power_loss", "n1", "1s"), `""; "data"`},
		// The operator restarts the process whose call failed, and the next one has space.
		{"full", fault("disk_full", "n1", "1s"), "0 no space left on device; 16777216 <nil>"},
		{"rare", "", "0 7; 7 7; 2 false; 2 true; function not implemented"},
		{"flood", "", "is a limit: true"},
	} {
		s := load(t, description, fmt.Sprintf(
			"num_nodes = 3\nduration = '10s'\nguest.env.MODE = %q\nfault = [%s]", c.mode, c.fault))
		var lines []string
		new(lab.Lab).Run(s, 1, func(r *record.Record) {
			if r.Kind == record.Printed && !r.Success {
				lines = append(lines, r.Text)
			} else if r.Kind == record.Panicked {
				lines = []string{fmt.Sprint("is a limit: ", r.Success)}
			}
		})
		if got := strings.Join(lines, "; "); got != c.want {
			t.Errorf("%s with [%s]: got %.200q, want %q", c.mode, c.fault, got, c.want)
		}
	}
}
