package files

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// This file defines the sequences of calls with which the model is compared with Linux. A sequence
// is a list of these calls, separated by commas:
//
//	create PATH FILE, mkdir PATH   FILE names the open file, whatever happens to its path
//	rename PATH PATH, link PATH PATH, unlink PATH
//	write FILE OFFSET [O_SYNC|O_DSYNC], store FILE OFFSET [msync]
//	truncate FILE SIZE, fallocate FILE SIZE [keep]
//	fsync FILE, fdatasync FILE     FILE may be the path of a directory
//	writeback FILE, commit         Linux writes the data of a file, or its journal, by itself
//
// Each write or store puts writeSize copies of a letter into the file: A for the first call, and so
// on. A store uses a mapping.

const writeSize = 400

// The files that are durable before the first call, with the directory d. Each is filled with its
// name. The last one also has preallocated pages.
var firstFiles = []struct {
	path, name      string
	size, allocated int
}{{"a", "a", 5000, 0}, {"b", "b", PageSize, 0}, {"d/c", "c", 3900, 0}, {"w", "w", 100, 3 * PageSize}}

// A call is an element of a sequence.
type call struct {
	verb, first, second, option string
	number                      int64  // second, if that is a number
	data                        []byte // of a write or store
}

func (c *call) isSync() bool {
	return c.verb == "fsync" || c.verb == "fdatasync" || (c.option != "" && c.verb != "fallocate")
}

// newName returns the path that c gives to a file, or "".
func (c *call) newName() string {
	return map[string]string{"create": c.first, "link": c.second, "rename": c.second}[c.verb]
}

func parseSequence(sequence string) (calls []call) {
	for i, text := range strings.Split(sequence, ", ") {
		words := append(strings.Fields(text), "", "", "")
		c := call{verb: words[0], first: words[1], second: words[2], option: words[3]}
		c.number, _ = strconv.ParseInt(c.second, 10, 64)
		c.data = slices.Repeat([]byte{'A' + byte(i)}, writeSize)
		calls = append(calls, c)
	}
	return calls
}

// A modelRun executes calls in the model, as package kernel does.
type modelRun struct {
	*fixture
	open map[string]*Node
}

func newModelRun(isStrict bool) *modelRun {
	m := &modelRun{newFixture(), map[string]*Node{}}
	m.StrictDirectories = isStrict
	m.open["."] = m.Root
	m.open["d"], _ = m.mkdir("d")
	for _, f := range firstFiles {
		n := m.write(f.path, strings.Repeat(f.name, f.size))
		m.Truncate(n, int64(max(f.size, f.allocated)))
		m.open[f.name] = n
	}
	m.SyncAll()
	return m
}

func (m *modelRun) do(c *call) (err Error) {
	n := m.open[c.first]
	sync := func(from, to int64, scope Scope) {
		s, _ := m.BeginSync(n, from, to, scope)
		m.EndSync(s)
	}
	switch c.verb {
	case "create":
		m.open[c.second], err = m.create(c.first)
	case "mkdir":
		m.open[c.first], err = m.mkdir(c.first)
	case "rename":
		_, err = m.Rename(m.Root, c.first, m.Root, c.second)
	case "link":
		if n, err = m.Root.Lookup(c.first, NoFollow); err == 0 {
			err = m.Link(n, m.Root, c.second)
		}
	case "unlink":
		_, err = m.Unlink(m.Root, c.first)
	case "write", "store":
		write := m.Write
		if c.verb == "store" {
			write = m.Store
		}
		err = write(n, c.data, c.number)
		if c.option != "" {
			sync(c.number, c.number+writeSize, map[bool]Scope{true: Everything, false: OnlyData}[c.option == "O_SYNC"])
		}
	case "truncate":
		err = m.Truncate(n, c.number)
	case "fallocate":
		err = m.Reserve(n, 0, c.number)
		if c.option != "keep" && c.number > n.Size() {
			err = m.Truncate(n, c.number)
		}
	case "fsync":
		sync(0, End, Everything)
	case "fdatasync":
		sync(0, End, OnlyData)
	}
	return err
}

// generateSequence returns two to eight valid calls. Most of them concern the same few files, so
// that they interact.
func generateSequence(seed uint64) string {
	r := rand.New(rand.NewPCG(seed, 0))
	g := generator{Rand: r, model: newModelRun(false), recent: []string{firstFiles[r.IntN(4)].name}}
	var calls []string
	for length := 2 + r.IntN(7); len(calls) < length; {
		text := g.propose(len(calls))
		if c := parseSequence(text)[0]; text != "nothing" && g.model.do(&c) == 0 {
			calls = append(calls, text)
			if c.verb == "create" {
				g.recent = append(g.recent, c.second, c.second)
			}
		}
	}
	return strings.Join(calls, ", ")
}

