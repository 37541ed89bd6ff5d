package scenario

import (
	raft "raftkv/raft/api"
	guest "raftkv/sim/guest/api"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/internal/world"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/server"
)

// followerReads is a key of [raft] that no guest can support.
const followerReads = "follower_reads"

var followerReadsField = toml.Key(followerReads, "false",
	"let followers and learners of the built-in Raft serve ReadIndex and lease reads, with an "+
		`index from their leader (thesis §6.4). workload.route = "nearest" sends clients to them`,
	toml.Boolean, func(s *Scenario) *bool { return &s.Cluster.Server.Raft.FollowerReads }).
	WriteIf(func(s *Scenario) bool { return s.Cluster.Server.Raft.FollowerReads })

// rejectReadIndexRules rejects the rules for messages that a guest never sends.
func rejectReadIndexRules(r *toml.Reader, rules *toml.Node, p *guest.Protocol) {
	if rules == nil {
		return
	}
	for _, rule := range rules.Children {
		switch rule.StringAt("type") {
		case raft.ReadIndex.String(), raft.ReadIndexResponse.String():
			r.Reject(rule.Child("type"), "%s has no such message", p.Name)
		}
	}
}

// warnOfUnusedFollowers warns of follower reads in a read mode that has none, and of requests that
// go to a follower and never get to the leader.
func warnOfUnusedFollowers(r *toml.Reader, root *toml.Node, s *Scenario) {
	if s.generate {
		return
	}
	c := &s.Cluster
	n := nodeAt(root, "raft."+followerReads)
	if c.Server.Raft.FollowerReads && !mayConfirmReads(c) && isChosen(r, root, n) {
		r.Warnf(n.At, `follower_reads has no effect (raft.reads is not "read_index" or "lease")`)
	}
	if n = nodeAt(root, "workload.route"); isChosen(r, root, n) {
		warnOfRoute(r, n, c)
	}
}

// warnOfRoute warns if the route n, which the user has chosen, does not apply to some requests or
// does not get them to the leader.
func warnOfRoute(r *toml.Reader, n *toml.Node, c *world.Config) {
	isStale := func(o *operation.Row) bool {
		return o.IsRead() && c.Server.Reads == server.ReadStale
	}
	needsLeader := func(o *operation.Row) bool { return !isStale(o) }
	switch load := &c.Client; {
	case load.Route == client.KnownLeader && client.Uses(load, isStale):
		r.Warnf(n.At, `stale reads ignore route = "leader", and go to a random server; to read `+
			`locally at the leader, set raft.reads = "lease"`)
	case load.Route == client.Nearest && load.Retry == 0 && client.Uses(load, needsLeader):
		r.Warnf(n.At, "a request that a follower rejects is not sent to the leader; "+
			`set workload.retry, for example to "1ms"`)
	}
}

func mayConfirmReads(c *world.Config) bool {
	return c.Server.Reads == server.ReadIndex || c.Server.Reads == server.ReadLease ||
		c.Ranges.Reads != world.Range{}
}
