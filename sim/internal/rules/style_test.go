package rules

import (
	"fmt"
	"go/ast"
	"go/scanner"
	"go/token"
	"go/types"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

// Size limits for source code. Only lines of code count, so that comments and blank lines are free. A tab counts as
// four columns.
const (
	functionLines   = 70
	fileLines       = 500
	lineColumns     = 100
	testFileLines   = 700
	testLineColumns = 120
	tab             = "    "
)

// vagueNames lists the words that are too vague to name a package, file, or function.
var vagueNames = []string{"util", "utils", "common", "helper", "helpers", "types"}

// topLevel lists the files and directories that are allowed in the repository root.
var topLevel = []string{
	".ci", ".gitattributes", ".github", ".gitignore", "README.md", "go.mod", "go.sum",
	"kv", "raft", "scenarios", "sim", "testdata",
}

// TestTopLevel checks that the repository root, which visitors see first, contains only the listed
// entries.
func TestTopLevel(t *testing.T) {
	for _, name := range tracked(t) {
		if !slices.Contains(topLevel, name) && !hasOnlyTests(filepath.Join(root, name)) {
			t.Errorf("%s at the top level: move it into a subdirectory, or add it to the table here", name)
		}
	}
}

// hasOnlyTests reports whether dir has Go files, all of which are tests, as a user's own properties do.
func hasOnlyTests(dir string) bool {
	files, _ := filepath.Glob(filepath.Join(dir, "[^.]*.go"))
	tests, _ := filepath.Glob(filepath.Join(dir, "[^.]*_test.go"))
	return len(tests) > 0 && len(tests) == len(files)
}

// tracked returns the entries of the repository root that Git tracks.
func tracked(t *testing.T) (names []string) {
	t.Helper()
	git := exec.Command("git", "ls-files")
	git.Dir = root
	out, err := git.Output()
	if err != nil {
		t.Skipf("git ls-files failed: %v", err)
	}
	for line := range strings.Lines(string(out)) {
		name, _, _ := strings.Cut(strings.TrimSpace(line), "/")
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// findSizes reports long functions, files, and lines. Functions in tests may have any length.
func findSizes(r *sourcePackage) (violations []string) {
	for _, f := range r.files {
		lines, columns := fileLines, lineColumns
		if f.isTest() {
			lines, columns = testFileLines, testLineColumns
		}
		if n := codeLines(f.text); n > lines {
			violations = append(violations, r.format(f.syntax.Pos(), "%d lines in a file, want at most %d", n, lines))
		}
		start := r.fset.File(f.syntax.FileStart)
		for i, line := range strings.Split(f.text, "\n") {
			n := utf8.RuneCountInString(strings.ReplaceAll(line, "\t", tab))
			if n > columns {
				violations = append(violations,
					r.format(start.LineStart(i+1), "%d columns in a line, want at most %d", n, columns))
			}
		}
	}
	return append(violations, findLongFunctions(r)...)
}

func findLongFunctions(r *sourcePackage) (violations []string) {
	for _, f := range r.files {
		if f.isTest() {
			continue
		}
		offset := r.fset.File(f.syntax.FileStart).Offset
		for n := range ast.Preorder(f.syntax) {
			switch n.(type) {
			case *ast.FuncDecl, *ast.FuncLit:
				if lines := codeLines(f.text[offset(n.Pos()):offset(n.End())]); lines > functionLines {
					violations = append(violations,
						r.format(n.Pos(), "%d lines in a function, want at most %d", lines, functionLines))
				}
			}
		}
	}
	return violations
}

// codeLines returns the number of lines in source that have a token, or a part of one.
func codeLines(source string) (lines int) {
	file := token.NewFileSet().AddFile("", -1, len(source))
	var s scanner.Scanner
	s.Init(file, []byte(source), nil, 0)
	last := 0
	for {
		pos, kind, literal := s.Scan()
		if kind == token.EOF {
			return lines
		}
		if kind == token.SEMICOLON {
			continue // it may be implied by a line break
		}
		first := file.PositionFor(pos, false).Line
		end := first + strings.Count(literal, "\n")
		lines += end - max(first-1, last)
		last = end
	}
}

// findNames reports packages, files, and functions with vague names.
func findNames(r *sourcePackage) (violations []string) {
	for _, f := range r.files {
		name := strings.TrimSuffix(f.syntax.Name.Name, "_test")
		if slices.ContainsFunc(vagueNames, func(word string) bool { return strings.HasSuffix(name, word) }) {
			violations = append(violations, r.format(f.syntax.Name.Pos(), "a package %s", name))
		}
		for word := range strings.SplitSeq(strings.TrimSuffix(path.Base(f.name), ".go"), "_") {
			if slices.Contains(vagueNames, word) {
				violations = append(violations, r.format(f.syntax.Pos(), "a file of %s", word))
			}
		}
		for _, d := range f.syntax.Decls {
			if d, ok := d.(*ast.FuncDecl); ok && isVague(d.Name.Name) {
				violations = append(violations, r.format(d.Name.Pos(), "a function %s", d.Name.Name))
			}
		}
	}
	return violations
}

func isVague(function string) bool {
	return slices.Contains(vagueNames, strings.ToLower(function)) ||
		strings.HasPrefix(function, "maybe") || strings.HasPrefix(function, "Maybe")
}

// findHiddenStatements reports if and switch statements whose header has an effect that the
// condition does not name, as in "if p.mappings = nil; p.end == nil". A declaration is allowed,
// because the header limits its scope.
func findHiddenStatements(r *sourcePackage) (violations []string) {
	for _, f := range r.files {
		for n := range ast.Preorder(f.syntax) {
			if init, conditions := header(n); init != nil && isHidden(init, conditions) {
				violations = append(violations, r.format(init.Pos(), "an unrelated statement in a header"))
			}
		}
	}
	return violations
}

// header returns the initial statement of an if or switch statement, and what the statement tests.
func header(n ast.Node) (init ast.Stmt, conditions []ast.Node) {
	switch n := n.(type) {
	case *ast.IfStmt:
		return n.Init, []ast.Node{n.Cond}
	case *ast.TypeSwitchStmt:
		return n.Init, []ast.Node{n.Assign}
	case *ast.SwitchStmt:
		if n.Tag != nil {
			conditions = append(conditions, n.Tag)
		}
		for _, clause := range n.Body.List {
			for _, e := range clause.(*ast.CaseClause).List {
				conditions = append(conditions, e)
			}
		}
		return n.Init, conditions
	}
	return nil, nil
}

func isHidden(init ast.Stmt, conditions []ast.Node) bool {
	var assigned []ast.Expr
	switch s := init.(type) {
	case *ast.AssignStmt:
		if s.Tok == token.DEFINE {
			return false
		}
		assigned = s.Lhs
	case *ast.IncDecStmt:
		assigned = []ast.Expr{s.X}
	}
	for _, condition := range conditions {
		for n := range ast.Preorder(condition) {
			e, isExpr := n.(ast.Expr)
			isSame := func(a ast.Expr) bool { return types.ExprString(a) == types.ExprString(e) }
			if isExpr && slices.ContainsFunc(assigned, isSame) {
				return false
			}
		}
	}
	return true
}

// findBareConjunctions reports each && that is an operand of || and has no parentheses.
func findBareConjunctions(r *sourcePackage) (violations []string) {
	for _, f := range r.files {
		for n := range ast.Preorder(f.syntax) {
			or, isBinary := n.(*ast.BinaryExpr)
			if !isBinary || or.Op != token.LOR {
				continue
			}
			for _, operand := range []ast.Expr{or.X, or.Y} {
				if and, isBinary := operand.(*ast.BinaryExpr); isBinary && and.Op == token.LAND {
					violations = append(violations, r.format(and.Pos(), "&& inside || without parentheses"))
				}
			}
		}
	}
	return violations
}

// findUncommented reports exported names and packages that have no doc comment.
func findUncommented(r *sourcePackage) (violations []string) {
	documented := false
	for _, f := range r.nonTestFiles() {
		documented = documented || f.syntax.Doc.Text() != ""
		for _, d := range f.syntax.Decls {
			for _, name := range uncommented(d) {
				violations = append(violations, r.format(name.Pos(), "nothing says what %s is", name.Name))
			}
		}
	}
	if !documented && len(r.nonTestFiles()) > 0 {
		violations = append(violations, r.path+": nothing says what this package is")
	}
	return violations
}

// uncommented returns the exported names that d declares without a comment. A comment on a group
// covers all of its names.
func uncommented(d ast.Decl) (names []*ast.Ident) {
	switch d := d.(type) {
	case *ast.FuncDecl:
		if d.Name.IsExported() && onExported(d.Recv) && d.Doc.Text() == "" {
			names = append(names, d.Name)
		}
	case *ast.GenDecl:
		if d.Tok == token.IMPORT || d.Doc.Text() != "" {
			return nil
		}
		for _, spec := range d.Specs {
			names = append(names, uncommentedIn(spec)...)
		}
	}
	return slices.DeleteFunc(names, func(name *ast.Ident) bool { return !name.IsExported() })
}

func uncommentedIn(spec ast.Spec) []*ast.Ident {
	switch s := spec.(type) {
	case *ast.TypeSpec:
		if s.Doc.Text() == "" && s.Comment.Text() == "" {
			return []*ast.Ident{s.Name}
		}
	case *ast.ValueSpec:
		if s.Doc.Text() == "" && s.Comment.Text() == "" {
			return s.Names
		}
	}
	return nil
}

// onExported reports whether receiver is nil or has an exported type. Exported methods of
// unexported types need no comment, because the interface that they implement documents them.
func onExported(receiver *ast.FieldList) bool {
	if receiver == nil {
		return true
	}
	t := receiver.List[0].Type
	if star, ok := t.(*ast.StarExpr); ok {
		t = star.X
	}
	name := lastName(t)
	return name != nil && name.IsExported()
}

// A snippet is source code for testing a lint. It violates the lint exactly once, or not at all if
// want is empty.
type snippet struct {
	lint string
	file string
	text string // after the package clause
	want string // substring of the expected message; "" for none
}

var snippets = []snippet{
	{"imports", "raft/a.go", `import _ "raftkv/kv"`, "raft may not import raftkv/kv"},
	{"imports", "kv/a.go", `import _ "raftkv/raft"`, "kv may not import raftkv/raft"},
	{"imports", "sim/internal/analysis/check/a.go", `import _ "raftkv/kv"`, "shares its bugs"},
	{"imports", "sim/internal/analysis/check/a.go", `import _ "raftkv/sim/recorder"`,
		"may not import raftkv/sim/recorder"},
	{"imports", "sim/internal/analysis/linearizability/a.go", `import _ "` + porcupine + `"`, ""},
	{"imports", "sim/internal/world/disk/a.go", `import _ "` + porcupine + `"`, "may not import " + porcupine},
	{"imports", "sim/internal/encoding/toml/a.go", `import _ "` + toml + `/unstable"`, ""},
	{"imports", "sim/internal/lab/a.go", `import _ "example.com/new"`, "add the module to the table"},
	{"imports", "sim/internal/lab/a.go", `import _ "raftkv/raft"`, "would recompile it"},
	{"imports", "sim/internal/world/server/a.go", `import _ "raftkv/sim/internal/analysis/keymodel"`, "shares no code"},
	{"imports", "sim/internal/analysis/coverage/a.go", `import _ "raftkv/sim/internal/analysis/check"`, "shares no"},
	{"imports", "sim/internal/analysis/history/a.go", `import _ "raftkv/kv/api"`, "the checker imports it"},
	{"imports", "scenarios/a.go", `import _ "embed"`, ""},
	{"imports", "scenarios/a.go", `import _ "strings"`, "scenarios may not import strings"},
	{"imports", "sim/a.go", `import _ "raftkv/sim/internal/world"`, "sim may not import raftkv/sim/internal/world"},
	{"imports", "raft/a_test.go", `import _ "raftkv/kv"`, ""},

	{"banned import", "raft/a.go", `import _ "math/rand/v2"`, "all randomness"},
	{"layer", "sim/internal/analysis/check/a.go", `import _ "raftkv/sim/internal/render/timeline"`, "in layer 8"},
	{"layer", "sim/internal/world/a.go", `import _ "raftkv/sim/internal/render/chart"`, "in layer 8"},
	{"layer", "sim/internal/world/a.go", `import _ "raftkv/sim/internal/analysis/coverage"`, ""},
	{"layer", "sim/internal/world/a.go", `import _ "raftkv/sim/internal/world/disk"`, ""},
	{"layer", "sim/internal/unlisted/a.go", `import _ "raftkv/raft"`, "is in no layer"},
	{"banned import", "sim/internal/vtime/a.go", `import _ "time"`, ""},
	{"banned import", "sim/lab/a.go", `import _ "time"`, "sim/lab may not import time"},
	{"banned import", "sim/scenario/a.go", `import _ "os"`, ""},
	{"banned import", "sim/internal/encoding/trace/a.go", "import _ `os`",
		"sim/internal/encoding/trace may not import os"},
	{"banned import", "sim/internal/world/disk/a.go", `import _ "sync"`, "one thread"},

	{"machine", "sim/internal/vtime/a.go", "import \"time\"\nvar now = time.Now", "time.Now"},
	{"machine", "sim/internal/vtime/a.go", "import . \"time\"\nfunc f() { Sleep(1) }", "time.Sleep"},
	{"machine", "sim/internal/vtime/a.go", "import \"time\"\nfunc f(t time.Time) bool { return t.After(t) }", ""},
	{"machine", "sim/scenario/a.go", "import env \"os\"\nfunc f() { env.Getenv(\"\") }", "os.Getenv"},
	{"machine", "raft/a.go", "//go:linkname f runtime.f\nfunc f()", "go:linkname"},
	{"machine", "raft/a_arm64.go", "", "one platform"},
	{"machine", "sim/internal/encoding/trace/a.go", `const verb = "at %p"`, "address"},

	{"goroutine", "raft/a.go", `func f() { go f() }`, "go statement"},
	{"goroutine", "raft/a.go", `func f() { select {} }`, "select statement"},
	{"goroutine", "raft/a.go", `type t chan int`, "channel"},
	{"goroutine", "raft/a_test.go", `type t chan int`, ""},

	{"map order", "kv/a.go", `func f(m map[int]int) { for range m { } }`, "range over a map"},
	{"map order", "kv/a.go", "type m map[int]int\ntype s struct{ m }\nfunc f(v s) { for range v.m { } }",
		"range over a map"},
	{"map order", "kv/a.go", "func f[M ~map[int]int](m M) { for range m { } }", "range over a map"},
	{"map order", "kv/a.go", "func f[S ~[]int](s S) { for range s { } }", ""},
	{"map order", "kv/a.go", "import \"maps\"\nfunc f(m map[int]int) { for range maps.Keys(m) { } }",
		"maps.Keys, and nothing sorts it"},
	{"map order", "kv/a.go", "import (\"maps\"; \"slices\")\n" +
		"func f(m map[int]int) []int { return slices.Collect(maps.Values(m)) }", "maps.Values"},
	{"map order", "kv/a.go", "import (\"maps\"; \"slices\")\n" +
		"func f(m map[int]int) []int { return slices.Sorted(maps.Keys(m)) }", ""},
	{"map order", "kv/a.go", "import (\"maps\"; \"slices\")\n" +
		"func f(m map[int]int) { for range slices.Sorted(maps.Keys(m)) { } }", ""},

	{"float", "sim/internal/world/disk/a.go", `type t struct{ loss float64 }`, "a float"},
	{"float", "sim/internal/world/disk/a.go", `func f(n int) int { return int(0.5 * float32(n)) }`, "a float"},
	{"float", "sim/internal/random/a.go", `func ratio(f float64) {}`, "a float"},
	{"float", "sim/internal/random/a.go", `func RatioOf(f float64) float64 { return 2 * f }`, ""},
	{"float", "sim/scenario/a.go", `var loss float64`, ""},
	{"float", "sim/internal/vtime/a.go", `const second int64 = 1e9`, ""},

	{"variable", "raft/a.go", `var names = [...]string{"a"}`, "variable names"},
	{"variable", "raft/a.go", "import \"errors\"\nvar errA = errors.New(\"a\")\nvar _ error = errA", ""},
	{"variable", "sim/internal/world/fault/a.go", `var names = [...]string{"a"}`, ""},
	{"variable", "sim/internal/world/fault/a.go", `var count int`, "variable count"},
	{"variable", "sim/internal/world/fault/a.go", `var known = map[string]int{}`, "variable known"},
	{"variable", "sim/record/a.go", "var names = []string{\"a\"}\nfunc f() { names[0] = \"b\" }", "writes to"},
	{"variable", "sim/record/a.go", "var rows = []struct{ n int }{{1}}\nfunc f() { rows[0].n++ }", "writes to"},
	{"variable", "sim/record/a.go", "var rows [2]int\nfunc f() { g(&rows[1]) }\nfunc g(*int) {}", "address"},
	{"variable", "sim/internal/world/fault/a.go", "var rows [2]int\nfunc f() { rows := rows; rows[0] = 1 }", ""},
	{"variable", "sim/internal/world/fault/a.go", `var row = struct{ n int }{1}`, ""},
	{"variable", "sim/internal/world/a.go", "var row = struct{ n int }{1}\nfunc f() { row.n = 2 }", "writes to"},
	{"variable", "sim/internal/world/fault/a.go", "var row = &struct{ n int }{1}", "variable row"},
	{"variable", "sim/internal/world/fault/a.go", "import \"regexp\"\nvar word = regexp.MustCompile(`a`)", ""},

	{"size", "raft/a.go", function(functionLines), ""},
	{"size", "raft/a.go", function(functionLines + 1), "71 lines in a function"},
	{"size", "raft/a.go", "var f = " + strings.Replace(function(functionLines+1), "f()", "()", 1),
		"71 lines in a function"},
	{"size", "raft/a_test.go", function(functionLines + 1), ""},
	{"size", "raft/a.go", strings.ReplaceAll(function(functionLines), "\n", "\n\n// why\n"), ""},
	{"size", "raft/a.go", "func f() { _ = `" + strings.Repeat("\n", functionLines) + "` }", "71 lines in a function"},
	{"size", "raft/a.go", strings.Repeat("const _ = 0\n\n// why\n", fileLines-1), ""},
	{"size", "raft/a.go", strings.Repeat("const _ = 0\n", fileLines), "501 lines in a file"},
	{"size", "raft/a_test.go", strings.Repeat("const _ = 0\n", testFileLines-1), ""},
	{"size", "raft/a_test.go", strings.Repeat("const _ = 0\n", testFileLines), "701 lines in a file"},
	{"size", "raft/a.go", "//\t\u2192" + strings.Repeat("a", lineColumns-7), ""},
	{"size", "raft/a.go", "//\t\u2192" + strings.Repeat("a", lineColumns-6), "101 columns"},
	{"size", "raft/a_test.go", "//" + strings.Repeat("a", testLineColumns-2), ""},
	{"size", "raft/a_test.go", "//" + strings.Repeat("a", testLineColumns-1), "121 columns"},

	{"name", "sim/kvutil/a.go", ``, "a package kvutil"},
	{"name", "raft/common.go", ``, "a file of common"},
	{"name", "raft/helpers_test.go", ``, "a file of helpers"},
	{"name", "raft/a.go", `func maybeVote() {}`, "a function maybeVote"},
	{"name", "raft/a.go", `func commonPrefix() {}`, ""},

	{"header", "raft/a.go", "func f(a, b int) { if a = 1; b > 0 { } }", "unrelated statement"},
	{"header", "raft/a.go", "func f(a, b int) { switch a++; { case b > 0: } }", "unrelated statement"},
	{"header", "raft/a_test.go", "func f(b int) { if f(1); b > 0 { } }", "unrelated statement"},
	{"header", "raft/a.go", "func f(a struct{ n int }) { if a.n = 1; a.n > 0 { } }", ""},
	{"header", "raft/a.go", "func f(a int) { switch a++; { case a > 0: } }", ""},
	{"header", "raft/a.go", "func f(b int) { if a := 1; b > 0 { f(a) } }", ""},

	{"parentheses", "raft/a.go", "func f(a, b, c bool) bool { return a || b && c }", "without parentheses"},
	{"parentheses", "raft/a_test.go", "func f(a, b, c bool) bool { return a && b || c }", "without parentheses"},
	{"parentheses", "raft/a.go", "func f(a, b, c bool) bool { return a || (b && c) }", ""},
	{"parentheses", "raft/a.go", "func f(a, b, c bool) bool { return (a || b) && c }", ""},

	{"comment", "raft/a.go", "func F() {}", "what F is"},
	{"comment", "raft/a.go", "// F is.\nfunc F() {}", ""},
	{"comment", "raft/a.go", "//go:noinline\nfunc F() {}", "what F is"},
	{"comment", "raft/a.go", "// T is.\ntype T int\n\nfunc (*T) M() {}", "what M is"},
	{"comment", "raft/a.go", "type t int\nfunc (t) String() string { return \"\" }", ""},
	{"comment", "raft/a.go", "type T int", "what T is"},
	{"comment", "raft/a.go", "const (\n\tA = 1 // is\n\tB = 2\n)", "what B is"},
	{"comment", "raft/a.go", "// The letters.\nconst (\n\tA = 1\n\tB = 2\n)", ""},
	{"comment", "raft/a_test.go", "func F() {}", ""},
}

// function returns the source of a function with the given number of lines.
func function(lines int) string {
	return "func f() {\n" + strings.Repeat("\t_ = 0\n", lines-2) + "}\n"
}

// TestLintsConvict checks that each lint detects violations and accepts valid code. Otherwise a
// clean result would mean nothing.
func TestLintsConvict(t *testing.T) {
	h := repository(t)
	for _, l := range lints {
		violating, clean := 0, 0
		for _, s := range snippets {
			if s.lint != l.name {
				continue
			}
			if s.want == "" {
				clean++
			} else {
				violating++
			}
			if problem := s.check(t, h, l); problem != "" {
				t.Errorf("%s: %s: %.80q: %s", l.name, s.file, s.text, problem)
			}
		}
		if violating == 0 || clean == 0 {
			t.Errorf("%s: %d snippets break it and %d keep it, want some of both", l.name, violating, clean)
		}
	}
}

// check runs l on a package that contains only the snippet. It describes any unexpected result, and
// returns "" if there is none.
func (s snippet) check(t *testing.T, h *sourceTree, l lint) string {
	t.Helper()
	dir := path.Dir(s.file)
	if !l.applies(dir) {
		t.Fatalf("%s does not hold in %s", l.name, dir)
	}
	f, err := h.parse(s.file, "// Package p is.\npackage "+path.Base(dir)+"\n"+s.text+"\n")
	if err != nil {
		t.Fatal(err)
	}
	r := &sourcePackage{path: dir, fset: h.fset, files: []*file{f}}
	h.check(r)
	violations := l.find(r)
	if s.want == "" && len(violations) > 0 {
		return fmt.Sprintf("found %q, want nothing", violations)
	}
	if s.want != "" && (len(violations) != 1 || !strings.Contains(violations[0], s.want)) {
		return fmt.Sprintf("found %q, want one with %q", violations, s.want)
	}
	if s.want == "" && len(r.errs) > 0 && !s.importsOnly() {
		return fmt.Sprintf("it does not type-check: %v", r.errs[0])
	}
	return ""
}

// importsOnly reports whether the snippet's lint examines only imports and so needs no types.
func (s snippet) importsOnly() bool { return s.lint == "imports" || s.lint == "banned import" }
