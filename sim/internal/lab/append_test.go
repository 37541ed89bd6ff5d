package lab

import (
	"maps"
	"math"
	"testing"

	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// TestAppendAndCompareAndSet checks the rules of both operations with raft/, a guest, and a black box.
func TestAppendAndCompareAndSet(t *testing.T) {
	const c1 = `at = "1s", client = "c1", `
	for _, protocol := range []string{"", `protocol = "wrapped"`, `protocol = "primary"`} {
		s := parse(t, "rules", scripted(protocol+"\nnum_nodes = 3\nworkload.retry = '50ms'",
			c1+`cas = "x", old_value = "", value = "1", expect = "value differs"`,
			c1+`append = "x", value = "a", expect = "ok"`,
			c1+`append = "x", value = "a", expect = "ok"`,
			c1+`cas = "x", old_value = "a", value = "1", expect = "value differs"`,
			c1+`get = "x", expect_value = "aa"`,
			c1+`cas = "x", old_value = "aa", value = "", expect = "ok"`,
			c1+`cas = "x", old_value = "", value = "2", expect = "ok"`,
			c1+`get = "x", expect_value = "2"`))
		r := (&Lab{Thorough: true}).Run(s, 1, nil)
		if want := (Ops{Total: 8, OK: 6, Error: 2}); r.Status != Pass || r.Ops != want {
			t.Errorf("%q: status %s, violation %v, unmet %q, requests %+v, want %+v",
				protocol, r.Status, r.Violation, r.Unmet, r.Ops, want)
		}
	}
}

// TestLongAppends checks values that records would otherwise abbreviate, up to the store's limit.
func TestLongAppends(t *testing.T) {
	s := parse(t, "long", `num_nodes = 1
num_clients = 1
[workload]
keys = ["k"]
requests_per_client = 12
value_size = 1500000
retry = "50ms"
mix = {append = 2, get = 1}`)
	history := record.NewTail(math.MaxInt)
	if r := (&Lab{Thorough: true}).Run(s, 1, history.Observe); r.Status != Pass {
		t.Fatalf("got %s with the violation %v, want a pass", r.Status, r.Violation)
	}
	appends := map[record.Outcome]int{}
	longest := 0
	for _, o := range history.Operations() {
		if o.Action == record.Append {
			appends[o.Outcome]++
		}
		longest = max(longest, len(o.Read))
	}
	want := map[record.Outcome]int{record.OK: 2, record.TooLong: max(1, appends[record.TooLong])}
	if !maps.Equal(appends, want) || longest != 3_000_000 {
		t.Errorf("got the appends %v and a longest read of %d bytes, want %v and 3000000", appends, longest, want)
	}
}

// TestRandomCompareAndSet checks that a client expects the value that it knows.
func TestRandomCompareAndSet(t *testing.T) {
	s := parse(t, "cas", `num_clients = 1
workload = {keys = ["k"], requests_per_client = 50, mix = {cas = 2, write = 1}}`)
	history := record.NewTail(math.MaxInt)
	new(Lab).Run(s, 1, history.Observe)
	held, swaps := "", 0
	for _, o := range history.Operations() {
		if o.Action == record.CompareAndSet && held != "" {
			swaps++
			if o.Expected != held || o.Outcome != record.OK {
				t.Errorf("%v returns %v, but the key holds %q", &o, o.Outcome, held)
			}
		}
		if o.Outcome == record.OK {
			held = o.Value
		}
	}
	if swaps == 0 {
		t.Error("no compare-and-set followed a write")
	}
}

// TestStressKeepsAMixWithoutAppends checks the advice of upgrading.md for a property that predates
// append and cas. It also checks that these seeds would otherwise send them.
func TestStressKeepsAMixWithoutAppends(t *testing.T) {
	mix, err := scenario.ParseAssignment("workload.mix={put=2,get=2,delete=1,write=2}", "-set")
	if err != nil {
		t.Fatal(err)
	}
	for _, set := range [][]scenario.Assignment{nil, {mix}} {
		s, err := scenario.Find("stress", set...)
		if err != nil {
			t.Fatal(err)
		}
		l := new(Lab)
		sent := 0
		for seed := uint64(60); seed < 80; seed++ {
			l.Run(s.Scenario, seed, func(r *record.Record) {
				if r.Kind == record.Invoked && (r.Action == record.Append || r.Action == record.CompareAndSet) {
					sent++
				}
			})
		}
		if (sent == 0) != (set != nil) {
			t.Errorf("with the settings %v, clients sent %d append and cas requests, want some only without settings",
				set, sent)
		}
	}
}
