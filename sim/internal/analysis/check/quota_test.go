package check

import (
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/record"
)

// TestOwnQuota_IsAllowedWithoutLogBounded checks a leader that rejects a proposal although its whole
// log is committed, as it may if it limits the lag of its followers.
func TestOwnQuota_IsAllowedWithoutLogBounded(t *testing.T) {
	others := invariants.Without(ServerComplies).Without(LogBounded) | noClients
	for off, want := range map[Set]Set{others: SetOf(ServerComplies), others | SetOf(LogBounded): 0} {
		checker := checkWithout(off, build(func(s *script) {
			s.bootstrap()
			s.put(record.Record{
				Kind: record.Refused, Server: n1, Client: 1, Operation: 9, Term: 1,
				Text: frozen.Refusal(raft.TooManyProposals),
			})
		}))
		if got := checker.report.violated; got != want {
			t.Errorf("log_bounded off = %v: got the violations %+v", off.Has(LogBounded), checker.Violations())
		}
	}
}
