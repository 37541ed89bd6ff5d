package raft_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"raftkv/raft"
)

// After any faults, a leader is elected soon once all servers run and can reach each other. No two
// servers wait for each other. (In other implementations two servers with PreVote did, because
// neither learned the other's term.)
//
// A server that lacks part of its log cannot become leader. If every majority includes such a
// server, the test does not require a leader.
func TestLiveness(t *testing.T) {
	const seeds = 200
	crippled := 0
	for seed := range uint64(seeds) {
		random := rand.New(rand.NewPCG(seed, 1))
		pick := func(_ string, n int) int { return random.IntN(n) }
		c := recordedCluster(pick, flavour(seed)%flavours, none)
		if err := c.run(300, random, pick); err != nil {
			failCluster(t, c, inSeed(seed, err))
		}
		if err := c.restartAll(); err != nil {
			failCluster(t, c, inSeed(seed, err))
		}
		if c.isCrippled() {
			crippled++
			continue
		}
		if err := c.recover(pick); err != nil {
			failCluster(t, c, inSeed(seed, err))
		}
		if err := c.serves(); err != nil {
			failCluster(t, c, inSeed(seed, err))
		}
		if err := c.addAgain(pick); err != nil {
			failCluster(t, c, inSeed(seed, fmt.Errorf("a server is added again: %w", err)))
		}
	}
	if crippled > seeds/10 {
		t.Errorf("%d of %d clusters have no whole majority", crippled, seeds)
	}
}

func (c *cluster) restartAll() error {
	for _, s := range c.servers {
		if s.down {
			if err := c.restart(s.ID()); err != nil {
				return err
			}
		}
	}
	return nil
}

// isCrippled reports whether some server's configuration has no majority of servers with a complete
// log.
func (c *cluster) isCrippled() bool {
	var whole raft.ServerSet
	for _, s := range c.servers {
		if s.Hard().Lacks == (raft.Loss{}) {
			whole = whole.With(s.ID())
		}
	}
	return slices.ContainsFunc(c.servers, func(s *testServer) bool {
		m := s.Membership()
		return m != (raft.Membership{}) && !m.HasMajority(whole)
	})
}

// recover repairs the network, starts all servers of the cluster, and lets time pass until they all
// follow one leader. It stops servers that have been removed, as an operator should. Each round is
// as long as the longest election timeout, and there are enough rounds for every server to lose a
// few elections.
func (c *cluster) recover(pick chance) error {
	c.cut(nil)
	c.partition(nil)
	if err := c.restartAll(); err != nil {
		return err
	}
	c.account.notes = nil
	rounds := 8 * len(c.servers)
	for range rounds {
		c.retire()
		if err := c.round(pick); err != nil {
			return err
		}
		if c.leader() != nil && !c.membership().IsJoint() {
			c.retire()
			return nil
		}
	}
	return fmt.Errorf("no leader after %d rounds", rounds)
}

// retire stops the servers that are not in the last committed configuration.
func (c *cluster) retire() {
	for _, s := range c.up() {
		if !c.membership().Members().Has(s.ID()) {
			_ = c.crash(s.ID())
		}
	}
}

func (c *cluster) membership() raft.Membership {
	for _, e := range slices.Backward(c.judge.committed) {
		if e.Kind == raft.Configuration {
			return e.Membership()
		}
	}
	return c.initial
}

func (c *cluster) up() (servers []*testServer) {
	for _, s := range c.servers {
		if !s.down {
			servers = append(servers, s)
		}
	}
	return servers
}

// round simulates one election timeout. Leaders send heartbeats, one server without a leader starts
// an election, and a leader that has lost its quorum detects that.
func (c *cluster) round(pick chance) error {
	for range 3 {
		if err := c.heartbeats(); err != nil {
			return err
		}
	}
	if c.timed {
		if err := c.wait(minElection + maxDrift); err != nil {
			return err
		}
	}
	up := c.up()
	for _, s := range up {
		if err := c.timeout(s.ID(), raft.TransferTimer); err != nil {
			return err
		}
		if c.leads(s.Leader()) {
			continue
		}
		if err := c.timeout(s.ID(), raft.MinElectionTimer); err != nil {
			return err
		}
	}
	first := up[pick("first", len(up))]
	if !c.leads(first.Leader()) || leads(first) {
		if err := c.timeout(first.ID(), raft.ElectionTimer); err != nil {
			return err
		}
	}
	return c.stabilize()
}

func (c *cluster) leads(id raft.ServerID) bool { return id != raft.None && leads(c.server(id)) }

// heartbeats makes all leaders send heartbeats, and delivers the responses.
func (c *cluster) heartbeats() error {
	for _, s := range c.servers {
		if leads(s) {
			if err := c.timeout(s.ID(), raft.HeartbeatTimer); err != nil {
				return err
			}
		}
	}
	return c.stabilize()
}

// leader returns the leader that all servers follow in the same term, or nil.
func (c *cluster) leader() *testServer {
	first := c.up()[0]
	if !c.leads(first.Leader()) {
		return nil
	}
	for _, s := range c.up() {
		if s.Leader() != first.Leader() || s.Hard().CurrentTerm != first.Hard().CurrentTerm {
			return nil
		}
	}
	return c.server(first.Leader())
}

// serves checks that the leader accepts a command and a read, and that its whole log reaches all
// servers.
func (c *cluster) serves() error {
	lead := c.leader()
	if err := c.propose(lead.ID(), "last"); err != nil || lead.out.Refusal != 0 {
		return fmt.Errorf("a proposal is refused: %v, %v", lead.out.Refusal, err)
	}
	if err := c.readOfAll(); err != nil {
		return err
	}
	for range 3 {
		if err := c.heartbeats(); err != nil {
			return err
		}
	}
	for _, s := range c.up() {
		if len(s.readers.waiting) > 0 {
			return fmt.Errorf("read %d waits forever at %v", s.readers.waiting[0].number, s.ID())
		}
		if s.CommitIndex() != lead.LastIndex() || s.LastIndex() != lead.LastIndex() {
			return fmt.Errorf("%v has committed %d of %d entries, the leader has %d",
				s.ID(), s.CommitIndex(), s.LastIndex(), lead.LastIndex())
		}
	}
	return c.check()
}

// addAgain removes a follower and adds it again as a learner, under the same leader. The follower
// keeps running, and must end up with the whole log.
func (c *cluster) addAgain(pick chance) error {
	lead := c.leader()
	before := lead.Membership()
	others := before.Members().Without(lead.ID())
	if c.flavour == figure2 || others.Len() == 0 || !before.Voters.Has(lead.ID()) {
		return nil
	}
	id := others.Nth(pick("leaves", others.Len()))
	without := raft.Membership{Voters: before.Voters.Without(id), Learners: before.Learners.Without(id)}
	if err := c.changeTo(lead, without); err != nil {
		return err
	}
	if err := c.propose(lead.ID(), "without it"); err != nil {
		return err
	}
	without.Learners = without.Learners.With(id)
	if err := c.changeTo(lead, without); err != nil {
		return err
	}
	return c.serves()
}

// changeTo changes the configuration, and waits until the change is complete.
func (c *cluster) changeTo(lead *testServer, wanted raft.Membership) error {
	if err := c.change(lead.ID(), wanted); err != nil || lead.out.Refusal != 0 {
		return fmt.Errorf("a change is refused: %v, %v", lead.out.Refusal, err)
	}
	if err := c.heartbeats(); err != nil {
		return err
	}
	if lead.Membership() != wanted || lead.IsChanging() {
		return fmt.Errorf("a change to %v is not over: %v", wanted, lead.Membership())
	}
	return nil
}
