package stacks

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"raftkv/sim/internal/render/text"
	"raftkv/sim/internal/vtime"
)

// Limits on the stacks in a verdict.
const (
	groupsMax = 5
	// alikeMax limits the groups in one state, so that those that wait for a lock do not displace
	// its holder.
	alikeMax  = 3
	framesMax = 3
)

const (
	longWait = 10 * vtime.Second       // exceeds the period of most tickers
	startup  = 100 * vtime.Millisecond // the time in which a process starts its permanent waits
)

// Likely returns the entries of a verdict for the goroutines in stuck that most likely explain a
// lack of progress. The argument healthy holds those of a time at which the cluster worked, if any.
func Likely(stuck, healthy []Goroutine) (out text.Entries) {
	r := newRanking(stuck, healthy)
	groups := slices.DeleteFunc(groupsOf(stuck), func(g group) bool {
		return len(g[0].programFrames()) == 0 || slices.ContainsFunc(g[0].Frames, isAccept)
	})
	slices.SortStableFunc(groups, func(a, b group) int {
		return cmp.Compare(r.score(b), r.score(a))
	})
	if len(groups) > 0 {
		out.Add("goroutines", fmt.Sprintf("of %d, these are the most likely to be stuck; "+
			"goroutines.txt in a saved run and replay -event list all:", len(stuck)))
	}
	shown, inState := 0, map[string]int{}
	for _, g := range groups {
		if inState[g[0].State]++; inState[g[0].State] > alikeMax || shown == groupsMax {
			continue
		}
		shown++
		out.Add("", g.heading())
		for _, f := range r.shownFrames(&g[0]) {
			function, _, _ := strings.Cut(f.Function, "[") // type arguments may have slashes
			name := f.Function[strings.LastIndexByte(function, '/')+1:]
			out.Add("", fmt.Sprintf("> %s (%s:%d)", name, path.Base(f.File), f.Line))
		}
	}
	return out
}

func isAccept(f Frame) bool { return f.Function == "net.(*netFD).accept" }

// A ranking holds what tells a stuck goroutine from an idle one.
type ranking struct {
	isUsual map[string]bool // the stacks of the healthy cluster
	isOwn   map[string]bool // the values of moduleOf for the server's own code
}

func newRanking(stuck, healthy []Goroutine) ranking {
	r := ranking{isUsual: map[string]bool{}, isOwn: map[string]bool{"": true}}
	for _, g := range healthy {
		r.isUsual[fmt.Sprint(g.programFrames())] = true
	}
	for _, g := range stuck {
		for _, f := range g.Frames {
			if f.Function == "main.main" {
				r.isOwn[moduleOf(f)] = true
			}
		}
	}
	return r
}

// moduleOf returns the path of the module of a frame, or "" if the module has no version.
func moduleOf(f Frame) string { return f.File[:max(0, strings.IndexByte(f.File, '@'))] }

func (r ranking) isOwnFrame(f Frame) bool { return r.isOwn[moduleOf(f)] }

// score counts the signs that a group is stuck.
func (r ranking) score(members group) (signs int) {
	g, frames := members[0], members[0].programFrames()
	hasStopped := func(g Goroutine) bool {
		return g.State == "running" || g.Waited >= longWait && g.Uptime-g.Waited > startup
	}
	for _, isPresent := range []bool{
		!slices.Contains([]string{"select", "chan receive", "IO wait", "sleep"}, g.State),
		slices.ContainsFunc(members, hasStopped),
		!r.isUsual[fmt.Sprint(frames)],
		slices.ContainsFunc(frames, r.isOwnFrame),
	} {
		if isPresent {
			signs++
		}
	}
	return signs
}

// shownFrames returns the innermost frames of the server's own code, after the function of a
// dependency that they call, if any.
func (r ranking) shownFrames(g *Goroutine) []Frame {
	frames := g.programFrames()
	frames = frames[max(0, slices.IndexFunc(frames, r.isOwnFrame)-1):]
	return frames[:min(len(frames), framesMax)]
}
