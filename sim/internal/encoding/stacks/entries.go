package stacks

import (
	"fmt"
	"slices"

	"raftkv/sim/internal/text"
)

// Limits on the stacks in a verdict.
const (
	groupsMax = 3
	framesMax = 3
)

// Entries returns the entries of a verdict for the goroutines that most likely explain h: those of
// its cause, and then the others that are stuck, the longest wait first.
func (h *Hang) Entries() (out text.Entries) {
	stuck := h.stuck()
	var all []Goroutine
	for _, g := range stuck {
		all = append(all, *g)
	}
	groups := groupsOf(all)

	for _, g := range slices.Backward(h.Cause().involved) {
		hasIt := func(in group) bool { return in[0].key() == g.key() }
		if i := slices.IndexFunc(groups, hasIt); i > 0 {
			first := groups[i]
			groups = slices.Insert(slices.Delete(groups, i, i+1), 0, first)
		}
	}

	label := "goroutines"
	for _, g := range groups[:min(len(groups), groupsMax)] {
		out.Add(label, g.heading())
		for _, f := range h.shownFrames(&g[0]) {
			out.Add("", "> "+f.String())
		}
		label = ""
	}
	if more := len(groups) - groupsMax; more > 0 {
		out.Add("", fmt.Sprintf("and %s; goroutines.txt in a saved run lists all",
			text.Count(more, "more stack")))
	}
	return out
}

// shownFrames returns the innermost frames of the server's own code, after the function of a
// dependency that they call, if any.
func (h *Hang) shownFrames(g *Goroutine) []Frame {
	frames := g.programFrames()
	frames = frames[max(0, slices.IndexFunc(frames, h.isOwn)-1):]
	return frames[:min(len(frames), framesMax)]
}
