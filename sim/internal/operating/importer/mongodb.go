package importer

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/operating/importer/source"
	"raftkv/sim/internal/operating/importer/syntax"
	"raftkv/sim/internal/vtime"
)

// A member is an element of the members array of a replica set.
type member struct {
	host                     string
	priority, votes, arbiter value
}

var reconfiguration = regexp.MustCompile(`(?m)^[^#/\n]*\brs\.(add|addArb|remove|reconfig)\(`)

// addedMembers returns a member with default settings for each line that calls rs.add or rs.addArb.
func (c *conversion) addedMembers() (members []member) {
	for _, file := range c.files {
		for _, call := range reconfiguration.FindAllStringSubmatch(file.Text, raft.MaxServers) {
			m := c.memberOf(nil, nil)
			m.host = "added by rs." + call[1]
			if call[1] == "addArb" {
				m.arbiter = value{parsed: true, origin: "rs.addArb"}
				m.priority = value{parsed: vtime.Duration(0), origin: m.arbiter.origin}
			}
			if strings.HasPrefix(call[1], "add") {
				members = append(members, m)
			}
		}
	}
	return members
}

func mongodb(c *conversion) {
	own := c.text(c.clusterName)
	c.sources = slices.DeleteFunc(slices.Clone(c.sources), func(s *source.Source) bool {
		id := c.view(s).text("_id") // a directory may hold the scripts of all shards
		return id != own && own != "" && id != "" && !strings.ContainsAny(own+id, "${")
	})
	setting := func(key string) string { return "settings." + key + " config.settings." + key }
	c.setValue("heartbeat", c.get(setting("heartbeatIntervalMillis"), milliseconds, "2000"))
	v := c.get(setting("electionTimeoutMillis"), milliseconds, "10000")
	c.set("election_timeout", between(v.duration(), vtime.Scaled(v.duration(), 23, 20)), v.origin)
	c.set("snapshot_every", "off", "the oplog is limited by size")
	handoff := c.get("setParameter.enableElectionHandoff --enableElectionHandoff", boolean, "true")
	if c.since("4.0") {
		c.setValue("graceful_shutdown", handoff)
	}
	for _, s := range c.sources {
		if s.IsValues && source.IsStandalone(s.Documents[0].Root) {
			c.rejectCluster("these values select a standalone MongoDB, which holds no elections")
		}
	}
	members, list := c.replicaSet()
	if len(members) == 0 {
		if c.find(c.clusterName+" replicaSetName $MONGODB_REPLICA_SET_MODE") == nil {
			c.assumeRaft("The servers form a replica set. No file names one, and a standalone " +
				"server holds no elections.")
		}
		const reason = "No file lists the members of a replica set."
		c.countDeployed(reason)
		if c.deployment.replicas != nil { // arbiters are not replicas
			c.assumeServers(c.deployment.servers, reason)
		}
		return
	}
	members = append(members, c.addedMembers()...)
	var hosts []string
	for _, m := range members {
		hosts = append(hosts, m.host)
	}
	c.countMembers(hosts, &list)
	if len(c.errors) > 0 {
		return
	}
	for i, file := range c.files {
		if reconfiguration.MatchString(file.Text) || len(c.reader.Files[i].Conditional) > 0 {
			c.assumeServers(len(hosts), "A script or template may change the list of members.")
		}
	}
	c.setPriorities(members)
}

// mountedScripts returns the places of the scripts that any container mounts. Only one of them has
// the members and timeouts, and a health check, a job, or a person may run it.
func (c *conversion) mountedScripts() (all []string) {
	for _, s := range c.reader.Sources {
		for _, m := range s.Mounts {
			for _, place := range c.placesOf(m) {
				all = append(all, place+"/*.js", place+"/*.sh")
				if ext := path.Ext(m.Key); ext == ".js" || ext == ".sh" {
					all = append(all, place)
				}
			}
		}
	}
	return all
}

