package raft_test

import (
	"errors"
	"fmt"
	"slices"

	"raftkv/raft"
)

// pendingRead is a read that a server has accepted and not answered. It must see everything that
// any server had committed when it arrived: that is linearizability (thesis §6.4). This check does
// not depend on how the node ensures that.
type pendingRead struct {
	number  uint64
	mustSee raft.Index
}

// readers tracks a server's reads as its clients see them.
type readers struct {
	taken   uint64
	waiting []pendingRead
}

// servesReads reports whether reads may wait at a server.
func servesReads(s *testServer) bool { return leads(s) || readsAsFollower(s) }

func readsAsFollower(s *testServer) bool {
	return isUp(s) && s.Role() == raft.Follower && s.Options().FollowerReads
}

// take records a read that the last step has accepted, and how much was committed then.
func (r *readers) take(s *testServer, committed raft.Index) error {
	if s.out.Reading == 0 {
		return nil
	}
	if !servesReads(s) || s.out.Reading != r.taken+1 {
		return fmt.Errorf("reads: %v takes read %d after %d", s.ID(), s.out.Reading, r.taken)
	}
	r.taken++
	r.waiting = append(r.waiting, pendingRead{number: r.taken, mustSee: committed})
	return nil
}

// judge checks the reads that the last step answers or drops.
func (r *readers) judge(s *testServer) error {
	if through := s.out.ReadThrough; through != 0 {
		if len(r.waiting) == 0 || through < r.waiting[0].number || through > r.taken {
			return fmt.Errorf("reads: %v answers read %d, which does not wait", s.ID(), through)
		}
		if s.out.ReadIndex > s.CommitIndex() {
			return fmt.Errorf("reads: %v reads index %d, which is not committed",
				s.ID(), s.out.ReadIndex)
		}
		for len(r.waiting) > 0 && r.waiting[0].number <= through {
			if read := r.waiting[0]; s.out.ReadIndex < read.mustSee {
				return fmt.Errorf("stale read: %v reads index %d, when %d was committed",
					s.ID(), s.out.ReadIndex, read.mustSee)
			}
			r.waiting = r.waiting[1:]
		}
	}
	if s.out.DropReads {
		if len(r.waiting) == 0 {
			return fmt.Errorf("reads: %v drops reads, and none waits", s.ID())
		}
		r.waiting = nil
	}
	if !servesReads(s) && len(r.waiting) > 0 {
		return fmt.Errorf("reads: %v leads no more, and read %d waits for ever",
			s.ID(), r.waiting[0].number)
	}
	return nil
}

// readAcrossRestart delays the response to a follower's read until the follower has restarted, the
// cluster has moved on, and another read waits.
func (c *cluster) readAcrossRestart(s *testServer, pick chance) error {
	var late []envelope
	hold := func() error {
		err := rush(c, pick)
		c.inFlight = slices.DeleteFunc(c.inFlight, func(m envelope) bool {
			if m.Type == raft.ReadIndexResponse {
				late = append(late, m)
			}
			return m.Type == raft.ReadIndexResponse
		})
		return err
	}
	read := func() error { return c.read(s.ID()) }
	for _, step := range []func() error{
		read, hold, hold, hold,
		func() error { return c.crash(s.ID()) },
		func() error { return c.restart(s.ID()) },
		func() error { return proposeAny(c, pick) },
		hold, hold, hold, hold, read,
	} {
		if err := step(); err != nil && !errors.Is(err, errInapplicable) {
			return err
		}
	}
	c.inFlight = append(late, c.inFlight...)
	return nil
}
