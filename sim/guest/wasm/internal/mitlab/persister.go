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

// persister is the reading half of the lab's Persister.
type persister interface {
	ReadRaftState() []byte
	ReadSnapshot() []byte
}

// disk mirrors the solution's Persister to the simulated disk.
type disk struct {
	persister       persister // nil while it is being loaded
	state, snapshot []byte    // the saved contents, which are parts of file
	file            []byte
	used            bool // the solution has saved something
}

// load returns a new Persister with the saved contents, as the tester does after a crash.
func (d *disk) load() reflect.Value {
	made := reflect.ValueOf(lab.MakePersister).Call(nil)[0]
	if d.setFile(blackbox.Load(persisterFile)); d.used {
		// An empty part must be nil, because the Persister of 2020 returns what it is given.
		state, snapshot := append([]byte(nil), d.state...), append([]byte(nil), d.snapshot...)
		switch p := made.Interface().(type) {
		case interface{ SaveStateAndSnapshot(state, snapshot []byte) }:
			p.SaveStateAndSnapshot(state, snapshot)
		case interface{ Save(state, snapshot []byte) }:
			p.Save(state, snapshot)
		default:
			fail("api", "the Persister has neither the lab's Save nor its SaveStateAndSnapshot")
		}
	}
	var ok bool
	if d.persister, ok = made.Interface().(persister); !ok {
		fail("api", "the Persister lacks the lab's ReadRaftState or ReadSnapshot method")
	}
	return made
}

func (d *disk) setFile(file []byte) {
	if len(file) > 0 {
		end := 4 + binary.LittleEndian.Uint32(file)
		d.file, d.state, d.snapshot, d.used = file, file[4:end], file[end:], true
	}
}

// Saved is called when a function that changes a Persister returns. Like a save in the lab, it lets
// no other goroutine run.
func Saved() {
	if self == nil || self.disk.persister == nil {
		return
	}
	d := &self.disk
	state, snapshot := d.persister.ReadRaftState(), d.persister.ReadSnapshot()
	if bytes.Equal(state, d.state) && bytes.Equal(snapshot, d.snapshot) {
		return
	}
	file := binary.LittleEndian.AppendUint32(d.file[:0], uint32(len(state)))
	d.setFile(append(append(file, state...), snapshot...))
	blackbox.Replace(persisterFile, d.file)
	blackbox.Barrier()
	self.pollRole()
}
