package scenario

import (
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/names/checkname"
)

const exemptKey = "exempt_stale_reads"

// exemptStaleReadsField returns the key for [Scenario].CheckStaleReads. Its default is not written,
// because stored sweeps and studies identify a scenario by its text.
func exemptStaleReadsField() toml.Field[Scenario] {
	return toml.Parts(exemptKey, "true",
		`exempt reads with raft.reads = "stale" from linearizability, unless expect.check names `+
			"that check. The verdict counts the exempt reads", toml.Boolean,
		func(s *Scenario) bool { return !s.CheckStaleReads },
		func(s *Scenario, exempt bool) { s.CheckStaleReads = !exempt }).
		WriteIf(func(s *Scenario) bool { return s.CheckStaleReads }).
		WithAliases("stale_reads")
}

const staleByDescription = "the description of the server sets stale_reads, which exempts its " +
	"reads from linearizability; remove that key to check them"

// checkExemption rejects a request to check stale reads that would have no effect.
func checkExemption(r *toml.Reader, n *toml.Node, s *Scenario) {
	if own := stateOf(r).claims; s.CheckStaleReads && own != nil && own.StaleReads {
		r.Reject(n.Child(exemptKey), staleByDescription)
	}
}

// warnIfExempt warns if the table n expects a violation that a description rules out.
func warnIfExempt(r *toml.Reader, n *toml.Node, s *Scenario) {
	own := stateOf(r).claims
	isExempt := own != nil && own.StaleReads && own.WorkloadHistory == ""
	if isExempt && s.Expect.Check == checkname.Linearizability {
		r.Warnf(n.Child("check").ValueAt, staleByDescription)
	}
}
