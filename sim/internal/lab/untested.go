package lab

import "raftkv/sim/scenario"

// requireLoad makes a pass inconclusive if the scenario limits unavailability, and no fault has met
// its load. Only requests can show an outage.
func (l *Lab) requireLoad(s *scenario.Scenario, r *Result) {
	var key string
	switch {
	case s.Expect.MaxUnavailable != 0:
		key = "expect.max_unavailable"
	case s.Expect.MinAnsweredRatio > scenario.SomeAnswered:
		key = "expect.min_answered_ratio"
	}
	if key == "" || r.Status != Pass || r.Violation != nil {
		return
	}
	// These files record what happened, and are not tests that someone has written.
	isShrunk := s.Has("recorded_failure")
	isStoredPass := s.Has("recorded_hash") && s.Seed != nil && *s.Seed == r.Seed
	if !isShrunk && !isStoredPass && l.finished(r).HasIdleFaultsOnly(s) {
		r.Status, r.untestedLimit = Undecided, key
	}
}

// UntestedLimit says which limit r has not tested, if that is why it is inconclusive. Otherwise it
// returns "".
func UntestedLimit(r *Result) string {
	if r.untestedLimit == "" {
		return ""
	}
	return r.untestedLimit + " was not tested, because every fault met an idle cluster"
}