// replicaSet returns the members of the replica set, and the setting that lists them.
func (c *conversion) replicaSet() (members []member, list source.Setting) {
	c.watched = append(c.watched, "members.priority", "members.arbiterOnly")
	id := ""
	for _, s := range c.sources {
		for _, d := range s.Documents {
			n := d.Root.Get("members", "config.members", "mongodb_members")
			if d.Root.Is(syntax.List) {
				n = d.Root
			}
			if n.Get("host") == nil {
				continue
			}
			next := d.Root.Get("_id", "config._id").Text()
			if members != nil && !sameName(next, id) {
				c.rejectCluster("found several replica sets; import one at a time")
				return nil, list
			}
			id = next
			list = d.Setting(n)
			members = nil
			list.Key = "members"
			for _, item := range n.Children {
				members = append(members, c.memberOf(&d, item))
			}
		}
	}
	return members, list
}

// sameName reports whether two names are equal, regardless of braces around variables.
func sameName(a, b string) bool {
	unbrace := strings.NewReplacer("{", "", "}", "")
	return unbrace.Replace(a) == unbrace.Replace(b)
}

// priority can be a fraction. It is parsed as a number of seconds, to avoid floating point.
var priority = valueType{"a number from 0 to 1000", func(text string) any {
	if n, err := vtime.ParseDuration(text + "s"); err == nil && n <= 1000*second {
		return n
	}
	return nil
}}

func (c *conversion) memberOf(d *source.Document, n *syntax.Node) member {
	field := func(key string, t valueType, defaultText string) value {
		if n.Get(key) == nil {
			return value{parsed: t.parse(defaultText), origin: "the default " + key}
		}
		s := d.Setting(n.Get(key))
		c.resolve(&s)
		return c.parse(&s, t, t.parse(defaultText))
	}
	m := member{
		n.Get("host").Text(), field("priority", priority, "1"), field("votes", integer(0, 1), "1"),
		field("arbiterOnly", boolean, "false"),
	}
	if m.arbiter.isTrue() {
		m.priority = value{parsed: vtime.Duration(0), origin: m.arbiter.origin}
	}
	return m
}

// setPriorities sets which members are learners, and the priorities of the others. Only the order
// of priorities matters, in MongoDB as in scenarios.
func (c *conversion) setPriorities(members []member) {
	order := []vtime.Duration{0}
	for _, m := range members {
		order = append(order, m.priority.duration())
	}
	slices.Sort(order)
	order = slices.Compact(order)

	var voters, arbiters, passive int
	for i, m := range members {
		if m.votes.number() == 0 {
			c.setForServer(i, "learner", "true", m.votes.origin)
			continue
		}
		rank := slices.Index(order, m.priority.duration())
		if rank != 1 {
			c.setForServer(i, "priority", strconv.Itoa(rank), m.priority.origin)
		}
		voters++
		if m.arbiter.isTrue() {
			arbiters++
		} else if rank == 0 {
			passive++
		}
	}

	if voters == 0 {
		c.reject(members[0].votes, "want at least one voting member")
	}
	c.compareToWitnesses(voters, arbiters, passive)
}

// compareToWitnesses explains how arbiters and passive (priority 0) members differ from the
// witnesses that represent them. A difference that changes the prediction is a caveat.
func (c *conversion) compareToWitnesses(voters, arbiters, passive int) {
	const leads = "In the scenario, a member with priority 0 becomes leader if no other member " +
		"can. In MongoDB, it never does."
	const stores = "In the scenario, an arbiter stores data, so some writes succeed that MongoDB " +
		"would not acknowledge."
	c.onlyOne = voters > 1 && voters-arbiters-passive == 1
	switch {
	case c.onlyOne:
		c.caveats = append(c.caveats, leads)
		return
	case arbiters > 0 && voters-arbiters-1 <= voters/2:
		c.caveats = append(c.caveats, "This holds only for w: 1. Writes with w: majority block "+
			"until the old leader returns. "+stores)
	case arbiters > 0:
		c.warn(stores)
	}
	if arbiters+passive > 0 {
		c.warn(leads)
	}
}
