package downtime

import (
	"fmt"
	"io"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/internal/vtime"
)

// layouts are the clusters that a report compares: the servers in each zone, as evenly as possible.
var layouts = [][]int{{3}, {2, 1}, {1, 1, 1}, {5}, {3, 2}, {2, 2, 1}}

// Report compares clusters of 3 and 5 servers in one to three zones.
type Report struct {
	Rates    Rates
	Measured string // in which runs a failover takes as long as it does
	rows     []Downtime
}

// NewReport returns the report for these rates. Measured ends the sentence "A failover takes so
// long, the mean of".
func NewReport(rates Rates, measured string) *Report {
	r := &Report{Rates: rates, Measured: measured}
	for _, zones := range layouts {
		r.rows = append(r.rows, rates.Of(zones))
	}
	return r
}

// Write writes the answer, the table, what to do, and what is assumed.
func (r *Report) Write(w io.Writer) error {
	var b strings.Builder
	b.WriteString(text.Paragraph(text.Width, r.answer()))
	b.WriteString("\n")
	table := r.table()
	align := "l" + strings.Repeat("r", len(table[0])-2) + "l"
	b.WriteString(text.Table(align, table))
	b.WriteString(r.advice() + "\nAssumptions, and the flags that change them:\n")
	for _, a := range r.assumed() {
		b.WriteString(text.Hanging("  "+a.flag, 26, text.Width, a.words))
	}
	b.WriteString("\n" + text.Paragraph(text.Width, limits))
	_, err := io.WriteString(w, b.String())
	return err
}

// names are the parts, as heads of columns and in sentences.
var names = [parts]struct{ head, words string }{
	{"servers", "server failures"}, {"zones", "zone failures"},
	{"restarts", "server failures during planned restarts"}, {"failovers", "failovers"},
	{"shared", "failures that affect all servers"},
}

// limits says what the figures do not hold.
const limits = `The model treats all other failures as independent. Real failures are often
correlated: a bad release or configuration that reaches every server is likely to cause more
downtime than everything above. The figures are long-run averages; with typical failure rates, most
years have none of the quorum losses in the last column.`

// saves reports whether the ith cluster saves something that counts against another: a tenth, and
// more than what has a figure.
func (r *Report) saves(i, other int) bool {
	saved, all := minus(r.rows[other].Total(), r.rows[i].Total()), r.rows[other].Total()
	return saved.Cmp(little()) >= 0 && saved.Cmp(times(all, little())) > 0
}

// best returns the layout with the least downtime. More servers must save a significant amount,
// and more zones must not add any.
func (r *Report) best() int {
	best := 0
	for i := range r.rows {
		more := sum(layouts[i]) > sum(layouts[best])
		if r.saves(i, best) || !more && !r.saves(best, i) {
			best = i
		}
	}
	return best
}

// recommends reports whether the best layout is available for at least 99% of the year. Below
// that, the failure rates are the problem, and no layout is recommended.
func (r *Report) recommends() bool {
	return r.rows[r.best()].Total().Cmp(minutes(big.NewRat(1, 100))) <= 0
}

// answer returns the summary at the top of the report.
func (r *Report) answer() string {
	best := r.best()
	d := &r.rows[best]
	total := figure(d.Total())
	if isLittle(d.Total()) {
		total = "less than " + little().FloatString(1)
	}
	estimate := total + " minutes per year"
	if part := d.largest(); part < parts {
		if most := figure(d.Minutes[part]); most != figure(d.Total()) {
			estimate += ", " + most + " of them"
		}
		estimate += " due to " + names[part].words
	}
	if !r.recommends() {
		percent := new(big.Rat).Quo(d.Total(), minutes(big.NewRat(1, 100)))
		return fmt.Sprintf("No recommendation: at these failure rates, a cluster of %s is "+
			"unavailable %s%% of the time, and no other layout is much better. Estimated "+
			"downtime: %s.", r.called(best), short(percent), estimate)
	}
	summary := fmt.Sprintf("Recommended: %s. Estimated downtime: %s.", r.called(best), estimate)
	for i := range r.rows {
		if r.rows[i].Total().Cmp(d.Total()) < 0 && sum(layouts[i]) > sum(layouts[best]) {
			return summary + " More servers would save little."
		}
	}
	return summary
}

// called returns the name of a cluster, without its zones where they make no difference.
func (r *Report) called(i int) string {
	for j := range r.rows {
		if sum(layouts[i]) == sum(layouts[j]) && r.saves(i, j) {
			return label(layouts[i])
		}
	}
	return text.Count(sum(layouts[i]), "server")
}

func label(zones []int) string {
	return fmt.Sprintf("%d servers in %s", sum(zones), text.Count(len(zones), "zone"))
}

// table returns the rows of the table, with a star at the largest part of each.
func (r *Report) table() [][]string {
	shown := parts
	if r.Rates.Shared == 0 {
		shown = Shared
	}
	head := []string{"minutes per year", "total"}
	for part := range shown {
		head = append(head, names[part].head)
	}
	rows := [][]string{append(head, "quorum lost to failures")}
	for i := range r.rows {
		d := &r.rows[i]
		row, largest := []string{label(layouts[i]), figure(d.Total())}, d.largest()
		for part := range shown {
			cell := figure(d.Minutes[part])
			if part == largest {
				cell = "*" + cell
			}
			row = append(row, cell)
		}
		rows = append(rows, append(row, d.often()))
	}
	return rows
}

// little is the least number of minutes that has a figure: what the formula leaves out is more.
func little() *big.Rat { return big.NewRat(1, 10) }

// isLittle reports whether minutes is positive but too small to print as a number.
func isLittle(minutes *big.Rat) bool { return minutes.Sign() > 0 && minutes.Cmp(little()) < 0 }

