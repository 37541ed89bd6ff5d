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

// This file generates mutants for mutation testing. The zoo holds only bugs that someone has
// thought of, whereas a mutant is a small mechanical change to the code. All mutants are compiled
// into one binary, and each run selects one.

// mutated lists the files to mutate: all code that determines a server's behavior.
var mutated = []string{
	"raft/*.go", "raft/api/*.go", "kv/*.go", "sim/internal/world/server/*.go", "sim/internal/world/disk/*.go",
	"sim/internal/world/disk/journal/*.go",
}

// unmutated lists the files and functions to skip, because they only inspect or copy state.
var unmutated = []string{"raft/invariants.go", "raft/inspector.go", "raft/state.go", "raft/api/state.go",
	"sim/internal/world/server/inspect.go", "String", "Words", "CopyFrom"}

// A mutant is a single change to the source.
type mutant struct {
	file   string
	line   int
	within string // name of the enclosing function
	text   string // text of the line
	change string
}

// String formats the mutant as one line of tab-separated fields.
func (m *mutant) String() string {
	change := strings.Join(strings.Fields(m.change), " ")
	return fmt.Sprintf("%s:%d\t%s\t%s\t%s", m.file, m.line, m.within, m.text, change)
}

// withImport is the replacement that adds the import of package mutation to a package clause.
const withImport = `$0; import "raftkv/testdata/mutation"`

var clause = regexp.MustCompile(`(?m)^package \w+$`)

// generateMutants returns the mutants of the files whose paths have the given prefix, and a Bug
// that injects all of them.
func generateMutants(root, prefix string) (mutants []mutant, all Bug, err error) {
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
				!strings.HasPrefix(name, prefix) {
				continue
			}
			b := mutator{file: name, mutants: mutants}
			text, err := b.mutate(path)
			if err != nil {
				return nil, all, err
			}
			if len(b.edits) == 0 {
				continue
			}
			mutants = b.mutants
			text = clause.ReplaceAllString(text, withImport)
			all.Changes = append(all.Changes, Change{name, string(b.source), text})
		}
	}
	return mutants, all, nil
}

// A mutator generates the mutants of one file. Each mutant wraps the original code in a run-time
// switch, so that one binary can contain many mutants.
type mutator struct {
	file    string
	source  []byte
	set     *token.FileSet
	within  string
	mutants []mutant
	edits   []edit
}

// An edit is text to insert before or after a syntax node.
type edit struct {
	at    int
	after bool // the text follows the node that ends at this offset
	text  string
}

func (b *mutator) mutate(path string) (string, error) {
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

// text returns the source with all edits applied. At the same offset, edits that close a node come
// first, from the innermost out, followed by edits that open a node, from the outermost in.
func (b *mutator) text() string {
	order := make([]int, len(b.edits))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(i, j int) int {
		x := &b.edits[i]
		y := &b.edits[j]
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

func (b *mutator) offset(p token.Pos) int { return b.set.Position(p).Offset }

func (b *mutator) raw(n ast.Node) string {
	return string(b.source[b.offset(n.Pos()):b.offset(n.End())])
}

// addMutant records a new mutant and returns its number.
func (b *mutator) addMutant(n ast.Node, format string, arguments ...any) int {
	at := b.set.Position(n.Pos())
	line := strings.Split(string(b.source), "\n")[at.Line-1]
	b.mutants = append(b.mutants, mutant{b.file, at.Line, b.within, strings.TrimSpace(line),
		fmt.Sprintf(format, arguments...)})
	return len(b.mutants)
}

func (b *mutator) wrap(n ast.Node, before, after string) {
	b.edits = append(b.edits, edit{b.offset(n.Pos()), false, before}, edit{b.offset(n.End()), true, after})
}

func (b *mutator) visit(n ast.Node) bool {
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

// condition adds mutants that force a condition to true and to false. It skips any that would
// duplicate a mutant of the condition's operands.
func (b *mutator) condition(e ast.Expr) {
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

// boundarySwaps maps < to <=, > to >=, and vice versa.
var boundarySwaps = map[token.Token]token.Token{
	token.LSS: token.LEQ, token.LEQ: token.LSS, token.GTR: token.GEQ, token.GEQ: token.GTR,
}

func (b *mutator) binary(n *ast.BinaryExpr) {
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
		other := fmt.Sprintf("%s %v %s", b.raw(n.X), boundarySwaps[n.Op], b.raw(n.Y))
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

// part adds a mutant that replaces expression n with its subexpression part.
func (b *mutator) part(n, part ast.Expr) {
	b.pick(n, b.raw(part), "%s in place of %s", b.raw(part), b.raw(n))
}

// pick adds a mutant that replaces expression n with other. The generated code evaluates both
// expressions to detect whether they differ, so pick skips expressions that consume random numbers.
func (b *mutator) pick(n ast.Expr, other, format string, arguments ...any) {
	if !strings.Contains(b.raw(n), ".draw(") {
		b.wrap(n, fmt.Sprintf("mutation.Pick(%d, %s, ", b.addMutant(n, format, arguments...), other), ")")
	}
}

// call mutates calls of min and max, and reports whether the call's arguments should be visited.
func (b *mutator) call(n *ast.CallExpr) bool {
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

// statements adds a mutant for each statement that can be deleted without a compile error.
func (b *mutator) statements(list []ast.Stmt) {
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
		b.wrap(s, fmt.Sprintf("if mutation.Keeps(%d) { ", b.addMutant(s, "without %s", b.raw(s))), " }")
	}
}
