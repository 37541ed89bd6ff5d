package study

import (
	"errors"
	"strings"
	"testing"

	"raftkv/sim/internal/testutil/golden"

	"raftkv/raft"
	"raftkv/sim/guest"
	"raftkv/sim/internal/batch/campaign"
	"raftkv/sim/scenario"
)

// lostLog is a guest that panics outside of a step, when the simulator reads its log.
type lostLog struct{ guest.Guest }

func (lostLog) Step(*raft.Input, *raft.Output) {}
func (lostLog) Entry(raft.Index) raft.Entry    { panic("no log") }
func (lostLog) View() guest.View {
	return guest.View{
		Role: raft.Follower, First: 1, Last: raft.LogState{Index: 1},
		Membership: raft.Membership{Voters: raft.Servers(3)},
	}
}

// TestABugInTheSimulator checks that a simulator panic is reported with its seed and original
// stack.
func TestABugInTheSimulator(t *testing.T) {
	start := func(*guest.Start, *raft.Output) guest.Guest { return lostLog{} }
	guest.Register(guest.Protocol{Name: "lostlog", Start: start})
	s, err := scenario.Parse("f.toml", []byte("heal = [\"n1\", \"n2\", \"n3\"]\nprotocol = \"lostlog\""))
	if err != nil {
		t.Fatal(err)
	}
	p := Plan{Name: "lost", Cells: []Cell{{Scenario: s}}}
	if p.By, err = MetricNamed("p99"); err != nil {
		t.Fatal(err)
	}
	if p.Seeds, err = campaign.ParseSeeds("7"); err != nil {
		t.Fatal(err)
	}
	err = New(p).Run(campaign.Options{Workers: 1})
	bug, ok := errors.AsType[*campaign.Bug](err)
	if !ok {
		t.Fatalf("got %v", err)
	}
	if bug.Run != p.Label(campaign.Position{Major: 7}) || bug.Value != "no log" ||
		!strings.Contains(string(bug.Stack), "lostLog.Entry") {
		t.Errorf("got %v\n%s", bug, bug.Stack)
	}
	golden.Error(t, "seed 7", bug)
}
