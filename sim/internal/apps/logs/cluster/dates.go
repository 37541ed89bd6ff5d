package cluster

import (
	"time"

	"raftkv/sim/internal/apps/logs/lines"
)

// HasYear reports whether a time is from a stamp with its year. Those without one count from year
// 0, and those with a time of day only are of its first day.
func HasYear(at time.Time) bool { return at.Year() >= 1000 }

// HasTime reports whether a time is from a stamp at all. Events of a log without any are of the
// first day, but not of its first moment: the zero time means never.
func HasTime(at time.Time) bool { return at.Sub(time.Time{}).Abs() > 24*time.Hour }

// dates has what the stamps of each stream lack that have no year, and how far the lines are ahead
// of UTC. A stream can have stamps of both kinds: journald's and those of the Raft behind them.
type dates []struct {
	years, days int
	ahead       time.Duration
}

// dated returns a time of a fact as its line has it, with its date.
func (d dates) dated(f *lines.Fact, at time.Time) time.Time {
	lacks := &d[f.Stream]
	if at.IsZero() {
		return at
	}
	if at = at.Add(lacks.ahead); HasYear(at) {
		return at
	}
	return at.AddDate(lacks.years, 0, lacks.days)
}

// datesOf finds out the dates: logs that are read together end at about the same time. Where none
// has the year, it is one behind the zero time, and a leap year.
func datesOf(log *lines.Log) dates {
	lacks, ends := make(dates, len(log.Streams)), make([]time.Time, len(log.Streams))
	var latest time.Time
	for i := range log.Facts {
		if f := &log.Facts[i]; f.Grain > 0 {
			if !HasYear(f.At) {
				ends[f.Stream] = f.At
			}
			if latest.IsZero() || f.At.After(latest) {
				latest = f.At
			}
		}
	}
	if !HasYear(latest) {
		latest = latest.AddDate(4, 0, 0)
	}
	shown := ahead(log)
	for i, end := range ends {
		lacks[i].ahead = shown
		if end.IsZero() {
			continue
		}
		l := &lacks[i]
		l.years = latest.Year() - end.Year()
		if end.Year() == 0 && end.YearDay() == 1 {
			l.days = latest.YearDay() - 1
			l.days += nearest(end.AddDate(l.years, 0, l.days), latest, 24*time.Hour)
		} else {
			l.years += nearest(end.AddDate(l.years, 0, 0), latest, 365*24*time.Hour)
		}
	}
	return lacks
}

// nearest returns 1 or -1 if a time is nearer to another one so many periods later; else 0.
func nearest(at, to time.Time, period time.Duration) int {
	switch apart := to.Sub(at); {
	case apart > period/2:
		return 1
	case apart < -period/2:
		return -1
	}
	return 0
}

// ahead returns how far the times in the lines are ahead of UTC; 0 if the logs differ in that, or
// do not say it.
func ahead(log *lines.Log) time.Duration {
	first := log.Streams[0].Ahead
	for i := range log.Streams {
		if log.Streams[i].Ahead != first {
			return 0
		}
	}
	return first
}
