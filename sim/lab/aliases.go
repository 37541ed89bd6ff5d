package lab

import (
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/analysis/metrics"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/render/inspect"
)

// The result of a run, and its parts.
type (
	Result       = lab.Result       // the verdict and the metrics of a run
	Status       = lab.Status       // the overall verdict
	Verdict      = lab.Verdict      // the status of one check
	Expectation  = lab.Expectation  // an expectation of a scenario
	Finding      = lab.Finding      // one of the failures of a run
	Caveat       = lab.Caveat       // a limit of the verdict
	Exemptions   = lab.Exemptions   // what the checks have left out
	Hint         = lab.Hint         // a likely cause of a failure
	Ops          = lab.Ops          // the number of requests with each outcome
	RequestCount = lab.RequestCount // the requests of one kind
	Struck       = lab.Struck       // the faults that were injected
	Groups       = lab.Groups       // the other Raft groups on the servers
	Guest        = lab.Guest        // an implementation other than raftkv/raft
	Printout     = lab.Printout     // what black boxes printed at the end
	Comparison   = lab.Comparison   // how a run differs from a saved one
	OtherFailure = lab.OtherFailure // a failure other than the saved one
)

// The types of the fields and methods of a [Lab].
type (
	Unread      = lab.Unread      // the parts of a result to skip
	TimerChange = lab.TimerChange // a change of an election timer
	Stop        = lab.Stop        // where to pause a run
	Moment      = lab.Moment      // the state of a paused run
	Walk        = lab.Walk        // a run that can be paused and resumed
	Conviction  = lab.Conviction  // the first violation of a run
)

// The statuses. A [Lab] produces only the first four; the sim command reports the others.
const (
	Pass             = lab.Pass             // the run went as the scenario expects
	Violated         = lab.Violated         // a check was violated
	Unmet            = lab.Unmet            // an expectation was not met
	Undecided        = lab.Undecided        // inconclusive: the run or a check hit a limit
	Invalid          = lab.Invalid          // the flags or the scenario are invalid
	Nondeterministic = lab.Nondeterministic // the same seed produced a different run
	Void             = lab.Void             // a sweep's checks missed a known bug
	Internal         = lab.Internal         // the simulator has a bug
)

// The name, the version, and the description of the JSON format of a result.
const (
	ResultFormat  = lab.ResultFormat
	ResultVersion = lab.ResultVersion
	FormatText    = lab.FormatText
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

// Latency holds the percentiles P50 and P99 of a set of latencies, and their maximum, Longest.
type Latency = metrics.Latency

// A State describes the servers, clients, and messages of a run at a [Moment].
type State = inspect.State
