package lab

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// These tests cover the keys of [raft] that reproduce the behavior of hashicorp/raft and etcd.

// steadyLoad keeps requests flowing for about 12s on a fast network.
const steadyLoad = `
num_clients = 1
network.latency = "500us"
workload = {requests_per_client = 600, think_time = "20ms", timeout = "250ms", retry = "50ms"}
`

// recordsOf runs a scenario that must violate no check, and returns its records of the given kinds.
func recordsOf(t *testing.T, text string, seed uint64, kinds ...record.Kind) (all []record.Record, _ Result) {
	t.Helper()
	r := new(Lab).Run(parse(t, "f", text), seed, func(r *record.Record) {
		if slices.Contains(kinds, r.Kind) {
			all = append(all, *r)
		}
	})
	if r.Violation != nil {
		t.Fatalf("seed %d: %v", seed, r.Violation)
	}
	return all, r
}

const hashicorpTimers = `
raft.timers = "hashicorp"
raft.heartbeat = "150ms"
raft.election_timeout = "1s..2s"
`

// TestHashicorpTimersFailover compares simulated failovers with measured ones. The expected values
// are means over 100 crashes of hashicorp/raft v1.7.2, running on a real clock with 1s timeouts.
func TestHashicorpTimersFailover(t *testing.T) {
	seeds := deeptest.Of[uint64](50, 100)
	for _, c := range []struct {
		servers int
		preVote bool
		want    vtime.Duration
	}{{3, true, 2160}, {3, false, 3180}, {5, true, 1950}, {5, false, 2810}} {
		text := fmt.Sprintf(`num_nodes = %d
			num_clients = 0
			until_leader = true
			network.latency = "100us"
			storage.fsync = "10us"
			raft.pre_vote = %v
			fault = [{at = "10s", do = "crash", node = "leader"}]`, c.servers, c.preVote) + hashicorpTimers
		var sum vtime.Duration
		for seed := range seeds {
			events, _ := recordsOf(t, text, seed, record.Crashed, record.BecameLeader)
			at := slices.IndexFunc(events, func(r record.Record) bool { return r.Kind == record.Crashed })
			sum += events[at+1].At.Sub(events[at].At)
		}
		if got := sum / vtime.Duration(seeds) / vtime.Millisecond; got < c.want*85/100 || got > c.want*115/100 {
			t.Errorf("%d servers, PreVote %v: mean failover %dms, want %dms ± 15%%", c.servers, c.preVote, got, c.want)
		}
	}
}

func TestHashicorpLeaderStepsDownAfterItsLease(t *testing.T) {
	for _, c := range []struct {
		fault     string
		stepsDown bool
	}{
		{`do = "pause", node = "n1", for = "450ms"`, false},
		{`do = "pause", node = "n1", for = "510ms"`, true},
		{`do = "isolate", node = "n1", for = "300ms"`, false},
		{`do = "isolate", node = "n1", for = "510ms"`, true},
		{`do = "isolate", nodes = ["n2", "n3"], for = "900ms"`, false},
		{`do = "isolate", nodes = ["n2", "n3", "n4"], for = "510ms"`, true},
	} {
		for seed := range deeptest.Of[uint64](1, 5) {
			text := `fault = [{at = "3s", ` + c.fault + "}]" + hashicorpTimers + steadyLoad
			events, _ := recordsOf(t, text, seed, record.BecameFollower)
			at := slices.IndexFunc(events, func(r record.Record) bool { return r.Server == 1 })
			if (at >= 0) != c.stepsDown || (at >= 0 && events[at].At.Sub(0) > 3510*vtime.Millisecond) {
				t.Errorf("%s, seed %d: role changes %v; want n1 to step down by 3.51s: %v",
					c.fault, seed, events, c.stepsDown)
			}
		}
	}
}

const etcdTimers = `
raft.heartbeat = "100ms"
raft.election_timeout = "900ms..1900ms"
`

