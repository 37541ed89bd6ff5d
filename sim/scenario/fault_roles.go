package scenario

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/network"
)

// roleNames lists the roles that can stand for a server in nodes, groups, and link.
var roleNames = []string{"leader", "follower"}

// A member is an element of nodes or of a group, or an end of a link. Only one field is set.
type member struct {
	party network.Party
	role  fault.Roles
}

func memberSchema() toml.JSONSchema {
	return toml.AnyOf(toml.JSONSchema{"enum": roleNames}, party.Schema)
}

func (m member) String() string {
	if m.role.Len() > 0 {
		return m.role.Names(0)
	}
	return m.party.String()
}

// readMember parses a role, or the name of a server or a client.
func readMember(r *toml.Reader, n *toml.Node) (member, bool) {
	switch n.Value {
	case "leader":
		return member{role: fault.Roles{Leader: true}}, true
	case "follower":
		return member{role: fault.Roles{Followers: 1}}, true
	}
	p, ok := readFaultParty(r, n, roleNames...)
	return member{party: p}, ok
}

// fewestServers returns the lowest number of servers that names and roles can stand for together.
// The leader may be among the names, but a follower is not.
func fewestServers(r *toml.Reader, named raft.ServerSet, roles fault.Roles) int {
	return max((named&^outsiders(r)).Len()+roles.Followers, roles.Len())
}

// checkFollowers rejects a fault that needs more followers than the cluster can have.
func checkFollowers(r *toml.Reader, n *toml.Node, f *fault.Fault) {
	roles := f.Roles()
	if roles.Followers == 0 || r.SkipCrossChecks {
		return
	}
	roles.Leader = true // one server is no follower, even if the fault does not affect it
	needed := fewestServers(r, f.NamedServers(), roles)
	if lists := n.ChildrenNamed("nodes", "groups", "link"); needed > serverCount(r) {
		r.Errorf(lists[0].ValueAt, `%s needs %d servers, but the cluster has %d; each "follower" `+
			"is a different server, which the fault does not name",
			lists[0].Key, needed, serverCount(r))
	}
}
