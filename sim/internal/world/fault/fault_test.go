package fault_test

import (
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

// on returns a fault on the given server that is active until another fault ends it.
func on(do record.Verb, id raft.ServerID) fault.Fault {
	return fault.Fault{Do: do, Node: fault.On(id)}
}

func find(do record.Verb, kind fault.TargetKind) fault.Fault {
	return fault.Fault{Do: do, Node: fault.Target{Kind: kind}}
}

func partition(groups ...raft.ServerSet) fault.Fault {
	return fault.Fault{Do: record.Partition, Groups: groups}
}

func cut(from, to raft.ServerID) fault.Fault {
	return fault.Fault{Do: record.Cut, From: from, To: to}
}

func cutBoth(from, to raft.ServerID) fault.Fault {
	return fault.Fault{Do: record.Cut, From: from, To: to, Both: true}
}

var heal = fault.Fault{Do: record.Heal}

func set(ids ...raft.ServerID) raft.ServerSet { return raft.SetOf(ids...) }

func TestFault_String(t *testing.T) {
	for _, test := range []struct {
		fault fault.Fault
		want  string
	}{
		{on(record.Crash, 3), "crash n3"},
		{find(record.Crash, fault.Leader), "crash leader"},
		{find(record.Pause, fault.Follower), "pause follower"},
		{find(record.Restart, fault.Random), "restart random"},
		{on(record.Resume, 63), "resume n63"},
		{on(record.Isolate, 2), "isolate n2"},
		{fault.Fault{Do: record.Isolate}, "isolate nobody"},
		{partition(set(1, 2), set(3, 4, 5)), "partition n1 n2 | n3 n4 n5"},
		{partition(set(4)), "partition n4"},
		{cut(2, 1), "cut n2 -> n1"},
		{cutBoth(2, 1), "cut n2 <-> n1"},
		{heal, "heal"},
		{partition(set(1, 2, 3), set(3, 4)), "partition n1 n2 n3 | n3 n4, bridged by n3"},
		{fault.Fault{Do: record.Crash, Node: fault.On(1, 3)}, "crash n1 n3"},
		{fault.Fault{Do: record.Clog, Node: fault.On(1)}, "clog n1"},
		{fault.Fault{Do: record.Clog, From: 1, To: 2}, "clog n1 -> n2"},
		{fault.Fault{Do: record.SlowLink, From: 1, To: 2, Both: true, Rate: random.One,
			By: random.Constantly(int64(vtime.Second))}, "slow_link n1 <-> n2 by 1s"},
		{fault.Fault{Do: record.SlowLink, Node: fault.On(1), Rate: random.One / 4,
			By: random.UniformBetween(int64(vtime.Second), int64(vtime.Minute))},
			"slow_link n1 by 1s to 1m0s at 0.25"},
		{fault.Fault{Do: record.Loss, Node: fault.On(2), Rate: random.One / 10}, "loss n2 at 0.1"},
		{fault.Fault{Do: record.SlowDisk, Node: fault.On(2), By: random.Constantly(1000)},
			"slow_disk n2 by 1µs"},
		{fault.Fault{Do: record.ClockDrift, Node: fault.On(2), Drift: -1_000_000},
			"clock_drift n2 by -0.001"},
		{fault.Fault{Do: record.ClockJump, Node: fault.On(2), Jump: -vtime.Second},
			"clock_jump n2 by -1s"},
		{fault.Fault{Do: record.AddNode}, "add_node"},
		{fault.Fault{Do: record.AddNode, Learns: true}, "add_node as a learner"},
		{fault.Fault{Do: record.ReplaceNode, Node: fault.On(2)}, "replace_node n2"},
		{fault.Fault{Do: 99}, "Verb(99) nobody"},
	} {
		if got := test.fault.String(); got != test.want {
			t.Errorf("String() = %q, want %q", got, test.want)
		}
	}
}

func TestVerb_StringAndLasts(t *testing.T) {
	var names, lasting []string
	for _, verb := range record.Verbs()[:record.RevertDisk] { // the table's golden file covers later verbs
		names = append(names, verb.String())
		if verb.Lasts() {
			lasting = append(lasting, verb.String())
		}
	}
	const all = "crash pause partition isolate cut restart resume heal slow_link clog " +
		"loss duplicate slow_disk stall_disk slow_cpu clock_drift clock_jump transfer_leader " +
		"add_node remove_node replace_node promote disk_full io_error lose_disk rot lose_write " +
		"misdirect stand demote power_loss stall stall_store reinstall force_new_cluster revert_disk"
	if got := strings.Join(names, " "); got != all {
		t.Errorf("the verbs are %q, want %q", got, all)
	}
	if got := strings.Join(lasting, " "); got != "crash pause partition isolate cut slow_link clog loss "+
		"duplicate slow_disk stall_disk slow_cpu clock_drift add_node remove_node replace_node promote "+
		"disk_full io_error demote power_loss stall stall_store revert_disk" {
		t.Errorf("got lasting verbs %q, want those listed in this test", got)
	}
	if got := record.Verb(0).String(); got != "Verb(0)" {
		t.Errorf("Verb(0).String() = %q, want Verb(0)", got)
	}
}

// view is the cluster in which the tests resolve targets: n2 is leader, n4 is a candidate, n5 is
// paused, and n6 is down.
var view = fault.View{
	Members: raft.Servers(6),
	Down:    set(6),
	Paused:  set(5),
	Follows: set(1, 3),
	Stands:  set(4),
	Leader:  2,

	Membership: raft.Membership{Voters: set(1, 2, 4, 5, 6), Learners: set(3)},
}

// allTargets returns the union of the targets of f over many seeds. It returns 0 if f has no target
// for some seed.
func allTargets(f *fault.Fault, view *fault.View) (found raft.ServerSet) {
	for seed := range uint64(300) {
		targets := f.Resolve(view, random.NewStream(seed, random.Fault(1)))
		if targets == 0 {
			return 0
		}
		found |= targets
	}
	return found
}

func TestResolve_ReturnsOnlyEligibleServers(t *testing.T) {
	for _, test := range []struct {
		fault fault.Fault
		want  raft.ServerSet
	}{
		{on(record.Crash, 4), set(4)},
		{on(record.Restart, 4), 0}, // n4 is running
		{on(record.Restart, 6), set(6)},
		{on(record.Resume, 4), 0},
		{on(record.Stand, 2), 0}, // n2 is leader
		{on(record.Stand, 5), 0},
		{on(record.Stand, 6), 0},
		{fault.Fault{Do: record.Stand, Node: fault.On(1, 2, 4)}, set(1, 4)},
		{find(record.Stand, fault.Random), set(1, 4)}, // n3 is a learner
		{on(record.Resume, 5), set(5)},
		{find(record.Crash, fault.Leader), set(2)},
		{find(record.Isolate, fault.Leader), set(2)},
		{find(record.Crash, fault.Follower), set(1, 3)},
		{find(record.Pause, fault.Follower), set(1, 3)},
		{find(record.Crash, fault.Candidate), set(4)},
		{find(record.Crash, fault.Random), set(1, 2, 3, 4, 5)},
		{fault.Fault{Do: record.Crash, Node: fault.On(1, 6)}, set(1, 6)},
		{fault.Fault{Do: record.Restart, Node: fault.On(1, 6)}, set(6)},
		{fault.Fault{Do: record.ClockJump, Node: fault.On(1, 5, 6)}, set(1, 5)},
		{find(record.ClockJump, fault.Random), set(1, 2, 3, 4, 5)},
		{find(record.ClockJump, fault.Leader), set(2)},
		{find(record.Restart, fault.Random), set(6)},
		{find(record.Pause, fault.Random), set(1, 2, 3, 4)},
		{find(record.Resume, fault.Random), set(5)},
		{find(record.Isolate, fault.Random), set(1, 2, 3, 4, 5, 6)},
		{fault.Fault{Do: record.Crash}, 0},
		{heal, 0},
		{partition(set(1)), 0},
	} {
		if got := allTargets(&test.fault, &view); got != test.want {
			t.Errorf("%v: got targets %b, want %b", test.fault.String(), got, test.want)
		}
	}
}

func TestResolve_ReturnsNoTargetIfNoServerIsEligible(t *testing.T) {
	allUp := fault.View{Members: raft.Servers(3)}
	allDown := fault.View{Members: raft.Servers(3), Down: raft.Servers(3)}
	for _, test := range []struct {
		fault fault.Fault
		view  *fault.View
	}{
		{find(record.Crash, fault.Leader), &allUp},
		{find(record.Crash, fault.Follower), &allUp},
		{find(record.Crash, fault.Candidate), &allUp},
		{find(record.Restart, fault.Random), &allUp},
		{find(record.Restart, fault.Leader), &view},
		{find(record.Restart, fault.Follower), &view},
		{find(record.Restart, fault.Candidate), &view},
		{find(record.Resume, fault.Leader), &view},
		{find(record.Resume, fault.Follower), &view},
		{find(record.Resume, fault.Candidate), &view},
		{on(record.ClockJump, 6), &view},
		{find(record.ClockJump, fault.Random), &allDown},
		{find(record.Resume, fault.Random), &allUp},
		{find(record.Crash, fault.Random), &allDown},
		{find(record.Pause, fault.Random), &allDown},
	} {
		if got := allTargets(&test.fault, test.view); got != 0 {
			t.Errorf("%v: got targets %b, want none", test.fault.String(), got)
		}
	}
}

// TestRandomTargetsAreEquallyLikely checks that all eligible servers are equally likely to be the
// target, and that the same fault and seed give the same target.
func TestRandomTargetsAreEquallyLikely(t *testing.T) {
	f := find(record.Crash, fault.Random)
	var hits [7]int
	for seed := range uint64(5000) {
		stream := random.NewStream(seed, random.Fault(2))
		targets := f.Resolve(&view, stream)
		if again := f.Resolve(&view, stream); again != targets {
			t.Fatalf("same fault and seed: got targets %b, then %b, want the same", targets, again)
		}
		hits[targets.Next(raft.None)]++
	}
	for id, count := range hits[1:6] {
		if count < 850 || count > 1150 {
			t.Errorf("n%d was the target %d times of 5000, want about 1000", id+1, count)
		}
	}
}

// TestResolve_LimitsReplacementsToUnusedIDs checks that no more servers are replaced than there are
// unused IDs. The last ID is n63.
func TestResolve_LimitsReplacementsToUnusedIDs(t *testing.T) {
	f := fault.Fault{Do: record.ReplaceNode, Node: fault.On(2, 4, 5)}
	for joiner, want := range map[raft.ServerID]raft.ServerSet{
		61: set(2, 4, 5), 62: set(2, 4), 63: set(2), raft.None: 0,
	} {
		all := raft.Servers(5)
		view := fault.View{Members: all, Membership: raft.Membership{Voters: all}, Joiner: joiner}
		if got := allTargets(&f, &view); got != want {
			t.Errorf("next unused ID %v: got targets %v, want %v", joiner, got, want)
		}
	}
}
