package scenario

import (
	"cmp"
	"fmt"
	"math"
	"strings"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/network"
	"raftkv/sim/internal/world/server"
)

// schema is all that a scenario file can say. Fields are read in this order, so that one can depend
// on those above it.
var schema = []toml.Field[Scenario]{
	toml.Key("num_nodes", "5", "how many servers there are: n1, n2, ...",
		toml.Integer[int](1, raft.MaxServers),
		func(s *Scenario) *int { return &s.Cluster.Servers }).
		Called("nodes", "servers", "num_servers", "replicas", "cluster_size"),
	toml.Key("num_clients", "3", "how many clients there are: c1, c2, ...", toml.Integer[uint32](0,
		1000), func(s *Scenario) *uint32 { return &s.Cluster.Clients }).
		Called("clients"),
	toml.Key("protocol", toml.Quote(guest.Own),
		"what the servers run: raft, multipaxos, a guest, or a file of WebAssembly",
		protocol, func(s *Scenario) *string { return &s.Cluster.Server.Protocol }),
	toml.Key("name", "", "what verdicts call it; without one, the file's name", title,
		func(s *Scenario) *string { return &s.Name }),
	toml.Key("description", "", "what it shows", toml.Text,
		func(s *Scenario) *string { return &s.Description }),
	toml.Key("seed", "", "of all chance; without one, -seed or a fresh one", seed,
		func(s *Scenario) **uint64 { return &s.Seed }).
		Called("random_seed"),
	toml.Key("duration", `"60s"`, "the virtual time after which a run that is not over heals",
		positive, func(s *Scenario) *vtime.Duration { return &s.Cluster.Duration }).
		Called("length", "run_time", "max_time"),
	toml.Key("until_leader", "",
		"whether a run ends before that, even without requests: when all faults are over and a "+
			"leader has held for an election timeout",
		toml.Optional(toml.Boolean), func(s *Scenario) *bool { return &s.Cluster.UntilLeader }).
		Called("until", "stop_when", "ends"),
	settleField(),
	toml.Key("heal", `"all"`,
		"what heals then: all, or a core, a majority that is named or drawn; "+
			"the rest stays as broken as it is", heal,
		func(s *Scenario) *world.Heal { return &s.Cluster.Heal }).
		Called("core"),
	toml.Key("max_events", "10_000_000",
		"a run that needs more, or a million at once, is undecided",
		toml.Integer[uint64](1, math.MaxInt64),
		func(s *Scenario) *uint64 { return &s.Cluster.MaxEvents }).
		Called("events"),
	toml.Key("by_hand_after", "",
		"the event after which time stops, and only steps happen; with steps and without it, 1",
		toml.Optional(toml.Integer[uint64](1, math.MaxInt64)),
		func(s *Scenario) *uint64 { return &s.Cluster.ByHand.After }),
	toml.Key("by_hand_syncs", "",
		"whether only steps sync from then on; else a server syncs after each of its steps",
		toml.Optional(toml.Boolean), func(s *Scenario) *bool { return &s.Cluster.ByHand.Syncs }),
	toml.Key("by_hand_may_end", "",
		"whether a step that cannot happen just ends the run; else the run is unmet",
		toml.Optional(toml.Boolean), func(s *Scenario) *bool { return &s.Cluster.ByHand.MayEnd }),
	versionField,
	failureField,
	hashField,
	toml.Section("raft", "the protocol and its timers", raftFields, checkRaft),
	regionsField(),
	toml.Section("network", "the messages between servers, and to and from clients", networkFields,
		nil),
	toml.Section("storage", "the servers' disks", storageFields, nil),
	toml.Section("clock", "the servers' clocks", clockFields, nil),
	toml.List("server", "what differs on one server", serverFields, checkServer,
		func(s *Scenario) *[]world.Own { return &s.Cluster.Own }),
	toml.Section("groups", "other Raft groups, each with a member on all of these machines",
		groupsFields, checkGroups).
		SaidIf(func(s *Scenario) bool { return s.Cluster.Groups.Count > 0 }),
	toml.Section("store", "the key-value store", storeFields, nil),
	toml.Section("workload", "what the clients ask for", workloadFields, checkWorkload),
	toml.List("fault", "what goes wrong, on purpose", faultFields, checkFault,
		func(s *Scenario) *[]fault.Fault { return &s.Cluster.Faults }).
		Called("faults"),
	nemesisField(),
	toml.Section("guest", "the program that the servers run, if it has threads", guestFields, nil).
		SaidIf(func(s *Scenario) bool { return s.Cluster.Stalls != world.Stalls{} }),
	toml.Section("checks", "the rules that a run is checked against: each can be switched off",
		checkFields(), nil).
		Called("check", "judges"),
	toml.Section("expect", "what a run must show to pass", expectFields, checkExpect),
	toml.List("message", "what happens to a single message between servers",
		messageFields, checkMessage,
		func(s *Scenario) *[]network.Exception { return &s.Cluster.Network.Exceptions }).
		Called("messages"),
	toml.List("step", "what happens next, by hand, when time has stopped", stepFields, checkStep,
		func(s *Scenario) *[]world.Step { return &s.Cluster.ByHand.Steps }).
		Called("steps"),
	studyField(),
}

