package lab

import (
	"slices"
	"strings"

	"raftkv/sim/guest"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/names/faultverb"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/render/inspect"
	"raftkv/sim/internal/wholeserver/claims"
	"raftkv/sim/internal/wholeserver/postmortem"
	"raftkv/sim/internal/wholeserver/stacks"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// newExplainer returns an explainer for one run of a protocol, which is zero for raftkv/raft.
func newExplainer(p *guest.Protocol) explainer {
	if c := claims.Of(p); claims.CanRun && c != nil {
		return &wholeExplainer{claims: c}
	}
	return repeater{}
}

// IsWholeServer reports whether the guest was loaded from a description file. g may be nil.
//
// Deprecated: IsWholeServer is internal to the simulator.
func (g *Guest) IsWholeServer() bool {
	return g.IsBlackBox() && guest.IsDescription(g.Protocol)
}

// A wholeExplainer is the explainer of whole servers. Repeating their runs is slow, so it keeps a
// log of every run.
type wholeExplainer struct {
	claims *claims.Server
	log    *postmortem.Log

	scenario *scenario.Scenario
	lossless *postmortem.Lossless // nil until it is needed
	spent    uint64               // the events of the repetitions that have tested losses

	stuck   []stacks.Goroutine // the goroutines after the event stuckAt
	stuckAt uint64             // 0 unless the run was recorded
}

func (e *wholeExplainer) begin(c *check.Checker, s *scenario.Scenario) {
	c.ExpectWholeServers(e.claims, s.Cluster.Servers)
	e.log = postmortem.NewLog(e.claims, s.Cluster.Servers)
	e.scenario = s
}

func (e *wholeExplainer) observe(records []record.Record) {
	for i := range records {
		e.log.Observe(&records[i])
	}
}

func (e *wholeExplainer) summarize(r *Result) {
	r.workload = e.log.WorkloadSummary()
	r.Reached, r.Unreached = e.log.Assertions()
	for _, c := range e.log.Requests() {
		r.Requests = append(r.Requests, RequestCount(c))
	}
	for _, c := range e.log.Caveats(r.Ending) {
		r.Caveats = append(r.Caveats, Caveat(c))
	}
	if r.Violation == nil {
		return
	}
	r.explainer, r.Symptom, r.consequences = e, e.log.Symptom(r.Violation), ^check.Set(0)
	r.Symptoms, r.known = e.symptomsOf(r), e.claims.KnownFailures
	if e.log.HasWorkloadFailed() {
		r.ending = vocabulary.WorkloadFailed
	}
}

// hints returns the hints on a violation, or warns of a pass without a successful request.
func (e *wholeExplainer) hints(_ *Lab, s *scenario.Scenario, r *Result) []Hint {
	switch {
	case r.Violation != nil:
		return e.violationHints(r, postmortem.FailsAlike) // until explain tests that
	case s.Cluster.Requests() == 0 || r.Marks[coverage.RequestOK] > 0:
		return nil
	case r.Marks[coverage.OfKind(record.Invoked)] > 0:
		return []Hint{{Says: "No request of a client succeeded, so this run tests little."}}
	}
	return []Hint{{Says: "The clients never started, because the cluster acknowledged its first " +
		"write only after the faults had healed. If that happens without faults, raise " +
		"election_timeout in the description, or the scenario's duration."}}
}

func (e *wholeExplainer) violationHints(r *Result, lossless postmortem.Lossless) (hints []Hint) {
	for _, hint := range e.log.Hints(r.Violation, lossless) {
		hints = append(hints, Hint{Says: hint})
	}
	return hints
}

func (e *wholeExplainer) explain(s *scenario.Scenario, r *Result) {
	tested := e.testLosses(s, r)
	found := &explanation{lastProgress: e.log.LastProgress()}
	if r.LacksProgress() {
		e.addGoroutines(found, s, r)
	}
	found.entries = append(found.entries, e.log.Entries(r.Violation, tested)...)
	r.explanation, r.Hints = found, e.violationHints(r, tested.Lossless)
}

// addGoroutines adds the goroutines at the violation of r.
func (e *wholeExplainer) addGoroutines(to *explanation, s *scenario.Scenario, r *Result) {
	stuck := e.stuck
	if e.stuckAt != r.Violation.Event {
		stuck = inspect.Goroutines(&s.Cluster, r.Seed, AfterEvent(r.Violation.Event))
	}
	to.goroutines = stacks.Format(stuck)
	if e.log.KeepsExiting(r.Violation) {
		return // the output explains that, and the other servers only wait
	}
	var healthy []stacks.Goroutine
	if event := e.log.FirstAcknowledgment(); event != 0 {
		healthy = inspect.Goroutines(&s.Cluster, r.Seed, AfterEvent(event))
	}
	to.entries = stacks.Likely(stuck, healthy)
}

// failsLike reports whether r has the same first violation as failed.
func (r *Result) failsLike(failed *Result) bool {
	return r.Failure() == failed.Failure() && r.Symptom == failed.Symptom
}

// failureEvents is the budget for all runs of one failure. It counts events, so that the verdict is
// the same on every machine.
const failureEvents = 100_000

// canRepeat reports whether the budget has room for another run that is as long as r.
func (e *wholeExplainer) canRepeat(r *Result) bool {
	const required = 2 // r and its confirmation
	return (required+1)*r.Events+e.spent <= failureEvents
}

// testLosses finds the losses on which the violation of r depends, as far as the budget allows.
func (e *wholeExplainer) testLosses(s *scenario.Scenario, r *Result) postmortem.Reruns {
	tested := postmortem.Reruns{Lossless: e.withoutLosses(r)}
	if tested.Lossless == postmortem.FailsAlike || tested.Lossless == postmortem.Untested {
		return tested
	}
	tested.Harmless = e.log.HarmlessFiles(r.Violation, func(spares func(string) bool) bool {
		if !e.canRepeat(r) {
			tested.IsCutShort = true
			return false
		}
		other := (&Lab{spares: spares}).Run(s, r.Seed, nil)
		e.spent += other.Events
		return other.failsLike(r)
	})
	return tested
}

// withoutLosses calls repeatWithoutLosses at most once.
func (e *wholeExplainer) withoutLosses(r *Result) postmortem.Lossless {
	if e.lossless == nil {
		e.lossless = new(e.repeatWithoutLosses(e.scenario, r))
	}
	return *e.lossless
}

// repeatWithoutLosses tests whether the violation of r depends on the changes that power losses
// have discarded before it.
func (e *wholeExplainer) repeatWithoutLosses(s *scenario.Scenario, r *Result) postmortem.Lossless {
	if !e.log.HasLosses(r.Violation.Event) {
		return postmortem.FailsAlike
	}
	// A wrong read is always tested, because the result identifies it; see [Result.lossesFor].
	if check.AnomalyOf(r.Violation) == (check.Anomaly{}) && !e.canRepeat(r) {
		return postmortem.Untested
	}
	lossless := *s
	lossless.Cluster.Server.Disk.LoseUnsynced = false
	other := new(Lab).Run(&lossless, r.Seed, nil)
	e.spent += other.Events
	switch {
	case other.Violation == nil && !other.undecided():
		return postmortem.Passes
	case other.failsLike(r):
		return postmortem.FailsAlike
	}
	return postmortem.FailsOtherwise
}

const onlyWorkload = "the description has a workload, but no put and get"

func (e *wholeExplainer) uncheckedReason(_ *guest.Protocol, c check.Check) string {
	switch {
	case check.Needs(c) > check.Responses:
		return "a whole server shows only its responses"
	case !e.claims.Puts && (c == check.Linearizability || c == check.Acknowledged):
		return onlyWorkload
	case e.claims.StaleReads && c == check.Linearizability:
		return "the description sets stale_reads"
	}
	return ""
}

// notApplicable omits the names of Raft's invariants, which would not help the server's author.
func (e *wholeExplainer) notApplicable(*Guest) []string {
	lines := []string{"Raft's invariants, because a whole server shows only its responses"}
	if !e.claims.Puts {
		lines = append(lines, "acknowledged and linearizability, because "+onlyWorkload)
	} else if e.claims.StaleReads {
		lines = append(lines, "linearizability, because the description sets stale_reads")
	}
	if names := e.omittedFaults(); len(names) > 0 {
		lines = append(lines, "faults left out: "+strings.Join(names, ", "))
	}
	return lines
}

// omittedFaults returns the faults that a search never chooses for the described server.
func (e *wholeExplainer) omittedFaults() []string {
	c := e.claims
	names := (faultverb.OfFiles &^ c.DiskFaults).Names()
	if !c.ChangesMembership() {
		names = slices.Insert(names, 0, "membership changes")
	}
	if c.SpareStartup || c.JoinOnce {
		names = append(names, "any during the startup of stress")
	}
	if c.SteadyClock {
		names = append(names, "clock jumps")
	}
	if c.NoFailover || c.Workload != "" {
		names = append(names, "the permanent loss of a minority")
	}
	return names
}

func (*wholeExplainer) kindOf(*Guest) string { return "a whole server" }