func TestGracefulShutdown(t *testing.T) {
	const (
		graceful = "raft.graceful_shutdown = true\n"
		restart  = `{at = "3s", do = "restart", node = "leader", for = "2s"}`
		planned  = `{at = "3s", do = "crash", node = "n1", planned = true, for = "2s"}`
	)
	for _, c := range []struct {
		name, keys, faults string
		successor          raft.ServerID // None if there is no transfer
	}{
		{"restart", graceful, restart, 2},
		{"planned crash", graceful, planned, 2},
		{"unplanned crash", graceful, `{at = "3s", do = "crash", node = "n1", for = "2s"}`, raft.None},
		{"not graceful", "", planned, raft.None},
		{"follower", graceful, `{at = "3s", do = "restart", node = "n2", for = "2s"}`, raft.None},
		{"n2 restarted lately", graceful, `{at = "1s", do = "crash", node = "n2", for = "1s"}, ` + restart, 3},
		{"n2 unreachable", graceful, `{at = "1s", do = "isolate", node = "n2", for = "5s"}, ` + restart, 3},
		{"n2 stops too", graceful, `{at = "3s", do = "restart", nodes = ["n1", "n2"], for = "2s"}`, 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			text := c.keys + "fault = [" + c.faults + "]" + etcdTimers + steadyLoad
			transfers, r := recordsOf(t, text, 1, record.TransferAsked)
			if c.successor == raft.None {
				if len(transfers) > 0 {
					t.Errorf("transfers %v, want none", transfers)
				}
				return
			}
			if len(transfers) != 1 || transfers[0].Peer != c.successor || r.Unavailable > 100*vtime.Millisecond {
				t.Errorf("transfers %v and %v unavailable, want one to %v and at most 100ms",
					transfers, r.Unavailable, c.successor)
			}
			events, _ := recordsOf(t, text, 1, record.Crashed, record.Restarted)
			events = slices.DeleteFunc(events, func(r record.Record) bool { return r.Server != 1 })
			if len(events) != 2 || events[1].At.Sub(events[0].At) != 2*vtime.Second {
				t.Errorf("n1 stops and starts as %v, want it down for 2s", events)
			}
		})
	}
}

func TestPlannedHasNoEffectWithoutGracefulShutdown(t *testing.T) {
	const text = `fault = [{at = "50ms", do = "crash", node = "leader", for = "1s", planned = %v}]`
	_, planned := recordsOf(t, fmt.Sprintf(text, true), 1)
	_, unplanned := recordsOf(t, fmt.Sprintf(text, false), 1)
	if planned.Hash != unplanned.Hash {
		t.Errorf("trace hash %v, want %v", planned.Hash, unplanned.Hash)
	}
}

func TestGracefulShutdownEndsIfTheTransferFails(t *testing.T) {
	const shutdown = `raft.graceful_shutdown = true
		fault = [{at = "2s", do = "stall_disk", node = "n2", for = "5s"},
			{at = "3s", do = "crash", node = "n1", planned = true}, `
	for name, c := range map[string]struct {
		more string
		want vtime.Duration
	}{
		"timeout":       {`{at = "8s", do = "restart", node = "n1"}]`, 4900 * vtime.Millisecond},
		"early restart": {`{at = "3.5s", do = "restart", node = "n1"}]`, 3500 * vtime.Millisecond},
	} {
		events, _ := recordsOf(t, shutdown+c.more+etcdTimers+steadyLoad, 1, record.Crashed, record.Restarted)
		if len(events) != 2 || events[0].At.Sub(0) != c.want {
			t.Errorf("%s: n1 stops and starts as %v, want a stop at %v and a restart", name, events, c.want)
		}
	}
}

// TestSecondMemberNeverStarts reproduces a behavior of etcd 3.4.23: adding a second member that
// never starts stops all writes.
func TestSecondMemberNeverStarts(t *testing.T) {
	const text = `num_nodes = 1
		duration = "10s"
		raft = {join_as = %q, strict_reconfig_check = true}
		fault = [{at = "1s", do = "add_node"}, {at = "1s", do = "power_loss", node = "n2"}]` + steadyLoad
	if _, r := recordsOf(t, fmt.Sprintf(text, "voter"), 1); r.Unavailable < 8900*vtime.Millisecond {
		t.Errorf("as a voter: %v unavailable, want until the faults heal", r.Unavailable)
	}
	if _, r := recordsOf(t, fmt.Sprintf(text, "learner"), 1); r.Unavailable > 100*vtime.Millisecond {
		t.Errorf("as a learner: %v unavailable, want at most 100ms", r.Unavailable)
	}
}

