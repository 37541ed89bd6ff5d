package generator

import (
	"fmt"
	"slices"
	"strings"

	"pgregory.net/rapid"
)

// A setting draws a fragment that configures the cluster or its workload.
type setting func(*rapid.T) fragment

// set returns a setting for one key. The fragment also includes the lines in needs, which are
// prerequisites: without them the key would be invalid or have no effect.
func set(name string, v value, needs ...string) setting {
	return func(t *rapid.T) fragment { return append(fragment{key{name, v}.line(t)}, needs...) }
}

// settings draws everything that is not a fault.
func (c cluster) settings(t *rapid.T) (all []fragment) {
	for _, s := range commonSettings() {
		// Draw the value even if it will be discarded, so that later draws are the same either way.
		if f := s(t); number(t, 0, 7) > 0 {
			all = append(all, f)
		}
	}
	for _, section := range [][]setting{
		c.clusterSettings(), c.raftSettings(), c.networkSettings(), storageSettings(),
		c.workloadSettings(),
	} {
		all = append(all, listOf(t, len(section)/2, func(t *rapid.T) fragment {
			return oneOf(t, section...)(t)
		})...)
	}
	return all
}

// commonSettings returns the settings that most scenarios have. With the defaults, the clients
// would finish before the first fault, and no server would take a snapshot.
func commonSettings() []setting {
	arrivals := func(t *rapid.T) string {
		return fmt.Sprintf("{dist = %q, rate = %d}", oneOf(t, "poisson", "uniform"),
			25*number(t, 1, 12))
	}
	openLoop := func(t *rapid.T) fragment {
		lanes := someOf(t, 0, key{"workload.lanes_max", integer(1, 5)})
		return set("workload.arrivals", arrivals, lanes...)(t)
	}
	closedLoop := set("workload.think_time", either(duration(10, 60), distribution(100)))
	return []setting{
		set("workload.requests_per_client", literals("20", "40", "60", "100", "10", "1", "0")),
		func(t *rapid.T) fragment { return oneOf(t, closedLoop, closedLoop, openLoop)(t) },
		set("workload.timeout", duration(50, 400)),
		set("workload.retry", either(duration(10, 200), words("off"))),
		set("raft.snapshot_every", either(integer(1, 30), integerOrRange(2, 20))),
		set("raft.trailing_entries", integerOrRange(0, 10)),
	}
}

func (c cluster) clusterSettings() []setting {
	const groups = "groups.count = 3"
	return []setting{
		set("heal", either(words("core", "random", "all"), c.group(c.servers/2+1, c.servers))),
		c.serverTable,
		set("clock.drift", literals(
			between("-0.01", "0.01"), between("-0.1", "0.1"), between("-0.5", "0.5"))),
		set("clock.rho", literals("0.1", "0.5", "0")),
		set("until_leader", boolean),
		set("settle", words("auto", "2m")),
		set("guest.stalls", literals(`{every = 1000, lasts = {min = "1ms", max = "200ms"}}`)),
		set("groups.count", integer(1, 5)),
		set("groups.step", words("0s", "100us"), groups),
		set("groups.heartbeat", words("off", "100ms"), groups),
		set("groups.writes", integer(1, 50), groups),
		set("groups.value_size", integer(1, 1000), groups, "groups.writes = 20"),
		set("groups.one_log", boolean, groups, "groups.writes = 20"),
	}
}

// electionTimeout draws a range of election timeouts. The short ones cause many elections.
func electionTimeout(t *rapid.T) string {
	low := oneOf(t, 150, 100, 60, 400)
	return between(milliseconds(low), milliseconds(2*low))
}

