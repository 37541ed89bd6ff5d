package wasmbuild_test

import (
	"bufio"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

const noPageTables = "WebAssembly has no page tables, so no access to memory faults"

// accepted lists the probes whose simulated result differs from that on Linux. The section "Limits"
// of sim/docs/reference/machine.md must mention each reason.
var accepted = map[string]struct{ result, reason string }{
	"store-to-readonly-mapping": {"ok", noPageTables},
	"load-after-munmap":         {"97", noPageTables},
	"store-beyond-eof":          {"ok", noPageTables},
	"two-mappings":              {"aaa", "the kernel notices a store only at the next read or sync of the file"},
	"several-cpus":              {"false", "WebAssembly has no threads"},
	"user":                      {"[ok ok ok no such file or directory]", "the executable is not a file"},
}

// hostDependent holds the simulated results of the probes that differ between Linux machines, for
// example with the file system, or between runs on one.
var hostDependent = map[string]string{
	"odirect-unaligned": "invalid argument", "bind-v6-same-port": "ok", "fallocate": "[ok ok 8192 ok]",
	"address-is-unique": "true", "short-sleeps-under-0.5s": "true",
}

// TestLikeLinux runs the program in testdata/probes natively and simulated, and compares the results.
func TestLikeLinux(t *testing.T) {
	deeptest.Only(t, "compiles the standard library, and waits for timeouts")
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux")
	}
	dir, err := filepath.Abs("testdata/probes")
	if err != nil {
		t.Fatal(err)
	}
	want := probeNatively(t, dir)
	got := probeSimulated(t, dir)
	if want["end"] != "ok" {
		t.Fatalf("the native probes have not ended: %v", want)
	}
	maps.Copy(want, hostDependent)
	for name, difference := range accepted {
		want[name] = difference.result
	}
	for _, name := range slices.Sorted(maps.Keys(want)) {
		if got[name] != want[name] {
			t.Errorf("%s: the simulated result is %q, want %q", name, got[name], want[name])
		}
	}
}

// results maps the names of probes to their results.
type results map[string]string

func (r results) add(line string) {
	if rest, ok := strings.CutPrefix(line, "probe "); ok {
		name, result, _ := strings.Cut(rest, ": ")
		r[name] = strings.TrimSpace(result)
	}
}

func probeNatively(t *testing.T, dir string) results {
	work := t.TempDir()
	binary := filepath.Join(work, "program")
	if _, err := gobuild.Go(t.Context(), dir, nil, "build", "-o", binary); err != nil {
		t.Fatal(err)
	}
	peer := exec.Command(binary)
	out, err := peer.StdoutPipe()
	if err == nil {
		err = peer.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	defer peer.Wait()
	defer peer.Process.Kill()
	address, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	probes := exec.Command(binary, "-peer", strings.TrimSpace(address))
	probes.Dir = work
	text, err := probes.CombinedOutput()
	if err != nil {
		t.Fatalf("%v:\n%s", err, text)
	}
	r := results{}
	for line := range strings.Lines(string(text)) {
		r.add(line)
	}
	return r
}

func probeSimulated(t *testing.T, dir string) results {
	// Server 1 is the peer. The program serves no requests, so the verdict is of no interest.
	description := filepath.Join(t.TempDir(), "probes.toml")
	err := os.WriteFile(description, []byte("package = '"+dir+`'
servers = 2
first_args = "-listen 127.0.0.1:7000"
join_args = "-peer 127.0.0.1:7000"
put = "PUT localhost:1/{key} {value}"
get = "GET localhost:1/{key}"`), 0o666)
	if err != nil {
		t.Fatal(err)
	}
	s, err := scenario.Parse("test.toml", []byte("duration = '60s'\nprotocol = '"+description+"'"))
	if err != nil {
		t.Fatal(err)
	}
	r := results{}
	new(lab.Lab).Run(s, 1, func(line *record.Record) {
		if line.Kind == record.Printed {
			r.add(line.Text)
		}
	})
	return r
}
