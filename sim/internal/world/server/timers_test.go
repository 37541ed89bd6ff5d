package server

import (
	"slices"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
)

// deadline returns the time at which the server's timer is due to fire.
func (r *harness) deadline(timer raft.Timer) vtime.Time { return r.server.Deadline(timer) }

func (r *harness) wantDeadline(timer raft.Timer, want vtime.Time) {
	r.t.Helper()
	if got := r.deadline(timer); got != want {
		r.t.Fatalf("the %v timer fires at %d, want %d", timer, int64(got), int64(want))
	}
}

func TestElectionTimeoutsFollowTheirDistribution(t *testing.T) {
	r := newHarness(t)
	seen := map[vtime.Duration]bool{}
	for range 200 {
		wait := r.deadline(raft.ElectionTimer).Sub(r.clock.Now())
		if wait < 150 || wait > 300 {
			t.Fatalf("an election timeout of %d, want 150 to 300", int64(wait))
		}
		seen[wait] = true
		if timer := r.next(); timer != raft.ElectionTimer {
			t.Fatalf("the %v timer fired, want the election timer", timer)
		}
		r.fire(raft.ElectionTimer)
	}
	if len(seen) < 80 {
		t.Errorf("got %d distinct timeouts in 200 elections, want at least 80", len(seen))
	}
}

// TestCandidateTimeout_AppliesOnlyToCandidates checks that candidates use CandidateTimeout, and
// that setting it does not change the sequence of election timeouts.
func TestCandidateTimeout_AppliesOnlyToCandidates(t *testing.T) {
	config := testConfig()
	usual := newHarnessWith(t, config)
	config.CandidateTimeout = random.UniformBetween(1000, 2000)
	r := newHarnessWith(t, config)
	r.wantDeadline(raft.ElectionTimer, usual.deadline(raft.ElectionTimer))
	seen := map[vtime.Duration]bool{}
	for range 20 {
		r.next()
		r.fire(raft.ElectionTimer)
		wait := r.deadline(raft.ElectionTimer).Sub(r.clock.Now())
		if wait < 1000 || wait > 2000 {
			t.Fatalf("a candidate waits %d, want 1000 to 2000", int64(wait))
		}
		seen[wait] = true
		usual.next()
		usual.fire(raft.ElectionTimer)
	}
	if len(seen) < 15 {
		t.Errorf("got %d distinct candidate timeouts in 20 elections, want at least 15", len(seen))
	}
	for _, one := range []*harness{r, usual} {
		one.clock.Advance(100_000)
		one.receive(appendEntries(2, 100, at(0, 0), 0))
	}
	r.wantDeadline(raft.ElectionTimer, usual.deadline(raft.ElectionTimer))
}

// TestHearingFromALeaderKeepsTheElectionTimeout checks that a follower draws one election timeout
// per leader. Further messages from the same leader rearm the timer with the same timeout.
func TestHearingFromALeaderKeepsTheElectionTimeout(t *testing.T) {
	r := newHarness(t)
	r.receive(appendEntries(2, 1, at(0, 0), 0))
	timeout := r.deadline(raft.ElectionTimer).Sub(0)
	for now := vtime.Time(10); now < 400; now += 10 {
		r.clock.Advance(now)
		r.receive(appendEntries(2, 1, at(0, 0), 0))
		r.wantDeadline(raft.ElectionTimer, now.Add(timeout))
	}
	if r.server.timers.electionDraws != 2 {
		t.Errorf("sampled %d election timeouts, want 2", r.server.timers.electionDraws)
	}
}

