package play

import (
	"path"
	"regexp"
	"strings"

	"raftkv/sim/internal/apps/zoo"
)

// Bug is a mistake that the page can put into its Raft.
type Bug struct {
	Name  string `json:"name"`  // in the zoo
	Words string `json:"words"` // a few, to choose it by
	About string `json:"about"` // what goes wrong, in a sentence without a full stop
	Rule  string `json:"rule"`  // what it breaks
	Case  string `json:"case"`  // a small scenario in which it does harm

	Protocol string `json:"protocol"` // in which it is; "" if all servers have it

	Number int `json:"number"` // by which the program knows it; 0 if it has no other Raft
}

// famous are the bugs that every page has: mistakes that many have made, each with another rule of
// the paper that it breaks.
var famous = []struct{ name, words string }{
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

// BugOf returns a bug of the source tree at root, as a page has it.
func BugOf(root string, b *zoo.Bug) Bug {
	bug := Bug{Name: b.Name, Words: b.Name, About: b.About, Rule: b.Rule}
	switch file := b.Changes[0].File; {
	case strings.HasPrefix(file, "raft/"):
		bug.Protocol = "raft"
	case strings.HasPrefix(file, "sim/guest/"):
		bug.Protocol = path.Base(path.Dir(file))
	}
	for _, f := range famous {
		if f.name == b.Name {
			bug.Words = f.words
		}
	}
	bug.Case = expected.ReplaceAllString(b.Harm(root), "[expect]\nmin_answered_ratio = 0\n")
	return bug
}

// expected is what a case of the zoo expects: to fail. On the page, the verdict is that of a run
// without the bug too.
var expected = regexp.MustCompile(
	`\[expect\]\nresult = "fail"\ncheck = .*\n(min_answered_ratio = 0\n)?`)

// bugsIn returns the famous bugs of a source tree and the one that is named, if any. Those whose
// text the source no longer has are left out.
func bugsIn(root, named string) (all []zoo.Bug) {
	bugs, _ := zoo.Read(root) // what is wrong in their files is told by sim zoo
	byName := map[string]zoo.Bug{}
	for _, b := range bugs {
		byName[b.Name] = b
	}
	for _, f := range famous {
		if b, known := byName[f.name]; known && f.name != named {
			all = append(all, b)
		}
	}
	if b, known := byName[named]; known {
		all = append(all, b)
	}
	return all
}