var raftFields = []toml.Field[Scenario]{
	toml.Key("heartbeat", `"50ms"`, "from one heartbeat of a leader to the next (§5.2)",
		toml.OrOff(timer, 0, func(d vtime.Duration) bool { return d == 0 }),
		func(s *Scenario) *vtime.Duration { return &s.Cluster.Server.Heartbeat }).
		Called("heartbeat_interval", "heartbeat_timeout"),
	toml.Key("election_timeout", `{min = "150ms", max = "300ms"}`,
		"how long a server waits for a leader, or for votes (§5.2)",
		toml.OrOff(minMax(timer), random.Constantly(0), isNever),
		func(s *Scenario) *random.Distribution { return &s.Cluster.Server.ElectionTimeout }).
		Called("election", "election_interval"),
	toml.Key("candidate_timeout", "",
		"how long a candidate waits for votes before it stands again, if not as long as for a "+
			"leader",
		toml.Optional(toml.OrOff(minMax(timer), random.Constantly(0), isNever)),
		func(s *Scenario) *random.Distribution { return &s.Cluster.Server.CandidateTimeout }).
		Called("candidate", "vote_timeout"),
	toml.Key("waits", "",
		"election timeouts that no chance decides: the first ones of each server "+
			"by name; all others are as random, but the same in each run", waits,
		func(s *Scenario) *[]world.Waits { return &s.Cluster.Waits }),
	toml.Key("first_leader", `"n1"`,
		"the server that stands for election at time 0; by default no witness and no learner",
		serverName("none"), func(s *Scenario) *raft.ServerID { return &s.Cluster.FirstLeader }).
		Called("leader"),
	toml.Parts("roles", `"fixed"`,
		`with "random" each run draws witnesses, learners and priorities, for servers that have `+
			"none in a [[server]] and are not the first leader", toml.Word("fixed", drawn),
		func(*Scenario) string { return drawn },
		func(s *Scenario, v string) { s.Cluster.Ranges.Priorities = v == drawn }).
		Called("priorities", "witnesses", "learners").
		SaidIf(func(s *Scenario) bool { return s.Cluster.Ranges.Priorities }),
	oneOf("follow_clients", "false",
		"whether the leader's place is in the region that has the most clients in "+
			"[regions], as if the servers there had priority = 2", yesOrNo,
		func(s *Scenario) *bool { return &s.Cluster.FollowClients },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.FollowClients }).
		Called("leader_preferences", "preferred_zone", "lease_preferences").
		SaidIf((*Scenario).mayFollowClients),
	ranged("batch_max", preset(raft.DefaultBatchMax),
		"how many entries one AppendEntries carries",
		toml.Integer[int](1, 10_000),
		func(s *Scenario) *int { return &s.Cluster.Server.Raft.BatchMax },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.BatchMax }),
	oneOf("pre_vote", "true",
		"whether a server asks if it can win an election before it stands (§9.6); "+
			"drawn, all do, none or some",
		yesOrNo,
		func(s *Scenario) *bool { return &s.Cluster.Server.Raft.PreVote },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.PreVote }).
		Called("prevote"),
	oneOf("check_quorum", "true",
		"whether a leader steps down without a majority (§6.2), and is not deposed if it has "+
			"it; drawn, likewise",
		yesOrNo,
		func(s *Scenario) *bool { return &s.Cluster.Server.Raft.CheckQuorum },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.Quorum }).
		Called("quorum_check"),
	ranged("inflight_max", preset(raft.DefaultInflightMax),
		"how many AppendEntries with entries are on their way to one follower at once (§10.2.2)",
		toml.Integer[int](1, 10_000),
		func(s *Scenario) *int { return &s.Cluster.Server.Raft.InflightMax },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.Inflight }).
		Called("pipeline", "max_inflight"),
	ranged("inflight_bytes", "1_000_000", "and how many bytes of commands, apart from the last one",
		toml.Integer[int](1, math.MaxInt32),
		func(s *Scenario) *int { return &s.Cluster.Server.Raft.InflightBytes },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.InflightBytes }),
	ranged("proposals_max", preset(raft.DefaultProposalsMax),
		"how many entries can wait to be committed before a leader refuses more",
		toml.Integer[int](1, maxCount),
		func(s *Scenario) *int { return &s.Cluster.Server.Raft.ProposalsMax },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.Proposals }).
		Called("max_proposals", "uncommitted_max"),
	oneOf("reads", `"log"`, "how a get is answered: as an entry, by the leader alone (§6.4), or "+
		"by any server at once, which may miss what was written last and is drawn only with "+
		`"any"`, readWays,
		func(s *Scenario) *server.Reads { return &s.Cluster.Server.Reads },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.Reads },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.Stale }),
	ranged("snapshot_every", "10_000",
		"after how many entries a server takes a snapshot, and shortens its log (§7)",
		toml.OrOff(toml.Integer[int](1, math.MaxInt32), 0, func(n int) bool { return n == 0 }),
		func(s *Scenario) *int { return &s.Cluster.Server.SnapshotEvery },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.SnapshotEvery }).
		Called("snapshot_interval", "snapshot_threshold"),
	ranged("trailing_entries", "1_000",
		"how many of the entries that a snapshot stands for the log keeps, for slow followers",
		toml.Integer[int](0, math.MaxInt32),
		func(s *Scenario) *int { return &s.Cluster.Server.Raft.TrailingEntries },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.Trailing }).
		Called("trailing_logs", "catch_up_entries"),
	ranged("snapshot_chunk", preset(raft.DefaultSnapshotChunk),
		"how many bytes of a snapshot one message carries",
		toml.Integer[int](1, math.MaxInt32),
		func(s *Scenario) *int { return &s.Cluster.Server.Raft.SnapshotChunk },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.Chunk }).
		Called("chunk_size"),
}

