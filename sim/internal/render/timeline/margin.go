package timeline

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

// margin tracks how many more server failures the cluster tolerates.
type margin struct {
	tolerated int
	known     bool
	stale     bool // the margin may have changed since it was last computed
	// lagSince is 1ns after the time at which lagging servers first reduced the fault tolerance.
	// The offset lets 0 mean that no lagging server reduces it.
	lagSince vtime.Time
}

// printMargin prints a line when the cluster loses or regains its fault tolerance or its quorum. It
// ignores states that last for no virtual time.
func (s *Printer) printMargin() {
	m := &s.margin
	if !m.stale || s.options.Origin != nil || s.cluster.BlackBox {
		return
	}

	now, soon := s.cluster.Margin()
	switch {
	case now == soon:
		m.lagSince = 0
	case m.lagSince == 0:
		m.lagSince = s.now + 1
	}
	m.stale = m.lagSince != 0 && s.now+1 < m.lagSince.Add(s.options.LagGrace)

	why := ""
	deaf := s.cluster.DeafLeader()
	switch {
	case m.stale:
		now = soon // ignore lagging servers and a deaf leader during the grace period
	case m.lagSince == 0:
	case deaf != raft.None:
		why = ": " + deaf.String() + " cannot commit, but its heartbeats prevent an election"
	default:
		why = " until " + names(s.cluster.Lagging()) + pick(s.cluster.Lagging().Len() == 1,
			" catches up", " catch up")
	}

	before := m.tolerated
	known := m.known
	m.tolerated = now
	m.known = true
	if !known || now == before || min(now, before) > 0 {
		return
	}

	switch {
	case now < 0 && s.cluster.Stalled():
		s.print(clusterRow("",
			"state machine stalled on the leader: no request can complete").alert())
	case now < 0:
		s.print(clusterRow("", "quorum lost"+why).alert())
	case now == 0:
		s.print(clusterRow("", "no fault tolerance"+why+
			": one more failure makes the cluster unavailable"))
	default:
		s.print(clusterRow("",
			s.sprintf("the cluster tolerates %s", text.Count(now, "more failure"))))
	}
}
