package downtime

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

const hoursPerYear = 365.25 * 24

// A process alternates between up and down. Its times are in hours, and the zero value is never down.
type process struct{ up, down float64 }

// A trial describes a cluster for a Monte Carlo simulation, which shares no code with the model.
type trial struct {
	zones        []int
	server, zone process // mean times
	restart      process // of each server, with fixed times
	shared       float64 // common-cause failures for each failure of one server
}

// lossesPerYear simulates the cluster until it has lost its quorum n times. The restarts of its
// servers are evenly spaced.
func (c trial) lossesPerYear(n int) float64 {
	type part struct {
		process
		servers         []int // those that are down with it
		isFixed, isDown bool
	}
	var parts []part
	var all []int
	for _, size := range c.zones {
		for range size {
			all = append(all, len(all))
			parts = append(parts, part{process: c.server, servers: all[len(all)-1:]})
		}
		parts = append(parts, part{process: c.zone, servers: all[len(all)-size:]})
	}
	if c.shared > 0 {
		parts = append(parts, part{process: process{c.server.up / c.shared, c.server.down}, servers: all})
	}
	parts = slices.DeleteFunc(parts, func(p part) bool { return p.down == 0 })

	random := rand.New(rand.NewPCG(1, 2))
	var next []float64 // when each part changes its state
	for _, p := range parts {
		next = append(next, p.up*random.ExpFloat64())
	}
	if c.restart.down > 0 {
		for i := range all {
			parts = append(parts, part{process: c.restart, servers: all[i : i+1], isFixed: true})
			next = append(next, (c.restart.up+c.restart.down)*float64(i)/float64(len(all)))
		}
	}

	causes := make([]int, len(all)) // why each server is down
	now, hadQuorum := 0.0, true
	for losses := 0; losses < n; {
		i := 0
		for j := range next {
			if next[j] < next[i] {
				i = j
			}
		}
		p := &parts[i]
		now = next[i]
		p.isDown = !p.isDown
		lasts := p.up
		change := -1
		if p.isDown {
			lasts = p.down
			change = 1
		}
		if !p.isFixed {
			lasts *= random.ExpFloat64()
		}
		next[i] += lasts
		for _, server := range p.servers {
			causes[server] += change
		}
		up := 0
		for _, count := range causes {
			if count == 0 {
				up++
			}
		}
		hasQuorum := 2*up > len(all)
		if hadQuorum && !hasQuorum {
			losses++
		}
		hadQuorum = hasQuorum
	}
	return float64(n) / (now / hoursPerYear)
}

// TestLosses_MatchAMonteCarlo uses rates that are far above the defaults, so that losses are frequent.
// The sampling error is about 1.5%, and omitting a case's cause changes its result by 30% or more.
func TestLosses_MatchAMonteCarlo(t *testing.T) {
	const samples, tolerance = 5000, 0.06
	for _, test := range []struct {
		name                  string
		server, zone, restart string
		trial
	}{
		{"servers", "200h/2h", "never", "never", trial{zones: []int{3}, server: process{200, 2}}},
		{"one zone", "200h/2h", "2000h/4h", "never",
			trial{zones: []int{3}, server: process{200, 2}, zone: process{2000, 4}}},
		{"two zones", "200h/2h", "1000h/4h", "never",
			trial{zones: []int{3, 2}, server: process{200, 2}, zone: process{1000, 4}}},
		{"three zones", "200h/2h", "400h/4h", "never",
			trial{zones: []int{2, 2, 1}, server: process{200, 2}, zone: process{400, 4}}},
		{"short restarts", "200h/2h", "never", "48h/6min",
			trial{zones: []int{1, 1, 1}, server: process{200, 2}, restart: process{47.9, 0.1}}},
		{"long restarts", "200h/1h", "never", "48h/4h",
			trial{zones: []int{1, 1, 1}, server: process{200, 1}, restart: process{44, 4}}},
		{"restarts and zones", "200h/2h", "400h/4h", "48h/1h",
			trial{zones: []int{2, 2, 1}, server: process{200, 2}, zone: process{400, 4}, restart: process{47, 1}}},
		{"shared failures", "200h/2h", "never", "never",
			trial{zones: []int{2, 2, 1}, server: process{200, 2}, shared: 0.1}},
		{"all causes", "200h/2h", "400h/4h", "48h/1h", trial{
			zones: []int{2, 2, 1}, server: process{200, 2}, zone: process{400, 4}, restart: process{47, 1},
			shared: 0.25,
		}},
	} {
		r := Rates{
			Server: interval(t, test.server), Zone: interval(t, test.zone), Restart: interval(t, test.restart),
			Shared: Percent(fmt.Sprintf("%.3f", 100*test.shared)),
		}
		got, _ := r.Of(test.zones).Losses.Float64()
		want := test.lossesPerYear(samples)
		t.Logf("%s: %.2f losses per year, and %.2f in the simulation", test.name, got, want)
		if math.Abs(got/want-1) > tolerance {
			t.Errorf("%s: got %.2f losses per year, want %.2f", test.name, got, want)
		}
	}
}
