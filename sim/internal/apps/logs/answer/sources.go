package answer

import (
	"fmt"
	"slices"
	"time"

	"raftkv/raft"
	"raftkv/sim/internal/apps/logs/cluster"
	"raftkv/sim/internal/apps/logs/lines"
	"raftkv/sim/internal/text"
)

// Sources returns what the answer is known from: the servers whose logs are missing, and how the
// clocks were set right.
func (a *Answer) Sources(c *cluster.Cluster) (all []string) {
	t := a.teller(c)
	for i := range c.Servers {
		if s := &c.Servers[i]; s.Logged {
			all = append(all, t.clockOf(s)...)
		}
	}
	if !c.Anew.IsZero() {
		all = append(all, "the cluster was made anew at "+t.clock(c.Anew)+", with empty disks: "+
			"what was before is left out. To read that, give only the logs until then")
	}
	if c.Omitted > 0 {
		all = append(all, fmt.Sprintf("they tell more than there is room for: %d lines of long "+
			"ago are left out", c.Omitted))
	}
	if c.Torn {
		all = append(all, "messages arrive before they are sent, however the clocks are set: so "+
			"none is set right, and the order of what happened at two servers is not sure")
	}
	if missing := a.missingLogs(c); missing != 0 {
		all = append(all, "the log of "+t.names(missing)+" is not here")
	}
	return all
}

// missingLogs returns the servers of the cluster whose logs were not given.
func (a *Answer) missingLogs(c *cluster.Cluster) (missing raft.ServerSet) {
	for i := range c.Servers {
		id := raft.ServerID(i + 1)
		if !c.Servers[i].Logged && !a.elsewhere(id) && !c.MayHaveLog(id) {
			missing = missing.With(id)
		}
	}
	return missing
}

// elsewhere reports whether a server is of another cluster.
func (a *Answer) elsewhere(id raft.ServerID) bool {
	return slices.ContainsFunc(a.Remarks, func(r Remark) bool {
		return r.Kind == lines.Foreign && r.Peer == id && r.Reason != ""
	})
}

// clockOf returns what was wrong with the clock of a server.
func (t *teller) clockOf(s *cluster.Server) (all []string) {
	if s.Clock.Zone != 0 {
		all = append(all, fmt.Sprintf("the clock of %s shows another time zone, %s: that is set "+
			"right", s.Name, apart(s.Clock.Zone)))
	}
	if s.Clock.Ahead != 0 {
		all = append(all, fmt.Sprintf("the clock of %s was %s%s: that is set right, by %s",
			s.Name, apart(s.Clock.Ahead), exact(s.Clock.Exact),
			text.Count(s.Clock.Pairs, "message")))
	}
	for _, step := range s.Clock.Steps {
		way := "forwards"
		if step.By < 0 {
			way = "back"
		}
		all = append(all, fmt.Sprintf("the clock of %s went %s by %s%s at about %s: the times "+
			"from then on are set right", s.Name, way, span(step.By.Abs()), exact(step.Exact),
			t.clock(step.At)))
	}
	return all
}

func apart(ahead time.Duration) string {
	if ahead < 0 {
		return span(-ahead) + " behind"
	}
	return span(ahead) + " ahead"
}

func exact(by time.Duration) string {
	if by == 0 {
		return " at least"
	}
	return fmt.Sprintf(" (± %s)", span(by))
}
