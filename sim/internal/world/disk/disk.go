// Package disk is the disk of a server: what survives a crash, as bytes, on a device that can fail
// in all the ways in which disks fail.
//
// A server's state is saved as a chain of numbered writes ([journal.Record]). A write is issued,
// waits, and becomes durable when a sync that began after it completes. There is one sync at a
// time. Writes issued in the meantime wait for the next one, so that a busy disk makes many writes
// durable at once, unless [Config].Serial is set. Each sync ends by writing a boundary, up to which
// the chain is durable.
//
// A disk can lie about syncs, and writes can go astray. Then what the disk says, on which its
// server relies, differs from what it holds, which is there after a crash. On an honest disk they
// are the same.
//
// Start reading at [Disk]. chain.go has the writes, crash.go what a crash leaves of them and how
// that is read again, damage.go what goes wrong without a crash, failure.go the errors that a
// disk reports, and file.go the snapshots that are stored outside the chain.
package disk

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/disk/journal"
)

// Config is the configuration of a disk. The zero value syncs in no time, and loses nothing in a
// crash.
type Config struct {
	Fsync        random.Distribution // how long a sync takes, in nanoseconds
	Tail         random.LongTail     // on top of it, until the disk has healed
	LoseUnsynced bool                // a crash loses the writes that no sync has made durable
	// Serial makes a sync cover only the oldest waiting write, so writes complete one at a time.
	Serial bool
	// SnapshotFile stores the server's own snapshots in a file that syncs independently of the log.
	SnapshotFile bool
	// LieSync is how many syncs make nothing durable but complete like any other. The next honest
	// sync makes those writes durable too. Without LoseUnsynced, lies have no effect.
	LieSync random.Ratio

	// Some of what a crash loses may still be on the disk. Torn is in how many crashes the first
	// bytes are, up to any of them; Reorder in how many others any of the writes are, whole or in
	// part.
	Torn    random.Ratio
	Reorder random.Ratio

	// Seed is the seed of everything that is random about the disk; nil for the seed of the run.
	Seed *uint64

	SyncFailure random.Ratio // how many syncs fail
	Capacity    uint64       // in bytes; 0 for no limit

	// Unrestricted allows damage that no server can notice: to a record together with the only
	// boundary that says that it was there.
	Unrestricted bool
}

// SeedOr returns the seed of the disk in the run of that seed.
func (c *Config) SeedOr(run uint64) uint64 {
	if c.Seed != nil {
		return *c.Seed
	}
	return run
}

// Condition is the effect of faults on a disk for a while. The zero value is a healthy disk.
type Condition struct {
	Slow    random.Distribution // how much longer syncs take that begin meanwhile, in ns
	Stalled bool                // no sync completes, but writes can be issued
	Full    bool                // writes fail
	Failing bool                // syncs fail
	Sound   bool                // no sync fails or takes very long by chance any more
}

// Disk holds the durable state of one server, and what is about to become durable.
//
// Invariant: held <= stable <= issued.
type Disk struct {
	config *Config
	stream random.Stream
	chain  chain
	file   snapshotFile

	issued uint64 // number of the last write issued; over all restarts, like syncs
	stable uint64 // number of the last write that the disk says is durable
	held   uint64 // number of the last write that is durable
	// promised is the number of the last write on which a server may rely. Any durable writes after
	// it are those that a crash has spared.
	promised uint64
	syncs    uint64
	through  uint64           // the last write of the present sync; 0 if there is none
	latest   state            // after the last write issued
	said     raft.Persistence // the state after the last write that the disk says is durable

	boundaries boundaries
	replay     journal.Replay // reused memory

	failure    Failure
	room       int64    // with a capacity: at least that many bytes are free
	stray      Stray    // what will become of the next write
	unreported []Damage // what nobody has asked for yet
	crashed    bool     // and not read since
	rots       uint64   // how often something has rotted, over all restarts

	slotwise  bool // see [Disk.KeepSlots]
	condition Condition
	overdue   bool // the present sync would be done if the disk were not stalled
}

