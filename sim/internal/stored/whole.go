package stored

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
	// NotServing begins the text of an Answered record if the request could not be sent.
	NotServing = "not serving: "
	// TimedOut begins that text if the server has not responded in time.
	TimedOut = "timed out: "
	// FileWrite is the text of a Written record for a write. Other file calls have their own.
	FileWrite = "write"
	// SegmentData is the name of a TCP segment that carries data. Others control a connection.
	SegmentData = "data"
	// SegmentReset is the name of a segment that aborts a connection.
	SegmentReset = "RST"
	// ProbeKey is the key that the operator writes to see whether the cluster makes progress.
	ProbeKey = "simprobe"
)

// A Store describes the store of a server, as its Started record does.
type Store struct {
	IsOwn      bool // the server answers clients itself, and reports no applied commands
	StaleReads bool // a read from that store may return an old value

	// IsWorkload reports that the machine is not a server, but runs a workload program.
	IsWorkload, IsOnlyWorkload bool
}

// String returns the text of the Started record.
func (s Store) String() string {
	switch {
	case !s.IsOwn:
		return ""
	case s.IsOnlyWorkload:
		return OnlyWorkload
	case s.IsWorkload:
		return Workload
	case s.StaleReads:
		return WholeServerStale
	}
	return WholeServer
}

// StoreOf decodes the text of a Started record.
func StoreOf(text string) Store {
	return Store{
		IsOwn: text != "", StaleReads: text == WholeServerStale,
		IsWorkload: text == Workload || text == OnlyWorkload, IsOnlyWorkload: text == OnlyWorkload,
	}
}
