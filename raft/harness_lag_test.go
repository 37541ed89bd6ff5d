package raft_test

import (
	"slices"

	"raftkv/raft"
)

// This file has the actions of the property tests in which a disk lags behind its server.

// snapshotFileAny makes a server write a snapshot to a separate file, or sync the one that it has
// written, or both. It may first apply an entry that its disk lacks, and crash right after the sync.
func snapshotFileAny(c *cluster, pick chance) error {
	return c.any(pick, isUp, func(s *testServer) error {
		if slices.ContainsFunc(c.servers, leads) && pick("keep up", 2) == 0 {
			propose := func() error { return proposeAny(c, pick) }
			if err := inTurn(propose, func() error { return c.exchange(s, ^raft.ServerSet(0)) }); err != nil {
				return err
			}
		}
		return c.snapshotFile(s, pick)
	})
}

func (c *cluster) snapshotFile(s *testServer, pick chance) (err error) {
	if s.disk.file.Index == 0 {
		if s.disk.file, err = s.newSnapshot(); err != nil {
			return err
		}
		c.account.say("%v writes a snapshot file through %d", s.ID(), s.disk.file.Index)
		if pick("sync later", 4) == 3 {
			return nil
		}
	}
	if err := c.overdue(s); err != nil {
		return err
	}
	c.account.say("%v syncs its snapshot file", s.ID())
	err = s.syncSnapshotFile()
	c.quorums.persisted(s)
	if err := c.settle(s, err); err != nil || pick("stay up", 4) == 3 {
		return err
	}
	return inTurn(func() error { return c.crash(s.ID()) }, func() error { return c.restart(s.ID()) })
}

// lagAny stalls the disk of one server while two others take turns as leader. Their entries reach
// only that server, until the last leader reaches all. Then the disk completes its writes one at a
// time, with heartbeats in between, and a snapshot may overtake them.
func lagAny(c *cluster, pick chance) error {
	up := slices.DeleteFunc(slices.Clone(c.servers), isDown)
	if len(up) < 3 || c.timed {
		return errInapplicable
	}
	first := pick("server", len(up))
	slow := up[first]
	rivals := [2]*testServer{up[(first+1)%len(up)], up[(first+2)%len(up)]}
	reach := raft.SetOf(slow.ID())
	exchange := func() error { return c.exchange(slow, reach) }
	var leader *testServer
	for turn := range 3 - pick("fewer turns", 3) {
		leader = rivals[turn%2]
		if err := inTurn(c.forgetLeaders, c.expire(leader, raft.ElectionTimer), exchange); err != nil {
			return err
		}
	}
	reach = ^raft.ServerSet(0)
	heartbeat := c.expire(leader, raft.HeartbeatTimer)
	if pick("snapshot", 2) == 1 {
		return inTurn(heartbeat, exchange, func() error { return c.snapshotFile(slow, pick) })
	}
	for range min(len(slow.disk.pending), 12) {
		if err := inTurn(func() error { return c.persist(slow.ID(), 1) }, heartbeat, exchange); err != nil {
			return err
		}
	}
	return nil
}

// expire returns an event that fires a timer of s.
func (c *cluster) expire(s *testServer, timer raft.Timer) func() error {
	return func() error { return c.timeout(s.ID(), timer) }
}

// forgetLeaders lets the minimum election timeout pass on all servers.
func (c *cluster) forgetLeaders() error {
	var events []func() error
	for _, s := range c.servers {
		if s.HasLiveLeader() {
			events = append(events, c.expire(s, raft.MinElectionTimer))
		}
	}
	return inTurn(events...)
}

// exchange syncs all disks except that of slow and delivers the messages in flight, for a few round
// trips. It drops AppendEntries to servers outside reach.
func (c *cluster) exchange(slow *testServer, reach raft.ServerSet) error {
	for range 8 {
		for _, s := range c.servers {
			if s != slow && hasWrites(s) {
				if err := c.persist(s.ID(), len(s.disk.pending)); err != nil {
					return err
				}
			}
		}
		for range len(c.inFlight) {
			next := c.deliver
			if m := &c.inFlight[0]; m.Type == raft.AppendEntries && !reach.Has(m.To) {
				next = c.drop
			}
			if err := next(0); err != nil {
				return err
			}
		}
	}
	return nil
}

// unreachableAny tells any server that any other is down, whether or not that is true.
func unreachableAny(c *cluster, pick chance) error {
	return c.any(pick, isUp, func(s *testServer) error {
		return c.hearOfCrash(s.ID(), raft.ServerID(1+pick("target", len(c.servers))))
	})
}