func TestStrictReconfigCheck(t *testing.T) {
	const (
		down  = `{at = "500ms", do = "crash", node = "n3"}, `
		never = vtime.Duration(-1)
	)
	for _, c := range []struct {
		name, faults string
		accepted     vtime.Duration // when the leader accepts the last change, in whole seconds
	}{
		{"add to a healthy cluster", `{at = "1s", do = "add_node"}`, 1},
		{"add with a member down", down + `{at = "1s", do = "add_node"}`, never},
		{"add a learner with a member down", down + `{at = "1s", do = "add_node", learner = true}`, never},
		{"add with a member isolated", `{at = "0s", do = "isolate", node = "n3"}, {at = "1s", do = "add_node"}`, never},
		{"add after a restart", down + `{at = "2s", do = "restart", node = "n3"}, {at = "3s", do = "add_node"}`, 7},
		{"replace a member that is down", down + `{at = "1s", do = "replace_node", node = "n3"}`, never},
		{"remove it, then add", down + `{at = "1s", do = "remove_node", node = "n3"}, {at = "3s", do = "add_node"}`, 3},
		{"remove a healthy member", `{at = "1s", do = "remove_node", node = "n2"}`, 1},
		{"remove one with another down", down + `{at = "1s", do = "remove_node", node = "n2"}`, never},
	} {
		t.Run(c.name, func(t *testing.T) {
			text := "num_nodes = 3\nduration = \"15s\"\nsettle = \"off\"\nfault = [" + c.faults + "]\n" +
				`raft = {join_as = "voter", strict_reconfig_check = true}` + steadyLoad
			requests, r := recordsOf(t, text, 1, record.ChangeAsked)
			got := never
			for _, request := range requests {
				if request.Success {
					got = request.At.Sub(0) / vtime.Second
				}
			}
			if got != c.accepted {
				t.Errorf("accepted in second %d, want %d", got, c.accepted)
			}
			hinted := strings.Contains(fmt.Sprint(r.Hints), "strict")
			if got == never && (requests[0].Text != frozen.Unhealthy || !hinted) {
				t.Errorf("rejected because %q with hints %v, want the strict check", requests[0].Text, r.Hints)
			}
		})
	}
}

// TestAddRequires checks etcd's two rules for adding a member while voters are down.
func TestAddRequires(t *testing.T) {
	for _, c := range []struct {
		servers        int
		down, requires string
		accepted       bool
	}{
		{5, `["n5"]`, "all", false},
		{5, `["n5"]`, "quorum", true},
		{5, `["n4", "n5"]`, "quorum", false},
		{4, `["n4"]`, "quorum", true},
		{3, `["n3"]`, "quorum", false},
	} {
		text := fmt.Sprintf(`num_nodes = %d
			duration = "2s"
			raft = {join_as = "voter", strict_reconfig_check = true, add_requires = %q}
			fault = [{at = "500ms", do = "crash", nodes = %s}, {at = "1s", do = "add_node"}]`,
			c.servers, c.requires, c.down) + steadyLoad
		if requests, _ := recordsOf(t, text, 1, record.ChangeAsked); requests[0].Success != c.accepted {
			t.Errorf("%+v: got accepted = %v, want %v", c, requests[0].Success, c.accepted)
		}
	}
}

// TestJoinDelay checks when a new server starts, and that a voter counts toward the quorum before
// it has started.
func TestJoinDelay(t *testing.T) {
	const (
		add   = `{at = "1s", do = "add_node"}`
		crash = `, {at = "2s", do = "crash", node = "n3"}`
		never = vtime.Duration(-1)
	)
	for _, c := range []struct {
		name, joinAs, duration, faults string
		starts, unavailable            vtime.Duration // in whole seconds
	}{
		{"voter", "voter", "20s", add, 5, 0},
		{"voter and a crash", "voter", "20s", add + crash, 5, 3},
		{"learner and a crash", "learner", "20s", add + crash, 5, 0},
		{"replacement waits", "voter", "20s", `{at = "1s", do = "replace_node", node = "n2"}` + crash, 5, 3},
		{"healing starts it", "voter", "3s", add, 3, 0},
		{"removed first", "voter", "20s", add + `, {at = "2s", do = "remove_node", node = "n4"}`, never, 0},
	} {
		text := fmt.Sprintf(`num_nodes = 3
			duration = %q
			raft = {join_as = %q, join_delay = "4s"}
			fault = [%s]`, c.duration, c.joinAs, c.faults) + steadyLoad
		started, r := recordsOf(t, text, 1, record.Started)
		starts := never
		if len(started) == 4 {
			starts = started[3].At.Sub(0) / vtime.Second
		}
		if starts != c.starts || r.Unavailable/vtime.Second != c.unavailable {
			t.Errorf("%s: n4 starts in second %d with %v unavailable, want %d and %ds",
				c.name, starts, r.Unavailable, c.starts, c.unavailable)
		}
	}
}

