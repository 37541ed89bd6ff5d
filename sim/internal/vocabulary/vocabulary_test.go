package vocabulary_test

import (
	"fmt"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/guest"
	_ "raftkv/sim/guest/multipaxos"
	"raftkv/sim/internal/analysis/check"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/vocabulary"
	"raftkv/sim/record"
)

// A protocol has a word for everything, and its own for what Raft alone calls so.
func TestNoWordIsMissing(t *testing.T) {
	multipaxos := vocabulary.Of("multipaxos")
	for _, own := range []*vocabulary.Vocabulary{vocabulary.Of(""), multipaxos} {
		words := reflect.ValueOf(own.Words)
		for i := range words.NumField() {
			if name := words.Type().Field(i).Name; words.Field(i).Kind() == reflect.String &&
				words.Field(i).String() == "" && name != "HigherTerm" {
				t.Errorf("%s has no word for %s", own.Term, name)
			}
		}
	}
	known := map[string]bool{}
	for role := raft.Follower; role <= raft.PreCandidate; role++ {
		known[role.String()] = true
	}
	for kind := raft.MessageType(1); kind < raft.MessageTypeCount; kind++ {
		known[kind.String()] = true
	}
	for _, field := range trace.Fields(&record.Record{}) {
		known[field.Name] = true
	}
	ofRaftAlone := regexp.MustCompile(`(?i)vote|term|commit|append|candidate`)
	for name := range known {
		if own := multipaxos.Own(name); ofRaftAlone.MatchString(own) {
			t.Errorf("multipaxos has no name of its own for %q", name)
		}
	}
	for refusal := raft.NotLeader; refusal <= raft.NoMembership; refusal++ {
		if own := multipaxos.Refusal(stored.Refusal(refusal)); ofRaftAlone.MatchString(own) {
			t.Errorf("multipaxos has no words of its own for %q", refusal)
		}
	}
	for name := range multipaxos.Names {
		if !known[name] {
			t.Errorf("there is no %q", name)
		}
	}
	for name := range multipaxos.Never {
		if _, known := coverage.Named(name); !known {
			t.Errorf("there is no mark %q", name)
		}
	}
	for _, c := range check.Checks() {
		known[c.String()] = true
	}
	for name := range multipaxos.Rules {
		if !known[name] {
			t.Errorf("there is no check %q", name)
		}
	}
}

func TestThingsAreNamedAsTheProtocolDoes(t *testing.T) {
	for protocol, want := range map[string]string{
		"":           "n1 stands for election in term 3, entry 7 of term 2, 7, AppendEntries, n1 n2 vote",
		"multipaxos": "n1 tries to lead in ballot 3, the value of ballot 2 in slot 7, 7, accept, n1 n2 accept",
	} {
		own := vocabulary.Of(protocol)
		got := own.Say("%v %s in %v, %v, %d, %v, %v", raft.ServerID(1), own.Stands, raft.Term(3),
			raft.LogState{Index: 7, Term: 2}, raft.Index(7), raft.AppendEntries,
			raft.Membership{Voters: raft.Servers(2)})
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// A guest names what is not as in Raft. Files can also name a protocol that the program does not have.
func TestWordsAreRaftsUnlessAGuestHasOthers(t *testing.T) {
	guest.Register(guest.Protocol{Name: "viewstamped", Words: guest.Words{Term: "view"}})
	for protocol, want := range map[string]string{
		"viewstamped": "entry 7 of view 2", "unknown": "entry 7 of term 2",
	} {
		if got := vocabulary.Of(protocol).Say("%v", raft.LogState{Index: 7, Term: 2}); got != want {
			t.Errorf("%s: %q, want %q", protocol, got, want)
		}
	}
}

// An acceptor answers for the slots that it was asked about, whatever it has in those before.
func TestAnAcceptorAnswersForASlot(t *testing.T) {
	r := record.Record{Message: raft.AppendEntriesResponse, Success: true, Index: 10}
	for protocol, want := range map[string]string{
		"raft": "log agrees through entry 10", "multipaxos": "accepted slot 10",
	} {
		if got := vocabulary.Of(protocol).Message(&r); got != want {
			t.Errorf("%s: %q, want %q", protocol, got, want)
		}
	}
}

func TestServersInARow(t *testing.T) {
	for want, set := range map[string]raft.ServerSet{
		"nobody": 0, "n1 n2 n3": raft.Servers(3), "n1-n7": raft.Servers(7),
		"n1-n5 n7 n8": raft.Servers(8).Without(6),
	} {
		if got := vocabulary.Servers(set); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// The page of MultiPaxos says what checks promise of it. Those that are off there have only Raft's rule, with its place
// in the paper.
func TestThePageSaysWhatChecksPromise(t *testing.T) {
	const page, head = "../../guest/multipaxos/README.md", "| check | what it promises |\n|---|---|\n"
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	_, rows, _ := strings.Cut(string(text), head)
	rows, _, _ = strings.Cut(rows, "\n\n")
	var want strings.Builder
	paxos := vocabulary.Of("multipaxos")
	for _, c := range check.Checks() {
		if rule := paxos.Rules[c.String()]; rule != "" {
			fmt.Fprintf(&want, "| `%v` | %s |\n", c, rule)
		}
	}
	if rows+"\n" != want.String() {
		t.Errorf("%s has\n%s\nwant\n%s", page, rows, want.String())
	}
}

// The ballots of Paxos have owners, so a server that asks about the next one does not name it.
func TestPreVotesInWords(t *testing.T) {
	ask := record.Record{Message: raft.PreVote, Term: 3}
	granted := record.Record{Message: raft.PreVoteResponse, Term: 3, Success: true}
	refused := record.Record{Message: raft.PreVoteResponse, Term: 3}
	for protocol, want := range map[string][3]string{
		"raft": {"PreVote, term 3", "PreVote granted, term 3", "PreVote refused, term 3"},
		"multipaxos": {"would you promise a higher ballot?", "would promise a higher ballot",
			"would not promise a higher ballot"},
	} {
		own := vocabulary.Of(protocol)
		if got := [3]string{own.Message(&ask), own.Message(&granted), own.Message(&refused)}; got != want {
			t.Errorf("%s: %q, want %q", protocol, got, want)
		}
	}
}
