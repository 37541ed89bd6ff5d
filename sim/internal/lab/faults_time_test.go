package lab

import (
	"fmt"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/record"
	"raftkv/sim/scenario"
)

// stepTimes returns the times of the server's steps, at most one per event.
func (a recordedRun) stepTimes(id raft.ServerID) (times []vtime.Time) {
	last := uint64(0)
	for _, r := range a.at(id) {
		if stepKinds[r.Kind] && r.Event != last {
			times = append(times, r.At)
			last = r.Event
		}
	}
	return times
}

// slowLeaderCPU is a fault that slows n1's CPU enough for messages, requests, and timers to queue.
const slowLeaderCPU = `{at = "1s", do = "slow_cpu", node = "n1", by = "4ms", for = "1s"}`

// TestSlowCPU_DelaysStepsWithoutLosingMessages checks that the steps of a slow CPU are at least the
// configured time apart, and that queued messages are not lost.
func TestSlowCPU_DelaysStepsWithoutLosingMessages(t *testing.T) {
	for seed := range uint64(10) {
		all := recordRun(t, fixedTiming(t, 3, slowLeaderCPU, ""), seed)
		tight := 0
		before := vtime.Time(0)
		for _, at := range all.stepTimes(1) {
			if apart := at.Sub(before); inForce(before) && apart < 4*ms {
				t.Fatalf("seed %d: n1 took steps at %v and %v, want them at least 4ms apart", seed, before, at)
			} else if inForce(before) && apart == 4*ms {
				tight++
			}
			before = at
		}
		if tight < 100 {
			t.Fatalf("seed %d: n1 took %d steps back to back, want at least 100", seed, tight)
		}
		waited := 0
		for _, l := range all.messages() {
			if l.sent > instant(2*vtime.Second) {
				continue
			}
			if l.lost != 0 || len(l.arrived) != 1 || (l.to != 1 && l.arrived[0] != l.sent.Add(latency)) {
				t.Fatalf("seed %d: got the message %+v, want it delivered once, and late only to n1", seed, l)
			}
			if l.arrived[0] != l.sent.Add(latency) {
				waited++
			}
		}
		if waited < 100 {
			t.Fatalf("seed %d: %d messages were queued, want at least 100", seed, waited)
		}
	}
}

// steady sets a heartbeat interval of 50ms and long election timeouts, and returns s.
func steady(s *scenario.Scenario) *scenario.Scenario {
	s.Cluster.Server.Heartbeat = 50 * ms
	s.Cluster.Server.ElectionTimeout = random.UniformBetween(int64(400*ms), int64(800*ms))
	return s
}

// TestOverdueTimersComeFirst checks that a busy leader handles an overdue heartbeat timer right
// after its current step, ahead of messages that arrived earlier. CheckQuorum is disabled because
// its timer could come first.
func TestOverdueTimersComeFirst(t *testing.T) {
	const step = 7 * ms
	late, fault := 0, `{at = "1s", do = "slow_cpu", node = "n1", by = "7ms", for = "1s"}`
	for seed := range uint64(10) {
		s := steady(fixedTiming(t, 3, fault, ""))
		s.Cluster.Server.Raft.CheckQuorum = false
		all := recordRun(t, s, seed)
		if n := len(all.of(record.BecameCandidate)); n != 1 {
			t.Fatalf("seed %d: got %d elections, want only that of n1", seed, n)
		}
		var due vtime.Time
		for _, r := range all.at(1) {
			switch {
			case r.Kind == record.BecameLeader:
				due = r.At.Add(50 * ms)
			case due == 0 || !stepKinds[r.Kind]:
			case isHeartbeat(&r):
				if r.At < due || r.At > due.Add(2*step) {
					t.Fatalf("seed %d: got a heartbeat at %v, want it within two steps after %v", seed, r.At, due)
				}
				if r.At > due.Add(step) {
					late++
				}
				due = r.At.Add(50 * ms)
			case r.Kind != record.TimerFired && r.At > due.Add(step): // a leader's election timer fires without effect
				t.Fatalf("seed %d: n1 handled %v at %v, want the heartbeat that was due at %v first",
					seed, r.Kind, r.At, due)
			}
		}
	}
	if late < 50 {
		t.Errorf("%d heartbeats were late, want at least 50", late)
	}
}

