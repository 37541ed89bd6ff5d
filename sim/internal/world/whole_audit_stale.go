package world

import (
	"slices"
	"strings"

	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// If reads may be stale, the fence of an [audit] shows nothing about the keys of another Raft
// group. The audit therefore starts over while a server returns an outdated value, until the time
// limit. That only decides when to stop: the checker decides whether the last reads are wrong.

// repeatDelay is the least delay before the audit starts over for that reason.
const repeatDelay = 500 * vtime.Millisecond

// repeatStaleReads starts the audit over if there is time left, and reports whether it has. The
// delays double, so that a lost write costs few rounds.
func (a *audit) repeatStaleReads() bool {
	now := a.recorder.Now()
	limit := a.config.settleLimit()
	elapsed := now.Sub(a.beganAt)
	if elapsed >= limit {
		return false
	}
	delay := min(max(elapsed, repeatDelay), limit-elapsed)
	a.phase.extendTo(now.Add(delay + limit)) // the next round has the time of the first
	a.begin(delay)
	return true
}

// awaitsStaleReads reports whether a wrong read may still be repeated, and so must not end the run.
func (a *audit) awaitsStaleReads() bool {
	return a.claims.StaleReads && (a.differs || a.isRepeated) && a.stage <= auditReading
}

// A keyHistory holds the requests for one key that have ended.
type keyHistory []record.Operation

// keyHistories holds the history of each key. It is nil unless reads may be stale.
type keyHistories map[string]keyHistory

func (h keyHistories) add(o *record.Operation, outcome record.Outcome, read string, at vtime.Time) {
	if h != nil {
		ended := *o
		ended.Outcome = outcome
		ended.Read = read
		ended.ReturnedAt = at
		h[o.Key] = append(h[o.Key], ended)
	}
}

// isOutdated reports whether a read of the value would miss a change that has taken effect. The
// value of a missing key is "".
func (h keyHistory) isOutdated(value string) bool {
	if slices.ContainsFunc(h, func(o record.Operation) bool { return o.Action == record.Append }) {
		return h.lacksElement(value)
	}
	seenAt := map[string]vtime.Time{} // when a read first returned each value
	for _, o := range slices.Backward(h) {
		if isRead(&o) && o.Outcome == record.OK {
			seenAt[o.Read] = o.ReturnedAt
		}
	}
	// The value is outdated if a change that has taken effect began after it was stored.
	storedAt := vtime.Time(0)
	changedAt := vtime.Time(-1)
	for _, o := range h {
		if o.Outcome == record.Differs && o.Expected == value {
			return true
		}
		if isRead(&o) || o.Outcome.NotDone() || o.Outcome == record.Differs {
			continue
		}
		doneAt := vtime.Never
		if o.Outcome.Answered() {
			doneAt = o.ReturnedAt
		}
		if at, isSeen := seenAt[o.Value]; isSeen && at >= o.InvokedAt {
			doneAt = min(doneAt, at)
		}
		if o.Value == value {
			storedAt = max(storedAt, doneAt)
		} else if doneAt != vtime.Never {
			changedAt = max(changedAt, o.InvokedAt)
		}
	}
	return storedAt <= changedAt
}

// lacksElement reports whether a list lacks an element that was acknowledged or read.
func (h keyHistory) lacksElement(list string) bool {
	elements := vocabulary.Tokens(list)
	return slices.ContainsFunc(h, func(o record.Operation) bool {
		switch {
		case o.Outcome != record.OK:
			return false
		case isRead(&o):
			return !strings.HasPrefix(list, o.Read)
		case elements == nil: // the values are those of a script
			return !strings.Contains(list, o.Value)
		}
		return !slices.Contains(elements, o.Value)
	})
}
