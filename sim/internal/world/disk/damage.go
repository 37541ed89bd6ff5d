package disk

import (
	"slices"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/stored"
)

// damagedWrite is a write whose bytes on the disk differ from what was written.
type damagedWrite struct {
	number uint64
	bytes  []byte
}

// damageTo returns the damage to the write of that number, or nil.
func (c *chain) damageTo(number uint64) *damagedWrite {
	for i := range c.damaged {
		if c.damaged[i].number == number {
			return &c.damaged[i]
		}
	}
	return nil
}

// overwrite replaces the bytes of a write.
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

// bytesOf returns a copy of the bytes in the place of the i-th write.
func (c *chain) bytesOf(i int) []byte { return c.bytes(c.writes[i].number, i+1) }

// Damage is damage to a disk of which its server knows nothing.
type Damage struct {
	Write uint64 // the damaged write; 0 for none
	Text  string // the kind of damage, as a constant of package stored
	Lie   bool   // a sync has made nothing durable, through that write
}

// TakeDamage returns the next damage that it has not returned before, and whether there was any.
func (d *Disk) TakeDamage() (Damage, bool) {
	if len(d.unreported) == 0 {
		return Damage{}, false
	}
	next := d.unreported[0]
	d.unreported = append(d.unreported[:0], d.unreported[1:]...)
	return next, true
}

func (d *Disk) report(write uint64, text string) {
	damage := Damage{Write: write, Text: text, Lie: text == stored.SyncLied}
	d.unreported = append(d.unreported, damage)
}

// Stray is a failure that the disk does not report: a write that does not arrive; 0 for none.
type Stray uint8

// What can become of it.
const (
	Vanishes  Stray = iota + 1 // its place stays as it was
	Misplaced                  // and the place of another is overwritten
)

// LetStray decides what becomes of the next write.
func (d *Disk) LetStray(how Stray) { d.stray = how }

// goAstray makes the last write go nowhere, or to the place of another, as was decided. Its own
// place keeps the bytes that were there before.
func (d *Disk) goAstray(before []byte) {
	how := d.stray
	d.stray = 0
	bytes := d.chain.bytesOf(len(d.chain.writes) - 1)
	if before == nil {
		before = make([]byte, len(bytes))
	}
	d.chain.overwrite(d.issued, before)
	if how == Vanishes {
		d.report(d.issued, stored.WriteLost)
		return
	}
	d.report(d.issued, stored.WriteMisdirected)
	victim := d.pick(d.issued, random.WrongPlace)
	if victim < 0 || !d.mayDamageWrites() {
		return // it went to a place that is not needed
	}
	there, number := d.chain.bytesOf(victim), d.chain.writes[victim].number
	copy(there, bytes)
	d.chain.overwrite(number, there)
	d.report(number, stored.WriteOverwritten)
}

// pick draws one of the durable writes that are needed, often the last one. It returns -1 if there
// is none.
func (d *Disk) pick(ordinal uint64, purpose random.Purpose) int {
	needed := d.boundaries.lastSynced().First
	if needed == 0 {
		return -1
	}
	first := d.chain.through(needed - 1)
	count := d.chain.through(d.promised) - first
	if count <= 0 {
		return -1
	}
	draw := random.Below(d.stream.Draw(ordinal, purpose), uint64(2*count))
	return first + min(int(draw), count-1)
}

// Rot changes a bit of something durable: of a write, of the newest boundary, or of both
// boundaries.
func (d *Disk) Rot() {
	d.rots++
	bit := d.stream.Draw(d.rots, random.RottenBit)
	const oneIn = 8
	switch random.Below(d.stream.Draw(d.rots, random.RottenPart), oneIn) {
	case 0:
		d.boundaries.places[0].rot(bit)
		d.boundaries.places[1].rot(bit)
		d.report(0, stored.BothBoundariesRotten)
		return
	case 1, 2:
		if d.mayDamageBoundary() {
			d.boundaries.lastSynced().rot(bit)
			d.report(0, stored.NewestBoundaryRotten)
			return
		}
	}
	i := d.pick(d.rots, random.RottenPlace)
	if i < 0 || !d.mayDamageWrites() {
		return
	}
	number := d.chain.writes[i].number
	d.chain.overwrite(number, flip(d.chain.bytesOf(i), bit))
	d.report(number, stored.WriteRotten)
}

// mayDamageWrites and mayDamageBoundary keep damage to what a server can notice. If a write is
// missing, the newest boundary says that it was there. So one of them may be damaged, but not both.
func (d *Disk) mayDamageWrites() bool {
	return d.config.Unrestricted || d.boundaries.lastSynced().bytes == nil
}

func (d *Disk) mayDamageBoundary() bool { return d.config.Unrestricted || !d.lacksWrites() }

func (p *place) rot(bit uint64) {
	if p.bytes == nil {
		p.bytes = p.Append(nil)
	}
	p.bytes, p.torn = flip(p.bytes, bit), false
}

// flip changes one bit.
func flip(bytes []byte, draw uint64) []byte {
	if len(bytes) > 0 {
		bit := random.Below(draw, 8*uint64(len(bytes)))
		bytes[bit/8] ^= 1 << (bit % 8)
	}
	return bytes
}

// isDamageHidden reports whether writes are damaged and recovery cannot notice it: no boundary that
// can be read says that they were there, or how far they went.
func (d *Disk) isDamageHidden() bool {
	told, ok := uint64(0), false
	for i := range d.boundaries.places {
		if p := &d.boundaries.places[i]; p.bytes == nil {
			told, ok = max(told, p.Number), true
		}
	}
	return ok && told < d.promised && d.lacksWrites()
}

// lacksWrites reports whether a write is damaged that is durable, or will be. What a crash has torn
// never will be.
func (d *Disk) lacksWrites() bool {
	return len(d.chain.damaged) > 0 && (!d.crashed || d.chain.damaged[0].number <= d.promised)
}

// IsDamaged reports whether the disk lacks something that it should hold, or is about to.
func (d *Disk) IsDamaged() bool {
	return d.lacksWrites() || d.stray != 0 ||
		d.boundaries.places[0].isRotten() || d.boundaries.places[1].isRotten()
}

// Wipe makes the disk as if nothing had ever been written to it.
func (d *Disk) Wipe() {
	d.chain.reset()
	d.file = snapshotFile{syncs: d.file.syncs}
	for i := range d.boundaries.places {
		d.boundaries.places[i] = place{bytes: []byte{}}
	}
	d.latest, d.said = state{}, raft.Persistence{}
	d.report(0, stored.DiskLost)
}
