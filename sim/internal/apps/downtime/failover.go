package downtime

import (
	"errors"
	"fmt"
	"strconv"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// Runs is in how many runs a failover is measured, with the seeds from 1 on.
const Runs = 100

// Timers are those of etcd, if nothing is said about them: the leaders that most people have.
var Timers = []scenario.Assignment{
	{Key: "raft.heartbeat", Value: `"100ms"`, Origin: "sim downtime"},
	{Key: "raft.election_timeout", Value: `"900ms..1900ms"`, Origin: "sim downtime"},
}

// Crash returns the values with which the leader of any scenario crashes while clients ask. The
// servers, the clients and the network stay as they are. The crash, the load and short pauses of
// servers are those of the built-in scenario failover.
func Crash(s *scenario.Scenario) (set []scenario.Assignment) {
	const requests = 400 // in eight seconds
	each := (requests + s.Cluster.Clients - 1) / max(1, s.Cluster.Clients)
	for _, one := range [][2]string{
		{"num_nodes", strconv.Itoa(max(3, s.Cluster.Servers))}, // fewer have no failover
		{"duration", `"60s"`}, {"settle", `"auto"`}, {"heal", `"all"`}, {"expect", "{}"},
		{"fault", `[{when = "returned #150", do = "crash", node = "leader", for = "4s"}]`},
		{"nemesis", `{every = {dist = "exponential", mean = "2s"}, kinds = {pause = 1},
			lasts = {dist = "uniform", min = "10ms", max = "400ms"}}`},
		{"workload", fmt.Sprintf(`{requests_per_client = %d, arrivals = {rate = 50}, timeout = %q,
			retry = "50ms"}`, each, s.Cluster.Client.Timeout)},
	} {
		set = append(set, scenario.Assignment{
			Key: one[0], Value: one[1], Origin: "sim downtime", Said: "sim downtime sets " + one[0],
		})
	}
	return set
}

// Measured says in which runs [Failover] measures.
func Measured(s *scenario.Scenario) string {
	shortest, longest := s.Cluster.Server.ElectionTimeout.Bounds()
	return fmt.Sprintf("%d simulated leader crashes in scenario %s, with an election timeout of "+
		"%s to %s",
		Runs,
		text.Word(s.Name), vocabulary.Duration(shortest), vocabulary.Duration(longest))
}

// Failover returns for how long clients get no answer when the leader crashes: the longest time in
// a run, on average over all runs of the scenario in which there was a next leader. The error says
// why there is no such time.
func Failover(s *scenario.Scenario) (vtime.Duration, error) {
	if s.Cluster.Servers < 3 { // the runs would measure the restart of the old leader
		return 0, fmt.Errorf("num_nodes is %d, but a failover requires at least 3 servers",
			s.Cluster.Servers)
	}
	if s.Cluster.Clients == 0 {
		return 0, errors.New("num_clients is 0, but failover time is measured by clients; set " +
			"num_clients to at least 1")
	}
	world := lab.Lab{Blind: true, Unread: lab.Unread{Hash: true, Marks: true}}
	all, injected, replaced := vtime.Duration(0), 0, 0
	for seed := range uint64(Runs) {
		run := world.Run(s, seed+1, nil)
		if len(run.NeverBegun) == 0 {
			injected++
		}
		if run.Violation != nil {
			return 0, fmt.Errorf("%s violates a check when its leader crashes (seed %d): %s",
				text.Word(s.Name), seed+1, run.Violation.Message)
		}
		if run.Elections > 1 {
			replaced++
			all += run.Unavailable
		}
	}
	if 2*replaced < Runs {
		return 0, fmt.Errorf("cannot measure the failover time of %s: %s", text.Word(s.Name),
			whyNoFailover(injected, replaced))
	}
	return all / vtime.Duration(replaced), nil
}

// whyNoFailover names the keys that prevent a failover, given in how many runs a fault was injected
// and in how many the leader was replaced.
func whyNoFailover(injected, replaced int) string {
	if 2*injected < Runs {
		return fmt.Sprintf("%d of %d runs ended before the leader was due to crash (after 150 "+
			"requests); check num_clients, workload.requests_per_client, and duration",
			Runs-injected, Runs)
	}
	return fmt.Sprintf("only %d of %d runs elected a new leader after the crash; check "+
		"raft.election_timeout and that another server can become leader", replaced, Runs)
}
