package guest

import (
	"errors"
	"strings"

	"raftkv/sim/internal/names/attachment"
)

// A WholeServer describes a black box that is a complete server program. It has its own store,
// sockets, and files, and answers clients itself, so the simulator checks only what clients see.
// Only the simulator creates such protocols, from description files; see [IsDescription].
//
// Deprecated: WholeServer is internal to the simulator, and gains no further fields.
type WholeServer struct {
	Servers int // the size of the cluster, or 0 if the scenario decides

	// ElectionTimeout is the shortest election timeout, which scales the faults of a search, and
	// Startup is the time until the last server starts or joins. Both are in nanoseconds.
	ElectionTimeout, Startup int64

	Deletes     bool // clients can delete keys
	StaleReads  bool // a read may return an old value
	EveryServer bool // every server serves reads, not only the leader
	// OneJoin reports that a server is told how to join only at its first start, so that a fault
	// during that start can leave it outside the cluster.
	OneJoin bool
	// SpareStartup makes a search inject no fault until the cluster has started.
	SpareStartup bool

	//lint:ignore U1000 attachment.Slot reaches the field through its promoted method
	attached
}

// attached gives the embedded field an unexported name.
type attached = attachment.Holder

// IsDescription reports whether a protocol name is the path of a file that describes a
// [WholeServer].
//
// Deprecated: IsDescription is internal to the simulator. Use [IsPath] to recognize a path.
func IsDescription(name string) bool { return strings.HasSuffix(strings.ToLower(name), ".toml") }

// RegisterDescriptions sets the function that loads a description file and compiles its server. For
// a given path, open must always return the same protocol.
//
// Deprecated: RegisterDescriptions is internal to the simulator. Packages command and trial can run
// whole servers without it.
func RegisterDescriptions(open func(path string) (Protocol, error)) { registered.describe = open }

func openDescription(path string) (Protocol, error) {
	if registered.describe == nil {
		return Protocol{}, errors.New("this binary cannot run whole servers")
	}
	return registered.describe(path)
}
