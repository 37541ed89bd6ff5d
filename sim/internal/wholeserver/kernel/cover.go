package kernel

// A counterArray is a part of a program's memory with a byte for each block of a source file. The
// program sets the byte when it enters the block.
type counterArray struct {
	firstBlock int
	at, count  uint64
}

// addCounters is called by a program that was built for coverage, once for each file.
func (p *Process) addCounters(a []uint64) errno {
	firstBlock := int(a[0])
	at := a[1]
	count := a[2]
	p.counters = append(p.counters, counterArray{firstBlock, at, count})
	return 0
}

// ReadCounters calls [Process].OnCovered for each block that the program has entered. A [Program]
// calls it before it releases its memory, however the process has ended.
func (p *Process) ReadCounters() {
	for _, c := range p.counters {
		for i, entered := range p.bytes(c.at, c.count) {
			if entered != 0 {
				p.OnCovered(c.firstBlock + i)
			}
		}
	}
}
