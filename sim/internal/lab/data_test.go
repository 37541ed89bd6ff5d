package lab

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"raftkv/kv"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/world"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// TestOversizedRequests checks that an oversized request is rejected, changes nothing, and leaves its session usable.
func TestOversizedRequests(t *testing.T) {
	for _, options := range []string{``, `workload.retry = "10ms"` + "\n" + `raft.reads = "read_index"`} {
		s := parse(t, "oversized", "num_nodes = 1\nnum_clients = 1\n"+options+"\n"+strings.NewReplacer(
			"{c1", `{at = "1s", client = "c1"`, "KEY", `{bytes = "k", size = 1025}`,
			"VALUE", `{bytes = "v", size = 4194305}`, "REJECTED", `expect = "malformed command"`,
		).Replace(`workload.script = [
  {c1, write = "", value = "1", expect = "ok"},
  {c1, get = KEY, REJECTED},
  {c1, delete = KEY, REJECTED},
  {c1, put = KEY, value = "2", REJECTED},
  {c1, write = "", value = VALUE, REJECTED},
  {c1, cas = "", old_value = VALUE, value = "2", REJECTED},
  {c1, cas = "", old_value = "2", value = "3", expect = "value differs"},
  {c1, get = {bytes = "k", size = 1024}, expect = "key missing"},
  {c1, get = "", expect_value = "1"},
]`))
		r := (&Lab{Thorough: true}).Run(s, 1, nil)
		if want := (Ops{Total: 9, OK: 2, Error: 2, Refused: 5}); r.Status != Pass || r.Ops != want ||
			r.Marks[coverage.RequestValueDiffers] != 1 {
			t.Errorf("%q: got %s (%v %q) with %+v, want a pass with %+v and one failed cas",
				options, r.Status, r.Violation, r.Unmet, r.Ops, want)
		}
	}
}

func TestBinaryValuesAreUniqueAndKeepTheirSize(t *testing.T) {
	s := parse(t, "binary", `num_nodes = 1
workload = {requests_per_client = 30, mix = {write = 1}, binary_values = 1, value_size = 20}`)
	values := map[string]bool{}
	invalid := 0
	r := new(Lab).Run(s, 1, func(r *record.Record) {
		if r.Kind == record.Invoked && len(r.Value) == 20 {
			values[r.Value] = true
			if !utf8.ValidString(r.Value) {
				invalid++
			}
		}
	})
	if r.Status != Pass || len(values) != 90 || invalid < 20 {
		t.Errorf("got %s with %d distinct values of 20 bytes, %d of them not UTF-8; "+
			"want a pass with 90 and at least 20", r.Status, len(values), invalid)
	}
}

// TestFailedRestores checks that a server stops if its restore fails, and serves again after one has succeeded.
func TestFailedRestores(t *testing.T) {
	for do, want := range map[string][]record.Kind{
		"isolate": {record.Crashed, record.Restarted, record.Crashed, record.Restarted, record.SnapshotInstalled},
		"crash":   {record.Crashed, record.Crashed, record.Restarted, record.SnapshotRecovered},
	} {
		from := map[string]string{"isolate": "0s", "crash": "900ms"}[do]
		s := parse(t, do, fmt.Sprintf(`num_nodes = 3
raft = {snapshot_every = 4, trailing_entries = 0}
workload = {random_others = true, script = [{at = "5s", client = "c1", get = "a"}]}
fault = [{at = %q, do = %q, node = "n3", for = "1s"}, {at = "0s", do = "fail_restore", node = "n3", for = "3s"}]
`, from, do))
		var got []record.Kind
		r := new(Lab).Run(s, 1, func(r *record.Record) {
			isInjectedCrash := r.Kind == record.Crashed && r.Text != frozen.RestoreFailed
			if r.Server == 3 && slices.Contains(want, r.Kind) && !isInjectedCrash {
				got = append(got, r.Kind)
			}
		})
		if r.Status != Pass || !slices.Equal(got, want) {
			t.Errorf("%s: status %s, %v, records %v, want %v", do, r.Status, r.Violation, got, want)
		}
	}
}

// TestStressReachesTheLimits runs a seed of stress for each limit of the store. Each must restore a
// snapshot with that state, and be an ordinary sample if the user sets binary_values.
func TestStressReachesTheLimits(t *testing.T) {
	stress := parse(t, "stress", "generate = true")
	plain := parse(t, "plain", "generate = true\nworkload.binary_values = 0")
	var l Lab
	for _, test := range []struct {
		seed    uint64 // where the search starts
		mark    coverage.Mark
		matches func(c *world.Config) bool
	}{
		{929, coverage.RequestValueTooLong, func(c *world.Config) bool { return firstSize(c) == kv.MaxValue-2 }},
		{324, coverage.RequestRefused, func(c *world.Config) bool { return firstSize(c) > kv.MaxValue }},
		{8426, coverage.SessionGone, func(c *world.Config) bool {
			return int(c.Clients*c.Client.LanesMax) > c.Server.Store.SessionsMax && c.Client.LanesMax > 500
		}},
	} {
		for end := test.seed + 30_000; !test.matches(&stress.ForSeed(test.seed).Cluster); test.seed++ {
			if test.seed == end {
				t.Fatalf("no sample can reach %v", test.mark)
			}
		}
		var recovered, applied record.Record
		r := l.Run(stress.ForSeed(test.seed), test.seed, func(r *record.Record) {
			if r.Kind == record.SnapshotRecovered {
				recovered = *r
			} else if r.Kind == record.Applied && r.Outcome > record.OK && applied.Index == 0 {
				applied = *r
			}
		})
		if r.Status != Pass || r.Marks[test.mark] == 0 || applied.Index == 0 || recovered.Index < applied.Index {
			t.Errorf("seed %d: got %s, %v %d times, and a snapshot through %d; "+
				"want a pass, at least once, and a snapshot that covers the error at %d",
				test.seed, r.Status, test.mark, r.Marks[test.mark], recovered.Index, applied.Index)
		}
		text := string(plain.ForSeed(test.seed).TOML())
		if strings.Contains(text, "{bytes") || strings.Contains(text, "100000,") {
			t.Errorf("seed %d has unusual data:\n%s", test.seed, text)
		}
	}
}

// firstSize returns the size of the first scripted value, or 0.
func firstSize(c *world.Config) int {
	if len(c.Client.Script) == 0 {
		return 0
	}
	return len(c.Client.Script[0].Value)
}

// TestDigestIgnoresAbbreviations checks the digest of a scenario with long data against that of an earlier release.
func TestDigestIgnoresAbbreviations(t *testing.T) {
	s := parse(t, "long", `num_clients = 2
[workload]
keys = [{bytes = "k", size = 300}]
random_others = true
script = [
  {at = "1s", client = "c1", get = "a"},
  {at = "1s", client = "c1", cas = "a", old_value = {bytes = "o", size = 300}, value = {bytes = "v", size = 300}},
]`)
	if got := s.Digest(); got != 0x2fd355b4b065e8e8 {
		t.Errorf("got the digest %#x, want 0x2fd355b4b065e8e8", got)
	}
}

func TestBinaryKeysAllowAnOverride(t *testing.T) {
	_, err := scenario.Read(scenario.Input{
		Data: []byte(`workload = {keys = [{bytes = '\x80'}, ""], timeout = "1s"}`),
		Set:  []scenario.Assignment{{Key: "workload.timeout", Value: "2s"}},
	})
	if err != nil {
		t.Error(err)
	}
}
