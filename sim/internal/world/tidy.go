package world

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/world/client"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/network"
)

// Tidy removes what refers to servers or clients that do not exist any more, since something else
// was removed. With a fault there may go a server that it would have added, to which others refer.
func (c *Config) Tidy() {
	for servers := 0; servers != c.Identities(); {
		servers = c.Identities()
		c.keepThose(raft.Servers(servers))
	}
	c.FollowClients = c.FollowClients && len(c.Network.Places) > 0
}

// keepThose removes what refers to other servers, or to clients that do not exist.
func (c *Config) keepThose(servers raft.ServerSet) {
	there := func(ids ...raft.ServerID) bool {
		return !slices.ContainsFunc(ids, func(id raft.ServerID) bool {
			return id != raft.None && !servers.Has(id)
		})
	}
	c.Own = Kept(c.Own, func(o *Own) bool { return there(o.Server) })
	c.Waits = Kept(c.Waits, func(w *Waits) bool { return there(w.Server) })
	c.Client.Script = Kept(c.Client.Script, func(r *client.Scripted) bool {
		if !there(r.Via) {
			r.Via = raft.None
		}
		return r.Client <= c.Clients
	})
	c.Network.Exceptions = Kept(c.Network.Exceptions, func(e *network.Exception) bool {
		return there(e.From.Server, e.To.Server) && max(e.From.Client, e.To.Client) <= c.Clients
	})
	c.Network.Places = Kept(c.Network.Places, func(p *network.Place) bool {
		return there(p.Server) && p.Client <= c.Clients
	})
	c.Network.Differences = Kept(c.Network.Differences, func(d *network.Difference) bool {
		return there(d.From.Server, d.To.Server)
	})
	c.Faults = Kept(c.Faults, func(f *fault.Fault) bool {
		named := f.Node.Servers
		for _, group := range f.Groups {
			named |= group
		}
		return there(f.From, f.To, f.When.Server) && named&^servers == 0
	})
}

// Kept returns a copy of the list with the elements for which keep is true; keep may change them.
func Kept[E any](list []E, keep func(*E) bool) (rest []E) {
	for _, e := range list {
		if keep(&e) {
			rest = append(rest, e)
		}
	}
	return rest
}
