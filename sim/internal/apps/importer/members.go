package importer

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/vtime"
)

// typed is a number as the shell of MongoDB can print it.
var typed = regexp.MustCompile(`^(?:Double|Int32|Long|NumberInt|NumberLong)\((\d+)\)$`)

func mongodb(c *conversion) {
	for i := range c.entries {
		c.entries[i].value = typed.ReplaceAllString(c.entries[i].value, "$1")
	}
	c.keep("heartbeat", c.get("heartbeatIntervalMillis", millis, "2000"))
	v := c.get("electionTimeoutMillis", millis, "10000")
	c.set("election_timeout", between(v.span(), vtime.Scaled(v.span(), 23, 20)), v.origin)
	c.set("snapshot_every", "off", "the oplog is as long as its bytes allow")
	members := c.membersOfMongo()
	if len(members) == 0 {
		c.askServers(usual, "No members are listed")
		return
	}
	var hosts []string
	for _, m := range members {
		hosts = append(hosts, m["host"].value)
	}
	c.members(hosts, "members")
	c.preferences(members)
}

// ofMember are the keys with which a member of MongoDB can begin.
var ofMember = regexp.MustCompile(`^(_id|arbiterOnly|buildIndexes|hidden|host|priority|` +
	`secondaryDelaySecs|slaveDelay|tags|votes)$`)

// membersOfMongo returns the settings of each member, by their keys.
func (c *conversion) membersOfMongo() (all []map[string]*entry) {
	c.asked = append(c.asked, "host", "priority", "votes", "arbiterOnly")
	for i := range c.entries {
		e := &c.entries[i]
		if e.first && ofMember.MatchString(e.key) {
			all = append(all, map[string]*entry{})
		}
		if len(all) > 0 {
			all[len(all)-1][e.key] = e
		}
	}
	var hosts []string
	return slices.DeleteFunc(all, func(m map[string]*entry) bool {
		if m["host"] == nil || slices.Contains(hosts, m["host"].value) {
			return true
		}
		hosts = append(hosts, m["host"].value)
		return false
	})
}

// priorities can be fractions, which are read as those of seconds.
var priorities = kind{"a number from 0 to 1000", func(text string) any {
	if n, err := vtime.ParseDuration(text + "s"); err == nil && 0 <= n && n <= 1000*second {
		return n
	}
	return nil
}}

// preferences writes down which members have no vote, and which are wanted as leaders more or less
// than others. Only the order of priorities counts, in MongoDB as in scenarios.
func (c *conversion) preferences(members []map[string]*entry) {
	wanted, order := make([]value, len(members)), []vtime.Duration{0}
	for i, m := range members {
		wanted[i] = value{means: second}
		if e := m["priority"]; e != nil {
			wanted[i] = c.read(e, priorities, wanted[i].means)
		}
		if isArbiter(m) {
			wanted[i] = value{means: vtime.Duration(0), origin: c.origin(m["arbiterOnly"])}
		}
		order = append(order, wanted[i].span())
	}
	slices.Sort(order)
	order = slices.Compact(order)
	votes := func(m map[string]*entry) bool { return m["votes"] == nil || m["votes"].value != "0" }
	if !slices.ContainsFunc(members, votes) {
		e := members[0]["votes"]
		c.refuse(value{entry: e, subject: e.subject()}, "want a member with a vote")
	}
	var voters, arbiters, passive int
	for i, m := range members {
		if !votes(m) {
			c.own(i, "learner", "true", c.origin(m["votes"]))
			continue
		}
		rank := slices.Index(order, wanted[i].span())
		if rank != 1 {
			c.own(i, "priority", strconv.Itoa(rank), wanted[i].origin)
		}
		if voters++; isArbiter(m) {
			arbiters++
		} else if rank == 0 {
			passive++
		}
	}
	c.unlikeWitnesses(voters, arbiters, passive)
}

func isArbiter(member map[string]*entry) bool {
	return member["arbiterOnly"] != nil && member["arbiterOnly"].value == "true"
}

// unlikeWitnesses says how arbiters and passive members, which have priority 0, differ from the
// witnesses that they become: in the first lines if that changes what a crash of the leader does.
func (c *conversion) unlikeWitnesses(voters, arbiters, passive int) {
	const leads = "a member of priority 0 leads while nobody else can; in MongoDB it never does"
	const stores = "an arbiter has data, so writes go on that MongoDB would not acknowledge"
	switch c.onlyOne = voters-arbiters-passive == 1; {
	case c.onlyOne:
		c.caveat = " Runs of the scenario are answered sooner: there " + leads + "."
		return
	case arbiters > 0 && voters-arbiters-1 <= voters/2:
		c.caveat = " That holds for w: 1 only: writes with w: majority wait until the leader is " +
			"back. In the scenario " + stores + "."
	case arbiters > 0:
		c.notes = append(c.notes, "in the scenario "+stores)
	}
	if arbiters+passive > 0 {
		c.notes = append(c.notes, "in the scenario "+leads)
	}
}

// own writes down what differs on one server, which are counted from 0.
func (c *conversion) own(server int, key, literal, origin string) {
	one := toml.Setting{Table: "[[server]]", Element: server, Key: "name"}
	one.Value = toml.Quote(fmt.Sprintf("n%d", server+1))
	c.raft = append(c.raft, one)
	one.Key, one.Value, one.Comment = key, literal, origin
	c.raft = append(c.raft, one)
}

// voteless writes down whether the server of these files has no vote. It is n1 then, and comes to
// those that the files count.
func (c *conversion) voteless(names string) {
	if v := c.get(names, yesNo, "false"); v.on() {
		c.learners = 1
		c.own(0, "learner", "true", v.origin+", of this server")
	}
}
