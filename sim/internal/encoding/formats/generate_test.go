package formats

import (
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"

	"raftkv/sim/internal/text"
)

// table matches a placeholder line in the template.
var table = regexp.MustCompile(`(?m)^\{([\w.]+)\}\n`)

// generate returns the template with its tables filled in.
func generate(t *testing.T) string {
	page, err := os.ReadFile("formats.txt")
	if err != nil {
		t.Fatal(err)
	}
	all := readSource(t)
	for _, found := range table.FindAllStringSubmatch(string(page), -1) {
		all.tables[found[1]] = true
	}
	return table.ReplaceAllStringFunc(string(page), func(line string) string {
		return all.table(strings.Trim(line, "{}\n"))
	})
}

// A row is one field in a table. The fields of a nested object follow it, indented.
type row struct {
	field
	indent int
}

// rows returns the table rows for a type. A nested type is expanded at its first use. Later uses
// list only its field names, or nothing if it has more than namedMax fields.
func (s *source) rows(of string, indent int, listed map[string]bool) (rows []row) {
	listed[of] = true
	pkg, _, _ := strings.Cut(of, ".")
	for _, f := range s.fields[of] {
		if f.name == "" {
			if !s.tables[f.object] { // otherwise the template refers to that table
				rows = append(rows, s.rows(f.object, indent, listed)...)
			}
			continue
		}
		f.description = constant.ReplaceAllStringFunc(f.description, func(name string) string {
			return s.constants[pkg+"."+strings.Trim(name, "[]")]
		})
		object := s.fields[f.object]
		if object != nil {
			f.kind = strings.Replace(f.kind, "number", "object", 1)
		}
		if listed[f.object] && len(object) <= namedMax {
			f.description += " (" + strings.Join(s.names(f.object), ", ") + ")"
		}
		rows = append(rows, row{f, indent})
		if object != nil && !listed[f.object] {
			rows = append(rows, s.rows(f.object, indent+2, listed)...)
		}
	}
	return rows
}

// namedMax is the maximum number of field names listed for a repeated type.
const namedMax = 5

// constant matches a reference such as [Version] to a constant of the same package. The table shows
// the constant's value instead.
var constant = regexp.MustCompile(`\[[A-Z]\w+\]`)

// names returns the names of the fields of a type.
func (s *source) names(of string) (names []string) {
	for _, f := range s.fields[of] {
		if f.name == "" {
			names = append(names, s.names(f.object)...)
		} else {
			names = append(names, f.name)
		}
	}
	return names
}

// Limits on the layout of a table. A name wider than nameMax gets its own line.
const (
	tableWidth = text.Width
	nameMax    = 25
)

// table returns the table of the fields of a type.
func (s *source) table(of string) string {
	rows := s.rows(of, 4, maps.Clone(s.tables))
	if len(rows) == 0 {
		panic("formats: nothing describes " + of)
	}
	names, kinds := 0, 0
	for _, r := range rows {
		if width := r.indent + len(r.name); width <= nameMax {
			names = max(names, width)
		}
		kinds = max(kinds, len(r.kind))
	}
	var b strings.Builder
	for _, r := range rows {
		label := strings.Repeat(" ", r.indent) + r.name
		label += strings.Repeat(" ", max(0, names-len(label))+2) + r.kind
		label = strings.TrimRight(label, " ") // a CSV column has no type
		b.WriteString(text.Hanging(label, names+2+kinds+min(kinds, 2), tableWidth, r.description))
	}
	return b.String()
}
