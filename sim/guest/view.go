// Package guest runs other consensus implementations in the simulator, with the same clients,
// network, disks, faults, and checks as raftkv/raft. Such an implementation is called a guest.
//
// Like raftkv/raft, a guest is a deterministic state machine. It never accesses a real clock, disk,
// network, or source of randomness. It receives each event as a [raft.Input] and describes the
// resulting actions in a [raft.Output].
//
// To add an implementation, implement [Guest] and pass a [Protocol] to [Register]. A scenario with
// protocol = "NAME" then runs it on all servers. [Holder], [Acceptor], [Program], [Snapshotter],
// [Copier], and [Stateful] are optional interfaces.
//
// An implementation can instead run as a [BlackBox], with its own messages and disk format. That
// needs much less adapter code, but fewer checks apply.
//
// Most names in this package are defined and documented in [raftkv/sim/guest/api].
package guest

import "raftkv/raft"

// ViewOf returns the view of a raftkv/raft node.
func ViewOf(n *raft.Node) View {
	return View{
		Role: n.Role(), Leader: n.Leader(), HardState: n.Hard(),
		First:      n.FirstIndex(),
		Last:       raft.LogState{Index: n.LastIndex(), Term: n.LastTerm()},
		Commit:     raft.LogState{Index: n.CommitIndex(), Term: n.CommitTerm()},
		Snapshot:   n.Snapshot().LogState,
		Membership: n.Membership(), Changing: n.IsChanging(),
	}
}
