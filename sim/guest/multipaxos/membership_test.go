package multipaxos

import (
	"testing"

	"raftkv/raft"
)

// TestRequestsWaitForTheConfiguration checks a request that arrives during a membership change. The
// leader must propose it in a later slot, and send it only once the configuration is chosen.
// Leadership must not change.
func TestRequestsWaitForTheConfiguration(t *testing.T) {
	c := newCluster(4)
	c.elect(1)
	c.settle()
	ballot := c.hosts[1].ballot
	three := raft.Membership{Voters: raft.Servers(3)}
	c.step(c.hosts[1], raft.Input{Type: raft.ChangeMembership, Membership: three})
	c.request(1, "put x")
	for _, m := range c.inFlight {
		for _, v := range m.Entries {
			if v.Kind == raft.Command {
				t.Errorf("%v is sent %v before the configuration is chosen", m.To, v)
			}
		}
	}
	c.settle()
	for _, h := range c.hosts[1:4] {
		if last := h.Entry(h.chosen - 1); h.members != three || last.Command != "put x" { // the last slot is a no-op
			t.Errorf("%v has %v, and last chosen is %v", h.id, h.members, last)
		}
	}
	if n1 := c.hosts[1]; n1.role != raft.Leader || n1.ballot != ballot {
		t.Errorf("n1 is a %v, of ballot %d, was %d", n1.role, n1.ballot, ballot)
	}
}

// TestAConfigurationComesAfterWhatIsChosen checks that a leader proposes a configuration only once
// all earlier slots are chosen. Otherwise a configuration accepted only by the leader could be
// chosen after a newer one.
func TestAConfigurationComesAfterWhatIsChosen(t *testing.T) {
	c := newCluster(3)
	c.elect(1)
	c.settle()
	n1 := c.hosts[1]
	c.request(1, "put x")
	two := raft.Membership{Voters: raft.Servers(2)}
	c.step(n1, raft.Input{Type: raft.ChangeMembership, Membership: two})
	for _, p := range n1.pvalues {
		if p.value.Kind == raft.Configuration {
			t.Error("n1 accepted the configuration before slot 2 was chosen")
		}
	}
	c.request(1, "put y")
	if n1.out.Proposed.Index != 4 {
		t.Errorf("the next request is proposed for slot %d", n1.out.Proposed.Index)
	}
	c.settle()
	if n1.members != two || n1.Entry(4).Command != "put y" {
		t.Errorf("n1 has %v, and in slot 4 %q", n1.members, n1.Entry(4).Command)
	}
}

// TestFarewellIsNoHeartbeat checks that the announcements of a removed leader do not delay the next
// election.
func TestFarewellIsNoHeartbeat(t *testing.T) {
	c := newCluster(3)
	c.elect(1)
	c.settle()
	two := raft.Membership{Voters: raft.SetOf(2).With(3)}
	c.step(c.hosts[1], raft.Input{Type: raft.ChangeMembership, Membership: two})
	c.settle(3)
	n2 := c.hosts[2]
	if n2.members != two || !c.hosts[1].announcing {
		t.Fatalf("n2 has membership %v; want the new one, and n1 announcing it", n2.members)
	}
	c.heartbeat(1)
	c.deliver(0)
	if n2.hasActiveLeader(3) || n2.out.Arm.Has(raft.ElectionTimer) {
		t.Error("n2 still treats n1 as its leader")
	}
}

// TestBallotCountsThoughNobodyHelps checks how a server handles a prepare when it cannot report its
// accepted values. It must send no promise, but must still record the ballot so that its own next
// ballot is higher.
func TestBallotCountsThoughNobodyHelps(t *testing.T) {
	c := newCluster(3)
	c.elect(1)
	c.settle(3)
	n1 := c.hosts[1]
	n1.lacks = raft.Loss{LogState: raft.LogState{Index: 2}}
	for range 5 {
		c.timeout(3) // n3 prepares from slot 1, whose value n1 has lost
		c.settle(2)
	}
	if c.hosts[3].role == raft.Leader {
		t.Fatal("n3 became leader without the chosen values")
	}
	n1.lacks = raft.Loss{}
	c.elect(1, 2)
	if c.hosts[1].ballot < c.hosts[3].ballot {
		t.Errorf("n1 leads ballot %d, and n3 has tried %d", c.hosts[1].ballot, c.hosts[3].ballot)
	}
}

