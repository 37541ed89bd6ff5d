package formats

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strings"
	"testing"
)

// packages lists the directories, relative to sim/internal, that declare the fields of files.
var packages = []string{
	"../lab", "analysis/check", "analysis/history", "apps/against", "apps/study", "apps/sweep", "batch/campaign",
	"encoding/trace", "inspect", "render/chart",
}

// field is a field as the source has it.
type field struct {
	name   string // "" for all fields of an embedded struct
	kind   string // of its value in JSON; "" for a column of numbers in text
	about  string
	object string // the type that the value is made of, such as inspect.Server
}

// source has the types and comments of the packages, by package and name: lab.jsonResult.
type source struct {
	fields    map[string][]field
	constants map[string]string
	tables    map[string]bool // the types that have a table of their own
}

func readSource(t *testing.T) *source {
	s := &source{fields: map[string][]field{}, constants: map[string]string{}, tables: map[string]bool{}}
	for _, dir := range packages {
		names, _ := filepath.Glob(filepath.Join("..", "..", dir, "*.go"))
		if len(names) == 0 {
			t.Fatalf("%s contains no Go files", dir)
		}
		for _, name := range names {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			lines := token.NewFileSet()
			file, err := parser.ParseFile(lines, name, nil, parser.ParseComments)
			if err != nil {
				t.Fatal(err)
			}
			r := reader{source: s, pkg: file.Name.Name, file: file, lines: lines}
			ast.Inspect(file, r.see)
		}
	}
	return s
}

// reader reads one file.
type reader struct {
	*source
	pkg   string
	file  *ast.File
	lines *token.FileSet
	of    string // the type, constant or variable that is being read
}

// see finds the names of fields: in the tags of structs, in lists of columns, and where a method
// called list gives the fields of a line their names.
func (r *reader) see(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.TypeSpec:
		r.of = r.pkg + "." + n.Name.Name
	case *ast.StructType:
		for _, f := range n.Fields.List {
			r.seeField(f)
		}
	case *ast.ValueSpec:
		r.of = r.pkg + "." + n.Names[0].Name
		if len(n.Values) == 1 {
			if value, ok := n.Values[0].(*ast.BasicLit); ok {
				r.constants[r.of] = value.Value
			}
		}
	case *ast.CompositeLit:
		for _, column := range n.Elts {
			r.add(column, column, field{})
		}
	case *ast.FuncDecl:
		if n.Name.Name == "list" && n.Recv != nil {
			_, r.of = r.valueOf(n.Recv.List[0].Type)
			for _, line := range n.Body.List {
				if call, ok := line.(*ast.ExprStmt); ok {
					r.seeCall(call.X.(*ast.CallExpr))
				}
			}
		}
		return false
	}
	return true
}

// seeField adds a field of a struct, or all fields of an embedded one, unless JSON leaves it out.
func (r *reader) seeField(f *ast.Field) {
	kind, object := r.valueOf(f.Type)
	if f.Names == nil {
		r.fields[r.of] = append(r.fields[r.of], field{object: object})
	}
	if f.Tag == nil {
		return
	}
	_, tag, _ := strings.Cut(f.Tag.Value, `json:"`)
	tag, _, _ = strings.Cut(tag, `"`)
	name, option, _ := strings.Cut(tag, ",")
	if option == "string" {
		kind = option
	}
	if name != "-" {
		r.add(f, &ast.BasicLit{Value: name}, field{kind: kind, object: object})
	}
}

// seeCall adds a field such as l.field("key", r.Key != "", (*words)(&r.Key)).
func (r *reader) seeCall(call *ast.CallExpr) {
	kind := inJSON(call.Fun.(*ast.SelectorExpr).Sel.Name)
	if value, ok := call.Args[len(call.Args)-1].(*ast.CallExpr); ok && kind == "" {
		kind, _ = r.valueOf(value.Fun)
	}
	r.add(call, call.Args[0], field{kind: kind})
}

// add adds a field, if it is named by a text, with the comment on its line or else above it.
func (r *reader) add(n ast.Node, name ast.Expr, f field) {
	text, ok := name.(*ast.BasicLit)
	if !ok {
		return
	}
	f.name = strings.Trim(text.Value, `"`)
	first, last := r.lines.Position(n.Pos()), r.lines.Position(n.End())
	for _, c := range r.file.Comments {
		begin, end := r.lines.Position(c.Pos()), r.lines.Position(c.End())
		if begin.Line == last.Line || end.Line == first.Line-1 && begin.Column == first.Column {
			f.about = c.Text()
		}
	}
	r.fields[r.of] = append(r.fields[r.of], f)
}

// valueOf returns what the value of a type is in JSON, and the type that it is made of.
func (r *reader) valueOf(t ast.Expr) (kind, of string) {
	switch t := t.(type) {
	case *ast.ParenExpr:
		return r.valueOf(t.X)
	case *ast.StarExpr:
		return r.valueOf(t.X)
	case *ast.ArrayType:
		kind, of = r.valueOf(t.Elt)
		return kind + "s", of
	case *ast.MapType:
		_, of = r.valueOf(t.Value)
		return "object", of
	case *ast.SelectorExpr: // of another package
		_, of = r.valueOf(t.X)
		return inJSON(t.Sel.Name), strings.TrimPrefix(of, r.pkg+".") + "." + t.Sel.Name
	case *ast.Ident:
		return inJSON(t.Name), r.pkg + "." + t.Name
	}
	return "", ""
}

// inJSON returns what JSON has for a type of Go by that name. What is not named here is a number
// or, if it is a struct, an object.
func inJSON(name string) string {
	switch name {
	case "string", "Status", "words", "digest", "servers", "name", "Seeds", "Shard", "seedText",
		"hashText":
		return "string"
	case "names":
		return "strings"
	case "values", "Axis":
		return "object"
	case "bool", "boolean":
		return "boolean"
	case "field":
		return ""
	}
	return "number"
}
