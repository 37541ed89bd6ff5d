package raft_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftkv/raft"
)

// chance makes the choices of a schedule: it returns a number from 0 to n-1.
type chance func(label string, n int) int

// action is one event in a cluster, with randomized details. An action of weight 4 is tried four
// times as often as one of weight 1.
type action struct {
	name   string
	weight int
	do     func(*cluster, chance) error
}

// actions starts with the most useful actions, because rapid prefers those.
var actions = []action{
	{"rush", 8, rush},
	{"deliver", 4, deliverAny},
	{"persist", 4, persistAny},
	{"elect", 2, electAny},
	{"usurp", 1, usurpAny},
	{"election timeout", 3, electionTimeoutAny},
	{"propose", 2, proposeAny},
	{"read", 3, readAny},
	{"restart", 2, restartAny},
	{"wait", 2, waitAny},
	{"heartbeat timeout", 2, heartbeatTimeoutAny},
	{"timeout", 2, timeoutAny},
	{"transfer", 1, transferAny},
	{"snapshot", 2, snapshotAny},
	{"join", 1, joinAny},
	{"change", 3, changeAny},
	{"replace", 1, replaceAny},
	{"strand", 1, strandAny},
	{"crash", 1, crashAny},
	{"reboot", 1, rebootAny},
	{"damage", 1, damageAny},
	{"rivals", 2, rivalsStand},
	{"duplicate", 1, duplicateAny},
	{"drop", 1, dropAny},
	{"cut", 1, cutAny},
	{"cut links", 1, cutLinksAny},
	{"heal", 1, heal},
	{"snapshot file", 2, snapshotFileAny},
	{"lag", 1, lagAny},
	{"unreachable", 1, unreachableAny},
}

// rush simulates a healthy network: all disks sync, and the messages in flight arrive in order.
func rush(c *cluster, _ chance) error {
	for _, s := range c.servers {
		if hasWrites(s) {
			if err := c.persist(s.ID(), len(s.disk.pending)); err != nil {
				return err
			}
		}
	}
	for range len(c.inFlight) {
		if err := c.deliver(0); err != nil {
			return err
		}
	}
	return nil
}

// deliverAny delivers up to four messages, in any order.
func deliverAny(c *cluster, pick chance) error {
	if len(c.inFlight) == 0 {
		return errInapplicable
	}
	for range 1 + pick("more", 4) {
		if len(c.inFlight) == 0 {
			break
		}
		if err := c.deliver(pick("message", len(c.inFlight))); err != nil {
			return err
		}
	}
	return nil
}

func persistAny(c *cluster, pick chance) error {
	return c.any(pick, hasWrites, func(s *testServer) error {
		return c.persist(s.ID(), 1+pick("writes", len(s.disk.pending)))
	})
}

func proposeAny(c *cluster, pick chance) error {
	c.proposed++ // make each command unique
	return c.any(pick, leads, func(s *testServer) error {
		return c.propose(s.ID(), fmt.Sprint("c", c.proposed))
	})
}

func electionTimeoutAny(c *cluster, pick chance) error {
	return c.any(pick, isUp, func(s *testServer) error {
		return c.timeout(s.ID(), raft.ElectionTimer)
	})
}

func heartbeatTimeoutAny(c *cluster, pick chance) error {
	return c.any(pick, leads, func(s *testServer) error {
		return c.timeout(s.ID(), raft.HeartbeatTimer)
	})
}

// electAny simulates the usual case without a leader: time passes, and a server starts an election
// in a healthy network.
func electAny(c *cluster, pick chance) error {
	if c.timed {
		if err := c.wait(pick("ticks", minElection+maxDrift)); err != nil {
			return err
		}
	}
	if err := electionTimeoutAny(c, pick); err != nil {
		return err
	}
	for range pick("rushes", 6) {
		if err := rush(c, pick); err != nil {
			return err
		}
	}
	return nil
}

// usurpAny causes most stale reads. A leader receives responses late and is isolated, the other
// servers elect a new leader, and clients read from both.
func usurpAny(c *cluster, pick chance) error {
	if !c.timed {
		return errInapplicable
	}
	return c.any(pick, leads, func(s *testServer) error {
		return inTurn(
			func() error { return c.timeout(s.ID(), raft.HeartbeatTimer) },
			func() error { return rush(c, pick) },
			func() error { return waitAny(c, pick) },
			func() error { return c.deliverTo(s.ID()) },
			func() error { return c.isolate(s.ID()) },
			func() error { return electAny(c, pick) },
			c.stabilize,
			c.readOfAll,
		)
	})
}

