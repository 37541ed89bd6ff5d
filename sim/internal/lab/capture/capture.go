// Package capture keeps a run of whole servers in memory. Such a run takes seconds, so a failure
// is printed and saved from its [Recording] instead of being simulated again for each purpose.
package capture

import (
	"raftkv/sim/internal/world"
	"raftkv/sim/record"
)

const (
	bytesMax    = 64 << 20 // of the records of one run
	recordBytes = 200      // approximately, without the contents of strings
)

// A Recording holds the records and the random choices of one run.
type Recording struct {
	// Drawn is the configuration with the random choices filled in.
	Drawn world.Config

	batches [][]record.Record // nil if bytes > bytesMax
	bytes   int
}

// Add copies the next records of the run.
func (r *Recording) Add(records []record.Record) {
	if r.bytes > bytesMax {
		return
	}
	r.batches = append(r.batches, append([]record.Record(nil), records...))
	for i := range records {
		r.bytes += recordBytes + len(records[i].Key) + len(records[i].Value) + len(records[i].Text)
	}
	if r.bytes > bytesMax {
		r.batches = nil
	}
}

// IsComplete reports whether r holds all records of its run. r may be nil.
func (r *Recording) IsComplete() bool { return r != nil && r.batches != nil }

// Play passes the records of a complete recording to sink.
func (r *Recording) Play(sink record.Sink) {
	for _, batch := range r.batches {
		for i := range batch {
			sink(&batch[i])
		}
	}
}
