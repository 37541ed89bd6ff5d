package guest_test

import (
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/testutil/golden"
)

// violations maps the message of each rule violation to the name of its test case.
type violations map[string]string

// check asserts that the violation message why is unique to this test case and contains each
// space-separated value in mentions. It records the message in the golden file.
func (seen violations) check(t *testing.T, name, why, mentions string) {
	t.Helper()
	if why == "" || seen[why] != "" {
		t.Errorf("%s: got %q, want a violation that differs from %q", name, why, seen[why])
	}
	seen[why] = name
	for word := range strings.FieldsSeq(mentions) {
		if !strings.Contains(why, word) {
			t.Errorf("%s: %q does not mention %s", name, why, word)
		}
	}
	golden.Printf(t, "%s\n\t%s", name, why)
}

// TestRules checks that each kind of invalid step gets its own message, and that the same step
// without the bug passes.
func TestRules(t *testing.T) {
	seen := violations{}
	for _, test := range []struct {
		name, mentions string
		mistake        func(*raft.Input, *raft.Output, *guest.View)
	}{
		{"message without a type", "", func(_ *raft.Input, out *raft.Output, _ *guest.View) {
			out.Messages[1].Type = 0
		}},
		{"no sender", "RequestVote", func(_ *raft.Input, out *raft.Output, _ *guest.View) {
			out.Messages[0].From = raft.None
		}},
		{"wrong sender", "RequestVote 2", func(_ *raft.Input, out *raft.Output, _ *guest.View) {
			out.Messages[0].From = 2
		}},
		{"no receiver", "RequestVote", func(_ *raft.Input, out *raft.Output, _ *guest.View) {
			out.Messages[0].To = raft.None
		}},
		{"unknown receiver", "AppendEntries 6", func(_ *raft.Input, out *raft.Output, _ *guest.View) {
			out.Messages[1].To = 6
		}},
		{"message without a term", "RequestVote", func(_ *raft.Input, out *raft.Output, _ *guest.View) {
			out.Messages[0].Term = 0
		}},
		{"entries without an index", "", func(_ *raft.Input, out *raft.Output, _ *guest.View) { out.SaveFrom = 0 }},
		{"entry without a kind", "8", func(_ *raft.Input, out *raft.Output, _ *guest.View) { out.Entries[1].Kind = 0 }},
		{"entry without a term", "7", func(_ *raft.Input, out *raft.Output, _ *guest.View) { out.Entries[0].Term = 0 }},
		{"unanswered request", "", func(_ *raft.Input, out *raft.Output, _ *guest.View) {
			out.Proposed = raft.LogState{}
		}},
		{"proposal without a term", "", func(_ *raft.Input, out *raft.Output, _ *guest.View) { out.Proposed.Term = 0 }},
		{"proposal without a request", "", func(in *raft.Input, _ *raft.Output, _ *guest.View) {
			in.Type = raft.Timeout
		}},
		{"read without a request", "", func(_ *raft.Input, out *raft.Output, _ *guest.View) { out.Reading = 1 }},
		{"unknown message type", "250", func(_ *raft.Input, out *raft.Output, _ *guest.View) {
			out.Messages[1].Type = 250
		}},
		{"unknown entry kind", "7 9", func(_ *raft.Input, out *raft.Output, _ *guest.View) { out.Entries[0].Kind = 9 }},
		{"unknown refusal", "99", func(_ *raft.Input, out *raft.Output, _ *guest.View) { out.Refusal = 99 }},
		{"unknown role", "5", func(_ *raft.Input, _ *raft.Output, v *guest.View) { v.Role = 5 }},
		{"unknown leader", "n255", func(_ *raft.Input, _ *raft.Output, v *guest.View) { v.Leader = 255 }},
		{"vote for an unknown server", "n6", func(_ *raft.Input, _ *raft.Output, v *guest.View) { v.VotedFor = 6 }},
		{"huge log", "5 4611686018427387904", func(_ *raft.Input, _ *raft.Output, v *guest.View) {
			v.Last.Index = 1 << 62
		}},
		{"no role", "", func(_ *raft.Input, _ *raft.Output, v *guest.View) { v.Role = 0 }},
		{"gap after the snapshot", "6 4", func(_ *raft.Input, _ *raft.Output, v *guest.View) { v.First = 6 }},
		{"no members", "", func(_ *raft.Input, _ *raft.Output, v *guest.View) { v.Membership = raft.Membership{} }},
	} {
		five := raft.Membership{Voters: raft.Servers(5)}
		rules := guest.Rules{ID: 1, Founders: five, Servers: 5}
		in := raft.Input{Type: raft.Propose}
		out := raft.Output{
			Messages: []raft.Message{
				{Type: raft.RequestVote, From: 1, To: 2, Term: 3}, {Type: raft.AppendEntries, From: 1, To: 5, Term: 3},
			},
			SaveFrom: 7, Entries: []raft.Entry{{Term: 3, Kind: raft.NoOp}, {Term: 3, Kind: raft.Command}},
			Proposed: raft.LogState{Index: 8, Term: 3},
		}
		view := guest.View{Role: raft.Leader, HardState: raft.HardState{CurrentTerm: 3}, Membership: five}
		view.First = 5
		view.Snapshot.Index = 4
		if why := rules.Broken(&in, &out, &view); why != "" {
			t.Fatalf("a step without a slip: %s", why)
		}
		test.mistake(&in, &out, &view)
		seen.check(t, test.name, rules.Broken(&in, &out, &view), test.mentions)
	}
}

