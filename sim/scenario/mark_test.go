package scenario

import (
	"fmt"
	"testing"

	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/record"
)

// readCondition parses value as a condition in a scenario with 3 servers and the given number of
// clients.
func readCondition(t *testing.T, value string, clients uint32) (coverage.Condition, []Mistake) {
	t.Helper()
	s := Scenario{}
	s.Cluster.Servers = 3
	s.Cluster.Clients = clients
	r := toml.Reader{Into: &parseState{scenario: &s}}
	root := r.Open("f", []byte("when = "+value))
	if err := r.Err(); err != nil {
		t.Fatal(err)
	}
	c, ok := condition.Read(&r, root.Child("when"))
	if ok != (len(r.Errors) == 0) {
		t.Errorf("%s: fine %v, but %v", value, ok, r.Errors)
	}
	return c, r.Errors
}

func TestConditionsOfFaults(t *testing.T) {
	for value, want := range map[string]coverage.Condition{
		`"leader_elected#2"`: {What: coverage.LeaderElected, Nth: 2},
		`"persisted n3 #7"`:  {What: coverage.OfKind(record.Persisted), Server: 3, Nth: 7},
		`"returned c2"`:      {What: coverage.OfKind(record.Returned), Client: 2, Nth: 1},
	} {
		got, mistakes := readCondition(t, value, 2)
		if got != want || mistakes != nil {
			t.Errorf("%s is %v, %v, want %v", value, got, mistakes, want)
		}
		if back, _ := readCondition(t, condition.Write(got), 2); back != got {
			t.Errorf("%v is written %s", got, condition.Write(got))
		}
	}
	if text := condition.Write(coverage.Condition{}); text != "" {
		t.Errorf("no condition is written %s", text)
	}
}

func TestMistakesOfConditionsOfFaults(t *testing.T) {
	for _, test := range []struct {
		value    string
		clients  uint32
		mentions string
	}{
		{`"leader_electd #2"`, 2, `"leader_electd" "leader_elected"`},
		{`"persist n3"`, 2, `"persist" "persisted"`},
		{`"persisted n4"`, 2, `"n4" n3`},
		{`"returned c3"`, 2, "c3 c2"},
		{`"returned c3"`, 1, "c3 c1"},
		{`"returned c1"`, 0, "c1"},
		{`7`, 2, "7"},
		{`"split_vote #0"`, 2, `"#0" #1000000000`},
	} {
		_, mistakes := readCondition(t, test.value, test.clients)
		input := fmt.Sprintf("when = %s, num_clients = %d", test.value, test.clients)
		if len(mistakes) == 0 {
			t.Fatalf("%s: got no error", input)
		}
		checkMistake(t, input, &Error{Mistakes: mistakes}, "f:1:8", "when "+test.mentions)
	}
}
