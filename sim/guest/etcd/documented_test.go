package etcd

import (
	"fmt"
	"slices"
	"testing"

	etcd "go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// The tests in this file demonstrate behaviors of the library through its own API, without the
// simulator. They use RawNodes, the loop from the library's documentation, and instant message
// delivery.

// A replica is a RawNode with AsyncStorageWrites, together with the application's state.
type replica struct {
	*etcd.RawNode
	disk    *etcd.MemoryStorage // survives a crash
	writes  []*pb.Message       // queued for the append thread
	applied []string
	reads   []etcd.ReadState
}

type replicas struct {
	config    etcd.Config
	nodes     [4]*replica
	slow      uint64 // the replica whose append thread is stalled, or 0
	holdVotes bool   // hold vote requests until earlier writes are durable
	drop      func(m *pb.Message) bool
}

func startReplicas(config etcd.Config, voters ...uint64) *replicas {
	r := &replicas{config: config}
	for _, id := range voters {
		disk := etcd.NewMemoryStorage()
		must(disk.ApplySnapshot(&pb.Snapshot{Metadata: &pb.SnapshotMetadata{
			Index: new(uint64(0)), Term: new(uint64(0)), ConfState: &pb.ConfState{Voters: voters},
		}}))
		r.start(id, disk)
	}
	return r
}

func (r *replicas) start(id uint64, disk *etcd.MemoryStorage) {
	config := r.config
	config.ID = id
	config.Storage = disk
	config.AsyncStorageWrites = true
	config.ElectionTick = 10
	config.HeartbeatTick = 1
	config.MaxSizePerMsg = 1 << 20
	config.MaxInflightMsgs = 16
	node, err := etcd.NewRawNode(&config)
	must(err)
	r.nodes[id] = &replica{RawNode: node, disk: disk}
}

// settle runs the replicas until they are idle.
func (r *replicas) settle() {
	for busy := true; busy; {
		busy = false
		for id, n := range r.nodes {
			for n != nil && n.HasReady() {
				busy = true
				r.handle(n, n.Ready())
			}
			if n != nil && uint64(id) != r.slow && len(n.writes) > 0 {
				busy = true
				r.sync(n)
			}
		}
	}
}

func (r *replicas) handle(n *replica, ready etcd.Ready) {
	n.reads = append(n.reads, ready.ReadStates...)
	var requests []*pb.Message
	for _, m := range ready.Messages {
		switch {
		case m.GetTo() == etcd.LocalAppendThread:
			n.writes = append(n.writes, m)
		case m.GetTo() == etcd.LocalApplyThread:
			for _, e := range m.Entries {
				n.applied = append(n.applied, fmt.Sprintf("%d: %q of term %d", e.GetIndex(), e.Data, e.GetTerm()))
			}
			r.send(m.Responses)
		case r.holdVotes && m.GetType() == pb.MsgVote:
			requests = append(requests, m)
		default:
			r.send([]*pb.Message{m})
		}
	}
	if len(requests) > 0 {
		last := n.writes[len(n.writes)-1]
		last.Responses = append(last.Responses, requests...)
	}
}

// sync performs the writes queued for n's append thread.
func (r *replicas) sync(n *replica) {
	writes := n.writes
	n.writes = nil
	for _, m := range writes {
		if m.GetTerm() != 0 {
			must(n.disk.SetHardState(&pb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}))
		}
		must(n.disk.Append(m.Entries))
		r.send(m.Responses)
	}
}

func (r *replicas) send(messages []*pb.Message) {
	for _, m := range messages {
		if r.drop == nil || !r.drop(m) {
			_ = r.nodes[m.GetTo()].Step(m) // an error means that the node ignored the message
		}
	}
}

