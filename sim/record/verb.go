package record

import (
	"fmt"

	"raftkv/sim/internal/names/faultverb"
)

// Verb identifies the type of a fault.
type Verb uint8

// The fault verbs. Their values never change, because trace hashes include them.
const (
	Crash          Verb = faultverb.Crash          // a server stops and loses its unsynced writes
	Pause          Verb = faultverb.Pause          // a server freezes; its inputs are queued
	Partition      Verb = faultverb.Partition      // messages between groups of servers are dropped
	Isolate        Verb = faultverb.Isolate        // messages to and from a server are dropped
	Cut            Verb = faultverb.Cut            // messages on a link are dropped
	Restart        Verb = faultverb.Restart        // a crashed server restarts from its disk
	Resume         Verb = faultverb.Resume         // a paused server continues
	Heal           Verb = faultverb.Heal           // all network faults end
	SlowLink       Verb = faultverb.SlowLink       // messages are delayed
	Clog           Verb = faultverb.Clog           // messages are held until the fault ends
	Loss           Verb = faultverb.Loss           // messages are dropped at random
	Duplicate      Verb = faultverb.Duplicate      // messages are duplicated at random
	SlowDisk       Verb = faultverb.SlowDisk       // syncs take longer
	StallDisk      Verb = faultverb.StallDisk      // no sync completes until the fault ends
	SlowCPU        Verb = faultverb.SlowCPU        // each step of a server takes extra time
	ClockDrift     Verb = faultverb.ClockDrift     // a clock runs fast or slow
	ClockJump      Verb = faultverb.ClockJump      // a server's clock jumps forward or backward
	TransferLeader Verb = faultverb.TransferLeader // the leader is asked to transfer leadership
	AddNode        Verb = faultverb.AddNode        // a server joins the cluster
	RemoveNode     Verb = faultverb.RemoveNode     // a server leaves the cluster
	ReplaceNode    Verb = faultverb.ReplaceNode    // a new server replaces an existing one
	Promote        Verb = faultverb.Promote        // a learner becomes a voter
	DiskFull       Verb = faultverb.DiskFull       // writes fail, and the server stops
	IOError        Verb = faultverb.IOError        // syncs fail, and the server stops
	LoseDisk       Verb = faultverb.LoseDisk       // a server loses its disk permanently
	Rot            Verb = faultverb.Rot            // a bit flips on a server's disk
	LoseWrite      Verb = faultverb.LoseWrite      // the next write is silently lost
	Misdirect      Verb = faultverb.Misdirect      // the next write overwrites another
	Stand          Verb = faultverb.Stand          // a server's election timer fires immediately
	Demote         Verb = faultverb.Demote         // a voter becomes a learner
	PowerLoss      Verb = faultverb.PowerLoss      // like Crash, but connections are not refused
	Stall          Verb = faultverb.Stall          // a server's thread stalls before a statement
	StallStore     Verb = faultverb.StallStore     // the state machine stalls; Raft keeps running
	Reinstall      Verb = faultverb.Reinstall      // a server restarts with an empty disk, same ID
	ForceCluster   Verb = faultverb.ForceCluster   // a server becomes a one-server cluster
	RevertDisk     Verb = faultverb.RevertDisk     // a disk is rolled back to the fault's start

	// VerbCount is one more than the highest verb: the length of an array indexed by Verb.
	VerbCount Verb = faultverb.Count
)

// Verbs returns all verbs in a fixed order.
func Verbs() []Verb {
	verbs := make([]Verb, 0, VerbCount-1)
	for v := Verb(1); v < VerbCount; v++ {
		verbs = append(verbs, v)
	}
	return verbs
}

// String returns the verb's name in scenario files.
func (v Verb) String() string {
	if v > 0 && v < VerbCount {
		return faultverb.Of(v).Name
	}
	return fmt.Sprintf("Verb(%d)", uint8(v))
}

// ChangesMembership reports whether the verb requests a membership change (thesis §4).
func (v Verb) ChangesMembership() bool { return faultverb.Of(v).Effect.ChangesMembership() }

// TakesDown reports whether the verb crashes a server, which loses all state that is not durable.
func (v Verb) TakesDown() bool { return faultverb.Of(v).Effect == faultverb.Process }

// DamagesDisk reports whether the verb destroys data that was durable or should have become
// durable.
func (v Verb) DamagesDisk() bool { return faultverb.Of(v).Effect == faultverb.Data }

// Lasts reports whether a fault with this verb stays active until it expires or is undone, as
// Restart undoes Crash. Other faults are instantaneous.
func (v Verb) Lasts() bool { return faultverb.Of(v).Span == faultverb.Lasting }

// Lasts reports whether r starts a fault that stays active until a [FaultEnded] record. r must be a
// [FaultBegan] record with Success set. A leadership transfer counts as such a fault only if
// another fault may be waiting for it to end.
func (r *Record) Lasts() bool { return r.Verb.Lasts() || r.Bound != 0 }

// StrikesLinks reports whether the verb affects messages in flight.
func (v Verb) StrikesLinks() bool {
	effect := faultverb.Of(v).Effect
	return effect == faultverb.Links || effect == faultverb.Messages
}
