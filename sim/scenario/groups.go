package scenario

import (
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
)

// groupsFields say what else runs on the servers' machines.
var groupsFields = []toml.Field[Scenario]{
	toml.Key("count", "0", "how many there are besides the one whose servers these are",
		toml.Integer[int](0, world.GroupsMax),
		func(s *Scenario) *int { return &s.Cluster.Groups.Count }).
		Called("queues", "regions", "ranges", "partitions", "tablets"),
	toml.Key("step", `"10us"`, "how long a machine takes for one message or timeout of any group",
		anySpan, func(s *Scenario) *vtime.Duration { return &s.Cluster.Groups.Step }).
		Called("cpu", "processor"),
	toml.Key("heartbeat", "", "as in [raft]; off for groups that sleep while nobody writes",
		asElsewhere(toml.OrOff(timer, 0, func(d vtime.Duration) bool { return d == 0 })),
		func(s *Scenario) **vtime.Duration { return &s.Cluster.Groups.Heartbeat }),
	toml.Key("writes", "0", "how many entries a second they append, all together",
		toml.Integer[int](0, 100_000),
		func(s *Scenario) *int { return &s.Cluster.Groups.Writes }),
	toml.Key("value_size", "", "how many bytes each of them has, besides the 100 of its message",
		toml.Optional(shortBytes),
		func(s *Scenario) *uint64 { return &s.Cluster.Groups.ValueSize }),
	toml.Key("one_log", "false",
		"whether the groups of a machine share a log, so that one sync is for all that waits; "+
			"else each has its own syncs",
		toml.Boolean, func(s *Scenario) *bool { return &s.Cluster.Groups.OneLog }).
		Called("shared_log", "wal"),
}

// membersMax is how many members all groups together can have.
const membersMax = 500_000

func checkGroups(r *toml.Reader, n *toml.Node, s *Scenario) {
	most := membersMax / max(s.Cluster.Servers, 1)
	switch g := &s.Cluster.Groups; {
	case g.Count > most:
		r.Refuse(n.Child("count"), "at most %d with %d servers", most, s.Cluster.Servers)
	case g.Step > vtime.Second:
		r.Refuse(n.Child("step"), "at most 1s")
	}
}
