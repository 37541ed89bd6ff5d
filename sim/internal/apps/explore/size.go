package explore

// The largest estimate that [Scope.Size] returns, as a count and as a logarithm. No search can
// visit that many states.
const (
	SizeMax       = 1_000_000_000_000
	sizeMaxTenths = 120
)

// Estimates are base-10 logarithms, in tenths: adding 3 roughly doubles the number of states, and
// adding 10 multiplies it by ten.

// baseSizes holds the parameters of the estimate for each number of servers. The field tenths is
// the estimate for a scope with one term and no other events. The field percent scales the growth
// caused by other events; it is relative to three servers.
var baseSizes = [ServersMax + 1]struct{ tenths, percent int }{
	1: {3, 0}, 2: {9, 50}, 3: {17, 100}, 4: {20, 140}, 5: {28, 190},
}

// Size estimates the number of states of the scope, up to [SizeMax]. It returns 0 if it has no
// estimate. Each kind of event multiplies the estimate by a factor that was fitted to measured
// scopes. For those scopes, the estimate is within a factor of ten.
func (s *Scope) Size() uint64 {
	if s.Protocol != "" || s.From != "" || s.Timeouts > 0 || s.changeTargets() != 0 ||
		s.Unreachable > 0 || s.SnapshotChunk > 0 || s.EarlyTimeouts {
		return 0
	}
	more := 22*(s.Terms-1) + 8*s.Commands + 7*s.Crashes + 15*s.Heartbeats + 6*s.Snapshots +
		17*s.Reads + 24*s.Transfers
	if s.SlowDisks {
		more += 6
	}
	if s.PreVote {
		more += 25 + 8*s.Terms
	}
	if s.CheckQuorum {
		more += 14 * s.Terms
	}
	in := baseSizes[s.Servers]
	tenths := min(max(0, in.tenths+more*in.percent/100), sizeMaxTenths)
	states := [...]uint64{10, 13, 16, 20, 25, 32, 40, 50, 63, 79}[tenths%10]
	for range tenths / 10 {
		states *= 10
	}
	return states / 10
}
