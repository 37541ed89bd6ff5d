package files

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	_ "raftkv/sim/internal/testutil/golden" // defines -update
)

// A fixture is a file system with a clock that the test sets.
type fixture struct {
	*System
	time int64
}

func newFixture() *fixture {
	f := new(fixture)
	f.System = New(f)
	return f
}

func (f *fixture) Now() int64       { return f.time }
func (f *fixture) WallClock() int64 { return f.time }

func (f *fixture) create(path string) (*Node, Error) { return f.Create(f.Root, path, Regular, Follow) }
func (f *fixture) mkdir(path string) (*Node, Error) {
	return f.Create(f.Root, path, Directory, NoFollow)
}

func (f *fixture) write(path, data string) *Node {
	n, err := f.Root.Lookup(path, Follow)
	if err != 0 {
		n, _ = f.create(path)
	}
	f.Write(n, []byte(data), n.Size())
	return n
}

func (f *fixture) sync(path string) {
	n, _ := f.Root.Lookup(path, Follow)
	s, _ := f.BeginSync(n, 0, End, Everything)
	f.EndSync(s)
}

func dataOf(n *Node) []byte {
	b := make([]byte, n.Size())
	n.Read(b, 0)
	return b
}

func (f *fixture) String() string {
	var all []string
	f.Root.Walk(func(n *Node) { all = append(all, n.Path+"="+string(dataOf(n))) })
	return strings.Join(all, " ")
}

