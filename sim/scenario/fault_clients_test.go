package scenario_test

import (
	"testing"

	"raftkv/scenarios"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/scenario"
)

func TestWhichProtocolsHaveFaultsOfClients(t *testing.T) {
	registerStubs(t)
	for _, file := range []string{
		`fault = [{at = "1s", do = "crash", node = "c1"}]`,
		`fault = [{at = "1s", do = "partition", groups = [["n1", "c1"]]}]`,
		`fault = [{at = "1s", do = "cut", link = {from = "c1", to = "n1"}}]`,
		`message = [{link = {from = "n1", to = "c1"}, request = "get", nth = 1, do = "drop"}]`,
		`workload.sessions = false`,
	} {
		if _, err := readWith(wholeServer, file); err == nil {
			t.Errorf("%s: no error with a whole server", file)
		}
		if _, err := readWith(blackBox, file); err != nil {
			t.Errorf("%s with a black box: %v", file, err)
		}
	}
	stress, err := readWith(blackBox, "generate = true")
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(100) {
		for _, f := range stress.ForSeed(seed).Cluster.Faults {
			if len(f.NamedClients()) > 0 {
				t.Errorf("seed %d generates %v for a black box", seed, &f)
			}
		}
	}
	data, _ := scenarios.Read("lost-reply")
	set := []scenario.Assignment{{Key: "protocol", Value: blackBox}}
	if _, err := scenario.Read(scenario.Input{Name: "lost-reply.toml", Data: data, Set: set}); err == nil {
		t.Error("lost-reply accepts a black box, whose first leader need not be n1")
	}
}

func TestGroupsWithClients(t *testing.T) {
	for groups, isValid := range map[string]bool{
		`["n1", "c3"]`: true, `["n1", "c4"]`: false,
		`["n1", "n2", "c1"], ["c2"]`: true, `["n1", "n2", "c1"]`: false,
	} {
		file := "num_nodes = 2\nfault = [{at = '1s', do = 'partition', groups = [" + groups + "]}]"
		if _, err := scenario.Parse("s.toml", []byte(file)); (err == nil) != isValid {
			t.Errorf("%s: error %v", groups, err)
		}
	}
}

func TestErrorsForWhatCannotApply(t *testing.T) {
	const (
		steps = "step = [{do = 'timeout', node = 'n1'}]\n"
		late  = "workload.script = [{at = '90s', client = 'c1', get = 'x'}, " +
			"{at = '91s', client = 'c1', get = 'x'}]\n"
		duplicate = "fault = [{at = '1s', do = 'duplicate', rate = 0.5, node = 'c1'}]\n"
	)
	for file, want := range map[string]int{
		"expect.min_leaders = 99":                                                          0,
		steps + "expect.min_leaders = 99":                                                  1,
		steps + "expect = {min_leaders = 0, result = 'fail'}":                              0,
		steps + "expect = {max_leaders = 1, min_margin = 0, max_stale = '1s'}":             3,
		steps + "expect = {at_least = {sent = 1}, at_most = {sent = 9}}":                   2,
		steps + "expect = {min_answered_ratio = 1, max_cost = {snapshots = 0}}":            2,
		"by_hand_after = 5\nexpect.max_unavailable = '1s'":                                 1,
		steps + "workload.script = [{at = '1s', client = 'c1', get = 'x', expect = 'ok'}]": 1,

		"expect.max_stale = '1s'":                                               1,
		"expect.max_stale = '1s'\nraft.reads = 'stale'":                         0,
		"expect.max_stale = '1s'\nraft.reads = 'any'":                           0,
		"expect.max_stale = '1s'\ngenerate = true":                              0,
		"expect.max_unavailable = '1s'":                                         0,
		"expect.max_unavailable = '1s'\nnum_clients = 0":                        1,
		"expect.max_change_time = '1s'":                                         1,
		"expect.max_change_time = '1s'\nfault = [{at = '1s', do = 'add_node'}]": 0,

		late:                       0,
		late + "duration = '100s'": 0,
		late + "fault = [{at = '70s', do = 'heal'}]": 0,
		scenario.VersionLine() + late:                0,

		duplicate:                             1,
		duplicate + "workload.retry = '50ms'": 0,
	} {
		s, err := scenario.Read(scenario.Input{Data: []byte(file)})
		if countErrors(err) != want || toml.WarningsOf(s) != nil {
			t.Errorf("%s: got the errors %v and the warnings %v, want %d errors", file, err, toml.WarningsOf(s), want)
		}
	}
}

func TestWarningOfAShortenedScript(t *testing.T) {
	saved := scenario.VersionLine() + "workload.script = [{at = '2s', client = 'c1', get = 'x'}]"
	for duration, want := range map[string]int{"1s": 1, "2s": 0} {
		set := []scenario.Assignment{{Key: "duration", Value: duration}}
		s, err := scenario.Read(scenario.Input{Data: []byte(saved), Set: set})
		if err != nil || len(toml.WarningsOf(s)) != want {
			t.Errorf("duration = %s: error %v and warnings %v, want %d", duration, err, toml.WarningsOf(s), want)
		}
	}
}

func TestWarningOfARequestAfterAStatedDuration(t *testing.T) {
	const file = "duration = '1m'\nworkload.script = [{at = '90s', client = 'c1', get = 'x'}]"
	if s, err := scenario.Read(scenario.Input{Data: []byte(file)}); err != nil || len(toml.WarningsOf(s)) != 1 {
		t.Errorf("got the error %v and the warnings %v, want one warning", err, toml.WarningsOf(s))
	}
}
