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

// A Setting is one key-value line of a file.
type Setting struct {
	Table   string // table header, such as [raft] or [[fault]]; "" at the top level
	Element int    // index in an array of tables, starting at 0
	Key     string
	Value   string // as TOML

	Remark  string // comment above the line
	Comment string // comment at the end of the line
}

// Path returns the dotted path of the key, such as raft.heartbeat.
func (s *Setting) Path() string {
	return strings.TrimPrefix(strings.Trim(s.Table, "[]")+"."+s.Key, ".")
}

// Varied returns variants of s.Value. Each variant halves or doubles one nonzero number or duration
// within the value.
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

// halfAndDouble returns value/2 and value*2 as TOML, omitting the half of an odd integer. It
// returns nil unless value is a nonzero number or duration.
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

// A Writer collects the settings of a file.
type Writer struct {
	Settings []Setting
	// Defaulted[i] reports whether Settings[i] is a default, set by neither the file nor an
	// assignment.
	Defaulted []bool

	NextComment string // text to append to the next setting's comment
	table       string
	element     int
	remark      string
}

// Remark sets the comment above the next setting.
func (w *Writer) Remark(text string) { w.remark = text }

// Header starts a table or the next element of an array of tables.
func (w *Writer) Header(text string) {
	w.element++
	if text != w.table {
		w.table = text
		w.element = 0
	}
}

// Line adds a setting. The node n is the one that the value was decoded from, or nil if the value
// is a default.
func (w *Writer) Line(key, value string, n *Node) { w.LineAbout(key, value, n, "") }

// LineAbout is like Line but appends about to the setting's comment.
func (w *Writer) LineAbout(key, value string, n *Node, about string) {
	if w.NextComment != "" {
		about += ": " + w.NextComment
	}
	w.Settings = append(w.Settings, Setting{
		Table: w.table, Element: w.element, Key: key, Value: value,
		Remark: w.remark, Comment: origins(n) + about,
	})
	w.Defaulted = append(w.Defaulted, n == nil)
	w.NextComment = ""
	w.remark = ""
}

// File formats settings as a TOML file.
func File(settings []Setting) []byte { return []byte(FileText(settings)) }

// FileText is like [File], but copies each value only once.
func FileText(settings []Setting) string { return file(settings, false) }

// Explained is like [File] but includes the comments, which give the origin of each value.
func Explained(settings []Setting) []byte { return []byte(file(settings, true)) }

// commentColumn is the column at which trailing comments start, unless the line is too long.
const commentColumn = 48

func file(settings []Setting, comments bool) string {
	parts := make([]string, 0, 5*len(settings))
	for i, s := range settings {
		opensTable := i == 0 || s.Table != settings[i-1].Table || s.Element != settings[i-1].Element
		if s.Table != "" && opensTable {
			parts = append(parts, "\n", s.Table, "\n")
		}
		if comments && s.Remark != "" {
			parts = append(parts, "# ", s.Remark, "\n")
		}
		parts = append(parts, s.Key, " = ", s.Value)
		if comments && s.Comment != "" {
			padding := commentColumn - utf8.RuneCountInString(s.Key+" = "+s.Value)
			parts = append(parts, strings.Repeat(" ", max(2, padding)), "# ", s.Comment)
		}
		parts = append(parts, "\n")
	}
	return strings.Join(parts, "")
}

// origins lists the distinct sources of n and its descendants.
func origins(n *Node) string {
	if n == nil {
		return "default"
	}
	var seen []*source
	var texts []string
	remarks := ""
	n.walk(func(n *Node) {
		if n.Remark != "" {
			remarks += ", " + n.Remark
		}
		if slices.Contains(seen, n.At.source) {
			return
		}
		seen = append(seen, n.At.source)
		origin := n.At.source.origin
		if origin == "" {
			origin = text.Line(fmt.Sprintf("%s:%d", n.At.source.name, n.At.line))
		}
		texts = append(texts, origin)
	})
	return strings.Join(texts, ", ") + remarks
}

// walk calls visit for n and its descendants in preorder.
func (n *Node) walk(visit func(*Node)) {
	visit(n)
	for _, c := range n.Children {
		c.walk(visit)
	}
}

// Inline formats the value of n as TOML, with inline tables and arrays.
func (n *Node) Inline() string {
	var parts []string
	for _, c := range n.Children {
		if n.Shape == Table {
			parts = append(parts, Quote(c.Key)+" = "+c.Inline())
		} else {
			parts = append(parts, c.Inline())
		}
	}
	text, isString := n.Value.(string)
	switch {
	case n.Shape == Table:
		return "{" + strings.Join(parts, ", ") + "}"
	case n.Shape == Array:
		return "[" + strings.Join(parts, ", ") + "]"
	case isString:
		return Quote(text)
	}
	return n.Text
}
