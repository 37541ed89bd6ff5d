package lab

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftkv/sim/internal/names/faultverb"
	"raftkv/sim/internal/testutil/golden"

	"raftkv/raft"
	"raftkv/sim/internal/analysis/coverage"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// stormy is a scenario template with a hostile network. Its parameters are the faults, additional
// Raft options, and the first leader.
const stormy = `
num_nodes = 5
duration = "20s"
%s
[raft]
%s
first_leader = "%s"
election_timeout = {min = "60ms", max = "120ms"}
heartbeat = "20ms"
[network]
latency = {dist = "uniform", min = "1ms", max = "30ms"}
loss = 0.05
duplicate = 0.05
[workload]
requests_per_client = 60
think_time = "10ms"
timeout = "200ms"
`

var storms = []struct{ faults, first, raft string }{
	{`fault = [
		{at = "400ms", do = "crash", node = "leader", for = "300ms"},
		{at = "900ms", do = "pause", node = "leader", for = "400ms"},
		{at = "1200ms", do = "crash", node = "follower", for = "20ms"},
		{at = "1500ms", do = "isolate", node = "leader", for = "500ms"},
		{at = "2200ms", do = "pause", node = "follower", for = "300ms"},
		{at = "2600ms", do = "partition", groups = [["n1", "n2"]], for = "500ms"},
		{at = "3300ms", do = "isolate", node = "follower", for = "500ms"},
		{at = "3900ms", do = "cut", link = {from = "n1", to = "n2"}, for = "100ms"},
		{at = "4s", do = "heal"}]`, "n1", ""},
	{`fault = [
		{at = "500ms", do = "crash", node = "n1"}, {at = "505ms", do = "crash", node = "n2"},
		{at = "510ms", do = "crash", node = "n3"}, {at = "515ms", do = "crash", node = "n4"},
		{at = "520ms", do = "crash", node = "n5"},
		{at = "530ms", do = "restart", node = "n1"}, {at = "530ms", do = "restart", node = "n2"},
		{at = "530ms", do = "restart", node = "n3"}, {at = "530ms", do = "restart", node = "n4"},
		{at = "540ms", do = "restart", node = "n5"},
		{at = "700ms", do = "pause", node = "n1"}, {at = "800ms", do = "resume", node = "n1"}]
	storage = {fsync = "4ms", lose_unsynced = false}`, "n1", ""},
	// Each candidate is hit by a fault before it can win.
	{`fault = [
		{at = "118ms", do = "crash", node = "n1", for = "50ms"},
		{at = "118ms", do = "pause", node = "n2", for = "50ms"},
		{at = "118ms", do = "isolate", node = "n3", for = "50ms"}]`, "none", ""},
	{`fault = [{when = "persisted n2 #3", do = "crash", node = "n2", for = "50ms"}]`, "n1", ""},
	// Candidates are rare, so each fault is triggered by a different election.
	{faultsOn("candidate", "became_candidate", 1), "none", "pre_vote = false"},
	{faultsOn("leader", "committed", 1), "n1", ""},
	{faultsOn("follower", "committed", 1), "n1", ""},
	{faultsOn("n1", "became_pre_candidate n1", 0), "none", ""},
	{transfers, "n1", `reads = "read_index"`},
	{transfers, "n1", `reads = "lease"`},
	// Plain Raft as in Figure 2, with one proposal at a time.
	{`fault = [{at = "1500ms", do = "isolate", node = "leader", for = "500ms"}]`, "n1",
		"pre_vote = false\ncheck_quorum = false\nproposals_max = 1"},
}

// transfers is a list of leadership transfers, including one to an isolated server.
const transfers = `fault = [
		{at = "400ms", do = "transfer_leader", node = "random"},
		{at = "900ms", do = "isolate", node = "n5", for = "1s"},
		{at = "950ms", do = "transfer_leader", node = "n5"},
		{at = "2500ms", do = "isolate", node = "leader", for = "800ms"},
		{at = "3500ms", do = "transfer_leader", node = "follower"}]`

