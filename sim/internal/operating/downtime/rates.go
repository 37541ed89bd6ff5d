package downtime

import (
	"fmt"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/vtime"
)

// Rates holds the inputs of the downtime model.
type Rates struct {
	Server   Interval       // server failures; each lasts until the server has caught up
	Zone     Interval       // failures of each zone, which take down all its servers
	Restart  Interval       // planned rolling restarts; Lasts is per server
	Failover vtime.Duration // unavailability after the loss of a leader
	Graceful bool           // a leader transfers leadership before a planned restart
	Transfer vtime.Duration // unavailability during such a transfer
	Shared   Percent        // share of server failures that affect all servers at once
}

// An Interval describes how often an event occurs and how long it lasts. The zero value means
// never.
type Interval struct{ Every, Lasts vtime.Duration }

// A Percent is a decimal number from 0 to 100. The empty one is 0.
type Percent string

const (
	hour  = 60 * vtime.Minute
	day   = 24 * hour
	year  = 365*day + 6*hour
	month = year / 12
)

// downFraction returns the fraction of time that a component is down, if its mean time to failure
// is i.Every and its mean time to repair is i.Lasts.
func (i Interval) downFraction() *big.Rat {
	if i.Every == 0 {
		return new(big.Rat)
	}
	return big.NewRat(int64(i.Lasts), int64(i.Every+i.Lasts))
}

// perYear returns the number of failures per year under the model of downFraction.
func (i Interval) perYear() *big.Rat {
	if i.Every == 0 {
		return new(big.Rat)
	}
	return big.NewRat(int64(year), int64(i.Every+i.Lasts))
}

// plannedFraction returns the fraction of time taken by a planned event that starts once per
// i.Every.
func (i Interval) plannedFraction() *big.Rat {
	return times(i.roundsPerYear(), big.NewRat(int64(i.Lasts), int64(year)))
}

// roundsPerYear returns how many times per year a planned event starts, if it starts once per
// i.Every.
func (i Interval) roundsPerYear() *big.Rat {
	if i.Every == 0 {
		return new(big.Rat)
	}
	return big.NewRat(int64(year), int64(i.Every))
}

// Check returns an error if servers never fail, or if a rolling restart of five servers does not
// fit in the restart interval.
func (r *Rates) Check() error {
	if r.Server.Every == 0 {
		return fmt.Errorf("-server cannot be \"never\"; %s", syntaxHint)
	}
	if most := r.Restart.Every / 5; r.Restart.Lasts > most {
		return fmt.Errorf("-restart %v: five servers cannot restart one after another within the "+
			"interval; each restart can take at most %s", r.Restart, vocabulary.Duration(most))
	}
	return nil
}

// units lists the units that parseDuration accepts, longest first.
var units = []struct {
	names  []string // the singular, then the plural if there is one, then abbreviations
	length vtime.Duration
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

// termPattern matches a number and its unit at the start of a duration, such as "1h" in "1h30m".
var termPattern = regexp.MustCompile(`^\s*([0-9]+(?:\.[0-9]*)?|\.[0-9]+)\s*(\pL+)\s*`)

// maxDuration is the longest duration that parseDuration accepts.
const maxDuration = 100 * year

const syntaxHint = "want INTERVAL/DURATION, such as 4months/1h"

// ParseInterval parses an interval such as "4months/1h" (every four months, for one hour) or
// "never".
func ParseInterval(s string) (i Interval, err error) {
	if strings.TrimSpace(s) == "never" {
		return i, nil
	}
	every, lasts, both := strings.Cut(s, "/")
	if !both {
		return i, fmt.Errorf("missing / in %q; %s", s, syntaxHint)
	}
	i.Every, err = parseDuration(every)
	if err == nil {
		i.Lasts, err = parseDuration(lasts)
	}
	if err == nil && i.Lasts >= i.Every {
		err = fmt.Errorf("in %q, the duration (after the slash) must be shorter than the "+
			"interval (before the slash)", s)
	}
	return i, err
}

// parseDuration parses a sum of terms, such as "1h30m" or "1.5 days". It accepts the duration
// syntax of scenarios, longer units, and spaces.
func parseDuration(s string) (vtime.Duration, error) {
	s = strings.TrimSpace(s)
	total := new(big.Rat)
	for rest := s; ; {
		parts := termPattern.FindStringSubmatch(rest)
		if parts == nil {
			return 0, fmt.Errorf("invalid duration %q; want a number and a unit, such as 4months "+
				"or 1h30m", s)
		}
		unit := unitNamed(parts[2])
		if unit == 0 {
			return 0,
				fmt.Errorf("unknown unit in %q; want years, months, weeks, days, h, min, or s",
					s)
		}

		n, _ := new(big.Rat).SetString(parts[1]) // termPattern matches only valid numbers
		total.Add(total, times(n, big.NewRat(int64(unit), 1)))
		rest = rest[len(parts[0]):]
		if rest == "" {
			break
		}
	}

	if total.Cmp(big.NewRat(int64(vtime.Second), 1)) < 0 ||
		total.Cmp(big.NewRat(int64(maxDuration), 1)) > 0 {
		return 0, fmt.Errorf("duration %q is out of range; want 1s to 100years", s)
	}
	return vtime.Duration(new(big.Int).Quo(total.Num(), total.Denom()).Int64()), nil
}

// unitNamed returns the length of a unit, or 0 if there is no such unit.
func unitNamed(name string) vtime.Duration {
	for _, unit := range units {
		if slices.Contains(unit.names, name) {
			return unit.length
		}
	}
	return 0
}

// String returns the interval in the syntax of [ParseInterval].
func (i Interval) String() string {
	if i.Every == 0 {
		return "never"
	}
	return formatDuration(i.Every) + "/" + formatDuration(i.Lasts)
}

// formatDuration is the inverse of parseDuration.
func formatDuration(d vtime.Duration) string {
	n, unit := inUnits(d)
	if unit == "" {
		return d.String()
	}
	return strconv.Itoa(n) + unit
}

// inUnits returns d as a multiple of the longest unit that divides it. If n is not 1, units of a
// day or longer are in the plural. The unit is "" if d is not a whole number of seconds.
func inUnits(d vtime.Duration) (n int, unit string) {
	for _, u := range units {
		if d%u.length != 0 || u.length < vtime.Second {
			continue
		}
		n = int(d / u.length)
		if n != 1 && u.length >= day {
			return n, u.names[1]
		}
		return n, u.names[0]
	}
	return 0, ""
}

// ParsePercent parses a percentage such as "1%" or "0.5%".
func ParsePercent(s string) (Percent, error) {
	if ok, _ := regexp.MatchString(`^(100(\.0+)?|\d\d?|\d{0,2}\.\d+)%?$`, s); !ok {
		return "", fmt.Errorf("invalid percentage %q; want 0%% to 100%%, such as 0.5%%", s)
	}
	return Percent(strings.TrimSuffix(s, "%")), nil
}

func (p Percent) fraction() *big.Rat {
	n, _ := new(big.Rat).SetString("0" + string(p) + "e-2")
	return n
}
