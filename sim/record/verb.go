package record

import "fmt"

// Verb names the effect of a fault.
type Verb uint8

// The verbs. New ones stand at the end: their numbers are in the hashes of traces.
const (
	Crash          Verb = iota + 1 // a server loses what is not durable, and does nothing
	Pause                          // a server does nothing for a while; what arrives waits
	Partition                      // messages between the groups are lost
	Isolate                        // messages from and to a server are lost
	Cut                            // messages on a link are lost
	Restart                        // a crashed server starts again with what its disk held
	Resume                         // a paused server goes on
	Heal                           // all that is wrong with the network ends
	SlowLink                       // messages take longer
	Clog                           // messages wait until it ends
	Loss                           // messages are lost at random
	Duplicate                      // messages arrive twice at random
	SlowDisk                       // syncs take longer
	StallDisk                      // no sync is done until it ends
	SlowCPU                        // each step of a server takes time
	ClockDrift                     // a server's clock runs faster or slower
	ClockJump                      // a server's clock jumps, once
	TransferLeader                 // the leader is asked to hand over to a server, once
	AddNode                        // a new server joins, in force until the configuration has it
	RemoveNode                     // a server leaves, likewise
	ReplaceNode                    // a new server joins in the place of one that leaves
	Promote                        // a learner gets a vote
	DiskFull                       // writes fail, and the server stops
	IOError                        // syncs fail, and the server stops
	LoseDisk                       // a server loses its disk, and never serves again
	Rot                            // something changes of what a disk holds
	LoseWrite                      // the next write goes nowhere
	Misdirect                      // the next write goes to the place of another
	Stand                          // a server's election timeout runs out, once
	Demote                         // a voter becomes a learner
	PowerLoss                      // as a crash, and nothing answers for the server
	Stall                          // a thread of a server is held before a statement
	StallStore                     // a server applies nothing and reads nothing, and Raft goes on
	Reinstall                      // a server starts again with nothing on disk, under its name
	ForceCluster                   // a server is the whole cluster from now on
	RevertDisk                     // at its end, a disk is put back to what it held as it began

	// VerbCount is one more than the highest verb: the length of an array indexed by Verb.
	VerbCount
)

// verbNames are file format and must not change: scenarios and traces are read back by them.
var verbNames = [VerbCount]string{
	Crash: "crash", Pause: "pause", Partition: "partition", Isolate: "isolate", Cut: "cut",
	Restart: "restart", Resume: "resume", Heal: "heal", SlowLink: "slow_link", Clog: "clog",
	Loss: "loss", Duplicate: "duplicate", SlowDisk: "slow_disk", StallDisk: "stall_disk",
	SlowCPU: "slow_cpu", ClockDrift: "clock_drift", ClockJump: "clock_jump",
	TransferLeader: "transfer_leader", AddNode: "add_node", RemoveNode: "remove_node",
	ReplaceNode: "replace_node", Promote: "promote",
	DiskFull: "disk_full", IOError: "io_error", LoseDisk: "lose_disk", Rot: "rot",
	LoseWrite: "lose_write", Misdirect: "misdirect", Stand: "stand", Demote: "demote",
	PowerLoss: "power_loss", Stall: "stall", StallStore: "stall_store",
	Reinstall: "reinstall", ForceCluster: "force_new_cluster", RevertDisk: "revert_disk",
}

// Verbs returns all verbs in a fixed order.
func Verbs() []Verb {
	verbs := make([]Verb, 0, VerbCount-1)
	for v := Verb(1); v < VerbCount; v++ {
		verbs = append(verbs, v)
	}
	return verbs
}

// String returns the verb as scenarios write it.
func (v Verb) String() string {
	if v > 0 && v < VerbCount {
		return verbNames[v]
	}
	return fmt.Sprintf("Verb(%d)", uint8(v))
}

// ChangesMembership reports whether what the verb does is a change of the configuration (thesis
// §4).
func (v Verb) ChangesMembership() bool { return v >= AddNode && v <= Promote || v == Demote }

// TakesDown reports whether the verb stops a server, which loses all that is not durable.
func (v Verb) TakesDown() bool { return v == Crash || v == PowerLoss }

// DamagesDisk reports whether the verb takes something from a disk that was durable, or should have
// become so.
func (v Verb) DamagesDisk() bool { return v >= LoseDisk && v <= Misdirect }

// Lasts reports whether what the verb does is in force for a while, until it ends by itself or by
// its counterpart.
func (v Verb) Lasts() bool {
	switch v {
	case Restart, Resume, Heal, ClockJump, TransferLeader, Stand, Reinstall, ForceCluster:
		return false
	}
	return !v.DamagesDisk()
}

// Lasts reports whether a fault that began, and found somebody to strike, is in force until a
// [FaultEnded]. A transfer of the leadership is, if another fault may wait for its end.
func (r *Record) Lasts() bool { return r.Verb.Lasts() || r.Bound != 0 }

// StrikesLinks reports whether what the verb does is done to messages on their way.
func (v Verb) StrikesLinks() bool {
	switch v {
	case Partition, Isolate, Cut, SlowLink, Clog, Loss, Duplicate:
		return true
	}
	return false
}
