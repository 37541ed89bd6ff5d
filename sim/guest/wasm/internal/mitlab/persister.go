//go:build wasip1

package mitlab

import (
	"bytes"
	"encoding/binary"
	"reflect"

	"raftkv/sim/guest/wasm/blackbox"
)

// persisterFile holds the length of the Raft state, the state, and the snapshot. They share a file
// because the Persister saves them atomically. Package course knows this name.
const persisterFile = "persister"

// disk mirrors the solution's Persister to the simulated disk.
type disk struct {
	read func() (state, snapshot []byte) // nil while the Persister is being loaded

	state, snapshot []byte // the saved contents, which are parts of file
	file            []byte
	used            bool // the solution has saved something
}

// load returns a new Persister with the saved contents, as the tester does after a crash.
func (d *disk) load() reflect.Value {
	made := function{"MakePersister", reflect.ValueOf(lab.MakePersister)}.call().object()
	d.setFile(blackbox.Load(persisterFile))
	if d.used {
		// An empty part must be nil, because the Persister of 2020 returns what it is given.
		state := append([]byte(nil), d.state...)
		snapshot := append([]byte(nil), d.snapshot...)
		save := methodOf(made, "SaveStateAndSnapshot")
		if !save.value.IsValid() {
			save = methodOf(made, "Save")
		}
		save.call(state, snapshot)
	}
	readState := methodOf(made, "ReadRaftState")
	readSnapshot := methodOf(made, "ReadSnapshot")
	d.read = func() (_, _ []byte) { return readState.call().bytes(), readSnapshot.call().bytes() }
	if p, ok := made.Interface().(labPersister); ok { // avoid the cost of reflection
		d.read = func() (_, _ []byte) { return p.ReadRaftState(), p.ReadSnapshot() }
	}
	return made
}

// labPersister is the reading half of the lab's Persister.
type labPersister interface {
	ReadRaftState() []byte
	ReadSnapshot() []byte
}

func (d *disk) setFile(file []byte) {
	if len(file) > 0 {
		end := 4 + binary.LittleEndian.Uint32(file)
		d.file = file
		d.state = file[4:end]
		d.snapshot = file[end:]
		d.used = true
	}
}

// Saved is called when a function that changes a Persister returns. Like a save in the lab, it lets
// no other goroutine run.
func Saved() {
	if self == nil || self.disk.read == nil {
		return
	}
	d := &self.disk
	state, snapshot := d.read()
	if bytes.Equal(state, d.state) && bytes.Equal(snapshot, d.snapshot) {
		return
	}
	file := binary.LittleEndian.AppendUint32(d.file[:0], uint32(len(state)))
	d.setFile(append(append(file, state...), snapshot...))
	blackbox.Replace(persisterFile, d.file)
	blackbox.Barrier()
	self.pollRole()
}
