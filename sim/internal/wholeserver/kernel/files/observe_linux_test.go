package files

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"raftkv/sim/internal/testutil/deeptest"
	"raftkv/sim/internal/testutil/golden"
)

// TestLinux runs new sequences on real file systems, and checks that the model can leave each state.
// It needs root and the mkfs programs. RAPID_SEED is the seed of the first sequence, and SEQUENCES is
// their number. With -rebaseline, it replaces the observedFile.
func TestLinux(t *testing.T) {
	deeptest.Only(t, "mounts file systems")
	first, _ := strconv.ParseUint(cmp.Or(os.Getenv("RAPID_SEED"), "1"), 10, 64)
	count, _ := strconv.Atoi(cmp.Or(os.Getenv("SEQUENCES"), "200"))
	sequences := make([]string, count)
	for i := range sequences {
		sequences[i] = generateSequence(first + uint64(i))
	}
	lines := append([]string(nil), sequences...)
	isComplete := true
	for _, system := range fileSystems {
		t.Run(system.name, func(t *testing.T) {
			states, err := observeAll(t, system.name, sequences)
			isComplete = isComplete && err == nil
			if errors.Is(err, errCannotMount) {
				t.Skip("not compared with Linux: ", err)
			} else if err != nil {
				t.Fatal(err)
			}
			limits := 0
			for i, s := range states {
				lines[i] += " | " + s.String()
				switch why := explain(sequences[i], system.isStrict, s); why {
				case unexplained:
					t.Errorf("%s: the model cannot leave %v", sequences[i], s)
				case lostSyncs, lostRenames:
					limits++
					t.Logf("%s leaves %v: %s", sequences[i], s, why)
				}
			}
			t.Logf("known limits of the model: %d of %d states of %s", limits, len(states), system.name)
		})
	}
	if golden.Rebaseline() && isComplete {
		release, _ := os.ReadFile("/proc/sys/kernel/osrelease")
		version, _, _ := strings.Cut(strings.TrimSpace(string(release)), "-")
		header := fmt.Sprintf("# calls | ext4 | XFS | btrfs; see sequence_test.go. Linux %s, seeds from %d.\n",
			version, first)
		if err := os.WriteFile(observedFile, []byte(header+strings.Join(lines, "\n")+"\n"), 0o666); err != nil {
			t.Fatal(err)
		}
	}
}

var errCannotMount = errors.New("cannot mount an image")

// observeAll returns the state that each sequence leaves on a type of file system.
func observeAll(t *testing.T, system string, sequences []string) ([]state, error) {
	const workers = 8 // most of the time is spent waiting
	states := make([]state, len(sequences))
	errs := make([]error, workers)
	var wg sync.WaitGroup
	for w := range workers {
		dir := t.TempDir()
		wg.Go(func() {
			var b *bench
			b, errs[w] = newBench(system, dir)
			for i := w; i < len(sequences) && errs[w] == nil; i += workers {
				if states[i], errs[w] = b.observe(parseSequence(sequences[i])); errs[w] != nil {
					errs[w] = fmt.Errorf("%s: %w", sequences[i], errs[w])
				}
			}
		})
	}
	wg.Wait()
	return states, cmp.Or(errs...)
}

// A bench has the paths of an empty image, of two that it overwrites, and of a mount point.
type bench struct{ empty, live, crashed, root, options string }

// newBench makes an image with the default options. It gives the goroutine its own thread and mount
// namespace, so that no mount outlives it, even if the test is killed.
func newBench(system, dir string) (*bench, error) {
	b := &bench{dir + "/empty", dir + "/live", dir + "/crashed", dir + "/root", "loop"}
	if system == "xfs" { // a copy may be mounted before its original has been released
		b.options += ",nouuid"
	}
	runtime.LockOSThread()
	err := unix.Unshare(unix.CLONE_NEWNS)
	if err == nil {
		err = cmp.Or(unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""), os.Mkdir(b.root, 0o777),
			os.WriteFile(b.empty, nil, 0o666), os.Truncate(b.empty, 512<<20)) // mkfs.ext4 tunes smaller ones
	}
	if err == nil {
		err = run("mkfs."+system, "-q", b.empty)
	}
	if err == nil {
		err = cmp.Or(run("fallocate", "--dig-holes", b.empty), b.mounted(b.empty, func() error { return nil }))
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %v", errCannotMount, err)
	}
	return b, nil
}

func run(command ...string) error {
	if output, err := exec.Command(command[0], command[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %v %s", command[0], err, output)
	}
	return nil
}

// mounted calls use while an image is mounted.
func (b *bench) mounted(image string, use func() error) (err error) {
	if err := run("mount", "-o", b.options, image, b.root); err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, unix.Unmount(b.root, unix.MNT_DETACH)) }()
	return use()
}