// inTurn makes several events happen in order. It skips those that cannot happen.
func inTurn(things ...func() error) error {
	for _, happen := range things {
		if err := happen(); err != nil && !errors.Is(err, errInapplicable) {
			return err
		}
	}
	return nil
}

func (c *cluster) isolate(id raft.ServerID) error {
	alone := raft.SetOf(id)
	c.partition([]raft.ServerSet{alone, ^alone})
	return nil
}

func (c *cluster) readOfAll() error {
	for _, s := range c.servers {
		if servesReads(s) {
			if err := c.read(s.ID()); err != nil {
				return err
			}
		}
	}
	return nil
}

// deliverTo delivers all messages in flight to a server.
func (c *cluster) deliverTo(id raft.ServerID) error {
	for i := 0; i < len(c.inFlight); {
		if c.inFlight[i].To != id {
			i++
			continue
		}
		if err := c.deliver(i); err != nil {
			return err
		}
	}
	return nil
}

// timeoutAny makes any timer of any server expire, whether it was armed or not.
func timeoutAny(c *cluster, pick chance) error {
	timer := raft.ElectionTimer + raft.Timer(pick("timer", int(raft.TimerCount-1)))
	return c.any(pick, isUp, func(s *testServer) error { return c.timeout(s.ID(), timer) })
}

func waitAny(c *cluster, pick chance) error {
	if !c.timed {
		return errInapplicable
	}
	return c.wait(1 << pick("ticks", 4))
}

func readAny(c *cluster, pick chance) error {
	return c.any(pick, servesReads, func(s *testServer) error {
		if !leads(s) && pick("across a restart", 2) == 1 {
			return c.readAcrossRestart(s, pick)
		}
		for range 1 + pick("reads", 3) {
			if err := c.read(s.ID()); err != nil {
				return err
			}
		}
		return nil
	})
}

// transferAny asks a leader to transfer leadership to any server, including itself.
func transferAny(c *cluster, pick chance) error {
	return c.any(pick, leads, func(s *testServer) error {
		return c.transfer(s.ID(), raft.ServerID(1+pick("successor", len(c.servers))))
	})
}

func snapshotAny(c *cluster, pick chance) error {
	return c.any(pick, isUp, func(s *testServer) error { return c.snapshot(s.ID()) })
}

func dropAny(c *cluster, pick chance) error {
	if len(c.inFlight) == 0 {
		return errInapplicable
	}
	return c.drop(pick("message", len(c.inFlight)))
}

func duplicateAny(c *cluster, pick chance) error {
	if len(c.inFlight) == 0 {
		return errInapplicable
	}
	return c.duplicate(pick("message", len(c.inFlight)))
}

func crashAny(c *cluster, pick chance) error {
	return c.any(pick, isUp, func(s *testServer) error { return c.crash(s.ID()) })
}

func restartAny(c *cluster, pick chance) error {
	return c.any(pick, isDown, func(s *testServer) error { return c.restart(s.ID()) })
}

func rebootAny(c *cluster, pick chance) error {
	return c.any(pick, isUp, func(s *testServer) error {
		if err := c.crash(s.ID()); err != nil {
			return err
		}
		return c.restart(s.ID())
	})
}

// damageAny makes a server restart after its disk has lost part of the log. That is always safe,
// but a cluster with several such servers may have no leader, so there is mostly one at a time.
func damageAny(c *cluster, pick chance) error {
	lacks := func(s *testServer) bool { return s.Hard().Lacks != (raft.Loss{}) }
	if slices.ContainsFunc(c.servers, lacks) && pick("another", 30) > 0 {
		return errInapplicable
	}
	return c.any(pick, isUp, func(s *testServer) error {
		return inTurn(
			func() error { return c.crash(s.ID()) },
			func() error {
				last := int(lastOn(s.disk.durable))
				return c.damage(s.ID(), raft.Index(max(0, last-1-pick("entries", last+1))))
			},
			func() error { return c.restart(s.ID()) },
		)
	})
}

// rivalsStand causes split votes: several servers start elections at the same time, their messages
// cross, and some of them restart in between.
func rivalsStand(c *cluster, pick chance) error {
	for range len(c.servers) {
		if err := electionTimeoutAny(c, pick); err != nil {
			return err
		}
	}
	for range pick("turns", 8*len(c.servers)) {
		turn := [...]func(*cluster, chance) error{
			deliverAny, persistAny, deliverAny, persistAny, deliverAny, rebootAny,
		}[pick("turn", 6)]
		if err := turn(c, pick); err != nil && !errors.Is(err, errInapplicable) {
			return err
		}
	}
	return nil
}

