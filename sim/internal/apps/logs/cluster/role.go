package cluster

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"raftkv/sim/internal/apps/logs/lines"
)

// joinLeaders finds names of one server in who leads.
func (d *directory) joinLeaders(log *lines.Log) {
	d.joinConnected(log)
	d.joinSilent(log)
	elected := make([]string, len(log.Streams))  // the latest that its lines name
	led := make([]*lines.Fact, len(log.Streams)) // how it came to lead itself
	for i := range log.Facts {
		f := &log.Facts[i]
		name := elected[f.Stream]
		switch f.Kind {
		case lines.SeesLeader:
			// A server that has just won an election can only mean itself.
			l := led[f.Stream]
			isOwn := l != nil && f.At.Sub(l.At) <= time.Second && !isAddress(f.Leader)
			if elected[f.Stream] = f.Leader; isOwn && !d.hasAddress(f.Leader) {
				d.join(d.writers[i], f.Leader)
				d.called[f.Leader] = f.Leader
			}
		case lines.LostLeader:
			// Consul has a leader's name when it is elected, and its address when it is lost.
			if name != "" && !isAddress(name) && isAddress(f.Leader) && !d.hasAddress(name) {
				d.join(f.Leader, name)
				d.called[name] = name
			}
			elected[f.Stream] = ""
		case lines.Follows, lines.Stands, lines.Leads:
			elected[f.Stream], led[f.Stream] = "", nil
			if f.Kind == lines.Leads {
				led[f.Stream] = f
			}
		}
	}
}

// hasAddress reports whether an address or an id of a server is known.
func (d *directory) hasAddress(name string) bool {
	return slices.ContainsFunc(d.known, func(other string) bool {
		return isAddress(other) && d.find(other) == d.find(name)
	})
}

// joinConnected finds out who wrote a log that does not say it by the connections that failed: they
// have the writer's address at one end.
func (d *directory) joinConnected(log *lines.Log) {
	for i := range log.Facts {
		from, place := log.Facts[i].From, d.writers[i]
		if from == "" || !slices.Contains(d.silent, place) {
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
			d.silent = slices.DeleteFunc(d.silent, func(s string) bool { return s == place })
		}
	}
}

// joinSilent finds out who wrote a log that does not say it, but has what only a leader writes: the
// leader that it names, or else the one that others hear meanwhile, is its own server. That is not
// sure if it also followed another.
func (d *directory) joinSilent(log *lines.Log) {
	type role struct {
		leaders  nameSet
		from, to time.Time // in which it leads
		other    bool
	}
	roles := make(map[string]*role)
	for _, place := range d.silent {
		roles[place] = new(role)
	}
	for i := range log.Facts {
		f, r := &log.Facts[i], roles[d.writers[i]]
		if r == nil {
			continue
		}
		switch f.Kind {
		case lines.Unreached:
			if f.Took > 0 {
				r.from, r.to = cmp.Or(r.from, f.At), cmp.Or(f.Until, f.At)
			}
		case lines.Follows, lines.Stands, lines.Leads, lines.SeesLeader, lines.LostLeader,
			lines.NoQuorum, lines.Outranked:
			r.other = true
		}
		if f.Leader != "" {
			r.leaders = r.leaders.with(f.Leader)
		}
	}
	names := d.namesIn(log)
	d.silent = slices.DeleteFunc(d.silent, func(place string) bool {
		r := roles[place]
		if r.other || r.from.IsZero() {
			return false
		}
		if len(r.leaders) == 0 {
			r.leaders = heardBetween(log, r.from, r.to)
		}
		known := len(r.leaders) == 1 && !slices.Contains(d.writers, r.leaders[0]) &&
			!slices.Contains(names[place], d.find(r.leaders[0]))
		if known {
			d.join(r.leaders[0], place)
		}
		return known
	})
}

// heardBetween returns the leaders for whom servers refuse their votes between two moments.
func heardBetween(log *lines.Log, from, to time.Time) (leaders nameSet) {
	for i := range log.Facts {
		f := &log.Facts[i]
		if f.Kind == lines.Ignores && f.Leader != "" && !f.At.Before(from) && !f.At.After(to) {
			leaders = leaders.with(f.Leader)
		}
	}
	return leaders
}