// Reset makes the disk empty, except that it keeps its memory. The stream is the server's.
func (d *Disk) Reset(config *Config, stream random.Stream) {
	*d = Disk{
		config: config, stream: stream, chain: d.chain, replay: d.replay,
		unreported: d.unreported[:0],
	}
	d.chain.reset()
	d.boundaries.next()
}

// Renew puts an empty disk in the place of a crashed server's. The numbers of syncs go on: one that
// is under way belongs to the old disk.
func (d *Disk) Renew() {
	syncs, fileSyncs, rots, slotwise := d.syncs, d.file.syncs, d.rots, d.slotwise
	d.Reset(d.config, d.stream)
	d.syncs, d.file.syncs, d.rots, d.slotwise = syncs, fileSyncs, rots, slotwise
}

// Copy returns a copy of the disk, for [Disk.PutBack].
func (d *Disk) Copy() *Disk {
	c := *d
	c.chain.writes, c.chain.entries = slices.Clone(d.chain.writes), slices.Clone(d.chain.entries)
	c.chain.damaged = slices.Clone(d.chain.damaged)
	c.chain.leftover = slices.Clone(d.chain.leftover)
	for i := range c.boundaries.places {
		c.boundaries.places[i].bytes = slices.Clone(c.boundaries.places[i].bytes)
	}
	c.replay, c.unreported = journal.Replay{}, nil
	return &c
}

// PutBack makes the disk of a crashed server what a crash would have left when the copy was made.
// The numbers of writes and syncs go on.
func (d *Disk) PutBack(copy *Disk) {
	issued, syncs, fileSyncs, rots := d.issued, d.syncs, d.file.syncs, d.rots
	*d = *copy
	d.issued, d.syncs, d.file.syncs, d.rots = issued, syncs, fileSyncs, rots
	d.Crash()
}

// Amend writes to the disk of a server that is down, which has been read. It is durable at once.
func (d *Disk) Amend(out *raft.Output) {
	if d.Write(out) == 0 {
		return // it is full
	}
	d.stable, d.held, d.promised = d.issued, d.issued, d.issued
	d.said = d.latest.persistence()
	d.seal(len(d.chain.writes), &d.latest)
}

// Write issues everything that an output says must be saved, as one write. It returns the write's
// number, or 0 if the write fails, see [Disk.Failure]. It copies.
func (d *Disk) Write(out *raft.Output) uint64 {
	w := d.chain.add(d.issued+1, &d.latest)
	if out.SaveHardState {
		w.hardState = out.HardState
	}
	if out.InstallSnapshot {
		snapshot := out.Snapshot
		w.snapshot, w.base = &snapshot, snapshot.LogState
	}
	if out.InstallSnapshot && out.DiscardLog {
		w.last = w.base
	}
	if out.CutThrough != 0 {
		w.base = d.chain.at(out.CutThrough, &d.latest)
	}
	if out.SaveFrom == 0 {
		return d.issue(w, nil)
	}
	w.before = d.chain.at(out.SaveFrom-1, &d.latest)
	w.last = w.before
	if n := len(out.Entries); n > 0 {
		w.last = raft.LogState{
			Index: w.before.Index + raft.Index(n), Term: out.Entries[n-1].Term,
		}
	}
	return d.issue(w, out.Entries)
}

// WriteSnapshot issues a snapshot of what the server has applied, as one write, and returns the
// same as Write. The log stays as it is.
func (d *Disk) WriteSnapshot(snapshot raft.Snapshot) uint64 {
	w := d.chain.add(d.issued+1, &d.latest)
	w.snapshot = &snapshot
	return d.issue(w, nil)
}

// issue issues the write that was added last, with a copy of its entries.
func (d *Disk) issue(w *write, entries []raft.Entry) uint64 {
	w.count = len(entries)
	d.chain.entries = append(d.chain.entries, entries...)
	if d.isFull() {
		d.chain.keep(len(d.chain.writes) - 1)
		d.failure = DiskFull
		return 0
	}
	d.issued++
	d.latest = w.state
	if before := d.chain.takeLeftover(); d.stray != 0 {
		d.goAstray(before)
	}
	return d.issued
}

// KeepSlots makes the log a set of slots that are written one by one. Then its last entry does not
// show that the others are intact, and any write that cannot be read is a loss.
func (d *Disk) KeepSlots() { d.slotwise = true }