// TestASnapshotOnItsWayIsNotThere checks that a learner counts as caught up once it has installed
// the leader's snapshot, and not while the snapshot is in flight.
func TestASnapshotOnItsWayIsNotThere(t *testing.T) {
	c := newCluster(4)
	c.elect(1)
	c.settle(4)
	n1 := c.hosts[1]
	learns := raft.Membership{Voters: raft.Servers(3), Learners: raft.SetOf(4)}
	c.step(n1, raft.Input{Type: raft.ChangeMembership, Membership: learns})
	c.settle(4)
	taken := raft.Snapshot{LogState: n1.View().Last, Membership: learns}
	c.step(n1, raft.Input{Type: raft.SnapshotTaken, Snapshot: taken})
	c.heartbeat(1)
	votes := raft.Input{Type: raft.ChangeMembership, Membership: raft.Membership{Voters: raft.Servers(4)}}
	c.step(n1, votes)
	if n1.out.Refusal != raft.NotCaughtUp {
		t.Errorf("promoting n4 before it caught up: got %v, want NotCaughtUp", n1.out.Refusal)
	}
	c.settle()
	c.step(n1, votes)
	if n1.out.Refusal != 0 {
		t.Errorf("promoting n4 after it caught up: got %v, want no refusal", n1.out.Refusal)
	}
}

// TestFarewellReachesAMajority checks that a removed leader announces the configuration until a
// majority of the new voters know that it is chosen. If only one voter knew and then crashed, the
// others could not elect a leader.
func TestFarewellReachesAMajority(t *testing.T) {
	c := newCluster(4)
	c.elect(1)
	c.settle()
	three := raft.Membership{Voters: raft.SetOf(2, 3, 4)}
	c.step(c.hosts[1], raft.Input{Type: raft.ChangeMembership, Membership: three})
	for n1 := c.hosts[1]; n1.members != three; {
		for _, h := range c.hosts[1:] {
			c.sync(h)
		}
		c.deliver(0)
	}
	c.settle(3, 4)
	c.heartbeat(1)
	c.settle(3, 4)
	if c.hosts[2].members != three {
		t.Fatal("n2 does not know of the configuration")
	}
	c.heartbeat(1)
	c.settle(2)
	if c.hosts[3].members != three || c.hosts[4].members != three {
		t.Errorf("n3 has %v, and n4 %v", c.hosts[3].members, c.hosts[4].members)
	}
}

// TestWhoHasLeftStillHelps checks that a voter can become leader even if it has forgotten another
// server's removal. The voter asks the removed server for a promise and receives a snapshot
// instead.
func TestWhoHasLeftStillHelps(t *testing.T) {
	c := newCluster(2)
	c.elect(1)
	c.settle()
	alone := raft.Membership{Voters: raft.SetOf(1)}
	n1 := c.hosts[1]
	n2 := c.hosts[2]
	c.step(n1, raft.Input{Type: raft.ChangeMembership, Membership: alone})
	for n2.members != alone {
		c.sync(n2)
		if len(n1.pending) > 0 && n1.members != alone {
			c.sync(n1)
		}
		c.deliver(0)
	}
	taken := raft.Snapshot{LogState: n2.View().Last, Membership: alone}
	c.step(n2, raft.Input{Type: raft.SnapshotTaken, Snapshot: taken})
	c.crash(n1) // n1 has not persisted that the configuration is chosen
	c.inFlight = nil
	for range 3 {
		c.timeout(1)
		c.settle()
	}
	if n1.role != raft.Leader || n1.members != alone {
		t.Errorf("n1 is a %v, and has %v", n1.role, n1.members)
	}
}

