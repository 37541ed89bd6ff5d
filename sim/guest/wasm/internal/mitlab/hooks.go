//go:build wasip1

package mitlab

import (
	"math/rand"
	randv2 "math/rand/v2"
	"time"
)

// Simulated time passes only while all goroutines are blocked, so a loop that polls without
// sleeping would never see a change. On a real machine it merely wastes a CPU. A Loop detects such
// a loop and makes it sleep, as the operating system might.
const (
	loopSample = 64   // iterations between readings of the clock
	busySample = 4    // the same, once the loop is known to be busy
	busyAfter  = 2048 // consecutive fast iterations that make a loop busy

	fastIteration = 200 * time.Microsecond
	busySleep     = 5 * time.Millisecond
)

// A Loop is the state of one execution of a for statement that has at most a condition.
type Loop struct {
	count, fast int32 // iterations since the last sample; consecutive fast iterations
	sampled     int64 // time of the last sample
}

// Next returns the state after one more iteration.
func (l Loop) Next() Loop {
	isBusy := l.fast >= busyAfter
	l.count++
	isEarly := l.count < busySample || (l.count < loopSample && !isBusy)
	if isEarly || self == nil {
		return l
	}

	isFast := time.Now().UnixNano()-l.sampled < int64(l.count)*int64(fastIteration)
	switch {
	case isBusy && isFast:
		time.Sleep(busySleep)
	case isFast:
		l.fast += l.count
	case !isBusy:
		l.fast = 0
	}

	l.count = 0
	l.sampled = time.Now().UnixNano()
	return l
}

// NewSource replaces [rand.NewSource]. In the lab, all servers share a source that is created
// during package initialization, so each gets different values. Here each server would have a copy,
// and all would choose the same timeouts. Such a source therefore uses the server's global PRNG.
func NewSource(seed int64) rand.Source {
	if self == nil {
		return globalSource{}
	}
	return rand.NewSource(seed)
}

type globalSource struct{}

func (globalSource) Int63() int64   { return rand.Int63() }
func (globalSource) Uint64() uint64 { return rand.Uint64() }
func (globalSource) Seed(int64)     {}

// NewRand replaces [randv2.New], for the same reason as [NewSource].
func NewRand(source randv2.Source) *randv2.Rand {
	if self == nil {
		source = globalSource{}
	}
	return randv2.New(source)
}
