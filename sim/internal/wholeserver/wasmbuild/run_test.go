package wasmbuild_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"raftkv/sim/guest"
	_ "raftkv/sim/guest/wasm"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/system/gobuild"
	"raftkv/sim/internal/testutil/deeptest"
	_ "raftkv/sim/internal/wholeserver/goserver"
	"raftkv/sim/scenario"
)

// describe writes a module with one server, and returns the path of its description.
func describe(t *testing.T, require, description string, files map[string][]byte) string {
	deeptest.OnlyFull(t, "it builds a server")
	dir := t.TempDir()
	files["go.mod"] = []byte("module example.com/app\ngo 1.26\n" + require)
	files["server.toml"] = []byte("package = '.'\nservers = 1\n" + description)
	if err := gobuild.WriteFiles(dir, files); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, "server.toml")
}

func program(t *testing.T, name string) []byte {
	text, err := os.ReadFile(filepath.Join("testdata", name+".go.txt"))
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// run runs a scenario with a protocol.
func run(t *testing.T, protocol, text string) *lab.Result {
	t.Helper()
	text = "protocol = '" + protocol + "'\n" + text
	s, err := scenario.Read(scenario.Input{Name: "test.toml", Data: []byte(text)})
	if err != nil {
		t.Fatal(err)
	}
	r := new(lab.Lab).Run(s.Scenario, 1, nil)
	r.Explain(s.Scenario)
	return &r
}

// wantPass reports an error unless a run has passed, with some number of responses.
func wantPass(t *testing.T, r *lab.Result, responses int) {
	t.Helper()
	if r.Status != lab.Pass || r.Numbers.Answered < responses {
		var verdict strings.Builder
		r.WriteVerdict(&verdict, 100)
		t.Errorf("want a pass with %d responses, got\n%s", responses, &verdict)
	}
}

func TestStandardLibrary(t *testing.T) {
	deeptest.Only(t, "compiles the standard library")
	const client = "put = 'PUT localhost:8000/old/{key} {value}'\n" +
		"get = 'GET localhost:8000/new/{key}'\n"
	for extra, text := range map[string]string{
		"":               "",
		"preempt = true": "guest.stalls = {every = 100000, lasts = '1ms..2ms'}",
	} {
		files := map[string][]byte{"main.go": program(t, "system")}
		r := run(t, describe(t, "", client+extra, files), text)
		wantPass(t, r, 15)
	}
}

// powerLosses cuts the power three times while clients write.
const powerLosses = `
duration = "6s"
workload = {requests_per_client = 1000, think_time = "50ms", timeout = "300ms"}
fault = [
  {at = "1.5s", do = "power_loss", node = "n1", for = "100ms"},
  {at = "3s", do = "power_loss", node = "n1", for = "100ms"},
  {at = "4.5s", do = "power_loss", node = "n1", for = "100ms"},
]`

// runStore runs a client that keeps the keys in a storage library. The pairs of edits replace text
// in the client.
func runStore(t *testing.T, client, module string, edits ...string) *lab.Result {
	text := strings.NewReplacer(edits...).Replace(string(program(t, client)))
	return run(t, describe(t, "require (\n"+module+"\n)\n", "client = 'client.txt'",
		map[string][]byte{
			"main.go": []byte("package main\nfunc main() { select {} }"), "client.txt": []byte(text),
		}), powerLosses)
}

const goleveldb = "github.com/syndtr/goleveldb v1.0.1-0.20220721030215-126854af5e6d"

func TestStoresAreDurable(t *testing.T) {
	deeptest.Only(t, "downloads modules")
	const bbolt, badger = "go.etcd.io/bbolt", "github.com/dgraph-io/badger"
	for _, c := range []struct{ client, path, module string }{
		{"bolt", bbolt, "github.com/boltdb/bolt v1.3.1"},
		{"bolt", bbolt, "github.com/coreos/bbolt v1.3.2"},
		{"bolt", bbolt, "go.etcd.io/bbolt v1.3.6"},
		{"bolt", bbolt, "go.etcd.io/bbolt v1.4.3"},
		{"leveldb", "", goleveldb},
		{"pebble", "", "github.com/cockroachdb/pebble v1.1.5"},
		{"badger", badger, badger + " v1.6.2"},
		{"badger", badger, badger + "/v4 v4.9.6"},
		{"mmap", "", "github.com/edsrzf/mmap-go v1.2.0\ngithub.com/gofrs/flock v0.12.1"},
	} {
		t.Run(c.module, func(t *testing.T) {
			var edits []string
			if path, _, _ := strings.Cut(c.module, " "); c.path != "" {
				edits = []string{c.path, path}
			}
			wantPass(t, runStore(t, c.client, c.module, edits...), 100)
		})
	}
}

func TestStoreWithoutSyncLosesWrites(t *testing.T) {
	deeptest.Only(t, "downloads modules")
	r := runStore(t, "leveldb", goleveldb, "Sync: true", "Sync: false")
	if r.Violation == nil || r.Violation.Check.String() != "linearizability" {
		t.Errorf("got violation %v, want one of linearizability", r.Violation)
	}
}

func TestLinuxAPI(t *testing.T) {
	deeptest.Only(t, "downloads modules")
	// The power losses lose the keys, so the verdict explains a failure.
	r := runStore(t, "linux_api", "golang.org/x/sys v0.51.0")
	if r.Violation == nil || r.Violation.Check.String() != "linearizability" {
		t.Errorf("got violation %v, want one of linearizability", r.Violation)
	}
	var verdict strings.Builder
	r.WriteVerdict(&verdict, 200)
	for _, call := range []string{"syscall.EpollCreate1", "unix.Sysinfo", "(system call 309)"} {
		if n := strings.Count(verdict.String(), call); n != 1 {
			t.Fatalf("the verdict names %s %d times, want once:\n%s", call, n, &verdict)
		}
	}
}

func TestAdapterDirectory(t *testing.T) {
	deeptest.Only(t, "compiles the standard library")
	root := gobuild.LocalTree(t.Context())
	text, err := os.ReadFile(filepath.Join(root, "sim/guest/wasm/testdata/ids/main.go"))
	if err != nil {
		t.Fatal(err)
	}
	require := "require raftkv v0.0.0\nreplace raftkv => " + strconv.Quote(root)
	for line, stalls := range map[string]bool{"": false, "//points:in ./...\n": true} {
		files := map[string][]byte{"main.go": text, "points.go": []byte("package main\n" + line)}
		p, err := guest.File(filepath.Dir(describe(t, require, "", files)))
		if err != nil {
			t.Fatal(err)
		}
		if p.Boot == nil || p.MITLab || p.CanFollow("stall") != stalls {
			t.Errorf("with %q, got %+v; want a black box with stalls = %v", line, p, stalls)
		}
	}
}
