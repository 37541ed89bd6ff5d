package main

import (
	"os"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/scenarios"
	"raftkv/sim/guest"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/lab"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// A tickNode is the homework Raft with a clock like that of etcd's library, adapted as the manual
// recommends.
type tickNode struct {
	*node
	electionTicks int
	left          int // ticks until the election timeout
	random        func(int) int
}

func init() { guest.Register(guest.Protocol{Name: "ticks", Start: startTicks}) }

func startTicks(s *guest.Start, out *raft.Output) guest.Guest {
	ticks := max(s.Heartbeats, 1) + 1
	if s.MinElection == 0 { // the scenario turns election timeouts off
		ticks = 1 << 20
	}
	out.Arm = 1 << raft.HeartbeatTimer
	if ticks <= 1 {
		panic("election tick must be greater than heartbeat tick")
	}
	n := &tickNode{node: start(s, new(raft.Output)).(*node), electionTicks: ticks, random: s.Random}
	n.resetTimeout()
	return n
}

func (s *tickNode) resetTimeout() { s.left = s.electionTicks + s.random(s.electionTicks) }

func (s *tickNode) Step(in *raft.Input, out *raft.Output) {
	isTick := in.Type == raft.Timeout && in.Timer == raft.HeartbeatTimer
	if isTick && s.role != raft.Leader {
		s.left--
		if s.left == 0 {
			in = &raft.Input{Type: raft.Timeout, Timer: raft.ElectionTimer}
		}
	}
	s.node.Step(in, out)
	if out.Arm.Has(raft.ElectionTimer) {
		s.resetTimeout()
	}
	out.Arm = 0
	out.Draw = 0
	if isTick {
		out.Arm = 1 << raft.HeartbeatTimer
	}
}

func TestTicks_AreComputedAsInTheManual(t *testing.T) {
	var recipes []string
	for _, file := range []string{"ticks_test.go", "../../docs/testing/implementations.md"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		_, recipe, _ := strings.Cut(string(text), "\tticks := ")
		recipe, _, _ = strings.Cut(recipe, "out.Arm")
		recipes = append(recipes, recipe)
	}
	if recipes[0] != recipes[1] {
		t.Errorf("the test has\n%s\nbut the manual has\n%s", recipes[0], recipes[1])
	}
}

func TestTicks_WorkInBuiltInScenarios(t *testing.T) {
	names := []string{"no-timers", "figure-7", "clock-drift"}
	if deeptest.Full {
		names = scenarios.Sound()
	}
	set, err := scenario.ParseAssignment("protocol=ticks", "-set")
	if err != nil {
		t.Fatal(err)
	}
	supported := 0
	for _, name := range names {
		s, err := scenario.Load("../../../scenarios/"+name+".toml", set)
		if err != nil {
			continue // it needs a feature that the homework Raft lacks
		}
		supported++
		r := new(lab.Lab).Run(s.Scenario, 1, nil)
		if r.Status != lab.Pass {
			t.Errorf("%s: got %v, %v, %v", name, r.Status, r.Violation, r.Unmet)
		}
	}
	if supported < 3 {
		t.Errorf("only %d scenarios are supported", supported)
	}
}

func TestTicks_StartNoElectionIfTimeoutsAreOff(t *testing.T) {
	elections := 0
	new(lab.Lab).Run(loadScenario(t, "figure-7", "ticks"), 1, func(r *record.Record) {
		if r.Kind == record.BecameCandidate {
			elections++
		}
	})
	if elections != 8 {
		t.Errorf("got %d elections, want only the 8 that the scenario forces", elections)
	}
}
