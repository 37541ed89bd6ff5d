package toml

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2/unstable"
)

// Place is a line and a column of a source, both counted from 1. Columns count bytes, as compilers
// do. An assignment outside a file has line 0.
type Place struct {
	source       *source
	line, column int
}

// String returns "line:column".
func (p Place) String() string { return strconv.Itoa(p.line) + ":" + strconv.Itoa(p.column) }

// InFile reports whether the place is in a file, and not in an assignment.
func (p Place) InFile() bool { return p.line > 0 }

// source is a file, a flag such as -set, or a variable of the environment. Defaults have none: nil.
type source struct {
	name   string
	origin string // in a word or two; a file has none, but lines
	folder string // from which the paths in it are seen
	order  int    // the file is 0, assignments follow in their order, from 1
}

// otherFiles is the order of files that a document names: their mistakes come last.
const otherFiles = math.MaxInt

// shape is the kind of a node, which decides the fields that are in use.
type shape uint8

const (
	Scalar shape = iota + 1 // value
	Array                   // children, in order
	Table                   // children, each with its key
)

// Node is a value of a TOML document, with its key and the places of both.
type Node struct {
	Shape    shape
	Parent   *Node
	Key      string // in a table
	index    int    // in an array
	starts   bool   // its key is the first of a line, or of a header
	At       Place  // of the key; of the value in an array
	ValueAt  Place
	Text     string // of the value, as written; "" for what a header begins
	Remark   string // what else there is to know of where the value came from
	Value    any    // string, int64, float64, bool, or a date
	Strange  bool   // it is a table with keys that there are not
	replaced bool   // by an assignment
	Children []*Node
	byKey    map[string]*Node // of a table that has many children; else nil
	made     maker
}

// maker is the syntax that created a table or an array. TOML has rules for what may add to each.
type maker uint8

const (
	byValue  maker = iota // a value, to which nothing is added
	byPath                // the header of a table in it
	byHeader              // its own header, [a] or [[a]]
	byKey                 // keys with points, a.b = 1
)

// fewChildren is the number of children up to which a search is as fast as an index.
const fewChildren = 8

// Label is how a mistake names the node: by the keys of its line.
func (n *Node) Label() string {
	switch {
	case n.Parent == nil:
		return ""
	case n.Parent.Shape == Array:
		return n.Parent.Label() + "[" + strconv.Itoa(n.index) + "]"
	case n.starts:
		return n.Key
	}
	return n.Parent.Label() + "." + n.Key
}

// Begins reports whether the node is a table that the file begins somewhere: it can do so once.
func (n *Node) Begins() bool {
	return n.Shape == Table && n.made != byPath && n.At.source != nil && n.At.source.order == 0
}

// Folder returns the folder to which paths in the node are relative.
func (n *Node) Folder() string { return n.At.source.folder }

// Child returns the member of a table with that key, nil if it has none, or if n is nil.
func (n *Node) Child(key string) *Node {
	if n == nil || n.Shape != Table {
		return nil
	}
	if n.byKey != nil {
		return n.byKey[key]
	}
	for _, c := range n.Children {
		if c.Key == key {
			return c
		}
	}
	return nil
}

// Those returns the members of a table that have one of the keys, in the order of the keys.
func (n *Node) Those(keys ...string) (all []*Node) {
	for _, key := range keys {
		if c := n.Child(key); c != nil {
			all = append(all, c)
		}
	}
	return all
}

// date is a date or a time, as written: no schema asks for one.
type date string

// document builds the nodes of a file.
type document struct {
	source   *source
	text     []byte // what is read; slips are mended in it, each by as many bytes
	shown    string // as it was written
	lineEnds []int  // offsets
	parser   unstable.Parser
	begin    int // where in the text the parser began
	root     *Node
	current  *Node // the table that the last header began
	slips    []slip
	meant    map[int]any // what stands for a value that is no TOML, by its offset
}

func (d *document) place(offset int) Place {
	before, _ := slices.BinarySearch(d.lineEnds, offset)
	if before == 0 {
		return Place{d.source, 1, offset + 1}
	}
	return Place{d.source, before + 1, offset - d.lineEnds[before-1]}
}

// lineEnd returns the offset at which the line of an offset ends.
func (d *document) lineEnd(offset int) int {
	if line, _ := slices.BinarySearch(d.lineEnds, offset); line < len(d.lineEnds) {
		return d.lineEnds[line]
	}
	return len(d.text)
}

// expression adds a header or a key with its value to the document, and returns the offset behind
// it. It returns false if the header contradicts an earlier line: then the keys below it have no
// place.
func (d *document) expression(e *unstable.Node) (end int, ok bool) {
	if e.Kind == unstable.KeyValue {
		return d.keyValue(d.current, e, true), true
	}
	d.current = d.header(e)
	return d.lineEnd(d.offset(e.Child().Raw)), d.current != nil
}

