package multipaxos

import (
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
)

// TestAcceptancesOfAnEarlierBallotDoNotCount checks that a value is chosen only when a majority
// accepts it in the same ballot. n2's acceptance in n1's first ballot does not count in the second,
// although the value is the same.
func TestAcceptancesOfAnEarlierBallotDoNotCount(t *testing.T) {
	c := newCluster(5)
	c.elect(1)
	c.settle()
	n1 := c.hosts[1]
	c.request(1, "put x")
	c.sync(n1)
	c.deliverLink(1, 2)
	c.sync(c.hosts[2])
	late := c.inFlight[slices.IndexFunc(c.inFlight, func(m raft.Message) bool { return m.From == 2 })]
	c.inFlight = nil

	c.timeout(3) // n3's prepare deposes n1
	c.sync(c.hosts[3])
	c.deliverLink(3, 1)
	c.inFlight = nil
	c.elect(1, 2, 5)
	c.sync(n1)
	c.deliverLink(1, 3)
	c.sync(c.hosts[3])
	c.deliverLink(3, 1)
	slot := n1.chosen + 1
	if n1.at(slot).value.Command != "put x" || n1.acceptances[0] != raft.SetOf(1, 3) {
		t.Fatalf("n1 proposes %v, and %v have accepted it", n1.at(slot).value, n1.acceptances[0])
	}
	c.step(n1, raft.Input{Type: raft.Receive, Message: &late})
	if n1.chosen >= slot {
		t.Error("n1 chose a value that only two of five servers accepted in its ballot")
	}
}

// valuesInFlight returns the number of values in the messages that are in flight to a server.
func (c *cluster) valuesInFlight(to raft.ServerID) int {
	count := 0
	for _, m := range c.inFlight {
		if m.To == to {
			count += len(m.Entries)
		}
	}
	return count
}

func TestLeader_ResendsOnceUntilAcceptorResponds(t *testing.T) {
	c := newCluster(3)
	c.elect(1)
	c.settle()
	c.heartbeat(1)
	c.settle()
	c.request(1, "put x")
	for range 10 {
		c.heartbeat(1)
	}
	if got := c.valuesInFlight(3); got != 2 {
		t.Fatalf("got %d copies of the value after 10 heartbeats, want the original and one resend", got)
	}

	// Both copies are lost. n3 responds to a later heartbeat, which allows another resend.
	c.inFlight = nil
	c.heartbeat(1)
	c.settle()
	c.heartbeat(1)
	if got := c.valuesInFlight(3); got != 1 {
		t.Fatalf("got %d copies of the value after n3 responded, want 1", got)
	}
	c.settle()
	if got := c.hosts[3].chosen; got != 2 {
		t.Errorf("n3 has learned through slot %d, want 2", got)
	}
}

func TestLeader_LimitsBytesInFlight(t *testing.T) {
	const requests = 10
	for _, test := range []struct{ size, want int }{
		{100, requests},
		{windowMin / 4, 4},
		{windowMin/4 - 1, 5}, // the last value may exceed the limit
		{2 * windowMin, 1},
	} {
		c := newCluster(3)
		c.elect(1)
		c.settle()
		for range requests {
			c.request(1, strings.Repeat("x", test.size))
		}
		if got := c.valuesInFlight(3); got != test.want {
			t.Errorf("size %d: got %d values in flight, want %d", test.size, got, test.want)
		}
		c.settle(3)
		c.heartbeat(1)
		c.settle()
		c.heartbeat(1)
		if got := c.valuesInFlight(3); got != test.want {
			t.Errorf("size %d: got %d values in the resend, want %d", test.size, got, test.want)
		}
		c.settle()
		if got := c.hosts[3].chosen; got != 1+requests {
			t.Errorf("size %d: n3 has learned through slot %d, want %d", test.size, got, 1+requests)
		}
	}
}

// TestLeader_DoesNotResendToSlowAcceptor checks a link on which a window takes longer than a
// heartbeat interval, so that the acceptor makes progress only at some heartbeats.
func TestLeader_DoesNotResendToSlowAcceptor(t *testing.T) {
	c := newCluster(3)
	c.elect(1)
	c.settle()
	for range 3 {
		c.request(1, strings.Repeat("x", windowMin))
	}
	for window, want := range []int{1, 2, 0} { // each value is sent once
		for range 4 {
			c.heartbeat(1)
		}
		if got := c.valuesInFlight(3); got != want {
			t.Fatalf("window %d: got %d values in flight, want %d", window, got, want)
		}
		c.deliverLink(1, 3)
		c.sync(c.hosts[3])
		c.deliverLink(3, 1)
	}
}

func TestLeader_CountsResponsesThatOvertakeOthers(t *testing.T) {
	c := newCluster(3)
	c.elect(1)
	c.settle()
	for range 3 {
		c.request(1, "put x")
	}
	c.deliverLink(1, 3)
	c.sync(c.hosts[3])
	slices.Reverse(c.inFlight)
	c.deliverLink(3, 1)
	if p := c.hosts[1].progress[3]; p.accepted != 4 || p.window.inFlight != 0 {
		t.Errorf("got slots through %d accepted and %d bytes in flight, want 4 and 0", p.accepted, p.window.inFlight)
	}
}

func TestLastCounted_FindsTheLeadersLastOwnAcceptance(t *testing.T) {
	var s node
	s.id = 1
	s.began = 10
	s.acceptances = []raft.ServerSet{raft.SetOf(1), raft.SetOf(1, 2), raft.SetOf(2), 0}
	for through, want := range map[Slot]Slot{7: 10, 10: 10, 11: 11, 12: 12, 14: 12} {
		if got := s.lastCounted(through); got != want {
			t.Errorf("lastCounted(%d): got %d, want %d", through, got, want)
		}
	}
}