// TestAChangeIsOverWhenDisksHoldIt checks that a membership change is pending until a majority of
// the new voters have durably recorded it as chosen. Removed servers must keep running until then.
func TestAChangeIsOverWhenDisksHoldIt(t *testing.T) {
	c := newCluster(2)
	c.elect(1)
	c.settle()
	n1 := c.hosts[1]
	alone := raft.Input{Type: raft.ChangeMembership, Membership: raft.Membership{Voters: raft.SetOf(1)}}
	c.step(n1, alone)
	c.sync(n1)
	c.deliverLink(1, 2)
	c.sync(c.hosts[2])
	c.deliverLink(2, 1)
	c.step(n1, alone)
	if n1.members != alone.Membership || n1.out.Refusal != raft.ChangePending {
		t.Errorf("before the sync, n1 has %v and returns %v, want ChangePending", n1.members, n1.out.Refusal)
	}
	c.sync(n1)
	c.step(n1, alone)
	if n1.out.Refusal != 0 {
		t.Errorf("after the sync, n1 returns %v, want no refusal", n1.out.Refusal)
	}
}

// TestFarewellAfterACrash checks that a removed leader resumes announcing the configuration after a
// crash. It must not resume if its disk has lost data, because it then cannot know whether it led
// the ballot.
func TestFarewellAfterACrash(t *testing.T) {
	for _, damaged := range []bool{false, true} {
		c, alone := crashWhileAnnouncing()
		if damaged {
			c.hosts[1].lacks = raft.Loss{LogState: c.hosts[1].View().Last, Highest: 1}
		}
		c.timeout(1)
		n1 := c.hosts[1]
		late := message{from: 2, ballot: n1.ballot, slot: n1.last() + 1, count: 1} // sent before the crash
		n1.onAccepted(&late, &n1.out)
		c.settle()
		if n2 := c.hosts[2]; (n2.members == alone) == damaged {
			t.Errorf("damaged %v: n2 has %v", damaged, n2.members)
		}
	}
}

// TestFarewellIsNotEndedByALateAnswer checks that a removed leader ignores a response that n2 sent
// before the leader crashed. The response must not mark n2 as informed, even though its heartbeat
// round is higher than any since the restart.
func TestFarewellIsNotEndedByALateAnswer(t *testing.T) {
	c, alone := crashWhileAnnouncing()
	c.timeout(1)
	c.inFlight = nil // drop the announcement
	n1 := c.hosts[1]
	late := message{from: 2, ballot: n1.ballot, slot: n1.last() + 1, round: 9, chosen: n1.chosen - 1}
	n1.onAccepted(&late, &n1.out)
	c.heartbeat(1)
	c.settle()
	if n2 := c.hosts[2]; n2.members != alone {
		t.Errorf("n2 has %v", n2.members)
	}
}

// crashWhileAnnouncing returns a cluster in which n1 has removed itself and then crashed, before n2
// learned that the configuration is chosen. It also returns that configuration.
func crashWhileAnnouncing() (*cluster, raft.Membership) {
	c := newCluster(2)
	c.elect(1)
	c.settle()
	alone := raft.Membership{Voters: raft.SetOf(2)}
	c.step(c.hosts[1], raft.Input{Type: raft.ChangeMembership, Membership: alone})
	for n1 := c.hosts[1]; n1.members != alone; {
		c.sync(n1)
		c.sync(c.hosts[2])
		c.deliver(0)
	}
	c.sync(c.hosts[1])
	c.inFlight = nil // n2 does not learn that the configuration is chosen
	chosen := c.hosts[1].chosen
	c.crash(c.hosts[1])
	c.hosts[1].restoredChosen = chosen // as if read from disk
	return c, alone
}
