package incident

import (
	"cmp"
	"slices"
	"time"

	"raftkv/sim/internal/operating/logs/lines"
)

// An Outage is a period in which too many voters were down for a quorum.
type Outage struct {
	From, To *Event // To is nil if the outage lasts until the logs end
	Down     []*Downtime
	Members  Membership
	// Gap is nil unless the outage is only possible, because a server may have run during that gap.
	Gap *lines.Gap
}

// findOutages finds the periods in which the downtimes of voters overlap and leave no quorum.
func (a *analyzer) findOutages() {
	var down []*Downtime
	for _, d := range a.Downtimes {
		m := a.MembershipAt(d.From.At)
		down = slices.DeleteFunc(append(down, d), func(x *Downtime) bool {
			return m == nil || !m.Voters.Has(x.Server) || x.isOverAt(d.From.At)
		})
		if m == nil || m.Size-len(down) >= m.Quorum() {
			continue
		}
		// The outage ends when enough of these servers are back.
		slices.SortStableFunc(down, func(x, y *Downtime) int { return compareEnds(x.To, y.To) })
		o := Outage{d.From, down[m.Quorum()-(m.Size-len(down))-1].To, slices.Clone(down), *m, nil}
		if a.Forced != nil && a.Forced.At.After(o.From.At) && compareEnds(a.Forced, o.To) < 0 {
			o.To = a.Forced
		}
		if a.ElectedBetween(o.From, o.To) {
			continue // some server had come back unnoticed
		}
		if n := len(a.Outages); n > 0 && compareEnds(d.From, a.Outages[n-1].To) < 0 {
			a.Outages[n-1].To = o.To
		} else {
			a.Outages = append(a.Outages, o)
		}
	}

	for i, o := range a.Outages {
		a.Outages[i].Gap = a.Cluster.GapIn(o.From, o.To)
	}
}

// ElectedBetween reports whether a leader was elected after from and before to, which may be nil.
func (in *Incident) ElectedBetween(from, to *Event) bool {
	return slices.ContainsFunc(in.Leaderships, func(l *Leadership) bool {
		return l.Elected() && l.Start.At.After(from.At) && compareEnds(l.Start, to) < 0
	})
}

// compareEnds orders events by time, with nil last.
func compareEnds(x, y *Event) int {
	never := &Event{At: time.Unix(1<<40, 0)}
	return cmp.Or(x, never).At.Compare(cmp.Or(y, never).At)
}
