package study

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// voter is a server of [electionAcross].
type voter struct {
	term, votedFor, votes int
	timeout               float64 // when it stands next
}

// letter is a request for a vote, or the vote.
type letter struct {
	arrives        float64
	from, to, term int
	isVote         bool
}

// electionAcross returns how long an election takes among so many servers of five, in milliseconds. It shares nothing
// with the simulator: only the rules of elections (§5.2), with messages of 30 to 40 ms and timeouts of 300 to 600 ms.
func electionAcross(up int, chance *rand.Rand) float64 {
	between := func(low, high float64) float64 { return low + (high-low)*chance.Float64() }
	servers := make([]voter, up)
	for i := range servers {
		servers[i].timeout = between(300, 600)
	}
	var mail []letter
	send := func(now float64, l letter) {
		l.arrives = now + between(30, 40)
		mail = append(mail, l)
	}
	for {
		first := slices.MinFunc(servers, func(a, b voter) int { return cmp.Compare(a.timeout, b.timeout) })
		next := slices.IndexFunc(servers, func(v voter) bool { return v == first })
		slices.SortFunc(mail, func(a, b letter) int { return cmp.Compare(a.arrives, b.arrives) })
		if len(mail) == 0 || first.timeout < mail[0].arrives {
			s, now := &servers[next], first.timeout
			*s = voter{term: s.term + 1, votedFor: next + 1, votes: 1, timeout: now + between(300, 600)}
			for to := range servers {
				if to != next {
					send(now, letter{from: next, to: to, term: s.term})
				}
			}
			continue
		}
		l := mail[0]
		mail = mail[1:]
		s := &servers[l.to]
		if l.term > s.term {
			*s = voter{term: l.term, timeout: s.timeout}
		}
		switch {
		case l.term < s.term:
		case !l.isVote && s.votedFor == 0:
			s.votedFor, s.timeout = l.from+1, l.arrives+between(300, 600)
			send(l.arrives, letter{from: l.to, to: l.from, term: l.term, isVote: true})
		case l.isVote:
			if s.votes++; s.votes == 3 {
				return l.arrives
			}
		}
	}
}

// TestElectionsAcrossAContinent: a program that has only the rules comes to the same as the simulator, where what was
// published is a little more.
func TestElectionsAcrossAContinent(t *testing.T) {
	i := slices.IndexFunc(figures, func(f figure) bool { return f.study == "wan-elections" })
	s := figures[i].run(t, 10_000)
	for cell := range s.Cells {
		chance := rand.New(rand.NewPCG(1, uint64(cell)))
		sum, squares, n := 0.0, 0.0, 50_000.0
		for range int(n) {
			took := electionAcross(4-cell, chance)
			sum, squares = sum+took, squares+took*took
		}
		mean := sum / n
		off := math.Sqrt((squares/n - mean*mean) * (1/n + 1.0/10_000))
		if got := figures[i].middle(s.values(cell, s.By.index())) / ms; math.Abs(got-mean) > 4*off {
			t.Errorf("%v: %.1f ms, want %.1f ± %.1f", s.Cells[cell].Values, got, mean, off)
		}
	}
}