// header returns the table that a [header] or a [[header]] begins, or nil if the name is taken. A
// name of an array of tables on the way stands for its last element.
func (d *document) header(e *unstable.Node) *Node {
	of := d.root
	for keys, starts := e.Key(), true; keys.Next(); starts = false {
		key, adds := keys.Node(), keys.IsLast() && e.Kind == unstable.ArrayTable
		at := d.offset(key.Raw)
		c := of.Child(string(key.Data))
		isNew := c == nil
		if isNew {
			c = of.adopt(&Node{Shape: Table, Key: string(key.Data), starts: starts, made: byPath,
				At: d.place(at), ValueAt: d.place(at)})
		}
		switch {
		case adds && isNew:
			c.Shape, c.made = Array, byHeader
		case c.made == byValue, adds && (c.Shape != Array || c.made != byHeader),
			keys.IsLast() && !adds && c.Shape == Array:
			d.twice(at, c)
			return nil
		case keys.IsLast() && !adds:
			if c.made != byPath {
				d.twice(at, c) // what follows belongs to it all the same
			}
			c.made = byHeader
		}
		if adds {
			c.adopt(&Node{Shape: Table, made: byHeader, At: d.place(at), ValueAt: d.place(at)})
		}
		if of = c; c.Shape == Array {
			of = c.Children[len(c.Children)-1]
		}
	}
	return of
}

// twice notes that a key is defined again.
func (d *document) twice(offset int, c *Node) {
	d.note(offset, Brief(c.Key)+" is already defined on line "+strconv.Itoa(c.At.line))
}

func (n *Node) adopt(c *Node) *Node {
	c.Parent, c.index = n, len(n.Children)
	n.Children = append(n.Children, c)
	switch {
	case n.Shape != Table || len(n.Children) < fewChildren:
	case n.byKey != nil:
		n.byKey[c.Key] = c
	default:
		n.byKey = map[string]*Node{}
		for _, c := range n.Children {
			n.byKey[c.Key] = c
		}
	}
	return c
}

// keyValue adds a `key = value` to a table, and returns the offset behind it. If the key is defined
// already, the first value stays.
func (d *document) keyValue(of *Node, e *unstable.Node, starts bool) int {
	for keys := e.Key(); keys.Next(); starts = false {
		key := keys.Node()
		at := d.offset(key.Raw)
		c := of.Child(string(key.Data))
		if c != nil && (keys.IsLast() || c.made != byKey) {
			d.twice(at, c)
			of, c = &Node{}, nil
		}
		if c == nil {
			c = of.adopt(&Node{Shape: Table, Key: string(key.Data), starts: starts, made: byKey,
				At: d.place(at), ValueAt: d.place(at)})
		}
		if of = c; keys.IsLast() {
			c.made = byValue
			equals := d.skip(at+int(key.Raw.Length), " \t")
			return d.fill(c, e.Value(), d.skip(equals+1, " \t"))
		}
	}
	panic("toml: value without a key")
}

// fill makes n the value that begins at start, and returns the offset behind it. The parser gives
// no offsets of arrays, so fill finds them by what surrounds them.
func (d *document) fill(n *Node, v *unstable.Node, start int) (end int) {
	n.ValueAt = d.place(start)
	children := v.Children()
	switch v.Kind {
	case unstable.Array:
		n.Shape = Array
		end = d.skipBetween(start + 1)
		for children.Next() {
			c := n.adopt(&Node{At: d.place(end)})
			end = d.skipBetween(d.fill(c, children.Node(), end))
		}
		end++
	case unstable.InlineTable:
		n.Shape = Table
		end = start + 1
		for children.Next() {
			end = d.keyValue(n, children.Node(), false)
		}
		end = d.skipBetween(end) + 1
	default:
		end = d.offset(v.Raw) + int(v.Raw.Length)
		n.Shape, n.Value = Scalar, d.scalar(v, start, end)
	}
	n.Text = d.shown[start:end]
	return end
}

// scalar returns a value that is neither an array nor a table.
func (d *document) scalar(v *unstable.Node, start, end int) any {
	if meant, ok := d.meant[start]; ok {
		return meant
	}
	var number any
	var err error
	switch v.Kind {
	case unstable.String:
		return string(v.Data)
	case unstable.Bool:
		return v.Data[0] == 't'
	case unstable.Integer:
		number, err = strconv.ParseInt(string(v.Data), 0, 64)
	case unstable.Float:
		text := strings.ReplaceAll(string(v.Data), "_", "")
		if strings.HasSuffix(text, "nan") {
			text = "nan" // TOML allows a sign before it, Go does not
		}
		number, err = strconv.ParseFloat(text, 64)
	default:
		return date(v.Data)
	}
	if err != nil {
		d.note(start, "the number is too large for TOML; put it in quotes")
		return d.shown[start:end]
	}
	return number
}

// offset returns where in the text a range of the parser begins.
func (d *document) offset(r unstable.Range) int { return d.begin + int(r.Offset) }

func (d *document) skip(offset int, set string) int {
	for offset < len(d.text) && strings.IndexByte(set, d.text[offset]) >= 0 {
		offset++
	}
	return offset
}

// skipBetween skips what may stand between two values: blanks, line ends, commas, comments.
func (d *document) skipBetween(offset int) int {
	for {
		offset = d.skip(offset, " \t\r\n,")
		if offset >= len(d.text) || d.text[offset] != '#' {
			return offset
		}
		offset = d.lineEnd(offset)
	}
}

// Word returns the string at a key of the table, or "" if there is none.
func (n *Node) Word(key string) string {
	if c := n.Child(key); c != nil {
		text, _ := c.Value.(string)
		return text
	}
	return ""
}
