package guest

import (
	"raftkv/raft"
	api "raftkv/sim/guest/api"
)

// The types that every implementation uses. [raftkv/sim/guest/api] defines and documents all names
// in this file.
type (
	Protocol = api.Protocol // describes an implementation
	Start    = api.Start    // the parameters with which a server starts
	Setting  = api.Setting  // a value that a scenario passes to an implementation
	Words    = api.Words    // a protocol's terminology
	Failure  = api.Failure  // a failed assertion
)

// The types of an implementation that uses the simulator's messages and disk format.
type (
	Guest       = api.Guest       // one server's instance of a protocol
	View        = api.View        // the state that the simulator can see
	Rules       = api.Rules       // validates the steps of a guest
	Holder      = api.Holder      // a guest that chooses which messages wait for the disk
	Copier      = api.Copier      // a guest that can clone itself
	Stateful    = api.Stateful    // a guest that encodes its significant state
	Acceptor    = api.Acceptor    // a guest that stores a value per slot, as in Paxos
	Acceptance  = api.Acceptance  // a value that an Acceptor has accepted
	Program     = api.Program     // a guest with a clock, timers, and threads
	Answer      = api.Answer      // a Program's reply to a proposal
	Snapshotter = api.Snapshotter // a Program that decides when to take snapshots
	Stalls      = api.Stalls      // delays the threads of a Program
	Statement   = api.Statement   // where a thread can stall
)

// The types of an implementation that has its own messages and disk format.
type (
	BlackBox  = api.BlackBox  // one server's instance of a protocol
	Host      = api.Host      // its clock, network, disk, and state machine
	Describer = api.Describer // decodes its messages for a report
)

// A WholeServer describes a black box that is a complete server program.
//
// Deprecated: WholeServer is internal to the simulator, and gains no further fields.
type WholeServer = api.WholeServer

// Own is the protocol name of raftkv/raft, the built-in implementation, which is not a guest.
const Own = api.Own

// Register makes a protocol available under its name. Call it from an init function, because all
// protocols must be registered before any run starts. It panics if the name is empty or taken.
func Register(p Protocol) { api.Register(p) }

// Named returns the protocol with the given name, and reports whether it exists.
func Named(name string) (p Protocol, known bool) { return api.Named(name) }

// Names returns [Own], followed by the names of the registered protocols.
func Names() []string { return api.Names() }

// File loads the protocol at path; see [IsPath].
func File(path string) (Protocol, error) { return api.File(path) }

// IsFile reports whether a protocol name is the path of a WebAssembly module.
func IsFile(name string) bool { return api.IsFile(name) }

// IsPath reports whether a protocol name is the path of a module, a directory, or a description.
func IsPath(name string) bool { return api.IsPath(name) }

// RegisterFiles sets the function that loads protocols from files.
func RegisterFiles(open func(path string) (Protocol, error)) { api.RegisterFiles(open) }

// RegisterDirectories sets the function that compiles a directory to a WebAssembly module.
func RegisterDirectories(build func(dir string) (module string, err error)) {
	api.RegisterDirectories(build)
}

// AppendMemory appends a deep encoding of value to b, without the struct fields listed in except.
func AppendMemory(b []byte, value any, except ...string) []byte {
	return api.AppendMemory(b, value, except...)
}

// FillMatchTerms completes the acknowledgments in out that have a MatchIndex but no MatchTerm.
func FillMatchTerms(g Guest, v *View, out *raft.Output) { api.FillMatchTerms(g, v, out) }

// IsDescription reports whether a protocol name is the path of the description of a whole server.
//
// Deprecated: IsDescription is internal to the simulator. Use [IsPath] to recognize a path.
func IsDescription(name string) bool { return api.IsDescription(name) }

// RegisterDescriptions sets the function that loads a description file and compiles its server.
//
// Deprecated: RegisterDescriptions is internal to the simulator.
func RegisterDescriptions(open func(path string) (Protocol, error)) {
	api.RegisterDescriptions(open)
}

// RegisterLabs is like [RegisterDirectories] for solutions of the MIT lab.
//
// Deprecated: RegisterLabs is internal to the simulator.
func RegisterLabs(build func(dir string) (module string, err error)) { api.RegisterLabs(build) }
