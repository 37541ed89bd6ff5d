package wasm

import (
	"strings"

	guest "raftkv/sim/guest/api"
)

// A describer implements [guest.Describer] with an instance that never boots, so descriptions
// cannot affect a run.
type describer struct {
	program *program
	server  *moduleServer // nil before the first call and after a failed one
}

func (d *describer) Describe(name, data string) (description string) {
	if d.server == nil {
		d.server = newServer(d.program, &guest.Start{Random: func(int) int { return 0 }})
	}
	defer func() {
		switch value := recover().(type) {
		case nil:
		case moduleBug, guest.Failure: // the report can do without a description
			d.Close()
		default:
			panic(value)
		}
	}()
	s := d.server
	nameSize := uint64(len(name))
	size := uint64(len(data))
	at := s.call("room", size+nameSize+1) // the data comes first, so that it is aligned
	copy(s.slice(at, size+nameSize+1), data+name+"\x00")
	s.call("on_describe", at+size, nameSize, at, size)
	return strings.ReplaceAll(strings.TrimSpace(s.Printed()), "\n", " ")
}

func (d *describer) Close() {
	if d.server != nil {
		d.server.Close()
		d.server = nil
	}
}