// TestRemovedLeader checks that removing the leader costs an election timeout only if the leader
// does not transfer its leadership, and that requested transfers work either way.
func TestRemovedLeader(t *testing.T) {
	const remove = `{at = "3s", do = "remove_node", node = "n1"}`
	for _, c := range []struct {
		removed, faults string
		failsOver       bool
	}{
		{"transfers", remove, false},
		{"steps_down", remove, true},
		{"steps_down", `{at = "2s", do = "transfer_leader", node = "n2"}, ` + remove, false},
	} {
		text := fmt.Sprintf("raft.removed_leader = %q\nfault = [%s]", c.removed, c.faults) + etcdTimers + steadyLoad
		if _, r := recordsOf(t, text, 1); (r.Unavailable > 800*vtime.Millisecond) != c.failsOver {
			t.Errorf("%+v: unavailable for %v, want more than 800ms only with a failover", c, r.Unavailable)
		}
	}
}

// TestShutdownDelay compares a planned stop with those of Vault, which took 558ms to 603ms.
func TestShutdownDelay(t *testing.T) {
	const stop = steadyLoad + `raft = {graceful_shutdown = true, shutdown_delay = "550ms"}
fault = [{at = "2s", do = "restart", node = "leader", for = "1s"}]`
	for seed := range uint64(5) {
		_, r := recordsOf(t, stop, seed+1)
		if r.Status != Pass || r.Unavailable < 500*vtime.Millisecond || r.Unavailable > 700*vtime.Millisecond {
			t.Errorf("seed %d: %v, unavailable for %v; want a pass, and 500ms to 700ms",
				seed+1, r.Status, r.Unavailable)
		}
	}
}

// TestTakeoverDelay compares each failover with the same one without the delay.
func TestTakeoverDelay(t *testing.T) {
	for verb, want := range map[string]vtime.Duration{
		"'crash', node = 'leader'": vtime.Second, "'power_loss', node = 'leader'": vtime.Second, "'transfer_leader'": 0,
		"'transfer_leader', node = 'n2'}, {at = '1300ms', do = 'crash', node = 'n1'": 0,
	} {
		text := steadyLoad + "fault = [{at = '1s', do = " + verb + "}]\n"
		_, without := recordsOf(t, text, 1)
		_, with := recordsOf(t, text+"raft.takeover_delay = '1s'", 1)
		if got := with.Numbers.Downtime - without.Numbers.Downtime; got < want-50*ms || got > want+50*ms {
			t.Errorf("%s: the net unavailability grows by %v, want %v", verb, got, want)
		}
	}
}

// TestTakeoverDelay_IsRecordedOncePerElection also checks that no other run has the record, which
// would change its trace hash.
func TestTakeoverDelay_IsRecordedOncePerElection(t *testing.T) {
	const crashes = `fault = [{at = "1s", do = "crash", node = "leader", for = "3s"},
		{at = "6s", do = "crash", node = "leader", for = "3s"}]
	`
	const transfer = `fault = [{at = "1s", do = "transfer_leader"}]
	`
	const delay = `raft.takeover_delay = "1s"`
	for text, want := range map[string]int{crashes + delay: 2, crashes: 0, transfer + delay: 0} {
		all, _ := recordsOf(t, steadyLoad+text, 1, record.BecameLeader, record.Printed)
		notes := 0
		for i, r := range all {
			if r.Kind != record.Printed {
				continue
			}
			notes++
			elected := all[i-1]
			isInTime := elected.Kind == record.BecameLeader && r.At.Sub(elected.At) < vtime.Second
			if frozen.Note(r.Text) != frozen.HoldsRequests || r.Server != elected.Server || !isInTime {
				t.Errorf("got %+v after %+v, want a note on the new leader", r, elected)
			}
		}
		if notes != want {
			t.Errorf("%s\ngot %d notes, want %d", text, notes, want)
		}
	}
}

func TestUnmodeledStalls(t *testing.T) {
	const stall = `{at = "2s", do = "stall_disk", for = "2s", node = `
	for more, want := range map[string]Status{
		`fault = [` + stall + `"leader"}]`:                                   Undecided,
		`fault = [` + stall + `"follower"}]`:                                 Pass,
		`fault = [` + stall + `"leader"}]` + "\nstorage.fsync_blocks = true": Pass,
		`raft.first_leader = "n1"
		fault = [{at = "1s", do = "slow_disk", node = "n2", by = "5ms", for = "2s"},
			{at = "2s", do = "transfer_leader", node = "n2"}]`: Undecided,
	} {
		if _, r := recordsOf(t, steadyLoad+"storage.unmodeled_stalls = true\n"+more, 1); r.Status != want {
			t.Errorf("%s: got %v, want %v", more, r.Status, want)
		}
	}
}
