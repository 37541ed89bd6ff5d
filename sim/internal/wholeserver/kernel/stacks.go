package kernel

// A Goroutine is a goroutine of a process.
type Goroutine struct {
	State  string  // as in a traceback, such as "chan send"
	Waited int64   // in nanoseconds
	Frames []Frame // innermost first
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
)

// Quit ends the process and returns its goroutines, as SIGQUIT would. The running goroutine first
// continues to its next preemption, so the caller must discard the simulation.
func (p *Process) Quit() []Goroutine {
	if p.end == nil && p.stacks.wanted != 0 {
		p.stacks.isWanted = true
		p.put32(p.stacks.wanted, 1)
		for step := 0; step < reportStepsMax && p.end == nil; step++ {
			p.preempt()
			p.resume()
		}
	}
	p.Kill()
	return p.stacks.goroutines
}

// offerStacks receives the addresses that [Process.Quit] and [Process.stampWaits] need.
func (p *Process) offerStacks(a []uint64) errno {
	now, wanted := a[0], a[1]
	p.stacks.now, p.stacks.wanted = now, wanted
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
	state, since := p.text(a[0], a[1]), int64(a[2])
	g := Goroutine{State: state}
	if since != 0 {
		g.Waited = max(0, p.clock(1)-since)
	}
	p.stacks.goroutines = append(p.stacks.goroutines, g)
	return 0
}

// onFrame adds a frame to the last goroutine.
func (p *Process) onFrame(a []uint64) errno {
	function, file, line := p.text(a[0], a[1]), p.text(a[2], a[3]), int(a[4])
	if g := &p.stacks.goroutines[len(p.stacks.goroutines)-1]; len(g.Frames) < framesMax {
		g.Frames = append(g.Frames, Frame{function, file, line})
	}
	return 0
}
