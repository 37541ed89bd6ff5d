package check

import (
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/record"
)

// This file decides which of the operator's reads must be current. Each fence begins a round of
// such reads. If reads may be stale, only the last round that has read a key counts for that key.

// isFinal reports whether the operator's read that begins with r must be current. The server that
// has the key need not be one that can return the fence.
func (c *wholeChecker) isFinal(r *record.Record) bool {
	isFenced := c.machines[r.Server].isFenced
	switch r.Key {
	case frozen.ProbeKey:
		return isFenced
	case frozen.FreshList: // the operator does not repeat this read
		return isFenced && !c.claims.StaleReads
	}
	return isFenced || (c.fence != "" && !c.isReadInRound(r.Key))
}

// isReadInRound reports whether a final read of the key has been answered since the last fence.
func (c *wholeChecker) isReadInRound(key string) bool {
	reads := c.finalReads[key]
	return len(reads) > 0 && c.history[reads[0]].Returned > c.fenceReturned
}

// addFinalRead notes the answered final read with the given index.
func (c *wholeChecker) addFinalRead(index int) {
	read := &c.history[index]
	if !c.isReadInRound(read.Key) {
		for _, i := range c.finalReads[read.Key] {
			c.supersede(&c.history[i], read)
		}
		c.finalReads[read.Key] = nil
	}
	c.finalReads[read.Key] = append(c.finalReads[read.Key], index)
}

// supersede turns a final read of an earlier round into one that may be stale. It stays a witness
// only if it shows something that the later read does not, because witnesses slow the search.
func (c *wholeChecker) supersede(r, later *wholeRequest) {
	if !c.claims.StaleReads {
		return
	}
	r.isFenced = false
	if r.revealsWrite {
		r.isWitness = true
		r.Invoked = c.writes[keyValue{r.Key, r.Read}].invoked
	} else if c.isComposite[r.Key] && r.Outcome == record.OK && r.Read != later.Read {
		r.isWitness = true
		r.Invoked = 1
	}
}
