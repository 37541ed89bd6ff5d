package course

import "bytes"

// The format name and version of a verdict in JSON.
const (
	Format  = "raftkv-course-verdict"
	Version = 1
)

// A VersionedVerdict is the JSON form of a [Verdict].
type VersionedVerdict struct {
	Format  string `json:"format"`  // [Format]
	Version int    `json:"version"` // [Version]
	*Verdict
}

// Versioned returns v with the name and version of its format.
func (v *Verdict) Versioned() VersionedVerdict { return VersionedVerdict{Format, Version, v} }

// verdictOffset returns the offset of the last JSON verdict in a grading process's output, or 0.
// A process built with an earlier release prints its verdict without a format and version.
func verdictOffset(output []byte) int {
	versioned := bytes.LastIndex(output, []byte(`{"format":"`+Format+`"`))
	return max(0, versioned, bytes.LastIndex(output, []byte(`{"name":"`)))
}