// TestVerdict_CountsCoveragePoints checks that the verdict counts coverage points and that
// WriteMissing lists the missing essential ones.
func TestVerdict_CountsCoveragePoints(t *testing.T) {
	var r Result
	for _, m := range coverage.Essential() {
		r.Marks[m] = 2
	}
	r.Marks[coverage.OfKind(record.Started)] = 5 // not counted as a coverage point
	compare := func(situations int, missing string) {
		t.Helper()
		verdict := verdictOf(t, &r)
		var rest strings.Builder
		if err := r.WriteMissing(&rest, 0); err != nil {
			t.Fatal(err)
		}
		if !mentions(verdict, fmt.Sprint(situations, len(coverage.Combinations()))) ||
			!strings.Contains(rest.String(), missing) || (rest.Len() == 0) != (missing == "") {
			t.Errorf("%s%swant %d coverage points, and %q missing", verdict, &rest, situations, missing)
		}
		golden.Printf(t, "%s%s", verdict, &rest)
	}
	compare(len(coverage.Essential()), "")
	r.Marks[coverage.TwoLeaders], r.Marks[coverage.SplitVote], r.Marks[coverage.AllDown] = 0, 0, 1
	compare(len(coverage.Essential())-1, " split_vote two_leaders\n")
}

// faultsOn returns a TOML list of link, disk, CPU, and clock faults that target the given server or
// role. The parameter when names the coverage point that triggers them. Fault i, counting from 0,
// starts at occurrence 1+i*later of that point.
func faultsOn(role, when string, later int) string {
	var faults []string
	for i, do := range []string{
		`"slow_link", by = "5ms", for = "20ms"`, `"clog", for = "20ms"`,
		`"loss", rate = 0.5, for = "20ms"`, `"duplicate", rate = 0.5, for = "20ms"`,
		`"slow_disk", by = "5ms", for = "20ms"`, `"stall_disk", for = "20ms"`,
		`"stall_store", for = "20ms"`,
		`"slow_cpu", by = "1ms", for = "20ms"`, `"clock_drift", drift = 0.01, for = "20ms"`,
		`"clock_jump", jump = "5ms"`,
	} {
		faults = append(faults, fmt.Sprintf(`{when = "%s #%d", node = %q, do = %s}`, when, 1+i*later, role, do))
	}
	return "fault = [" + strings.Join(faults, ", ") + "]"
}

