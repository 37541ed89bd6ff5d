package space

import "raftkv/sim/internal/random"

// A Source makes the random choices of a sample. A shrinker moves choices toward 0, so 0 always
// selects the simplest alternative.
type Source interface {
	// Below returns a number in [0, n).
	Below(n int) int
	// Repeat calls f at most limit times. A shrinker can remove the choices of each call.
	Repeat(limit int, f func())
}

// A Shrinker is a [Source] that can also make a count smaller than any that a sample chooses.
type Shrinker interface {
	// AtMost usually returns n, which is positive. A shrinker moves the result toward 1.
	AtMost(n int) int
}

// atMost returns n, or less if the source shrinks it.
func (s *sampler) atMost(n int) int {
	if shrinker, ok := s.Source.(Shrinker); ok {
		return min(n, shrinker.AtMost(max(n, 1)))
	}
	return n
}

// An Excluder is a [Source] that narrows the space.
type Excluder interface {
	// Excludes reports whether no sample may use a feature, which is named as in [Limits].Allows.
	Excludes(name string) bool
}

// Seeded returns a source whose choices are uniform and depend only on the seed.
func Seeded(seed uint64) Source { return &seeded{stream: random.NewStream(seed, random.Space())} }

type seeded struct {
	stream random.Stream
	draws  uint64
}

func (s *seeded) Below(n int) int {
	s.draws++
	return int(random.Below(s.stream.Draw(s.draws, random.Setting), uint64(n)))
}

func (s *seeded) Repeat(limit int, f func()) {
	for range s.Below(limit + 1) {
		f()
	}
}