// Issued returns the number of the last write.
func (d *Disk) Issued() uint64 { return d.issued }

// WantsSync reports whether writes wait for a sync and none is under way.
func (d *Disk) WantsSync() bool { return d.through == 0 && d.stable < d.issued }

// LastIndex returns the index of the log's last entry after the last write issued.
func (d *Disk) LastIndex() raft.Index { return d.latest.last.Index }

// Sync begins a sync of everything that was issued, or of the oldest waiting write if the disk is
// serial. It returns how long the sync takes, and its number. There must be something to sync, and
// no other sync under way.
func (d *Disk) Sync() (takes vtime.Duration, number uint64) {
	if !d.WantsSync() {
		panic("disk: a sync of nothing, or two at a time")
	}
	d.syncs++
	d.through = d.issued
	if d.config.Serial {
		d.through = d.stable + 1
	}
	return d.Takes(d.stream.For(d.syncs)), d.syncs
}

// Takes returns how long a sync takes that begins now. It adds to an instant, not to a span,
// since only instants saturate: otherwise a very long sync would overflow into the past.
func (d *Disk) Takes(draw random.Occasion) vtime.Duration {
	var end vtime.Time
	end = end.Add(vtime.Duration(d.config.Fsync.Draw(draw.Draw(random.SyncLatency))))
	if !d.condition.Sound {
		end = end.Add(vtime.Duration(d.config.Tail.Draw(draw, random.Tail, random.TailDelay)))
	}
	if d.condition.Slow.Max != 0 {
		end = end.Add(vtime.Duration(d.condition.Slow.Draw(draw.Draw(random.SlowDelay))))
	}
	return end.Sub(0)
}

// Completed handles the end of the sync of that number: the writes that it covers are durable now,
// unless it has failed, see [Disk.Failure]. A sync that began before a crash has no effect. On a
// stalled disk, the sync completes when the stall ends.
func (d *Disk) Completed(sync uint64) {
	if sync > fileSyncs && sync == d.SyncingFile() {
		d.file.synced = true
	}
	if d.through == 0 || sync != d.syncs {
		return
	}
	if d.condition.Stalled {
		d.overdue = true
		return
	}
	d.complete()
}

// SetCondition replaces the disk's condition, which crashes do not change. If this ends a stall, a
// sync that is overdue completes.
func (d *Disk) SetCondition(c Condition) {
	d.condition = c
	if d.overdue && !c.Stalled {
		d.complete()
	}
}

func (d *Disk) complete() {
	if d.failsToSync(d.syncs) {
		d.failure, d.overdue = SyncFailed, false
		return
	}
	d.stable, d.through, d.overdue = d.through, 0, false
	count := d.chain.through(d.stable)
	now := &d.chain.writes[count-1].state
	d.said.HardState = now.hardState
	d.said.LogState = now.last
	if lies := d.config.LieSync; lies != 0 && lies.Hit(d.stream.Draw(d.syncs, random.SyncLie)) {
		d.report(d.stable, stored.SyncLied)
		return
	}
	d.held, d.promised = d.stable, d.stable
	d.seal(count, now)
}

// seal ends a sync with a boundary: the first count writes are durable, and this is the state after
// them. It drops the writes that neither of the two boundaries needs.
func (d *Disk) seal(count int, now *state) {
	b := d.boundaries.next()
	b.First = d.issued + 1
	b.HardState = now.hardState
	b.Last = now.last
	if count > 0 {
		b.First, b.Number = d.chain.firstNeeded(count), d.chain.writes[count-1].number
	}
	d.chain.forget(d.boundaries.first())
}

// Stable returns the number of the last write that the disk says is durable. After a crash, lost
// writes count as durable too, since their numbers are not used again.
func (d *Disk) Stable() uint64 { return d.stable }

// Syncing returns the number of the present sync, or 0 if there is none.
func (d *Disk) Syncing() uint64 {
	if d.through == 0 {
		return 0
	}
	return d.syncs
}

// Persistence returns the state that the disk says is durable.
func (d *Disk) Persistence() raft.Persistence { return d.said }
