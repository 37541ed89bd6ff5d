package check

import (
	"testing"

	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/record"
)

func TestExemptionsOfWholeServers(t *testing.T) {
	ops := []record.Operation{
		{Client: 1, Action: record.Write, Value: "1", Outcome: record.OK},
		{Client: 2, Action: record.Get, Read: "1", Outcome: record.OK},
		{Client: 3, Action: record.Get, Outcome: record.Unknown},
		{Client: 4, Action: record.CompareAndSet, Value: "2", Outcome: record.Differs},
		{Client: 5, Action: record.Write, Value: "3", Outcome: record.Unknown},
		{Client: 6, Action: record.CompareAndSet, Value: "4", Outcome: record.Differs},
		{Client: 0, Action: record.Get, Read: "1", Outcome: record.OK},
	}
	for i := range ops {
		o := &ops[i]
		o.Key, o.Number, o.Invoked, o.Returned = "k", 100, uint64(2*i+1), uint64(2*i+2)
	}
	for text, want := range map[string]Exemptions{
		frozen.WholeServer:      {Mismatches: 1},
		frozen.WholeServerStale: {Mismatches: 1, StaleReads: 1},
	} {
		var c Checker
		resetWhole(&c, text)
		c.evidence.(*wholeChecker).claims.Operations[operation.CompareAndSet] = true
		observe(&c, runWith(text, ops))
		c.Finish()
		if c.Exemptions() != want || c.First() != nil {
			t.Errorf("%s: got %+v and %v, want %+v", text, c.Exemptions(), c.First(), want)
		}
	}
}
