package shrink

import (
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/scenario"
)

// Missing describes a part of s that has no effect in the run with the given seed: a fault that
// never begins, or a [[message]] table for a message that is never sent. It returns "" if there is
// no such part.
func Missing(s *scenario.Scenario, seed uint64) string {
	w := newRecorder(0, 0, onlyLost)
	new(lab.Lab).Run(s, seed, w.observe)
	for i := range s.Cluster.Faults {
		if _, began := w.targets[uint64(i+1)]; !began {
			f := &s.Cluster.Faults[i]
			return vocabulary.FaultText(f.String()) + ", " + f.Begins()
		}
	}
	for i := range s.Cluster.Network.Exceptions {
		if e := &s.Cluster.Network.Exceptions[i]; w.sent(e) < e.Nth {
			return e.String()
		}
	}
	return ""
}
