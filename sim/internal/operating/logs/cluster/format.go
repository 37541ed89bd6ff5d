package cluster

import (
	"fmt"
	"strings"
	"time"
)

// FormatTime formats a time as precisely as the logs state it. It includes the date if the logs
// span several days, and the year if they span several years.
func (c *Cluster) FormatTime(at time.Time) string {
	if !HasTime(at) {
		return "--:--:--"
	}
	layout := "15:04:05.000"
	if c.Resolution >= time.Second {
		layout = "15:04:05"
	}
	switch {
	case HasYear(at) && (at.Year() != c.Start.Year() || at.Year() != c.End.Year()):
		layout = "2006-01-02 " + layout
	case !hasDate(at):
	case at.YearDay() != c.Start.YearDay() || at.YearDay() != c.End.YearDay():
		layout = "Jan 2 " + layout
	}
	return at.Format(layout)
}

// ISOTime formats a time in ISO 8601, without a year or a date that the logs lack. It has an offset
// only if all logs state the same nonzero one. ISOTime returns "" for a line without a time.
func (c *Cluster) ISOTime(at time.Time) string {
	layout := "2006-01-02T15:04:05.000"
	switch {
	case !HasTime(at):
		return ""
	case !hasDate(at):
		layout = "T15:04:05.000"
	case !HasYear(at):
		layout = "--01-02T15:04:05.000"
	case c.UTCOffset != 0:
		zone := time.FixedZone("", int(c.UTCOffset/time.Second))
		at = at.Add(-c.UTCOffset).In(zone)
		layout += "-07:00"
	}
	return at.Format(layout)
}

// ParseTime parses a time such as 14:30, 14:30:05, or 2026-12-21T14:30. A time of day refers to its
// first occurrence in the logs.
func (c *Cluster) ParseTime(s string) (time.Time, error) {
	const day = 24 * time.Hour
	iso := strings.Replace(s, " ", "T", 1)
	if at, err := time.Parse(time.RFC3339, iso); err == nil {
		return at.UTC().Add(c.UTCOffset), nil
	}
	for _, layout := range []string{"15:04", "15:04:05"} {
		if at, err := time.Parse("2006-01-02T"+layout, iso); err == nil {
			return at, nil
		}
		if at, err := time.Parse(layout, s); err == nil {
			at = c.Start.Truncate(day).Add(at.Sub(at.Truncate(day)))
			if at.Before(c.Start.Truncate(time.Minute)) && at.Add(day).Before(c.End) {
				at = at.Add(day)
			}
			return at, nil
		}
	}
	return time.Time{}, fmt.Errorf("invalid time %q; want a time as in the logs, such as 14:30, "+
		"14:30:05, or 2026-12-21T14:30", s)
}
