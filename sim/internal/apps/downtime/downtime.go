// Package downtime estimates for how many minutes a year a cluster gives no answer, from how often
// its servers and zones fail and how long repairs take. [Rates.Of] has the formula:
//
//	rates.go     how often something is away, as users write it
//	downtime.go  the minutes a year, by what they come from
//	chance.go    how likely it is that a majority is away
//	failover.go  how long a failover takes, from runs in the simulator
//	report.go    the answer in words
//
// A majority of five servers is away for a hundred-millionth of the time, so fractions are exact
// here: no rounding can make up the result.
package downtime

import (
	"math/big"

	"raftkv/sim/internal/vtime"
)

// Part is something that minutes without an answer come from.
type Part int

// The parts. What one of them causes only together with an earlier one is its own: a server that
// fails while another restarts counts among the restarts.
const (
	Servers   Part = iota // too many have failed at the same time
	Zones                 // as many are away because zones are
	Restarts              // as many are away because one restarts, as planned
	Failovers             // a majority is there, and elects a new leader
	Shared                // all servers fail for the same reason
	parts
)

// Downtime is what a year costs on average.
type Downtime struct {
	Minutes [parts]*big.Rat
	// Losses is how often in a year failures leave no majority, restarts and shared ones aside.
	Losses *big.Rat
	// Leaders is how many leaders are lost in a year; Failed are those lost by failures.
	Leaders, Failed *big.Rat
}

// Total returns all minutes.
func (d *Downtime) Total() *big.Rat {
	sum := new(big.Rat)
	for _, minutes := range d.Minutes {
		sum.Add(sum, minutes)
	}
	return sum
}

// largest returns the part with the most minutes; parts if all are too small to have a figure.
func (d *Downtime) largest() Part {
	largest := Servers
	for part := range parts {
		if d.Minutes[part].Cmp(d.Minutes[largest]) > 0 {
			largest = part
		}
	}
	if d.Minutes[largest].Cmp(little()) < 0 {
		return parts
	}
	return largest
}

// Of returns the downtime of a cluster with so many servers in each of its zones. All of them vote,
// and there are at least two.
func (r *Rates) Of(zones []int) Downtime {
	var d Downtime
	places := r.places(zones)
	lost := noMajority(places)
	alone := noMajority((&Rates{Server: r.Server}).places(zones))
	d.Minutes[Servers] = minutes(alone)
	d.Minutes[Zones] = minutes(minus(lost, alone))

	restarts, losses := new(big.Rat), new(big.Rat)
	for i, servers := range zones {
		n, never := big.NewRat(int64(servers), 1), new(big.Rat)
		away := noMajority(withServer(places, i, certain()))
		up := noMajority(withServer(places, i, never))
		restarts.Add(restarts, times(n, r.Restart.part(), minus(away, lost)))
		// A failure ends the majority if there is none with the server away, and one with it up.
		losses.Add(losses, times(n, r.Server.perYear(), minus(away, up)))
		away = noMajority(withZone(places, i, certain()))
		up = noMajority(withZone(places, i, never))
		losses.Add(losses, times(r.Zone.perYear(), minus(away, up)))
	}
	d.Minutes[Restarts], d.Losses = minutes(restarts), losses

	// Only the leader's own server and zone count: more servers lose no more leaders.
	d.Failed = new(big.Rat).Add(r.Server.perYear(), r.Zone.perYear())
	d.Leaders = new(big.Rat).Add(d.Failed, times(r.Restart.rounds(), perRound(sum(zones))))
	d.Minutes[Failovers] = times(d.Leaders, big.NewRat(int64(r.Failover), int64(vtime.Minute)))
	d.Minutes[Shared] = minutes(times(big.NewRat(int64(r.Shared), 100), r.Server.share()))
	d.limitToYear()
	return d
}

// limitToYear caps each part at what the earlier parts leave of a year. Restarts, failovers, and
// shared failures are estimated as if they never overlapped, which holds only while they are rare.
func (d *Downtime) limitToYear() {
	left := minutes(certain())
	for part := range parts {
		if d.Minutes[part].Cmp(left) > 0 {
			d.Minutes[part] = left
		}
		left = minus(left, d.Minutes[part])
	}
}

// perRound returns how many leaders are lost on average while n servers restart one after another:
// the next leader may be one whose turn is still to come. That is (n-1)/n ((n/(n-1))^n - 1).
func perRound(n int) *big.Rat {
	power, base := certain(), big.NewRat(int64(n), int64(n-1))
	for range n {
		power.Mul(power, base)
	}
	return new(big.Rat).Quo(minus(power, certain()), base)
}

func sum(zones []int) (servers int) {
	for _, n := range zones {
		servers += n
	}
	return servers
}

// minutes returns a share of a year in minutes.
func minutes(share *big.Rat) *big.Rat {
	return times(share, big.NewRat(int64(year), int64(vtime.Minute)))
}
