package downtime

import (
	"math/big"
	"testing"

	"pgregory.net/rapid"

	"raftkv/sim/internal/vtime"
)

// usual are the rates of the worked examples.
func usual(t testing.TB, restart string) *Rates {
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

// digits returns a number with so many digits that count.
func digits(x *big.Rat, n int) string { return new(big.Float).SetPrec(200).SetRat(x).Text('g', n) }

// TestWorkedExamples: a program of its own, checked against a Markov chain of all states, has computed them.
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
		d := usual(t, "1week/5min").Of(test.zones)
		failures := new(big.Rat).Add(d.Minutes[Servers], d.Minutes[Zones])
		for _, figure := range []struct {
			name string
			got  *big.Rat
			want string
		}{
			{"minutes", failures, test.minutes},
			{"years between", new(big.Rat).Inv(d.Losses), test.years},
			{"minutes each", new(big.Rat).Quo(failures, d.Losses), test.each},
			{"with restarts", new(big.Rat).Add(failures, d.Minutes[Restarts]), test.restarted},
			{"failovers", d.Leaders, test.failover},
		} {
			if got := digits(figure.got, digitsOf(figure.want)); got != figure.want {
				t.Errorf("%v: %s = %s, want %s", test.zones, figure.name, got, figure.want)
			}
		}
	}
}

// digitsOf returns how many digits of a figure count.
func digitsOf(figure string) int {
	n, begun := 0, false
	for _, c := range figure {
		if c == 'e' {
			return 2
		}
		if begun = begun || c >= '1' && c <= '9'; begun && c != '.' {
			n++
		}
	}
	return n
}

// TestServersAlone: if no zone ever fails, layouts make no difference.
func TestServersAlone(t *testing.T) {
	for n, want := range map[int]string{3: "0.185", 4: "0.369", 5: "0.00021", 7: "2.5e-07"} {
		r := usual(t, "never")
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

// TestRepairs: three servers need quick repairs more than five do.
func TestRepairs(t *testing.T) {
	for repair, want := range map[string][2]string{
		"5min": {"0.0087", "0.0074"}, "15min": {"0.027", "0.016"}, "1h": {"0.24", "0.053"},
		"4h": {"3.1", "0.21"}, "1day": {"105", "4"},
	} {
		r := usual(t, "never")
		r.Server = interval(t, "4months/"+repair)
		for i, zones := range [][]int{{1, 1, 1}, {2, 2, 1}} {
			d := r.Of(zones)
			if got := digits(d.Total(), max(2, digitsOf(want[i]))); got != want[i] {
				t.Errorf("%v, repairs take %s: %s minutes, want %s", zones, repair, got, want[i])
			}
		}
	}
}

// TestChance compares with all sets of servers and zones that can be away.
func TestChance(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		chance := rapid.Map(rapid.Int64Range(0, 9), func(n int64) *big.Rat { return big.NewRat(n, 9) })
		var places []place
		for range rapid.IntRange(1, 3).Draw(t, "zones") {
			places = append(places, place{chance.Draw(t, "zone"), rapid.SliceOfN(chance, 1, 3).Draw(t, "servers")})
		}
		if got, want := noMajority(places), bySets(places); got.Cmp(want) != 0 {
			t.Fatalf("no majority with a chance of %v, want %v", got, want)
		}
	})
}

// bySets adds up the chances of all sets that leave no majority.
func bySets(places []place) *big.Rat {
	var things []*big.Rat // first the zones, then the servers
	var zoneOf []int
	for _, p := range places {
		things = append(things, p.away)
	}
	for i, p := range places {
		for _, away := range p.servers {
			things, zoneOf = append(things, away), append(zoneOf, i)
		}
	}
	lost := new(big.Rat)
	for set := range 1 << len(things) {
		chance, up := certain(), 0
		for i, away := range things {
			if set>>i&1 == 0 {
				away = minus(certain(), away)
			}
			chance.Mul(chance, away)
		}
		for server, zone := range zoneOf {
			if set>>zone&1 == 0 && set>>(len(places)+server)&1 == 0 {
				up++
			}
		}
		if 2*up <= len(zoneOf) {
			lost.Add(lost, chance)
		}
	}
	return lost
}

// TestShared: one in a hundred failures that hits all servers costs more than three zones leave.
func TestShared(t *testing.T) {
	r := usual(t, "never")
	r.Shared, r.Failover = 1, 234*vtime.Millisecond
	d := r.Of([]int{1, 1, 1})
	if got := digits(d.Minutes[Shared], 2); got != "1.8" || d.largest() != Shared {
		t.Errorf("%s minutes, and the largest part is %d", got, d.largest())
	}
}

// No rates yield a negative part, or more downtime than a year has minutes.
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
			Shared:   Percent(rapid.IntRange(0, 100).Draw(t, "shared")),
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