// outcomes returns the distinct states that a power loss with the given fate can leave.
func outcomes(fate Fate, prepare func(*fixture)) (all []string) {
	for seed := range uint64(300) {
		f := newFixture()
		prepare(f)
		f.LosePower(func() Fate { return fate }, rand.New(rand.NewPCG(seed, 0)).IntN)
		all = append(all, f.String())
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func TestPowerLoss(t *testing.T) {
	twoDirectories := func(f *fixture) {
		f.mkdir("a")
		f.mkdir("b")
		f.SyncAll()
		f.create("a/x")
		f.create("b/y")
	}
	replace := func(f *fixture, syncs ...string) {
		f.write("a", "old")
		f.SyncAll()
		f.write("b", "new")
		if slices.Contains(syncs, "file") {
			f.sync("b")
		}
		f.Rename(f.Root, "b", f.Root, "a")
		if slices.Contains(syncs, "directory") {
			f.sync(".")
		}
	}
	for _, c := range []struct {
		name    string
		prepare func(*fixture)
		want    []string
	}{
		{"no sync", func(f *fixture) { f.write("a", "x") }, []string{"", "/a="}},
		{"a sync covers the name", func(f *fixture) { f.write("a", "x"); f.sync("a") }, []string{"/a=x"}},
		{"strict directories", func(f *fixture) {
			f.StrictDirectories = true
			f.write("a", "x")
			f.sync("a")
		}, []string{"", "/a=x"}},
		{"a sync of a directory covers earlier names", func(f *fixture) { twoDirectories(f); f.sync("b") },
			[]string{"/a/x= /b/y="}},
		{"a strict sync covers only its directory", func(f *fixture) {
			f.StrictDirectories = true
			twoDirectories(f)
			f.sync("b")
		}, []string{"/a/x= /b/y=", "/b/y="}},
		{"names are ordered", twoDirectories, []string{"", "/a/x=", "/a/x= /b/y="}},
		{"strict directories are not ordered", func(f *fixture) { f.StrictDirectories = true; twoDirectories(f) },
			[]string{"", "/a/x=", "/a/x= /b/y=", "/b/y="}},
		{"a move between strict directories may leave both names", func(f *fixture) {
			f.StrictDirectories = true
			twoDirectories(f)
			f.Rename(f.Root, "a/x", f.Root, "b/x")
			f.sync("b")
		}, []string{"/b/x= /b/x= /b/y=", "/b/x= /b/y="}},
		{"a sync covers only earlier writes", func(f *fixture) {
			s, _ := f.BeginSync(f.write("a", "x"), 0, End, Everything)
			f.write("a", "y")
			f.EndSync(s)
		}, []string{"/a=x"}},
		{"a sync covers only its file", func(f *fixture) { f.write("a", "x"); f.write("b", "y"); f.sync("b") },
			[]string{"/a= /b=y"}},
		{"write-back", func(f *fixture) {
			f.write("a", "x")
			f.time = WriteBackDelay + 1
			f.write("a", "y")
		}, []string{"/a=x"}},
		{"rename without syncs", func(f *fixture) { replace(f) }, []string{"/a=", "/a=old", "/a=old /b="}},
		{"rename of a synced file", func(f *fixture) { replace(f, "file") }, []string{"/a=new", "/a=old /b=new"}},
		{"durable rename", func(f *fixture) { replace(f, "file", "directory") }, []string{"/a=new"}},
		{"removal", func(f *fixture) { f.write("a", "x"); f.sync("a"); f.Unlink(f.Root, "a") }, []string{"", "/a=x"}},
	} {
		if got := outcomes(Lost, c.prepare); !slices.Equal(got, c.want) {
			t.Errorf("%s: a power loss can leave %q, want %q", c.name, got, c.want)
		}
	}
}

// TestSizesFollowNames checks that a change of size is durable only with all earlier changes of
// names, because both are in one journal.
func TestSizesFollowNames(t *testing.T) {
	truncate := func(f *fixture, log *Node) { f.Truncate(log, 0) }
	appendTo := func(f *fixture, log *Node) { f.Write(log, []byte("y"), 1) }
	overwrite := func(f *fixture, log *Node) { f.Write(log, []byte("y"), 0) }
	for _, c := range []struct {
		name         string
		change       func(f *fixture, log *Node)
		sync, strict bool
		want         []string
	}{
		{"synced truncation", truncate, true, false, []string{"/log= /new="}},
		{"synced append", appendTo, true, false, []string{"/log=xy /new="}},
		{"truncation", truncate, false, false, []string{"/log= /new=", "/log=x /new=", "/log=x /old="}},
		{"append", appendTo, false, false, []string{"/log=x /old=", "/log=xy /new="}},
		{"synced overwrite", overwrite, true, false, []string{"/log=y /new=", "/log=y /old="}},
		{"strict directories", truncate, true, true, []string{"/log= /new=", "/log= /old="}},
	} {
		var got []string
		for lost := range 3 {
			f := newFixture()
			f.StrictDirectories = c.strict
			log := f.write("log", "x")
			f.create("old")
			f.SyncAll()
			f.Rename(f.Root, "old", f.Root, "new")
			c.change(f, log)
			if c.sync {
				f.sync("log")
			}
			// The journal loses the given number of changes, and the file keeps its writes.
			next := func() Fate { return map[bool]Fate{true: Lost, false: Kept}[len(f.journal) > 0] }
			f.LosePower(next, func(n int) int { return min(lost, n-1) })
			got = append(got, f.String())
		}
		slices.Sort(got)
		got = slices.Compact(got)
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: a power loss can leave %q, want %q", c.name, got, c.want)
		}
	}
}

func TestOverwritesTearAtSectors(t *testing.T) {
	a := strings.Repeat("a", SectorSize)
	b := strings.Repeat("b", SectorSize)
	hole := strings.Repeat("\x00", SectorSize)
	prepare := func(f *fixture) {
		file := f.write("f", hole+hole)
		f.SyncAll()
		f.Write(file, []byte(a+b), 0)
	}
	for fate, want := range map[Fate][]string{
		Lost: {"/f=" + hole + hole}, Kept: {"/f=" + a + b}, Torn: {"/f=" + hole + hole, "/f=" + a + hole},
		Reordered: {"/f=" + hole + hole, "/f=" + hole + b, "/f=" + a + hole, "/f=" + a + b},
	} {
		if got := outcomes(fate, prepare); !slices.Equal(got, want) {
			t.Errorf("fate %d can leave %.8q, want %.8q", fate, got, want)
		}
	}
}

func TestShortAppend(t *testing.T) {
	prepare := func(f *fixture) {
		f.write("f", "old")
		f.SyncAll()
		f.write("f", "ab")
	}
	for fate, want := range map[Fate][]string{
		Lost: {"/f=old"}, Kept: {"/f=oldab"}, Torn: {"/f=old", "/f=old\x00\x00"},
		Reordered: {"/f=old", "/f=old\x00\x00", "/f=oldab"},
	} {
		if got := outcomes(fate, prepare); !slices.Equal(got, want) {
			t.Errorf("fate %d can leave %q, want %q", fate, got, want)
		}
	}
	// Only the writeback of an earlier append can catch a later one halfway.
	got := outcomes(Torn, func(f *fixture) { prepare(f); f.write("f", "cd") })
	if !slices.Contains(got, "/f=oldabc\x00") || slices.Contains(got, "/f=olda\x00\x00\x00") {
		t.Errorf("two appends can leave %q, want a part of only the second", got)
	}
}

func TestAppendLeavesOldSizeNewSizeOrWholePages(t *testing.T) {
	const newSize = 2*PageSize + 1500
	for _, fate := range []Fate{Torn, Reordered} {
		for _, c := range []struct{ oldSize, offset int }{{0, 0}, {700, 700}, {700, 0}, {700, 2000}} {
			var sizes []int
			for _, state := range outcomes(fate, func(f *fixture) {
				file := f.write("f", strings.Repeat("a", c.oldSize))
				f.SyncAll()
				f.Write(file, []byte(strings.Repeat("b", newSize-c.offset)), int64(c.offset))
			}) {
				sizes = append(sizes, len(state)-len("/f="))
			}
			slices.Sort(sizes)
			want := []int{c.oldSize, PageSize, 2 * PageSize, newSize}
			if got := slices.Compact(sizes); !slices.Equal(got, want) {
				t.Errorf("fate %d, %+v: the file can have the sizes %v, want %v", fate, c, got, want)
			}
		}
	}
}

// TestNamesSurviveAnyPowerLoss checks that the names form a tree after a power loss, and that a sync
// of each directory saves them all.
func TestNamesSurviveAnyPowerLoss(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := newFixture()
		f.StrictDirectories = true
		paths := rapid.StringMatching(`[ab](/[ab]){0,2}`)
		var visit func(dir *Node, do func(*Node))
		visit = func(dir *Node, do func(*Node)) {
			do(dir)
			for _, name := range dir.Names() {
				n := dir.Child(name)
				if n.Links != 1 || n.parent != dir {
					t.Fatalf("%s has %d names, and the parent %s", n.Path, n.Links, n.parent.Path)
				}
				visit(n, do)
			}
		}
		list := func() (all []uint64) {
			visit(f.Root, func(n *Node) { all = append(all, n.Number) })
			return all
		}
		sync := func(n *Node) {
			s, _ := f.BeginSync(n, 0, End, Everything)
			f.EndSync(s)
		}
		losePower := func(t *rapid.T) {
			f.LosePower(func() Fate { return Lost }, func(n int) int { return rapid.IntRange(0, n-1).Draw(t, "n") })
		}
		t.Repeat(map[string]func(*rapid.T){
			"mkdir":  func(t *rapid.T) { f.mkdir(paths.Draw(t, "path")) },
			"rmdir":  func(t *rapid.T) { f.Rmdir(f.Root, paths.Draw(t, "path")) },
			"rename": func(t *rapid.T) { f.Rename(f.Root, paths.Draw(t, "from"), f.Root, paths.Draw(t, "to")) },
			"sync": func(t *rapid.T) {
				if n, err := f.Root.Lookup(paths.Draw(t, "path"), Follow); err == 0 {
					sync(n)
				}
			},
			"lose power": losePower,
			"sync all and lose power": func(t *rapid.T) {
				want := list()
				visit(f.Root, sync)
				losePower(t)
				if got := list(); !slices.Equal(got, want) {
					t.Fatalf("the directories are %v, want %v", got, want)
				}
			},
			"": func(*rapid.T) { list() },
		})
	})
}