// TestATermIsLedTwice checks that a server can be leader twice in one term. With
// AsyncStorageWrites, a Ready contains the vote requests alongside the write of the candidate's own
// vote, and the documentation does not require them to wait for that write. A candidate that sends
// them immediately can become leader before its term is durable. If it then crashes, it can win the
// same term again with a different log, and replicas apply different entries. Holding the requests
// prevents this.
func TestATermIsLedTwice(t *testing.T) {
	secondEntries := func(holds bool) (on2, on3 string) {
		r := startReplicas(etcd.Config{}, 1, 2, 3)
		r.holdVotes = holds
		// Replica 1 has a stalled disk, and its entries reach only replica 2.
		r.slow = 1
		r.drop = func(m *pb.Message) bool {
			return m.GetType() == pb.MsgApp && m.GetFrom() == 1 && m.GetTo() == 3
		}
		must(r.nodes[1].Campaign())
		r.settle()
		_ = r.nodes[1].Propose([]byte("old")) // fails if replica 1 is not the leader
		r.settle()
		// Replica 1 crashes with an empty disk, restarts, and starts an election.
		r.start(1, r.nodes[1].disk)
		r.slow = 0
		r.drop = nil
		must(r.nodes[1].Campaign())
		r.settle()
		must(r.nodes[1].Propose([]byte("new")))
		r.settle()
		return r.nodes[2].applied[1], r.nodes[3].applied[1]
	}
	if on2, on3 := secondEntries(false); on2 != `2: "old" of term 1` || on3 != `2: "new" of term 1` {
		t.Errorf("replica 2 has applied %s and replica 3 %s; the finding no longer reproduces", on2, on3)
	}
	if on2, on3 := secondEntries(true); on2 != on3 {
		t.Errorf("with vote requests held, replica 2 has applied %s and replica 3 %s", on2, on3)
	}
}

// TestALeaseOutlastsItsVotes checks that a lease read (ReadOnlyLeaseBased) can be stale even
// without clock drift. Every ElectionTick ticks, a leader checks whether it has heard from a
// majority since the previous check. It can therefore serve reads for almost 2*ElectionTick ticks
// after the last message, but the other servers can elect a new leader sooner.
func TestALeaseOutlastsItsVotes(t *testing.T) {
	r := startReplicas(etcd.Config{
		PreVote: true, CheckQuorum: true, ReadOnlyOption: etcd.ReadOnlyLeaseBased,
	}, 1, 2, 3)
	must(r.nodes[1].Campaign())
	r.settle()
	cut := false
	r.drop = func(m *pb.Message) bool {
		return cut && m.GetFrom() <= 3 && m.GetFrom() != m.GetTo() && (m.GetFrom() == 1 || m.GetTo() == 1)
	}
	var next *replica // the successor of replica 1
	for tick := 1; next == nil; tick++ {
		for _, n := range r.nodes[1:] {
			n.Tick()
			r.settle()
			if n != r.nodes[1] && n.BasicStatus().RaftState == etcd.StateLeader {
				next = n
			}
		}
		cut = tick > 10 // replica 1 has just passed a quorum check and heard from the others again
	}
	must(next.Propose([]byte("new")))
	r.settle()
	committed := next.BasicStatus().GetCommit()
	r.nodes[1].ReadIndex([]byte("read"))
	r.settle()
	if !slices.ContainsFunc(r.nodes[1].reads, func(s etcd.ReadState) bool { return s.Index < committed }) {
		t.Errorf("replica 1 has read states %v and entry %d is committed; the finding no longer reproduces",
			r.nodes[1].reads, committed)
	}
}

// TestAServerAloneReadsTooEarly checks that a sole voter answers ReadIndex immediately, even before
// it has committed an entry in its term. After a crash, the commit index on its disk may be stale.
func TestAServerAloneReadsTooEarly(t *testing.T) {
	r := startReplicas(etcd.Config{}, 1)
	must(r.nodes[1].Campaign())
	r.settle()
	must(r.nodes[1].Propose([]byte("new")))
	r.slow = 1
	r.settle()
	r.sync(r.nodes[1]) // the entry becomes durable, which commits it
	r.settle()         // the entry is applied, but the commit index is not yet durable
	applied := uint64(len(r.nodes[1].applied))
	if last := r.nodes[1].applied[applied-1]; last != `2: "new" of term 1` {
		t.Fatalf("applied last is %s", last)
	}
	r.start(1, r.nodes[1].disk)
	must(r.nodes[1].Campaign())
	r.settle()
	r.sync(r.nodes[1]) // persist the replica's own vote
	r.nodes[1].ReadIndex([]byte("read"))
	r.settle()
	if got := r.nodes[1].reads; len(got) != 1 || got[0].Index >= applied {
		t.Errorf("got read states %v after applying entry %d; the finding no longer reproduces", got, applied)
	}
}
