package downtime

import (
	"math/big"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/internal/vtime"
)

// exampleRates returns the rates of the worked examples.
func exampleRates(t testing.TB, restart string) *Rates {
	t.Helper()
	return &Rates{Server: interval(t, "4months/1h"), Zone: interval(t, "10years/4h"), Restart: interval(t, restart)}
}

func interval(t testing.TB, word string) Interval {
	t.Helper()
	i, err := ParseInterval(word)
	if err != nil {
		t.Fatal(err)
	}
	return i
}

// digits formats x with n significant digits.
func digits(x *big.Rat, n int) string { return new(big.Float).SetPrec(200).SetRat(x).Text('g', n) }

// TestWorkedExamples checks the model against values from a separate program, which was itself
// checked against a Markov chain of all states.
func TestWorkedExamples(t *testing.T) {
	for _, test := range []struct {
		zones                                     []int
		minutes, years, each, restarted, failover string
	}{
		{[]int{3}, "24.2", "9.4", "228", "24.7", "86"},
		{[]int{2, 1}, "24.2", "9.4", "227", "24.8", "86"},
		{[]int{1, 1, 1}, "0.237", "139", "33", "0.844", "86"},
		{[]int{5}, "24", "10", "240", "24", "89"},
		{[]int{3, 2}, "24", "9.9", "239", "24.1", "89"},
		{[]int{2, 2, 1}, "0.0528", "940", "50", "0.125", "89"},
		{[]int{7}, "24", "10", "240", "24", "90"},
		{[]int{4, 3}, "24", "9.9", "239", "24.1", "90"},
		{[]int{3, 2, 2}, "0.0362", "1.4e+03", "51", "0.0839", "90"},
	} {
		d := exampleRates(t, "1week/5min").Of(test.zones)
		failures := new(big.Rat).Add(d.Minutes[Servers], d.Minutes[Zones])
		losses := exampleRates(t, "never").Of(test.zones).Losses // the examples count only failures
		for _, figure := range []struct {
			name string
			got  *big.Rat
			want string
		}{
			{"minutes", failures, test.minutes},
			{"years between", new(big.Rat).Inv(losses), test.years},
			{"minutes each", new(big.Rat).Quo(failures, losses), test.each},
			{"with restarts", new(big.Rat).Add(failures, d.Minutes[Restarts]), test.restarted},
			{"failovers", d.Failovers, test.failover},
		} {
			if got := digits(figure.got, digitsOf(figure.want)); got != figure.want {
				t.Errorf("%v: %s = %s, want %s", test.zones, figure.name, got, figure.want)
			}
		}
	}
}

// digitsOf returns the number of significant digits in a formatted number.
func digitsOf(figure string) int {
	n, begun := 0, false
	for _, c := range figure {
		if c == 'e' {
			return 2
		}
		if begun = begun || (c >= '1' && c <= '9'); begun && c != '.' {
			n++
		}
	}
	return n
}

// TestServersAlone checks the downtime when zones never fail. The placement of servers in zones
// must then make no difference.
func TestServersAlone(t *testing.T) {
	for n, want := range map[int]string{3: "0.185", 4: "0.369", 5: "0.00021", 7: "2.5e-07"} {
		r := exampleRates(t, "never")
		r.Zone = Interval{}
		d := r.Of([]int{n})
		if got := digits(d.Total(), digitsOf(want)); got != want {
			t.Errorf("%d servers: %s minutes, want %s", n, got, want)
		}
		if spread := r.Of([]int{n - 1, 1}); spread.Total().Cmp(d.Total()) != 0 {
			t.Errorf("%d servers in two zones that never fail are another cluster", n)
		}
	}
}

