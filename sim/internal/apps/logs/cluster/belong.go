package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"raftkv/sim/internal/apps/logs/lines"
)

const (
	// enough is how many servers two logs must name, and have none in common, to be of two
	// clusters: fewer may be two halves of one.
	enough = 3
	// asunder is how far apart in time logs are that cannot be of the same events, whatever their
	// clocks show.
	asunder = 2 * mostZone
)

// group is logs of one cluster, as far as the names in them show it.
type group struct {
	streams  []int
	ids      []string
	program  program
	from, to time.Time
	// mixed says that lines tell of servers of another cluster: then an operator took them for one,
	// and that they are not is what happened.
	mixed bool
}

// program is what wrote a log.
type program uint8

const (
	ofEtcd program = iota + 1
	ofOthers
)

// belong returns an [*UnrelatedError] if the logs come from several clusters.
func belong(log *lines.Log, d dates) error {
	groups := groupsOf(log, d)
	var apart [][]string
	for i := range groups {
		if slices.ContainsFunc(groups, func(g group) bool { return g.apart(&groups[i]) }) {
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
		apart = append(apart, list(logs))
	}
	const most = 5
	if more := len(apart) - most; more > 0 {
		apart = append(apart[:most], fmt.Sprintf("%d more", more))
	}
	return fmt.Sprintf("these logs do not belong together, for they have no server in common: "+
		"%s. Read those of one cluster at a time", strings.Join(apart, "; "))
}

// apart reports whether two groups are of two clusters.
func (g *group) apart(other *group) bool {
	if g.mixed && other.mixed {
		return false
	}
	if g.program != 0 && other.program != 0 && g.program != other.program {
		return true
	}
	if len(g.ids) == 0 || len(other.ids) == 0 || slices.ContainsFunc(g.ids, other.names) {
		return false // an id may be cut off, or be missing
	}
	if len(g.ids) >= enough && len(other.ids) >= enough {
		return true
	}
	return !g.from.IsZero() && !other.from.IsZero() &&
		(g.from.Sub(other.to) > asunder || other.from.Sub(g.to) > asunder)
}

// names reports whether a group has an id, or the beginning of it.
func (g *group) names(id string) bool {
	return slices.ContainsFunc(g.ids, func(own string) bool {
		return strings.HasPrefix(own, id) || strings.HasPrefix(id, own)
	})
}

// groupsOf puts logs together that name the same server.
func groupsOf(log *lines.Log, d dates) (groups []group) {
	all := make([]group, len(log.Streams))
	of := make([]int, len(all)) // an earlier stream of the same group, or the stream itself
	root := func(stream int) int {
		for of[stream] != stream {
			stream = of[stream]
		}
		return stream
	}
	for i := range all {
		of[i], all[i].streams = i, []int{i}
	}
	first := make(map[string]int) // the stream that first has a name
	var latest [4]string
	for i := range log.Facts {
		f := &log.Facts[i]
		g := &all[f.Stream]
		g.observe(f, d.dated(f, f.At))
		for j, name := range [...]string{f.Self, f.Peer, f.Leader, addressIn(f)} {
			if name == "" || name == latest[j] && i > 0 && log.Facts[i-1].Stream == f.Stream {
				continue
			}
			latest[j] = name
			other, seen := first[name]
			if !seen {
				first[name], other = f.Stream, f.Stream
				if isID(name) {
					g.ids = append(g.ids, name)
				}
			}
			if a, b := root(other), root(f.Stream); a != b {
				of[max(a, b)] = min(a, b)
			}
		}
	}
	for i := range all {
		if r := root(i); r != i {
			all[r].join(&all[i])
		}
	}
	for i := range all {
		if root(i) == i {
			groups = append(groups, all[i])
		}
	}
	return groups
}

// addressIn returns the address that a line has beside an id, if it is one that servers of two
// clusters rarely share: etcd's ids tell more.
func addressIn(f *lines.Fact) string {
	if f.Kind == lines.Located && !strings.Contains(f.Text, "://") {
		return f.Text
	}
	return ""
}

// observe learns from a line when it was, and of which program.
func (g *group) observe(f *lines.Fact, at time.Time) {
	if g.from.IsZero() || !at.IsZero() && at.Before(g.from) {
		g.from = at
	}
	if at.After(g.to) {
		g.to = at
	}
	switch f.Kind {
	case lines.Foreign:
		g.mixed = g.mixed || f.Text != ""
	case lines.Follows, lines.Stands, lines.Leads:
		if strings.Contains(f.Self, ":") {
			g.program = ofOthers
		} else if isID(f.Self) && !strings.Contains(f.Self, "-") {
			g.program = ofEtcd
		}
	}
}

func (g *group) join(other *group) {
	g.streams = append(g.streams, other.streams...)
	g.ids = append(g.ids, other.ids...)
	g.program = max(g.program, other.program)
	g.mixed = g.mixed || other.mixed
	if g.from.IsZero() || !other.from.IsZero() && other.from.Before(g.from) {
		g.from = other.from
	}
	if other.to.After(g.to) {
		g.to = other.to
	}
}

// places returns where the lines of a group stand: in which files, or whose they are in one.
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

// namesakes returns hosts whose servers have the same number: each Raft of Dgraph counts from 1.
func namesakes(log *lines.Log) nameSet {
	hosts := make(map[string]nameSet)
	for i := range log.Facts {
		number, host := log.Facts[i].Self, log.Streams[log.Facts[i].Stream].Name
		if host == "" || number == "" || isID(number) || strings.Trim(number, "0123456789") != "" {
			continue
		}
		if hosts[number] = hosts[number].with(host); len(hosts[number]) > 1 {
			return hosts[number]
		}
	}
	return nil
}

// list returns names as people list them.
func list(names []string) string {
	const most = 6
	if more := len(names) - most; more > 0 {
		names = append(names[:most:most], fmt.Sprintf("%d more", more))
	}
	if len(names) == 1 {
		return names[0]
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " and " + names[last]
}