func storm(t *testing.T, i int) *scenario.Scenario {
	t.Helper()
	text := fmt.Appendf(nil, stormy, storms[i].faults, storms[i].raft, storms[i].first)
	s, err := scenario.Parse("storm.toml", text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// rare lists the coverage points that these scenarios seldom or never reach, with the reason.
var rare = map[coverage.Mark]string{
	coverage.ElectedLate:     "votes must stay in flight for longer than the next election takes",
	coverage.SnapshotKeptLog: "a leader must underestimate a follower's log, and have compacted those entries",
}

// TestEveryMarkOccursInSomeRun checks that every coverage point can be reached by some scenario.
func TestEveryMarkOccursInSomeRun(t *testing.T) {
	t.Parallel()
	l := Lab{Unread: withMarks}
	var all coverage.Counts
	for i := range storms {
		s := storm(t, i)
		for seed := range deeptest.Of[uint64](6, 20) {
			r := l.Run(s, seed, nil)
			if r.Violation != nil {
				t.Errorf("scenario %d, seed %d: got the violation %v, want none", i, seed, r.Violation)
			}
			all.Add(&r.Marks)
		}
	}
	for _, name := range []string{
		"membership-storm", "snapshot-crash", "slow-follower-snapshot",
		"bit-rot", "repair", "lost-disk", "disk-full", "fsync-error",
	} {
		s := builtIn(t, name)
		for seed := range deeptest.Of[uint64](8, 40) {
			r := l.Run(s, seed, nil)
			all.Add(&r.Marks)
		}
	}
	clients := parse(t, "hostile-clients", hostileClients)
	for seed := range deeptest.Of[uint64](20, 40) {
		r := l.Run(clients, seed, nil)
		all.Add(&r.Marks)
	}
	for _, do := range []string{"misdirect", "stand", "power_loss", "reinstall", "force_new_cluster"} {
		r := l.Run(parse(t, do, "fault = [{at = \"10ms\", do = \""+do+"\", node = \"n2\"}]"), 1, nil)
		all.Add(&r.Marks)
	}
	for name, text := range map[string]string{
		"cut short": "duration = '10ms'\nheal = 'core'",
		"store": `fault = [{at = '1ms', do = 'fail_restore', node = 'n2', for = '10ms'}]
num_nodes = 2
workload.script = [
  {at = '0s', client = 'c1', cas = 'k', old_value = 'a', value = 'b'},
  {at = '0s', client = 'c1', put = 'k', value = 'a'},
  {at = '0s', client = 'c1', append = 'k', value = {bytes = 'x', size = 4194304}},
]`,
		"quick restart": `network.latency = '20ms'
raft.first_leader = 'n1'
fault = [{at = '100ms', do = 'crash', node = 'n2', for = '1ms'}]`,
		"long stale log": `num_nodes = 3
raft = {first_leader = 'n1', snapshot_every = 1, trailing_entries = 0}
workload = {requests_per_client = 1, start = '100ms', timeout = '2s', mix = {write = 1}}
fault = [{at = '90ms', do = 'isolate', node = 'n1', for = '1s'}]
expect.min_answered_ratio = 0`,
		"tcp":    "network = {retransmit = '1ms', loss = 0.1}",
		"backup": "fault = [{at = '1ms', do = 'revert_disk', node = 'n2', for = '10ms'}]",
	} {
		r := l.Run(parse(t, name, text), 1, nil)
		all.Add(&r.Marks)
	}
	// In these runs, no server panics, prints, has threads, shares its machine, runs Paxos, or is a black box.
	others := []coverage.Mark{
		coverage.OfKind(record.Panicked), coverage.OfKind(record.Printed), coverage.OfKind(record.Accepted),
		coverage.OfKind(record.Stalled), coverage.OfFault(record.Stall), coverage.OfKind(record.GroupsLed),
		coverage.OfKind(record.Submitted), coverage.OfFault(faultverb.Upgrade), coverage.OfFault(faultverb.Action),
	}
	for _, m := range all.Unseen(coverage.All()) {
		if rare[m] == "" && !slices.Contains(others, m) {
			t.Errorf("no run reached the coverage point %v", m)
		}
	}
	for m := range rare {
		if all[m] > 3 {
			t.Errorf("%v is listed as rare, but occurred %d times, want at most 3", m, all[m])
		}
	}
}

// TestTrigger_AcceptsOnlySubjectsOfItsRecordKind checks that a trigger may name a client or a
// server only if records of its kind identify one.
func TestTrigger_AcceptsOnlySubjectsOfItsRecordKind(t *testing.T) {
	takes := func(kind record.Kind, target string) bool {
		_, err := coverage.ParseCondition(kind.String() + " " + target)
		return err == nil
	}
	for _, name := range []string{"membership-storm", "snapshot-crash", "lost-disk", "default"} {
		servers := map[record.Kind]bool{}
		new(Lab).Run(builtIn(t, name), 1, func(r *record.Record) {
			servers[r.Kind] = servers[r.Kind] || coverage.ServerOf(r) != raft.None
			inSession := r.Kind == record.Applied // may have a client, but triggers match only its server
			if has := r.Client != 0; !inSession && takes(r.Kind, "c1") != has {
				t.Errorf("%s: %v: a trigger accepts a client: %v, want %v", name, r.Kind, !has, has)
			}
		})
		for kind, has := range servers {
			if takes(kind, "n1") != has {
				t.Errorf("%s: %v: a trigger accepts a server: %v, want %v", name, kind, !has, has)
			}
		}
	}
}

// TestCoverage_MessageCountsMatchTrace compares the coverage counts for duplicated, reordered,
// slow, and pre-restart messages with an independent count over the whole trace.
func TestCoverage_MessageCountsMatchTrace(t *testing.T) {
	s := storm(t, 0)
	var l Lab
	var all coverage.Counts
	type id struct {
		from, to raft.ServerID
		number   uint64
	}
	for seed := range uint64(15) {
		incarnations := map[raft.ServerID]int{}
		sent := map[id][2]int{} // incarnations of the sender and the receiver
		arrived := map[id]bool{}
		highest := map[id]uint64{} // highest message number delivered on each link
		began := map[id]vtime.Time{}
		last := map[id]uint64{} // last message number sent on each link
		var want coverage.Counts
		r := l.Run(s, seed, func(r *record.Record) {
			m := id{r.Server, r.Peer, r.Number}
			link := id{r.Server, r.Peer, 0}
			switch r.Kind {
			case record.Crashed:
				incarnations[r.Server]++
			case record.Sent:
				sent[m] = [2]int{incarnations[r.Server], incarnations[r.Peer]}
				began[m] = r.At
				last[link] = r.Number
			case record.Delivered:
				if arrived[m] {
					want[coverage.DeliveredTwice]++
				} else if r.Number < highest[link] {
					want[coverage.Overtaken]++
				}
				if sent[m][0] < incarnations[r.Server] {
					want[coverage.FromEarlierLife]++
				}
				if sent[m][1] < incarnations[r.Peer] {
					want[coverage.ToLaterLife]++
				}
				if took := r.At.Sub(began[m]); last[link]-r.Number < 64 {
					want[coverage.MessageFast] += count(took <= vtime.Millisecond)
					want[coverage.MessageSlow] += count(took > 10*vtime.Millisecond)
					want[coverage.MessageLate] += count(took > 100*vtime.Millisecond)
				}
				arrived[m], highest[link] = true, max(highest[link], r.Number)
			}
		})
		for _, m := range []coverage.Mark{
			coverage.DeliveredTwice, coverage.Overtaken, coverage.FromEarlierLife, coverage.ToLaterLife,
			coverage.MessageFast, coverage.MessageSlow, coverage.MessageLate,
		} {
			if r.Marks[m] != want[m] {
				t.Errorf("seed %d: %d %v, want %d", seed, r.Marks[m], m, want[m])
			}
			all[m] += want[m]
		}
	}
	if all[coverage.DeliveredTwice] == 0 || all[coverage.Overtaken] == 0 ||
		all[coverage.FromEarlierLife] == 0 || all[coverage.ToLaterLife] == 0 ||
		all[coverage.MessageSlow] == 0 || all[coverage.MessageLate] == 0 {
		t.Error("the runs lack duplicated, reordered, slow, late, or pre-restart messages, want some of each")
	}
}

// count returns 1 for true and 0 for false.
func count(is bool) uint64 {
	if is {
		return 1
	}
	return 0
}

// A readTally counts the outcomes of reads, which it identifies by client and operation number.
type readTally struct {
	open              map[raft.ServerID]map[[2]uint32]int // pending reads in each server's current incarnation
	answered, dropped uint64
	unknown           int // responses to reads that were never accepted
}

func (a *readTally) observe(r *record.Record) {
	of := [2]uint32{r.Client, r.Operation}
	open := a.open[r.Server]
	switch {
	case r.Kind == record.Crashed || open == nil:
		a.open[r.Server] = map[[2]uint32]int{}
	case r.Kind == record.TakenToRead:
		open[of]++
	case r.Kind == record.Answered && r.EntryTerm == 0:
		if open[of] == 0 {
			a.unknown++
		}
		open[of]--
		a.answered++
	case r.Kind == record.Refused && open[of] > 0:
		open[of]--
		a.dropped++
	}
}

// TestCoverage_ReadCountsMatchTrace compares the coverage counts for completed and dropped
// reads with an independent count over the whole trace. Lease reads must occur with leases and not
// with ReadIndex.
func TestCoverage_ReadCountsMatchTrace(t *testing.T) {
	var l Lab
	var dropped, rounds uint64
	var leases [3]uint64
	for _, how := range []server.Reads{server.ReadLog, server.ReadIndex, server.ReadLease} {
		s := storm(t, 0)
		s.Cluster.Server.Reads = how
		for seed := range uint64(20) {
			tally := readTally{open: map[raft.ServerID]map[[2]uint32]int{}}
			r := l.Run(s, seed, tally.observe)
			got := [...]uint64{r.Marks[coverage.ReadAnswered], r.Marks[coverage.ReadDropped]}
			if got != [...]uint64{tally.answered, tally.dropped} || tally.unknown > 0 {
				t.Errorf("reads %d, seed %d: coverage counts %d completed and dropped reads, want %+v",
					how, seed, got, tally)
			}
			dropped += tally.dropped
			rounds += r.Marks[coverage.ReadAfterRound]
			leases[how] += r.Marks[coverage.ReadUnderLease]
		}
	}
	if dropped == 0 || rounds == 0 || leases[server.ReadLease] == 0 || leases[server.ReadIndex] != 0 {
		t.Errorf("got %d dropped reads, %d after a round, and the lease reads per mode %v; "+
			"want some of each, and none of the last with ReadIndex", dropped, rounds, leases)
	}
}

// TestExpect_AtLeastAndAtMost checks the expectations at_least and at_most.
func TestExpect_AtLeastAndAtMost(t *testing.T) {
	for _, test := range []struct{ text, key, values string }{
		{"at_least = {leader_elected = 1, started = 5}", "", ""},
		{"at_least = {started = 6, leader_elected = 1}", "expect.at_least.started", "6 5"},
		{"at_least = {all_down = 2}", "expect.at_least.all_down", "2 0"},
		{"at_most = {leader_elected = 1, all_down = 0}", "", ""},
		{"at_most = {leader_elected = 0}", "expect.at_most.leader_elected", "0 1"},
	} {
		r := new(Lab).Run(parse(t, "f", "[expect]\n"+test.text), 1, nil)
		got := strings.Join(r.Unmet, "; ")
		if unmetKeys(&r) != test.key || (r.Status == Unmet) != (test.key != "") || !mentions(got, test.values) {
			t.Errorf("%s: got %v for %s: %q, want %s", test.text, r.Status, unmetKeys(&r), got, test.key)
		}
		golden.Printf(t, "%s\n\t%q", test.text, got)
	}
}
