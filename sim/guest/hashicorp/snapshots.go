//go:build wasip1

package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/hashicorp/raft"

	core "raftkv/raft"
	"raftkv/sim/guest/wasm/server"
)

// fsm implements raft.FSM. The real state machine is in the simulator, which applies entries as
// soon as the library reports them committed.
type fsm struct{}

func (fsm) Apply(*raft.Log) any         { return nil }
func (fsm) Restore(io.ReadCloser) error { return nil } // see [store.install]

func (fsm) Snapshot() (raft.FSMSnapshot, error) {
	return pendingSnapshot(server.TakeSnapshot()), nil
}

//go:wasmexport snapshot_taken
func snapshotTaken(at uint32) { server.SnapshotTaken(at) }

// pendingSnapshot implements raft.FSMSnapshot. Calling it waits for the snapshot that the simulator
// is taking.
type pendingSnapshot func() *core.Snapshot

func (pendingSnapshot) Release() {}

// Persist writes the snapshot to sink and corrects the sink's index and term, because the
// simulator's state machine may be ahead of the entries that the library has applied.
func (written pendingSnapshot) Persist(sink raft.SnapshotSink) error {
	s := written()
	to := sink.(*snapshot)
	to.Index = indexTo(s.Index)
	to.Term = termTo(s.Term)
	to.onDisk = true
	_, err := to.WriteString(s.Data)
	return err
}

// snapshot implements raft.SnapshotSink. The store retains the last two snapshots, as most
// deployments do.
type snapshot struct {
	raft.SnapshotMeta
	bytes.Buffer
	disk   *store
	onDisk bool // the snapshot is already on the simulated disk
}

func (s *store) Create(
	version raft.SnapshotVersion, index, term uint64, c raft.Configuration, changed uint64,
	_ raft.Transport,
) (raft.SnapshotSink, error) {
	return &snapshot{disk: s, SnapshotMeta: raft.SnapshotMeta{
		Version: version, ID: fmt.Sprint(term, "-", index), Index: index, Term: term,
		Configuration: c, ConfigurationIndex: changed,
	}}, nil
}

func (s *snapshot) ID() string    { return s.SnapshotMeta.ID }
func (s *snapshot) Cancel() error { return nil }

// Close adds the snapshot to the store. If the snapshot came from the leader, Close first writes it
// to the simulated disk.
func (s *snapshot) Close() error {
	s.Size = int64(s.Len())
	if !s.onDisk {
		s.disk.install(s)
	}
	s.disk.addSnapshot(s)
	return nil
}

// install installs a leader's snapshot in the simulator. The library leaves its log unchanged,
// possibly with a gap. The simulator's log keeps only entries that directly follow the snapshot.
func (s *store) install(from *snapshot) {
	last, _ := s.LastIndex()
	through := indexFrom(from.Index)
	discards := last <= from.Index || through < s.base
	s.base = through
	server.InstallSnapshot(snapshotFrom(&from.SnapshotMeta, from.Bytes()), discards)
}

func (s *store) addSnapshot(one *snapshot) {
	newer := func(o *snapshot) bool {
		return o.Term > one.Term || (o.Term == one.Term && o.Index > one.Index)
	}
	at := 0
	for at < len(s.snapshots) && newer(s.snapshots[at]) {
		at++
	}
	s.snapshots = slices.Insert(s.snapshots, at, one)
	s.snapshots = s.snapshots[:min(2, len(s.snapshots))]
}

func (s *store) List() (all []*raft.SnapshotMeta, _ error) {
	for _, one := range s.snapshots {
		all = append(all, &one.SnapshotMeta)
	}
	return all, nil
}

func (s *store) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	for _, one := range s.snapshots {
		if one.ID() == id {
			return &one.SnapshotMeta, io.NopCloser(bytes.NewReader(one.Bytes())), nil
		}
	}
	return nil, nil, errors.New("no such snapshot")
}