// TestSlowCPU_CrashDropsQueueButPauseKeepsIt checks that a crash aborts a slow step and drops the
// queued messages, while a pause keeps them queued.
func TestSlowCPU_CrashDropsQueueButPauseKeepsIt(t *testing.T) {
	for _, do := range []string{"crash", "pause"} {
		dropped := 0
		for seed := range uint64(10) {
			fault := slowLeaderCPU + fmt.Sprintf(`, {at = "%dms", do = %q, node = "n1", for = "100ms"}`, 1500+seed, do)
			all := recordRun(t, fixedTiming(t, 3, fault, ""), seed)
			begins := 1500*ms + vtime.Duration(seed)*ms
			lasts := 100 * ms
			for _, at := range all.stepTimes(1) {
				if at >= instant(begins) && at < instant(begins+lasts) {
					t.Fatalf("seed %d: n1 took a step at %v, during its %s", seed, at, do)
				}
			}
			for _, l := range all.messages() {
				// The crash drops both the queued messages and those that arrive while n1 is down.
				if l.to == 1 && l.lost != 0 {
					arrival := l.sent.Add(latency)
					if do == "pause" || l.cause != frozen.LostServerDown || l.lost < instant(begins) ||
						l.lost >= instant(begins+lasts) || len(l.arrived) > 0 || l.lost < arrival {
						t.Fatalf("%s, seed %d: the message %+v was lost, want losses only while n1 is crashed",
							do, seed, l)
					}
					if arrival < instant(begins) {
						dropped++
					}
				}
			}
			if after := all.during(begins+lasts, 2900*ms).stepTimes(1); len(after) < 50 {
				t.Fatalf("%s, seed %d: n1 took %d steps after the fault, want at least 50", do, seed, len(after))
			}
		}
		if lost := dropped > 20; lost != (do == "crash") {
			t.Errorf("%s: %d queued messages were lost, want more than 20 only for a crash", do, dropped)
		}
	}
}

// TestSlowCPU_CrashCancelsCurrentStep checks that a crash cancels the rest of a slow step, so that
// the restarted server processes its first message without delay.
func TestSlowCPU_CrashCancelsCurrentStep(t *testing.T) {
	const step = 100 * ms // heartbeats arrive every 50ms, so n2 is always busy
	for nth := range 10 {
		begins := vtime.Second + vtime.Duration(nth)*9*ms
		fault := fmt.Sprintf(`{at = "0s", do = "slow_cpu", node = "n2", by = "100ms"},
			{at = "%dms", do = "crash", node = "n2", for = "1ms"}`, begins/ms)
		all := recordRun(t, steady(fixedTiming(t, 0, fault, "")), uint64(nth))
		back := instant(begins + ms)
		for _, l := range all.messages() {
			if l.to == 2 && l.sent.Add(latency) > back {
				if len(l.arrived) != 1 || l.arrived[0] != l.sent.Add(latency+step) {
					t.Fatalf("after the restart at %v, got the first message %+v, want it handled without queuing",
						back, l)
				}
				break
			}
		}
	}
}

// clockAt returns the reading of a drifting clock at the given time, in nanoseconds. The parameter
// during is the drift while the fault is active, and usual is the drift at other times. Both are in
// thousandths.
func clockAt(at vtime.Time, usual, during int64) int64 {
	duration := at.Sub(0)
	faulty := max(0, min(duration, faultEnds)-faultBegins)
	return int64(duration) + int64(duration-faulty)*usual/1000 + int64(faulty)*during/1000
}

func isHeartbeat(r *record.Record) bool {
	return r.Kind == record.TimerFired && raft.Timer(r.Number) == raft.HeartbeatTimer
}

// heartbeats returns the times at which the server's heartbeat timer fired, until another server
// started an election.
func (a recordedRun) heartbeats(id raft.ServerID) (times []vtime.Time) {
	for _, r := range a {
		switch {
		case r.Kind == record.BecameCandidate && r.Server != id:
			return times
		case isHeartbeat(&r) && r.Server == id:
			times = append(times, r.At)
		}
	}
	return times
}

