package scenario

import (
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
)

// groupsFields are the keys of [groups], the background Raft groups that share the servers'
// machines.
var groupsFields = []toml.Field[Scenario]{
	toml.Key("count", "0",
		"the number of background Raft groups, not counting the fully simulated main group",
		toml.Integer[int](0, world.GroupsMax),
		func(s *Scenario) *int { return &s.Cluster.Groups.Count }).
		WithAliases("queues", "regions", "ranges", "partitions", "tablets"),
	toml.Key("step", `"10us"`,
		"the CPU time that a machine needs for one message or timeout of any group",
		anyDuration, func(s *Scenario) *vtime.Duration { return &s.Cluster.Groups.Step }).
		WithAliases("cpu", "processor"),
	toml.Key("heartbeat", "",
		`the heartbeat interval of the background groups; with "off", idle groups send none`,
		override(toml.OrOff(timer, 0, func(d vtime.Duration) bool { return d == 0 })),
		func(s *Scenario) **vtime.Duration { return &s.Cluster.Groups.Heartbeat }),
	toml.Key("writes", "0", "the total number of entries that the groups append per second",
		toml.Integer[int](0, 100_000),
		func(s *Scenario) *int { return &s.Cluster.Groups.Writes }),
	toml.Key("value_size", "",
		"the size of each entry in bytes, in addition to 100 bytes of message overhead. It needs "+
			"network.bandwidth or server_bandwidth",
		toml.Optional(valueBytes),
		func(s *Scenario) *uint64 { return &s.Cluster.Groups.ValueSize }),
	toml.Key("one_log", "false",
		"share one log among the groups on a machine, so that one fsync covers all pending "+
			"writes. Otherwise each group syncs separately",
		toml.Boolean, func(s *Scenario) *bool { return &s.Cluster.Groups.OneLog }).
		WithAliases("shared_log", "wal"),
}

// membersMax limits the total number of members of all groups.
const membersMax = 500_000

func checkGroups(r *toml.Reader, n *toml.Node, s *Scenario) {
	most := membersMax / max(s.Cluster.Servers, 1)
	g := &s.Cluster.Groups
	switch {
	case g.Count > most:
		r.Refuse(n.Child("count"), "at most %d with %d servers", most, s.Cluster.Servers)
	case g.Step > vtime.Second:
		r.Refuse(n.Child("step"), "at most 1s")
	}
}
