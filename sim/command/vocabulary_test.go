package command

import (
	"regexp"
	"strings"
	"testing"
)

// ofRaft are words that somebody who knows only Paxos does not know, or knows as something else. What is chosen is a
// log there too: see "Paxos Made Live".
var ofRaft = regexp.MustCompile(`(?i)\b(terms?|vot(e|es|ed|er|ers|ing)|entry|entries|commit(s|ted)?|` +
	`append(s|ed)?|(pre-)?candidates?|AppendEntries\w*|RequestVote\w*|PreVote\w*|truncate[sd]?|stands? for)\b`)

// inFiles are places in which they may stand all the same.
var inFiles = []struct{ place, why string }{
	{`\b\w+_\w+\b`, "names of checks, marks and keys are those of files"},
	{`#\d+ +(appended|committed|truncated)\b`, "a record's kind is the name of a mark"},
	{`(?m)^ +(appended|committed|truncated)( +\d+)+$`, "so is a line of the table of marks"},
	{`(when|#\d+ .*, \w+) (appended|committed|truncated)`, "and what a fault waits for"},
	{`\b(appended|committed|truncated) \w+ n\d+`, "and what the sentence of a difference begins with"},
	{`reads = "log"`, "a value of scenario files"},
	{`split-vote`, "the name of a scenario"},
}

// All that is told of a run of MultiPaxos is told in the words of Paxos.
func TestVocabularyOfMultiPaxos(t *testing.T) {
	run := inFolder(t)
	for _, command := range []string{
		"default@42 -v",
		"leader-crash@1",
		"transfer-under-load@1",
		"disk-storm@2 -v",
		"membership-storm@1",
		"split-vote@1",
		"canary@1 -set expect={}",
		"explain default",
		"sweep canary -seeds 1-10 -set expect={} -marks -keep 0",
		"replay leader-crash@4 -event 1100",
		"replay chaos@6 -event 1100",
		"diff leader-crash@1 leader-crash@2",
		"cause canary@1 -set expect={}",
		"export mermaid leader-crash@1",
		"export svg leader-crash@1 -at 1.1s",
	} {
		code, stdout, stderr := run(command + " -set protocol=multipaxos")
		text := stdout + stderr
		if code > exitUndecided || len(text) < 500 {
			t.Errorf("sim %s ends with %d: %s", command, code, text)
			continue
		}
		text = regexp.MustCompile(`(?s)<style.*?</style>|class="[^"]*"`).ReplaceAllString(text, "")
		for _, one := range inFiles {
			text = regexp.MustCompile(one.place).ReplaceAllString(text, "")
		}
		told := map[string]bool{}
		for line := range strings.Lines(text) {
			if word := ofRaft.FindString(line); word != "" && !told[word] {
				told[word] = true
				t.Errorf("sim %s says %q: %s", command, word, line)
			}
		}
	}
}
