package campaign

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"raftkv/sim/internal/text"
)

// Lines finds the lines of a campaign in earlier files, each run once, and holds the file for new
// lines. Each earlier line takes 40 bytes of memory; its text stays in the file.
type Lines struct {
	Notes  []string  // sentences about earlier lines that do not count
	New    io.Writer // new lines are written here; nil for nowhere
	Broken error     // the reason why the file for new lines cannot be written
	Merged bool      // no run begins: runs that the files lack are missing

	kind  Kind
	plan  Plan
	files []Source
	known []lineAt // in the order of the campaign
	file  *os.File // locked; nil for none
}

// Source is a file that was written before. It stays open.
type Source struct {
	Name string
	io.ReaderAt
}

// lineAt is where the line of a run is.
type lineAt struct {
	Place
	at         int64
	size, file int32
}

// maxLine is how many bytes a line has at most. Lines of runs have some thousand; a header holds
// scenarios.
const maxLine = 16 << 20

// NewLines returns the lines of a plan, of which no run is done.
func NewLines(k Kind, p Plan) Lines { return Lines{kind: k, plan: p} }

// OpenSource opens a file. One that can be read only once, such as a pipe, is kept in memory.
func OpenSource(name string) (Source, error) {
	file, err := os.Open(name)
	if err != nil {
		return Source{}, err
	}
	if info, err := file.Stat(); err == nil && info.Mode()&fs.ModeNamedPipe == 0 {
		return Source{name, file}, nil
	}
	all, err := io.ReadAll(file)
	return Source{name, bytes.NewReader(all)}, err
}

// PlanOf returns the plan of a file.
func (k Kind) PlanOf(file Source) (Plan, error) {
	p, _, _, err := k.header(file)
	return p, err
}

// header reads the first line of a file. It returns whether its lines have checksums, and how many
// bytes it has.
func (k Kind) header(file Source) (p Plan, sealed bool, size int64, err error) {
	line, err := bufio.NewReader(io.NewSectionReader(file, 0, maxLine)).ReadBytes('\n')
	switch n := min(len(line), len(k.start())); {
	case err == nil:
		p, sealed, err = k.parseHeader(withLineFeed(line))
	case err == io.EOF && len(line) < maxLine && bytes.Equal(line[:n], k.start()[:n]):
		err = errEmpty
	case err == io.EOF:
		err = errors.New("the file has no header")
	}
	return p, sealed, int64(len(line)), err
}

// Is reports whether a file begins as files of the kind do. A file that ends before that may be of
// any kind.
func (k Kind) Is(s Source) bool {
	begin := make([]byte, len(k.start()))
	n, _ := s.ReadAt(begin, 0)
	return bytes.HasPrefix(k.start(), begin[:n])
}

func (k Kind) start() []byte { return []byte(anyStart + k.Format + `",`) }

// anyStart is how files of all kinds begin.
const anyStart = `{"format":"`

// Merge reads the files of one campaign: of its shards, of other seeds, or merged before. The order
// of the files does not matter. The error names the file, or is a [*Conflict].
func (k Kind) Merge(files []Source) (*Lines, error) {
	l := &Lines{kind: k, Merged: true}
	for _, file := range files {
		plan, _, err := l.read(file, "ignored", func(p Plan) error {
			if l.plan == nil {
				return nil
			}
			return belongs(p, l.plan)
		})
		if err == nil {
			err = l.join(plan)
		}
		if err == errEmpty {
			l.note(file, "contains no %s yet and is ignored", k.Name)
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file.Name, err)
		}
	}
	if l.plan == nil {
		return nil, fmt.Errorf("%s contains no %s yet", files[0].Name, k.Name)
	}
	return l, l.sort()
}

// join makes the plan of a file part of the whole. Each machine may name its program and the
// scenarios in its own way: of two plans the whole has the names of the lesser one.
func (l *Lines) join(p Plan) (err error) {
	own := p.Shared()
	own.Shard = Whole
	if l.plan != nil {
		whole := l.plan.Shared()
		if whole.Seeds, err = whole.Seeds.Union(own.Seeds); err != nil {
			return err
		}
		own.Seeds = whole.Seeds
		if bytes.Compare(l.kind.Header(p), l.kind.Header(l.plan)) >= 0 {
			return nil
		}
	}
	l.plan = p
	return nil
}

// Plan returns the plan of all lines.
func (l *Lines) Plan() Plan { return l.plan }

// Known returns how many runs files have.
func (l *Lines) Known() uint64 { return uint64(len(l.known)) }

func (l *Lines) note(file Source, format string, args ...any) {
	l.Notes = append(l.Notes, text.Word(file.Name)+" "+fmt.Sprintf(format, args...))
}

