package toml

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

// Setting is a key of a file, and the value that the file gives it.
type Setting struct {
	Table   string // the header above it, as [raft] or [[fault]]; "" for none
	Element int    // of which of all [[fault]] it is, from 0
	Key     string
	Value   string // as TOML

	Remark  string // a comment above it
	Comment string // and beside it
}

// Path returns the key with its table, as an assignment has it: raft.heartbeat.
func (s *Setting) Path() string {
	return strings.TrimPrefix(strings.Trim(s.Table, "[]")+"."+s.Key, ".")
}

// Varied returns the values that it has with one of its amounts halved, or doubled: with each of
// the numbers and the durations in it that are not 0.
func (s *Setting) Varied() (values []string) {
	const before = "v = "
	root, err := parseDocument(nil, []byte(before+s.Value))
	if err != nil {
		return nil
	}
	root.walk(func(n *Node) {
		from := n.ValueAt.column - 1 - len(before)
		for _, other := range halfAndDouble(n.Value) {
			values = append(values, s.Value[:from]+other+s.Value[from+len(n.Text):])
		}
	})
	return values
}

// halfAndDouble returns half of an amount, where it has one, and twice as much; nothing for 0, and
// for what is no amount.
func halfAndDouble(value any) (others []string) {
	switch v := value.(type) {
	case int64:
		if v%2 == 0 && v != 0 {
			others = append(others, strconv.FormatInt(v/2, 10))
		}
		if v != 0 {
			others = append(others, strconv.FormatInt(2*v, 10))
		}
	case float64:
		if v != 0 {
			others = append(others, decimalText(v/2), decimalText(2*v))
		}
	case string:
		if d, err := vtime.ParseDuration(v); err == nil && d != 0 {
			others = append(others, Quote((d / 2).String()), Quote((2 * d).String()))
		}
	}
	return others
}

// Writer writes down what is said, setting by setting.
type Writer struct {
	Settings []Setting
	// Defaulted[i] reports whether Settings[i] is set by neither the file nor an assignment.
	Defaulted []bool

	Aside   string // what to say in a comment beside the next value
	table   string
	element int
	remark  string
}

// Remark writes a comment above the next value.
func (w *Writer) Remark(text string) { w.remark = text }

// Header begins a table, or an element of an array of them.
func (w *Writer) Header(text string) {
	if w.element++; text != w.table {
		w.table, w.element = text, 0
	}
}

// Line writes a key and its value, which came from n; from the defaults, if that is nil.
func (w *Writer) Line(key, value string, n *Node) { w.LineAbout(key, value, n, "") }

// LineAbout adds to the comment what is to be known of the value.
func (w *Writer) LineAbout(key, value string, n *Node, about string) {
	if w.Aside != "" {
		about += ": " + w.Aside
	}
	w.Settings = append(w.Settings, Setting{
		Table: w.table, Element: w.element, Key: key, Value: value,
		Remark: w.remark, Comment: origins(n) + about,
	})
	w.Defaulted = append(w.Defaulted, n == nil)
	w.Aside, w.remark = "", ""
}

// File returns the file that has those settings.
func File(settings []Setting) []byte { return file(settings, false) }

// Explained returns the file with its comments, which say where each value came from.
func Explained(settings []Setting) []byte { return file(settings, true) }

// commentColumn is where the comments begin, if the values leave room.
const commentColumn = 48

func file(settings []Setting, comments bool) []byte {
	var b []byte
	for i, s := range settings {
		if s.Table != "" && (i == 0 || s.Table != settings[i-1].Table ||
			s.Element != settings[i-1].Element) {
			b = append(b, "\n"+s.Table+"\n"...)
		}
		if comments && s.Remark != "" {
			b = append(b, "# "+s.Remark+"\n"...)
		}
		line := s.Key + " = " + s.Value
		b = append(b, line...)
		if comments && s.Comment != "" {
			room := commentColumn - utf8.RuneCountInString(line)
			b = append(b, strings.Repeat(" ", max(2, room))+"# "+s.Comment...)
		}
		b = append(b, '\n')
	}
	return b
}

// origins lists the sources of a node and of all in it, each once.
func origins(n *Node) string {
	if n == nil {
		return "default"
	}
	var told []*source
	var texts []string
	remarks := ""
	n.walk(func(n *Node) {
		if n.Remark != "" {
			remarks += ", " + n.Remark
		}
		if slices.Contains(told, n.At.source) {
			return
		}
		told = append(told, n.At.source)
		origin := n.At.source.origin
		if origin == "" {
			origin = text.Line(fmt.Sprintf("%s:%d", n.At.source.name, n.At.line))
		}
		texts = append(texts, origin)
	})
	return strings.Join(texts, ", ") + remarks
}

// walk visits a node and all in it.
func (n *Node) walk(visit func(*Node)) {
	visit(n)
	for _, c := range n.Children {
		c.walk(visit)
	}
}
