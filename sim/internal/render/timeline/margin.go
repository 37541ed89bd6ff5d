package timeline

import (
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

// margin is how many more servers could fail when that was last told.
type margin struct {
	more  int
	known bool
	stale bool       // something has happened since that may have changed it
	late  vtime.Time // since when it is lower as servers have yet to catch up, and one more; or 0
}

// tellMargin tells that one more failure would be too much, or the present ones are, and when that
// is over. Of what happens in one instant only the outcome counts.
func (s *Story) tellMargin() {
	m := &s.margin
	if !m.stale || s.options.Origin != nil {
		return
	}
	now, soon := s.followed.Margin()
	why := ""
	switch {
	case now == soon:
		m.late = 0
	case m.late == 0:
		m.late = s.now + 1
	}
	if m.stale = m.late != 0 && s.now+1 < m.late.Add(s.options.Patience); m.stale {
		now = soon // unless that lasts
	} else if m.late != 0 {
		why = " until " + names(s.followed.Late()) + pick(s.followed.Late().Len() == 1,
			" catches up", " catch up")
	}
	before, known := m.more, m.known
	m.more, m.known = now, true
	if !known || now == before || min(now, before) > 0 {
		return
	}
	switch {
	case now < 0 && s.followed.Stalled():
		s.tell(ofAll("", "state machine stalled on the leader: no request can complete").wrong())
	case now < 0:
		s.tell(ofAll("", "quorum lost"+why).wrong())
	case now == 0:
		s.tell(ofAll("", "no fault tolerance"+why+
			": one more failure makes the cluster unavailable"))
	default:
		s.tell(ofAll("", s.say("the cluster tolerates %s", text.Count(now, "more failure"))))
	}
}
