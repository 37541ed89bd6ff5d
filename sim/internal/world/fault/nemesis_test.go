package fault_test

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/names/faultverb"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/record"
)

const second = int64(vtime.Second)

// uniformPlan returns a plan with equal weights for all kinds. It draws every half second, and each
// fault lasts up to a second.
func uniformPlan() *fault.Plan {
	plan := &fault.Plan{
		Every: random.Constantly(second / 2), Lasts: random.UniformBetween(0, second),
	}
	for _, k := range fault.Kinds() {
		plan.Kinds[k] = 1
	}
	return plan
}

// situation returns a cluster with the given number of servers, the last of which is a learner.
// Each server has produced ten records of each kind.
func situation(servers int) *fault.Situation {
	all := raft.Servers(servers)
	last := raft.ServerID(servers)
	membership := raft.Membership{Voters: all}
	if servers > 1 {
		membership = raft.Membership{Voters: all.Without(last), Learners: raft.SetOf(last)}
	}
	return &fault.Situation{
		View:        fault.View{Members: all, Leader: 1, Membership: membership, Joiner: last + 1},
		Seen:        func(record.Kind, raft.ServerID) uint32 { return 10 },
		Maintenance: fault.Maintenance{Actions: []string{"snapshot"}},
	}
}

// forEachDraw calls Nemesis.Draw the given number of times. After every draw, it passes the time
// and the generated faults to the callback.
func forEachDraw(plan *fault.Plan, seed uint64, times int, s *fault.Situation, each func(vtime.Time, []fault.Fault)) {
	var n fault.Nemesis
	n.Reset(plan, seed)
	for range times {
		at := n.Next()
		if at == vtime.Never {
			return
		}
		each(at, n.Draw(nil, s))
	}
}

func TestKinds_ListsVerbsAndPatterns(t *testing.T) {
	const want = "[crash pause partition isolate cut slow_link clog loss duplicate slow_disk stall_disk " +
		"slow_cpu clock_drift clock_jump transfer_leader add_node remove_node replace_node promote " +
		"disk_full io_error lose_disk rot lose_write misdirect demote stall_store bridge swizzle " +
		"power_loss aimed_crash churn]"
	isLater := func(k fault.Kind) bool { return k > fault.Kind(record.RevertDisk) && k < fault.Bridge }
	if got := fmt.Sprint(slices.DeleteFunc(fault.Kinds(), isLater)); got != want {
		t.Errorf("Kinds() = %s, want %s", got, want)
	}
	if got := fault.KindCount.String(); got != fmt.Sprintf("Kind(%d)", uint8(fault.KindCount)) {
		t.Errorf("KindCount.String() = %q, want Kind(%d)", got, uint8(fault.KindCount))
	}
}

func majorityOf(servers int) int { return servers/2 + 1 }

// drawView draws the state of a cluster.
func drawView(t *rapid.T, servers int) fault.View {
	v := fault.View{Members: raft.Servers(servers), Leader: 1}
	if rapid.Bool().Draw(t, "healthy") {
		return v
	}
	v.Leader = raft.None
	for id := raft.ServerID(1); int(id) <= servers; id++ {
		switch rapid.IntRange(0, 5).Draw(t, "state") {
		case 0:
			v.Down = v.Down.With(id)
		case 1:
			v.Paused = v.Paused.With(id)
		case 2:
			v.Leader = id
		}
	}
	return v
}

// TestNemesis_LeavesMajorityRunningByDefault checks that crashes and pauses leave a majority
// running in any cluster state, unless Plan.Majority is set.
func TestNemesis_LeavesMajorityRunningByDefault(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		plan := uniformPlan()
		plan.Majority = rapid.Bool().Draw(t, "majority")
		servers := rapid.IntRange(1, 7).Draw(t, "servers")
		s := situation(servers)
		s.View = drawView(t, servers)
		up := s.Members &^ s.Down &^ s.Paused
		forEachDraw(plan, rapid.Uint64().Draw(t, "seed"), 60, s, func(_ vtime.Time, faults []fault.Fault) {
			for i := range faults {
				f := &faults[i]
				if !f.Do.TakesDown() && f.Do != record.Pause {
					continue
				}
				targets := f.Node.Servers
				left := (up &^ targets).Len()
				switch {
				case targets == 0 || targets&^up != 0:
					t.Fatalf("got %v, want targets among the running servers %b", f, up)
				case f.SpareMajority != (f.When != coverage.Condition{} && !plan.Majority):
					t.Fatalf("%+v: SpareMajority = %v, want %v", f, f.SpareMajority, !f.SpareMajority)
				case !plan.Majority && left < majorityOf(servers):
					t.Fatalf("%v leaves %d of %d servers running, want a majority", f, left, servers)
				}
			}
		})
	})
}

