package frozen

import "strings"

// The strings in the records of whole servers.
const (
	// WholeServer is the text of a Started record. WholeServerStale replaces it if reads may be
	// stale.
	WholeServer      = "whole server"
	WholeServerStale = "whole server with stale reads"
	// Workload is the text of the Started record of a workload program's machine, and the name of
	// the assertion that the program succeeds. OnlyWorkload replaces the text if the servers get no
	// other requests.
	Workload     = "workload"
	OnlyWorkload = "workload without clients"
	// ForbiddenOutput is the name of the assertion that no line matches the key of that name.
	ForbiddenOutput = "forbidden_output"
	// LocalRead is the text of the Submitted record of a get of a server's own copy.
	LocalRead = "local"
	// FileWrite is the text of a Written record for a write. Other file calls have their own.
	FileWrite = "write"
	// SegmentData is the name of a TCP segment that carries data. Others control a connection.
	SegmentData = "data"
	// SegmentReset is the name of a segment that aborts a connection.
	SegmentReset = "RST"
	// ProbeKey is the key that the operator writes to see whether the cluster makes progress.
	ProbeKey = "simprobe"
	// FreshKey is a key that the operator first writes after its final reads.
	FreshKey = "simfresh"
	// FreshList is a list to which the operator first appends after its final reads.
	FreshList = "simlist"
	// PreloadPrefix precedes the number of each key that the operator writes before the faults.
	PreloadPrefix = "simload"
)

// A Store describes the store of a server, as its Started record does.
type Store struct {
	IsOwn bool // the server answers clients itself, and reports no applied commands

	// IsWorkload reports that the machine is not a server, but runs a workload program.
	IsWorkload bool
}

// StoreOf decodes the text of a Started record.
func StoreOf(text string) Store {
	return Store{IsOwn: text != "", IsWorkload: text == Workload || text == OnlyWorkload}
}

// These are kinds of requests in a result. WorkloadKind precedes the name of an operation in a
// workload's history.
const (
	StateKind    = "state"
	PreloadKind  = "preload"
	WorkloadKind = "workload "
)

// IsCall reports whether a kind of request in a result is one of the operator, such as
// "actions.snapshot", and not one of the clients or the workload.
func IsCall(kind string) bool {
	isInTable := strings.Contains(kind, ".") && !strings.HasPrefix(kind, WorkloadKind)
	return isInTable || kind == StateKind || kind == PreloadKind
}
