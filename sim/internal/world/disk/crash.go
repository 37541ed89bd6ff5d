package disk

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/stored"
	"raftkv/sim/internal/world/disk/journal"
)

// Crash carries out what a crash of the server does to its disk.
func (d *Disk) Crash() {
	if d.config.LoseUnsynced {
		d.loseUnsynced()
	}
	d.crashed = true
	d.file.abandon()
	// The numbers of lost writes are not used again.
	d.held, d.stable = d.issued, d.issued
	d.through, d.overdue, d.failure, d.stray = 0, false, 0, 0
	r, _ := d.read()
	d.continueFrom(&r)
}

// loseUnsynced loses the writes that no sync has made durable: all of them, or what follows some
// byte, or any of them, whole or in part. If all writes of the present sync are still there, its
// boundary may be there too, whole or in part.
func (d *Disk) loseUnsynced() {
	held, count := d.chain.through(d.held), len(d.chain.writes)
	if held == count || d.config.Torn+d.config.Reorder == 0 {
		d.chain.keep(held)
		return
	}
	fate := random.Below(d.stream.Draw(d.issued, random.CrashFate), uint64(random.One))
	switch {
	case fate < uint64(d.config.Reorder):
		for i := held; i < count; i++ {
			d.spare(i)
		}
	case fate < uint64(d.config.Reorder)+uint64(d.config.Torn):
		draw := d.stream.Draw(d.issued, random.WriteFate)
		last := held + int(random.Below(draw, uint64(count-held)))
		d.chain.keep(last + 1)
		d.tear(last)
	default:
		d.chain.keep(held)
	}
	if d.through != 0 && d.chain.last() >= d.through && len(d.chain.damaged) == 0 {
		d.tearBoundary()
	}
}

// spare decides whether the i-th write is lost, torn or spared.
func (d *Disk) spare(i int) {
	number := d.chain.writes[i].number
	switch random.Below(d.stream.Draw(number, random.WriteFate), 3) {
	case 0:
		d.chain.overwrite(number, make([]byte, len(d.chain.bytesOf(i))))
	case 1:
		d.tear(i)
	}
}

// tear cuts off the i-th write after any of its bytes. The rest of its place is as it was before.
func (d *Disk) tear(i int) {
	number, bytes := d.chain.writes[i].number, d.chain.bytesOf(i)
	end := random.Below(d.stream.Draw(number, random.TornAt), uint64(len(bytes)+1))
	rest := bytes[min(end, uint64(len(bytes))):]
	if slices.ContainsFunc(rest, func(b byte) bool { return b != 0 }) {
		clear(rest)
		d.chain.overwrite(number, bytes)
	}
}

// tearBoundary writes a part of the present sync's boundary, or all of it.
func (d *Disk) tearBoundary() {
	count := d.chain.through(d.through)
	d.seal(count, &d.chain.writes[count-1].state)
	place := &d.boundaries.places[d.boundaries.newest]
	bytes := place.Append(nil)
	end := random.Below(d.stream.Draw(d.syncs, random.TornAt), 2*uint64(len(bytes)))
	if end < uint64(len(bytes)) {
		clear(bytes[end:])
		place.bytes, place.torn = bytes, true
	}
}

// Recover reads what the disk holds when its server starts again, and seals it: from now on that is
// durable, and what is damaged is gone. The error is [journal.ErrNoBoundary] if the disk cannot be
// trusted, and then it is the same each time. The entries belong to the disk, and are valid until
// it is read again.
func (d *Disk) Recover() (journal.Recovery, error) {
	if d.isDamageHidden() {
		hidden := Damage{Write: d.promised, Text: stored.DamageHidden, Lie: true}
		d.unreported = append(d.unreported, hidden)
	}
	r, err := d.read()
	if err != nil {
		return r, err
	}
	if d.slotwise && r.Damage != "" {
		d.noteLostSlots(&r)
	}
	d.boundaries.newest = r.Newest
	d.chain.abandon(d.chain.through(r.Through))
	d.chain.forget(d.boundaries.places[r.Newest].First) // which nothing has searched yet
	d.continueFrom(&r)
	d.promised, d.crashed = r.Through, false
	d.seal(len(d.chain.writes), &d.latest)
	return r, nil
}

// noteLostSlots notes that anything may be lost through the highest slot that there was, now or
// when an earlier loss was noted that has not been made up for.
func (d *Disk) noteLostSlots(r *journal.Recovery) {
	if r.Lacks == (raft.Loss{}) {
		r.Lacks.LogState = journal.End(&r.Durable)
	}
	if earlier := d.boundaries.places[r.Newest].HardState.Lacks; earlier.Index > r.Lacks.Index {
		r.Lacks = earlier
	}
	if r.Lacks.Index == 0 {
		r.Lacks = raft.Loss{} // there was none
		return
	}
	r.Lacks.Highest = 1 // so that the next loss is not taken for a part of this one
}

// continueFrom makes what was read the state on which the next write builds.
func (d *Disk) continueFrom(r *journal.Recovery) {
	d.latest = state{hardState: r.HardState, base: r.Base, last: journal.End(&r.Durable)}
	d.said = d.latest.persistence()
}

// Durable returns what the disk holds durably: what a crash now would leave at least. Its entries
// belong to the disk, and are valid until it is read again.
func (d *Disk) Durable() raft.Durable {
	r, _ := d.read()
	return r.Durable
}

// read reads what is durable, with the newer of the snapshots in the journal and in the file.
func (d *Disk) read() (journal.Recovery, error) {
	r, err := d.readJournal()
	if err == nil && d.file.durable.Index > r.Snapshot.Index {
		r.Snapshot = d.file.durable
	}
	return r, err
}

// readJournal reads the durable writes. As long as nothing is damaged, it takes them as they were
// issued, instead of turning them into bytes and reading those.
func (d *Disk) readJournal() (journal.Recovery, error) {
	if len(d.chain.damaged)+len(d.chain.leftover) > 0 || !d.boundaries.areWhole() {
		return d.readBytes()
	}
	count := d.chain.through(d.held)
	newest := &d.boundaries.places[d.boundaries.newest].Boundary
	d.replay.Reset()
	for w := d.chain.from(newest.First, count); w.nextRun(); {
		d.replay.Add(&w.Record)
	}
	return journal.Recovery{
		Durable: d.replay.Durable(newest), Through: d.replay.Through(), Newest: d.boundaries.newest,
	}, nil
}

func (d *Disk) readBytes() (journal.Recovery, error) {
	count := d.chain.through(d.held)
	return journal.Recover(d.boundaries.read(), d.file.durable.Index, func(first uint64) []byte {
		return slices.Concat(append([][]byte{d.chain.bytes(first, count)}, d.chain.leftover...)...)
	})
}
