package lab

import "raftkv/sim/internal/render/text"

// Exemptions counts the completed requests that the linearizability check has left out.
type Exemptions struct {
	// number of reads that may be stale, because of raft.reads or a description's stale_reads
	StaleReads uint64 `json:"stale_reads,omitempty"`
	// number of requests that a cluster answered before an operator replaced it
	OldCluster uint64 `json:"old_cluster,omitempty"`
	// number of mismatches of a compare-and-set that a write with an unknown outcome may explain;
	// only for whole servers
	Mismatches uint64 `json:"mismatches,omitempty"`
}

// String returns a sentence that lists the counts, or "" if all are 0.
func (e Exemptions) String() string {
	var parts []string
	add := func(n uint64, noun, clause string) {
		if n > 0 {
			parts = append(parts, text.Count(n, noun)+" "+clause)
		}
	}
	add(e.StaleReads, "read", "that may be stale")
	add(e.OldCluster, "response", "from a cluster that was replaced")
	add(e.Mismatches, "failed compare-and-set", "after a write with an unknown outcome")
	if len(parts) == 0 {
		return ""
	}
	return "linearizability was not checked for " + text.JoinAnd(parts)
}

func (r *Result) writeExempt(b *verdictWriter) {
	switch msg := r.Exempt.String(); {
	case msg == "":
	case r.Exempt.StaleReads > 0 && !r.Guest.IsWholeServer():
		b.entry("exempt", "%s; to check stale reads, set checks.exempt_stale_reads = false", msg)
	default:
		b.entry("exempt", "%s", msg)
	}
}
