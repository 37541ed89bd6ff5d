package scenario

import (
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world"
)

const seeCrashUnsynced = ". The coverage point crash_unsynced counts the crashes that have such " +
	"writes"

// storageFields are the keys of [storage].
var storageFields = []toml.Field[Scenario]{
	toml.Key("fsync", `"1ms"`, "the latency of an fsync", dist,
		func(s *Scenario) *random.Distribution { return &s.Cluster.Server.Disk.Fsync }).
		WithAliases("sync", "fsync_latency"),
	toml.Key("tail", `"off"`,
		"tail latency: the probability that an fsync is slow, and the delay added to it",
		tail, func(s *Scenario) *random.LongTail { return &s.Cluster.Server.Disk.Tail }).
		WithAliases("slow", "long_tail", "fsync_tail"),
	toml.Key("fsync_blocks", "false",
		"block the whole server during an fsync, as a single-threaded server would. Otherwise "+
			"only the actions that depend on the write wait for the fsync",
		toml.Boolean,
		func(s *Scenario) *bool { return &s.Cluster.Server.SyncsBlock }).
		WithAliases("blocking", "blocks", "blocking_fsync", "sync_blocks", "wait_for_disk"),
	toml.Key("group_commit", "",
		"with storage.fsync_blocks, let one fsync cover all requests that arrived during the "+
			"previous one. Otherwise, and under slow_cpu, each request has a separate fsync",
		toml.Optional(toml.Boolean),
		func(s *Scenario) *bool { return &s.Cluster.Server.GroupCommit }).
		WithAliases("batch_sync", "batch_fsync"),
	unmodeledStallsField,
	oneOf("serial_writes", "false",
		"whether writes complete one at a time, each with its own sync, instead of one sync "+
			"covering all pending writes", yesOrNo,
		func(s *Scenario) *bool { return &s.Cluster.Server.Disk.Serial },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.Serial }).
		WriteIf(func(s *Scenario) bool {
			return s.Cluster.Server.Disk.Serial || s.Cluster.Ranges.Serial != world.Range{}
		}),
	oneOf("snapshot_file", "false",
		"whether a server writes its snapshots to a separate file, which can become durable "+
			"before or after the log writes around it", yesOrNo,
		func(s *Scenario) *bool { return &s.Cluster.Server.Disk.SnapshotFile },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.SnapshotFile }).
		WriteIf(func(s *Scenario) bool {
			return s.Cluster.Server.Disk.SnapshotFile ||
				s.Cluster.Ranges.SnapshotFile != world.Range{}
		}),
	toml.Key("lose_unsynced", "true", "lose unsynced writes in a crash"+seeCrashUnsynced,
		toml.Boolean,
		func(s *Scenario) *bool { return &s.Cluster.Server.Disk.LoseUnsynced }).
		WithAliases("lost", "lose"),
	ranged("torn", "0.0",
		"the probability of a torn write: a crash keeps a prefix of the unsynced bytes"+
			seeCrashUnsynced,
		ratio, func(s *Scenario) *random.Ratio { return &s.Cluster.Server.Disk.Torn },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.Torn }),
	ranged("reorder", "0.0", "the probability that a crash without a torn write keeps an "+
		"arbitrary subset of the unsynced writes, whole or in part"+seeCrashUnsynced,
		ratio, func(s *Scenario) *random.Ratio { return &s.Cluster.Server.Disk.Reorder },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.Reorder }),
	toml.Key("rot", "0.0",
		"the probability that a server that restarts finds a flipped bit in its durable data",
		ratio, func(s *Scenario) *random.Ratio { return &s.Cluster.Damage.Rot }).
		WithAliases("bit_rot", "corruption"),
	toml.Key("lost_write", "0.0", "the probability that a write is silently lost", ratio,
		func(s *Scenario) *random.Ratio { return &s.Cluster.Damage.LoseWrite }),
	toml.Key("misdirect", "0.0",
		"the probability that a write silently lands at the location of another write",
		ratio, func(s *Scenario) *random.Ratio { return &s.Cluster.Damage.Misdirect }),
	toml.Key("io_error", "0.0",
		"the probability that an fsync fails; the server then stops, and restarts after 1s",
		ratio, func(s *Scenario) *random.Ratio { return &s.Cluster.Server.Disk.SyncFailure }),
	toml.Key("lie_sync", "0.0",
		"the probability that an fsync reports success without making anything durable", ratio,
		func(s *Scenario) *random.Ratio { return &s.Cluster.Server.Disk.LieSync }).
		WithAliases("lying_sync", "fsync_lies"),
	toml.Key("capacity", `"off"`,
		"the disk size in bytes. On a full disk, writes fail and the server stops",
		bytesOrOff, func(s *Scenario) *uint64 { return &s.Cluster.Server.Disk.Capacity }),
	toml.Key("seed", "",
		"a separate seed for random disk behavior; by default, the run's seed", seed,
		func(s *Scenario) **uint64 { return &s.Cluster.Server.Disk.Seed }),
	toml.Key("unrestricted", "false",
		"allow disk damage that a server cannot detect, and damage to a majority of the servers",
		toml.Boolean,
		func(s *Scenario) *bool { return &s.Cluster.Server.Disk.Unrestricted }),
}
