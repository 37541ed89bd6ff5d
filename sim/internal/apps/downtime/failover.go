package downtime

import (
	"fmt"
	"strconv"

	"raftkv/sim/internal/text"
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
	return fmt.Sprintf("%d crashes of the leader in %s, whose election timeout is %s to %s", Runs,
		text.Word(s.Name), text.Span(shortest), text.Span(longest))
}

// Failover returns for how long clients get no answer when the leader crashes: the longest time in
// a run, on average over all runs of the scenario in which there was a next leader. The error says
// why there is no such time.
func Failover(s *scenario.Scenario) (vtime.Duration, error) {
	world := lab.Lab{Blind: true, Unread: lab.Unread{Hash: true, Marks: true}}
	all, replaced := vtime.Duration(0), 0
	for seed := range uint64(Runs) {
		run := world.Run(s, seed+1, nil)
		if run.Violation != nil {
			return 0, fmt.Errorf("%s breaks a rule when its leader crashes, with seed %d: %s",
				text.Word(s.Name), seed+1, run.Violation.Message)
		}
		if run.Elections > 1 {
			replaced++
			all += run.Unavailable
		}
	}
	if 2*replaced < Runs {
		return 0, fmt.Errorf("%s has another leader after a crash in %d of %d runs, want a "+
			"cluster in which that is usual", text.Word(s.Name), replaced, Runs)
	}
	return all / vtime.Duration(replaced), nil
}
