package zoo

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// The zoo has the bugs that somebody thought of. Mutants are those that nobody did: a tool makes them of the code,
// each by one small change. All of them are built into one program, and a run is one of them.

// mutated are the files whose mutants can be tried: all that decides what a server does.
var mutated = []string{
	"raft/*.go", "kv/*.go", "sim/internal/world/server/*.go", "sim/internal/world/disk/*.go",
	"sim/internal/world/disk/journal/*.go",
}

// unmutated are files and functions that only tell what there is.
var unmutated = []string{"raft/invariants.go", "raft/inspector.go", "raft/state.go",
	"sim/internal/world/server/inspect.go", "String", "Words", "CopyFrom"}

// mutant is one change of the source.
type mutant struct {
	file   string
	line   int
	within string // the function
	text   string // of the line
	change string
}

// String returns the mutant in a line, with tabs between its parts.
func (m *mutant) String() string {
	change := strings.Join(strings.Fields(m.change), " ")
	return fmt.Sprintf("%s:%d\t%s\t%s\t%s", m.file, m.line, m.within, m.text, change)
}

// imported is what the files need in which mutants stand.
const imported = `$0; import "raftkv/testdata/mutation"`

var clause = regexp.MustCompile(`(?m)^package \w+$`)

// breed returns the mutants of files whose names begin so, and the source with all of them in it as one bug.
func breed(root, begin string) (mutants []mutant, all Bug, err error) {
	all = Bug{Name: "mutants"}
	for _, pattern := range mutated {
		files, err := filepath.Glob(filepath.Join(root, filepath.FromSlash(pattern)))
		if err != nil {
			return nil, all, err
		}
		for _, path := range files {
			name, _ := filepath.Rel(root, path)
			name = filepath.ToSlash(name)
			if strings.HasSuffix(name, "_test.go") || slices.Contains(unmutated, name) ||
				!strings.HasPrefix(name, begin) {
				continue
			}
			b := breeder{file: name, mutants: mutants}
			text, err := b.breed(path)
			if err != nil {
				return nil, all, err
			}
			if len(b.edits) == 0 {
				continue
			}
			mutants = b.mutants
			text = clause.ReplaceAllString(text, imported)
			all.Changes = append(all.Changes, Change{name, string(b.source), text})
		}
	}
	return mutants, all, nil
}

// breeder makes mutants of a file. A mutant is made by text around what it changes, so that many fit into one program.
type breeder struct {
	file    string
	source  []byte
	set     *token.FileSet
	within  string
	mutants []mutant
	edits   []edit
}

// edit is text to be put before or after a piece of the source.
type edit struct {
	at    int
	after bool // the piece that ends there
	text  string
}

func (b *breeder) breed(path string) (string, error) {
	var err error
	if b.source, err = os.ReadFile(path); err != nil {
		return "", err
	}
	b.set = token.NewFileSet()
	file, err := parser.ParseFile(b.set, path, b.source, 0)
	if err != nil {
		return "", err
	}
	for _, d := range file.Decls {
		if f, ok := d.(*ast.FuncDecl); ok && f.Body != nil && !slices.Contains(unmutated, f.Name.Name) {
			b.within = f.Name.Name
			ast.Inspect(f.Body, b.visit)
		}
	}
	return b.text(), nil
}

// text returns the source with all edits. Of edits at one place, those that end a piece come first, the innermost
// before the others; the outermost comes first of those that begin one.
func (b *breeder) text() string {
	order := make([]int, len(b.edits))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(i, j int) int {
		x, y := &b.edits[i], &b.edits[j]
		switch {
		case x.at != y.at:
			return cmp.Compare(x.at, y.at)
		case x.after != y.after:
			if x.after {
				return -1
			}
			return 1
		case x.after:
			return cmp.Compare(j, i)
		}
		return cmp.Compare(i, j)
	})
	var text strings.Builder
	done := 0
	for _, i := range order {
		e := &b.edits[i]
		text.Write(b.source[done:e.at])
		text.WriteString(e.text)
		done = e.at
	}
	text.Write(b.source[done:])
	return text.String()
}

func (b *breeder) offset(p token.Pos) int { return b.set.Position(p).Offset }

func (b *breeder) raw(n ast.Node) string {
	return string(b.source[b.offset(n.Pos()):b.offset(n.End())])
}

// number returns that of a new mutant.
func (b *breeder) number(n ast.Node, format string, arguments ...any) int {
	at := b.set.Position(n.Pos())
	line := strings.Split(string(b.source), "\n")[at.Line-1]
	b.mutants = append(b.mutants, mutant{b.file, at.Line, b.within, strings.TrimSpace(line),
		fmt.Sprintf(format, arguments...)})
	return len(b.mutants)
}