func TestNemesis_TakesDownAllServersWithMajority(t *testing.T) {
	plan := uniformPlan()
	plan.Majority = true
	total := 0
	forEachDraw(plan, 1, 1000, situation(5), func(_ vtime.Time, faults []fault.Fault) {
		for _, f := range faults {
			if f.Do.TakesDown() && f.Node.Servers == raft.Servers(5) {
				total++
			}
		}
	})
	if total == 0 {
		t.Error("got no fault that takes down all 5 servers in 1000 draws, want some")
	}
}

func TestNemesis_SparesABareMajority(t *testing.T) {
	plan := uniformPlan()
	plan.Kinds = fault.Weights{record.Crash: 1, record.Pause: 1}
	s := situation(3)
	s.View = fault.View{Members: raft.Servers(3), Leader: 1, Down: raft.SetOf(3)}
	spared := 0
	forEachDraw(plan, 1, 60, s, func(_ vtime.Time, faults []fault.Fault) {
		if len(faults) == 0 {
			spared++
		}
	})
	if spared != 60 {
		t.Errorf("with 2 of 3 servers running, got %d draws without a fault, want all 60", spared)
	}
}

// TestKindsFollowTheirWeights checks that the frequency of each kind is proportional to its weight.
func TestKindsFollowTheirWeights(t *testing.T) {
	const times = 4000
	weights := map[record.Verb]uint64{
		record.Crash: 3, record.Partition: 1, record.Clog: 2, record.ClockJump: 4,
	}
	plan := uniformPlan()
	plan.Kinds = fault.Weights{}
	for verb, weight := range weights {
		plan.Kinds[verb] = weight
	}
	counts := map[record.Verb]int{}
	forEachDraw(plan, 7, times, situation(5), func(_ vtime.Time, faults []fault.Fault) {
		counts[faults[0].Do]++
	})
	for _, verb := range record.Verbs() {
		want := times * int(weights[verb]) / 10
		if d := counts[verb] - want; d*d > 36*want {
			t.Errorf("got %v %d times, want about %d", verb, counts[verb], want)
		}
	}
}

// TestSwarm_DisablesEachKindForHalfOfSeeds checks that Plan.Swarm disables each kind of fault for
// half of all seeds. It must never disable all kinds, or enable a kind that the plan omits.
func TestSwarm_DisablesEachKindForHalfOfSeeds(t *testing.T) {
	const seeds, times = 400, 300
	plan := uniformPlan()
	plan.Swarm = true
	plan.Kinds = fault.Weights{}
	few := []record.Verb{record.Crash, record.Isolate, record.ClockJump, record.Loss}
	for _, verb := range few {
		plan.Kinds[verb] = 5
	}
	on := map[record.Verb]int{}
	alone := 0
	paces := map[vtime.Duration]bool{}
	for seed := range uint64(seeds) {
		counts := map[record.Verb]int{}
		var before vtime.Time
		forEachDraw(plan, seed, times, situation(5), func(at vtime.Time, faults []fault.Fault) {
			counts[faults[0].Do]++
			paces[at.Sub(before)] = true
			before = at
		})
		for verb := range counts {
			if plan.Kinds[verb] == 0 {
				t.Fatalf("seed %d: got %v, want only kinds with a weight", seed, verb)
			}
			on[verb]++
		}
		if len(counts) == 0 {
			t.Fatalf("seed %d: got no faults, want some", seed)
		}
		if len(counts) == 1 {
			alone++
		}
	}
	for _, verb := range few {
		if on[verb] < 160 || on[verb] > 260 { // about half, plus seeds that disable all kinds and re-enable this one
			t.Errorf("got %v in %d of %d seeds, want 160 to 260", verb, on[verb], seeds)
		}
	}
	// With four kinds, exactly one is enabled in 4 of 16 seeds. In another 1 of 16, all are
	// disabled and one is then enabled again.
	if alone < 80 || alone > 170 {
		t.Errorf("%d of %d seeds have exactly one kind, want 80 to 170", alone, seeds)
	}
	if len(paces) != 16 {
		t.Errorf("got %d distinct intervals between faults, want 16", len(paces))
	}
}

