package world

import (
	"cmp"
	"slices"

	"raftkv/sim/internal/world/network"
)

// Places returns c.Network.Places, extended by the other clients of each pool that has a region.
// The caller must not modify the result.
func (c *Config) Places() []network.Place {
	var added []network.Place
	number := c.Unpooled()
	for _, pool := range c.Client.Plan.Pools {
		for range pool.Clients {
			number++
			isListed := func(p network.Place) bool { return p.Client == number }
			if pool.Region != "" && !slices.ContainsFunc(c.Network.Places, isListed) {
				added = append(added, network.Place{Client: number, Region: pool.Region})
			}
		}
	}
	if added == nil {
		return c.Network.Places
	}
	all := slices.Concat(c.Network.Places, added)
	slices.SortStableFunc(all, func(a, b network.Place) int {
		return cmp.Compare(a.Client, b.Client)
	})
	return all
}

// RemovePools removes the pools of c, but keeps their clients, each in its region. A region that
// only a disabled pool has disappears with its links.
func (c *Config) RemovePools() {
	n := &c.Network
	n.Places = c.Places()
	c.Client.Plan.Pools = nil
	exists := func(e network.End) bool {
		isThere := func(p network.Place) bool { return p.Region == e.Region }
		return e.Region == "" || slices.ContainsFunc(n.Places, isThere)
	}
	n.Differences = Filter(n.Differences, func(d *network.Difference) bool {
		return exists(d.From) && exists(d.To)
	})
}