// preset returns a default of raftkv/raft as a file has it, so that runs follow a change of it.
func preset(n uint64) string { return strings.ReplaceAll(text.Grouped(n), ",", "_") }

// readWays are the ways to answer a get, in the order of their numbers.
var readWays = []option[server.Reads]{
	{"log", server.ReadLog}, {"read_index", server.ReadIndex}, {"lease", server.ReadLease},
	{"stale", server.ReadStale},
}

var yesOrNo = []option[bool]{{false, false}, {true, true}}

func isNever(d random.Distribution) bool { return d.Kind == random.Constant }

// checkRaft notes timers and options that do not fit together.
func checkRaft(r *toml.Reader, n *toml.Node, s *Scenario) {
	restrictReads(r, n, s)
	restrictRoles(s)
	checkTimers(r, n, s)
	checkQuorum(r, n, s)
	if s.mayFollowClients() && n.Parent.Child("regions") == nil && !r.Apart {
		r.Refuse(n.Child("follow_clients"), "[regions] too, with the servers and the clients")
	}
}

// mayFollowClients reports whether a run may want its leader where the clients are.
func (s *Scenario) mayFollowClients() bool {
	return s.Cluster.FollowClients || s.Cluster.Ranges.FollowClients != world.Range{}
}

// checkQuorum notes a table that switches off what leases rely on (§6.4.1). A run that draws
// whether there is check_quorum has it where it has leases.
func checkQuorum(r *toml.Reader, n *toml.Node, s *Scenario) {
	c := n.Child("check_quorum")
	switch {
	case c == nil || c.Value == true:
	case s.Cluster.Server.Reads == server.ReadLease:
		r.Refuse(c, `true, as reads = "lease" needs it on every server`)
	case c.Value == false && s.mayLease():
		r.Refuse(c, `true, as reads = "random" draws leases too, which need it on every server`)
	}
}