// TestNemesis_GeneratesFaultsOnlyBetweenStartAndStop checks that a nemesis generates faults only
// between its start and stop times, and at most once per instant. Without a plan, it must generate
// none.
func TestNemesis_GeneratesFaultsOnlyBetweenStartAndStop(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		plan := uniformPlan()
		plan.Start = vtime.Time(rapid.Int64Range(0, 3*second).Draw(t, "start"))
		plan.Stop = plan.Start.Add(vtime.Duration(rapid.Int64Range(1, 5*second).Draw(t, "lasts")))
		plan.Every = random.UniformBetween(0, rapid.Int64Range(0, second).Draw(t, "every"))
		plan.Swarm = rapid.Bool().Draw(t, "swarm")
		before := plan.Start
		var n fault.Nemesis
		n.Reset(plan, rapid.Uint64().Draw(t, "seed"))
		for n.Next() != vtime.Never {
			if n.Next() < before.Add(vtime.Millisecond) || n.Next() >= plan.Stop {
				t.Fatalf("Next() = %v, want at least 1ms after %v and before %v", n.Next(), before, plan.Stop)
			}
			before = n.Next()
			for _, f := range n.Draw(nil, situation(5)) {
				if f.AtMoment() && f.At < before {
					t.Fatalf("at %v: got %+v, want no fault in the past", before, f)
				}
			}
		}
	})
	var n fault.Nemesis
	n.Reset(nil, 1)
	if n.Next() != vtime.Never {
		t.Errorf("without a plan: Next() = %v, want Never", n.Next())
	}
	never := uniformPlan()
	never.Every = random.Constantly(random.MaxSample)
	never.Swarm = true
	for seed := range uint64(50) {
		n.Reset(never, seed)
		if n.Next() <= 0 {
			t.Errorf("seed %d: Next() = %v with the longest interval, want a positive time", seed, n.Next())
		}
	}
}

// TestNemesis_SameSeedGeneratesSameFaults checks that the same seed generates the same faults, even
// in a reused nemesis, and that different seeds generate different faults.
func TestNemesis_SameSeedGeneratesSameFaults(t *testing.T) {
	var used fault.Nemesis
	draw := func(n *fault.Nemesis, seed uint64) (all []fault.Fault) {
		plan := uniformPlan()
		plan.Swarm = true
		n.Reset(plan, seed)
		for range 50 {
			all = n.Draw(all, situation(5))
		}
		return all
	}
	var before []fault.Fault
	for seed := range uint64(30) {
		first := draw(&used, seed)
		if again := draw(new(fault.Nemesis), seed); !reflect.DeepEqual(first, again) {
			t.Fatalf("seed %d: a reused nemesis generated %v, want %v like a new one", seed, first, again)
		}
		if reflect.DeepEqual(first, before) {
			t.Fatalf("seed %d: got the same faults as with the previous seed, want different ones", seed)
		}
		before = first
	}
}

// TestNemesis_BoundsClockFaultsWithLeases checks that if servers use leases, the nemesis generates
// no clock jumps and no drift above Rho. A plan with only clock jumps then generates no faults.
func TestNemesis_BoundsClockFaultsWithLeases(t *testing.T) {
	for _, rho := range []int64{0, 1, 10_000_000, second / 2} {
		plan := uniformPlan()
		plan.Leases = true
		plan.Rho = rho
		most := int64(0)
		forEachDraw(plan, 1, 2000, situation(5), func(_ vtime.Time, faults []fault.Fault) {
			for i := range faults {
				f := &faults[i]
				if f.Do == record.ClockJump || f.Drift < -rho || f.Drift > rho ||
					(rho == 0 && f.Do == record.ClockDrift) {
					t.Fatalf("rho %d: got %+v, want no clock jump and no drift beyond rho", rho, f)
				}
				most = max(most, f.Drift)
			}
		})
		if want := min(rho, second/5); most < want/2 {
			t.Errorf("rho %d: got a max drift of %d, want at least %d", rho, most, want/2)
		}
		plan.Kinds = fault.Weights{}
		plan.Kinds[record.ClockJump] = 1
		forEachDraw(plan, 1, 10, situation(5), func(_ vtime.Time, faults []fault.Fault) {
			t.Errorf("got %+v from a plan with only clock jumps, want no faults", faults)
		})
	}
}

