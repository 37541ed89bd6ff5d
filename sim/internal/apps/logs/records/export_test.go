package records

import (
	"raftkv/sim/internal/inspect"
	"raftkv/sim/record"
)

// Violations returns the violations that the records show.
func (p *Records) Violations() []inspect.Conviction {
	return p.play(func(*record.Record) {}).violations
}
