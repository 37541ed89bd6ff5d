package world

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"strings"
	"testing"
)

// TestPhase_EndIsNotAssignedDirectly checks that no file assigns the deadline directly.
func TestPhase_EndIsNotAssignedDirectly(t *testing.T) {
	names, err := filepath.Glob("*.go")
	if err != nil || len(names) == 0 {
		t.Fatalf("found %d files: %v", len(names), err)
	}
	fset := token.NewFileSet()
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(fset, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(f) {
			assignment, ok := node.(*ast.AssignStmt)
			if !ok {
				continue
			}
			for _, target := range assignment.Lhs {
				if strings.HasSuffix(types.ExprString(target), "phase.end") {
					t.Errorf("%v: assigns phase.end; call a method of phase", fset.Position(target.Pos()))
				}
			}
		}
	}
}
