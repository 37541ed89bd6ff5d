package goserver_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/apps/shrink"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
	"raftkv/sim/trial"
)

// describeFrom returns the path of a copy of a description in testdata, with further flags for the
// server, and without the named keys.
func describeFrom(t *testing.T, name, flags string, without ...string) string {
	text, err := os.ReadFile("testdata/" + name)
	dir, absErr := filepath.Abs("testdata")
	if err := cmp.Or(err, absErr); err != nil {
		t.Fatal(err)
	}
	lines := slices.DeleteFunc(strings.SplitAfter(string(text), "\n"), func(line string) bool {
		return slices.ContainsFunc(without, func(key string) bool { return strings.HasPrefix(line, key) })
	})
	edits := strings.NewReplacer(`"./`, `"`+filepath.ToSlash(dir)+"/", "-id {i}", flags+" -id {i}")
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(edits.Replace(strings.Join(lines, ""))), 0o666); err != nil {
		t.Fatal(err)
	}
	return path
}

// describeOperations is like describeFrom for the description with every key, except those that need
// further programs.
func describeOperations(t *testing.T, flags string, without ...string) string {
	return describeFrom(t, "operations.toml", flags, append(without, "preempt", "workload", "setup")...)
}

// mixed is like small, with appends and compare-and-set on few keys.
func mixed(faults ...string) string {
	return strings.NewReplacer("delete = 1}", "append = 3, cas = 4}, keys = {count = 1}", "= 15", "= 60",
		"40ms", "4ms", "num_clients = 2", "num_clients = 3").Replace(small(faults...))
}

func succeeded(r *lab.Result, kind string) int {
	for _, c := range r.Requests {
		if c.Kind == kind {
			return c.Succeeded
		}
	}
	return 0
}

const (
	slowDisk     = `{do = "slow_disk", at = "2s", node = "n1", by = "110ms", for = "700ms"}`
	backupCrash  = `{do = "crash", at = "2s", node = "n2", for = "100ms"}`
	crashLater   = `{do = "crash", at = "12s", node = "n2", for = "100ms"}`
	preloadedRun = "workload.preload = true\nnum_nodes = 2\nduration = '13s'\nfault = [" + crashLater + "]\n"
)

// TestBugsOfOptionalKeys checks that each bug has its symptom in a scenario that the correct server passes.
func TestBugsOfOptionalKeys(t *testing.T) {
	for _, c := range []struct{ bug, scenario, symptom, evidence string }{
		{"retried-append", mixed(slowDisk), "duplicated write", " twice, although only "},
		{"racy-append", mixed(), "lost write", "returned the list"},
		{"prepend", mixed(), "reordered writes", " before "},
		{"racy-cas", mixed(), "wrong comparison", "cas"},
		{"cas-mismatch", mixed(), "wrong comparison", "found a different value"},
		{"snapshot-revision", mixed(backupCrash), "the servers have different states", `n2 has "`},
		{"large-snapshot", preloadedRun, "the replica of a server still differs", "simload1"},
		{"mixed-framing", mixed() + "choices = {framing-n1 = 2}", "the replica of a server still differs",
			`framing-n1 = "2"`},
	} {
		t.Run(c.bug, func(t *testing.T) {
			t.Parallel()
			r, verdict := verdictOf(load(t, describeOperations(t, ""), c.scenario))
			if r.Status != lab.Pass || succeeded(&r, "state") < 2 {
				t.Errorf("want a pass with compared states, got\n%s", verdict)
			}
			r, verdict = verdictOf(load(t, describeOperations(t, "-bug "+c.bug), c.scenario))
			if r.Symptom != c.symptom || !strings.Contains(verdict, c.evidence) {
				t.Errorf("got the symptom %q, want %q with %q in\n%s", r.Symptom, c.symptom, c.evidence, verdict)
			}
		})
	}
}

