package vocabulary

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/record"
)

func TestEveryStoredConstantIsTranslated(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "../frozen/frozen.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	source, err := os.ReadFile("display.go")
	if err != nil {
		t.Fatal(err)
	}
	verbatim := map[string]bool{ // punctuation, and the strings of whole servers
		"FaultOneWay": true, "FaultBothWays": true, "FaultGroups": true,
		"WholeServer": true, "WholeServerStale": true, "Terminated": true, "NotServing": true, "ProbeKey": true,
	}
	words := map[string]bool{}
	separates := func(c rune) bool { return strings.ContainsRune(" \t\n{(,)", c) }
	for _, word := range strings.FieldsFunc(string(source), separates) {
		words[word] = true
	}
	ast.Inspect(file, func(n ast.Node) bool {
		if spec, ok := n.(*ast.ValueSpec); ok {
			if name := spec.Names[0]; name.IsExported() && !verbatim[name.Name] && !words["frozen."+name.Name] {
				t.Errorf("frozen.%s has no display text", name.Name)
			}
		}
		return true
	})
}

// markTranslations encloses each display text in brackets until the test ends. The brackets show
// which translations were applied, even if a display text equals its stored string.
func markTranslations(t *testing.T) {
	for _, table := range [][]translation{reasons, journalErrors, healings, panics, faultClauses} {
		for i, old := range table {
			table[i].display = "[" + old.display + "]"
			t.Cleanup(func() { table[i] = old })
		}
	}
}

func TestRecordText(t *testing.T) {
	markTranslations(t)
	const fault = record.FaultBegan
	for _, c := range []struct {
		kind         record.Kind
		text         string
		translations int
		keeps        []string
	}{
		{record.Lost, frozen.LostLinkCut, 1, nil},
		{record.Missed, record.ConnectionRefused, 1, nil},
		{record.Returned, record.ConnectionClosed, 1, nil},
		{record.Refused, frozen.NotLeader, 1, nil},
		{record.TransferAsked, frozen.NoSuccessor, 1, nil},
		{record.ChangeAsked, frozen.NotCaughtUp, 1, nil},
		{record.Crashed, frozen.DiskFull, 1, nil},
		{record.Retired, frozen.SyncFailed, 1, nil},
		{record.Damaged, frozen.WriteLost, 1, nil},
		{record.Distrusted, frozen.NoBoundary, 1, nil},
		{record.LogLost, fmt.Sprintf(frozen.JournalUnreadable, 17, frozen.WriteBadChecksum), 1, []string{"17"}},
		{record.LogLost, fmt.Sprintf(frozen.JournalMisplaced, 23, 17), 1, []string{"23", "17"}},
		{record.LogLost, fmt.Sprintf(frozen.JournalEnds, 17), 1, []string{"17"}},
		{record.Healed, frozen.HealedAll, 1, nil},
		{record.Healed, fmt.Sprintf(frozen.HealedCore, "n1 n2", "n3"), 1, []string{"n1 n2", "n3"}},
		{record.Healed, fmt.Sprintf(frozen.HealedCoreIsolated, "n1 n2", "n3"), 1, []string{"n1 n2", "n3"}},
		{record.Panicked, fmt.Sprintf(frozen.GoroutineEnded, "n2"), 1, []string{"n2"}},
		{fault, "crash n1 n2", 0, nil},
		{fault, "cut n1 <-> n2", 0, nil},
		{fault, "crash leader: nobody to strike", 1, []string{"crash leader"}},
		{fault, "rot n1 n2: n2 spared, for others' disks are damaged", 1, []string{"rot n1 n2"}},
		{fault, "force_new_cluster n1 (the others are switched off)", 1, []string{"force_new_cluster n1"}},
		{fault, "add_node 2 times as a learner: nobody to strike", 3, []string{"add_node", "2"}},
		{fault, "partition n1 n2 | n2 n3, bridged by n2", 1, []string{"partition n1 n2 | n2 n3"}},
		{fault, "slow_link n1 -> n2 by 1ms to 5ms at 0.5", 2, []string{"n1 -> n2", "1ms", "5ms", "0.5"}},
		{fault, "restart n1 to set pre_vote = true", 1, []string{"restart n1", "true"}},
		{fault, "stall n1 at led by me.go:3", 1, []string{"stall n1", "led by me.go:3"}},
		{fault, "loss nobody at 0.1", 2, []string{"loss", "0.1"}},
		{record.FaultEnded, "clock_drift follower by -0.01", 1, []string{"clock_drift follower", "-0.01"}},

		// These texts do not come from the simulator, so they are not translated.
		{record.Printed, frozen.LostLinkCut, 0, nil},
		{record.Panicked, frozen.NotLeader, 0, nil},
		{record.Stalled, "stall n1 at x.go:3", 0, nil},
		{record.Lost, "100% unknown", 0, nil},
		{record.LogLost, "there is nothing after write x", 0, nil},
		{record.Finished, "the logs end", 0, nil},
		{fault, "n1 is cut off by a firewall", 0, nil},
		{fault, "pause of some kind at noon", 0, nil},
		{fault, "", 0, nil},
	} {
		got := RecordText(&record.Record{Kind: c.kind, Text: c.text})
		if strings.Count(got, "[") != c.translations || (c.translations == 0 && got != c.text) ||
			strings.Contains(got, "%!") {
			t.Errorf("%v %q: got %q, want %d translations", c.kind, c.text, got, c.translations)
		}
		for _, argument := range c.keeps {
			if !strings.Contains(got, argument) {
				t.Errorf("%v %q: got %q, which lacks %q", c.kind, c.text, got, argument)
			}
		}
		golden.Printf(t, "%v: %s\n\t%s", c.kind, c.text, got)
	}
}

