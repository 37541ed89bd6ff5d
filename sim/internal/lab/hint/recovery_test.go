package hint_test

import (
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/lab"
	"raftkv/sim/internal/testutil/golden"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
)

// deafLeader cuts the links to n1 for 2s. Without CheckQuorum, n1 remains leader.
const deafLeader = `num_nodes = 5
raft = {first_leader = "n1", check_quorum = false}
workload = {stop = "4s", think_time = "20ms"}
fault = [
	{at = "1s", do = "cut", link = {from = "n2", to = "n1"}, for = "2s"},
	{at = "1s", do = "cut", link = {from = "n3", to = "n1"}, for = "2s"},
	{at = "1s", do = "cut", link = {from = "n4", to = "n1"}, for = "2s"},
	{at = "1s", do = "cut", link = {from = "n5", to = "n1"}, for = "2s"},
]
`

func TestNoFailoverHint_DoesNotDenyADeafLeader(t *testing.T) {
	var l lab.Lab
	steppedDown := false
	s := parse(t, "deaf", deafLeader)
	r := l.Run(s, 1, func(r *record.Record) {
		isLate := r.At > vtime.Time(vtime.Second)
		steppedDown = steppedDown || (isLate && r.Server == 1 && r.Kind == record.BecameFollower)
	})
	hint := caveat(&r, "no failover")
	if steppedDown || r.Elections != 1 || hint == nil {
		t.Fatalf("got %d elections and the hint %v, want a hint while n1 remains leader", r.Elections, hint)
	}
	if strings.Contains(hint.Text, "was no leader") {
		t.Errorf("n1 is leader throughout, but the hint is %q", hint.Text)
	}
}

func TestUnreadDamageHint_AdvisesThreeServersOnlyToFewer(t *testing.T) {
	const rot = "storage.rot = 0.01\n"
	const crash = `{at = "1s", do = "crash", node = "n2", for = "100ms"}`
	const shrinks = `num_nodes = 4
fault = [{at = "50ms", do = "remove_node", nodes = ["n3", "n4"]}, ` + crash + "]"
	for text, want := range map[string]bool{"num_nodes = 2\nfault = [" + crash + "]": true, shrinks: false} {
		var l lab.Lab
		s := parse(t, "rot", rot+text)
		r := l.Run(s, 1, nil)
		hint := caveat(&r, "unread disk")
		if voters := worldOf(&l).Voters().Len(); voters != 2 || hint == nil {
			t.Fatalf("%s: got %d voters and the hint %v, want 2 and a hint", text, voters, hint)
		}
		if strings.Contains(hint.Text, "three servers") != want {
			t.Errorf("%s: got %q, want the advice of three servers to be %v", text, hint.Text, want)
		}
	}
}

// TestNoLeaderHint_WhenLeaderGetsNoResponses loses every message, although no link is blocked.
func TestNoLeaderHint_WhenLeaderGetsNoResponses(t *testing.T) {
	var l lab.Lab
	r := l.Run(recoveryCase(t, "paused-leader", "raft.check_quorum=false", "settle=off", "duration=3s", "num_clients=0",
		`fault=[{at="1s",do="loss",nodes=["n1","n2","n3"],rate=0.99}]`), 1, nil)
	if !worldOf(&l).HasLeader() || !hasCaveat(&r, "no leader") {
		t.Errorf("got %v with the caveats %v, want \"no leader\" although a server is leader", r.Status, r.Caveats)
	}
}

// TestLimitDoesNotHideALongerOutage starts the load 1s into an outage of 3s.
func TestLimitDoesNotHideALongerOutage(t *testing.T) {
	s := recoveryCase(t, "paused-leader", "raft.check_quorum=false", "expect.max_unavailable=2500ms",
		`workload={start="2s",stop="5s"}`, `fault=[{at="1s",do="cut",link={from="n2",to="n1"},for="3s"},`+
			`{at="1s",do="cut",link={from="n3",to="n1"},for="3s"}]`)
	if r := new(lab.Lab).Run(s, 1, nil); r.Status != lab.Pass || !hasCaveat(&r, "no failover") {
		t.Errorf("got %v after an outage of %v, with the caveats %v; want a pass with \"no failover\"",
			r.Status, r.Unavailable, r.Caveats)
	} else {
		golden.Printf(t, "%s", r.Caveats[0].Text)
	}
}

func TestOutageWithoutAMajorityGetsNoRemark(t *testing.T) {
	for _, fault := range []string{
		`do="crash",nodes=["n1","n2"]`, `do="pause",nodes=["n2","n3"]`, `do="stall_disk",nodes=["n2","n3"]`,
		`do="disk_full",nodes=["n2","n3"]`, `do="partition",groups=[["n1"],["n2"],["n3"]]`,
		`do="crash",node="n3"},{at="1100ms",do="remove_node",node="n2"`, // the new configuration needs n3
	} {
		s := recoveryCase(t, "paused-leader", `fault=[{at="1s",for="5s",`+fault+"}]")
		if r := new(lab.Lab).Run(s, 1, nil); r.Status != lab.Pass || len(r.Caveats) > 0 {
			t.Errorf("%s: got %v with the caveats %v, want a pass with none", fault, r.Status, r.Caveats)
		}
	}
}

// TestNoFailoverHint_NotWhileServersHaveStoppedThemselves has two of three servers down together.
func TestNoFailoverHint_NotWhileServersHaveStoppedThemselves(t *testing.T) {
	var l lab.Lab
	r := l.Run(recoveryCase(t, "failed-syncs"), 6, nil)
	if r.Status != lab.Pass || hasCaveat(&r, "no failover") {
		t.Errorf("got %v with the caveats %v, want a pass without \"no failover\"", r.Status, r.Caveats)
	}
	const down = vtime.Time(vtime.Second)
	periods := worldOf(&l).MajorityPeriods()
	if slices.ContainsFunc(periods, func(p vtime.Span) bool { return p.From <= down && down < p.To }) {
		t.Errorf("got a majority during %v, want none at %v", periods, down)
	}
}

// TestFollowerThatIsHeldBackGetsNoRemark keeps a correct follower behind for seconds.
func TestFollowerThatIsHeldBackGetsNoRemark(t *testing.T) {
	overrides := []string{"raft.snapshot_chunk=65536", "raft.snapshot_chunk=500", "raft.snapshot_chunk=1000000"}
	for _, fault := range []string{
		`"pause"`, `"isolate"`, `"clog"`, `"stall_disk"`, `"stall_store"`, `"loss",rate=0.8`, `"slow_link",by="3s"`,
		`"slow_cpu",by="1s"`, `"slow_disk",by="3s"`,
	} {
		overrides = append(overrides, `fault=[{at="1s",for="5s",node="n3",do=`+fault+"}]")
	}
	for _, override := range overrides {
		r := new(lab.Lab).Run(recoveryCase(t, "quiet-narrow", override), 1, nil)
		if r.Status != lab.Pass || len(r.Caveats) > 0 {
			t.Errorf("%s: got %v with the caveats %v, want a pass with none", override, r.Status, r.Caveats)
		}
	}
}
