package course

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/text"
	"raftkv/sim/scenario"
)

// An extraFault is a fault that Raft must tolerate but that the lab's tests never inject.
type extraFault struct {
	id   string // the name in JSON
	name string
	off  scenario.Assignment
}

var (
	slowService = &extraFault{"slow_service", "a service that is slow to read applyCh",
		scenario.Assignment{Key: "guest.settings.slow_service", Value: "false"}}
	stalls = &extraFault{"stalls", "stalled goroutines",
		scenario.Assignment{Key: "guest.stalls", Value: `"off"`}}
	lateRequests = &extraFault{"late_requests", "requests that are more than 27ms late",
		scenario.Assignment{Key: "network.tail", Value: `"off"`}}
	frequentSnapshots = &extraFault{"frequent_snapshots",
		"snapshots more often than every 10 entries",
		scenario.Assignment{Key: "raft.snapshot_every", Value: "10"}}
)

// A FaultModel describes which faults a failure needs.
type FaultModel struct {
	// the run's faults that the lab's tests never inject; empty if the lab's own faults suffice
	Extras []string `json:"extras"`
	// the number of runs with only the lab's faults that did not show the failure
	LabRuns int    `json:"lab_runs"`
	Text    string `json:"text"` // the same in words
}

// reduceFaults looks for the same class of failure with only the lab's faults. It returns the first
// run that it finds, or else the given one. The model is nil if the necessary faults are unknown.
func (g *labGrader) reduceFaults(run labRun, first *lab.Result) (labRun, *FaultModel) {
	if hitsLimit(first) && len(run.extras) > 0 {
		return run, nil // more such runs would take long
	}
	if g.hasOwnFaults() || symptomOf(first) == "snapshot-parsed" || symptomOf(first) == "api" {
		return run, nil
	}

	found, labRuns := run, 0
	if len(run.extras) > 0 {
		found, labRuns = g.search(withLabFaults(run, first), first, g.Seeds)
	}
	if labRuns == 0 {
		return found, &FaultModel{Extras: []string{}, Text: "The lab's own faults suffice. " +
			"This run injects only the kinds of faults that the lab's tests do, though not with " +
			"the same timing, so the grader may hit the bug too."}
	}

	model := &FaultModel{LabRuns: labRuns}
	var names []string
	for _, e := range run.extras {
		model.Extras = append(model.Extras, e.id)
		names = append(names, e.name)
	}
	model.Text = fmt.Sprintf("This run injects faults that Raft must tolerate but the lab's tests "+
		"do not inject: %s. The bug did not recur in %s without them.",
		strings.Join(names, "; "), text.Count(labRuns, "run"))
	return run, model
}

// hasOwnFaults reports whether the user's assignments can change the faults of a scenario.
func (g *labGrader) hasOwnFaults() bool {
	return slices.ContainsFunc(g.Set, func(a scenario.Assignment) bool {
		return !strings.HasPrefix(a.Key, "guest.env") && a.Key != "num_nodes"
	})
}

// withLabFaults returns runs that have only the lab's faults. They use the scenario that failed,
// and the others of the failure's part. Before part D, the lab's tests also delay replies.
func withLabFaults(failed labRun, r *lab.Result) (runs []labRun) {
	scenarios := []labScenario{failed.labScenario}
	for _, s := range labSearch {
		if s.part == failed.partOf(r) && (s.name != failed.name || failed.omitted > 0) {
			scenarios = append(scenarios, s)
		}
	}
	for _, s := range scenarios {
		run := labRun{labScenario: s, servers: failed.servers, without: s.extras}
		runs = append(runs, run)

		// These files delay no replies by themselves.
		usesFileOfPartD := s.part == partPersistence && s.omitted > 0
		if s.part == partLog || s.name == "votes" || usesFileOfPartD {
			run.lateReplies = true
			runs = append(runs, run)
		}
	}
	return runs
}

// search tries runs in turn, with up to the given number of seeds, until one fails like first. It
// returns that run and 0, or else the number of runs that it tried.
func (g *labGrader) search(runs []labRun, first *lab.Result, seeds int) (_ labRun, misses int) {
	limit := g.followUpLimit()
	for seed := 1; seed == 1 || (seed <= seeds && g.events < limit && g.isActive()); seed++ {
		g.progress("found a failure; trying it with milder faults, seed %d", seed)
		for _, run := range runs {
			run.seed = uint64(seed)
			if r := g.run(run, nil); isFailure(&r) && symptomOf(&r) == symptomOf(first) {
				return run, 0
			}
			misses++
		}
	}
	return labRun{}, misses
}