func TestErrors(t *testing.T) {
	f := newFixture()
	f.mkdir("d")
	f.mkdir("d/e")
	file := f.write("f", "")
	second := func(_ *Node, err Error) Error { return err }
	rename := func(from, to string) Error { return second(f.Rename(f.Root, from, f.Root, to)) }
	for i, c := range [][2]Error{
		{second(f.create("f")), ErrExist}, {second(f.create("x/y")), ErrNotExist},
		{second(f.create("f/y")), ErrNotDir}, {second(f.mkdir("d/e/..")), ErrExist},
		{second(f.Unlink(f.Root, "d")), ErrIsDir}, {second(f.Rmdir(f.Root, "d")), ErrNotEmpty},
		{second(f.Rmdir(f.Root, "f")), ErrNotDir}, {second(f.Rmdir(f.Root, "d/e/.")), ErrInvalid},
		{rename("d", "d/e/x"), ErrInvalid}, {rename("f", "d"), ErrIsDir}, {rename("d", "f"), ErrNotDir},
		{rename("d/e", "d"), ErrNotEmpty}, {rename("x", "y"), ErrNotExist}, {rename("f", "./f"), 0},
		{f.Truncate(file, -1), ErrInvalid}, {f.Write(file, []byte("x"), 1<<63-1), ErrTooLarge},
		{f.Link(file, f.Root, "d"), ErrExist}, {f.Truncate(f.Root, 0), ErrIsDir},
	} {
		if c[0] != c[1] {
			t.Errorf("call %d: error %d, want %d", i, c[0], c[1])
		}
	}
}