// TestFollowersUseNoListedTimeouts checks that a follower does not consume the timeouts that a
// scenario lists. Saved scenarios depend on this behavior.
func TestFollowersUseNoListedTimeouts(t *testing.T) {
	config := testConfig()
	config.SameWaits = true
	config.Waits = []vtime.Duration{200, 210}
	r := newHarnessWith(t, config)
	r.receive(candidate(2, 1))
	r.receive(appendEntries(2, 1, at(0, 0), 0))
	r.wantDeadline(raft.ElectionTimer, 200)
	r.receive(appendEntries(3, 2, at(0, 0), 0))
	r.wantDeadline(raft.ElectionTimer, 200)
	r.clock.Advance(200)
	r.fire(raft.ElectionTimer)
	r.wantDeadline(raft.ElectionTimer, 410)
}

func TestElectionTimer_IsNotResetByRejectedVote(t *testing.T) {
	r := newHarness(t)
	r.receive(candidate(2, 1))
	r.syncDone()
	before := r.deadline(raft.ElectionTimer) // the vote was granted at time 0
	r.clock.Advance(20)
	r.receive(candidate(3, 1))
	r.wantDeadline(raft.ElectionTimer, before)
	r.receive(candidate(2, 1))
	if r.deadline(raft.ElectionTimer) < 20+150 {
		t.Errorf("after granting the vote again: got election deadline %d, want at least 170",
			int64(r.deadline(raft.ElectionTimer)))
	}
}

func TestALeaderSendsHeartbeatsInTime(t *testing.T) {
	r := newHarness(t)
	r.lead()
	for beat := vtime.Time(1); beat <= 10; beat++ {
		timer := r.next()
		for timer == raft.ElectionTimer { // a leader ignores election timeouts
			r.fire(timer)
			timer = r.next()
		}
		if timer != raft.HeartbeatTimer || r.clock.Now() != 50*beat {
			t.Fatalf("the %v timer fired at %d, want a heartbeat at %d",
				timer, int64(r.clock.Now()), 50*int64(beat))
		}
		r.fire(timer)
	}
}

func TestTimers_DoNotFireWhenDisabled(t *testing.T) {
	config := testConfig()
	config.Heartbeat, config.ElectionTimeout = 0, random.Constantly(0)
	r := newHarnessWith(t, config)
	r.wantDeadline(raft.ElectionTimer, vtime.Never)
	r.server.ExpireElectionTimer()
	if timer := r.next(); timer != raft.ElectionTimer || r.clock.Now() != 0 {
		t.Fatalf("after ExpireElectionTimer: the %v timer fired at %v, want the election timer at 0",
			timer, r.clock.Now())
	}
	r.lead()
	if timer := r.next(); timer != 0 {
		t.Fatalf("the %v timer fired, want none while both are disabled", timer)
	}
	r.receive(appendEntries(2, 5, at(0, 0), 0))
	r.crash()
	r.server.Restart()
	if timer := r.next(); timer != 0 {
		t.Fatalf("the %v timer fired after a restart, want none while both are disabled", timer)
	}
}

// TestExpireElectionTimer_FiresTimerOnce checks that ExpireElectionTimer expires the regular
// election timer rather than adding a second one.
func TestExpireElectionTimer_FiresTimerOnce(t *testing.T) {
	r := newHarness(t)
	r.server.ExpireElectionTimer()
	if timer := r.next(); timer != raft.ElectionTimer || r.clock.Now() != 0 {
		t.Fatalf("the %v timer fired at %v, want the election timer at 0", timer, r.clock.Now())
	}
	if timer := r.next(); timer != 0 {
		t.Fatalf("the %v timer fired at %v, want no second timeout", timer, r.clock.Now())
	}
}

// TestElectionTimeoutsContinueAfterACrash checks that a server's sequence of election timeouts is
// unaffected by crashes.
func TestElectionTimeoutsContinueAfterACrash(t *testing.T) {
	whole := newHarness(t)
	want := nextTimeouts(whole)
	torn := newHarness(t)
	for i, at := range want {
		torn.wantDeadline(raft.ElectionTimer, vtime.Time(at))
		if i == len(want)-1 {
			break
		}
		torn.next()
		torn.crash()
		torn.server.Restart()
	}
	other := newHarness(t)
	other.start(2)
	if slices.Equal(nextTimeouts(other), want) {
		t.Error("got the same election timeouts with another seed, want different ones")
	}
}

