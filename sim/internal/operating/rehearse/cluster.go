package rehearse

import (
	"fmt"
	"slices"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/scenario"
)

// clusterKeys lists the keys and tables that describe a cluster rather than what happens to it.
var clusterKeys = []string{
	"num_nodes", "protocol", "raft", "regions", "network", "storage", "clock", "server", "groups",
	"store", "guest", "workload.timeout", "workload.retry", "workload.retry_max",
}

func isClusterKey(key string) bool {
	return slices.ContainsFunc(clusterKeys, func(k string) bool {
		return strings.HasPrefix(key+".", k+".")
	})
}

// ClusterOf returns "key=value" overrides that make a maintenance plan run on the cluster of s.
// They cover the servers, settings, disks, network, and client timeouts. Keys that s does not set
// keep the plan's values.
func ClusterOf(s scenario.Resolved) (set []string) {
	s.Scenario = s.Copy()
	s.Cluster.RemovePools()
	var tables []string
	changed := s.Changed()
	// These two settings take effect only with a suitable route.
	needsRoute := s.Cluster.Client.RetryMax != 0 || s.Cluster.Server.Raft.FollowerReads
	for _, one := range s.Settings() {
		table := strings.Trim(one.Table, "[]")
		path := one.Path()
		switch {
		// Regions refer to clients by name, so a scenario with regions must also pass on the number
		// of clients, including those of its pools.
		case path == "num_clients" && len(s.Cluster.Network.Places) > 0:
			set = append(set, fmt.Sprintf("%s=%d", path, s.Cluster.Clients))
		case path == "workload.route" && needsRoute:
			set = append(set, path+"="+one.Value)
		case !isClusterKey(path):
		case strings.HasPrefix(one.Table, "[["):
			if !slices.Contains(tables, table) {
				tables = append(tables, table)
			}
		case path == "num_nodes", s.Says(table, one.Key), slices.Contains(changed, one):
			set = append(set, path+"="+one.Value)
		}
	}
	for _, table := range tables {
		set = append(set, arrayOf(s.Scenario, table))
	}
	return set
}

// arrayOf returns the override that sets an array of tables, such as fault, to its value in s.
func arrayOf(s *scenario.Scenario, table string) string {
	var elements []string
	for _, part := range s.Parts() {
		if element, ok := strings.CutPrefix(part, table+" = "); ok {
			elements = append(elements, element)
		}
	}
	return table + "=[" + strings.Join(elements, ", ") + "]"
}

// Resize returns the overrides that adapt a plan to a cluster of n servers, or nil if the plan
// needs none. Steps for servers that the cluster lacks are omitted. Resize fails if the plan
// depends on the cluster size in any other way.
func Resize(plan *scenario.Scenario, n int) (set []string, err error) {
	s := plan.Copy()
	was := s.Cluster.Servers
	if n == was {
		return nil, nil
	}

	errSize := fmt.Errorf("the plan %s requires %s, but the cluster has %d; add -set "+
		"num_nodes=%d, or edit a copy of the plan", s.Name, text.Count(was, "server"), n, was)
	if len(s.Cluster.Network.Places) > 0 {
		return nil, errSize
	}

	lacking := raft.Servers(was) &^ raft.Servers(n)
	faults := s.Cluster.Faults
	s.Cluster.Faults = nil
	for i := range faults {
		f := &faults[i]
		named := f.Node.Servers
		switch {
		case named&^raft.Servers(was) != 0: // the names of new servers depend on the size
			return nil, errSize
		case named&lacking == 0:
			s.Cluster.Faults = append(s.Cluster.Faults, *f)
		case named&^lacking != 0, f.Do.ChangesMembership():
			return nil, errSize
		default:
			passTrigger(f, faults)
		}
	}

	if len(s.Cluster.Faults) == len(faults) {
		return nil, nil
	}
	return []string{arrayOf(s, "fault")}, nil
}

// passTrigger gives the start condition of an omitted step to the faults that wait for it.
func passTrigger(omitted *fault.Fault, all []fault.Fault) {
	for i := range all {
		if f := &all[i]; omitted.Name != "" && f.After == omitted.Name {
			f.At = omitted.At
			f.After = omitted.After
			f.When = omitted.When
			f.Wait += omitted.Wait
		}
	}
}

// Override returns the "key=value" overrides in set followed by those in more. If a key appears in
// both lists, only the override in more is kept.
func Override(set, more []string) []string {
	return append(slices.DeleteFunc(slices.Clone(set), func(one string) bool {
		key, _, _ := strings.Cut(one, "=")
		return slices.ContainsFunc(more, func(other string) bool {
			return strings.HasPrefix(other, key+"=")
		})
	}), more...)
}
