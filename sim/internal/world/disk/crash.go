package disk

import (
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/world/disk/journal"
)

// Crash applies the effects of a server crash to the disk.
func (d *Disk) Crash() {
	if d.config.LoseUnsynced {
		d.loseUnsynced()
	}
	d.crashed = true
	d.file.abandon()
	// The numbers of lost writes are not reused.
	d.durable = d.issued
	d.stable = d.issued
	d.syncThrough = 0
	d.overdue = false
	d.failure = 0
	d.writeFault = 0
	r, _ := d.read()
	d.continueFrom(&r)
}

// loseUnsynced discards unsynced data in a crash. Normally it discards all unsynced writes. With
// [Config].Torn, it may keep the data up to a random byte. With [Config].Reorder, it may discard a
// random part of each write. If all writes of the current sync survive, the sync's boundary may
// survive too, in whole or in part.
func (d *Disk) loseUnsynced() {
	durable := d.chain.countThrough(d.durable)
	count := len(d.chain.writes)
	if durable == count || d.config.Torn+d.config.Reorder == 0 {
		d.chain.truncate(durable)
		return
	}
	fate := random.Below(d.stream.Draw(d.issued, random.CrashFate), uint64(random.One))
	switch {
	case fate < uint64(d.config.Reorder):
		for i := durable; i < count; i++ {
			d.crashWrite(i)
		}
	case fate < uint64(d.config.Reorder)+uint64(d.config.Torn):
		draw := d.stream.Draw(d.issued, random.WriteFate)
		last := durable + int(random.Below(draw, uint64(count-durable)))
		d.chain.truncate(last + 1)
		d.tear(last)
	default:
		d.chain.truncate(durable)
	}
	if d.syncThrough != 0 && d.chain.last() >= d.syncThrough && len(d.chain.damaged) == 0 {
		d.tearBoundary()
	}
}

// crashWrite randomly loses, tears, or preserves the i'th write.
func (d *Disk) crashWrite(i int) {
	number := d.chain.writes[i].number
	switch random.Below(d.stream.Draw(number, random.WriteFate), 3) {
	case 0:
		d.chain.overwrite(number, make([]byte, len(d.chain.writeBytes(i))))
	case 1:
		d.tear(i)
	}
}

// tear zeroes the i'th write from a random byte on, as if the rest had never been written.
func (d *Disk) tear(i int) {
	number := d.chain.writes[i].number
	bytes := d.chain.writeBytes(i)
	end := random.Below(d.stream.Draw(number, random.TornAt), uint64(len(bytes)+1))
	rest := bytes[min(end, uint64(len(bytes))):]
	if slices.ContainsFunc(rest, func(b byte) bool { return b != 0 }) {
		clear(rest)
		d.chain.overwrite(number, bytes)
	}
}

// tearBoundary writes all of the current sync's boundary, or only a random prefix of it.
func (d *Disk) tearBoundary() {
	count := d.chain.countThrough(d.syncThrough)
	d.writeBoundary(count, &d.chain.writes[count-1].logSummary)
	slot := &d.boundaries.slots[d.boundaries.newest]
	bytes := slot.Append(nil)
	end := random.Below(d.stream.Draw(d.syncs, random.TornAt), 2*uint64(len(bytes)))
	if end < uint64(len(bytes)) {
		clear(bytes[end:])
		slot.bytes = bytes
		slot.torn = true
	}
}

// Recover reads the disk when its server restarts. It discards damaged data and writes a new
// boundary, which makes the recovered state durable. If the disk cannot be trusted, this and every
// later call return [journal.ErrNoBoundary]. The returned entries are owned by the disk and are
// valid until it is read again.
func (d *Disk) Recover() (journal.Recovery, error) {
	if d.isDamageHidden() {
		hidden := Damage{Write: d.promised, Text: frozen.DamageHidden, Lie: true}
		d.unreported = append(d.unreported, hidden)
	}
	r, err := d.read()
	if err != nil {
		return r, err
	}
	if d.slotwise && r.Damage != "" {
		d.markLostSlots(&r)
	}
	d.boundaries.newest = r.Newest
	d.chain.abandon(d.chain.countThrough(r.Through))
	// Drop the obsolete writes that firstNeeded has not found yet.
	d.chain.trimBefore(d.boundaries.slots[r.Newest].First)
	d.continueFrom(&r)
	d.promised = r.Through
	d.crashed = false
	d.writeBoundary(len(d.chain.writes), &d.latest)
	return r, nil
}

// markLostSlots sets r.Lacks, the record of lost entries, for a log whose slots are written
// independently; see [Disk.KeepSlots]. Any slot may have been lost, so r.Lacks names the highest
// slot that existed. If an earlier, unrepaired loss names a higher slot, that loss is kept.
func (d *Disk) markLostSlots(r *journal.Recovery) {
	if r.Lacks == (raft.Loss{}) {
		r.Lacks.LogState = journal.End(&r.Durable)
	}
	if earlier := d.boundaries.slots[r.Newest].HardState.Lacks; earlier.Index > r.Lacks.Index {
		r.Lacks = earlier
	}
	if r.Lacks.Index == 0 {
		r.Lacks = raft.Loss{} // no slot was ever written
		return
	}
	r.Lacks.Highest = 1 // keeps a later loss from being treated as part of this one
}

// continueFrom makes the recovered state the base for the next write.
func (d *Disk) continueFrom(r *journal.Recovery) {
	d.latest = logSummary{hardState: r.HardState, base: r.Base, last: journal.End(&r.Durable)}
	d.reported = d.latest.persistence()
}

// Durable returns the state that is guaranteed to survive a crash. The returned entries are owned
// by the disk and are valid until it is read again.
func (d *Disk) Durable() raft.Durable {
	r, _ := d.read()
	return r.Durable
}

// read returns the durable state. It uses the journal's snapshot or the snapshot file, whichever is
// newer.
func (d *Disk) read() (journal.Recovery, error) {
	r, err := d.readJournal()
	if err == nil && d.file.durable.Index > r.Snapshot.Index {
		r.Snapshot = d.file.durable
	}
	return r, err
}

// readJournal replays the durable writes. If nothing is damaged, it replays them directly, which
// avoids encoding and decoding them.
func (d *Disk) readJournal() (journal.Recovery, error) {
	if len(d.chain.damaged)+len(d.chain.leftover) > 0 || !d.boundaries.intact() {
		return d.readBytes()
	}
	count := d.chain.countThrough(d.durable)
	newest := &d.boundaries.slots[d.boundaries.newest].Boundary
	d.replay.Reset()
	for w := d.chain.iterate(newest.First, count); w.advanceMerged(); {
		d.replay.Add(&w.Record)
	}
	return journal.Recovery{
		Durable: d.replay.Durable(newest), Through: d.replay.Through(), Newest: d.boundaries.newest,
	}, nil
}

func (d *Disk) readBytes() (journal.Recovery, error) {
	count := d.chain.countThrough(d.durable)
	return journal.Recover(d.boundaries.read(), d.file.durable.Index, func(first uint64) []byte {
		return slices.Concat(append([][]byte{d.chain.bytes(first, count)}, d.chain.leftover...)...)
	})
}
