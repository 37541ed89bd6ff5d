package postmortem

import (
	"raftkv/sim/internal/names/claims"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/record"
)

// addUnacceptedSizes adds a caveat if the run has tried large values and tested none. A server may
// reject them, and a few may fail because of faults.
func (l *Log) addUnacceptedSizes(all *caveats) {
	const attemptsMin = 3
	accepted := 0 // the size of the largest value that was acknowledged or read
	for _, r := range l.requests {
		if r.Outcome == record.OK {
			accepted = max(accepted, vocabulary.ValueSize(r.Value), vocabulary.ValueSize(r.Read))
		}
	}

	attempts := 0
	largest := 0
	for _, r := range l.requests {
		size := vocabulary.ValueSize(r.Value)
		if r.received && size > max(vocabulary.OrdinarySizeMax, 2*accepted) {
			attempts++
			largest = max(largest, size)
		}
	}
	if attempts >= attemptsMin {
		all.add(claims.LargeValues, "no value above %d bytes was accepted, although %d writes "+
			"had up to %d; check limits.value_size",
			max(vocabulary.OrdinarySizeMax, accepted), attempts, largest)
	}
}