func isUp(s *testServer) bool      { return !s.down }
func isDown(s *testServer) bool    { return s.down }
func leads(s *testServer) bool     { return !s.down && s.Role() == raft.Leader }
func hasWrites(s *testServer) bool { return !s.down && len(s.disk.pending) > 0 }

// any applies an event to a random server for which it is possible.
func (c *cluster) any(pick chance, eligible func(*testServer) bool, do func(*testServer) error) error {
	var some []*testServer
	for _, s := range c.servers {
		if eligible(s) {
			some = append(some, s)
		}
	}
	if len(some) == 0 {
		return errInapplicable
	}
	return do(some[pick("server", len(some))])
}

// cutAny partitions the network in two.
func cutAny(c *cluster, pick chance) error {
	all := raft.Servers(len(c.servers))
	side := all & raft.ServerSet(pick("side", 1<<(len(c.servers)+1)))
	c.partition([]raft.ServerSet{side, all &^ side})
	return nil
}

// cutLinksAny cuts some links, each in one direction.
func cutLinksAny(c *cluster, pick chance) error {
	one := func() raft.ServerID { return raft.ServerID(1 + pick("server", len(c.servers))) }
	var links []link
	for range 1 + pick("links", 2*len(c.servers)) {
		links = append(links, link{from: one(), to: one()})
	}
	c.cut(links)
	return nil
}

func heal(c *cluster, _ chance) error {
	c.cut(nil)
	c.partition(nil)
	return nil
}

// flavour selects the extensions of Figure 2 that the servers of a cluster use.
type flavour int

const (
	figure2  flavour = iota
	changing         // servers join and leave, as in the next two
	mixed            // PreVote and CheckQuorum vary by server
	leases           // leases on most servers, and CheckQuorum on all
	flavours
)

// clusterOf generates a cluster of 3 to 5 servers.
func clusterOf(pick chance, f flavour) *cluster {
	c := newCluster(3+pick("servers", 3), raft.Options{})
	c.notices = true
	c.flavour = f
	for _, s := range c.servers {
		s.clock.drift = driftOf(pick)
		c.give(s.ID(), optionsFor(pick, f))
	}
	return c
}

func driftOf(pick chance) int { return pick("drift", 2*maxDrift+1) - maxDrift }

// optionsFor generates the options of a server in a cluster of the given kind.
func optionsFor(pick chance, f flavour) raft.Options {
	o := limitsOf(pick)
	if f >= mixed {
		o.PreVote = pick("PreVote", 2) == 1
		o.CheckQuorum = f == leases || pick("CheckQuorum", 2) == 1
		o.FollowerReads = pick("FollowerReads", 2) == 1
		o.LeaseReads = f == leases && pick("LeaseReads", 4) > 0
	}
	return o
}

// limitsOf generates the limits. With small batches and short pipelines, logs differ for longer.
func limitsOf(pick chance) raft.Options {
	one := func(label string, of ...int) int { return of[pick(label, len(of))] }
	return raft.Options{
		BatchMax:        one("batch", 1, 2, raft.DefaultBatchMax),
		InflightMax:     one("in flight", 1, 2, raft.DefaultInflightMax),
		InflightBytes:   one("bytes in flight", 0, 3),
		ProposalsMax:    one("proposals", 0, 4),
		SnapshotChunk:   one("chunk", 0, 7, 30),
		TrailingEntries: one("trailing", 0, 2, 100),
		RetainedMax:     one("retained", 0, 1, 3),
	}
}

// TestProperties runs random events in random order. After every step it checks the invariants of
// the node, that no message left too early, and Figure 3. See sim/docs/testing/properties.md.
func TestProperties(t *testing.T) {
	checkSchedules(t, func(t *rapid.T) {
		pick := func(label string, n int) int { return rapid.IntRange(0, n-1).Draw(t, label) }
		c := recordedCluster(pick, flavour(pick("flavour", int(flavours))), injectedBug)
		const rounds = 40 // one round, about 30 actions, is too short for Figure 8
		for range rounds {
			t.Repeat(rapidActions(c, pick))
		}
	})
}

// rapidActions returns the actions in the form that rapid wants. An action that cannot happen does
// nothing: rapid would fail the test after too many skipped actions.
func rapidActions(c *cluster, pick chance) map[string]func(*rapid.T) {
	all := make(map[string]func(*rapid.T))
	for _, a := range actions {
		for range a.weight {
			all[fmt.Sprintf("%02d %s", len(all)+1, a.name)] = func(t *rapid.T) {
				if err := c.perform(a, pick); err != nil {
					t.Fatal(clusterError{err, c})
				}
			}
		}
	}
	return all
}