// TestStressFindsTheBugsOfOptionalKeys also checks that the correct server passes the failing seed.
func TestStressFindsTheBugsOfOptionalKeys(t *testing.T) {
	deeptest.Only(t, "compiles the server with preemption points")
	for _, bug := range []string{
		"retried-append", "racy-append", "prepend", "racy-cas", "cas-mismatch", "snapshot-revision",
		"large-snapshot", "mixed-framing", "ticket-race",
	} {
		t.Run(bug, func(t *testing.T) {
			t.Parallel()
			r := firstFailure(load(t, describeFrom(t, "operations.toml", "-bug "+bug), "generate = true"), 150)
			correct := new(lab.Lab).Run(load(t, "testdata/operations.toml", "generate = true"), r.Seed, nil)
			t.Logf("seed %d: %s", r.Seed, r.Identity())
			if r.Status != lab.Violated || correct.Status != lab.Pass {
				t.Errorf("seed %d: status %v with the bug, and %v without", r.Seed, r.Status, correct.Status)
			}
		})
	}
}

func TestStressWithOptionalKeys(t *testing.T) {
	deeptest.OnlyFull(t, "it runs a whole server")
	t.Parallel()
	trial.Set("protocol="+describeOperations(t, "")).Run(t, trial.Seeds(1, deeptest.Of[uint64](1, 60)), "stress")
}

// TestStaleLists checks that stale_reads excuses a short list, but no other error.
func TestStaleLists(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ flags, keys, want string }{
		{"-local", "", "stale read"},
		{"-local", "stale_reads = true\n", ""},
		{"-local -bug prepend", "stale_reads = true\n", "reordered writes"},
	} {
		path := describeOperations(t, c.flags)
		edit(t, path, "put = ", c.keys+"put = ")
		text := strings.Replace(mixed(), "write = 2, get = 2, append = 3, cas = 4", "get = 2, append = 3", 1)
		if r, verdict := verdictOf(load(t, path, text)); r.Symptom != c.want || (c.want == "" && r.Status != lab.Pass) {
			t.Errorf("%+v: got\n%s", c, verdict)
		}
	}
}

func TestListsInRESP(t *testing.T) {
	t.Parallel()
	text := strings.Replace(mixed(slowDisk), ", cas = 4", "", 1)
	for flags, want := range map[string]string{"": "", "-bug retried-append": "duplicated write"} {
		r, verdict := verdictOf(load(t, describeFrom(t, "lists.toml", flags), text))
		if r.Symptom != want || (want == "" && r.Status != lab.Pass) || succeeded(&r, "append") < 5 {
			t.Errorf("flags %q: want %q, got\n%s", flags, want, verdict)
		}
	}
}

// operationsClient has a function for each optional request, and one of its own named Append.
const operationsClient = `package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
)

func Append(ctx context.Context, server int, key, value string) error { panic("not an operation") }

func Push(ctx context.Context, server int, key, value string) error {
	_, _, err := post(ctx, server, "append", key, value)
	return err
}

func Range(ctx context.Context, server int, key string) ([]string, error) {
	_, body, err := post(ctx, server, "list", key)
	return strings.FieldsFunc(body, func(c rune) bool { return strings.ContainsRune("[\", ]", c) }), err
}

func Swap(ctx context.Context, server int, key, expected, value string) (bool, error) {
	status, _, err := post(ctx, server, "cas", key, expected, value)
	return status == http.StatusOK, err
}

func Revision(ctx context.Context, server int) (string, error) {
	_, body, err := post(ctx, server, "state", "all")
	return body, err
}

func post(ctx context.Context, server int, words ...string) (int, string, error) {
	url := fmt.Sprintf("http://localhost:800%d/%s", server, strings.Join(words, "/"))
	request, _ := http.NewRequestWithContext(ctx, "POST", url, nil)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, "", err
	}
	body, err := io.ReadAll(response.Body)
	return response.StatusCode, string(body), errors.Join(err, response.Body.Close())
}
`

