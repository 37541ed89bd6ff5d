package frozen

// These name the zero of a record's field. They are file format and must not change.
const (
	// Operator is the Client of the operator's requests, such as probes.
	Operator = 0
	// NotInLog is the EntryTerm of a response that no entry has produced, as for a ReadIndex read.
	NotInLog = 0
	// SnapshotFile is the Number of a snapshot that is written to its own file.
	SnapshotFile = 0
)
