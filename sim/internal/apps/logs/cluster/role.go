package cluster

import (
	"slices"
	"strings"
	"time"

	"raftkv/sim/internal/apps/logs/lines"
)

// joinLeaders identifies servers by what the logs say about leaders.
func (d *directory) joinLeaders(log *lines.Log) {
	d.joinByLocalAddress(log)
	led := make([]*lines.Fact, len(log.Streams)) // the writer's own election
	for i := range log.Facts {
		switch f := &log.Facts[i]; f.Kind {
		case lines.LeaderAnnounced:
			// An announcement right after the writer's own election names the writer.
			l := led[f.Stream]
			isOwn := l != nil && f.At.Sub(l.At) <= time.Second && !isAddress(f.Leader)
			if isOwn && !d.hasAddress(f.Leader) {
				d.join(d.writers[i], f.Leader)
				d.nickname[f.Leader] = f.Leader
			}
		case lines.BecameFollower, lines.BecameCandidate:
			led[f.Stream] = nil
		case lines.BecameLeader:
			led[f.Stream] = f
		}
	}
}

// hasAddress reports whether an address or ID of the named server is known.
func (d *directory) hasAddress(name string) bool {
	return slices.ContainsFunc(d.known, func(other string) bool {
		return isAddress(other) && d.find(other) == d.find(name)
	})
}

// joinByLocalAddress identifies the writer of an anonymous log by the local address in its
// connection errors.
func (d *directory) joinByLocalAddress(log *lines.Log) {
	for i := range log.Facts {
		from, place := log.Facts[i].LocalAddress, d.writers[i]
		if from == "" || !slices.Contains(d.anonymous, place) {
			continue
		}
		var own nameSet
		for _, name := range d.known {
			if at := strings.LastIndex(name, ":"); at >= 0 && name[:at] == from {
				own = own.with(d.find(name))
			}
		}
		if len(own) == 1 && !slices.Contains(d.writers, own[0]) {
			d.join(own[0], place)
			d.anonymous = slices.DeleteFunc(d.anonymous, func(s string) bool { return s == place })
		}
	}
}
