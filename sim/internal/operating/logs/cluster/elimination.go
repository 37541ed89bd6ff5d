package cluster

import (
	"slices"

	"raftkv/sim/internal/operating/logs/lines"
)

// joinByElimination identifies the writers of anonymous logs, such as hashicorp/raft's JSON. A
// server logs about its peers, so the one server that its log omits is the writer. This is valid
// only if there is a log for every server, and none is a short excerpt without a start.
func (d *directory) joinByElimination(log *lines.Log) {
	const longestExcerpt = 500 // lines
	names := d.namesIn(log)
	short := nameSet(d.anonymous)
	for i := range log.Facts {
		if f := &log.Facts[i]; f.Kind == lines.Restored || f.Line > longestExcerpt {
			short = short.without(d.writers[i : i+1])
		}
	}
	if len(log.Gaps) > 0 || len(short) > 0 {
		return
	}

	for range d.anonymous {
		free, logged := d.unclaimed()
		if len(free) != len(d.anonymous) || len(logged) < minDisjoint {
			return
		}
		at := slices.IndexFunc(d.anonymous, func(place string) bool {
			own := free.without(names[place])
			if len(own) == 1 {
				d.join(own[0], place)
			}
			return len(own) == 1
		})
		if at < 0 {
			return
		}
		d.anonymous = slices.Delete(d.anonymous, at, at+1)
	}
}

// namesIn returns the peers that each anonymous log mentions.
func (d *directory) namesIn(log *lines.Log) map[string]nameSet {
	names := make(map[string]nameSet)
	for i := range log.Facts {
		f := &log.Facts[i]
		place := d.writers[i]
		mayBeOwn := f.Kind == lines.GrantReceived || f.Kind == lines.PeerAddress ||
			f.Kind == lines.MemberRemoved // the peer can be the writer itself
		if !slices.Contains(d.anonymous, place) || mayBeOwn {
			continue
		}
		if f.Peer != "" {
			names[place] = names[place].with(d.find(f.Peer))
		}
		if f.Leader != "" && (f.Kind == lines.LeaderLost || f.Kind == lines.BecameFollower) {
			names[place] = names[place].with(d.find(f.Leader))
		}
	}
	return names
}

// unclaimed divides the known servers into those without a log and those with one.
func (d *directory) unclaimed() (free, logged nameSet) {
	for _, writer := range d.writers {
		logged = logged.with(d.find(writer))
	}
	for _, name := range d.known {
		free = free.with(d.find(name))
	}
	return free.without(logged), logged
}