type generator struct {
	*rand.Rand
	model  *modelRun
	recent []string // the open files that earlier calls have used
}

func oneOf[E any](g *generator, all ...E) E { return all[g.IntN(len(all))] }

// propose returns a call that may be invalid.
func (g *generator) propose(position int) string {
	if g.IntN(5) == 0 {
		g.recent = append(g.recent, firstFiles[g.IntN(len(firstFiles))].name)
	}
	file := oneOf(g, g.recent...)
	n := g.model.open[file]
	anyPath := oneOf(g, "a", "b", "e", "w", "d/c", "d/e", "n/e")
	size := n.Size()
	path := n.Path[1:]
	inside := min(oneOf[int64](g, 0, 300, PageSize-200, PageSize, 2*PageSize), size-writeSize)
	flag := oneOf(g, "", "", "", "", " O_SYNC", " O_DSYNC")
	switch kind := g.IntN(25); {
	case kind < 2:
		return fmt.Sprintf("create %s f%d", anyPath, position)
	case kind < 5:
		return fmt.Sprint("rename ", path, " ", anyPath)
	case kind < 7:
		return oneOf(g, "link "+path+" "+anyPath, "unlink "+path, "unlink "+anyPath, "mkdir n")
	case kind < 10:
		return fmt.Sprint("write ", file, " ", oneOf(g, size, size, size, size, size+PageSize), flag)
	case kind < 13 && inside >= 0:
		return fmt.Sprint("write ", file, " ", inside, flag)
	case kind < 14 && inside >= 0:
		return fmt.Sprint("store ", file, " ", inside, oneOf(g, "", " msync", " msync"))
	case kind < 14:
		return "nothing"
	case kind < 16:
		return fmt.Sprint("truncate ", file, " ", oneOf(g, 0, size/2, PageSize, size+1000))
	case kind < 17:
		return fmt.Sprint("fallocate ", file, " ", size+PageSize, oneOf(g, "", "", " keep"))
	case kind < 21:
		return oneOf(g, "fsync ", "fdatasync ") + file
	case kind < 23:
		if dir := oneOf(g, ".", ".", "d", "n"); g.model.open[dir] != nil {
			return oneOf(g, "fsync ", "fsync ", "fdatasync ") + dir
		}
		return "nothing"
	}
	return oneOf(g, "writeback "+file, "writeback "+file, "commit")
}

// A state maps each path to its content, which is "/" for a directory. The content of a file is a
// list of runs such as "a5000+_100", in which "_" stands for zeros.
type state map[string]string

func runsOf(data []byte) string {
	var runs []string
	for len(data) > 0 {
		n := 1
		for n < len(data) && data[n] == data[0] {
			n++
		}
		runs = append(runs, fmt.Sprintf("%c%d", map[bool]byte{true: '_', false: data[0]}[data[0] == 0], n))
		data = data[n:]
	}
	return strings.Join(runs, "+")
}

// state returns the state of the model.
func (m *modelRun) state() state {
	s := state{}
	var visit func(dir *Node, prefix string)
	visit = func(dir *Node, prefix string) {
		for _, name := range dir.Names() {
			if n := dir.Child(name); n.IsDir() {
				s[prefix+name] = "/"
				visit(n, prefix+name+"/")
			} else {
				s[prefix+name] = runsOf(dataOf(n))
			}
		}
	}
	visit(m.Root, "")
	return s
}

// firstState is the state before the first call.
var firstState = newModelRun(false).state()

// String lists the differences from firstState, such as "-a e=a5000", or returns "same".
func (s state) String() string {
	var changes []string
	for path := range firstState {
		if _, exists := s[path]; !exists {
			changes = append(changes, "-"+path)
		}
	}
	for path, content := range s {
		if first, existed := firstState[path]; !existed || content != first {
			changes = append(changes, path+"="+content)
		}
	}
	if len(changes) == 0 {
		return "same"
	}
	slices.Sort(changes)
	return strings.Join(changes, " ")
}

func parseState(text string) state {
	s := newModelRun(false).state()
	for change := range strings.FieldsSeq(text) {
		if path, content, exists := strings.Cut(change, "="); exists {
			s[path] = content
		} else {
			delete(s, change[1:])
		}
	}
	return s
}
