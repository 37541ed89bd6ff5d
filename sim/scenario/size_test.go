package scenario

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

// TestADrawnFaultIsShort checks that a random fault in the largest cluster takes no more space than
// [Scenario.maxSavedBytes] assumes, so that a saved run is never too large to read.
func TestADrawnFaultIsShort(t *testing.T) {
	longest := 0
	rapid.Check(t, func(t *rapid.T) {
		plan := Scenario{}
		s, err := Parse("f", []byte("[nemesis]\nmax_down = 'any'\nlasts = '16666.666666667m'\nevery = '1ns'\n"))
		if err != nil {
			t.Fatal(err)
		}
		seen := rapid.Uint32Range(0, 1<<31).Draw(t, "seen")
		situation := fault.Situation{
			View: fault.View{Members: raft.Servers(raft.MaxServers), Leader: raft.MaxServers},
			Seen: func(record.Kind, raft.ServerID) uint32 { return seen },
		}
		var n fault.Nemesis
		n.Reset(s.Cluster.Nemesis, rapid.Uint64().Draw(t, "seed"))
		empty := len(plan.TOML())
		for range deeptest.Of(20, 100) {
			for _, f := range n.Draw(nil, &situation) {
				plan.Cluster.Faults = []fault.Fault{f}
				bytes := len(plan.TOML()) - empty
				longest = max(longest, bytes)
				if bytes > drawnBytes {
					t.Fatalf("%v takes %d bytes, want at most %d", &f, bytes, drawnBytes)
				}
			}
		}
	})
	if !testing.Short() && longest < drawnBytes/3 {
		t.Errorf("the longest takes %d bytes", longest)
	}
}

// TestAScenarioThatCannotBeKeptIsRefused checks that a short file is rejected if it would be too
// large to save with all values written out.
func TestAScenarioThatCannotBeKeptIsRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	var data strings.Builder
	for i := range 10_000 {
		fmt.Fprintf(&data, "1.%09ds\n", 10*i+1)
	}
	if err := os.WriteFile("spans.txt", []byte(data.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	const path = "s.toml"
	load := func(count int) (Resolved, error) {
		text := strings.Repeat("[[fault]]\nat = '1s'\ndo = 'slow_disk'\nnode = 'n1'\n"+
			"by = {dist = 'empirical', file = 'spans.txt'}\n", count)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return Load(path)
	}
	few, err := load(deeptest.Of(3, 90))
	if err != nil {
		t.Fatal(err)
	}
	kept := few.TOML()
	if again, err := Parse("kept.toml", kept); err != nil || string(again.TOML()) != string(kept) {
		t.Errorf("%d bytes are not read again as they are: %v", len(kept), err)
	}
	_, err = load(120)
	checkMistake(t, "120 faults with 10,000 measurements each", err, "s.toml:1:1", strconv.Itoa(MaxBytes))
}

// TestHowManyFaults checks the limit on the number of faults, which is lower with a nemesis to
// leave room for random ones.
func TestHowManyFaults(t *testing.T) {
	for _, test := range []struct {
		text         string
		count        int
		at, mentions string
	}{
		{"", toml.TablesMax, "", ""},
		{"", toml.TablesMax + 1, "f:1:3", "[[fault]] 30000"},
		{"[nemesis]\n", fault.DrawnMax, "", ""},
		{"[nemesis]\n", fault.DrawnMax + 1, "f:1:1", "10001 10000"},
	} {
		text := test.text + strings.Repeat("[[fault]]\nat = '1s'\ndo = 'heal'\n", test.count)
		_, err := Parse("f", []byte(text))
		checkMistake(t, fmt.Sprintf("%s%d faults", test.text, test.count), err, test.at, test.mentions)
	}
}

// TestFaultsInARow checks valid and invalid chains of thousands of faults that are linked by
// "after".
func TestFaultsInARow(t *testing.T) {
	const count = 5000
	for _, test := range []struct{ first, after, at, mentions string }{
		{"at = '1s'", "after = 'f%d'", "", ""},
		{"after = 'f4999'", "after = 'f%d'", "f:2:9", "after 'f4999'"},
		{"at = '1s'", "after = 'g%d'", "f:6:9", `after 'g0' "f0"`},
	} {
		var text strings.Builder
		fmt.Fprintf(&text, "[[fault]]\n%s\nas = 'f0'\ndo = 'heal'\n", test.first)
		for i := range count - 1 {
			fmt.Fprintf(&text, "[[fault]]\n"+test.after+"\nas = 'f%d'\ndo = 'heal'\n", i, i+1)
		}
		_, err := Parse("f", []byte(text.String()))
		input := test.first + ", then " + test.after
		if test.at != "" { // keep only the first of thousands of errors
			err = &Error{Mistakes: mistakesOf(t, input, err)[:1]}
		}
		checkMistake(t, input, err, test.at, test.mentions)
	}
}

// TestAssignmentsWithoutMeasure checks that assignments, like files, are rejected if they are very
// long or deeply nested.
func TestAssignmentsWithoutMeasure(t *testing.T) {
	for _, test := range []struct {
		set       string
		mentions  string
		malformed bool
	}{
		{"name=" + strings.Repeat("[", 1<<20), "", true},
		{"name=" + strings.Repeat("{a=", 1<<20), "", true},
		{"num_nodes=" + strings.Repeat("9", 1<<20), "num_nodes 1048576", false},
		{"duration=" + strings.Repeat("9", 1<<20) + "s", "duration", false},
		{"a" + strings.Repeat(".a", 1<<16) + "=1", `"a"`, false},
		{"fault" + strings.Repeat("[0]", 1<<16) + "=1", "fault[0][0]", false},
		{"fault=[" + strings.Repeat("{},", 1<<16) + "]", "fault 30000", false},
	} {
		_, err := read(t, "[[fault]]\nat = '1s'\ndo = 'heal'", test.set)
		input := fmt.Sprintf("%.30s...", test.set)
		checkMistake(t, input, err, "-set "+test.set[:60]+"...", test.mentions)
		if test.malformed {
			checkMalformedTOML(t, input, err)
		}
	}
}