func TestTimersOfADownServerDoNotFire(t *testing.T) {
	r := newHarness(t)
	r.lead()
	r.crash()
	if timer := r.next(); timer != 0 {
		t.Errorf("the %v timer of a crashed server fired", timer)
	}
	r.wantDeadline(raft.ElectionTimer, vtime.Never)
	r.wantDeadline(raft.HeartbeatTimer, vtime.Never)
}

// TestTimers_BecomeOverdueDuringPause checks that timers that expire during a pause become
// overdue instead of firing, and fire once after the server resumes.
func TestTimers_BecomeOverdueDuringPause(t *testing.T) {
	r := newHarness(t)
	r.lead()
	r.newLines()
	r.server.Pause()
	if timer := r.next(); timer != 0 {
		t.Fatalf("the %v timer of a paused server fired", timer)
	}
	r.server.Resume()
	overdue := r.server.Overdue()
	if !overdue.Has(raft.HeartbeatTimer) || !overdue.Has(raft.ElectionTimer) {
		t.Errorf("Overdue() = %b, want the heartbeat and election timers", overdue)
	}
	r.want("paused", "resumed")
	for r.server.Overdue() != 0 {
		r.server.FireOverdue(r.server.FirstOverdue())
		r.actAll()
	}
	r.server.Pause()
	r.server.Resume()
	if again := r.server.Overdue(); again != 0 {
		t.Errorf("Overdue() = %b after a second pause, want none", again)
	}
}

func TestTimersThatOutlastAPauseAreOnTime(t *testing.T) {
	r := newHarness(t)
	deadline := r.deadline(raft.ElectionTimer)
	r.clock.Advance(10)
	r.server.Pause()
	r.clock.Advance(20)
	r.server.Resume()
	if overdue := r.server.Overdue(); overdue != 0 {
		t.Errorf("Overdue() = %b, want none", overdue)
	}
	if timer := r.next(); timer != raft.ElectionTimer || r.clock.Now() != deadline {
		t.Errorf("the %v timer fired at %v, want the election timer at %v", timer, r.clock.Now(), deadline)
	}
}

// TestACrashForgetsOverdueTimers checks that a timer that is overdue at a crash does not fire after
// the restart.
func TestACrashForgetsOverdueTimers(t *testing.T) {
	r := newHarness(t)
	r.server.Pause()
	r.next()
	r.crash()
	r.server.Restart()
	r.server.Pause()
	r.server.Resume()
	if overdue := r.server.Overdue(); overdue != 0 {
		t.Errorf("Overdue() = %b after a restart, want none", overdue)
	}
	if timer := r.next(); timer != raft.ElectionTimer {
		t.Errorf("the %v timer fired first after the restart, want the election timer", timer)
	}
}

// TestSync_CompletesDuringPause checks that a sync completes during a pause, and that the server
// learns of it when it resumes.
func TestSync_CompletesDuringPause(t *testing.T) {
	r := newHarness(t)
	r.receive(candidate(2, 1))
	r.server.Pause()
	r.newLines()
	r.syncDone()
	r.want()
	if got := r.server.disk.Durable().VotedFor; got != 2 {
		t.Errorf("the disk holds a vote for %v, want n2", got)
	}
	r.server.Resume()
	if !r.server.HasDiskUpdate() {
		t.Fatal("HasDiskUpdate() = false after a sync during the pause, want true")
	}
	r.server.NotifyPersisted()
	r.actAll()
	r.want("resumed", "persisted 1", "send RequestVoteResponse to n2")
	if r.server.HasDiskUpdate() {
		t.Error("HasDiskUpdate() = true after NotifyPersisted, want false")
	}
}

