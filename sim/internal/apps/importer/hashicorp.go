package importer

import (
	"slices"
	"strconv"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

func consul(c *conversion) {
	const server = `(?:^|[{,])\s*"?server"?\s*[=:]\s*`
	if c.says(server+"false") != nil && c.says(server+"true") == nil {
		c.refuseClient()
	}
	c.multiplied(c.get("raft_multiplier", whole(1, 10), "5"))
	if off := c.get("raft_prevote_disabled", yesNo, "false"); off.on() {
		c.set("pre_vote", false, off.origin)
	} else {
		c.preVote("1.21")
	}
	c.keep("snapshot_every", c.get("raft_snapshot_threshold", whole(1, most), "16384"))
	c.keep("trailing_entries", c.get("raft_trailing_logs", whole(0, most), "10240"))
	c.mention("allow_stale", "any server answers DNS queries, also without a leader. The "+
		`scenario's clients ask the leader; with raft.reads = "stale" they read as DNS does`)
	c.voteless("read_replica non_voting_server")
	c.expect("bootstrap_expect")
}

// refuseClient is for agents, which run Raft only as servers.
func (c *conversion) refuseClient() {
	c.refuse(value{subject: "this is a client"}, "want the files of a server: clients run no Raft")
}

func nomad(c *conversion) {
	const before, after = `(?:^|[{,])\s*"?`, `"?[ :=]*\{`
	if c.says(before+"client"+after) != nil && c.says(before+"server"+after) == nil {
		c.refuseClient()
	}
	by := c.get("raft_multiplier", whole(0, 10), "1")
	by.means = max(1, by.number())
	c.multiplied(by)
	c.preVote("1.9")
	c.keep("snapshot_every", c.get("raft_snapshot_threshold", whole(1, most), "8192"))
	c.keep("trailing_entries", c.get("raft_trailing_logs", whole(0, most), "10240"))
	c.voteless("non_voting_server")
	c.expect("bootstrap_expect")
}

func vault(c *conversion) {
	storage := c.says(`(?:^|[{,])\s*"?storage"?(?: +| *: *\{\s*)"(\w+)`)
	if storage != nil && c.says(`storage"?[ :{]+"?raft`) == nil {
		v := value{subject: "storage: " + storage[1]}
		c.refuse(v, "want raft: Vault runs no Raft with others")
	}
	c.multiplied(c.get("performance_multiplier", whole(1, most), "5"))
	c.preVote("1.18")
	c.keep("snapshot_every", c.get("snapshot_threshold", whole(1, most), "8192"))
	c.keep("trailing_entries", c.get("trailing_logs", whole(0, most), "10240"))
	c.voteless("retry_join_as_non_voter")
	if c.find("leader_api_addr") == nil || c.find("auto_join") != nil {
		c.askServers(usual, "No retry_join lists all servers")
		return
	}
	addresses := c.all("api_addr") // those to join, too
	if c.members(addresses, "retry_join and api_addr"); c.learners > 0 {
		c.servers.Remark = "" // the one without a vote can stand anywhere among them
	}
	if n := len(addresses) - c.learners; n%2 == 0 {
		c.askServers(max(usual, n-1), "retry_join and api_addr list "+strconv.Itoa(n)+", but "+
			"clusters are odd")
	}
}

func rqlite(c *conversion) {
	heard := c.get("raft-heartbeat-timeout raft-timeout", spans, "1s")
	votes := c.get("raft-election-timeout", spans, "1s")
	lease := c.get("raft-leader-lease-timeout", spans, "500ms")
	if lease.span() < 5*ms || heard.span() < lease.span() || votes.span() < heard.span() {
		c.refuse(votes, "want no less than raft-heartbeat-timeout, that no less than "+
			"raft-leader-lease-timeout, and that 5ms or more: rqlite does not start")
	}
	c.hashicorp(heard, votes)
	every := c.get("raft-snap", whole(1, most), "8192")
	c.keep("snapshot_every", every)
	c.set("trailing_entries", every.number()*5/4, "a quarter more than raft-snap")
	c.voteless("raft-non-voter")
	c.expect("bootstrap-expect")
}

// multiplied is for programs that multiply a second for both timeouts.
func (c *conversion) multiplied(by value) {
	by.means = vtime.Duration(by.number()) * second
	c.hashicorp(by, by)
}

// hashicorp writes down what all programs with that library do. A follower looks every one to two
// timeouts whether the last heartbeat is one old, so it waits for up to three. Up to two and a half
// without such steps are as long until the first of several stands for election.
func (c *conversion) hashicorp(heard, votes value) {
	h, e := heard.span(), votes.span()
	c.set("heartbeat", vtime.Scaled(h, 3, 20), heard.origin)
	c.set("election_timeout", between(h, vtime.Scaled(h, 5, 2)), heard.origin)
	c.set("candidate_timeout", between(e, 2*e), votes.origin)
	c.set("reads", "lease", "the leader answers alone, if nobody asks for more")
	c.fix("batch_max", 64)
	c.fix("inflight_max", 2)
}

// expect takes the number of servers from a setting, or from what starts them in Kubernetes. Lists
// of addresses may leave some out.
func (c *conversion) expect(key string) {
	why := "No " + key + " says how many servers there are"
	if c.find(key+" bootstrapExpect") != nil {
		c.count(key+" bootstrapExpect", why)
		return
	}
	if all := c.all("replicas"); len(all) > 1 { // of several programs
		first, _ := whole(1, raft.MaxServers).read(all[0]).(int64)
		c.askServers(max(1, int(first)), "replicas is "+text.Line(strings.Join(all, " and "))+
			", and no "+key+" says which are the servers")
		return
	}
	c.count("replicas", why)
}

// count takes the number of servers from a setting. Without it, it asks for the number.
func (c *conversion) count(names, why string) {
	if c.find(names) == nil {
		c.askServers(usual, why)
		return
	}
	v := c.get(names, whole(1, raft.MaxServers), "3")
	if c.learners > 0 {
		v.origin += ", and this server"
	}
	c.have(int(v.number())+c.learners, v.origin)
}

// all returns the different values of a setting that there can be several of.
func (c *conversion) all(name string) (values []string) {
	c.asked = append(c.asked, name)
	for i := range c.entries {
		if e := &c.entries[i]; e.means(name) && !slices.Contains(values, e.value) {
			values = append(values, e.value)
		}
	}
	return values
}
