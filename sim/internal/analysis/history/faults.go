package history

import (
	"regexp"
	"slices"
)

// This file recognizes the processes of faults that are not named nemesis. To take a client for one
// could raise a false alarm, so any doubt leaves its operations among those without a model.

var (
	// faultName matches a value of :f that denotes a fault or its end.
	faultName = regexp.MustCompile(`(?i)^(start|stop)(.nodes?)?$|(^|[^a-z])(un)?(kill|crash|` +
		`restart|reboot|pause|resume|partition|isolate|heal|clock|network|fault)s?($|[^a-z])`)
	// injectorName matches the usual names of a process that injects faults.
	injectorName = regexp.MustCompile(`(?i)^-\d+$|chaos|monkey|(^|[^a-z])fault`)
)

// dropFaults removes and counts the calls of the processes that only inject faults.
func (h *History) dropFaults(calls []jepsenCall) []jepsenCall {
	isClient := map[string]bool{}
	for i := range calls {
		c := &calls[i]
		isClient[c.process] = isClient[c.process] || !c.mayBeFault()
	}
	requests := slices.DeleteFunc(calls, func(c jepsenCall) bool { return !isClient[c.process] })
	h.faults = len(calls) - len(requests)
	return requests
}

// mayBeFault reports whether c looks like a fault. Jepsen completes a fault with :info, so an
// operation that succeeds must have the name of one.
func (c *jepsenCall) mayBeFault() bool {
	if isNumber(c.process) || c.hasModel() {
		return false
	}
	return faultName.MatchString(c.name) || injectorName.MatchString(c.process) && !c.succeeded
}