// read finds the lines of a file, and returns its plan, and how many bytes its whole lines have. A
// disk or an editor may have damaged lines: the lines after them count, and a note ends with so.
func (l *Lines) read(file Source, so string, check func(Plan) error) (p Plan, whole int64,
	err error) {
	p, sealed, whole, err := l.kind.header(file)
	if err == nil {
		err = check(p)
	}
	if err != nil {
		return p, 0, err
	}
	l.files = append(l.files, file)
	lines := bufio.NewScanner(io.NewSectionReader(file, whole, 1<<62))
	lines.Buffer(nil, maxLine)
	lines.Split(endedLines)
	damaged, first, why := 0, 0, error(nil)
	number := 2
	for ; lines.Scan() && bytes.HasSuffix(lines.Bytes(), []byte("\n")); number++ {
		at, size := whole, len(lines.Bytes())
		whole += int64(size)
		place, wrong := placeOf(p, sealed, withLineFeed(lines.Bytes()))
		if wrong != nil {
			damaged, first, why = damaged+1, cmp.Or(first, number), cmp.Or(why, wrong)
			continue
		}
		l.known = append(l.known, lineAt{place, at, int32(size), int32(len(l.files) - 1)})
	}
	if len(lines.Bytes()) > 0 {
		l.note(file, "ends with an incomplete line, which is %s", so)
	}
	if damaged > 0 {
		l.note(file, "has %s (first at line %d: %v); the affected runs are %s",
			text.Count(uint64(damaged), "damaged line"), first, why, so)
	}
	if err = lines.Err(); err != nil {
		err = fmt.Errorf("line %d: %w", number, err)
	}
	return p, whole, err
}

// endedLines splits a file into lines with their line feeds. The last may have none: it was torn
// when the program was killed.
func endedLines(data []byte, atEnd bool) (size int, line []byte, err error) {
	if end := bytes.IndexByte(data, '\n'); end >= 0 {
		return end + 1, data[:end+1], nil
	}
	if atEnd && len(data) > 0 {
		return len(data), data, nil
	}
	return 0, nil, nil
}

// placeOf returns the place of a line's run. The error describes the mistake in the line.
func placeOf(p Plan, sealed bool, line []byte) (Place, error) {
	if bytes.HasPrefix(line, []byte(anyStart)) {
		return Place{}, errors.New("another file's header starts here; pass the files separately " +
			"instead of concatenating them")
	}
	if sealed && !IsIntact(line) {
		return Place{}, errChecksum
	}
	return p.Place(line)
}

// Conflict is two outcomes of one run: same code, same scenario, same seed.
type Conflict struct {
	Run      string // in words
	Outcomes [2]string
}

// Error says it in a sentence.
func (c *Conflict) Error() string {
	return fmt.Sprintf("%s is not deterministic: it has two results, %s and %s",
		c.Run, c.Outcomes[0], c.Outcomes[1])
}

// sort puts the lines in order, each run once. The error may be a [*Conflict].
func (l *Lines) sort() error {
	slices.SortFunc(l.known, func(a, b lineAt) int {
		return cmp.Or(a.compare(b.Place), cmp.Compare(a.file, b.file), cmp.Compare(a.at, b.at))
	})
	once := l.known[:0]
	for _, one := range l.known {
		if last := len(once) - 1; last < 0 || once[last].Place != one.Place {
			once = append(once, one)
		} else if err := l.compare(once[last], one); err != nil {
			return err
		}
	}
	l.known = once
	return nil
}

// compare returns an error if two lines of one run differ. It may compare their messages too:
// files are only combined if their sources are equal, and the sources include all wording.
func (l *Lines) compare(one, other lineAt) error {
	c := &Conflict{Run: l.plan.Label(one.Place)}
	var lines [2][]byte
	for i, at := range []lineAt{one, other} {
		var err error
		if lines[i], err = l.text(at); err != nil {
			return err
		}
		var run struct{ Status, Trace_hash string }
		json.Unmarshal(lines[i], &run)
		c.Outcomes[i] = fmt.Sprintf("%s with trace hash %s in %s", run.Status, run.Trace_hash,
			l.files[at.file].Name)
	}
	if bytes.Equal(lines[0], lines[1]) {
		return nil
	}
	return c
}

// text reads a line, and returns it as it is written today.
func (l *Lines) text(one lineAt) ([]byte, error) {
	line := make([]byte, one.size)
	if n, err := l.files[one.file].ReadAt(line, one.at); n < len(line) {
		return nil, fmt.Errorf("%s: %w", l.files[one.file].Name, err)
	}
	if line = withLineFeed(line); !IsIntact(line) { // a plain one
		line = Sealed(bytes.TrimSpace(line))
	}
	return line, nil
}

// find returns the line of a run, nil if there is none.
func (l *Lines) find(p Place) ([]byte, error) {
	i, ok := slices.BinarySearchFunc(l.known, p, func(one lineAt, p Place) int {
		return one.compare(p)
	})
	if !ok {
		return nil, nil
	}
	return l.text(l.known[i])
}

// Each calls use for each line in order, until it returns false: the lines after that are dropped.
func (l *Lines) Each(use func(line []byte) (more bool, err error)) error {
	for i, one := range l.known {
		line, err := l.text(one)
		more := true
		if err == nil {
			more, err = use(line)
		}
		if err != nil {
			return err
		}
		if !more {
			l.known = l.known[:i+1]
			break
		}
	}
	return nil
}

// CopyTo writes a file with the plan and the lines, in order.
func (l *Lines) CopyTo(w io.Writer) error {
	b := bufio.NewWriter(w)
	b.Write(l.kind.Header(l.plan))
	err := l.Each(func(line []byte) (bool, error) {
		_, err := b.Write(line)
		return true, err
	})
	return cmp.Or(err, b.Flush())
}
