package disk

import "raftkv/sim/internal/world/disk/journal"

// ReadBytes reads the disk byte by byte, as it is read when something has happened to it.
func (d *Disk) ReadBytes() (journal.Recovery, error) { return d.readBytes() }

// Read reads it as it is read otherwise.
func (d *Disk) Read() (journal.Recovery, error) { return d.read() }
