package study

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"raftkv/sim/internal/testutil/deeptest"
)

// A voter is a server in [modelElection].
type voter struct {
	term, votedFor, votes int
	timeout               float64 // when it starts its next election
}

// A voteMessage is a vote request or a granted vote.
type voteMessage struct {
	arrives        float64
	from, to, term int
	isVote         bool
}

// modelElection returns the duration in milliseconds of an election in a five-server cluster. The
// argument up is the number of running servers. The model shares no code with the simulator and
// implements only the election rules (§5.2), with latencies of 30 to 40ms and timeouts of 300 to
// 600ms.
func modelElection(up int, rng *rand.Rand) float64 {
	between := func(low, high float64) float64 { return low + (high-low)*rng.Float64() }
	servers := make([]voter, up)
	for i := range servers {
		servers[i].timeout = between(300, 600)
	}
	var inFlight []voteMessage
	send := func(now float64, l voteMessage) {
		l.arrives = now + between(30, 40)
		inFlight = append(inFlight, l)
	}
	for {
		first := slices.MinFunc(servers, func(a, b voter) int { return cmp.Compare(a.timeout, b.timeout) })
		next := slices.IndexFunc(servers, func(v voter) bool { return v == first })
		slices.SortFunc(inFlight, func(a, b voteMessage) int { return cmp.Compare(a.arrives, b.arrives) })
		if len(inFlight) == 0 || first.timeout < inFlight[0].arrives {
			s := &servers[next]
			now := first.timeout
			*s = voter{term: s.term + 1, votedFor: next + 1, votes: 1, timeout: now + between(300, 600)}
			for to := range servers {
				if to != next {
					send(now, voteMessage{from: next, to: to, term: s.term})
				}
			}
			continue
		}
		l := inFlight[0]
		inFlight = inFlight[1:]
		s := &servers[l.to]
		if l.term > s.term {
			*s = voter{term: l.term, timeout: s.timeout}
		}
		switch {
		case l.term < s.term:
		case !l.isVote && s.votedFor == 0:
			s.votedFor, s.timeout = l.from+1, l.arrives+between(300, 600)
			send(l.arrives, voteMessage{from: l.to, to: l.from, term: l.term, isVote: true})
		case l.isVote:
			if s.votes++; s.votes == 3 {
				return l.arrives
			}
		}
	}
}

// TestElectionsAcrossAContinent checks that election times in the simulator agree with those of
// [modelElection]. Both are slightly below the published times.
func TestElectionsAcrossAContinent(t *testing.T) {
	i := slices.IndexFunc(figures, func(f figure) bool { return f.study == "wan-elections" })
	seeds := deeptest.Of(2_000, 10_000)
	s := figures[i].run(t, seeds)
	for cell := range s.Cells {
		rng := rand.New(rand.NewPCG(1, uint64(cell)))
		sum := 0.0
		squares := 0.0
		n := 50_000.0
		for range int(n) {
			took := modelElection(4-cell, rng)
			sum += took
			squares += took * took
		}
		mean := sum / n
		stdErr := math.Sqrt((squares/n - mean*mean) * (1/n + 1/float64(seeds)))
		if got := figures[i].center(s.values(cell, s.By.index())) / ms; math.Abs(got-mean) > 4*stdErr {
			t.Errorf("%v: %.1f ms, want %.1f ± %.1f", s.Cells[cell].Values, got, mean, stdErr)
		}
	}
}