func (b *breeder) wrap(n ast.Node, before, after string) {
	b.edits = append(b.edits, edit{b.offset(n.Pos()), false, before}, edit{b.offset(n.End()), true, after})
}

func (b *breeder) visit(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.GenDecl, *ast.ArrayType, *ast.FuncType:
		return false
	case *ast.IfStmt:
		b.condition(n.Cond)
	case *ast.SwitchStmt:
		if n.Tag == nil {
			for _, c := range n.Body.List {
				for _, e := range c.(*ast.CaseClause).List {
					b.condition(e)
				}
			}
		}
	case *ast.BinaryExpr:
		b.binary(n)
	case *ast.BlockStmt:
		b.statements(n.List)
	case *ast.CaseClause:
		b.statements(n.Body)
	case *ast.CallExpr:
		return b.call(n)
	}
	return true
}

// condition makes a condition true, and false, unless that is what its operands do too.
func (b *breeder) condition(e ast.Expr) {
	operator := token.ILLEGAL
	if binary, ok := e.(*ast.BinaryExpr); ok {
		operator = binary.Op
	}
	if operator != token.LAND {
		b.pick(e, "true", "%s is true", b.raw(e))
	}
	if operator != token.LOR {
		b.pick(e, "false", "%s is false", b.raw(e))
	}
}

// others are the operators that differ from comparisons at one value.
var others = map[token.Token]token.Token{
	token.LSS: token.LEQ, token.LEQ: token.LSS, token.GTR: token.GEQ, token.GEQ: token.GTR,
}

func (b *breeder) binary(n *ast.BinaryExpr) {
	switch n.Op {
	case token.LAND:
		for _, e := range []ast.Expr{n.X, n.Y} {
			b.pick(e, "true", "without %s", b.raw(e))
		}
	case token.LOR:
		for _, e := range []ast.Expr{n.X, n.Y} {
			b.pick(e, "false", "without %s", b.raw(e))
		}
	case token.LSS, token.LEQ, token.GTR, token.GEQ:
		other := fmt.Sprintf("%s %v %s", b.raw(n.X), others[n.Op], b.raw(n.Y))
		b.pick(n, other, "%s", other)
	case token.ADD, token.SUB:
		if isOne(n.X) != isOne(n.Y) {
			without := n.X
			if isOne(n.X) {
				without = n.Y
			}
			if _, constant := without.(*ast.BasicLit); !constant {
				b.part(n, without)
			}
		}
	}
}

func isOne(e ast.Expr) bool {
	l, ok := e.(*ast.BasicLit)
	return ok && l.Value == "1"
}

// part has an expression replaced by a part of it.
func (b *breeder) part(n, part ast.Expr) {
	b.pick(n, b.raw(part), "%s in place of %s", b.raw(part), b.raw(n))
}

// pick has an expression replaced by another one. Both are evaluated, so that it is known whether that makes a
// difference: nothing may be drawn there.
func (b *breeder) pick(n ast.Expr, other, format string, arguments ...any) {
	if !strings.Contains(b.raw(n), ".draw(") {
		b.wrap(n, fmt.Sprintf("mutation.Pick(%d, %s, ", b.number(n, format, arguments...), other), ")")
	}
}

// call reports whether the call's arguments are to be changed.
func (b *breeder) call(n *ast.CallExpr) bool {
	name, ok := n.Fun.(*ast.Ident)
	if ok && (name.Name == "min" || name.Name == "max") {
		for _, e := range n.Args {
			if _, constant := e.(*ast.BasicLit); !constant {
				b.part(n, e)
			}
		}
	}
	return !ok || name.Name != "panic"
}

// statements leaves out each of the statements that can be missing.
func (b *breeder) statements(list []ast.Stmt) {
	for _, s := range list {
		switch s := s.(type) {
		case *ast.ExprStmt:
			if c, ok := s.X.(*ast.CallExpr); ok {
				if name, ok := c.Fun.(*ast.Ident); ok && name.Name == "panic" {
					continue
				}
			}
		case *ast.AssignStmt:
			if s.Tok == token.DEFINE {
				continue
			}
		case *ast.ReturnStmt:
			if len(s.Results) > 0 {
				continue
			}
		case *ast.IncDecStmt, *ast.BranchStmt:
		default:
			continue
		}
		b.wrap(s, fmt.Sprintf("if mutation.Keeps(%d) { ", b.number(s, "without %s", b.raw(s))), " }")
	}
}
