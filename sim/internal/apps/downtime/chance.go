package downtime

import (
	"math/big"
	"slices"
)

// place is a zone with its servers.
type place struct {
	away    *big.Rat   // the chance that the zone is away, and all its servers with it
	servers []*big.Rat // for each, the chance that it is away although the zone is not
}

func (r *Rates) places(zones []int) (places []place) {
	server := []*big.Rat{r.Server.share()}
	for _, servers := range zones {
		places = append(places, place{r.Zone.share(), slices.Repeat(server, servers)})
	}
	return places
}

// withServer returns the same places, but a server of the ith is away with another chance.
func withServer(places []place, i int, away *big.Rat) []place {
	places = slices.Clone(places)
	places[i].servers = slices.Clone(places[i].servers)
	places[i].servers[0] = away
	return places
}

// withZone returns the same places, but the ith is away with another chance.
func withZone(places []place, i int, away *big.Rat) []place {
	places = slices.Clone(places)
	places[i].away = away
	return places
}

// noMajority returns the chance that so many servers are away that the others are no majority.
func noMajority(places []place) *big.Rat {
	all := []*big.Rat{certain()} // all[k] is the chance that k servers are away
	for _, p := range places {
		all = either(all, p.chances())
	}
	n, lost := len(all)-1, new(big.Rat)
	for _, chance := range all[n-n/2:] {
		lost.Add(lost, chance)
	}
	return lost
}

// chances returns for each number of servers the chance that so many of the place are away.
func (p *place) chances() []*big.Rat {
	all := []*big.Rat{certain()}
	for _, away := range p.servers {
		all = either(all, []*big.Rat{minus(certain(), away), away})
	}
	for k, chance := range all {
		all[k] = times(chance, minus(certain(), p.away))
	}
	last := len(all) - 1
	all[last] = new(big.Rat).Add(all[last], p.away)
	return all
}

// either returns the chances of the sum of two independent numbers.
func either(a, b []*big.Rat) []*big.Rat {
	all := make([]*big.Rat, len(a)+len(b)-1)
	for i := range all {
		all[i] = new(big.Rat)
	}
	for i := range a {
		for j := range b {
			all[i+j].Add(all[i+j], times(a[i], b[j]))
		}
	}
	return all
}

// certain returns 1.
func certain() *big.Rat { return big.NewRat(1, 1) }

func minus(a, b *big.Rat) *big.Rat { return new(big.Rat).Sub(a, b) }

func times(factors ...*big.Rat) *big.Rat {
	product := certain()
	for _, factor := range factors {
		product.Mul(product, factor)
	}
	return product
}
