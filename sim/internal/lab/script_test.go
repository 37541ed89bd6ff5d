package lab

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"

	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"
)

// scripted returns a scenario file with the given settings and the requests of one script.
func scripted(settings string, requests ...string) string {
	return settings + "\nworkload.script = [{" + strings.Join(requests, "}, {") + "}]\n"
}

func TestScriptExpectations(t *testing.T) {
	const (
		put      = `at = "1s", client = "c1", put = "x", value = "1"`
		get      = `at = "2s", client = "c2", get = "x"`
		isolated = `fault = [{at = "900ms", do = "isolate", node = "n1", for = "3s"}]`
		down     = `duration = "1500ms"` + "\nsettle = 'off'\nchecks.finished = false\n" + isolated
	)
	var messages strings.Builder
	for _, test := range []struct {
		name, file string
		unmet      []string
	}{
		{"met", scripted("", put+`, expect = "ok"`, put+`, expect = "key exists"`, get+`, expect_value = "1"`), nil},
		{"wrong outcome", scripted("", put, put+`, expect = "ok"`), []string{"[1].expect"}},
		{"wrong value", scripted("", get+`, expect_value = "2"`, put), []string{"[0].expect_value"}},
		{"missing is not empty", scripted("", get+`, expect_value = ""`), []string{"[0].expect_value"}},
		{"empty", scripted("", strings.Replace(put, `"1"`, `""`, 1), get+`, expect_value = ""`), nil},
		{"among random requests", scripted("workload.random_others = true", put+`, expect = "ok"`), nil},
		{"rejected", scripted("", put+`, via = "n2", expect = "rejected"`, get+`, expect = "key missing"`), nil},
		{"unknown", scripted(isolated, put+`, via = "n1", expect = "ok"`, get), []string{"[0].expect"}},
		{"retried", scripted(isolated+"\nworkload.retry = '50ms'", put+`, via = "n1", expect = "ok"`), nil},
		{"unfinished", scripted(down+"\nexpect.min_answered_ratio = 0",
			put+`, via = "n1", expect = "ok"`, put+`, expect = "ok"`), []string{"[0].expect", "[1].expect"}},
	} {
		r := new(Lab).Run(parse(t, test.name, test.file), 1, nil)
		var got []string
		for _, e := range r.UnmetExpectations {
			got = append(got, strings.TrimPrefix(e.Key, "workload.script"))
		}
		if !slices.Equal(got, test.unmet) || (r.Status != Pass && r.Status != Unmet) {
			t.Errorf("%s: status %s with %q, want %q", test.name, r.Status, got, test.unmet)
		}
		for _, message := range r.Unmet {
			fmt.Fprintf(&messages, "%s: %s\n", test.name, message)
		}
	}
	golden.File(t, "testdata/golden/TestScriptExpectations.txt", messages.String())
}

func TestScriptExpectationsAreSavedAndChangeNoRun(t *testing.T) {
	const get = `at = "1s", client = "c1", get = "x"`
	plain := parse(t, "s", scripted("", get, get))
	s := parse(t, "s", scripted("", get+`, expect_value = ""`, get+`, expect = "ok"`))
	var l Lab
	saved := l.Run(parse(t, "s", string(s.TOML())), 1, nil)
	without := l.Run(plain, 1, nil)
	if len(saved.Unmet) != 2 || without.Status != Pass {
		t.Errorf("the saved scenario failed the expectations %q, and the plain one has status %s; want 2 and a pass",
			saved.Unmet, without.Status)
	}
	if saved.Hash != without.Hash || s.Digest() != plain.Digest() {
		t.Error("expectations change the trace hash or the digest")
	}
}

func TestFewUnmetRequestsAreListed(t *testing.T) {
	wrong := slices.Repeat([]string{`at = "1s", client = "c1", get = "x", expect = "ok"`}, 2*unmetRequestsMax)
	if r := new(Lab).Run(parse(t, "s", scripted("", wrong...)), 1, nil); len(r.Unmet) != unmetRequestsMax {
		t.Errorf("%d expectations are listed, want %d", len(r.Unmet), unmetRequestsMax)
	}
}

// TestStoreRulesRepeatsAPut checks that store-rules passes, also if its put is applied and then retried.
func TestStoreRulesRepeatsAPut(t *testing.T) {
	var l Lab
	s := builtIn(t, "store-rules")
	repeated := uint64(0)
	for seed := range deeptest.Of[uint64](30, 10_000) {
		r := l.Run(s, seed, nil)
		repeated += r.Marks[coverage.RetryRepeated]
		if r.Status != Pass {
			t.Fatalf("seed %d: got %s %q, want a pass", seed, r.Status, r.Unmet)
		}
	}
	if repeated == 0 {
		t.Error("no run retries a request that has taken effect")
	}
}

func TestLongValuesShowWhereTheyDiffer(t *testing.T) {
	for _, size := range []int{90, 1000, 100_000} {
		value := strings.Repeat("a", size-1)
		r := new(Lab).Run(parse(t, "long", fmt.Sprintf(`workload.script = [
			{at = "1s", client = "c1", write = "x", value = "%sb"},
			{at = "2s", client = "c1", get = "x", expect_value = "%[1]scc"}]`, value)), 1, nil)
		if len(r.Unmet) != 1 {
			t.Fatalf("%d bytes: got %q, want one unmet expectation", size, r.Unmet)
		}
		_, difference, _ := strings.Cut(r.Unmet[0], "; ")
		golden.Printf(t, "%s", difference)
	}
}

func TestDuplicatesWithoutSessionsWarn(t *testing.T) {
	const rule = `message=[{link = {from = "c1", to = "n1"}, nth = 1, do = "copy"}]`
	for _, duplicates := range []string{rule, "network.duplicate=0.1"} {
		for sessions, want := range map[string]int{"true": 0, "false": 1} {
			s := figureCase(t, "default", duplicates, "workload.retry=50ms", "workload.sessions="+sessions)
			if got := toml.WarningsOf(s); len(got) != want {
				t.Errorf("%s, sessions = %s: got %v, want %d warnings", duplicates, sessions, got, want)
			}
		}
	}
}

// A write takes 40ms. The first is abandoned after 5ms, and takes effect all the same.
func TestScript_TimeoutAbandonsARequest(t *testing.T) {
	s, err := scenario.Parse("timeout.toml", []byte(`num_nodes = 3
		network = {latency = "10ms", fifo = true}
		workload.script = [
			{at = "1s", client = "c1", write = "x", value = "1", timeout = "5ms"},
			{at = "1s", client = "c1", get = "x", expect_value = "1", timeout = "1s"},
		]`))
	if err != nil {
		t.Fatal(err)
	}
	var ends []record.Record
	r := new(Lab).Run(s, 1, func(r *record.Record) {
		if r.Kind == record.Returned {
			ends = append(ends, *r)
		}
	})
	if r.Status != Pass || len(ends) != 2 {
		t.Fatalf("got %v after %d requests, want a pass after 2", r.Status, len(ends))
	}
	if at := ends[0].At.Sub(0); at != 1005*vtime.Millisecond || ends[0].Outcome != record.Unknown {
		t.Errorf("the write ends at %v with %v, want 1.005s and an unknown outcome", at, ends[0].Outcome)
	}
}
