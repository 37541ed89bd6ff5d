package importer

import (
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/vtime"
)

// kafka is its controllers. A follower waits a fixed time since its last fetch; those of several
// are up to half a second apart, after which the leader answers a fetch without news.
func kafka(c *conversion) {
	zoo := c.find("zookeeper.connect")
	if zoo != nil && c.find("process.roles controller.quorum.voters") == nil {
		v := value{entry: zoo, subject: zoo.key}
		c.refuse(v, "want process.roles: with ZooKeeper, Kafka runs no Raft")
	}
	fetch := c.get("controller.quorum.fetch.timeout.ms", millis, "2000")
	votes := c.get("controller.quorum.election.timeout.ms", millis, "1000")
	back := c.get("controller.quorum.election.backoff.max.ms", millis, "1000")
	apart, origin := 500*ms, "fixed in Kafka"
	if fetch.span() <= apart {
		apart, origin = fetch.span()/2, "assumed: half of the fetch timeout"
		c.notes = append(c.notes, fetch.origin+": a leader without news answers a fetch after "+
			"500ms, so an idle cluster may elect again and again. In the scenario it has news")
	}
	c.set("heartbeat", apart, origin)
	c.set("election_timeout", between(fetch.span(), fetch.span()+apart), fetch.origin)
	c.set("candidate_timeout", between(votes.span(), 2*votes.span()+back.span()),
		c.origins(votes, back))
	c.preVote("4.0")
	c.set("snapshot_every", "off", "Kafka counts bytes, and few are written")
	if voters := c.find("controller.quorum.voters"); voters != nil {
		c.members(strings.Split(voters.value, ","), "controller.quorum.voters, "+c.at(voters))
		return
	}
	c.askServers(usual, "No controller.quorum.voters lists the controllers")
}

// tikv is one region, of which there are as many replicas as PD says.
func tikv(c *conversion) {
	some, any := whole(1, 10_000), whole(0, 10_000)
	tick := c.get("raft-base-tick-interval", spans, "1s")
	beats := c.get("raft-heartbeat-ticks", some, "2")
	wait := c.get("raft-election-timeout-ticks", some, "10")
	least := c.get("raft-min-election-timeout-ticks", any, "0")
	most := c.get("raft-max-election-timeout-ticks", any, "0")
	low, high := least.number(), most.number()
	if low == 0 {
		low = wait.number()
	}
	if high == 0 {
		high = 2 * wait.number()
	}
	if wait.number() <= beats.number() || low < wait.number() || high <= low {
		c.refuse(wait, "want more than raft-heartbeat-ticks, no more than the min-, and that less "+
			"than the max-election-timeout-ticks: TiKV does not start")
	}
	t := tick.span()
	c.set("heartbeat", t*vtime.Duration(beats.number()), c.origins(beats, tick))
	c.set("election_timeout", between(t*vtime.Duration(low-1), t*vtime.Duration(high-1)),
		c.origins(wait, least, most, tick))
	c.keep("pre_vote", c.get("prevote", yesNo, "true"))
	c.set("reads", "lease", "the leader answers alone")
	c.keepMessages("inflight_max", c.get("raft-max-inflight-msgs", whole(1, 16_384), "256"))
	log := c.get("raft-log-gc-count-limit", whole(2, 1<<30), "196608")
	c.keep("snapshot_every", log)
	c.set("trailing_entries", log.number()/2, "half of the log stays")
	c.count("max-replicas", "max-replicas of PD says how many a region has")
}

// pd has an etcd 3.5 in it, and names of its own for the timers.
func pd(c *conversion) {
	c.etcdTimers(c.get("tick-interval", spans, "500ms"), c.get("election-interval", spans, "3s"))
	c.keep("pre_vote", c.get("enable-prevote", yesNo, "true"))
	c.keep("snapshot_every", c.orDefault("snapshot-count", "100000"))
	c.etcdLog()
	c.etcdMembers()
}

func cockroach(c *conversion) {
	some := whole(1, 10_000)
	tick := c.get("COCKROACH_RAFT_TICK_INTERVAL", spans, "500ms")
	beats := c.get("COCKROACH_RAFT_HEARTBEAT_INTERVAL_TICKS", some, "2")
	wait := c.get("COCKROACH_RAFT_ELECTION_TIMEOUT_TICKS", some, "4")
	c.set("heartbeat", tick.span()*vtime.Duration(beats.number()), c.origins(beats, tick))
	c.set("election_timeout", ticks(tick.span(), wait.number()), c.origins(wait, tick))
	check := c.get("COCKROACH_RAFT_ENABLE_CHECKQUORUM", yesNo, "true")
	if c.keep("check_quorum", check); check.on() {
		c.set("reads", "lease", "the holder of a range's lease answers alone")
		c.notes = append(c.notes, "a new leader also waits for the end of the old lease, which "+
			"scenarios leave out: it takes longer")
	}
	messages := c.get("COCKROACH_RAFT_MAX_INFLIGHT_MSGS", whole(1, most), "128")
	c.keepMessages("inflight_max", messages)
	c.count("num_replicas", "num_replicas of its zone says how many replicas a range has")
}

// rabbitmq has no heartbeats: a follower stands soon after its connection to the leader has broken.
func rabbitmq(c *conversion) {
	c.fix("election_timeout", "101ms..600ms")
	c.fix("candidate_timeout", "1s..2s")
	batch := c.get("quorum_queue.max_append_entries_rpc_batch_size", whole(1, most), "16")
	c.keepMessages("batch_max", batch)
	size := c.get("quorum_queue.initial_cluster_size", whole(1, raft.MaxServers), "3")
	c.have(int(size.number()), size.origin)
}

func nats(c *conversion) {
	c.fix("heartbeat", "1s")
	c.fix("election_timeout", "4s..9s")
	c.set("pre_vote", false, "NATS has none")
	c.fix("batch_max", 512)
	c.fix("snapshot_every", 65_536)
	c.count("num_replicas", "num_replicas says how many replicas a stream has")
}

// redpanda looks every one to one and a half timeouts whether the last heartbeat is one old.
func redpanda(c *conversion) {
	c.keep("heartbeat", c.get("raft_heartbeat_interval_ms", millis, "150"))
	v := c.get("election_timeout_ms", millis, "1500")
	c.set("election_timeout", between(v.span(), vtime.Scaled(v.span(), 9, 4)), v.origin)
	c.set("candidate_timeout", between(v.span(), vtime.Scaled(v.span(), 3, 2)), v.origin)
	const replicas = "default_topic_replications"
	c.count(replicas, replicas+" says how many replicas a topic has")
}

func scylla(c *conversion) {
	c.fix("heartbeat", "100ms")
	c.fix("election_timeout", "1100ms..2s")
	c.fix("snapshot_every", 1024)
	c.fix("trailing_entries", 200)
	c.askServers(usual, "seeds are no list of all nodes")
}
