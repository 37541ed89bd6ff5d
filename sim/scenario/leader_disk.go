package scenario

import (
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/world"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

var unmodeledStallsField = toml.Key("unmodeled_stalls", "false",
	"make a run inconclusive if a fault slows or stalls the leader's disk, unless fsync_blocks or "+
		"protocol is set. sim import sets this for systems whose reaction is not modeled",
	toml.Boolean, func(s *Scenario) *bool { return &s.Cluster.UnmodeledStalls }).
	WriteIf(func(s *Scenario) bool { return s.Cluster.UnmodeledStalls })

// warnOfHiddenDisk warns if a scenario of a real system may slow the disk of its leader. A leader
// of raftkv/raft commits without its own disk (thesis §10.2.1), so the run would show no effect.
func warnOfHiddenDisk(r *toml.Reader, root *toml.Node, s *Scenario) {
	c := &s.Cluster
	timers := nodeAt(root, "raft.timers")
	effect := slowDiskEffect(root.Child("raft").StringAt("timers"))
	n := nodeAt(root, "study.system")
	if n == nil && effect != unknownDiskEffect && isChosen(r, timers) {
		n = timers
	}
	if n != nil && c.Server.Protocol == "" && !allSyncsBlock(c) && maySlowLeaderDisk(c) {
		r.Warnf(n.At, "if only its own disk is slow or stalled, the simulated leader keeps "+
			"committing, but %s", effect)
	}
}

// allSyncsBlock reports whether every initial server blocks during its syncs.
func allSyncsBlock(c *world.Config) bool {
	for id := raft.ServerID(1); int(id) <= c.Servers; id++ {
		blocks := c.Server.SyncsBlock
		for _, o := range c.Own {
			if o.Server == id && o.SyncsBlock != nil {
				blocks = *o.SyncsBlock
			}
		}
		if !blocks {
			return false
		}
	}
	return true
}

// slowDiskEffect says what a real leader does, given the value of raft.timers.
func slowDiskEffect(timers string) string {
	switch timers {
	case "etcd":
		return "a leader of etcd stops its heartbeats and is replaced; to model that, set " +
			"storage.fsync_blocks and storage.group_commit"
	case "hashicorp":
		return "a leader of hashicorp/raft stays in place and commits nothing; the fault " +
			"stall_store has that effect on clients"
	}
	return unknownDiskEffect
}

const unknownDiskEffect = "the real one may not; if it waits for its disk, set storage.fsync_blocks"

// maySlowLeaderDisk reports whether the disk of a leader can be much slower than the others,
// in a run that is not then inconclusive.
func maySlowLeaderDisk(c *world.Config) bool {
	isListed := slices.ContainsFunc(c.Faults, func(f fault.Fault) bool {
		isSlow := f.Do == record.SlowDisk || f.Do == record.StallDisk
		return isSlow && f.Node.Kind != fault.Follower
	})
	isRandom := c.Nemesis != nil &&
		(c.Nemesis.Kinds[record.SlowDisk] > 0 || c.Nemesis.Kinds[record.StallDisk] > 0)
	differs := slices.ContainsFunc(c.Own, func(o world.Own) bool {
		return o.Fsync != nil && o.Fsync.Usual() > c.Server.Disk.Fsync.Usual()
	})
	hasFault := (isListed || isRandom) && !c.UnmodeledStalls
	return hasFault || differs || c.Server.Disk.Tail.Rate != 0
}