// figure returns minutes with a digit behind the point if they are few.
func figure(minutes *big.Rat) string {
	switch {
	case minutes.Sign() == 0:
		return "0"
	case isLittle(minutes):
		return "< 0.1"
	case minutes.Cmp(few()) < 0:
		return minutes.FloatString(1)
	}
	return minutes.FloatString(0)
}

// few is where a digit behind the point says nothing any more.
func few() *big.Rat { return big.NewRat(995, 100) }

// short returns a number with two digits, or all of those before the point, and no 0 behind it.
func short(x *big.Rat) string {
	if x.Cmp(few()) < 0 {
		return strings.TrimSuffix(x.FloatString(1), ".0")
	}
	return x.FloatString(0)
}

// often says how often failures leave no majority, and for how long: few years are like the mean.
func (d *Downtime) often() string {
	years := new(big.Rat).Inv(d.Losses)
	if years.Cmp(big.NewRat(1000, 1)) > 0 {
		return "less than once in 1000 years"
	}
	failures := new(big.Rat).Add(d.Minutes[Servers], d.Minutes[Zones])
	lasts, unit := new(big.Rat).Quo(failures, d.Losses), "min"
	switch {
	case lasts.Cmp(big.NewRat(120, 1)) >= 0:
		lasts, unit = times(lasts, big.NewRat(1, 60)), "h"
	case lasts.Cmp(certain()) < 0:
		lasts, unit = times(lasts, big.NewRat(60, 1)), "s"
	}
	when := "every " + short(years) + " years"
	if short(years) == "1" {
		when = "once a year"
	} else if years.Cmp(certain()) < 0 {
		when = short(d.Losses) + " times a year"
	}
	return fmt.Sprintf("%s, for %s%s", when, short(lasts), unit)
}

// advice says what to do about each part that is the largest of a cluster.
func (r *Report) advice() string {
	var b strings.Builder
	told := [parts + 1]bool{parts: true}
	for i := range r.rows {
		part := r.rows[i].largest()
		if !told[part] {
			b.WriteString(text.Entry(text.Width, names[part].head, r.against(part, i)))
		}
		told[part] = true
	}
	if b.Len() == 0 {
		return ""
	}
	return "\n* The largest cause in the row. To reduce it:\n" + b.String()
}

// against says what to do about a part that is the largest of the ith cluster.
func (r *Report) against(part Part, i int) string {
	switch {
	case part == Servers:
		return "Repair servers faster. If failures are rare, halving the repair time divides " +
			"this downtime by 4 for a 3-server cluster and by 8 for a 5-server cluster."
	case part == Zones && len(layouts[i]) < 3:
		return "Spread the servers over 3 zones, so that no zone holds a majority."
	case part == Zones:
		return "Spread 5 servers over 5 zones, so that the cluster tolerates the loss of any two " +
			"zones."
	case part == Restarts:
		return "Restart a server only while all others are up and have caught up."
	case part == Shared:
		return "Roll out a new release or configuration to one server first, and wait before " +
			"updating the others."
	case r.Rates.Restart.Every == 0:
		return "Shorten the election timeout; \"sim study lan\" finds the shortest safe value."
	}
	return fmt.Sprintf("Transfer leadership before each restart to reduce failovers from %s to "+
		"%s per year. Or shorten the election timeout; \"sim study lan\" finds the shortest safe "+
		"value.",
		short(r.rows[i].Leaders), short(r.rows[i].Failed))
}

// assumption is a line about what the answer stands on.
type assumption struct{ flag, words string }

func (r *Report) assumed() []assumption {
	x := &r.Rates
	shared := fmt.Sprintf("%d%% of server failures affect all servers at once", x.Shared)
	if x.Shared == 0 {
		one := Rates{Server: x.Server, Shared: 1}
		shared = fmt.Sprintf("No failure affects all servers. If 1%% did, they would add %s "+
			"minutes per year",
			figure(one.Of(layouts[0]).Minutes[Shared]))
	}
	zone, restart := "Zones never fail", "No planned restarts"
	if x.Zone.Every != 0 {
		zone = fmt.Sprintf("A zone fails every %s and is down for %s",
			x.Zone.every(), spanOf(x.Zone.Lasts))
	}
	if x.Restart.Every != 0 {
		restart = fmt.Sprintf("Rolling restart every %s; each server is down for %s",
			x.Restart.every(), spanOf(x.Restart.Lasts))
	}
	return []assumption{
		{"-server " + x.Server.String(),
			fmt.Sprintf("A server fails every %s and takes %s to recover and catch up",
				x.Server.every(), spanOf(x.Server.Lasts))},
		{"-zone " + x.Zone.String(), zone},
		{"-restart " + x.Restart.String(), restart},
		{"-shared " + strconv.Itoa(int(x.Shared)) + "%", shared},
		{"SCENARIO, -set", fmt.Sprintf("A failover takes %s, the mean of %s",
			vocabulary.Duration(x.Failover), r.Measured)},
	}
}

// every formats the period of i to follow the word "every", as in "every week" and "every 1h".
func (i Interval) every() string {
	if n, unit := inUnits(i.Every); n == 1 && i.Every >= day {
		return unit
	}
	return spanOf(i.Every)
}

// spanOf formats a duration for a sentence, in the longest unit that divides it.
func spanOf(d vtime.Duration) string {
	n, unit := inUnits(d)
	if unit == "" {
		return vocabulary.Duration(d)
	}
	if slices.Contains([]string{"h", "min", "s"}, unit) {
		return fmt.Sprintf("%d%s", n, unit)
	}
	return fmt.Sprintf("%d %s", n, unit)
}