func TestOperationsOfAGoClient(t *testing.T) {
	deeptest.Only(t, "compiles the server with a client")
	client := filepath.Join(t.TempDir(), "client.go")
	if err := os.WriteFile(client, []byte(operationsClient), 0o666); err != nil {
		t.Fatal(err)
	}
	keys := fmt.Sprintf("client = %q\nappend = 'Push'\nget_list = 'Range'\ncas = 'Swap'\nstate = 'Revision'\n", client)
	for bug, want := range map[string]string{
		"none": "", "retried-append": "duplicated write", "racy-cas": "wrong comparison",
		"snapshot-revision": "the servers have different states",
		"junk-element":      "Range returns an element that no client wrote",
	} {
		path := describeOperations(t, "-bug "+bug, "append", "get_list", "cas", "mismatch", "state =")
		edit(t, path, "put = ", keys+"put = ")
		r, verdict := verdictOf(load(t, path, mixed(slowDisk, backupCrash)))
		if r.Symptom != want || (want == "" && r.Status != lab.Pass) {
			t.Errorf("bug %s: want %q, got\n%s", bug, want, verdict)
		}
	}
}

func TestScriptedOperations(t *testing.T) {
	t.Parallel()
	const text = `num_nodes = 2
num_clients = 1
workload.script = [
  {at = "0s", client = "c1", append = "l", value = "a"},
  {at = "0s", client = "c1", append = "l", value = "b"},
  {at = "0s", client = "c1", get = "l", expect_value = "ab"},
  {at = "0s", client = "c1", write = "k", value = "x"},
  {at = "0s", client = "c1", cas = "k", old_value = "y", value = "z", expect = "value differs"},
  {at = "0s", client = "c1", cas = "k", old_value = "x", value = "z", expect = "ok"},
  {at = "0s", client = "c1", get = "k", expect_value = "z"},
]`
	if r, verdict := verdictOf(load(t, describeOperations(t, ""), text)); r.Status != lab.Pass {
		t.Errorf("got\n%s", verdict)
	}
	_, err := scenario.Parse("", fmt.Appendf(nil, "protocol = %q\n%s", describe(t, "", ""), text))
	if err == nil || !strings.Contains(err.Error(), "requires the key append") {
		t.Errorf("got the error %v for a description without append", err)
	}
}

// TestStateNeedsAResponse checks that a state which is never returned does not count as equal.
func TestStateNeedsAResponse(t *testing.T) {
	t.Parallel()
	for old, new := range map[string]string{
		`"revision": (`: `"index": (`, `(\d+)`: `( *)`, "800{i}/state": "900{i}/state",
	} {
		path := describeOperations(t, "")
		edit(t, path, old, new)
		if r, verdict := verdictOf(load(t, path, small())); r.Symptom != "a server does not return its state" {
			t.Errorf("with %s, got\n%s", new, verdict)
		}
	}
}

// TestFinalProbesUseEveryOperation runs clients that send only puts, gets, and deletes.
func TestFinalProbesUseEveryOperation(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"append", "cas", "list"} {
		path := describeOperations(t, "-bug "+kind+"-hangs")
		edit(t, path, "put = ", "limits.recovery = '12s'\nput = ")
		if r := new(lab.Lab).Run(load(t, path, small()), 1, nil); violated(&r) != "liveness" {
			t.Errorf("%s: status %v with the violation %v", kind, r.Status, r.Violation)
		}
	}
}

// TestStatesAreComparedBeforeTheFinalWrites has a divergence that those writes would repair.
func TestStatesAreComparedBeforeTheFinalWrites(t *testing.T) {
	t.Parallel()
	const text = `num_nodes = 2
num_clients = 1
expect.min_answered_ratio = 0
fault = [{at = "2s", do = "crash", node = "n1", for = "1s"}]
workload.script = [
  {at = "2100ms", client = "c1", write = "k", value = "1"},
  {at = "2100ms", client = "c1", write = "k", value = "2"},
  {at = "2100ms", client = "c1", write = "k", value = "3"},
]`
	for flags, want := range map[string]string{"": "", "-bug dirty-backup": "the servers have different states"} {
		path := describeOperations(t, flags, "local_get")
		edit(t, path, `"revision": (`, `"hash": (`)
		hasChanged := false
		r := new(lab.Lab).Run(load(t, path, text), 1, func(r *record.Record) {
			hasChanged = hasChanged || (r.Kind == record.Submitted && r.Key == frozen.FreshKey)
		})
		if r.Symptom != want || hasChanged != (r.Status == lab.Pass) {
			t.Errorf("flags %q: status %v, symptom %q, final writes %v", flags, r.Status, r.Symptom, hasChanged)
		}
	}
}

