package scenario_test

import (
	"testing"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/scenario"
)

func TestWarningOfFixedTimeouts(t *testing.T) {
	const (
		fixed = "raft.election_timeout = '150ms..150ms'\n"
		etcd  = "raft.timers = 'etcd'\nraft.heartbeat = '25ms'\n"
	)
	for file, want := range map[string]int{
		fixed:                   1,
		fixed + "num_nodes = 1": 0,
		fixed + "num_nodes = 1\nfault = [{at = '1s', do = 'add_node'}]": 1,
		fixed + "raft.candidate_timeout = '150ms..300ms'":               0,
		fixed + "raft.candidate_timeout = '150ms..150ms'":               1,

		"raft.election_timeout = '150ms..151ms'":       0,
		"raft.election_timeout = 'off'":                0,
		etcd + "raft.election_timeout = '50ms..75ms'":  1,
		etcd + "raft.election_timeout = '50ms..100ms'": 0,
	} {
		s, err := scenario.Read(scenario.Input{Data: []byte(file)})
		if err != nil || len(toml.WarningsOf(s)) != want {
			t.Errorf("%s: error %v and warnings %v, want %d", file, err, toml.WarningsOf(s), want)
		}
	}
}
