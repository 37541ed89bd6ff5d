package raft_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"raftkv/raft"
)

// Only timers and clients keep a cluster busy. Without them its messages die out, even if all
// messages of one type are lost. Timers alone do not make a leader send the same data again, and
// the refusals of one window do so only once.
func TestNoWaste(t *testing.T) {
	for seed := range uint64(600) {
		random := rand.New(rand.NewPCG(seed, 2))
		if err := checkWaste(seed, random); err != nil {
			t.Fatal(inSeed(seed, err))
		}
	}
	for seed := range uint64(20) {
		if err := checkCatchUp(seed, rand.New(rand.NewPCG(seed, 3))); err != nil {
			t.Errorf("catch-up %d: %v", seed, err)
		}
	}
}

// checkCatchUp lets n3 catch up through a large window, on links that reorder and duplicate. With
// an odd seed, its disk has lost the entries, so it can buffer no request.
func checkCatchUp(seed uint64, random *rand.Rand) error {
	const window = 40
	c := newCluster(3, raft.Options{BatchMax: 1, InflightMax: window})
	elect := func() error { return c.timeout(1, raft.ElectionTimer) }
	propose := func() (err error) {
		for i := 0; i < window && err == nil; i++ {
			err = c.propose(1, fmt.Sprint("x", i))
		}
		return errors.Join(err, c.stabilize())
	}
	crash := func() error { return errors.Join(c.crash(3), c.hearOfCrash(1, 3)) }
	lag := func() error { return inTurn(crash, propose) }
	if seed%2 == 1 {
		lag = func() error { return inTurn(propose, crash, func() error { return c.damage(3, 1) }) }
	}
	return inTurn(elect, c.stabilize, lag, c.restartAll, func() error { return c.resendsOnce(3, random) })
}

// resendsOnce runs the cluster until a follower has the log of n1. Once a refusal has made n1 go
// back, no refusal of an earlier request may make it give up another window.
func (c *cluster) resendsOnce(id raft.ServerID, random *rand.Rand) (err error) {
	const messagesMax = 20_000
	leader := c.server(1)
	follower := c.server(id)
	replaced := uint64(0)
	for err == nil && follower.LastIndex() < leader.LastIndex() {
		switch i := random.IntN(len(c.inFlight) + 1); {
		case c.sent > messagesMax:
			return fmt.Errorf("%v has not caught up after %d messages", id, c.sent)
		case hasWrites(follower):
			err = c.persist(id, 1)
		case len(c.inFlight) == 0:
			err = c.timeout(1, raft.HeartbeatTimer)
		case i == len(c.inFlight):
		case random.IntN(5) == 0:
			err = c.duplicate(i)
		default:
			m := c.inFlight[i]
			last := leader.numbers[id].number
			hadWindow := leader.Progress(id).Replicating
			err = c.deliver(i)
			if !hadWindow || leader.Progress(id).Replicating {
				continue
			}
			if m.Number <= replaced {
				return fmt.Errorf("n1 goes back for request %d, but has replaced those through %d", m.Number, replaced)
			}
			replaced = last
		}
	}
	return err
}

// checkWaste brings a cluster into a random state, and gives a read to each server that takes one.
func checkWaste(seed uint64, random *rand.Rand) error {
	pick := func(_ string, n int) int { return random.IntN(n) }
	var c *cluster
	var prepare func() error
	if seed%3 == 0 { // a feedback loop may need more servers than random clusters have
		c = clusterOfReaders(9, 1+2*pick("voters", 5))
		prepare = func() error { return c.recover(pick) }
	} else {
		c = recordedCluster(pick, flavour(seed/3)%flavours, none)
		prepare = func() error { return c.run(200, random, pick) }
	}
	lost := raft.MessageType(pick("lost", int(raft.MessageTypeCount))) // 0 loses none
	diesOut := func() error { return c.diesOut(lost, random) }
	return inTurn(prepare, c.readOfAll, diesOut, c.repeatsNoData)
}

// clusterOfReaders returns a cluster with FollowerReads. The servers after the voters are learners.
func clusterOfReaders(servers, voters int) *cluster {
	c := newCluster(servers, raft.Options{})
	c.initial.Voters = raft.Servers(voters)
	c.initial.Learners = raft.Servers(servers) &^ c.initial.Voters
	for _, s := range c.servers {
		s.start(s.ID(), c.initial, raft.Options{FollowerReads: true})
	}
	return c
}

// diesOut syncs disks and delivers messages in random order until nothing is left to do. It drops
// all messages of one type.
func (c *cluster) diesOut(lost raft.MessageType, random *rand.Rand) error {
	const messagesMax = 5000
	for first := c.sent; c.isBusy(); {
		var err error
		i := random.IntN(len(c.inFlight) + 1)
		switch writer := slices.IndexFunc(c.servers, hasWrites); {
		case c.sent-first > messagesMax:
			return fmt.Errorf("%d messages without a timeout or a client", c.sent-first)
		case i < len(c.inFlight) && c.inFlight[i].Type == lost:
			err = c.drop(i)
		case i < len(c.inFlight):
			err = c.deliver(i)
		case writer >= 0:
			err = c.persist(c.servers[writer].ID(), 1)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// repeatsNoData drops the heartbeats of every leader. Only the first two may carry data.
func (c *cluster) repeatsNoData() error {
	for _, s := range c.up() {
		for beat := 1; beat <= 4 && leads(s); beat++ {
			if err := c.timeout(s.ID(), raft.HeartbeatTimer); err != nil {
				return err
			}
			for _, e := range c.inFlight {
				if beat > 2 && len(e.Entries)+len(e.Data) > 0 {
					return fmt.Errorf("heartbeat %d without a response has data: %v", beat, e)
				}
			}
			c.inFlight = nil
		}
	}
	return nil
}
