package server

import (
	raft "raftkv/raft/api"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world/disk"
	"raftkv/sim/record"
)

// A Machine is what lies below a server's process: its connections and its files.
type Machine interface {
	// NotifyRefused reports that the server's message m has reached a machine without a process.
	NotifyRefused(m *raft.Message)
	// ResetConnections returns the messages that the machine sends after a crash.
	ResetConnections() []raft.Message
	// ConnectionOf tells apart the connections on which one peer's messages arrive.
	ConnectionOf(m *raft.Message) uint32
	// CarriesData reports whether a message with the given name is from the process.
	CarriesData(message string) bool

	// LosePower discards the unsynced changes of a server that is down, and records what is lost.
	LosePower()
	// SetDiskCondition applies the active faults to the disk.
	SetDiskCondition(c disk.Condition)
	// IsDamagedBy reports whether a fault may destroy data, and Damage injects such a fault. For
	// LoseDisk, the server must be down. If file is not "", it is a pattern for the damaged file.
	IsDamagedBy(do record.Verb) bool
	Damage(do record.Verb, file string)
	// DecideSync decides whether the sync of the last write fails in a way that does damage.
	DecideSync(damage DamageSource)
	// Files describes the files of a black box.
	Files() []disk.FileInfo

	// startText returns the text of the Started record.
	startText() string
}

// A DamageSource decides on random damage.
type DamageSource interface {
	// Hits reports whether a fault with the given probability hits a server now.
	Hits(do record.Verb, id raft.ServerID, odds random.Ratio) bool
}

// Machine returns the machine of a server that has started.
func (s *Server) Machine() Machine { return s.machine }

// A modelMachine is the [Machine] of a protocol that uses the simulator's disk and network. It has
// no connections, every crash loses its unsynced writes, and a failed sync stops the server.
type modelMachine struct{ s *Server }

func (modelMachine) NotifyRefused(*raft.Message)         {}
func (modelMachine) ResetConnections() []raft.Message    { return nil }
func (modelMachine) ConnectionOf(*raft.Message) uint32   { return 0 }
func (modelMachine) CarriesData(string) bool             { return true }
func (modelMachine) LosePower()                          {}
func (m modelMachine) SetDiskCondition(c disk.Condition) { m.s.disk.SetCondition(c) }
func (modelMachine) IsDamagedBy(do record.Verb) bool     { return do.DamagesDisk() }
func (modelMachine) DecideSync(DamageSource)             {}
func (m modelMachine) Files() []disk.FileInfo            { return m.s.files.List() }
func (modelMachine) startText() string                   { return "" }

func (m modelMachine) Damage(do record.Verb, _ string) {
	switch do {
	case record.LoseDisk:
		m.s.LoseDisk()
	case record.Rot:
		m.s.FlipDiskBit()
	case record.LoseWrite:
		m.s.FaultNextWrite(disk.LostWrite)
	case record.Misdirect:
		m.s.FaultNextWrite(disk.MisdirectedWrite)
	}
}

// A fileDamage says how far the faults of a disk have affected a [Process]. Damage ends only
// with a new disk, because the simulator cannot see whether a server has repaired its files.
type fileDamage uint8

const (
	filesAtRisk  fileDamage = iota + 1 // a fault was injected, but has had no effect yet
	callFailed                         // a call of the last process has failed
	filesDamaged                       // a file may be corrupt
)

// HasFilesAtRisk reports whether a fault was injected into the disk of a [Process].
func (s *Server) HasFilesAtRisk() bool { return s.fileDamage >= filesAtRisk }

// IsExcusedByDisk reports whether such a fault has damaged a file, or has failed a call of a
// process that is still running.
func (s *Server) IsExcusedByDisk() bool {
	return s.fileDamage == filesDamaged || (s.HasFailedCall() && s.state != Down)
}

// HasFailedCall reports whether the files are intact, but a call of the last process has failed.
func (s *Server) HasFailedCall() bool { return s.fileDamage == callFailed }

// ForgetDamage reports to a server that its disk has been replaced.
func (s *Server) ForgetDamage() { s.fileDamage = 0 }

// HasExited reports whether the last process has ended by itself.
func (s *Server) HasExited() bool { return s.exitStatus != "" }
