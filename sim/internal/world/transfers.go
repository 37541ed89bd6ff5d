package world

import (
	"cmp"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/fault"
	"raftkv/sim/internal/world/server"
)

// transfers requests the leadership transfers that faults specify, and tracks their results.
type transfers struct {
	*environment
	cluster *cluster
	events  *clientEvents
	faults  *fault.Timeline
	driver  driver

	requested []transfer // transfers requested by configured faults, not by the nemesis
}

// transfer is a requested leadership transfer. It is over once a later term has a leader. It fails
// if this takes longer than two election timeouts: one to catch up, and one to win (§3.10).
type transfer struct {
	fault     int // the index of the fault that requests it
	successor raft.ServerID
	term      raft.Term // the term of the old leader
	deadline  vtime.Time
	over      bool // there is a leader in a later term
	succeeded bool // the successor became that leader before the deadline
}

func (ts *transfers) reset(
	env *environment, c *cluster, events *clientEvents, faults *fault.Timeline, d driver,
) {
	*ts = transfers{
		environment: env, cluster: c, events: events, faults: faults, driver: d,
		requested: ts.requested[:0],
	}
}

// transferTimeout returns how long each half of a leadership transfer may take.
func (c *Config) transferTimeout() vtime.Duration {
	return cmp.Or(c.longestElection(), vtime.Second)
}

// request sends the transfer request of the i-th fault to the leader, which must exist. The leader
// handles it as soon as it is free.
func (ts *transfers) request(i int, successor raft.ServerID) {
	leader := ts.cluster.leader()
	ts.events.schedule(&clientEvent{kind: TransferRequested, server: leader, peer: successor}, 0)
	if i >= len(ts.config.Faults) {
		return // the results of the nemesis's transfers are not reported
	}
	now := ts.recorder.Now()
	timeout := ts.config.transferTimeout()
	ts.requested = append(ts.requested, transfer{
		fault: i, successor: successor, term: ts.cluster.servers[leader].Term(),
		deadline: now.Add(2 * timeout),
	})
	if ts.faults.IsActive(i) {
		ts.queue.Push(vtime.Event{Key: endKey(i, now.Add(timeout))})
	}
}

// onRequest passes a transfer request to the leader, unless the leader has crashed in the meantime.
func (ts *transfers) onRequest(leader, successor raft.ServerID) {
	s := &ts.cluster.servers[leader]
	if s.State() == server.Down {
		return
	}
	s.TransferLeadership(successor)
	ts.driver.execute(s)
}

// checkProgress ends the transfers for which there is now a leader in a later term.
func (ts *transfers) checkProgress() {
	leader := ts.cluster.leader()
	for i := range ts.requested {
		t := &ts.requested[i]
		if t.over || leader == raft.None || ts.cluster.servers[leader].Term() <= t.term {
			continue
		}
		t.over = true
		t.succeeded = leader == t.successor && ts.recorder.Now() < t.deadline
		if ts.faults.End(t.fault) { // another fault may be waiting for this one
			ts.driver.applyFaults()
		}
	}
}