// TestNemesis_GeneratesWellFormedFaults checks that each generated fault is well formed for its
// kind, in clusters of all sizes.
func TestNemesis_GeneratesWellFormedFaults(t *testing.T) {
	for servers := 1; servers <= 7; servers++ {
		for _, kind := range fault.Kinds() {
			if kind == fault.Churn {
				continue // see TestChurn_HealsThenInjectsWellFormedFaults
			}
			plan := uniformPlan()
			plan.Majority = true
			plan.Kinds = fault.Weights{}
			plan.Kinds[kind] = 1
			drawn := 0
			forEachDraw(plan, uint64(servers), 100, situation(servers), func(at vtime.Time, faults []fault.Fault) {
				drawn += len(faults)
				for i := range faults {
					if problem := shapeError(kind, &faults[i], at, raft.Servers(servers)); problem != "" {
						t.Fatalf("%d servers, %v: %s: %+v", servers, kind, problem, faults[i])
					}
				}
			})
			alone := servers < 2 && slices.Contains([]fault.Kind{
				fault.Kind(record.Partition), fault.Kind(record.TransferLeader),
				fault.Kind(record.RemoveNode), fault.Kind(record.Promote),
			}, kind)
			needsThree := kind == fault.Bridge || kind == fault.Kind(record.Demote)
			if few := alone || (servers < 3 && needsThree); few != (drawn == 0) {
				t.Errorf("%d servers: got %v %d times, want none exactly if the cluster is too small for it",
					servers, kind, drawn)
			}
		}
	}
}

// TestChurn_HealsThenInjectsWellFormedFaults checks that each move first ends the previous one, and
// that its faults are well formed and expire.
func TestChurn_HealsThenInjectsWellFormedFaults(t *testing.T) {
	for servers := 1; servers <= 7; servers++ {
		plan := uniformPlan()
		members := raft.Servers(servers)
		separated := 0
		plan.Kinds = fault.Weights{fault.Churn: 1}
		forEachDraw(plan, uint64(servers), 100, situation(servers), func(at vtime.Time, faults []fault.Fault) {
			if faults[0].Do != record.Heal || faults[0].At < at {
				t.Fatalf("%d servers: the move at %v begins with %+v, want a heal at or after that time",
					servers, at, faults[0])
			}
			for _, f := range faults[1:] {
				separated++
				isLink := f.From != f.To && members.Has(f.From) && members.Has(f.To)
				isBad := func(g raft.ServerSet) bool { return g == 0 || g == members || g&^members != 0 }
				if f.For <= 0 || f.At != faults[0].At || slices.ContainsFunc(f.Groups, isBad) ||
					isLink == (f.Do == record.Partition) {
					t.Fatalf("%d servers: got %+v, want an expiring partition or link fault that begins with the heal",
						servers, f)
				}
			}
		})
		if (separated > 0) != (servers > 1) {
			t.Errorf("%d servers: got %d network faults, want some exactly if there are several servers",
				servers, separated)
		}
	}
}

// TestNemesis_RemovalsLeaveMinimumVoters checks that removals leave at least three voters, or at
// least one if the plan allows the loss of a majority.
func TestNemesis_RemovalsLeaveMinimumVoters(t *testing.T) {
	for _, majority := range []bool{false, true} {
		plan := uniformPlan()
		plan.Majority = majority
		plan.Kinds = fault.Weights{}
		plan.Kinds[record.RemoveNode] = 1
		for voters := 1; voters <= 4; voters++ {
			var leave raft.ServerSet
			forEachDraw(plan, 1, 100, situation(voters+1), func(_ vtime.Time, faults []fault.Fault) {
				leave |= faults[0].Node.Servers
			})
			spare := voters > 3 || (majority && voters > 1)
			if learner := raft.SetOf(raft.ServerID(voters + 1)); (leave&^learner != 0) != spare {
				t.Errorf("majority %v, %d voters, learner %v: got removals of %v, want a voter among them: %v",
					majority, voters, learner, leave, spare)
			}
		}
	}
}

