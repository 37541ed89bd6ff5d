package cluster

import (
	"slices"
	"time"

	"raftkv/sim/internal/operating/logs/lines"
)

// HasYear reports whether a time comes from a timestamp with a year. Timestamps without one count
// from year 0, and those without a date are on its first day.
func HasYear(at time.Time) bool { return at.Year() >= 1000 }

func hasDate(at time.Time) bool { return HasYear(at) || at.YearDay() > 1 }

// HasTime reports whether a time comes from a timestamp. The events of a log without timestamps are
// shortly after the zero time, which itself means never.
func HasTime(at time.Time) bool { return at.Sub(time.Time{}).Abs() > 24*time.Hour }

// dates holds, for each stream, what to add to its timestamps: the years and days if they lack
// them, and the UTC offset. One stream can have timestamps with and without a year.
type dates []struct {
	years, days int
	ahead       time.Duration
}

// complete returns a time of f in the logs' time zone, with a full date.
func (d dates) complete(f *lines.Fact, at time.Time) time.Time {
	if at.IsZero() {
		return at
	}
	at = at.Add(d[f.Stream].ahead)
	if HasYear(at) {
		return at
	}
	return at.AddDate(d[f.Stream].years, 0, d[f.Stream].days)
}

// datesOf infers missing dates by assuming that all logs end at about the same time. If no log has
// a year, it uses year 4, a leap year.
func datesOf(log *lines.Log) dates {
	lacks := make(dates, len(log.Streams))
	ends := make([]time.Time, len(log.Streams))
	var latest time.Time
	for i := range log.Facts {
		f := &log.Facts[i]
		if f.Resolution > 0 && !HasYear(f.At) {
			ends[f.Stream] = f.At
		}
		if f.Resolution > 0 && (latest.IsZero() || f.At.After(latest)) {
			latest = f.At
		}
	}
	if !HasYear(latest) {
		latest = latest.AddDate(4, 0, 0)
	}

	shown := commonUTCOffset(log)
	for i, end := range ends {
		l := &lacks[i]
		l.ahead = shown
		if end.IsZero() {
			continue
		}
		l.years = latest.Year() - end.Year()
		if end.Year() == 0 && end.YearDay() == 1 {
			l.days = latest.YearDay() - 1
			l.days += nearestPeriod(end.AddDate(l.years, 0, l.days), latest, 24*time.Hour)
		} else {
			l.years += nearestPeriod(end.AddDate(l.years, 0, 0), latest, 365*24*time.Hour)
		}
	}
	return lacks
}

// nearestPeriod returns the number of periods, from -1 to 1, that brings at closest to to.
func nearestPeriod(at, to time.Time, period time.Duration) int {
	return max(-1, min(int(to.Sub(at).Round(period)/period), 1))
}

// commonUTCOffset returns the UTC offset of all streams that have times, or 0 if they differ.
func commonUTCOffset(log *lines.Log) time.Duration {
	isDated := func(s lines.Stream) bool { return s.UTCOffset != 0 || s.Last != nil }
	first := log.Streams[max(0, slices.IndexFunc(log.Streams, isDated))].UTCOffset
	differs := func(s lines.Stream) bool { return isDated(s) && s.UTCOffset != first }
	if slices.ContainsFunc(log.Streams, differs) {
		return 0
	}
	return first
}
