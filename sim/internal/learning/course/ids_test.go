package course

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"testing"
)

// TestIDsAreUnique checks that bugs with different names have different IDs. Otherwise the wrong
// exercise could satisfy a test that expects an ID.
func TestIDsAreUnique(t *testing.T) {
	idArgument := map[string]int{"d.exercise": 0, "d.abort": 0, "d.blame": 1} // the name is the next argument
	names := map[string]string{}
	paths, _ := filepath.Glob("*.go")
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			call, ok := node.(*ast.CallExpr)
			if !ok {
				continue
			}
			i, ok := idArgument[types.ExprString(call.Fun)]
			if !ok {
				continue
			}
			id := types.ExprString(call.Args[i])
			name := types.ExprString(call.Args[i+1])
			if id == "id" || name == "name" || name == "reason" {
				continue // not a literal
			}
			if other, ok := names[id]; ok && other != name {
				t.Errorf("ID %s is used for both %s and %s", id, other, name)
			}
			names[id] = name
		}
	}
	if len(names) < 100 {
		t.Errorf("found only %d IDs", len(names))
	}
}