// TestAimedCrash_TriggersOnLogRepairOnlyAfterLoss checks that an AimedCrash is often triggered when
// a server recovers a lost part of its log. This trigger must not be used if no server has lost
// entries.
func TestAimedCrash_TriggersOnLogRepairOnlyAfterLoss(t *testing.T) {
	for _, lost := range []uint32{0, 1} {
		plan := uniformPlan()
		plan.Kinds = fault.Weights{}
		plan.Kinds[fault.AimedCrash] = 1
		s := situation(5)
		s.Seen = func(kind record.Kind, _ raft.ServerID) uint32 {
			if kind == record.LogLost {
				return 3 + lost
			}
			return 3
		}
		aimed := 0
		forEachDraw(plan, 1, 100, s, func(_ vtime.Time, faults []fault.Fault) {
			if when := faults[0].When; when.What == coverage.OfKind(record.LogRegained) && when.Nth == 4 {
				aimed++
			}
		})
		if aimed < 30*int(lost) || aimed > 70*int(lost) {
			t.Errorf("%d damaged logs: %d of 100 crashes wait for a log repair, want %d to %d",
				lost, aimed, 30*lost, 70*lost)
		}
	}
}

// shapeError describes how f is malformed for its kind, or returns "" if it is well formed.
func shapeError(kind fault.Kind, f *fault.Fault, at vtime.Time, members raft.ServerSet) string {
	named := f.Node.Kind == fault.Named && f.Node.Servers != 0 && f.Node.Servers&^members == 0
	link := f.From != raft.None && f.From != f.To && members.Has(f.From) && members.Has(f.To)
	switch {
	case f.Do == record.AddNode:
		named = true // the target is the new server
	case f.Do.ChangesMembership() && f.For != 0:
		return "membership change has a duration"
	case f.Do == faultverb.Action && (!named || f.Call != "snapshot" || f.Node.Servers.Has(f.Peer)):
		return "it has a wrong receiver, name, or peer"
	case f.Do.ChangesMembership(), f.Do == faultverb.Action:
	case f.Do.Lasts() != (f.For > 0):
		return "duration does not fit the verb"
	case kind < fault.Bridge && f.Do != record.Verb(kind) && members.Len() > 1:
		return "verb differs from the kind"
	case kind != fault.AimedCrash && kind != fault.Swizzle && f.At != at:
		return "start time differs from the time of the draw"
	case f.Do != record.Partition && named == link:
		return "want either target servers or a link"
	}
	switch kind {
	case fault.Kind(record.RemoveNode), fault.Kind(record.Promote):
		learner := raft.SetOf(raft.ServerID(members.Len()))
		last := members.Len() == 2
		if (last || f.Do == record.Promote) && f.Node.Servers != learner {
			return "removes the last voter or promotes a voter"
		}
	case fault.Kind(record.Demote):
		if f.Node.Servers.Has(raft.ServerID(members.Len())) {
			return "demotes a learner"
		}
	case fault.Kind(record.TransferLeader):
		if f.Node.Servers.Len() != 1 || f.Node.Servers.Has(1) {
			return "transfer target is not a single server other than the leader"
		}
	case fault.Kind(record.Partition):
		if len(f.Groups) != 1 || f.Groups[0] == 0 || members&^f.Groups[0] == 0 {
			return "partition does not split the cluster in two"
		}
	case fault.Bridge:
		if f.Groups[0]&f.Groups[1] == 0 || (f.Groups[0]&f.Groups[1]).Len() != 1 || f.Groups[0]|f.Groups[1] != members ||
			f.Groups[0] == members || f.Groups[1] == members {
			return "groups do not cover the cluster and share exactly one server"
		}
	case fault.Swizzle:
		// Clogs begin in the first half of the period and end in the second.
		half := vtime.Duration(second / 2)
		if f.Do != record.Clog || f.At < at || f.At > at.Add(half) || f.At.Add(f.For) > at.Add(2*half+1) {
			return "it begins or ends at a wrong time"
		}
	case fault.AimedCrash:
		if f.When.Nth <= 10 || f.When.Nth > 13 || f.Node.Servers != raft.SetOf(f.When.Server) || !f.When.What.IsKind() {
			return "trigger is not one of the target's next three records of a kind"
		}
	}
	return magnitudeError(f)
}

