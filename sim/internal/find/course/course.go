// Package course judges a student's Raft, step by step. A step has exercises, in each of which one
// server is told something and must answer rightly, and runs of a whole cluster. An exercise knows
// which mistake makes it fail; the runs find what no exercise has thought of.
//
// Start reading at [Judge]:
//
//	desk.go       one server, what it is told and what it does; peer.go: a follower for it
//	election.go   the exercises of step 1; log.go, disk.go, conflicts.go, snapshots.go: the others
//	runs.go       the scenarios of a step, and the smallest case of a failure
//	start.go      the program with which a step begins
//	submission.go a file or folder: built, and judged
//	report.go     a verdict in words; grades.go: many as a table, and for CI systems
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
	{"election", "§5.1, §5.2; Figure 2 without what it says of logs", election},
	{"log", "§5.3 as far as Figure 6; Figure 2, AppendEntries and Leaders", replication},
	{"what must be on disk", "Figure 2, Persistent state", persistence},
	{"a log that disagrees", "the rest of §5.3, §5.4, §8; Figures 7 and 8", conflicts},
	{"snapshots", "§7; Figure 13", snapshots},
}

// Verdict says how far a Raft comes.
type Verdict struct {
	Name    string   `json:"name"`   // of the submission
	Asked   int      `json:"asked"`  // the last step that was to be judged
	Passed  int      `json:"passed"` // the last step that is right, with all before it
	Mistake *Mistake `json:"mistake,omitempty"`

	Exercises int `json:"exercises"` // that have passed
	Runs      int `json:"runs"`
}

// Mistake is what is not yet right.
type Mistake struct {
	Step     int      `json:"step"` // to which it belongs; 0 if nothing could be judged
	Name     string   `json:"name"`
	Rule     string   `json:"rule,omitempty"`
	Question string   `json:"question,omitempty"`
	Shown    []string `json:"shown"`              // what has happened, line by line
	Scenario string   `json:"scenario,omitempty"` // the smallest case, if a run has shown it
}

// Judge judges the steps through the one asked for: first their exercises, then their runs. A run
// uses the code of all steps, so if one fails, the last step is blamed.
func Judge(protocol *guest.Protocol, asked int) Verdict {
	v := Verdict{Name: protocol.Name, Asked: asked, Passed: asked}
	v.Exercises, v.Mistake = Exercise(protocol, asked)
	for step := 1; step <= asked && v.Mistake == nil; step++ {
		if v.Mistake = v.run(protocol, step); v.Mistake != nil {
			v.Mistake.Step = asked
		}
	}
	if v.Mistake != nil {
		v.Passed = v.Mistake.Step - 1
	}
	return v
}

// Exercise returns how many exercises pass before the first mistake, and that, or nil.
func Exercise(protocol *guest.Protocol, asked int) (passed int, _ *Mistake) {
	d := desk{protocol: protocol}
	for i := 0; i < asked && d.mistake == nil; i++ {
		if Steps[i].exercises(&d); d.mistake != nil {
			d.mistake.Step = i + 1
		}
	}
	return d.passed, d.mistake
}
