package lab

import (
	"fmt"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/scenarios"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
	"raftkv/sim/internal/world/server"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// builtInWith returns a built-in scenario with the given assignments applied, in the syntax of
// -set.
func builtInWith(t testing.TB, name string, set ...string) *scenario.Scenario {
	t.Helper()
	data, _ := scenarios.Read(name)
	in := scenario.Input{Name: name + ".toml", Data: data}
	for _, text := range set {
		a, err := scenario.ParseAssignment(text, "-set")
		if err != nil {
			t.Fatal(err)
		}
		in.Set = append(in.Set, a)
	}
	r, err := scenario.Read(in)
	if err != nil {
		t.Fatal(err)
	}
	return r.Scenario
}

// TestScenarios_FailWithoutTheirFaultOrSetting checks that each scenario fails if the setting or
// fault that it demonstrates is removed.
func TestScenarios_FailWithoutTheirFaultOrSetting(t *testing.T) {
	var l Lab
	for _, test := range []struct{ name, set string }{
		{"disruptive-server", "raft.pre_vote=false"},
		{"disruptive-server", "fault=[]"},
		{"deaf-server", "raft.pre_vote=false"},
		{"deaf-server", "raft.check_quorum=false"},
		{"deaf-server", "fault=[]"},
		{"stale-leader", "fault=[]"},
		{"mixed-options", "server=[]"},
		{"mixed-options", "fault=[]"},
		{"stale-read", "raft.reads=log"},
		{"stale-read", "server=[]"},
		{"stale-read", "fault=[]"},
		{"lease-drift", "raft.reads=log"},
		{"lease-drift", "raft.reads=read_index"},
		{"lease-drift", "clock.rho=0.5"},
		{"lease-drift", "fault=[]"},
		{"transfer-under-load", "fault=[]"},
		{"large-cluster", "fault=[]"},
	} {
		s := builtInWith(t, test.name, test.set)
		for seed := uint64(1); seed <= 3; seed++ {
			if r := l.Run(s, seed, nil); r.Status == Pass || r.Status == Undecided {
				t.Errorf("%s with %s, seed %d: got %s, want a failure", test.name, test.set, seed, r.Status)
			}
		}
	}
}

// TestScenario_DisruptiveServer checks that n5 starts a pre-vote each time it is isolated. The term
// must never increase, and all requests must complete.
func TestScenario_DisruptiveServer(t *testing.T) {
	shows(t, "disruptive-server", func(all recordedRun, r *Result) string {
		for i := range 5 {
			from := 500*ms + vtime.Duration(i)*vtime.Second
			if all.during(from, from+700*ms).at(5).of(record.BecamePreCandidate) == nil {
				return fmt.Sprintf("n5 started no pre-vote during isolation %d", i+1)
			}
		}
		for _, r := range all {
			if r.Term > 1 && r.Kind != record.Sent && r.Kind != record.Lost && r.Kind != record.Delivered {
				return fmt.Sprintf("%v has a %v record in term %d, want only term 1", r.Server, r.Kind, r.Term)
			}
		}
		if n := all.answers(); n != r.Ops.Total {
			return fmt.Sprintf("%d of %d requests completed, want all", n, r.Ops.Total)
		}
		return ""
	})
}

// TestScenario_DeafServer checks that n5 never starts an election while it cannot receive messages.
// When the leader n1 cannot receive, it must step down on its own. Only then may the others elect a
// leader and serve requests.
func TestScenario_DeafServer(t *testing.T) {
	t.Parallel()
	shows(t, "deaf-server", func(all recordedRun, _ *Result) string {
		follower := all.during(vtime.Second, 4*vtime.Second)
		leader := all.during(5*vtime.Second, 8*vtime.Second)
		down := leader.at(1).of(record.BecameFollower)
		switch {
		case follower.at(5).of(record.BecamePreCandidate) == nil:
			return "n5 started no pre-vote while it could not receive"
		case all.at(5).during(0, 5*vtime.Second).of(record.BecameCandidate) != nil:
			return "n5 started an election while it could not receive"
		case follower.answers() == 0 || follower.of(record.BecameFollower).at(1) != nil:
			return "n1 stopped serving while n5 could not receive"
		case down == nil || down[0].Term != 1 || down[0].At > instant(5*vtime.Second+700*ms):
			return fmt.Sprintf("n1 became a follower as %+v, want it to step down in term 1 by 5.7s", down)
		case leader.during(0, down[0].At.Sub(0)).of(record.BecamePreCandidate) != nil:
			return "a server started a pre-vote while n1 was still leader"
		case leader.of(record.BecameLeader) == nil || leader.of(record.BecameLeader).at(1) != nil:
			return fmt.Sprintf("got the elections %+v while n1 could not receive, want only other servers to win",
				leader.of(record.BecameLeader))
		case leader.during(7*vtime.Second, 8*vtime.Second).answers() == 0:
			return "no request completed from 7s to 8s, while n1 could not receive"
		}
		return ""
	})
}

// TestScenario_MixedOptions checks that each server follows its own PreVote and CheckQuorum
// options. With CheckQuorum, a leader that loses its majority steps down in its own term. Without
// CheckQuorum, it stays leader until it sees a higher term.
func TestScenario_MixedOptions(t *testing.T) {
	elections := [2]int{}
	quit := 0
	deposed := [6]int{}
	shows(t, "mixed-options", func(all recordedRun, r *Result) string {
		asked := [6]bool{}
		leads := [6]raft.Term{}
		for _, r := range all {
			switch r.Kind {
			case record.BecamePreCandidate:
				asked[r.Server] = true
			case record.BecameCandidate:
				if asks := r.Server > 2; asked[r.Server] != asks {
					return fmt.Sprintf("%v started an election in term %d after a pre-vote: %v, want %v",
						r.Server, r.Term, asked[r.Server], asks)
				}
				asked[r.Server] = false
				elections[min(1, r.Server/3)]++
			case record.BecameLeader:
				leads[r.Server] = r.Term
			case record.BecameFollower:
				asked[r.Server] = false
				switch led := leads[r.Server]; {
				case led == r.Term && (r.Server == 1 || r.Server == 3):
					return fmt.Sprintf("%v stepped down in its own term %d without CheckQuorum", r.Server, r.Term)
				case led == r.Term:
					quit++
				case led != 0:
					deposed[r.Server]++
				}
				leads[r.Server] = 0
			case record.Crashed:
				leads[r.Server] = 0
			}
		}
		return ""
	})
	if quit == 0 || deposed[1] == 0 || deposed[3] == 0 {
		t.Errorf("%d leaders stepped down on their own, and the depositions per server are %v; "+
			"want some, also for n1 and n3", quit, deposed)
	}
	if elections[0] == 0 || elections[1] == 0 {
		t.Errorf("got %d elections without a pre-vote and %d with one, want some of each", elections[0], elections[1])
	}
}

// TestScenario_StaleRead checks that the isolated leader n1 accepts a read but does not answer it.
// The response would be stale, because another leader has committed a change.
func TestScenario_StaleRead(t *testing.T) {
	shows(t, "stale-read", func(all recordedRun, _ *Result) string {
		cut := all.during(vtime.Second, 5*vtime.Second)
		gone := cut.where(func(r *record.Record) bool {
			return r.Kind == record.Returned && r.Outcome == record.KeyMissing && r.At < instant(4*vtime.Second)
		})
		refused := all.at(1).of(record.Refused)
		switch {
		case gone == nil:
			return "no client saw the key missing before 4s"
		case cut.at(1).of(record.TakenToRead) == nil:
			return "n1 accepted no read while it was isolated"
		case cut.at(1).of(record.Answered) != nil:
			return "n1 responded while it was isolated"
		case len(refused) != 1 || refused[0].At < instant(5*vtime.Second):
			return fmt.Sprintf("n1 rejected %+v, want one read after the isolation", refused)
		}
		return ""
	})
}

// TestScenario_LeaseDrift checks that n1 serves a lease read after another leader has committed a
// change.
func TestScenario_LeaseDrift(t *testing.T) {
	shows(t, "lease-drift", func(all recordedRun, r *Result) string {
		gone := all.at(2).of(record.Answered)
		stale := all.at(1).of(record.TakenToRead)
		switch {
		case r.Violation == nil || r.Violation.Check.String() != "read_current":
			return fmt.Sprintf("got the violation %v, want read_current", r.Violation)
		case gone == nil || stale == nil || gone[0].At > stale[0].At:
			return "n2 did not respond to the delete before n1 accepted the read"
		}
		return ""
	})
}

// TestLeasesWithinRho runs the scenario lease-drift repeatedly, varying the time of its read around
// the lease's expiry. If the assumed bound on drift (rho) equals the actual drift of 0.5, no read
// is stale, although n1 serves reads while it is isolated. With a smaller rho, some reads are
// stale.
func TestLeasesWithinRho(t *testing.T) {
	var text strings.Builder
	data, _ := scenarios.Read("lease-drift")
	before, _, _ := strings.Cut(string(data), "[[workload.script]]\nat = \"1420ms\"")
	text.WriteString(strings.Replace(before, "[raft]", "num_clients = 100\n[raft]", 1))
	for i := range 90 {
		fmt.Fprintf(&text, "[[workload.script]]\nat = \"%dms\"\nclient = \"c%d\"\nget = \"k\"\nvia = \"n1\"\n",
			1000+5*i, 11+i)
	}
	for i := range 9 { // as soon as n2 is leader
		fmt.Fprintf(&text, "[[workload.script]]\nat = \"%dms\"\nclient = \"c%d\"\ndelete = \"k\"\nvia = \"n2\"\n",
			1150+10*i, 2+i)
	}
	var l Lab
	for rho, violated := range map[string]bool{"0.5": false, "0.4": true, "0.01": true} {
		s := parse(t, "leases", strings.Replace(text.String(), "rho = 0.01", "rho = "+rho, 1))
		alone := 0
		for seed := uint64(1); seed <= 50; seed++ {
			r := l.Run(s, seed, func(r *record.Record) {
				if r.Kind == record.Answered && r.Server == 1 && r.At > instant(1100*ms) {
					alone++
				}
			})
			if (r.Violation != nil) != violated {
				t.Errorf("rho = %s, seed %d: got the violation %+v, want one: %v", rho, seed, r.Violation, violated)
			}
		}
		if alone == 0 {
			t.Errorf("rho = %s: n1 served no read while it was isolated", rho)
		}
	}
}

// TestScenario_TransferUnderLoad checks that each leadership transfer completes in less than an
// election timeout, and that all requests complete.
func TestScenario_TransferUnderLoad(t *testing.T) {
	t.Parallel()
	shows(t, "transfer-under-load", func(all recordedRun, r *Result) string {
		led := all.of(record.BecameLeader)
		for number := uint64(1); number <= 12; number++ {
			asked := all[all.began(number)].At
			soon := led.during(asked.Sub(0), asked.Sub(0)+140*ms)
			if soon == nil {
				return fmt.Sprintf("no leader was elected within 140ms of transfer %d", number)
			}
		}
		if r.Ops.Answered() != 600 {
			return fmt.Sprintf("%d requests completed, want 600", r.Ops.Answered())
		}
		return ""
	})
}

// TestScenario_LargeCluster checks that when 31 servers, including the leader, crash at once, the
// other 32 elect a leader and serve requests.
func TestScenario_LargeCluster(t *testing.T) {
	t.Parallel()
	var all recordedRun
	forSeeds(t, builtIn(t, "large-cluster"), deeptest.Of[uint64](3, 10), func() (record.Sink, func(*Result) string) {
		all = all[:0]
		sink := func(r *record.Record) { all = append(all, *r) }
		return sink, func(r *Result) string {
			down := all.during(2*vtime.Second, 12*vtime.Second)
			votes := map[raft.ServerID]bool{}
			led := down.of(record.BecameLeader)
			switch {
			case len(down.of(record.Crashed)) != 31 || all.of(record.BecameLeader)[0].Server != 1:
				return fmt.Sprintf("%d servers crashed, want 31, including the leader n1", len(down.of(record.Crashed)))
			case led == nil || down.answers() == 0:
				return fmt.Sprintf("the other 32 servers elected %d leaders and completed %d requests, "+
					"want some of each", len(led), down.answers())
			}
			for _, d := range all.of(record.Delivered) {
				if d.Message == raft.RequestVoteResponse && d.Success && d.Term == led[0].Term &&
					d.Peer == led[0].Server {
					votes[d.Server] = true
				}
			}
			if len(votes) < 31 {
				return fmt.Sprintf("%v became leader with %d votes from others, want at least 31",
					led[0].Server, len(votes))
			}
			return ""
		}
	})
}

// howMany returns "none", "some", or "all", depending on how many servers enable an option. The
// function override returns a server's own value, or nil if the server uses the cluster-wide
// default.
func howMany(c *world.Config, byDefault bool, override func(*world.Own) *bool) string {
	with := 0
	for id := raft.ServerID(1); int(id) <= c.Servers; id++ {
		has := byDefault
		for i := range c.Own {
			if own := &c.Own[i]; own.Server == id && override(own) != nil {
				has = *override(own)
			}
		}
		if has {
			with++
		}
	}
	switch with {
	case 0:
		return "none"
	case c.Servers:
		return "all"
	}
	return "some"
}

// TestChaos_SamplesEveryOptionCombination checks that the chaos scenario samples every combination
// of read mode, PreVote, and CheckQuorum, except leases without CheckQuorum. The duplication rate
// and the in-flight limit must vary too.
func TestChaos_SamplesEveryOptionCombination(t *testing.T) {
	s := builtIn(t, "chaos")
	type mixture struct {
		reads         server.Reads
		preVote, stay string // results of howMany
	}
	drawn := map[mixture]int{}
	flights := map[int]int{}
	duplicated := map[random.Ratio]int{}
	for seed := range uint64(1500) {
		c := s.Cluster.Of(seed)
		o := &c.Server.Raft
		drawn[mixture{
			c.Server.Reads,
			howMany(&c, o.PreVote, func(own *world.Own) *bool { return own.PreVote }),
			howMany(&c, o.CheckQuorum, func(own *world.Own) *bool { return own.CheckQuorum }),
		}]++
		flights[o.InflightMax]++
		duplicated[c.Network.Duplicate]++
	}
	for m, times := range drawn {
		if (m.reads == server.ReadLease && m.stay != "all") || times < 25 {
			t.Errorf("%+v was sampled %d times, want at least 25, and leases only with CheckQuorum on all servers",
				m, times)
		}
	}
	if len(drawn) != 21 {
		t.Errorf("sampled %d combinations, want 21", len(drawn))
	}
	if len(duplicated) < 100 {
		t.Errorf("sampled %d duplication rates, want at least 100", len(duplicated))
	}
	if len(flights) != 16 || flights[1] < 100 || flights[16] < 100 || flights[0] != 0 {
		t.Errorf("sampled inflight_max %v, want each of 1 to 16, and both ends at least 100 times", flights)
	}
}

// The scenario's file has no ratio, because other implementations lose their leader on its links.
func TestScenario_Maintenance(t *testing.T) {
	shows(t, "maintenance", func(_ recordedRun, r *Result) string {
		if 5*r.Ops.Answered() < 4*r.Ops.Total {
			return fmt.Sprintf("%d of %d requests completed, want 80%%", r.Ops.Answered(), r.Ops.Total)
		}
		return ""
	})
}