// magnitudeError describes how the magnitude of f is out of range, or returns "" if it is valid.
func magnitudeError(f *fault.Fault) string {
	least, most := f.By.Bounds()
	switch f.Do {
	case record.SlowLink, record.Loss, record.Duplicate:
		if f.Rate == 0 || f.Rate > random.One {
			return "rate is out of range"
		}
	case record.ClockDrift:
		if f.Drift < -second/5 || f.Drift > second/5 {
			return "drift is out of range"
		}
	case record.ClockJump:
		if f.Jump == 0 || f.Jump > 2*vtime.Second || f.Jump < -2*vtime.Second {
			return "jump is out of range"
		}
	}
	slow := f.Do == record.SlowLink || f.Do == record.SlowDisk || f.Do == record.SlowCPU
	if slow != (most > 0) || least < 0 || most > second {
		return "delay is out of range or does not fit the verb"
	}
	return ""
}

// TestNemesis_StopsAtDrawnMax checks that a nemesis stops at exactly DrawnMax faults, even if one
// draw generates several.
func TestNemesis_StopsAtDrawnMax(t *testing.T) {
	plan := uniformPlan()
	plan.Every = random.Constantly(0)
	for _, kind := range []fault.Kind{fault.Swizzle, fault.Kind(record.Loss)} {
		plan.Kinds = fault.Weights{}
		plan.Kinds[kind] = 1
		var n fault.Nemesis
		n.Reset(plan, 1)
		drawn := 0
		for n.Next() != vtime.Never {
			if n.ReachedLimit() != 0 {
				t.Fatalf("%v: ReachedLimit() = %d after %d faults, want 0 while more are due",
					kind, n.ReachedLimit(), drawn)
			}
			drawn += len(n.Draw(nil, situation(7)))
		}
		if drawn != fault.DrawnMax || n.ReachedLimit() != drawn {
			t.Errorf("%v: got %d faults and ReachedLimit() = %d, want %d for both",
				kind, drawn, n.ReachedLimit(), fault.DrawnMax)
		}
		n.Reset(plan, 2)
		if n.ReachedLimit() != 0 || n.Next() == vtime.Never {
			t.Errorf("%v: after Reset: ReachedLimit() = %d, Next() = %v, want 0 and a finite time",
				kind, n.ReachedLimit(), n.Next())
		}
		n.Reset(nil, 2)
		if n.ReachedLimit() != 0 {
			t.Errorf("without a plan: ReachedLimit() = %d, want 0", n.ReachedLimit())
		}
	}
}

func TestNewLeadersPostponeChurnOnlyForAWhile(t *testing.T) {
	second := random.Constantly(int64(vtime.Second))
	plan := fault.Plan{Every: second, Lasts: second, Kinds: fault.Weights{fault.Churn: 1}}
	for seed := range uint64(20) {
		var n fault.Nemesis
		n.Reset(&plan, seed)
		for now := vtime.Time(0); now < n.Next(); now = now.Add(10 * vtime.Millisecond) {
			n.OnNewLeader(now)
			if now.Sub(0) > 3*vtime.Second {
				t.Fatalf("seed %d: got no fault by %v, want one within 3s", seed, now)
			}
		}
	}
}

func TestChurnPausesAndResumesTheLeader(t *testing.T) {
	second := random.Constantly(int64(vtime.Second))
	plan := fault.Plan{Every: second, Lasts: second, Kinds: fault.Weights{fault.Churn: 1, record.Pause: 1}}
	s := fault.Situation{View: fault.View{Members: raft.Servers(3), Leader: 1}}
	var n fault.Nemesis
	n.Reset(&plan, 1)
	resumed := 0
	for range 20 {
		for _, f := range n.Draw(nil, &s) {
			switch {
			case f.Do == record.Pause && f.Node == fault.On(s.Leader) && s.Paused == 0:
				s.Paused = f.Node.Servers
				s.Leader = s.Leader%3 + 1
			case f.Do == record.Resume && f.Node.Servers == s.Paused:
				s.Paused = 0
				resumed++
			case f.Do == record.Pause, f.Do == record.Resume:
				t.Fatalf("got %v while %v is leader and %v is paused, "+
					"want to pause the leader or resume the paused server", &f, s.Leader, s.Paused)
			}
		}
	}
	if resumed == 0 {
		t.Error("got no leader that was paused and resumed, want some")
	}
}
