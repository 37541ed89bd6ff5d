package importer

import (
	"slices"
	"strings"

	"raftkv/sim/internal/vtime"
)

func etcd(c *conversion) {
	if found := c.find("config-file"); found != nil {
		only := *found // what is deleted is cleared
		c.entries = slices.DeleteFunc(c.entries, func(e entry) bool { return e.place != inFile })
		if c.find("data-dir initial-cluster heartbeat-interval election-timeout") == nil {
			v := value{subject: "config-file: " + only.value, entry: &only}
			c.refuse(v, "want that file too: etcd reads no other settings then")
		}
	}
	beat := c.get("heartbeat-interval", millis, "100")
	c.etcdTimers(beat, c.get("election-timeout", millis, "1000"))
	if c.find("pre-vote") != nil {
		c.keep("pre_vote", c.get("pre-vote", yesNo, "true"))
	} else {
		c.preVote("3.5")
	}
	if c.since("3.6") {
		c.set("snapshot_every", 100, "from 3.6 on, whatever snapshot-count says")
	} else {
		c.keep("snapshot_every", c.orDefault("snapshot-count", "100000"))
	}
	c.mention("unsafe-no-fsync", "a power loss can lose writes that were acknowledged. The "+
		"scenario syncs; storage.lie_sync = 1 is a disk that does not")
	c.mention("force-new-cluster", "whenever this member starts, it becomes the whole cluster. "+
		"The scenario leaves that out; lost-majority shows what it loses")
	c.etcdLog()
	c.etcdMembers()
}

// etcdTimers: etcd counts time in heartbeats.
func (c *conversion) etcdTimers(beat, wait value) {
	if wait.span() < 5*beat.span() || wait.span() > 50*second {
		c.refuse(wait, "want five heartbeats of "+beat.span().String()+" or more, and at "+
			"most 50s: "+c.title+" does not start")
	}
	c.keep("heartbeat", beat)
	c.set("election_timeout", ticks(beat.span(), int64(wait.span()/beat.span())),
		c.origins(wait, beat))
}

// ticks returns how long a server waits that draws from n to 2n-1 ticks. The first has begun before
// the last heartbeat came.
func ticks(tick vtime.Duration, n int64) string {
	return between(tick*vtime.Duration(n-1), tick*vtime.Duration(2*n-1))
}

func (c *conversion) etcdLog() {
	c.set("reads", "read_index", "linearizable, as etcd reads if nobody asks for less")
	const kept = "snapshot-catchup-entries snapshot-catch-up-entries"
	c.keep("trailing_entries", c.orDefault(kept, "5000"))
	c.fix("inflight_max", 512)
	c.fix("inflight_bytes", 512<<20)
}

// orDefault returns a number for which 0 stands for the default.
func (c *conversion) orDefault(names, preset string) value {
	k := whole(0, most)
	v := c.get(names, k, preset)
	if v.number() == 0 {
		v.means = k.read(preset)
	}
	return v
}

// etcdMembers counts the names in name=url,name=url: one that comes twice has two addresses.
func (c *conversion) etcdMembers() {
	var names []string
	list := c.find("initial-cluster")
	if list != nil {
		for one := range strings.SplitSeq(list.value, ",") {
			name, _, ok := strings.Cut(strings.TrimSpace(one), "=")
			if ok && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	if len(names) == 0 {
		c.askServers(usual, "No initial-cluster says how many members there are")
		return
	}
	c.members(names, "initial-cluster, "+c.at(list))
	if len(names) == 1 {
		c.askServers(1, "initial-cluster names one member. The first of several often names "+
			"itself alone, as with kubeadm")
	}
}
