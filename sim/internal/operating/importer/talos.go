package importer

import (
	"slices"

	"raftkv/sim/internal/operating/importer/source"
)

func (c *conversion) isTalos() bool {
	return slices.ContainsFunc(c.sources, func(s *source.Source) bool { return s.IsTalos })
}

// withPatches appends Talos patches to the sources of each instance. If there is only one, and the
// patches set different host names, it returns a copy for each host with only that host's patches.
func withPatches(all []instance, patches []*source.Source) []instance {
	hosts, _ := groupBy(patches, func(s *source.Source) string { return s.Hostname })
	if len(all) > 1 || len(hosts) < 2 {
		for i := range all {
			all[i].sources = slices.Concat(all[i].sources, patches)
		}
		return all
	}
	for i, host := range hosts {
		own := slices.DeleteFunc(slices.Clone(patches), func(s *source.Source) bool {
			return s.Hostname != "" && s.Hostname != host.name
		})
		hosts[i].sources = slices.Concat(all[0].sources, own)
	}
	return hosts
}

// raisePatchedTimeout returns the election timeout to simulate. If it is too short for etcd only
// because Talos files were merged, raisePatchedTimeout warns and returns the shortest valid one.
// For compatibility, files that are valid alone are not an error.
func (c *conversion) raisePatchedTimeout(heartbeat, election value) value {
	shortest := 5 * heartbeat.duration()
	if election.duration() >= shortest || c.trial != "" || !c.isTalos() || !c.mergesValidFiles() {
		return election
	}
	c.warn("etcd does not start with the patches applied: %s is less than 5 heartbeat intervals "+
		"of %s. The scenario uses %s.", election.origin, heartbeat.duration(), shortest)
	election.parsed = shortest
	election.origin += ", raised to 5 heartbeat intervals"
	return election
}

// mergesValidFiles reports whether c merges several machine configurations or patches, each of
// which is valid without the others.
func (c *conversion) mergesValidFiles() bool {
	var merged, shared []*source.Source
	for _, s := range c.sources {
		if s.IsProcess || s.IsTalos {
			merged = append(merged, s)
		} else {
			shared = append(shared, s)
		}
	}
	return len(merged) > 1 && !slices.ContainsFunc(merged, func(s *source.Source) bool {
		alone := c.view(append(slices.Clone(shared), s)...)
		alone.convert(alone)
		return len(alone.errors) > 0
	})
}
