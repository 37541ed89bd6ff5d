package capture

import (
	"raftkv/sim/internal/encoding/trace"
	"raftkv/sim/internal/world"
)

// A Run is a run in progress.
type Run struct {
	World *world.World
	Hash  *trace.Hash // of the records so far
}

// A Handle lets a public type embed a Run without exporting it.
type Handle struct{ run Run }

// NewHandle returns a handle of r.
func NewHandle(r Run) Handle { return Handle{r} }

func (h Handle) held() Run { return h.run }

// RunOf returns the run of a value that embeds a [Handle].
func RunOf(h interface{ held() Run }) Run { return h.held() }
