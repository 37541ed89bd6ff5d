package lab

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/analysis/check"
)

// TestAVerdictSaysWhatSpoke: lemmas and theorems are listed and counted separately.
func TestAVerdictSaysWhatSpoke(t *testing.T) {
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
	var text strings.Builder
	if err := r.WriteVerdict(&text, 0); err != nil {
		t.Fatal(err)
	}
	told := strings.Join(strings.Fields(text.String()), " ")
	for _, want := range []string{
		"broken vote_once (lemma) at 0.000000s, event 7: so it is " +
			"broken linearizability (theorem) at 0.000000s, event 9: no order explains it requests none",
		"violated (theorem): election_safety; violated (lemma): vote_once commit_durable; " +
			"violated (run): finished",
	} {
		if !strings.Contains(told, want) {
			t.Errorf("the verdict does not say %q:\n%s", want, text.String())
		}
	}
	type conviction struct{ Check, Kind, Message string }
	var line struct {
		Violation  conviction
		Violations []conviction
	}
	if err := json.Unmarshal(r.JSON(0), &line); err != nil {
		t.Fatal(err)
	}
	if line.Violation.Check != "vote_once" || line.Violation.Kind != "lemma" {
		t.Errorf("the JSON has %+v", line.Violation)
	}
	want := []conviction{
		{"vote_once", "lemma", "so it is"}, {"commit_durable", "lemma", "what follows"},
		{"linearizability", "theorem", "no order explains it"},
	}
	if !slices.Equal(line.Violations, want) {
		t.Errorf("the JSON has %+v, want %+v", line.Violations, want)
	}
}

// TestRequestsInWords: each request is in one of the numbers, and an answer is one whatever it says.
func TestRequestsInWords(t *testing.T) {
	for want, ops := range map[string]Ops{
		"none":                        {},
		"8: all answered":             {Total: 8, OK: 8},
		"9: none answered; 9 refused": {Total: 9, Refused: 9},
		"15: all answered, 7 of them with key exists or key missing": {Total: 15, OK: 8, Error: 7},
		"10: 3 answered, 1 of them with key exists or key missing; 1 refused, 2 of unknown outcome, " +
			"4 still open or never made": {Total: 10, OK: 2, Error: 1, Refused: 1, Unknown: 2, Pending: 4},
	} {
		if got := ops.inWords(); got != want {
			t.Errorf("%+v: %q, want %q", ops, got, want)
		}
	}
}

// TestUnmetInWords: what was expected, and after a colon what there was, without a contradiction.
func TestUnmetInWords(t *testing.T) {
	const crash = "[[fault]]\nat = \"50ms\"\ndo = \"crash\"\nnode = \"leader\"\nfor = \"1s\"\n[expect]\n"
	for _, test := range []struct{ text, want string }{
		{crash + "min_answered_ratio = 1.0", "all requests answered: 14 of 15 were"},
		{crash + "min_answered_ratio = 0.999", "at least 99.9 % of the requests answered: 14 of 15 were"},
		{"num_clients = 0\nduration = \"1s\"\n[expect]\nmin_answered_ratio = 1",
			"all requests answered: there were none"},
		{crash + "min_leaders = 3", "at least 3 elections won: 2 were"},
		{crash + "max_leaders = 1", "at most 1 election won: 2 were"},
		{"[expect]\nmin_leaders = 2", "at least 2 elections won: 1 was"},
		{crash + "min_margin = 2", "at least 2 more servers that may fail at any time: only 1 from 0.05 s to 1.05 s"},
		{crash + "min_margin = 1", ""},
		{"num_nodes = 1\n" + crash + "min_margin = 0\nmin_answered_ratio = 0",
			"no standstill at any time: a standstill from 0.05 s to 1.05 s"},
		{"[expect]\nresult = \"fail\"", "a check to fail: none did"},
		{"[expect]\nresult = \"fail\"\ncheck = \"liveness\"", "the check liveness to fail: it did not"},
	} {
		r := new(Lab).Run(parse(t, "f", test.text), 1, nil)
		if got := strings.Join(r.Unmet, "; "); got != test.want {
			t.Errorf("%s\n%q, want %q", test.text, got, test.want)
		}
	}
}

// TestAnAnswerNobodyCanExplainIsToldOnce: if the first violation is one that clients see, it is not repeated.
func TestAnAnswerNobodyCanExplainIsToldOnce(t *testing.T) {
	v := check.Violation{Check: check.Linearizability, Event: 9, Message: "no order explains it"}
	r := Result{Status: Violated, Violation: &v, Violations: []check.Violation{v}}
	var text strings.Builder
	if err := r.WriteVerdict(&text, 0); err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(text.String(), "no order explains it"); n != 1 {
		t.Errorf("told %d times:\n%s", n, text.String())
	}
}
