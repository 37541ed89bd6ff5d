package server

import (
	"io/fs"
	"iter"

	"raftkv/sim/internal/encoding/stacks"
)

// An Examinable is a [Process] that can be examined once its run has stopped. Each method ends the
// process, so the run must not continue.
type Examinable interface {
	Goroutines() []stacks.Goroutine
	Image() Image
}

// An Image holds what a native binary needs to take the place of a process.
type Image struct {
	Program   string   // "SERVER", "UPGRADE", or "WORKLOAD"
	Args, Env []string // without the name of the program
	Dir       string   // the working directory
	Files     []File   // each directory precedes its entries
}

// A File is an entry of a directory of an [Image].
type File struct {
	Path string // absolute and clean
	Mode fs.FileMode
	// Target is that of a symbolic link, or the path of an earlier name of a regular file, or "".
	Target string
	Size   int64
	Data   iter.Seq2[int64, []byte] // the parts that are not holes, with their offsets
}

// LastProcess returns the server's current or last process, or nil if it runs none.
func (s *Server) LastProcess() (p Examinable) {
	if d, ok := s.machine.(*wholeDriver); ok {
		p, _ = d.latest.(Examinable)
	}
	return p
}

// Spares implements [MachineHost].
func (b *wholeDriver) Spares(path string) bool {
	return b.submissions.Spares != nil && b.submissions.Spares(path)
}
