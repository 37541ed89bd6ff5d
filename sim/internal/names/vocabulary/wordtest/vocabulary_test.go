package wordtest

import (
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
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/record"
)

// TestNoWordIsMissing checks that the vocabularies define every word. MultiPaxos must replace all
// Raft-specific words, and its overrides must refer to existing names.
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
	raftSpecific := regexp.MustCompile(`(?i)vote|term|commit|append|candidate`)
	for name := range known {
		if own := multipaxos.DisplayName(name); raftSpecific.MatchString(own) {
			t.Errorf("multipaxos has no name of its own for %q", name)
		}
	}
	for refusal := raft.NotLeader; refusal <= raft.NoMembership; refusal++ {
		if own := multipaxos.Refusal(frozen.Refusal(refusal)); raftSpecific.MatchString(own) {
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

// wantParts checks that text contains each of the parts, and adds it to the golden output.
func wantParts(t *testing.T, protocol, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%s: %q does not contain %q", protocol, text, part)
		}
	}
	golden.Printf(t, "%s: %s", protocol, text)
}

func TestThingsAreNamedAsTheProtocolDoes(t *testing.T) {
	for _, protocol := range []string{"raft", "multipaxos"} {
		own := vocabulary.Of(protocol)
		got := own.Sprintf("%v %s in %v, %v, %d, %v, %v", raft.ServerID(1), own.Stands, raft.Term(3),
			raft.LogState{Index: 7, Term: 2}, raft.Index(7), raft.AppendEntries,
			raft.Membership{Voters: raft.Servers(2)})
		wantParts(t, protocol, got, "n1 "+own.Stands, own.Term+" 3", own.Entry+" 7", own.Term+" 2", ", 7, ",
			own.DisplayName("AppendEntries"), own.Voter+"s n1 n2")
	}
	ofRaft := vocabulary.Of("raft")
	paxos := vocabulary.Of("multipaxos")
	if ofRaft.Term == paxos.Term || ofRaft.Entry == paxos.Entry || ofRaft.Stands == paxos.Stands {
		t.Error("multipaxos uses Raft's words")
	}
}

// TestWordsAreRaftsUnlessAGuestHasOthers checks that Raft's terminology is used for words that a
// protocol does not define, and for unregistered protocols.
func TestWordsAreRaftsUnlessAGuestHasOthers(t *testing.T) {
	guest.Register(guest.Protocol{Name: "viewstamped", Words: guest.Words{Term: "view"}})
	ofRaft := vocabulary.Of("raft")
	for _, c := range []struct{ protocol, term string }{{"viewstamped", "view"}, {"unknown", ofRaft.Term}} {
		got := vocabulary.Of(c.protocol).Sprintf("%v", raft.LogState{Index: 7, Term: 2})
		wantParts(t, c.protocol, got, ofRaft.Entry+" 7", c.term+" 2")
	}
}

// TestAnAcceptorAnswersForASlot checks that a Paxos acknowledgment is described as covering one
// slot rather than a log prefix.
func TestAnAcceptorAnswersForASlot(t *testing.T) {
	r := record.Record{Message: raft.AppendEntriesResponse, Success: true, Index: 10}
	for _, protocol := range []string{"raft", "multipaxos"} {
		own := vocabulary.Of(protocol)
		wantParts(t, protocol, own.Message(&r), own.Agrees, own.Entry+" 10")
	}
	if vocabulary.Of("raft").Agrees == vocabulary.Of("multipaxos").Agrees {
		t.Error("an acceptor claims that its whole log agrees")
	}
}

func TestServersInARow(t *testing.T) {
	if vocabulary.Servers(0) == "" {
		t.Error("the empty set has no name")
	}
	golden.Printf(t, "the empty set: %s", vocabulary.Servers(0))
	for want, set := range map[string]raft.ServerSet{
		"n1 n2 n3": raft.Servers(3), "n1-n7": raft.Servers(7),
		"n1-n5 n7 n8": raft.Servers(8).Without(6),
	} {
		if got := vocabulary.Servers(set); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// TestPreVotesInWords checks the descriptions of pre-vote messages. Paxos descriptions omit the
// ballot number, because each ballot belongs to one server, so a server's next ballot is not simply
// one higher.
func TestPreVotesInWords(t *testing.T) {
	ask := record.Record{Message: raft.PreVote, Term: 3}
	granted := record.Record{Message: raft.PreVoteResponse, Term: 3, Success: true}
	refused := record.Record{Message: raft.PreVoteResponse, Term: 3}
	for _, protocol := range []string{"raft", "multipaxos"} {
		own := vocabulary.Of(protocol)
		seen := map[string]bool{}
		for _, r := range []*record.Record{&ask, &granted, &refused} {
			got := own.Message(r)
			if seen[got] || strings.Contains(got, "3") != (protocol == "raft") {
				t.Errorf("%s: got %q for %+v", protocol, got, r)
			}
			seen[got] = true
			golden.Printf(t, "%s, %v, success %v: %s", protocol, r.Message, r.Success, got)
		}
	}
}