// TestOverdueElection_CanPrecedeCompletedSync checks that an overdue election timeout can be
// handled before a completed sync. The vote requests then wait for their own write, and the sync
// releases only the earlier messages.
func TestOverdueElection_CanPrecedeCompletedSync(t *testing.T) {
	r := newHarness(t)
	r.receive(candidate(2, 1))
	r.server.Pause()
	r.next()
	r.syncDone()
	r.server.Resume()
	overdue := r.server.Overdue()
	r.newLines()
	if !overdue.Has(raft.ElectionTimer) {
		t.Fatalf("setup: Overdue() = %b, want the election timer", overdue)
	}
	r.fire(raft.ElectionTimer)
	r.want("timer_fired", "became_candidate", "written 2", "sync 2",
		"held RequestVote for 2", "held RequestVote for 2")
	r.server.NotifyPersisted()
	r.actAll()
	r.want("persisted 1", "send RequestVoteResponse to n2")
	r.syncDone()
	r.want("persisted 2", "send RequestVote to n2", "send RequestVote to n3")
}

func TestCrash_KeepsWritesSyncedDuringPause(t *testing.T) {
	r := newHarness(t)
	r.receive(candidate(2, 1))
	r.server.Pause()
	r.syncDone()
	r.crash()
	r.server.Restart()
	if got := r.server.Node().Hard(); got.VotedFor != 2 || r.server.HasDiskUpdate() {
		t.Errorf("restarted with %+v and HasDiskUpdate() = %v, want a vote for n2 and false",
			got, r.server.HasDiskUpdate())
	}
}

func TestTimerSourcesNameServerAndTimer(t *testing.T) {
	seen := map[uint32]bool{}
	for id := raft.ServerID(1); id <= raft.MaxServers; id++ {
		for timer := raft.Timer(1); timer < raft.TimerCount; timer++ {
			source := TimerSource(id, timer)
			if gotID, gotTimer := SourceTimer(source); gotID != id || gotTimer != timer {
				t.Errorf("source %d is %v's %v timer, want %v's %v", source, gotID, gotTimer, id, timer)
			}
			if seen[source] || source > vtime.MaxSource {
				t.Errorf("TimerSource() = %d, want a unique value of at most MaxSource", source)
			}
			seen[source] = true
		}
	}
}

// TestPause_BetweenActionsKeepsUnsentMessage checks that a server can be paused between two
// actions. If its sync completes during the pause, an unsent message still waits until the server
// learns of the sync.
func TestPause_BetweenActionsKeepsUnsentMessage(t *testing.T) {
	r := newHarness(t)
	m := candidate(2, 1)
	r.server.Receive(&m)
	r.act() // the write
	r.act() // the sync; the message is still pending
	r.server.Pause()
	r.syncDone()
	r.server.Resume()
	r.actAll()
	r.server.NotifyPersisted()
	r.actAll()
	if len(r.sent) != 1 || !r.sent[0].VoteGranted {
		t.Errorf("sent %+v, want one granted vote", r.sent)
	}
}

// TestTimers_AreNotOverdueAfterRearming covers a timer that expires while a slow server is handling
// a message. If the message rearms the timer, the timer must not be overdue. Otherwise a follower
// would forget its leader right after hearing from it, in the middle of a lease.
func TestTimers_AreNotOverdueAfterRearming(t *testing.T) {
	r := newHarness(t)
	r.server.Postpone(raft.ElectionTimer)
	r.receive(raft.Message{Type: raft.AppendEntries, From: 2, To: 1, Term: 1})
	if overdue := r.server.Overdue(); overdue != 0 {
		t.Errorf("Overdue() = %b, want none", overdue)
	}
	if r.deadline(raft.ElectionTimer) <= r.clock.Now() {
		t.Errorf("got election deadline %v, want after %v", r.deadline(raft.ElectionTimer), r.clock.Now())
	}
}