// TestRulesForMessagesOfPrograms checks that a Program's messages must fully identify the log
// entries they refer to. Guests written in Go are exempt.
func TestRulesForMessagesOfPrograms(t *testing.T) {
	seen := violations{}
	for _, test := range []struct {
		name, mentions string
		mistake        func(*raft.Output)
	}{
		{"last entry without a term", "PreVote 7", func(out *raft.Output) {
			out.Messages[0].Type = raft.PreVote
			out.Messages[0].LastLogIndex = 7
		}},
		{"previous entry without a term", "AppendEntries 6", func(out *raft.Output) {
			out.Messages[1].PrevLogIndex = 6
			out.Messages[1].Entries = out.Entries
		}},
		{"snapshot without a term", "InstallSnapshot 6", func(out *raft.Output) {
			out.Messages[1].Type = raft.InstallSnapshot
			out.Messages[1].LastIncluded.Index = 6
		}},
		{"snapshot without a last entry", "InstallSnapshot", func(out *raft.Output) {
			out.Messages[1].Type = raft.InstallSnapshot
		}},
		{"response without a last entry", "InstallSnapshotResponse", func(out *raft.Output) {
			out.Messages[1].Type = raft.InstallSnapshotResponse
			out.Messages[1].Done = true
		}},
		{"installed but not done", "InstallSnapshotResponse", func(out *raft.Output) {
			out.InstallSnapshot = true
			out.Messages[1].Type = raft.InstallSnapshotResponse
		}},
	} {
		out := raft.Output{
			Messages: []raft.Message{
				{Type: raft.RequestVote, From: 1, To: 2, Term: 3}, {Type: raft.AppendEntries, From: 1, To: 5, Term: 3},
			},
			SaveFrom: 7, Entries: []raft.Entry{{Term: 3, Kind: raft.NoOp}},
		}
		test.mistake(&out)
		in := raft.Input{Type: raft.Timeout}
		view := guest.View{Role: raft.Leader, First: 1}
		if why := (&guest.Rules{ID: 1, Servers: 5}).Broken(&in, &out, &view); why != "" {
			t.Errorf("a guest in Go: %s", why)
		}
		program := guest.Rules{ID: 1, Servers: 5, Later: true}
		seen.check(t, test.name, program.Broken(&in, &out, &view), test.mentions)
	}
}

// termPerIndex is a guest whose entry at index i has term 10*i.
type termPerIndex struct{ guest.Guest }

func (termPerIndex) Entry(i raft.Index) raft.Entry { return raft.Entry{Term: raft.Term(10 * i)} }

func TestFillMatchTerms(t *testing.T) {
	view := guest.View{First: 4, Last: raft.LogState{Index: 5, Term: 50}, Snapshot: raft.LogState{Index: 3, Term: 30}}
	for _, c := range []struct {
		index       raft.Index
		given, want raft.Term
		success     bool
	}{
		{2, 0, 0, true}, {3, 0, 30, true}, {4, 0, 40, true}, {5, 0, 50, true}, {6, 0, 0, true},
		{5, 7, 7, true}, {5, 0, 0, false},
	} {
		out := raft.Output{Messages: []raft.Message{
			{Type: raft.AppendEntriesResponse, Term: 9, Success: c.success, MatchIndex: c.index, MatchTerm: c.given},
		}}
		guest.FillMatchTerms(termPerIndex{}, &view, &out)
		if out.Messages[0].MatchTerm != c.want {
			t.Errorf("%+v: got term %d", c, out.Messages[0].MatchTerm)
		}
	}
}
