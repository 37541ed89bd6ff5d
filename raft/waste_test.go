package raft_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"raftkv/raft"
)

// Only timers and clients keep a cluster busy. Without them its messages die out, even if all
// messages of one type are lost. Timers alone do not make a leader send the same data again.
func TestNoWaste(t *testing.T) {
	for seed := range uint64(600) {
		random := rand.New(rand.NewPCG(seed, 2))
		if err := checkWaste(seed, random); err != nil {
			t.Fatal(inSeed(seed, err))
		}
	}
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
