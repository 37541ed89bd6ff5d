package play

import (
	"path"
	"regexp"
	"strings"

	"raftkv/sim/internal/apps/zoo"
)

// A Bug is a known bug that the user can inject on the page.
type Bug struct {
	Name  string `json:"name"`  // name in the bug zoo
	Label string `json:"words"` // short label for the menu
	About string `json:"about"` // one-sentence description, without a final period
	Rule  string `json:"rule"`  // the rule that the bug violates
	Case  string `json:"case"`  // a small scenario that triggers the bug

	Protocol string `json:"protocol"` // affected protocol; "" if it affects all protocols

	Number int `json:"number"` // number that enables the bug; 0 if it is always enabled
}

// classicBugs lists the bugs that every page offers. They are common bugs, and each violates a
// different rule of the protocol.
var classicBugs = []struct{ name, label string }{
	{"vote-lost-at-restart", "votedFor is lost on restart"},
	{"half-elects", "a candidate wins with only half of the votes"},
	{"longer-log-wins", "voters compare only log length"},
	{"previous-term-unchecked", "prevLogTerm is not checked"},
	{"late-append-truncates", "stale AppendEntries truncates the log"},
	{"acknowledged-before-sync", "entries are acknowledged before fsync"},
	{"older-term-counted", "Figure 8: commits old-term entries"},
	{"equal-timeouts", "election timeouts are not randomized"},
	{"changed-at-a-stroke", "membership change skips joint consensus"},
	{"retry-applied-twice", "a retried request is applied twice"},
	{"read-without-round", "reads skip the quorum check"},
	{"lease-without-end", "the leader lease never expires"},
	{"paxos-nothing-adopted", "MultiPaxos: accepted values are ignored"},
}

// BugOf converts a bug from the bug zoo to the form that the page uses. root is the root of the
// source tree.
func BugOf(root string, b *zoo.Bug) Bug {
	bug := Bug{Name: b.Name, Label: b.Name, About: b.About, Rule: b.Rule}
	file := b.Changes[0].File
	switch {
	case strings.HasPrefix(file, "raft/"):
		bug.Protocol = "raft"
	case strings.HasPrefix(file, "sim/guest/"):
		bug.Protocol = path.Base(path.Dir(file))
	}
	for _, f := range classicBugs {
		if f.name == b.Name {
			bug.Label = f.label
		}
	}
	bug.Case = expectFailure.ReplaceAllString(b.Harm(root), "[expect]\nmin_answered_ratio = 0\n")
	return bug
}

// expectFailure matches the [expect] section that marks a zoo scenario as failing. BugOf replaces
// that section because the page also runs the scenario without the bug.
var expectFailure = regexp.MustCompile(
	`\[expect\]\nresult = "fail"\ncheck = .*\n(min_answered_ratio = 0\n)?`)

// bugsIn returns the bugs in classicBugs, followed by the named bug, if any. It omits bugs whose
// patches do not apply to the source tree at root.
func bugsIn(root, named string) (all []zoo.Bug) {
	bugs, _ := zoo.Read(root) // sim zoo reports errors in the bug files
	byName := map[string]zoo.Bug{}
	for _, b := range bugs {
		byName[b.Name] = b
	}
	for _, f := range classicBugs {
		if b, known := byName[f.name]; known && f.name != named {
			all = append(all, b)
		}
	}
	if b, known := byName[named]; known {
		all = append(all, b)
	}
	return all
}
