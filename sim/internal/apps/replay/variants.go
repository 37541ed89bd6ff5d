package replay

import (
	"cmp"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/scenario"
)

// A variant is a run that resembles a saved one.
type variant struct {
	scenario   *scenario.Scenario // includes the seed
	onlySeed   bool               // only the seed differs from the saved run
	isOriginal bool               // see [variants].original
}

// variants generates an infinite sequence of variants of a saved run.
type variants struct {
	saved   *scenario.Scenario // includes the seed
	closest []edit             // smallest changes, which are tried first
	fixed   bool               // latency or election timeouts are not random, as in a shrunk case

	// original is the scenario that was saved or shrunk, or nil. If it is generated, it times its
	// faults by what the servers do, whereas fixed times miss after the smallest edit.
	original *scenario.Scenario
}

// An edit changes a copy of the saved scenario.
type edit func(*scenario.Scenario)

func newVariants(s *scenario.Scenario, saved scenario.Saved, seed uint64) *variants {
	low, high := s.Cluster.Network.Latency.Bounds()
	v := &variants{saved: s.Seeded(seed), fixed: low == high || len(s.Cluster.Waits) > 0}
	v.original = originalOf(s, saved, seed)
	if saved.Version == 0 && !s.Cluster.Network.SilentCrashes {
		// The run may have been saved by an older release, in which crashed servers never refused
		// connections, so try that behavior too.
		v.closest = append(v.closest, func(s *scenario.Scenario) {
			s.Cluster.Network.SilentCrashes = true
		})
	}
	if low == high && low > 0 {
		for _, percent := range []int64{90, 110, 75, 125, 50, 150, 200} {
			v.closest = append(v.closest, func(s *scenario.Scenario) {
				s.Cluster.Network.Latency = random.Constantly(low * percent / 100)
			})
		}
	}
	for i, e := range s.Cluster.Network.Exceptions {
		for nth := max(1, e.Nth-min(e.Nth, nearMessages)); nth <= e.Nth+nearMessages; nth++ {
			if nth != e.Nth && len(v.closest) < closestMax {
				v.closest = append(v.closest, func(s *scenario.Scenario) {
					s.Cluster.Network.Exceptions[i].Nth = nth
				})
			}
		}
	}
	return v
}

// originalOf returns the scenario of saved.Origin for the protocol of s, with its seed. It returns
// nil if there is no origin, or if the protocol no longer supports it.
func originalOf(s *scenario.Scenario, saved scenario.Saved, seed uint64) *scenario.Scenario {
	if saved.Origin == "" {
		return nil
	}
	protocol := "protocol = " + toml.Quote(s.Cluster.Server.Protocol) + "\n"
	in := scenario.Input{Data: []byte(protocol + saved.Origin)}
	toml.Tolerate(&in)
	origin, err := scenario.Read(in)
	if err != nil {
		return nil
	}
	return origin.Seeded(*cmp.Or(origin.Seed, &seed))
}

const (
	nearMessages = 10  // a [[message]] is moved by up to this many messages
	closestMax   = 100 // leaves most of the budget to the random variants
)

// at returns the variant with the given number. The original comes first.
func (v *variants) at(number uint64) variant {
	switch {
	case v.original == nil:
		return v.edited(number)
	case number == 0:
		return variant{scenario: v.original, onlySeed: true, isOriginal: true}
	}
	return v.edited(number - 1)
}

// edited returns the edit of the saved scenario with the given number.
//
// The first variants apply the edits in v.closest. After that, two kinds of variants alternate. One
// uses a new seed, which gives an independent run under the same faults. The other keeps the saved
// seed and shifts some faults. Its run is unchanged up to the first shifted fault, so it finds
// failures that depend on a rare sequence of earlier events.
func (v *variants) edited(number uint64) variant {
	s := v.saved.Copy()
	if number < uint64(len(v.closest)) {
		v.closest[number](s)
		return variant{scenario: s}
	}
	stream := random.NewStream(*s.Seed, random.Similar(uint32(number)))
	if number%2 == 1 && shiftFaults(s, stream) {
		return variant{scenario: s}
	}
	s = s.Seeded(*s.Seed + 1 + number)
	if v.fixed && number%4 != 0 {
		randomizeTiming(s)
		return variant{scenario: s}
	}
	return variant{scenario: s, onlySeed: true}
}

// shiftFaults moves the start and end times of the last few faults; how many is chosen at random.
// It reports whether any fault changed.
func shiftFaults(s *scenario.Scenario, stream random.Stream) (changed bool) {
	faults := s.Cluster.Faults
	if len(faults) == 0 {
		return false
	}
	ordinal := uint64(0)
	below := func(n int64) int64 {
		ordinal++
		return int64(stream.Draw(ordinal, random.Setting) % uint64(n))
	}
	// Races between messages need small shifts, and races between elections large ones.
	_, timeout := s.Cluster.Server.ElectionTimeout.Bounds()
	shiftMax := max(timeout>>below(7), int64(vtime.Millisecond))
	shift := func() int64 { return below(2*shiftMax+1) - shiftMax }
	for i := int(below(int64(len(faults)))); i < len(faults); i++ {
		f := &faults[i]
		if f.AtMoment() && !f.Draws() && f.At > 0 {
			f.At = min(max(f.At+vtime.Time(shift()), 1), vtime.Time(s.Cluster.Duration)-1)
			changed = true
		}
		if f.For > 0 {
			f.For = max(f.For+vtime.Duration(shift()), 1)
			changed = true
		}
	}
	return changed
}

// randomizeTiming makes the timing of a scenario random again. Shrinking makes the latencies and
// election timeouts constant, so new seeds alone would repeat the same run.
func randomizeTiming(s *scenario.Scenario) {
	if low, high := s.Cluster.Network.Latency.Bounds(); low == high && low > 0 {
		s.Cluster.Network.Latency = random.UniformBetween(low/2, 2*high)
	}
	s.Cluster.Waits = nil
}