// observe returns the state that a power loss would leave after the calls. A copy of the image has
// what the file system has written to its device.
func (b *bench) observe(calls []call) (s state, err error) {
	if err := copyImage(b.live, b.empty); err != nil {
		return nil, err
	}
	err = b.mounted(b.live, func() error {
		r := realRun{root: b.root, open: map[string]*os.File{}}
		defer r.close()
		err := r.prepare()
		for i := 0; i < len(calls) && err == nil; i++ {
			err = r.do(&calls[i])
		}
		return cmp.Or(err, copyImage(b.crashed, b.live))
	})
	if err != nil {
		return nil, err
	}
	s = state{}
	return s, b.mounted(b.crashed, func() error { return readState(s, os.DirFS(b.root)) })
}

// copyImage replaces a file with a sparse copy of another.
func copyImage(toPath, fromPath string) error {
	os.Remove(toPath) // its loop device may not have been released yet
	from, err := os.Open(fromPath)
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := os.Create(toPath)
	if err != nil {
		return err
	}
	defer to.Close()
	for end := int64(0); err == nil; {
		start, seekErr := from.Seek(end, unix.SEEK_DATA)
		if errors.Is(seekErr, unix.ENXIO) {
			size, err := from.Seek(0, io.SeekEnd)
			return cmp.Or(err, to.Truncate(size))
		}
		if end, err = from.Seek(start, unix.SEEK_HOLE); cmp.Or(seekErr, err) != nil {
			return cmp.Or(seekErr, err)
		}
		_, err = io.Copy(io.NewOffsetWriter(to, start), io.NewSectionReader(from, start, end-start))
	}
	return err
}

func readState(s state, root fs.FS) error {
	return fs.WalkDir(root, ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil, path == ".":
		case path == "lost+found", path == otherDir:
			return fs.SkipDir
		case entry.IsDir():
			s[path] = "/"
		default:
			var data []byte
			data, err = fs.ReadFile(root, path)
			s[path] = runsOf(data)
		}
		return err
	})
}

// otherDir stands for the rest of the machine. A sync of a change there commits the journal.
const otherDir = "other"

// A realRun executes calls on a mounted file system.
type realRun struct {
	root string
	open map[string]*os.File
}

func (r *realRun) path(name string) string { return filepath.Join(r.root, name) }

func (r *realRun) close() {
	for _, f := range r.open {
		f.Close()
	}
}

func (r *realRun) mkdir(name string) (err error) {
	if err = os.MkdirAll(r.path(name), 0o777); err == nil {
		r.open[name], err = os.Open(r.path(name))
	}
	return err
}

func (r *realRun) prepare() error {
	err := cmp.Or(r.mkdir("."), r.mkdir("d"), r.mkdir(otherDir))
	for _, f := range firstFiles {
		err = cmp.Or(err, r.do(&call{verb: "create", first: f.path, second: f.name}))
		if f.allocated > 0 {
			err = cmp.Or(err, r.do(&call{verb: "fallocate", first: f.name, number: int64(f.allocated)}))
		}
		err = cmp.Or(err, r.do(&call{verb: "write", first: f.name, data: []byte(strings.Repeat(f.name, f.size))}))
	}
	return cmp.Or(err, unix.Syncfs(int(r.open["."].Fd())))
}

func (r *realRun) do(c *call) (err error) {
	switch fd := int(r.open[c.first].Fd()); c.verb {
	case "create":
		r.open[c.second], err = os.OpenFile(r.path(c.first), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o666)
	case "mkdir":
		err = r.mkdir(c.first)
	case "rename":
		err = unix.Rename(r.path(c.first), r.path(c.second))
	case "link":
		err = unix.Link(r.path(c.first), r.path(c.second))
	case "unlink":
		err = unix.Unlink(r.path(c.first))
	case "write": // the flags of pwritev2 have the effect of those of open
		flags := map[string]int{"O_SYNC": unix.RWF_SYNC, "O_DSYNC": unix.RWF_DSYNC}[c.option]
		_, err = unix.Pwritev2(fd, [][]byte{c.data}, c.number, flags)
	case "store":
		err = store(fd, c)
	case "truncate":
		err = unix.Ftruncate(fd, c.number)
	case "fallocate":
		err = unix.Fallocate(fd, map[string]uint32{"keep": unix.FALLOC_FL_KEEP_SIZE}[c.option], 0, c.number)
	case "fsync":
		err = unix.Fsync(fd)
	case "fdatasync":
		err = unix.Fdatasync(fd)
	case "writeback":
		err = unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT)
	case "commit":
		_, err = os.MkdirTemp(r.path(otherDir), "")
		err = cmp.Or(err, r.open[otherDir].Sync())
	}
	return err
}

func store(fd int, c *call) error {
	memory, err := unix.Mmap(fd, 0, int(c.number)+len(c.data), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return err
	}
	copy(memory[c.number:], c.data)
	if c.option == "msync" {
		err = unix.Msync(memory[c.number&^(PageSize-1):], unix.MS_SYNC)
	}
	return cmp.Or(err, unix.Munmap(memory))
}
