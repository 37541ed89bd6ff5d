package lab

import (
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/analysis/metrics"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/render/inspect"
)

// A Violation describes a failed check. Its field Check identifies the check, Event and At give
// the event and the time at which it failed, and Message explains the failure.
type Violation = check.Violation

// A Check identifies a property or an invariant. Its String method returns the name that scenarios
// use, such as "election_safety".
type Check = check.Check

// A LostWrite is an acknowledged write that was lost when a new cluster was forced.
type LostWrite = check.LostWrite

// A Hash is the trace hash, which identifies a run. Its String method returns 16 hexadecimal
// digits.
type Hash = trace.Hash

// Numbers holds the metrics of a run, such as its latency and downtime.
type Numbers = metrics.Numbers

// A State describes the servers, clients, and messages of a run at a [Moment].
type State = inspect.State
