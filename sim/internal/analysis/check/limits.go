package check

import "raftkv/sim/record"

// checkLimits checks that the store rejects a request as malformed if and only if the request is
// oversized. It reports whether r is such a rejection, which does not depend on the store's state.
func (c *clientChecker) checkLimits(r *record.Record, req *request) (isMalformed bool) {
	isMalformed = r.Outcome == record.Malformed
	switch {
	case req.Invoked == 0, r.Outcome == record.Rejected, r.Outcome == record.Unknown:
	case isMalformed && !req.oversized:
		c.fail(Acknowledged, "%v rejects %s as malformed, although it is within the limits",
			r.Server, c.name(idOf(r)))
	case req.oversized && !isMalformed:
		c.fail(Acknowledged, "%v returns %q for %s, although it exceeds a limit of the store",
			r.Server, r.Outcome, c.name(idOf(r)))
	}
	return isMalformed
}
