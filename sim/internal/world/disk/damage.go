package disk

import (
	"slices"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/names/frozen"
	"raftkv/sim/internal/random"
)

// damagedWrite is a write whose bytes on the disk differ from what was written.
type damagedWrite struct {
	number uint64
	bytes  []byte
}

// damageTo returns the damage to the write with the given number, or nil if it is intact.
func (c *chain) damageTo(number uint64) *damagedWrite {
	for i := range c.damaged {
		if c.damaged[i].number == number {
			return &c.damaged[i]
		}
	}
	return nil
}

// overwrite replaces the on-disk bytes of the write with the given number.
func (c *chain) overwrite(number uint64, bytes []byte) {
	if w := c.damageTo(number); w != nil {
		w.bytes = bytes
		return
	}
	later := func(w damagedWrite) bool { return w.number > number }
	at := slices.IndexFunc(c.damaged, later)
	if at < 0 {
		at = len(c.damaged)
	}
	c.damaged = slices.Insert(c.damaged, at, damagedWrite{number, bytes})
}

// writeBytes returns a copy of the on-disk bytes of the i'th write.
func (c *chain) writeBytes(i int) []byte { return c.bytes(c.writes[i].number, i+1) }

// Damage describes silent damage to a disk, which is not reported to the disk's server.
type Damage struct {
	Write uint64 // number of the damaged write; 0 for none
	Text  string // the kind of damage, as a constant of package frozen
	// Lie indicates that the disk reported the writes up to and including Write as durable,
	// although they are not.
	Lie bool
}

// HasUnreported reports whether [Disk.TakeDamage] has damage to return.
func (d *Disk) HasUnreported() bool { return len(d.unreported) > 0 }

// TakeDamage removes and returns the oldest unreported damage. The boolean is false if there is
// none.
func (d *Disk) TakeDamage() (Damage, bool) {
	if len(d.unreported) == 0 {
		return Damage{}, false
	}
	next := d.unreported[0]
	d.unreported = append(d.unreported[:0], d.unreported[1:]...)
	return next, true
}

func (d *Disk) report(write uint64, text string) {
	damage := Damage{Write: write, Text: text, Lie: text == frozen.SyncLied}
	d.unreported = append(d.unreported, damage)
}

// WriteFault is a silent write fault, in which a write does not reach its intended location. The
// zero value means no fault.
type WriteFault uint8

// The kinds of silent write fault.
const (
	LostWrite        WriteFault = iota + 1 // the location keeps the old bytes
	MisdirectedWrite                       // the write is misdirected and overwrites another write
)

// FaultNextWrite injects the given fault into the next write.
func (d *Disk) FaultNextWrite(fault WriteFault) { d.writeFault = fault }

// applyWriteFault applies the pending write fault to the last write. The intended location keeps
// its previous contents, which are given by the parameter before.
func (d *Disk) applyWriteFault(before []byte) {
	fault := d.writeFault
	d.writeFault = 0
	bytes := d.chain.writeBytes(len(d.chain.writes) - 1)
	if before == nil {
		before = make([]byte, len(bytes))
	}
	d.chain.overwrite(d.issued, before)
	if fault == LostWrite {
		d.report(d.issued, frozen.WriteLost)
		return
	}
	d.report(d.issued, frozen.WriteMisdirected)
	victim := d.pickWrite(d.issued, random.MisdirectTarget)
	if victim < 0 || !d.mayDamageWrites() {
		return // the write landed on unused space
	}
	target := d.chain.writeBytes(victim)
	number := d.chain.writes[victim].number
	copy(target, bytes)
	d.chain.overwrite(number, target)
	d.report(number, frozen.WriteOverwritten)
}

// pickWrite returns the index of a random durable write that recovery needs, or -1 if there is
// none. It picks the newest such write at least half of the time.
func (d *Disk) pickWrite(ordinal uint64, purpose random.Purpose) int {
	needed := d.boundaries.lastSynced().First
	if needed == 0 {
		return -1
	}
	first := d.chain.countThrough(needed - 1)
	count := d.chain.countThrough(d.promised) - first
	if count <= 0 {
		return -1
	}
	draw := random.Below(d.stream.Draw(ordinal, purpose), uint64(2*count))
	return first + min(int(draw), count-1)
}