// TestClockDrift_ScalesHeartbeatInterval checks that heartbeats are 50ms apart on the leader's own
// clock, even across the start or end of a clock fault.
func TestClockDrift_ScalesHeartbeatInterval(t *testing.T) {
	for _, test := range []struct {
		name          string
		fault, more   string
		usual, during int64
	}{
		{"fast", `{at = "1s", do = "clock_drift", node = "n1", drift = 0.25, for = "1s"}`, "", 0, 250},
		{"slow", `{at = "1s", do = "clock_drift", node = "leader", drift = -0.5, for = "1s"}`, "", 0, -500},
		{"several", `{at = "1s", do = "clock_drift", nodes = ["n1", "n2"], drift = 0.1, for = "1s"}`, "", 0, 100},
		{"another server", `{at = "1s", do = "clock_drift", node = "n2", drift = 0.2, for = "1s"}`, "", 0, 0},
		{"two faults", `{at = "1s", do = "clock_drift", node = "n1", drift = 0.1, for = "1s"},
			{at = "1s", do = "clock_drift", node = "n1", drift = 0.3, for = "1s"}`, "", 0, 300},
		{"cluster-wide drift", "", "[clock]\ndrift = {min = 0.25, max = 0.25}", 250, 250},
		{"per-server drift", "", "[clock]\ndrift = {min = 0.25, max = 0.25}\n[[server]]\nname = \"n1\"\ndrift = -0.2",
			-200, -200},
		{"per-server drift after a fault", `{at = "1s", do = "clock_drift", node = "n1", drift = 0.4, for = "1s"}`,
			"[[server]]\nname = \"n1\"\ndrift = -0.2", -200, 400},
	} {
		for seed := range uint64(5) {
			s := steady(fixedTiming(t, 0, test.fault, test.more))
			beats := recordRun(t, s, seed).heartbeats(1)
			if len(beats) < 40 || beats[len(beats)-1] < instant(2800*ms) {
				t.Fatalf("%s, seed %d: got %d heartbeats, want at least 40, until 2.8s or later",
					test.name, seed, len(beats))
			}
			for i := 1; i < len(beats); i++ {
				went := clockAt(beats[i], test.usual, test.during) - clockAt(beats[i-1], test.usual, test.during)
				if went < int64(50*ms) || went > int64(50*ms)+4 {
					t.Fatalf("%s, seed %d: from %v to %v, the leader's clock advanced by %d ns, want 50ms",
						test.name, seed, beats[i-1], beats[i], went)
				}
			}
		}
	}
}

// TestClockDrift_ScalesElectionTimeout checks that election timeouts scale with the followers'
// clock drift.
func TestClockDrift_ScalesElectionTimeout(t *testing.T) {
	waits := func(seed uint64, drift string) vtime.Duration {
		fault := `{at = "1s", do = "crash", node = "n1"}`
		const clocks = "[clock]\ndrift = {min = %s, max = %s}\n[[server]]\nname = \"n1\"\ndrift = 0.0"
		more := fmt.Sprintf(clocks, drift, drift)
		all := recordRun(t, fixedTiming(t, 0, fault, more), seed)
		elections := all.during(faultBegins, 3*vtime.Second).of(record.BecamePreCandidate)
		if len(elections) == 0 {
			t.Fatalf("seed %d: no server started a pre-vote", seed)
		}
		heard := all.during(0, faultBegins+20*ms).at(elections[0].Server).of(record.Delivered)
		return elections[0].At.Sub(heard[len(heard)-1].At)
	}
	for seed := range uint64(20) {
		usual := waits(seed, "0.0")
		if usual < 150*ms || usual > 300*ms {
			t.Fatalf("seed %d: the first pre-vote started after %v, want 150ms to 300ms", seed, usual)
		}
		for drift, want := range map[string]vtime.Duration{
			"0.5": usual * 2 / 3, "-0.5": usual * 2, "0.25": usual * 4 / 5,
		} {
			if got := waits(seed, drift); got < want || got > want+2 {
				t.Errorf("seed %d, drift %s: the first pre-vote started after %v, want %v", seed, drift, got, want)
			}
		}
	}
}

