package explore

import (
	"slices"

	"raftkv/raft"
)

// renaming gives each server the name of another one: it has the new place of each in the cluster.
// What can happen to a cluster can happen to it with other names, too, after as many events.
type renaming [placesMax]uint8

// renamings returns the permutations of the servers that leave each configuration of the scope as
// it is. The first changes nothing, and is the only one of a moment.
func renamings(scope *Scope) []renaming {
	all := []renaming{{0, 1, 2, 3, 4, 5, 6}}
	for last := 1; last < scope.everybody().Len() && scope.moment == nil; last++ {
		for _, r := range all {
			for other := range last {
				swapped := r
				swapped[last], swapped[other] = r[other], r[last]
				all = append(all, swapped)
			}
		}
	}
	for _, voters := range append(scope.Changes[:], raft.Servers(scope.Servers)) {
		all = slices.DeleteFunc(all, func(r renaming) bool {
			for from, to := range r {
				if voters.Has(raft.ServerID(from+1)) != voters.Has(raft.ServerID(to+1)) {
					return true
				}
			}
			return false
		})
	}
	return all
}

// message returns the message that servers with the other names send. The configurations in it
// stay as they are.
func (r *renaming) message(m *raft.Message) raft.Message {
	other := *m
	other.From, other.To = raft.ServerID(r[m.From-1]+1), raft.ServerID(r[m.To-1]+1)
	return other
}

// The renamings are numbers here, too: their places in s.names.

// inputAs returns an input under other names.
func (s *steps) inputAs(in input, names int) input {
	in.Server = s.servers[in.Server].aliases[names]
	switch in.Act {
	case 0:
		in.Number = s.aliases[in.Number][names]
	case transfer, unreachable:
		in.Number = uint32(s.names[names][in.Number])
	}
	return in
}

// clusterAs returns a cluster under other names.
func (s *steps) clusterAs(c *cluster, names int) cluster {
	other := *c
	for at, server := range c.Servers[:s.count] {
		other.Servers[s.names[names][at]] = s.servers[server].aliases[names]
	}
	return other
}

// rename gives the servers of a state the names under which it comes first in a fixed order. So
// states that differ in nothing but names become one. It returns the renaming.
func (s *steps) rename(from *state) (names uint8) {
	first := *from
	for i := 1; i < len(s.names); i++ {
		c := s.clusterAs(&from.Cluster, i)
		order := slices.Compare(c.Servers[:], first.Cluster.Servers[:])
		if order > 0 {
			continue
		}
		messages := make([]uint32, len(from.Messages))
		for at, m := range from.Messages {
			messages[at] = s.aliases[m][i]
		}
		slices.Sort(messages)
		if order < 0 || slices.Compare(messages, first.Messages) < 0 {
			first, names = state{c, messages}, uint8(i)
		}
	}
	*from = first
	return names
}
