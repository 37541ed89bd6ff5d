package scenario

import (
	"bytes"
	"errors"
	"testing"

	"raftkv/scenarios"
	"raftkv/sim/internal/encoding/marker"
	"raftkv/sim/internal/encoding/toml"
)

func inputOfText(t *testing.T, text string, overrides ...string) Input {
	t.Helper()
	in := Input{Name: "test.toml", Data: []byte(text)}
	for _, override := range overrides {
		a, err := ParseAssignment(override, "-set")
		if err != nil {
			t.Fatal(err)
		}
		in.Set = append(in.Set, a)
	}
	return in
}

// problemsOf returns the errors of an input or, if it has none, its warnings.
func problemsOf(in Input) (errs, warnings []Mistake) {
	s, err := Read(in)
	if invalid, ok := errors.AsType[*Error](err); ok {
		return invalid.Mistakes, nil
	}
	return nil, toml.WarningsOf(s)
}

func TestIneffective_Exceptions(t *testing.T) {
	const (
		limit = "expect.max_stale = '1s'\n"
		typo  = "network.link = [{between = ['us', 'eu'], latency = '40ms'}]\n" +
			"regions = {n1 = 'us', n3 = 'eu', c1 = 'EU'}\n"
	)
	for _, test := range []struct {
		name, text       string
		set              []string
		errors, warnings int
	}{
		{"handwritten", limit, nil, 1, 0},
		{"unrelated override", limit, []string{"raft.heartbeat=10ms"}, 1, 0},
		{"override of the need", limit, []string{"raft.reads=lease"}, 0, 1},
		{"override of its table", limit, []string{"raft={pre_vote=true}"}, 0, 1},
		{"override of the key", "raft.reads = 'lease'", []string{"expect.max_stale=1s"}, 1, 0},
		{"override of both", "", []string{"expect.max_stale=1s", "raft.reads=lease"}, 0, 1},
		{"one override of both", "", []string{"storage={group_commit=true}"}, 1, 0},
		{"override of another client", typo, []string{"regions.c2=us"}, 1, 0},
		{"override of a server", typo, []string{"regions.n2=us"}, 0, 1},
		{"override of a latency", typo, []string{"network.link[0].latency=9ms"}, 1, 0},
		{"override of a link", typo, []string{"network.link.0.between=['us','us']"}, 0, 1},
		{"saved", VersionLine() + limit, nil, 0, 0},
		{"saved, with an override", VersionLine(), []string{"expect.max_stale=1s"}, 1, 0},
		{"imported", VersionLine() + marker.WrittenByImport + limit, nil, 1, 0},
		{"read from logs", VersionLine() + marker.WrittenByRead + limit, nil, 1, 0},
		{"generated", "generate = true\nseed = 1\n" + limit, nil, 0, 0},
	} {
		in := inputOfText(t, test.text, test.set...)
		errs, warnings := problemsOf(in)
		if len(errs) != test.errors || len(warnings) != test.warnings {
			t.Errorf("%s: got the errors %v and the warnings %v, want %d and %d", test.name, errs, warnings,
				test.errors, test.warnings)
		}
		toml.Tolerate(&in)
		if errs, _ := problemsOf(in); errs != nil {
			t.Errorf("%s: got the errors %v for a lenient input, want none", test.name, errs)
		}
	}
}

// TestIneffective_EditedBuiltInIsValid checks that no built-in scenario relies on its exemption,
// because users copy and edit them.
func TestIneffective_EditedBuiltInIsValid(t *testing.T) {
	for _, name := range scenarios.All() {
		data, _ := scenarios.Read(name)
		if bytes.Contains(data, []byte("\nprotocol = ")) {
			continue // this binary lacks it
		}
		if _, err := Parse("copy.toml", data); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The output of sim explain spells out defaults that have no effect. Only other values are errors.
func TestIneffective_ExplainedFileIsChecked(t *testing.T) {
	texts := []string{"raft.reads = 'stale'", "workload.stop = '1s'", "step = [{do = 'timeout', node = 'n1'}]",
		"workload = {stop = '1s', pool = [{name = 'a', num_clients = 1, stop = '2s'}]}"}
	for _, name := range scenarios.All() {
		if data, _ := scenarios.Read(name); !bytes.Contains(data, []byte("\nprotocol = ")) {
			texts = append(texts, string(data))
		}
	}
	for _, text := range texts {
		s, err := Read(inputOfText(t, text))
		if err != nil {
			t.Fatal(err)
		}
		errs, warnings := problemsOf(inputOfText(t, string(s.Explain())))
		if errs != nil || len(warnings) > len(toml.WarningsOf(s)) {
			t.Errorf("%s\ngot the errors %v and the warnings %v, want no new ones", text, errs, warnings)
		}
	}
	for text, want := range map[string]int{"num_nodes = 3": 1, VersionLine(): 0} {
		s, _ := Read(inputOfText(t, text))
		if again, _ := Read(inputOfText(t, string(s.Explain()))); again.Has("duration") {
			t.Errorf("%s: the default duration counts as the user's", text)
		}
		edited := bytes.Replace(s.Explain(), []byte("[expect]\n"), []byte("[expect]\nmax_stale = '1s'\n"), 1)
		if errs, _ := problemsOf(inputOfText(t, string(edited))); len(errs) != want {
			t.Errorf("%s: got the errors %v for an added max_stale, want %d", text, errs, want)
		}
	}
}
