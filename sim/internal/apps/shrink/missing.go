package shrink

import (
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// Missing names a part of a case that has no effect in its run with that seed: a fault that does
// not begin, or a message that is not sent. It returns "" if there is none.
func Missing(s *scenario.Scenario, seed uint64) string {
	w := newWriter(0, 0, onlyLost)
	new(lab.Lab).Run(s, seed, w.observe)
	for i := range s.Cluster.Faults {
		if _, began := w.struck[uint64(i+1)]; !began {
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
