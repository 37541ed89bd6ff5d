// Package course judges a student's Raft, step by step. A step has exercises, in each of which one
// server is told something and must answer rightly, and runs of a whole cluster. An exercise knows
// which mistake makes it fail; the runs find what no exercise has thought of.
//
// Start reading at [Judge]:
//
//	election.go     the exercises of step 1; those of the others are in replication.go,
//	                persistence.go, conflicts.go and snapshots.go
//	exercise.go     how one is tried, and which mistake is named; watch.go: those of any exercise
//	desk.go         the one server, and what it does; disk.go: its disk; words.go: both in words
//	peer.go         what the others do to it; past.go: what it has behind it
//	runs.go         the scenarios of a step, and the smallest case of a failure
//	start.go        the program with which a step begins
//	submission.go   a file or folder: built, and judged; program.go: one in Go
//	report.go       a verdict in words; grades.go: many as a table, and for CI systems
package course

import "raftkv/sim/guest"

// Step is a part of the course.
type Step struct {
	Title string
	Paper string // what to read
	// exercises tries all that the step asks of one server, until something fails.
	exercises func(*desk)
}

// Steps are the parts of the course, in their order. The scenarios of each have its number in front
// of their names.
var Steps = []Step{
	{"leader election", "§5.1, §5.2; Figure 2 except the parts about logs", election},
	{"log replication", "§5.3 up to Figure 6; Figure 2, AppendEntries and Leaders", replication},
	{"persistence", "Figure 2, Persistent state", persistence},
	{"log conflicts", "the rest of §5.3, §5.4, §8; Figures 7 and 8", conflicts},
	{"snapshots", "§7; Figure 13", snapshots},
}

// Verdict says how far a Raft comes.
type Verdict struct {
	Name    string   `json:"name"`   // of the submission
	Asked   int      `json:"asked"`  // the last step that was to be judged
	Passed  int      `json:"passed"` // the last step that is right, with all before it
	Mistake *Mistake `json:"mistake,omitempty"`
	// Before is the failure of a run of an earlier step than the mistake's, by its name alone.
	Before *Mistake `json:"before,omitempty"`

	Exercises int `json:"exercises"` // that have passed
	Runs      int `json:"runs"`
}

// A Mistake is the first bug found in a submission, or the reason why it could not be graded.
type Mistake struct {
	// ID identifies the mistake regardless of the wording of Name. Qualifiers follow after slashes,
	// as in "shorter-log-granted/compacted". It is not part of the JSON format, so it is empty in a
	// verdict that [Submit] reads from a Go program.
	ID string `json:"-"`

	Step     int      `json:"step"` // to which it belongs; 0 if nothing could be judged
	Name     string   `json:"name"`
	Rule     string   `json:"rule,omitempty"`
	Question string   `json:"question,omitempty"`
	Shown    []string `json:"shown"`              // what has happened, line by line
	Scenario string   `json:"scenario,omitempty"` // the smallest case, if a run has shown it

	// Optimization reports that this is not a bug: the step asks for something that Raft does not
	// need for correctness.
	Optimization bool `json:"optimization,omitempty"`
}

// Judge judges the steps through the one asked for: their exercises, and the runs of those whose
// exercises pass. If both fail, the exercise is reported: it may name the cause.
func Judge(protocol *guest.Protocol, asked int) Verdict {
	v := Exercise(protocol, asked)
	if v.Mistake != nil {
		markPage(keptPage)
	}
	for step := 1; step <= v.Passed; step++ {
		m := v.run(protocol, step)
		if m == nil {
			continue
		}
		if m.Step, v.Passed = step, step-1; v.Mistake == nil {
			v.Mistake = m
		} else {
			v.Before = m
		}
	}
	return v
}

// Exercise is [Judge] without the runs.
func Exercise(protocol *guest.Protocol, asked int) Verdict {
	d := desk{protocol: protocol, asked: asked}
	for d.step = 1; d.step <= asked; d.step++ {
		if Steps[d.step-1].exercises(&d); d.mistake != nil {
			d.mistake.Step = min(max(d.mistake.Step, d.step), asked)
			break
		}
	}
	return Verdict{
		Name: protocol.Name, Asked: asked, Passed: d.step - 1, Mistake: d.mistake,
		Exercises: d.passed,
	}
}
