package cause

import (
	"strings"
	"testing"

	"raftkv/sim/scenario"
)

// A leader with a lease is cut off, its clock too slow for what leases allow: n2 leads too by the time that
// n1 is asked.
const staleRead = `num_nodes = 3
num_clients = 1
duration = "1.5s"
settle = "off"
[raft]
election_timeout = {min = "300ms", max = "3s"}
waits = {n2 = ["300ms"]}
reads = "lease"
[network]
latency = "5ms"
[[server]]
name = "n1"
drift = -0.5
[[workload.script]]
at = "1.4s"
client = "c1"
get = "k"
via = "n1"
[[workload.script]]
at = "1.45s"
client = "c1"
get = "k"
[[fault]]
do = "isolate"
at = "1s"
node = "n1"
`

func find(t *testing.T, text string) (Causes, bool) {
	t.Helper()
	s, err := scenario.Parse("case.toml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return Find(s, 1, Options{})
}

// Each part says what the case does without it, in its words.
func TestParts(t *testing.T) {
	causes, fails := find(t, staleRead)
	if !fails {
		t.Fatal("the case does not fail")
	}
	without := map[string]string{}
	for _, p := range causes.Parts {
		without[p.What] = p.Without.String()
	}
	for what, outcome := range map[string]string{
		"isolate n1, at 1s":           "passes",
		"c1 asks n1 at 1.4s: get k":   "passes",
		"c1 asks at 1.45s: get k":     "fails",
		"n1 has drift = -0.5":         "passes",
		`raft.reads = "lease"`:        "passes",
		"n2 waits 300ms for a leader": "2 of 20 fail",
	} {
		if got := without[what]; got != outcome {
			t.Errorf("without %q it %q, want %q; there are %q", what, got, outcome, without)
		}
	}
	isolated := causes.Parts[0]
	if !isolated.Moves || isolated.Less == 0 || len(isolated.Others) != 2 || isolated.Others[0].Fails() {
		t.Errorf("%+v: it could be earlier, but strike no other", isolated)
	}
}

// A part that keeps another judge from convicting is told apart from one that keeps all from it.
func TestAnotherFailure(t *testing.T) {
	causes, fails := find(t, `num_nodes = 2
num_clients = 0
duration = "1s"
settle = "off"
[raft]
waits = {n1 = ["200ms"]}
[network]
latency = "5ms"
[storage]
lie_sync = 1
[checks]
durability = false
[[fault]]
do = "crash"
when = "became_leader"
node = "n1"
for = "10ms"
`)
	last := causes.Parts[len(causes.Parts)-1]
	if !fails || last.What != "checks.durability = false" ||
		last.Without.String() != "fails otherwise (durability)" {
		t.Errorf("%v, %+v", fails, last)
	}
}

// Who is interrupted hears what is missing.
func TestNoTime(t *testing.T) {
	s, err := scenario.Parse("case.toml", []byte(staleRead))
	if err != nil {
		t.Fatal(err)
	}
	runs, told := 0, 0
	causes, fails := Find(s, 1, Options{
		GoOn: func() bool { runs++; return runs < 60 }, Tell: func(string) { told++ },
	})
	if !fails || causes.Missing == "" || len(causes.Parts) == 0 || len(causes.Parts) >= told {
		t.Errorf("%v, %d parts told, %+v", fails, told, causes)
	}
	var text strings.Builder
	if err := causes.Write(&text, 80); err != nil || !strings.Contains(text.String(), "There was no time to find out") {
		t.Errorf("%v, %s", err, &text)
	}
}

// What is inevitable was not so before: of the runs that go on from earlier moments some do well.
func TestInevitable(t *testing.T) {
	causes, _ := find(t, staleRead)
	event, at, sure := causes.Inevitable()
	if !sure || event == 0 || event >= causes.Event || at > causes.At {
		t.Fatalf("from event %d on, %v, of %d", event, sure, causes.Event)
	}
	spared := false
	for _, turn := range causes.Turns {
		spared = spared || turn.Event < event && turn.Fails < Tries
		if turn.Event >= event && turn.Fails < Tries {
			t.Errorf("after event %d: %+v", event, turn)
		}
	}
	if !spared {
		t.Errorf("nothing could ever have prevented it: %+v", causes.Turns)
	}
	var text strings.Builder
	if err := causes.Write(&text, 80); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"isolate n1, at 1s", "passes", "was inevitable", "What happened then"} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("the report lacks %q:\n%s", want, &text)
		}
	}
}

// What does not fail has no causes.
func TestNoCauses(t *testing.T) {
	if causes, fails := find(t, "num_nodes = 3"); fails {
		t.Errorf("%+v", causes)
	}
}
