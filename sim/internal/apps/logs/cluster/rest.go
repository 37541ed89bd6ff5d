package cluster

import (
	"slices"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/lines"
)

// joinRest finds out who wrote the logs that do not say it, as those of hashicorp/raft in JSON. A
// server writes of the others: so the one address that is not in its lines is its own. That is sure
// only if there is a log for each address.
func (d *directory) joinRest(log *lines.Log) {
	if len(d.silent) == 0 {
		return
	}
	if len(d.unclaimed()) < enough && d.hasStranger(log) {
		return
	}
	names := d.namesIn(log)
	for range d.silent {
		free := d.unclaimed()
		if len(free) != len(d.silent) {
			return
		}
		at := slices.IndexFunc(d.silent, func(place string) bool {
			own := free.without(names[place])
			if len(own) == 1 {
				d.join(own[0], place)
			}
			return len(own) == 1
		})
		if at < 0 {
			return
		}
		d.silent = slices.Delete(d.silent, at, at+1)
	}
}

// hasStranger reports whether such a log was written at an address in numbers that no line names,
// though they name others. A host may have several addresses; but if lines name only two servers,
// it is rather a third.
func (d *directory) hasStranger(log *lines.Log) bool {
	for i := range log.Facts {
		if from := log.Facts[i].From; from != "" && slices.Contains(d.silent, d.writers[i]) {
			at := func(name string) bool { return strings.HasPrefix(name, from+":") }
			inNumbers := func(name string) bool { return isSocket(name) && name[0] <= '9' }
			return !slices.ContainsFunc(d.known, at) && slices.ContainsFunc(d.known, inNumbers)
		}
	}
	return false
}

// nameSet is names, each once.
type nameSet []string

func (s nameSet) with(name string) nameSet {
	if slices.Contains(s, name) {
		return s
	}
	return append(s, name)
}

func (s nameSet) without(others nameSet) (rest nameSet) {
	for _, name := range s {
		if !slices.Contains(others, name) {
			rest = append(rest, name)
		}
	}
	return rest
}

// namesIn returns of whom each of those logs tells.
func (d *directory) namesIn(log *lines.Log) map[string]nameSet {
	names := make(map[string]nameSet)
	for i := range log.Facts {
		f, place := &log.Facts[i], d.writers[i]
		if !slices.Contains(d.silent, place) || mayBeOwn(f.Kind) {
			continue
		}
		if f.Peer != "" {
			names[place] = names[place].with(d.find(f.Peer))
		}
		if f.Leader != "" && (f.Kind == lines.LostLeader || f.Kind == lines.Follows) {
			names[place] = names[place].with(d.find(f.Leader))
		}
	}
	return names
}

// mayBeOwn reports whether the peer of such a line may be its writer: that has its own vote, too.
func mayBeOwn(kind lines.Kind) bool {
	return kind == lines.Granted || kind == lines.Located || kind == lines.Removed ||
		kind == lines.Left
}

// MayHaveLog reports whether one of the logs may be that of a server whose log does not seem to be
// here: that log has its writer's address, others have the server's id, and no line has both.
func (c *Cluster) MayHaveLog(id raft.ServerID) bool {
	var others raft.ServerSet
	for i := range c.Events {
		if e := &c.Events[i]; e.writesOf(id) {
			others = others.With(e.Server)
		}
	}
	for i := range c.Servers {
		bothHave := func(is func(string) bool) bool {
			return slices.ContainsFunc(c.Servers[i].IDs, is) &&
				slices.ContainsFunc(c.Servers[id-1].IDs, is)
		}
		if c.Servers[i].Logged && !others.Has(raft.ServerID(i+1)) && !bothHave(isID) &&
			!bothHave(isSocket) {
			return true
		}
	}
	return false
}

// writesOf reports whether an event shows that a server is not its writer.
func (e *Event) writesOf(id raft.ServerID) bool {
	return e.Peer == id && !mayBeOwn(e.Kind) ||
		e.Leader == id && (e.Kind == lines.LostLeader || e.Kind == lines.Follows)
}

// unclaimed returns the servers that lines name, and that no log is known to be of.
func (d *directory) unclaimed() nameSet {
	var all, logged nameSet
	for i, writer := range d.writers {
		if i == 0 || writer != d.writers[i-1] {
			logged = logged.with(d.find(writer))
		}
	}
	for _, name := range d.known {
		all = all.with(d.find(name))
	}
	return all.without(logged)
}