func (c cluster) raftSettings() []setting {
	toggle := literals("false", "true", `"random"`)
	waits := func(t *rapid.T) string {
		return fmt.Sprintf("{n%d = [%s, %s]}", c.index(t)+1, milliseconds(number(t, 150, 200)),
			milliseconds(number(t, 150, 200)))
	}
	return []setting{
		set("raft.reads", words("read_index", "lease", "stale", "random", "any", "log")),
		set("raft.pre_vote", toggle),
		set("raft.check_quorum", toggle),
		set("raft.batch_max", integerOrRange(1, 8)),
		set("raft.snapshot_chunk", either(literals("64", "16", "256"), literals(between(16, 256)))),
		set("raft.election_timeout", electionTimeout),
		set("raft.heartbeat", words("20ms", "10ms", "40ms")),
		set("raft.first_leader", either(words("none"), c.server)),
		set("raft.inflight_max", integerOrRange(1, 5)),
		set("raft.inflight_bytes", integerOrRange(1, 100)),
		set("raft.proposals_max", integerOrRange(1, 30)),
		set("raft.retained_max", integerOrRange(1, 20)),
		set("caller.false_unreachable", duration(5, 200)),
		set("caller.repeat_persisted", duration(5, 200)),
		set("caller.early_timeouts", duration(5, 200)),
		set("caller.distinct_snapshots", boolean),
		set("caller.staggered_snapshots", boolean),
		set("caller.skip_compaction", literals("0.5", "1.0")),
		set("caller.reuse_buffers", boolean),
		set("caller.mixed_limits", boolean),
		set("raft.candidate_timeout", electionTimeout),
		set("raft.waits", waits),
		set("raft.timers", words("hashicorp", "etcd", "standard"), `raft.heartbeat = "10ms"`),
		c.gracefulShutdown,
		set("raft.join_as", words("voter", "learner")),
		set("raft.strict_reconfig_check", boolean),
		set("raft.add_requires", words("quorum", "all")),
		set("raft.join_delay", duration(tick, 800)),
		set("raft.removed_leader", words("steps_down", "transfers")),
		set("raft.roles", words("random", "fixed")),
		func(t *rapid.T) fragment {
			return set("raft.follow_clients", literals("true", `"random"`), c.regions(t))(t)
		},
	}
}

// gracefulShutdown enables graceful shutdown and draws a fault that uses it.
func (c cluster) gracefulShutdown(t *rapid.T) fragment {
	return fragment{"raft.graceful_shutdown = true", table("fault", `do = "restart"`,
		key{"at", instant}.line(t), key{"node", either(words("leader"), c.server)}.line(t),
		key{"for", duration(tick, 800)}.line(t))}
}

func (c cluster) serverTable(t *rapid.T) fragment {
	name := key{"name", c.server}.line(t)
	return fragment{table("server", append([]string{name}, someOf(t, 1,
		key{"priority", integer(0, 3)},
		key{"learner", boolean},
		key{"pre_vote", boolean},
		key{"check_quorum", boolean},
		key{"election_timeout", electionTimeout},
		key{"fsync", distribution(30)},
		key{"tail", tail(300)},
		key{"fsync_blocks", boolean},
		key{"drift", drift},
	)...)...)}
}

func drift(t *rapid.T) string { return oneOf(t, "0.01", "-0.01", "0.1", "-0.1", "0.5", "-0.5") }

// regions draws a line that assigns the first servers and clients to the regions east and west.
func (c cluster) regions(t *rapid.T) string {
	east := 1 + c.index(t)%max(c.servers-1, 1)
	var places []string
	for i := range c.servers {
		region := "west"
		if i < east {
			region = "east"
		}
		places = append(places, fmt.Sprintf("n%d = %q", i+1, region))
	}
	if region := oneOf(t, "west", "east"); c.clients > 0 {
		places = append(places, fmt.Sprintf("c1 = %q", region))
	}
	return "regions = {" + strings.Join(places, ", ") + "}"
}