// mayLease reports whether a run may have leases.
func (s *Scenario) mayLease() bool {
	return s.Cluster.Server.Reads == server.ReadLease ||
		s.Cluster.Ranges.Reads.Max == int64(server.ReadLease)
}

// checkTimers notes heartbeats too rare to keep an election timeout from running out (§5.6), or for
// the protocol.
func checkTimers(r *toml.Reader, n *toml.Node, s *Scenario) {
	heartbeat := s.Cluster.Server.Heartbeat
	low, _ := s.Cluster.Server.ElectionTimeout.Bounds()
	if heartbeat == 0 || low == 0 { // off, or a mistake
		return
	}
	p, _ := guest.Named(s.Cluster.Server.Protocol)
	switch said, timeout := n.Child("heartbeat"), n.Child("election_timeout"); {
	case low > int64(heartbeat) && low >= int64(heartbeat)*int64(p.Heartbeats):
	case low > int64(heartbeat) && (said != nil || timeout != nil):
		r.Refuse(cmp.Or(said, timeout), "%d heartbeats or more in the shortest election timeout: "+
			"%s counts time in them", p.Heartbeats, p.Name)
	case timeout.Child("min") != nil:
		r.Refuse(timeout.Child("min"), "more than heartbeat, which is %s", heartbeat)
	case said != nil:
		r.Refuse(said, "less than election_timeout.min, which is %s", vtime.Duration(low))
	}
}