func TestDisplayTextsAreDistinct(t *testing.T) {
	seen := map[string]string{}
	add := func(stored, display string) {
		if other, ok := seen[display]; ok || display == "" {
			t.Errorf("%q and %q are both displayed as %q", stored, other, display)
		}
		seen[display] = stored
		golden.Printf(t, "%s\n\t%s", stored, display)
	}
	for _, r := range reasons {
		add(r.stored, Reason(r.stored))
	}
	for e := range record.Stormed + 1 {
		add(e.String(), Ending(e))
		if got := RecordText(&record.Record{Kind: record.Finished, Ending: e, Text: e.String()}); got != Ending(e) {
			t.Errorf("%v: RecordText = %q, want %q", e, got, Ending(e))
		}
	}
	for o := range record.OutcomeCount {
		add(o.String(), Outcome(o))
	}
	for a := record.Put; a < record.ActionCount; a++ {
		o := record.Operation{Action: a, Key: "k", Value: "new", Expected: "old"}
		add(o.String(), Operation(&o))
	}
}

func TestRequestShowsAnEmptyKey(t *testing.T) {
	for want, got := range map[string]string{
		`get ""`:                   Request(record.Get, "", "", ""),
		`get \"\"`:                 Request(record.Get, `""`, "", ""),
		`write ""=v`:               Request(record.Write, "", "v", ""),
		`cas ""=v if it equals ""`: Request(record.CompareAndSet, "", "v", ""),
	} {
		if got != want {
			t.Errorf("Request = %s, want %s", got, want)
		}
	}
}

func TestRefusalPrefersTheProtocolsWording(t *testing.T) {
	markTranslations(t)
	var v Vocabulary
	v.Words = guest.Words{Refusals: map[raft.Refusal]string{raft.NotLeader: "own"}}
	if got := v.Refusal(frozen.NotLeader); got != "own" {
		t.Errorf("Refusal(NotLeader) = %q, want own", got)
	}
	if got, want := v.Refusal(frozen.Transferring), Reason(frozen.Transferring); got != want {
		t.Errorf("Refusal(Transferring) = %q, want %q", got, want)
	}
}

func TestStandIsAnElectionTimeout(t *testing.T) {
	for text, want := range map[string]string{
		"stand n1 n2":                   "election timeout on n1 n2",
		"stand n1" + frozen.FaultMissed: "election timeout on n1: no server affected",
		"stand " + frozen.FaultNoTarget: "election timeout (no target)",
	} {
		if got := FaultText(text); got != want {
			t.Errorf("FaultText(%q) = %q, want %q", text, got, want)
		}
	}
}

func TestLongTextIsUnchanged(t *testing.T) {
	text := "crash n1" + strings.Repeat(" by 1 to 2 at 3", 1<<16)
	if FaultText(text) != text {
		t.Error("FaultText changed a malformed description")
	}
}
