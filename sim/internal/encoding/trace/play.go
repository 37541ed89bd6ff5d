package trace

import (
	"io"

	"raftkv/sim/record"
)

// Play hands all records of a run to sink, in order, and to gap what is left out between them. It
// can be called again and again, and does the same each time.
type Play func(sink record.Sink, gap func(Gap)) error

// FromRun plays a run by running it again each time.
func FromRun(run func(record.Sink)) Play {
	return func(sink record.Sink, _ func(Gap)) error {
		run(sink)
		return nil
	}
}

// FromFile plays a trace file, from its start each time.
func FromFile(file io.ReadSeeker) Play {
	return func(sink record.Sink, gap func(Gap)) error {
		if _, err := file.Seek(0, io.SeekStart); err != nil {
			return err
		}
		reader, err := NewReader(file)
		if err != nil {
			return err
		}
		return reader.Play(sink, gap)
	}
}
