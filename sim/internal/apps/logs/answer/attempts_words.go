package answer

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/text"
)

// matters reports whether an attempt is worth a line: that of a server which loses one election to
// another is not, unless it could not have won. One that unseats a leader has a part in the
// leader's line.
func (t *teller) matters(a *Attempt) bool {
	unseats := slices.ContainsFunc(t.near(a.From), func(l Leadership) bool {
		return l.End.Cause == Outranked && l.End.By == a.Server && !a.From.After(l.To)
	})
	return t.times(a) > 2 || t.times(a) > 0 && !unseats && (a.Open || a.Ahead != 0)
}

// times returns how often a server tried: as its own log says, or else those of the others.
func (t *teller) times(a *Attempt) int {
	if t.Servers[a.Server-1].Logged {
		return a.Times
	}
	return a.moments
}

func (t *teller) attempt(a *Attempt) string {
	often := ""
	if n := t.times(a); n > 1 {
		often = " " + text.Count(n, "time")
	}
	said := " asked" + often + " for votes"
	if a.asked && !a.stood {
		said = " asked" + often + " whether it could become leader"
	}
	why, end := t.whyVain(a), ", and was not elected"
	switch {
	case a.Won:
		end = ", until it won"
	case a.Open && often == "" && why == "":
		end = ". The logs end before the result"
	case !t.Servers[a.Server-1].Logged:
		end = ", and no line says that it won"
	case a.Open:
		end = ", and had not won when the logs end"
	}
	return t.name(a.Server) + said + t.inTerms(a) + end + why
}

func (t *teller) inTerms(a *Attempt) string {
	switch {
	case a.Last > a.First:
		return fmt.Sprintf(", in terms %d to %d", a.First, a.Last)
	case a.Last != 0 && a.stood:
		return fmt.Sprintf(" in term %d", a.Last)
	}
	return ""
}

// whyVain returns why somebody was not elected, after a colon; "" where no line says it.
func (t *teller) whyVain(a *Attempt) string {
	if a.Times > 3 && a.moments == 1 && a.Unreached == 0 && a.latest.Sub(a.From) > 3*t.Timeout() {
		return ": " + t.unanswered() // what it hears later, and all at once, is no reason
	}
	var why []string
	if a.Left {
		why = append(why, "it had left the cluster, so no leader sent it heartbeats any more")
	}
	if a.Ahead != 0 {
		behind := "its log was older than that of "
		if a.Behind > 0 {
			behind = fmt.Sprintf("its log was %s behind that of ", entries(a.Behind))
		}
		why = append(why, behind+t.names(a.Ahead))
	}
	if a.Heard != 0 {
		why = append(why, t.names(a.Heard)+" still heard a leader")
	}
	if a.Voted != 0 {
		why = append(why, t.names(a.Voted)+" had voted for another")
	}
	if a.Unlisted != 0 {
		why = append(why, "it was no member of the cluster for "+t.names(a.Unlisted))
	}
	if a.For != 0 {
		why = append(why, t.names(a.For)+" voted for it")
	}
	if a.Unreached != 0 {
		unreached := "it did not reach " + t.names(a.Unreached)
		if len(a.Reasons) > 0 {
			unreached += " (" + strings.Join(a.Reasons, ", ") + ")"
		}
		why = append(why, unreached)
	}
	if len(why) == 0 && !a.Answered && a.Times > 1 {
		why = append(why, t.unanswered())
	}
	if len(why) == 0 {
		return ""
	}
	return ": " + strings.Join(why, "; ")
}

// unanswered says what it means that a candidate's log has no answers: only etcd writes them all.
func (t *teller) unanswered() string {
	if t.IsEtcd() {
		return "nobody answered it in time"
	}
	return "why is in no line"
}
