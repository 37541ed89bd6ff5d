package zoo

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// FuzzSplitFunctions compares splitFunctions with go/parser.
func FuzzSplitFunctions(f *testing.F) {
	f.Add(`package p
var v = func() int { return 1 }
type F func() struct{}
func external() interface{ M() }
func a() {}; func (T) b() (x int) { return }
func c[T interface{ ~int }](x struct{}) struct{ y T } { _ = "}" /* } */; panic('{') }
func (t *T[K]) d(func() int) { }
func e() func() { return nil }`)
	files, _ := filepath.Glob("../../../../raft/*.go")
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(string(data))
	}
	f.Fuzz(func(t *testing.T, source string) {
		got := splitFunctions(source)
		positions := token.NewFileSet()
		file, err := parser.ParseFile(positions, "", source, parser.SkipObjectResolution)
		if err != nil {
			return
		}
		var want []funcBody
		for _, d := range file.Decls {
			if function, ok := d.(*ast.FuncDecl); ok && function.Body != nil {
				offset := positions.File(d.Pos()).Offset
				begin := offset(function.Body.Pos())
				end := offset(function.Body.End())
				want = append(want, funcBody{source[begin:end], begin, function.Type.Results != nil})
			}
		}
		if !slices.Equal(got.bodies, want) {
			t.Errorf("got bodies %+v, want %+v", got.bodies, want)
		}
	})
}