// TestClockJump_AdvancesOrDelaysTimers checks that a forward jump fires overdue timers immediately
// and that a backward jump delays timers. CheckQuorum is disabled because a long jump would make
// the leader step down.
func TestClockJump_AdvancesOrDelaysTimers(t *testing.T) {
	for _, test := range []struct {
		jump string
		by   vtime.Duration
	}{{"2s", 2 * vtime.Second}, {"20ms", 20 * ms}, {"-20ms", -20 * ms}, {"-300ms", -300 * ms}} {
		for at := range 10 {
			begins := vtime.Second + vtime.Duration(7*at)*ms
			fault := fmt.Sprintf(`{at = "%s", do = "clock_jump", nodes = ["n1"], jump = %q}`, begins, test.jump)
			s := steady(fixedTiming(t, 0, fault, ""))
			s.Cluster.Server.Raft.CheckQuorum = false
			beats := recordRun(t, s, uint64(at)).heartbeats(1)
			jumped := 0
			for i := 1; i < len(beats); i++ {
				want := beats[i-1].Add(50 * ms)
				if beats[i-1] < instant(begins) && want >= instant(begins) {
					want = max(instant(begins), want.Add(-test.by))
					jumped++
				}
				if beats[i] != want {
					t.Fatalf("%s at %v: a heartbeat at %v, want %v", test.jump, begins, beats[i], want)
				}
			}
			if jumped != 1 || beats[len(beats)-1] < instant(2*vtime.Second) {
				t.Fatalf("%s at %v: got %d heartbeats, and %d intervals with the jump; want heartbeats until 2s, and 1",
					test.jump, begins, len(beats), jumped)
			}
		}
	}
}

// TestClockDrift_SampledFromRange checks that clock drift is sampled from the range in [clock] and
// varies with the seed.
func TestClockDrift_SampledFromRange(t *testing.T) {
	s := steady(fixedTiming(t, 0, "", "[clock]\ndrift = {min = -0.02, max = 0.01}"))
	durations := map[vtime.Duration]bool{}
	slow := 0
	for seed := range uint64(40) {
		beats := recordRun(t, s, seed).heartbeats(1)
		duration := beats[1].Sub(beats[0])
		durations[duration] = true
		if duration < 50*ms*1000/1010 || duration > 50*ms*1000/980+1 {
			t.Errorf("seed %d: heartbeats are %v apart, want 50ms with a drift of -0.02 to 0.01", seed, duration)
		}
		if duration > 50*ms {
			slow++
		}
	}
	if len(durations) < 39 || !near(slow, 40*2/3, 40) {
		t.Errorf("of 40 clocks, %d are distinct and %d are slow, want at least 39 and about 26", len(durations), slow)
	}
}

// TestServerOverrides_FsyncAndElectionTimeout checks per-server overrides of the sync latency and
// the election timeout.
func TestServerOverrides_FsyncAndElectionTimeout(t *testing.T) {
	more := `
[[server]]
name = "n2"
fsync = "7ms"
[[server]]
name = "n3"
election_timeout = {min = "100ms", max = "110ms"}`
	s := fixedTiming(t, 2, `{at = "1s", do = "crash", node = "n1"}`, more)
	for seed := range uint64(10) {
		all := recordRun(t, s, seed)
		for id := raft.ServerID(1); id <= 5; id++ {
			all.syncs(id, func(began vtime.Time, takes vtime.Duration) {
				if want := map[raft.ServerID]vtime.Duration{2: 7 * ms}[id]; takes != max(ms, want) {
					t.Fatalf("seed %d: a sync of %v took %v, want %v", seed, id, takes, max(ms, want))
				}
			})
		}
		elections := all.during(faultBegins, 3*vtime.Second).of(record.BecamePreCandidate)[0]
		if elections.Server != 3 || elections.At > instant(vtime.Second+115*ms) {
			t.Fatalf("seed %d: %v started the first pre-vote at %v, want n3 by 1.115s",
				seed, elections.Server, elections.At)
		}
	}
}

// TestRemoveNode_ShutsDownServerAfterFaultEnds checks that a removed server is shut down even if
// the remove_node fault has already ended. Otherwise a server that never learns of its removal
// would start elections forever and, without PreVote, depose every leader.
func TestRemoveNode_ShutsDownServerAfterFaultEnds(t *testing.T) {
	s := parse(t, "leaver", "num_nodes = 4\nduration = \"10s\"\n"+
		"[raft]\npre_vote = false\ncheck_quorum = false\n"+
		"[workload]\nrequests_per_client = 300\nthink_time = \"20ms\"\n"+
		"[[fault]]\nat = \"500ms\"\ndo = \"remove_node\"\nnode = \"n4\"\nfor = \"40ms\"\n"+
		"[expect]\nat_least = {retired = 1}\n")
	var l Lab
	if result := l.Run(s, 1, nil); result.Status != Pass {
		t.Errorf("got %v, want a pass", result.Status)
	}
}
