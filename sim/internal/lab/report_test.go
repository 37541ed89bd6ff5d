package lab

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/record"
)

// TestVerdict_ListsViolationsByCategory checks which violations a verdict describes, and that it
// lists violated invariants and properties separately.
func TestVerdict_ListsViolationsByCategory(t *testing.T) {
	r := Result{
		Status: Violated, Scenario: "s",
		Violation: &check.Violation{Check: check.VoteOnce, Event: 7, Message: "so it is"},
	}
	violated := check.SetOf(check.ElectionSafety, check.Finished, check.VoteOnce, check.CommitDurable)
	for _, c := range check.Checks() {
		status := check.OK
		if violated.Has(c) {
			status = check.Violated
		}
		r.Checks = append(r.Checks, Verdict{Check: c, Status: status})
	}
	r.Violations = []check.Violation{
		*r.Violation,
		{Check: check.CommitDurable, Event: 8, Message: "what follows"},
		{Check: check.Linearizability, Event: 9, Message: "no order explains it"},
	}
	verdict := verdictOf(t, &r)
	golden.Printf(t, "%s", verdict)
	oneLine := strings.Join(strings.Fields(verdict), " ")
	for message, want := range map[string]bool{"so it is": true, "what follows": false, "no order explains it": true} {
		if strings.Contains(oneLine, message) != want {
			t.Errorf("the verdict contains %q: %v, want %v", message, !want, want)
		}
	}
	for kind, want := range map[check.Category]string{
		check.Safety: "election_safety", check.Rule: "vote_once commit_durable", check.Sanity: "finished",
	} {
		if got := strings.Join(r.violatedIn(kind), " "); got != want || !strings.Contains(oneLine, want) {
			t.Errorf("%v: got %q, want %q in the verdict", kind, got, want)
		}
	}
	type violation struct{ Check, Kind, Message string }
	var line struct {
		Violation  violation
		Violations []violation
	}
	if err := json.Unmarshal(r.JSON(0), &line); err != nil {
		t.Fatal(err)
	}
	if line.Violation.Check != "vote_once" || line.Violation.Kind != "lemma" {
		t.Errorf("the JSON has the violation %+v, want vote_once of the kind lemma", line.Violation)
	}
	want := []violation{
		{"vote_once", "lemma", "so it is"}, {"commit_durable", "lemma", "what follows"},
		{"linearizability", "theorem", "no order explains it"},
	}
	if !slices.Equal(line.Violations, want) {
		t.Errorf("the JSON has %+v, want %+v", line.Violations, want)
	}
}

// TestVerdict_AccountsForEveryRequest checks that the summary accounts for every request, and
// counts "key exists" and "key missing" as completed.
func TestVerdict_AccountsForEveryRequest(t *testing.T) {
	for _, test := range []struct {
		ops    Ops
		values string
	}{
		{Ops{}, ""},
		{Ops{Total: 8, OK: 8}, "8"},
		{Ops{Total: 9, Refused: 9}, "9"},
		{Ops{Total: 15, OK: 8, Error: 7}, "15 7"},
		{Ops{Total: 10, OK: 2, Error: 1, Refused: 1, Unknown: 2, Pending: 4}, "10 3 1 2 4"},
	} {
		got := test.ops.summary(new(Result).errorsName())
		if !mentions(got, test.values) {
			t.Errorf("%+v: %q does not name %s", test.ops, got, test.values)
		}
		golden.Printf(t, "%+v\n\t%s", test.ops, got)
	}
}

// TestExpect_MessageGivesExpectedAndActualValue checks that the message for an unmet expectation
// gives both the expected and the actual value.
func TestExpect_MessageGivesExpectedAndActualValue(t *testing.T) {
	const crash = "workload.requests_per_client = 5\n" +
		"[[fault]]\nat = \"50ms\"\ndo = \"crash\"\nnode = \"leader\"\nfor = \"1s\"\n[expect]\n"
	for _, test := range []struct{ text, key, values string }{
		{crash + "min_answered_ratio = 1.0", "expect.min_answered_ratio", "ANSWERED 15"},
		{crash + "min_answered_ratio = 0.999", "expect.min_answered_ratio", "99.9 ANSWERED 15"},
		{"num_clients = 0\nduration = \"1s\"\n[expect]\nmin_answered_ratio = 1", "expect.min_answered_ratio", ""},
		{crash + "min_leaders = 3", "expect.min_leaders", "3 2"},
		{crash + "max_leaders = 1", "expect.max_leaders", "1 2"},
		{"[expect]\nmin_leaders = 2", "expect.min_leaders", "2 1"},
		{crash + "min_margin = 2", "expect.min_margin", "2 1 0.05 1.05"},
		{crash + "min_margin = 1", "", ""},
		{"num_nodes = 1\n" + crash + "min_margin = 0\nmin_answered_ratio = 0", "expect.min_margin", "0.05 1.05"},
		{"[expect]\nresult = \"fail\"", "expect.result", ""},
		{"[expect]\nresult = \"fail\"\ncheck = \"liveness\"", "expect.check", ""},
		{crash + "max_unavailable = \"7ms\"", "expect.max_unavailable", "7"},
		{"raft.reads = \"stale\"\nworkload.requests_per_client = 50\nexpect.max_stale = \"7ns\"",
			"expect.max_stale", "7"},
		{"fault = [{at = \"50ms\", do = \"add_node\"}]\nexpect.max_change_time = \"7ms\"",
			"expect.max_change_time", "7"},
		{"expect.max_cost = {messages = 7}", "expect.max_cost.messages", "7"},
	} {
		r := new(Lab).Run(parse(t, "f", test.text), 1, nil)
		got := strings.Join(r.Unmet, "; ")
		values := strings.ReplaceAll(test.values, "ANSWERED", fmt.Sprint(r.Ops.Answered()))
		if unmetKeys(&r) != test.key || len(r.Unmet) != len(r.UnmetExpectations) || !mentions(got, values) {
			t.Errorf("%s\ngot %s: %q, want %s with %s", test.text, unmetKeys(&r), got, test.key, values)
		}
		golden.Printf(t, "%s\n\t%q", strings.Replace(test.text, crash, "(the leader crashes) ", 1), got)
	}
}

// TestVerdict_ListsClientVisibleViolationOnce checks that a verdict lists a violation only once if
// it is both the first violation and visible to clients.
func TestVerdict_ListsClientVisibleViolationOnce(t *testing.T) {
	v := check.Violation{Check: check.Linearizability, Event: 9, Message: "no order explains it"}
	r := Result{Status: Violated, Violation: &v, Violations: []check.Violation{v}}
	var text strings.Builder
	if err := r.WriteVerdict(&text, 0); err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(strings.Join(strings.Fields(text.String()), " "), "no order explains it"); n != 1 {
		t.Errorf("the verdict lists the violation %d times, want 1:\n%s", n, text.String())
	}
}

func TestVerdict_CountsRetries(t *testing.T) {
	for text, hasRetries := range map[string]bool{
		"workload.retry = '10ms'":                         false,
		"workload = {retry = '10ms', route = 'discover'}": true,
	} {
		retries := 0
		r := new(Lab).Run(parse(t, "retries", text), 1, func(r *record.Record) {
			if r.Kind == record.Retried {
				retries++
			}
		})
		b := verdictWriter{width: 100}
		r.writeRequests(&b)
		if (retries > 0) != hasRetries || strings.Contains(b.String(), fmt.Sprintf("; %d ", retries)) != hasRetries {
			t.Errorf("%s: got %d retries and the entry %q", text, retries, b.String())
		}
	}
}
