package disk

import (
	"bytes"
	"slices"

	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
)

// Files holds the contents of a black box's files. A [Disk] decides when its writes become durable:
// each sync request is one empty write of the Disk, which stands for all earlier file writes.
type Files struct {
	current  []file      // as the running server reads them
	durable  []file      // as they would survive a crash
	unsynced []FileWrite // issued but not durable, oldest first
}

type file struct {
	name string
	data []byte
}

// A FileWrite appends data to a file or replaces its contents.
type FileWrite struct {
	File, Data string
	Replace    bool

	covered uint64 // the Disk write that stands for this one, or 0 if no sync was requested
}

// apply applies w to files and returns the updated slice.
func (w *FileWrite) apply(files []file) []file {
	i := slices.IndexFunc(files, func(f file) bool { return f.name == w.File })
	if i < 0 {
		i = len(files)
		files = append(files, file{name: w.File})
	}
	if w.Replace {
		files[i].data = files[i].data[:0]
	}
	files[i].data = append(files[i].data, w.Data...)
	return files
}

// Read returns the contents of a file, including all staged writes.
func (f *Files) Read(name string) string {
	if i := slices.IndexFunc(f.current, func(f file) bool { return f.name == name }); i >= 0 {
		return string(f.current[i].data)
	}
	return ""
}

// Size returns the number of files and their total size in bytes, including all staged writes.
func (f *Files) Size() (count, bytes int) {
	for i := range f.current {
		bytes += len(f.current[i].data)
	}
	return len(f.current), bytes
}

// A FileInfo describes a file.
type FileInfo struct {
	Name     string
	Size     int // bytes, as the running server reads them
	Durable  int // bytes that are known to survive a crash
	Unsynced int // number of issued writes that are not durable
}

// List describes the files in order of creation.
func (f *Files) List() (all []FileInfo) {
	for i, current := range f.current {
		info := FileInfo{Name: current.name, Size: len(current.data)}
		if i < len(f.durable) { // writes become durable in order, so the positions agree
			info.Durable = len(f.durable[i].data)
		}
		for j := range f.unsynced {
			if f.unsynced[j].File == current.name {
				info.Unsynced++
			}
		}
		all = append(all, info)
	}
	return all
}

// Stage makes a write visible to Read. The caller must pass it to Issue later.
func (f *Files) Stage(w FileWrite) { f.current = w.apply(f.current) }

// Issue hands the oldest staged write to the disk.
func (f *Files) Issue(w FileWrite) { f.unsynced = append(f.unsynced, w) }

// HasUncovered reports whether a write has been issued since the last call of Cover.
func (f *Files) HasUncovered() bool {
	return len(f.unsynced) > 0 && f.unsynced[len(f.unsynced)-1].covered == 0
}

// Cover records that the issued writes become durable with the given write of the Disk.
func (f *Files) Cover(write uint64) {
	for i := len(f.unsynced) - 1; i >= 0 && f.unsynced[i].covered == 0; i-- {
		f.unsynced[i].covered = write
	}
}

// Persist makes the writes durable that d has synced.
func (f *Files) Persist(d *Disk) {
	count := 0
	for count < len(f.unsynced) && f.unsynced[count].covered-1 < d.Stable() { // 0 wraps around
		count++
	}
	f.keep(count)
}

// keep makes the first count unsynced writes durable.
func (f *Files) keep(count int) {
	for i := range count {
		f.durable = f.unsynced[i].apply(f.durable)
	}
	f.unsynced = vtime.DropFirst(f.unsynced, count)
}

// Crash discards the writes that a crash loses, and returns their number. It must be called before
// [Disk.Crash]. With [Config].Torn or Reorder, a random prefix of the unsynced writes may survive.
// The ordinal distinguishes the crashes of one disk.
func (f *Files) Crash(d *Disk, ordinal uint64) (lost int) {
	f.Persist(d)
	fate := random.Below(d.stream.Draw(ordinal, random.CrashFate), uint64(random.One))
	count := len(f.unsynced)
	switch {
	case !d.config.LoseUnsynced:
		f.keep(count)
	case fate < uint64(d.config.Torn)+uint64(d.config.Reorder):
		f.keep(int(random.Below(d.stream.Draw(ordinal, random.WriteFate), uint64(count+1))))
	}
	lost = len(f.unsynced)
	f.unsynced = nil
	f.current = f.current[:0]
	for _, d := range f.durable {
		f.current = append(f.current, file{d.name, bytes.Clone(d.data)})
	}
	return lost
}