func TestRemovalFreesSpace(t *testing.T) {
	f := newFixture()
	f.write("old", "x").current.allocated, f.pages = pagesMax, pagesMax // stands for a large file
	file := f.write("new", "")
	full := f.Write(file, []byte("x"), 0)
	f.Unlink(f.Root, "old")
	if err := f.Write(file, []byte("x"), 0); full != ErrNoSpace || err != 0 {
		t.Errorf("error %d before the removal and %d after it, want %d and 0", full, err, ErrNoSpace)
	}
}

func TestOpenFileKeepsItsSpace(t *testing.T) {
	f := newFixture()
	old := f.write("old", "x")
	file := f.write("new", "")
	old.current.allocated = pagesMax
	f.pages = pagesMax
	f.Unlink(f.Root, "old")
	f.OpenNodes = func() []*Node { return []*Node{old} }
	_, createErr := f.create("more")
	if err := f.Write(file, []byte("x"), 0); err != ErrNoSpace || createErr != ErrNoSpace {
		t.Errorf("error %d from a write and %d from a creation, want %d", err, createErr, ErrNoSpace)
	}
}

func TestUnsyncedChangesAreBounded(t *testing.T) {
	f := newFixture()
	file := f.write("f", "")
	block := make([]byte, 1<<20)
	for range dirtyMax/len(block) + 1 {
		f.Truncate(file, 0)
		f.Write(file, block, 0)
	}
	if cost := costOf(file.unsynced); cost > dirtyMax || cost != f.dirtyBytes {
		t.Errorf("%d bytes are unsynced and %d are counted, want at most %d", cost, f.dirtyBytes, dirtyMax)
	}
	f.sync("f")
	if !slices.Equal(file.current.pages, file.durable.pages) || f.dirtyBytes != 0 || len(f.dirty) != 0 {
		t.Error("a synced file occupies memory twice")
	}
	for range journalMax {
		f.create("g")
		f.Unlink(f.Root, "g")
	}
	if len(f.journal) != journalMax {
		t.Errorf("the journal has %d changes, want %d", len(f.journal), journalMax)
	}
}

// TestSyncOfARange checks that a sync saves the pages of its range, and leaves the rest unsynced.
func TestSyncOfARange(t *testing.T) {
	zeros := strings.Repeat("\x00", PageSize)
	data := strings.Repeat("x", PageSize)
	prepare := func(f *fixture) {
		file := f.write("f", "")
		f.Truncate(file, 3*PageSize)
		f.Write(file, []byte(data+data+data), 0)
		s, _ := f.BeginSync(file, PageSize+1, PageSize+2, Everything)
		f.EndSync(s)
	}
	for fate, want := range map[Fate]string{Lost: zeros + data + zeros, Kept: data + data + data} {
		if got := outcomes(fate, prepare); !slices.Equal(got, []string{"/f=" + want}) {
			t.Errorf("fate %d can leave %.8q, want %.8q", fate, got, want)
		}
	}
}

// TestContentIsLikeASlice compares a file with a slice, and with its copy as of the last sync.
func TestContentIsLikeASlice(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		f := newFixture()
		file := f.write("f", "")
		f.SyncAll()
		var current, durable []byte
		resize := func(size int) { current = append(current, make([]byte, size)...)[:size] }
		offsets := rapid.IntRange(0, 3*PageSize)
		t.Repeat(map[string]func(*rapid.T){
			"write": func(t *rapid.T) {
				at := offsets.Draw(t, "offset")
				size := 1 + offsets.Draw(t, "size")
				data := bytes.Repeat([]byte{rapid.Byte().Draw(t, "byte")}, size)
				f.Write(file, data, int64(at))
				resize(max(len(current), at+size))
				copy(current[at:], data)
			},
			"truncate": func(t *rapid.T) {
				resize(offsets.Draw(t, "size"))
				f.Truncate(file, int64(len(current)))
			},
			"sync": func(*rapid.T) {
				f.sync("f")
				durable = bytes.Clone(current)
			},
			"lose power": func(*rapid.T) {
				f.LosePower(func() Fate { return Lost }, func(n int) int { return n - 1 })
				current = bytes.Clone(durable)
			},
			"": func(t *rapid.T) {
				if !bytes.Equal(dataOf(file), current) {
					t.Fatal("the file differs from the slice")
				}
			},
		})
	})
}

func TestPagesSkipHoles(t *testing.T) {
	f := newFixture()
	n := f.write("/sparse", "header")
	f.Write(n, []byte("footer"), 3<<30)
	var got []int64
	for offset, data := range n.Pages {
		got = append(got, offset, int64(len(data)))
	}
	if want := []int64{0, PageSize, 3 << 30, 6}; !slices.Equal(got, want) {
		t.Errorf("the offsets and lengths are %v, want %v", got, want)
	}
}
