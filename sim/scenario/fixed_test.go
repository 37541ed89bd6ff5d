package scenario

import (
	"slices"
	"testing"

	"raftkv/sim/internal/space"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

func TestFixedValuesReachTheSampler(t *testing.T) {
	for setting, want := range map[string]space.Fixed{
		"num_nodes=3":                  {}, // defaults are not fixed
		"network.latency=1s":           {Latency: vtime.Second},
		"storage.fsync=1s":             {Fsync: vtime.Second},
		"storage.serial_writes=random": {SerialWrites: true},
		"raft.inflight_max=1":          {Narrow: true},
		"raft.snapshot_chunk=4..9":     {SnapshotChunk: 4},
		"raft.pre_vote=false":          {PreVote: "false"},
		"raft.check_quorum=random":     {CheckQuorum: `"random"`},
		"workload.value_size=5000":     {ValueBytes: 5000},
		"workload.keys={count = 7}":    {Keys: 7},
		"workload.mix={put=1,get=1}":   {NarrowMix: true},
		"workload.mix={write=1,get=1}": {},
		"workload.arrivals.rate=10":    {Lanes: 100},

		`network.link=[{between = ["n1", "n2"], latency = "1s"}]`: {Latency: vtime.Second},
		`server=[{name = "n2", fsync = "1s", pre_vote = false, priority = 2}]`: {
			Fsync: vtime.Second, LacksPreVote: true, Unequal: true,
		},
	} {
		s := findStress(t, setting)
		if got := s.template.fixed(&s.Cluster); got != want {
			t.Errorf("%s: got %+v, want %+v", setting, got, want)
		}
	}
}

func TestSampledKeysSuitFixedKeys(t *testing.T) {
	outlastsLatency := func(c *world.Config) bool {
		low, _ := c.Server.ElectionTimeout.Bounds()
		return vtime.Duration(low) >= 5*100*vtime.Millisecond
	}
	removesNoServer := func(c *world.Config) bool {
		return !slices.ContainsFunc(c.Faults, func(f fault.Fault) bool {
			return f.Do == record.RemoveNode || f.Do == record.ReplaceNode
		})
	}
	for _, test := range []struct {
		settings []string
		holds    func(*world.Config) bool
	}{
		{[]string{"network.latency=100ms"}, outlastsLatency},
		{[]string{"storage.fsync=100ms"}, outlastsLatency},
		{[]string{"network.latency=100ms", "raft.heartbeat=50ms"}, outlastsLatency},
		{[]string{"raft.snapshot_chunk=1", "raft.pre_vote=false", "raft.check_quorum=false"}, removesNoServer},
		{[]string{"raft.join_as=voter", "raft.pre_vote=false", "raft.check_quorum=false"}, removesNoServer},
		{[]string{"raft.snapshot_chunk=1"}, func(c *world.Config) bool { return c.Client.ValueSize.Usual() <= 16 }},
		{[]string{"workload.value_size=100000"}, func(c *world.Config) bool { return c.Requests() <= 10 }},
		{
			[]string{"workload.requests_per_client=1000", "num_clients=10"},
			func(c *world.Config) bool { return c.Client.ValueSize.Usual() <= 100 },
		},
		{[]string{"raft.roles=random"}, func(c *world.Config) bool { return !c.SkipRemovalTransfer }},
		{[]string{"raft.removed_leader=steps_down"}, func(c *world.Config) bool { return !c.Ranges.Priorities }},
		{
			[]string{"storage.serial_writes=true", "storage.fsync=100ms", "num_clients=10"},
			func(c *world.Config) bool { return c.Client.Timeout >= 4*vtime.Second },
		},
		{
			[]string{"raft.inflight_max=1", "network.latency=100ms", "num_clients=10"},
			func(c *world.Config) bool { return c.Client.Timeout >= 4*vtime.Second },
		},
	} {
		template := findStress(t, test.settings...)
		for seed := range uint64(100) {
			if s := template.ForSeed(seed); !test.holds(&s.Cluster) {
				t.Errorf("%v, seed %d:\n%s", test.settings, seed, s.Short())
				break
			}
		}
	}
}
