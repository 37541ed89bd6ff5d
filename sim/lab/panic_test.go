package lab_test

import (
	"slices"
	"strings"
	"testing"

	raft "raftkv/raft/api"
	"raftkv/sim/guest"
	"raftkv/sim/lab"
	"raftkv/sim/scenario"
)

// A panicker is a guest that calls panickerBug in its first step. It is outside sim/internal, where a panic
// would count as the simulator's.
type panicker struct{ guest.Guest }

var panickerBug func()

func (panicker) Step(*raft.Input, *raft.Output) { panickerBug() }
func (panicker) View() guest.View {
	return guest.View{Role: raft.Follower, First: 1, Membership: raft.Membership{Voters: raft.Servers(3)}}
}

func init() {
	guest.Register(guest.Protocol{
		Name: "panicker", Start: func(*guest.Start, *raft.Output) guest.Guest { return panicker{} },
	})
}

var noEntries []int

func indexesInElection() { noEntries[0]++ }
func indexesInCommit()   { noEntries[0]++ }
func panicsInLibrary()   { _ = slices.Max(noEntries) }

func TestDifferentPanicsAreDifferentFailures(t *testing.T) {
	s, err := scenario.Parse("panics.toml", []byte("protocol = \"panicker\"\nnum_nodes = 3"))
	if err != nil {
		t.Fatal(err)
	}
	var l lab.Lab
	panickerBug = indexesInElection
	first := l.Run(s, 1, nil)
	saved, err := scenario.Read(scenario.Input{Data: first.Record(s)})
	if err != nil {
		t.Fatal(err)
	}
	released := scenario.Saved{Version: 10, Failure: saved.Saved.Failure, Hash: saved.Saved.Hash}
	for function, bug := range map[string]func(){
		"indexesInElection": indexesInElection, "indexesInCommit": indexesInCommit, "panicsInLibrary": panicsInLibrary,
	} {
		panickerBug = bug
		for seed := uint64(1); seed <= 3; seed++ {
			r := l.Run(s, seed, nil)
			isSame := function == "indexesInElection"
			if id := r.Identity(); !strings.HasSuffix(id, "lab_test."+function) || (id == first.Identity()) != isSame {
				t.Errorf("%s, seed %d: got the identity %q, "+
					"want that function, and the saved %q only for indexesInElection",
					function, seed, id, first.Identity())
			}
			if c := r.Compare(saved.Saved); (c == nil || c.SameFailure) != isSame {
				t.Errorf("%s, seed %d: got the comparison %+v, want the same failure: %v", function, seed, c, isSame)
			}
			if c := r.Compare(released); c != nil && !c.SameFailure {
				t.Errorf("%s, seed %d: a run that was saved without an identity has another failure", function, seed)
			}
			if c := l.Convict(s, seed, 1000); !c.IsLike(r.Violation) {
				t.Errorf("%s, seed %d: Convict finds another failure", function, seed)
			}
		}
	}
}

func assert(holds bool) {
	if !holds {
		panic("a leader has no vote")
	}
}

func failsInElection() { assert(false) }
func failsInCommit()   { assert(false) }

// runPanicker returns the result of a run in which bug panics.
func runPanicker(t *testing.T, bug func()) lab.Result {
	t.Helper()
	s, err := scenario.Parse("panics.toml", []byte("protocol = \"panicker\"\nnum_nodes = 3"))
	if err != nil {
		t.Fatal(err)
	}
	panickerBug = bug
	return new(lab.Lab).Run(s, 1, nil)
}

// Both runs have the same trace, which omits the function.
func TestPanicsInOneHelperAreDifferentFailures(t *testing.T) {
	election := runPanicker(t, failsInElection)
	commit := runPanicker(t, failsInCommit)
	for _, version := range []int{20, scenario.SimulationVersion, scenario.SimulationVersion + 1} {
		saved := scenario.Saved{
			Version: version, Failure: "no_panic", Hash: election.Hash.String(), Identity: election.Identity(),
		}
		if c := election.Compare(saved); c != nil && !c.SameFailure {
			t.Errorf("version %d: %q differs from itself", version, saved.Identity)
		}
		if c := commit.Compare(saved); c == nil || c.SameFailure {
			t.Errorf("version %d: %q is the same failure as %q", version, commit.Identity(), saved.Identity)
		}
	}
}

func TestPanicMatchesIdentityOfEarlierRelease(t *testing.T) {
	const trap = "Assertion failed: i > last (m.c: on_append: 7); WebAssembly trap: unreachable (in abort)"
	for identity, bug := range map[string]func(){
		"no_panic: panicked: a leader has no vote, in lab_test.assert": failsInCommit,
		"no_panic: panicked: has entry N; Assertion failed: i > last (m.c: on_append: N); WebAssembly trap: " +
			"unreachable (in abort), in lab_test.TestPanicMatchesIdentityOfEarlierRelease": func() {
			panic("has entry 4; " + trap)
		},
	} {
		saved := scenario.Saved{Version: 20, Failure: "no_panic", Hash: "1", Identity: identity}
		if r := runPanicker(t, bug); r.Identity() == identity || !r.Compare(saved).SameFailure {
			t.Errorf("got %q, want a new identity that matches %q", r.Identity(), identity)
		}
		if r := runPanicker(t, indexesInCommit); r.Compare(saved).SameFailure {
			t.Errorf("%q matches %q", r.Identity(), identity)
		}
	}
}
