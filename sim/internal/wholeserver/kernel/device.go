package kernel

// device returns the device with a path relative to the root, or nil. Devices can be opened, but
// appear in no directory.
func (p *Process) device(path string) descriptor {
	switch path {
	case "dev/stdin", "dev/stdout", "dev/stderr":
		return terminal{process: p}
	case ReportsPath[1:]:
		return reports{data: &p.Reports}
	case HistoryPath[1:]:
		return reports{data: &p.History}
	case "dev/null":
		return nullDevice{}
	case "dev/random", "dev/urandom":
		return randomDevice{process: p}
	}
	return nil
}

func isDevice(path string) bool { return new(Process).device(path) != nil }

// A terminal is the standard input, output, or error. The input is empty, as under systemd.
type terminal struct {
	nullDevice
	process *Process
}

func (t terminal) write(b []byte) (int, errno) {
	t.process.print(b)
	return len(b), 0
}

// The paths of the devices that append to [Process.Reports] and [Process.History].
const (
	ReportsPath = "/dev/reports"
	HistoryPath = "/dev/history"
)

type reports struct {
	nullDevice
	data *[]byte
}

func (r reports) write(b []byte) (int, errno) {
	if len(*r.data) > bufferedMax {
		return 0, errPipe
	}
	*r.data = append(*r.data, b...)
	return len(b), 0
}

// resize implements ftruncate. The writer of the reports may take their device for a file.
func (p *Process) resize(a []uint64) errno {
	fd := a[0]
	if _, ok := p.descriptor(fd).(reports); ok {
		return 0
	}
	return onFile((*file).resize, errInvalid)(p, a)
}

// startFsync implements fsync, which likewise succeeds for such a device.
func (p *Process) startFsync(a []uint64) errno {
	fd := a[0]
	result := a[1]
	if _, ok := p.descriptor(fd).(reports); ok {
		return p.open(&pendingSync{done: true}, result)
	}
	return onFile((*file).startSync, errInvalid)(p, a)
}

type nullDevice struct{ inert }

func (nullDevice) read([]byte) (int, errno)    { return 0, 0 }
func (nullDevice) write(b []byte) (int, errno) { return len(b), 0 }

type randomDevice struct {
	nullDevice
	process *Process
}

func (d randomDevice) read(b []byte) (int, errno) {
	for i := range b {
		b[i] = byte(d.process.random.below(256))
	}
	return len(b), 0
}
