package downtime

import (
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
)

// Rates say how often what a cluster is made of is away.
type Rates struct {
	Server   Interval       // each of them, from its failure until it votes and has caught up
	Zone     Interval       // each of them, with all its servers
	Restart  Interval       // of each server, as planned, one after another
	Failover vtime.Duration // for how long clients get no answer when a leader is lost
	Shared   Percent        // of the failures of servers hit all of them at once
}

// Interval says how often something happens, and for how long each time. The zero value never does.
type Interval struct{ Every, Lasts vtime.Duration }

// Percent is a whole number from 0 to 100.
type Percent int

const (
	hour  = 60 * vtime.Minute
	day   = 24 * hour
	year  = 365*day + 6*hour
	month = year / 12
)

// share returns the part of the time for which something is away that is well for Every, on
// average, and then away for Lasts.
func (i Interval) share() *big.Rat {
	if i.Every == 0 {
		return new(big.Rat)
	}
	return big.NewRat(int64(i.Lasts), int64(i.Every+i.Lasts))
}

// perYear returns how often that happens.
func (i Interval) perYear() *big.Rat {
	if i.Every == 0 {
		return new(big.Rat)
	}
	return big.NewRat(int64(year), int64(i.Every+i.Lasts))
}

// part returns the part of the time that something takes that begins every so often, as planned.
func (i Interval) part() *big.Rat {
	return times(i.rounds(), big.NewRat(int64(i.Lasts), int64(year)))
}

// rounds returns how often in a year that is.
func (i Interval) rounds() *big.Rat {
	if i.Every == 0 {
		return new(big.Rat)
	}
	return big.NewRat(int64(year), int64(i.Every))
}

// Check returns an error if servers never fail, or have no time to restart one after another.
func (r *Rates) Check() error {
	if r.Server.Every == 0 {
		return fmt.Errorf("-server cannot be \"never\"; %s", wanted)
	}
	if most := r.Restart.Every / 5; r.Restart.Lasts > most {
		return fmt.Errorf("-restart %v: five servers cannot restart one after another within the "+
			"interval; each restart can take at most %s", r.Restart, vocabulary.Duration(most))
	}
	return nil
}

// units lists the units that parseSpan accepts, longest first.
var units = []struct {
	names []string // the singular, then the plural if there is one, then abbreviations
	span  vtime.Duration
}{
	{[]string{"year", "years", "y"}, year},
	{[]string{"month", "months"}, month},
	{[]string{"week", "weeks", "w"}, 7 * day},
	{[]string{"day", "days", "d"}, day},
	{[]string{"h", "hour", "hours"}, hour},
	{[]string{"min", "m", "minute", "minutes"}, vtime.Minute},
	{[]string{"s", "second", "seconds"}, vtime.Second},
	{[]string{"ms"}, vtime.Millisecond},
	{[]string{"us", "µs"}, vtime.Microsecond},
	{[]string{"ns"}, 1},
}

// term matches a number and its unit at the start of a duration, such as "1h" in "1h30m".
var term = regexp.MustCompile(`^\s*([0-9]+(?:\.[0-9]*)?|\.[0-9]+)\s*(\pL+)\s*`)

// longest is how long a span may be: a hundred years.
const longest = 100 * year

const wanted = "want INTERVAL/DURATION, such as 4months/1h"

// ParseInterval reads how often something happens and for how long, such as "4months/1h", or
// "never".
func ParseInterval(word string) (i Interval, err error) {
	if strings.TrimSpace(word) == "never" {
		return i, nil
	}
	every, lasts, both := strings.Cut(word, "/")
	if !both {
		return i, fmt.Errorf("missing / in %q; %s", word, wanted)
	}
	if i.Every, err = parseSpan(every); err == nil {
		i.Lasts, err = parseSpan(lasts)
	}
	if err == nil && i.Lasts >= i.Every {
		err = fmt.Errorf("in %q, the duration (after the slash) must be shorter than the "+
			"interval (before the slash)", word)
	}
	return i, err
}

// parseSpan parses a sum of terms, such as "1h30m" or "1.5 days". It accepts the duration syntax of
// scenarios, longer units, and spaces.
func parseSpan(word string) (vtime.Duration, error) {
	word = strings.TrimSpace(word)
	total := new(big.Rat)
	for rest := word; ; {
		parts := term.FindStringSubmatch(rest)
		if parts == nil {
			return 0, fmt.Errorf("invalid duration %q; want a number and a unit, such as 4months "+
				"or 1h30m", word)
		}
		unit := unitNamed(parts[2])
		if unit == 0 {
			return 0,
				fmt.Errorf("unknown unit in %q; want years, months, weeks, days, h, min, or s",
					word)
		}
		n, _ := new(big.Rat).SetString(parts[1]) // term matches only valid numbers
		total.Add(total, times(n, big.NewRat(int64(unit), 1)))
		if rest = rest[len(parts[0]):]; rest == "" {
			break
		}
	}
	if total.Cmp(big.NewRat(int64(vtime.Second), 1)) < 0 ||
		total.Cmp(big.NewRat(int64(longest), 1)) > 0 {
		return 0, fmt.Errorf("duration %q is out of range; want 1s to 100years", word)
	}
	return vtime.Duration(new(big.Int).Quo(total.Num(), total.Denom()).Int64()), nil
}

// unitNamed returns the length of a unit, or 0 if there is no such unit.
func unitNamed(name string) vtime.Duration {
	for _, unit := range units {
		if slices.Contains(unit.names, name) {
			return unit.span
		}
	}
	return 0
}

// String returns the interval in the syntax of [ParseInterval].
func (i Interval) String() string {
	if i.Every == 0 {
		return "never"
	}
	return formatSpan(i.Every) + "/" + formatSpan(i.Lasts)
}

// formatSpan is the inverse of parseSpan.
func formatSpan(d vtime.Duration) string {
	n, unit := inUnits(d)
	if unit == "" {
		return d.String()
	}
	return strconv.Itoa(n) + unit
}

// inUnits returns d as a multiple of the longest unit that divides it. Units from a day up have a
// plural. The unit is "" if d is not a whole number of seconds.
func inUnits(d vtime.Duration) (n int, unit string) {
	for _, u := range units {
		if d%u.span != 0 || u.span < vtime.Second {
			continue
		}
		n = int(d / u.span)
		if n != 1 && u.span >= day {
			return n, u.names[1]
		}
		return n, u.names[0]
	}
	return 0, ""
}

// ParsePercent reads a whole number of percent, such as "1%".
func ParsePercent(word string) (Percent, error) {
	n, err := strconv.ParseUint(strings.TrimSuffix(word, "%"), 10, 8)
	if err != nil || n > 100 {
		return 0, fmt.Errorf("invalid percentage %q; want a whole number from 0%% to 100%%", word)
	}
	return Percent(n), nil
}