// FlipBit flips a random bit in a durable write, in the newest boundary, or in both boundaries.
func (d *Disk) FlipBit() {
	d.rotCount++
	bit := d.stream.Draw(d.rotCount, random.RottenBit)
	const oneIn = 8
	switch random.Below(d.stream.Draw(d.rotCount, random.RottenPart), oneIn) {
	case 0:
		d.boundaries.slots[0].rot(bit)
		d.boundaries.slots[1].rot(bit)
		d.report(0, frozen.BothBoundariesRotten)
		return
	case 1, 2:
		if d.mayDamageBoundary() {
			d.boundaries.lastSynced().rot(bit)
			d.report(0, frozen.NewestBoundaryRotten)
			return
		}
	}
	i := d.pickWrite(d.rotCount, random.RottenRecord)
	if i < 0 || !d.mayDamageWrites() {
		return
	}
	number := d.chain.writes[i].number
	d.chain.overwrite(number, flip(d.chain.writeBytes(i), bit))
	d.report(number, frozen.WriteRotten)
}

// mayDamageWrites reports whether damage may be injected into a write. Together with
// mayDamageBoundary, it limits damage to what recovery can detect. Recovery relies on the newest
// boundary to detect a missing write, so either a write or that boundary may be damaged, but not
// both.
func (d *Disk) mayDamageWrites() bool {
	return d.config.Unrestricted || d.boundaries.lastSynced().bytes == nil
}

func (d *Disk) mayDamageBoundary() bool { return d.config.Unrestricted || !d.hasDamagedWrites() }

// rot flips a bit of the slot, unless that would undo its earlier damage. An old boundary that came
// back while the newest one rots would hide damaged writes; see [Disk.mayDamageWrites].
func (p *boundarySlot) rot(bit uint64) {
	if p.bytes == nil {
		p.bytes = p.Append(nil)
	}
	p.bytes = flip(p.bytes, bit)
	p.torn = false
	if slices.Equal(p.bytes, p.Append(nil)) {
		flip(p.bytes, bit)
	}
}

// flip inverts one bit of bytes, chosen by draw, and returns bytes.
func flip(bytes []byte, draw uint64) []byte {
	if len(bytes) > 0 {
		bit := random.Below(draw, 8*uint64(len(bytes)))
		bytes[bit/8] ^= 1 << (bit % 8)
	}
	return bytes
}

// isDamageHidden reports whether writes are damaged in a way that recovery cannot detect. That is
// the case if no readable boundary covers all the writes that the server relies on.
func (d *Disk) isDamageHidden() bool {
	covered := uint64(0)
	ok := false
	for i := range d.boundaries.slots {
		if p := &d.boundaries.slots[i]; p.bytes == nil {
			covered = max(covered, p.Number)
			ok = true
		}
	}
	return ok && covered < d.promised && d.hasDamagedWrites()
}

// hasDamagedWrites reports whether any damaged write is durable or will become durable. Writes torn
// by a crash do not count, because they never become durable.
func (d *Disk) hasDamagedWrites() bool {
	return len(d.chain.damaged) > 0 && (!d.crashed || d.chain.damaged[0].number <= d.promised)
}

// IsDamaged reports whether the disk has lost data that it should hold, or has a write fault
// pending.
func (d *Disk) IsDamaged() bool { return d.writeFault != 0 || d.IsCorrupt() }

// IsCorrupt reports whether d has lost data that it should hold.
func (d *Disk) IsCorrupt() bool {
	return d.hasDamagedWrites() ||
		d.boundaries.slots[0].isCorrupt() || d.boundaries.slots[1].isCorrupt()
}

// LacksEntries reports whether d records a loss of log entries that has not been repaired.
// [Disk.Recover] replaces corrupt data with such a record, even if the server then fails to start.
func (d *Disk) LacksEntries() bool { return d.latest.hardState.Lacks != raft.Loss{} }

// Wipe erases everything on the disk, including both boundaries.
func (d *Disk) Wipe() {
	d.chain.reset()
	d.file = snapshotFile{syncs: d.file.syncs}
	for i := range d.boundaries.slots {
		d.boundaries.slots[i] = boundarySlot{bytes: []byte{}}
	}
	d.latest = logSummary{}
	d.reported = raft.Persistence{}
	d.report(0, frozen.DiskLost)
}
