package kernel

import (
	"encoding/binary"
	"slices"
)

// A Goroutine is a goroutine of a process.
type Goroutine struct {
	ID     uint64
	State  string  // as in a traceback, such as "chan send"
	Waited int64   // in nanoseconds
	Frames []Frame // innermost first

	// If it waits for a mutex, the goroutine Holder has locked that at LockedAt. Both are zero if
	// they are not known.
	Holder   uint64
	LockedAt Frame

	// IsSpinning reports that it keeps its process busy. Frames then ends at the innermost call
	// that does not return.
	IsSpinning bool
}

// A Frame is a call on the stack of a goroutine.
type Frame struct {
	Function, File string
	Line           int
}

// A stackReport holds the goroutines that a program has reported.
type stackReport struct {
	now, wanted uint64 // the addresses of variables in the program, or 0 if it has not started
	isWanted    bool
	goroutines  []Goroutine
}

const (
	framesMax = 100 // of one goroutine
	// reportStepsMax is the number of times that a process may be suspended before it has reported
	// all stacks. A loop that cannot be preempted never reaches the scheduler.
	reportStepsMax = 2000
	// spinSamples is the number of reports that are taken from a process in a busy loop.
	spinSamples = 16
)

// Quit ends the process and returns its goroutines, as SIGQUIT would. The running goroutine first
// continues to its next preemption, so the caller must discard the simulation.
func (p *Process) Quit() []Goroutine {
	defer p.Kill()
	if p.end != nil || p.stacks.wanted == 0 {
		return nil
	}
	p.ReadCounters() // what the process does from now on is not part of the run
	p.counters = nil
	p.stacks.isWanted = true
	isBusy := p.meter.slices > busySlices
	all := p.report()
	if !isBusy || all == nil {
		return all
	}
	running := map[uint64][][]Frame{} // the stacks with which each goroutine was seen to run
	for range spinSamples {
		for _, g := range p.report() {
			if g.State == "running" {
				running[g.ID] = append(running[g.ID], g.Frames)
			}
		}
	}
	for i, g := range all {
		if stacks := running[g.ID]; len(stacks) >= spinSamples/2 {
			all[i] = Goroutine{
				ID: g.ID, State: "running", Frames: sharedFrames(stacks), IsSpinning: true,
			}
		}
	}
	return all
}

// report makes the program report its goroutines, and lets it run until it is next suspended.
func (p *Process) report() []Goroutine {
	p.stacks.goroutines = nil
	isPending := func() bool { return binary.LittleEndian.Uint32(p.bytes(p.stacks.wanted, 4)) != 0 }
	if p.end == nil {
		p.put32(p.stacks.wanted, 1)
	}
	for step := 0; step < reportStepsMax && p.end == nil && isPending(); step++ {
		p.preempt()
		p.resume()
	}
	return p.stacks.goroutines
}

// sharedFrames returns the outermost calls of the first stack that all the others have too.
func sharedFrames(stacks [][]Frame) []Frame {
	shared := stacks[0]
	isSame := func(a, b Frame) bool { return a.Function == b.Function }
	for _, s := range stacks {
		for len(shared) > len(s) || !slices.EqualFunc(shared, s[len(s)-len(shared):], isSame) {
			shared = shared[1:]
		}
	}
	return shared
}

// offerStacks receives the addresses that [Process.Quit] and [Process.stampWaits] need.
func (p *Process) offerStacks(a []uint64) errno {
	now := a[0]
	wanted := a[1]
	p.stacks.now = now
	p.stacks.wanted = wanted
	p.stampWaits()
	return 0
}

// stampWaits sets the time that the program records in each goroutine that blocks.
func (p *Process) stampWaits() {
	if p.stacks.now != 0 {
		p.put64(p.stacks.now, uint64(p.clock(1)))
	}
}

// onGoroutine begins the report of a goroutine.
func (p *Process) onGoroutine(a []uint64) errno {
	state := p.text(a[0], a[1])
	since := int64(a[2])
	id := a[3]
	g := Goroutine{ID: id, State: state}
	if since != 0 {
		g.Waited = max(0, p.clock(1)-since)
	}
	p.stacks.goroutines = append(p.stacks.goroutines, g)
	return 0
}

// onHolder adds the holder of the mutex that the last goroutine waits for.
func (p *Process) onHolder(a []uint64) errno {
	function := p.text(a[0], a[1])
	file := p.text(a[2], a[3])
	line := int(a[4])
	id := a[5]
	g := &p.stacks.goroutines[len(p.stacks.goroutines)-1]
	g.Holder = id
	g.LockedAt = Frame{function, file, line}
	return 0
}

// onFrame adds a frame to the last goroutine.
func (p *Process) onFrame(a []uint64) errno {
	function := p.text(a[0], a[1])
	file := p.text(a[2], a[3])
	line := int(a[4])
	if g := &p.stacks.goroutines[len(p.stacks.goroutines)-1]; len(g.Frames) < framesMax {
		g.Frames = append(g.Frames, Frame{function, file, line})
	}
	return 0
}
