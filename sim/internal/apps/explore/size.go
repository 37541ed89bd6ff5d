package explore

// Countless is more states than anybody can go through.
const (
	Countless       = 1_000_000_000_000
	countlessTenths = 120
)

// An estimate is a power of ten, in tenths: 3 is about twice as many, and 10 ten times.

// elections are how many states there are in one term in which nothing else happens, by the number
// of servers; and how fast they grow with what does happen, in percent of that for three servers.
var elections = [ServersMax + 1]struct{ tenths, percent int }{
	1: {3, 0}, 2: {9, 50}, 3: {17, 100}, 4: {20, 140}, 5: {28, 190},
}

// Size returns about how many states a scope has, at most [Countless], or 0 if nobody knows: each
// thing that happens multiplies them by about as much as it does where they were counted. Those are
// met to a factor of ten.
func (s *Scope) Size() uint64 {
	if s.Protocol != "" || s.From != "" || s.Timeouts > 0 || s.wanted() != 0 ||
		s.Unreachable > 0 || s.SnapshotChunk > 0 || s.EarlyTimeouts {
		return 0
	}
	more := 22*(s.Terms-1) + 8*s.Commands + 7*s.Crashes + 15*s.Heartbeats + 6*s.Snapshots +
		17*s.Reads + 9*s.Transfers
	if s.SlowDisks {
		more += 6
	}
	if s.PreVote {
		more += 25 + 8*s.Terms
	}
	if s.CheckQuorum {
		more += 14 * s.Terms
	}
	in := elections[s.Servers]
	tenths := min(max(0, in.tenths+more*in.percent/100), countlessTenths)
	states := [...]uint64{10, 13, 16, 20, 25, 32, 40, 50, 63, 79}[tenths%10]
	for range tenths / 10 {
		states *= 10
	}
	return states / 10
}