func TestOddLists(t *testing.T) {
	t.Parallel()
	r, verdict := verdictOf(load(t, describeOperations(t, "-bug empty-element"), small()))
	isOdd := func(c lab.Caveat) bool { return c.Kind == "odd values" }
	if r.Status != lab.Pass || !slices.ContainsFunc(r.Caveats, isOdd) {
		t.Errorf("want a pass with a warning, got\n%s", verdict)
	}
	for pattern, want := range map[string]string{`\[(.*)\]`: "", `items=(.*)`: "no_panic"} {
		path := describeOperations(t, "")
		edit(t, path, "put = ", "list_pattern = '"+pattern+"'\nput = ")
		if r, verdict := verdictOf(load(t, path, small())); violated(&r) != want {
			t.Errorf("with the pattern %s, want the violation %q, got\n%s", pattern, want, verdict)
		}
	}
}

func TestPreload(t *testing.T) {
	t.Parallel()
	reads := 0
	firstRequest := uint64(0)
	lastPreload := uint64(0)
	r := new(lab.Lab).Run(load(t, describeOperations(t, "", "local_get"), preloadedRun+
		"network.latency = '100us'\nstorage.fsync = '100us'"), 1, func(r *record.Record) {
		switch isPreloaded := r.Kind == record.Submitted && strings.HasPrefix(r.Key, "simload"); {
		case isPreloaded && r.Action == record.Get:
			reads++
		case isPreloaded && len(r.Value) == 100:
			lastPreload = r.Event
		case r.Kind == record.Invoked:
			firstRequest = cmp.Or(firstRequest, r.Event)
		}
	})
	isSample := reads > 2*70 && reads < 2*130 // about 100 keys from each server
	if r.Status != lab.Pass || succeeded(&r, "preload") != 600 || !isSample || firstRequest < lastPreload {
		t.Errorf("status %v, counts %v, %d final reads, first request %d, last preload %d", r.Status, r.Requests,
			reads, firstRequest, lastPreload)
	}
}

// TestShrinkAList also checks that the shrunk case replays.
func TestShrinkAList(t *testing.T) {
	deeptest.Only(t, "shrinks a whole server once more")
	t.Parallel()
	s := load(t, describeOperations(t, "-bug retried-append"), mixed(slowDisk, backupCrash))
	c, ok := shrink.Shrink(s, 1, shrink.Options{Events: 400_000})
	if !ok {
		t.Fatal("the run passes")
	}
	again, err := scenario.Parse("shrunk.toml", []byte(c.Scenario.Short()))
	if err != nil {
		t.Fatal(err)
	}
	if r := new(lab.Lab).Run(again, c.Seed, nil); r.Symptom != "duplicated write" || len(again.Cluster.Faults) > 1 {
		t.Errorf("got the symptom %q for\n%s", r.Symptom, c.Scenario.Short())
	}
}

// TestStallsAtLocks checks that only the lines that take a lock stall.
func TestStallsAtLocks(t *testing.T) {
	deeptest.Only(t, "compiles the server with preemption points")
	s := load(t, describeFrom(t, "operations.toml", "", "workload", "setup"),
		mixed()+"guest.stalls = {every = 3, locks = true, lasts = '1ms'}")
	stalls := 0
	new(lab.Lab).Run(s, 1, func(r *record.Record) {
		if r.Kind != record.Stalled {
			return
		}
		var line int
		name, number, _ := strings.Cut(r.Text, ":")
		fmt.Sscan(number, &line)
		source, err := os.ReadFile("testdata/server/" + filepath.Base(name))
		stalls++
		if err != nil || !strings.Contains(strings.Split(string(source), "\n")[line-1], ".Lock()") {
			t.Errorf("a stall at %s, which takes no lock (%v)", r.Text, err)
		}
	})
	if stalls < 50 {
		t.Errorf("got %d stalls, want at least 50", stalls)
	}
}