// linkKeys returns the keys that [network] and [[network.link]] have in common, except for the
// probabilities.
func linkKeys() []key {
	return []key{
		{"latency", either(distribution(20), distribution(100))},
		{"tail", tail(800)},
		{"fifo", boolean},
		{"retransmit", duration(25, 200)},
		{"bandwidth", literals(`"1MB"`, `"100KB"`, `"30KB"`)},
	}
}

func (c cluster) networkSettings() []setting {
	all := []setting{
		set("network.loss", probability("0.01", "0.05", "0.3")),
		set("network.duplicate", probability("0.01", "0.05", "0.3")),
	}
	for _, k := range linkKeys() {
		all = append(all, set("network."+k.name, k.value))
	}
	giveUp := either(duration(50, 500), literals(between(`"50ms"`, `"1s"`)))
	return append(all, set("network.give_up", giveUp), set("network.silent_crashes", boolean),
		c.linkTable)
}

func (c cluster) linkTable(t *rapid.T) fragment {
	var f fragment
	from, to := c.pair(t)
	if regions := c.regions(t); oneOf(t, false, true) {
		from, to, f = `"east"`, `"west"`, fragment{regions}
	}
	ends := fmt.Sprintf(oneOf(t, "between = [%s, %s]", "from = %s\nto = %s"), from, to)
	rate := literals("0.05", "0.3")
	keys := append(linkKeys(), key{"loss", rate}, key{"duplicate", rate})
	return append(f, table("network.link", append([]string{ends}, someOf(t, 1, keys...)...)...))
}

// storageSettings returns the settings of disks. The simulator limits silent damage to a minority.
func storageSettings() []setting {
	rare := literals("0.002", "0.02")
	return []setting{
		set("storage.fsync", either(distribution(10), distribution(60))),
		set("storage.torn", probability("1.0", "0.5")),
		set("storage.reorder", probability("1.0", "0.5")),
		set("storage.lose_unsynced", literals("false", "true")),
		set("storage.tail", tail(300)),
		set("storage.fsync_blocks", boolean),
		set("storage.group_commit", boolean, "storage.fsync_blocks = true"),
		set("storage.serial_writes", literals("true", `"random"`)),
		set("storage.snapshot_file", literals("true", `"random"`)),
		set("storage.rot", literals("0.1", "0.5")),
		set("storage.lost_write", rare),
		set("storage.misdirect", rare),
		set("storage.io_error", rare),
		set("storage.capacity", literals(`"1MB"`, `"16KB"`, `"4KB"`)),
		set("storage.seed", integer(0, 100)),
	}
}

func (c cluster) workloadSettings() []setting {
	mix := func(t *rapid.T) string {
		return fmt.Sprintf("{put = %d, get = %d, delete = %d, write = %d}",
			number(t, 0, 3), number(t, 1, 4), number(t, 0, 3), number(t, 0, 3))
	}
	return []setting{
		set("workload.mix", mix),
		set("workload.keys", literals(`["a"]`, `["a", "b"]`, `{count = 20, dist = "uniform"}`,
			`{count = 20, dist = "zipf", s = 1.0}`)),
		set("workload.route", words("discover", "leader")),
		set("store.sessions_max", integer(1, 8)),
		set("workload.give_up", duration(100, 1000), `workload.retry = "20ms"`),
		set("workload.value_size", literals("16", "100", `{dist = "uniform", min = 1, max = 200}`)),
		set("workload.empty_values", literals("0.2", "1.0")),
		set("workload.after_heal", integer(1, 50)),
		c.script,
	}
}

// script draws one scripted request. The other clients still send random requests.
func (c cluster) script(t *rapid.T) fragment {
	action := oneOf(t, `get = "a"`, "put = \"a\"\nvalue = \"x\"", "write = \"a\"\nvalue = \"y\"",
		`delete = "a"`)
	lines := []string{key{"at", instant}.line(t), key{"client", c.client}.line(t), action}
	lines = slices.Concat(lines, someOf(t, 0, key{"via", c.server}))
	return fragment{"workload.random_others = true", table("workload.script", lines...)}
}
