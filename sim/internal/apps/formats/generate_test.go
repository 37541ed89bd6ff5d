package formats

import (
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"

	"raftkv/sim/internal/text"
	"raftkv/sim/record"
)

// table matches a line of the template that stands for a table.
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
		name := strings.Trim(line, "{}\n")
		if name == "kinds" {
			return kinds()
		}
		return all.table(name)
	})
}

// kinds has a line for each kind of record.
func kinds() string {
	var rows [][]string
	for kind := record.Kind(1); kind < record.KindCount; kind++ {
		rows = append(rows, []string{"    " + kind.String(), kind.About()})
	}
	return strings.Join(text.Columns("ll", rows), "\n") + "\n"
}

// row is a field in a table. The fields of an object are below it, and indented.
type row struct {
	field
	indent int
}

// rows returns the fields of a type. The fields of an object are below the first field that has it;
// other fields only name them, if they are few.
func (s *source) rows(of string, indent int, listed map[string]bool) (rows []row) {
	listed[of] = true
	pkg, _, _ := strings.Cut(of, ".")
	for _, f := range s.fields[of] {
		if f.name == "" {
			rows = append(rows, s.rows(f.object, indent, listed)...)
			continue
		}
		f.about = constant.ReplaceAllStringFunc(f.about, func(name string) string {
			return s.constants[pkg+"."+strings.Trim(name, "[]")]
		})
		object := s.fields[f.object]
		if object != nil {
			f.kind = strings.Replace(f.kind, "number", "object", 1)
		}
		if listed[f.object] && len(object) <= namedMax {
			f.about += " (" + strings.Join(s.names(f.object), ", ") + ")"
		}
		rows = append(rows, row{f, indent})
		if object != nil && !listed[f.object] {
			rows = append(rows, s.rows(f.object, indent+2, listed)...)
		}
	}
	return rows
}

// namedMax is how many fields of an object are few.
const namedMax = 5

// constant is one of the same package in a comment, whose value the table has: [Version].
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

// A table is at most so many columns wide, and a longer name than that has a line of its own.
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
		b.WriteString(text.Hanging(label, names+2+kinds+min(kinds, 2), tableWidth, r.about))
	}
	return b.String()
}
