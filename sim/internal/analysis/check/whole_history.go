package check

import (
	"cmp"
	"fmt"
	"slices"

	"raftkv/sim/internal/analysis/keymodel"
	"raftkv/sim/internal/analysis/linearizability"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/names/operation"
	"raftkv/sim/record"
)

// This file checks the history of a run of whole servers.

// finish checks the history of the run.
func (c *wholeChecker) finish() {
	c.undecided = c.undecided.Without(Linearizability)
	if c.claims.StaleReads {
		c.checkStaleReads()
	}
	for _, check := range c.historyChecks() {
		h := c.historyFor(check)
		for i := range h.Requests {
			if o := &h.Requests[i]; operation.Of(o.Action).IsRead() && o.Outcome.Answered() {
				c.exercised[check]++
			}
		}
		first, isDecided := h.FirstFailure()
		if !isDecided {
			c.undecided = c.undecided.With(check)
		}
		if first != nil {
			c.failAt(first.Answer, violatedBy(first.Answer, check), first.Message)
		}
	}
	c.findOtherWrongReads()
}

// findOtherWrongReads looks for further kinds of anomalies in a run that has a wrong read. A search
// stops at the first wrong read of a key, which may be a known failure.
func (c *wholeChecker) findOtherWrongReads() {
	isSeen := map[AnomalyKind]bool{}
	for i := range c.violations {
		if v := &c.violations[i]; IsWrongRead(v) {
			isSeen[v.anomaly.Kind] = true
		}
	}
	if len(isSeen) == 0 {
		return
	}
	survey := c.survey()
	for i := range c.history {
		read, check := &c.history[i], Acknowledged
		if !c.claims.StaleReads {
			check = violatedBy(&read.Operation, Linearizability)
		}
		if !read.isRead() || c.off.Has(check) {
			continue
		}
		a, sentence := c.classify(read, &survey)
		isNew := a.Kind.IsDefinite() && !isSeen[a.Kind]
		if isNew && (a.Kind == Unwritten || !c.mayBeStale(read)) && c.isWrongAlone(read) {
			isSeen[a.Kind] = true
			c.otherReads = append(c.otherReads, Violation{
				Check: check, Event: read.Event, At: read.ReturnedAt, Record: record.Finished,
				Message: sentence, anomaly: a,
			})
		}
	}
}

// isWrongAlone reports whether a read cannot be linearized even if all other reads are ignored.
func (c *wholeChecker) isWrongAlone(read *wholeRequest) bool {
	first, _ := c.historyOf(func(r *wholeRequest) bool {
		return r == read || r.Key == read.Key && !r.reads()
	}).FirstFailure()
	return first != nil
}

// violatedBy returns the check that a wrong read in the history of the given check violates.
func violatedBy(read *record.Operation, check Check) Check {
	if read.Client == 0 && read.Key != frozen.ProbeKey {
		return Acknowledged
	}
	return check
}

func (c *wholeChecker) hasWrongRead(name string) bool {
	return slices.ContainsFunc(c.historyChecks(), func(check Check) bool {
		first, _ := c.historyFor(check).FirstFailure()
		return first != nil && (name == "" || name == violatedBy(first.Answer, check).String())
	})
}

// historyChecks returns the enabled checks that search for a linearization.
func (c *wholeChecker) historyChecks() []Check {
	return slices.DeleteFunc([]Check{Linearizability, Acknowledged}, func(check Check) bool {
		return c.off.Has(check) || check == Linearizability && c.claims.StaleReads
	})
}

// historyFor returns the requests that a check covers.
func (c *wholeChecker) historyFor(check Check) *linearizability.History {
	return c.historyOf(func(r *wholeRequest) bool {
		if check == Acknowledged {
			isEvidence := !r.reads() || r.isFenced || r.isWitness
			return isEvidence && r.Key != frozen.ProbeKey
		}
		return r.Client != 0 || r.Key == frozen.ProbeKey || !c.off.Has(Acknowledged)
	})
}

func (c *wholeChecker) historyOf(isCovered func(*wholeRequest) bool) *linearizability.History {
	h := &linearizability.History{Model: keymodel.Standard, Label: c.label, IsDescribed: true}
	for i := range c.history {
		if r := &c.history[i]; isCovered(r) {
			h.Requests = append(h.Requests, r.Operation)
		}
	}
	slices.SortStableFunc(h.Requests, func(a, b record.Operation) int {
		return cmp.Compare(a.Invoked, b.Invoked)
	})
	h.Simplify()
	return h
}

// checkStaleReads checks that each read returns a value that was written to its key.
func (c *wholeChecker) checkStaleReads() {
	written := map[keyValue]uint64{}
	for _, r := range slices.Backward(c.history) {
		if r.Action.SetsValue() && !r.Outcome.NotDone() {
			written[keyValue{r.Key, r.Value}] = r.Invoked
		}
	}
	for i := range c.history {
		o := &c.history[i].Operation
		if !c.history[i].reads() || o.Outcome != record.OK || c.isComposite[o.Key] {
			continue
		}
		c.exercised[Acknowledged]++
		if at := written[keyValue{o.Key, o.Read}]; at == 0 || at > o.Returned {
			c.failAt(o, Acknowledged, "a read returns a value that was not written")
		}
	}
}

// failAt reports a violation at the response to a read. The message is used if no simple anomaly
// explains the response.
func (c *wholeChecker) failAt(o *record.Operation, check Check, message string) {
	if c.violated.Has(check) {
		return
	}
	read := &c.history[c.indexes[requestID{o.Client, o.Number}]]
	anomaly, sentence := c.classify(read, new(c.survey()))
	current := c.recordPosition
	c.recordPosition = recordPosition{o.Event, o.ReturnedAt, record.Finished}
	c.fail(check, "%s", cmp.Or(sentence, message))
	c.recordPosition = current
	c.annotate(check, func(v *Violation) { v.anomaly = anomaly })
}

// label labels a request of the run. It names the server, because nothing else tells them apart.
func (c *wholeChecker) label(o *record.Operation) (client, location string) {
	server := c.history[c.indexes[requestID{o.Client, o.Number}]].server
	if o.Client == 0 {
		return "the operator", fmt.Sprintf("to %v, at %v", server, o.InvokedAt)
	}
	return record.ClientName(o.Client),
		fmt.Sprintf("request %d, to %v, at %v", o.Number, server, o.InvokedAt)
}