var storageFields = []toml.Field[Scenario]{
	toml.Key("fsync", `"1ms"`, "how long a sync takes", dist,
		func(s *Scenario) *random.Distribution { return &s.Cluster.Server.Disk.Fsync }).
		Called("sync", "fsync_latency"),
	toml.Key("tail", `"off"`, "how likely a sync is slow, and what that adds to how long it takes",
		tail, func(s *Scenario) *random.LongTail { return &s.Cluster.Server.Disk.Tail }).
		Called("slow", "long_tail", "fsync_tail"),
	toml.Key("fsync_blocks", "false",
		"whether a server does nothing else until its sync is done, as a "+
			"single thread that calls fsync; else only what the disk has to hold first waits",
		toml.Boolean,
		func(s *Scenario) *bool { return &s.Cluster.Server.SyncsBlock }).
		Called("blocking", "blocks", "blocking_fsync", "sync_blocks", "wait_for_disk"),
	toml.Key("group_commit", "",
		"with fsync_blocks, whether one sync is for all that has arrived during the last; else "+
			"each request has its own",
		toml.Optional(toml.Boolean),
		func(s *Scenario) *bool { return &s.Cluster.Server.GroupCommit }).
		Called("batch_sync", "batch_fsync"),
	oneOf("serial_writes", "false",
		"whether writes complete one at a time, each with its own sync, instead of one sync "+
			"covering all pending writes", yesOrNo,
		func(s *Scenario) *bool { return &s.Cluster.Server.Disk.Serial },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.Serial }).
		SaidIf(func(s *Scenario) bool {
			return s.Cluster.Server.Disk.Serial || s.Cluster.Ranges.Serial != world.Range{}
		}),
	oneOf("snapshot_file", "false",
		"whether a server writes its snapshots to a separate file, which can become durable "+
			"before or after the log writes around it", yesOrNo,
		func(s *Scenario) *bool { return &s.Cluster.Server.Disk.SnapshotFile },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.SnapshotFile }).
		SaidIf(func(s *Scenario) bool {
			return s.Cluster.Server.Disk.SnapshotFile ||
				s.Cluster.Ranges.SnapshotFile != world.Range{}
		}),
	toml.Key("lose_unsynced", "true", "whether a crash loses what is not synced", toml.Boolean,
		func(s *Scenario) *bool { return &s.Cluster.Server.Disk.LoseUnsynced }).
		Called("lost", "lose"),
	ranged("torn", "0.0", "how often a crash leaves the beginning of what it loses, up to any byte",
		ratio, func(s *Scenario) *random.Ratio { return &s.Cluster.Server.Disk.Torn },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.Torn }),
	ranged("reorder", "0.0", "how often else it leaves any of the writes that it loses, whole or "+
		"in part", ratio, func(s *Scenario) *random.Ratio { return &s.Cluster.Server.Disk.Reorder },
		func(s *Scenario) *world.Range { return &s.Cluster.Ranges.Reorder }),
	toml.Key("rot", "0.0",
		"how often a bit has changed of what is durable when a server starts again",
		ratio, func(s *Scenario) *random.Ratio { return &s.Cluster.Damage.Rot }).
		Called("bit_rot", "corruption"),
	toml.Key("lost_write", "0.0", "how likely a write goes nowhere, and seems to be done", ratio,
		func(s *Scenario) *random.Ratio { return &s.Cluster.Damage.LoseWrite }),
	toml.Key("misdirect", "0.0",
		"how likely a write goes to the place of another, and seems to be done",
		ratio, func(s *Scenario) *random.Ratio { return &s.Cluster.Damage.Misdirect }),
	toml.Key("io_error", "0.0",
		"how likely a sync fails: the server stops, and starts again after 1s",
		ratio, func(s *Scenario) *random.Ratio { return &s.Cluster.Server.Disk.SyncFailure }),
	toml.Key("lie_sync", "0.0", "how likely a sync makes nothing durable, and says it did", ratio,
		func(s *Scenario) *random.Ratio { return &s.Cluster.Server.Disk.LieSync }).
		Called("lying_sync", "fsync_lies"),
	toml.Key("capacity", `"off"`,
		"how many bytes a disk holds; then writes fail, and the server stops",
		bytesOrOff, func(s *Scenario) *uint64 { return &s.Cluster.Server.Disk.Capacity }),
	toml.Key("seed", "", "of what disks leave to chance; without one, that of the run", seed,
		func(s *Scenario) **uint64 { return &s.Cluster.Server.Disk.Seed }),
	toml.Key("unrestricted", "false",
		"whether damage may strike so much that no server could notice, "+
			"and so many servers that the others are too few", toml.Boolean,
		func(s *Scenario) *bool { return &s.Cluster.Server.Disk.Unrestricted }),
}

var storeFields = []toml.Field[Scenario]{
	toml.Key("sessions_max", "1000", "how many clients' sessions there can be at once (§6.3)",
		toml.Integer[int](1, maxCount),
		func(s *Scenario) *int { return &s.Cluster.Server.Store.SessionsMax }).
		Called("sessions", "max_sessions"),
}

// judgeNames returns the names that [checks] and [expect] know.
func judgeNames() []string { return names(check.Checks()) }

// names returns the names of a list's items.
func names[V fmt.Stringer](list []V) []string {
	all := make([]string, len(list))
	for i, v := range list {
		all[i] = v.String()
	}
	return all
}

// checkFields has a switch for every judge.
func checkFields() []toml.Field[Scenario] {
	var fields []toml.Field[Scenario]
	for _, c := range check.Checks() {
		name := c.String()
		fields = append(fields, toml.Parts(name, "true", c.Rule(), toml.Boolean,
			func(s *Scenario) bool { return s.checked(name) },
			func(s *Scenario, on bool) {
				if !on {
					s.ChecksOff = append(s.ChecksOff, name)
				}
			}))
	}
	return fields
}
