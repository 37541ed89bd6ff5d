package etcd

import (
	"raftkv/raft"
	"raftkv/sim/guest"
)

// AppendState is for sim explore: see [guest.Stateful]. The node's state is not exported, but it
// is there to read. It leaves out what the packages count for themselves.
func (s *server) AppendState(b []byte) []byte {
	except := []string{
		"etcd.offer", "raft.callStats", "raftpb.state", "raftpb.sizeCache", "raftpb.unknownFields",
	}
	if !s.options.CheckQuorum && s.view.Role != raft.Leader {
		// The ticks so far do not matter: the election timer delivers all that are missing.
		except = append(except, "etcd.elapsed", "raft.electionElapsed")
	}
	return guest.AppendMemory(b, s, except...)
}
