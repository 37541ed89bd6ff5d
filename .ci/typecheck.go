//go:build ignore

// Typecheck type-checks the module and its tests for another platform. It also reports the shifts
// that fit only a 64-bit int. Unlike go vet with GOOS and GOARCH, it compiles nothing, and so takes
// seconds instead of minutes.
//
// Usage:
//
//	go run .ci/typecheck.go GOOS GOARCH
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

var sizes types.Sizes

// A listedPackage is a package as go list reports it. It imports from packages that were checked
// before it.
type listedPackage struct {
	ImportPath, Dir string
	GoFiles         []string
	ImportMap       map[string]string
	Module          *struct{ Main bool }
}

var checked = map[string]*types.Package{"unsafe": types.Unsafe}

func (p *listedPackage) Import(path string) (*types.Package, error) {
	if mapped, ok := p.ImportMap[path]; ok {
		path = mapped
	}
	if checked[path] == nil {
		return nil, fmt.Errorf("go list did not report %s", path)
	}
	return checked[path], nil
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 3 {
		log.Fatal("usage: go run .ci/typecheck.go GOOS GOARCH")
	}
	goos := os.Args[1]
	goarch := os.Args[2]
	sizes = types.SizesFor("gc", goarch)

	list := exec.Command("go", "list", "-deps", "-test", "-json", "./...")
	list.Env = append(os.Environ(), "GOOS="+goos, "GOARCH="+goarch, "CGO_ENABLED=0")
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		log.Fatal(err)
	}

	files := token.NewFileSet()
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		var p listedPackage
		if err := d.Decode(&p); err != nil {
			log.Fatal(err)
		}
		if p.ImportPath == "unsafe" || strings.HasSuffix(p.ImportPath, ".test") {
			continue
		}
		if err := p.check(files); err != nil {
			log.Fatalf("%v (on %s/%s)", err, goos, goarch)
		}
	}
}

// check type-checks p, and returns the first error. It skips the function bodies of other modules.
func (p *listedPackage) check(files *token.FileSet) error {
	var trees []*ast.File
	for _, name := range p.GoFiles {
		name = filepath.Join(p.Dir, name)
		tree, err := parser.ParseFile(files, name, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		trees = append(trees, tree)
	}

	ours := p.Module != nil && p.Module.Main
	config := types.Config{Importer: p, Sizes: sizes, IgnoreFuncBodies: !ours}
	info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}}
	path, _, _ := strings.Cut(p.ImportPath, " ") // as in "raftkv/kv [raftkv/kv.test]"
	var err error
	checked[p.ImportPath], err = config.Check(path, files, trees, info)
	if err != nil || !ours {
		return err
	}

	for _, tree := range trees {
		for node := range ast.Preorder(tree) {
			if shiftsAllBitsOut(info, node) {
				return fmt.Errorf("%v: the shift exceeds the operand", files.Position(node.Pos()))
			}
		}
	}
	return nil
}

// shiftsAllBitsOut reports whether node shifts a variable by a constant that is at least its width.
func shiftsAllBitsOut(info *types.Info, node ast.Node) bool {
	var x, count types.TypeAndValue
	switch n := node.(type) {
	case *ast.BinaryExpr:
		if n.Op == token.SHL || n.Op == token.SHR {
			x = info.Types[n.X]
			count = info.Types[n.Y]
		}
	case *ast.AssignStmt:
		if n.Tok == token.SHL_ASSIGN || n.Tok == token.SHR_ASSIGN {
			x = info.Types[n.Lhs[0]]
			count = info.Types[n.Rhs[0]]
		}
	}
	if count.Value == nil || x.Value != nil {
		return false
	}
	basic, ok := x.Type.Underlying().(*types.Basic)
	bits, _ := constant.Int64Val(constant.ToInt(count.Value))
	return ok && bits >= 8*sizes.Sizeof(basic)
}