// TestRepairs checks that repair time matters more for three servers than for five.
func TestRepairs(t *testing.T) {
	for repair, want := range map[string][2]string{
		"5min": {"0.0087", "0.0074"}, "15min": {"0.027", "0.016"}, "1h": {"0.24", "0.053"},
		"4h": {"3.1", "0.21"}, "1day": {"105", "4"},
	} {
		r := exampleRates(t, "never")
		r.Server = interval(t, "4months/"+repair)
		for i, zones := range [][]int{{1, 1, 1}, {2, 2, 1}} {
			d := r.Of(zones)
			if got := digits(d.Total(), max(2, digitsOf(want[i]))); got != want[i] {
				t.Errorf("%v, repairs take %s: %s minutes, want %s", zones, repair, got, want[i])
			}
		}
	}
}

// TestChance checks quorumLoss against exhaustive enumeration.
func TestChance(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		prob := rapid.Map(rapid.Int64Range(0, 9), func(n int64) *big.Rat { return big.NewRat(n, 9) })
		var models []zoneModel
		for range rapid.IntRange(1, 3).Draw(t, "zones") {
			models = append(models, zoneModel{prob.Draw(t, "zone"), rapid.SliceOfN(prob, 1, 3).Draw(t, "servers")})
		}
		if got, want := quorumLoss(models), enumerate(models); got.Cmp(want) != 0 {
			t.Fatalf("no majority with a chance of %v, want %v", got, want)
		}
	})
}

// enumerate sums the probabilities of all sets of failed zones and servers that leave no quorum.
func enumerate(models []zoneModel) *big.Rat {
	var components []*big.Rat // first the zones, then the servers
	var zoneOf []int
	for _, p := range models {
		components = append(components, p.down)
	}
	for i, p := range models {
		for _, down := range p.servers {
			components, zoneOf = append(components, down), append(zoneOf, i)
		}
	}
	lost := new(big.Rat)
	for set := range 1 << len(components) {
		prob := one()
		up := 0
		for i, down := range components {
			if set>>i&1 == 0 {
				down = minus(one(), down)
			}
			prob.Mul(prob, down)
		}
		for server, zone := range zoneOf {
			if set>>zone&1 == 0 && set>>(len(models)+server)&1 == 0 {
				up++
			}
		}
		if 2*up <= len(zoneOf) {
			lost.Add(lost, prob)
		}
	}
	return lost
}

// TestShared checks that common-cause failures dominate the downtime of a three-zone cluster if
// they make up 1% of server failures.
func TestShared(t *testing.T) {
	r := exampleRates(t, "never")
	r.Shared = "1"
	r.Failover = 234 * vtime.Millisecond
	d := r.Of([]int{1, 1, 1})
	if got := digits(d.Minutes[Shared], 2); got != "1.8" || d.largest() != Shared {
		t.Errorf("%s minutes, and the largest part is %d", got, d.largest())
	}
}

// TestDowntimeFitsInAYear checks that downtime is never negative and totals at most a year, for any
// rates.
func TestDowntimeFitsInAYear(t *testing.T) {
	intervals := rapid.Custom(func(t *rapid.T) Interval {
		every := rapid.Int64Range(2, 100).Draw(t, "every")
		lasts := rapid.Int64Range(1, every-1).Draw(t, "lasts")
		return Interval{vtime.Duration(every) * vtime.Second, vtime.Duration(lasts) * vtime.Second}
	})
	rapid.Check(t, func(t *rapid.T) {
		r := Rates{
			Server: intervals.Draw(t, "server"), Zone: intervals.Draw(t, "zone"), Restart: intervals.Draw(t, "restart"),
			Failover: vtime.Duration(rapid.Int64Range(0, 60).Draw(t, "failover")) * vtime.Second,
			Shared:   Percent(strconv.Itoa(rapid.IntRange(0, 100).Draw(t, "shared"))),
		}
		d := r.Of(rapid.SampledFrom(layouts).Draw(t, "layout"))
		for part, minutes := range d.Minutes {
			if minutes.Sign() < 0 {
				t.Fatalf("part %d is %s minutes", part, minutes.FloatString(0))
			}
		}
		if d.Total().Cmp(big.NewRat(525_960, 1)) > 0 {
			t.Fatalf("the total is %s minutes", d.Total().FloatString(0))
		}
	})
}
