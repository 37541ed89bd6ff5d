// Package stacks groups and prints the goroutines of whole servers. [Likely] selects those that may
// explain a lack of progress.
package stacks

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/vocabulary"
	"raftkv/sim/internal/render/text"
	"raftkv/sim/internal/vtime"
)

// A Goroutine is a goroutine of a process.
type Goroutine struct {
	Machine raft.ServerID
	State   string // as in a traceback, such as "chan send"
	// Waited is the time since it blocked, and Uptime the time since its process started.
	Waited, Uptime vtime.Duration
	Frames         []Frame // innermost first
}

// A Frame is a call on a stack.
type Frame struct {
	Function, File string
	Line           int
}

// A group is a list of goroutines with the same state and stack, the longest wait first.
type group []Goroutine

// groupsOf groups the goroutines, the longest wait first.
func groupsOf(all []Goroutine) (groups []group) {
	byWait := func(a, b Goroutine) int { return cmp.Compare(b.Waited, a.Waited) }
	indexes := map[string]int{}
	for _, g := range slices.SortedStableFunc(slices.Values(all), byWait) {
		key := fmt.Sprint(g.State, g.Frames)
		if _, ok := indexes[key]; !ok {
			indexes[key], groups = len(groups), append(groups, nil)
		}
		groups[indexes[key]] = append(groups[indexes[key]], g)
	}
	return groups
}

// heading returns the state of g and its waits on each machine, as in "[select] 2 on n1 for 1s to
// 3s, 1 on n2 for 5s".
func (g group) heading() string {
	var waits [raft.MaxServers + 1][]vtime.Duration
	for _, member := range g {
		waits[member.Machine] = append(waits[member.Machine], member.Waited)
	}
	var parts []string
	for id, own := range waits {
		if len(own) == 0 {
			continue
		}
		part := fmt.Sprintf("%d on %v", len(own), raft.ServerID(id))
		if own[0] > 0 {
			ends := []string{vocabulary.Duration(own[len(own)-1]), vocabulary.Duration(own[0])}
			part += " for " + strings.Join(slices.Compact(ends), " to ")
		}
		parts = append(parts, part)
	}
	return fmt.Sprintf("[%s] %s", g[0].State, strings.Join(parts, ", "))
}

// Format returns all stacks in groups, without the frames of the runtime. Those that are entirely
// in the standard library come last.
func Format(all []Goroutine) string {
	var first, last strings.Builder
	for _, g := range groupsOf(all) {
		b := &first
		if len(g[0].programFrames()) == 0 {
			b = &last
		}
		fmt.Fprintf(b, "\n%s\n", g.heading())
		for _, f := range g[0].Frames {
			if !strings.HasPrefix(f.File, "runtime/") {
				fmt.Fprintf(b, "  %s\n", text.Line(f.Function))
				fmt.Fprintf(b, "      %s:%d\n", text.Line(f.File), f.Line)
			}
		}
	}
	return strings.TrimPrefix(first.String()+last.String(), "\n")
}

// programFrames returns the frames outside the standard library.
func (g *Goroutine) programFrames() []Frame {
	return slices.DeleteFunc(slices.Clone(g.Frames), func(f Frame) bool {
		return IsStandard(f.Function, f.File)
	})
}
