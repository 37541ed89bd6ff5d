package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"raftkv/sim/internal/operating/logs/lines"
)

const (
	// minDisjoint is the number of servers that two logs with none in common must each name to
	// count as different clusters. Fewer could be two halves of one.
	minDisjoint = 3
	// maxSeparation is the distance in time beyond which no time zones make two logs overlap.
	maxSeparation = 2 * maxZone
)

// A group is a set of streams that share servers.
type group struct {
	streams  []int
	ids      []string
	program  program
	from, to time.Time
	// mixed reports that the streams log a cluster ID mismatch. Two clusters are then one incident.
	mixed bool
}

// A program is the Raft library that wrote a log.
type program uint8

const (
	etcdRaft program = iota + 1
	hashicorpRaft
)

// checkRelated returns an [*UnrelatedError] if the logs come from several clusters.
func checkRelated(log *lines.Log, d dates) error {
	groups := groupsOf(log, d)
	var apart [][]string
	for i := range groups {
		if slices.ContainsFunc(groups, func(g group) bool { return g.isSeparate(&groups[i]) }) {
			apart = append(apart, groups[i].places(log))
		}
	}
	if len(apart) < 2 {
		return nil
	}
	return &UnrelatedError{apart}
}

// An UnrelatedError reports logs of clusters that have no server in common.
type UnrelatedError struct {
	Clusters [][]string // the names of the logs of each cluster
}

// Error lists the logs of the first few clusters.
func (e *UnrelatedError) Error() string {
	var apart []string
	for _, logs := range e.Clusters {
		apart = append(apart, list(logs, ", "))
	}
	return fmt.Sprintf("the logs seem to come from different clusters (%s); "+
		"read one cluster at a time", list(apart, "; "))
}

// isSeparate reports whether two groups are different clusters.
func (g *group) isSeparate(other *group) bool {
	switch {
	case g.mixed && other.mixed:
		return false
	case g.program != 0 && other.program != 0 && g.program != other.program:
		return true
	case len(g.ids) == 0 || len(other.ids) == 0 || slices.ContainsFunc(g.ids, other.names):
		return false // an ID may be truncated or missing
	case len(g.ids) >= minDisjoint && len(other.ids) >= minDisjoint:
		return true
	}
	return g.endsLongBefore(other) || other.endsLongBefore(g)
}

// endsLongBefore reports whether no time zones could make g overlap a later group.
func (g *group) endsLongBefore(later *group) bool {
	return !g.from.IsZero() && later.from.Sub(g.to) > maxSeparation
}

// names reports whether the group has an ID or a prefix of it.
func (g *group) names(id string) bool {
	return slices.ContainsFunc(g.ids, func(own string) bool {
		return strings.HasPrefix(own, id) || strings.HasPrefix(id, own)
	})
}

// groupsOf groups the streams that mention the same server.
func groupsOf(log *lines.Log, d dates) []group {
	all := make([]group, len(log.Streams))
	of := make([]int, len(all)) // an earlier stream of the same group, or the stream itself
	root := func(stream int) int {
		for of[stream] != stream {
			stream = of[stream]
		}
		return stream
	}
	for i := range all {
		of[i] = i
		all[i].streams = []int{i}
	}
	first := make(map[string]int) // the first stream that mentions each name
	for i := range log.Facts {
		f := &log.Facts[i]
		g := &all[f.Stream]
		g.observe(f)
		g.extend(d.complete(f, f.At))
		names := []string{f.Self, f.Peer, f.Leader}
		if f.Kind == lines.PeerAddress && !strings.Contains(f.Text, "://") {
			names = append(names, f.Text) // clusters often share etcd's URLs
		}
		for _, name := range names {
			other, seen := first[name]
			if !seen || name == "" {
				first[name] = f.Stream
				other = f.Stream
				if isID(name) {
					g.ids = append(g.ids, name)
				}
			}
			if a, b := root(other), root(f.Stream); a != b {
				of[max(a, b)] = min(a, b)
			}
		}
	}
	for i, other := range all {
		if g := &all[root(i)]; root(i) != i {
			g.streams = append(g.streams, other.streams...)
			g.ids = append(g.ids, other.ids...)
			g.program = max(g.program, other.program)
			g.mixed = g.mixed || other.mixed
			g.extend(other.from)
			g.extend(other.to)
		}
	}
	return slices.DeleteFunc(all, func(g group) bool { return root(g.streams[0]) != g.streams[0] })
}

// extend adds a time, unless it is zero, to the group's period.
func (g *group) extend(at time.Time) {
	if g.from.IsZero() || (!at.IsZero() && at.Before(g.from)) {
		g.from = at
	}
	if at.After(g.to) {
		g.to = at
	}
}

// observe records the library that logged a fact.
func (g *group) observe(f *lines.Fact) {
	switch f.Kind {
	case lines.NotMember:
		g.mixed = g.mixed || f.Text != ""
	case lines.BecameFollower, lines.BecameCandidate, lines.BecameLeader:
		if strings.Contains(f.Self, ":") {
			g.program = hashicorpRaft
		} else if isID(f.Self) {
			g.program = etcdRaft
		}
	}
}

// places returns the files of a group, or its hosts if all streams are in one file.
func (g *group) places(log *lines.Log) (names nameSet) {
	for _, i := range g.streams {
		s := &log.Streams[i]
		if log.Streams[0].File == log.Streams[len(log.Streams)-1].File && s.Name != "" {
			names = names.with(s.Name)
		} else {
			names = names.with(s.File)
		}
	}
	return names
}

// hostsWithSameID returns hosts whose servers have the same small ID. That indicates several Raft
// groups, as in Dgraph.
func hostsWithSameID(log *lines.Log) nameSet {
	hosts := make(map[string]nameSet)
	for i := range log.Facts {
		number := log.Facts[i].Self
		host := log.Streams[log.Facts[i].Stream].Name
		if host == "" || !isSmallID(number) {
			continue
		}
		hosts[number] = hosts[number].with(host)
		if len(hosts[number]) > 1 {
			return hosts[number]
		}
	}
	return nil
}

// isSmallID reports whether name is a server's number within a group, rather than a unique ID.
func isSmallID(name string) bool {
	return name != "" && !isID(name) && strings.Trim(name, "0123456789") == ""
}

// list joins the first few names with sep.
func list(names []string, sep string) string {
	const most = 6
	if more := len(names) - most; more > 0 {
		names = append(names[:most:most], fmt.Sprintf("%d more", more))
	}
	return strings.Join(names, sep)
}
