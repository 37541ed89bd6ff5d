package study

import (
	"fmt"

	"raftkv/sim/internal/stats"
)

// downtime is the measure that clients cannot make longer by asking the wrong server.
const downtime = "downtime"

// ownTime returns how much of what was measured of a cell is the clients' own time: a leader was
// there, and they waited for another server, or thought. It is 0 if that is little, or not known.
func (r *Report) ownTime(cell int) float64 {
	row := &r.Rows[cell]
	if !row.fits() {
		return 0
	}
	switch r.By.Name {
	case Usual:
	case "longest", "p99": // there an answer has waited for a silent server only if it was retried
		if row.Scenario.Cluster.Client.Retry == 0 {
			return 0
		}
	default:
		return 0
	}
	outage, _ := MeasureNamed(Usual)
	without, _ := MeasureNamed(downtime)
	own := row.Estimates[outage.index()].Mean - row.Estimates[without.index()].Mean
	if value := r.mean(cell); own > little*value && own <= value {
		return own
	}
	return 0
}

func (r *Report) mean(cell int) float64 { return r.Rows[cell].Estimates[r.By.index()].Mean }

// isBlurred reports whether the clients' own time hides which cell is best: there is much of it in
// the choice, or in another that might be as good without. An only one has no other to hide.
func (r *Report) isBlurred() bool {
	for i := range r.Rows {
		if i == r.choice || !r.Rows[i].fits() {
			continue
		}
		if own := r.ownTime(i); r.ownTime(r.choice) > 0 ||
			own > 0 && r.mean(i)-own <= (1+little)*r.mean(r.choice) {
			return true
		}
	}
	return false
}

// ownTimeInWords names the setting for which much of what was measured is the clients' own time,
// and what to measure instead; "" if that is nowhere so.
func (r *Report) ownTimeInWords() string {
	most := 0
	for i := range r.Rows {
		if r.ownTime(i) > r.ownTime(most) {
			most = i
		}
	}
	own := r.ownTime(most)
	if own == 0 {
		return ""
	}
	with, s := "", r.scaleOf(r.By)
	if len(r.Rows) > 1 {
		with = " of " + r.label(most)
	}
	return fmt.Sprintf("The %s%s includes %s in which a leader was available but no client "+
		"sent it a request. To exclude that time, compare by net unavailability (-by "+
		"%s).", r.By.noun, with,
		s.withUnit(stats.Estimate{Mean: own}, false), downtime)
}
