// Derive gives the packages syscall and golang.org/x/sys/unix the API that they have on Linux, when
// they are compiled for the simulated machine. It is a separate command because Go's parser would
// slow the first build of sim.
//
// Usage:
//
//	derive syscall|unix NATIVE... -- LINUX...
//
// NATIVE are the files of package syscall for the simulated machine, and LINUX are the files of the
// named package for linux/amd64. Derive prints a JSON object that maps file names to contents. For
// syscall, these files complete the native ones. For unix, they are the whole package.
//
//	main.go     the command line, and finding declarations
//	syscall.go  declaring what package syscall lacks
//	unix.go     connecting package unix to package syscall
package main

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("derive: ")
	args := os.Args[1:]
	split := slices.Index(args, "--")
	if split < 1 || (args[0] != "syscall" && args[0] != "unix") {
		log.Fatal("usage: derive syscall|unix NATIVE... -- LINUX...")
	}
	native := byName(readAll(args[1:split]))
	linux := readAll(args[split+1:])
	derive := deriveSyscall
	if args[0] == "unix" {
		derive = deriveUnix
	}
	if err := json.NewEncoder(os.Stdout).Encode(derive(native, linux)); err != nil {
		log.Fatal(err)
	}
}

func readAll(paths []string) (files []*file) {
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			log.Fatal(err)
		}
		f, err := parse(filepath.Base(path), string(text))
		if err != nil {
			log.Fatal(err)
		}
		files = append(files, f)
	}
	return files
}

// A file is a parsed source file.
type file struct {
	name, text   string
	start        token.Pos
	declarations []declaration
}

// A declaration declares one name at the top level of a file.
type declaration struct {
	*file
	kind     token.Token // CONST, VAR, TYPE, or FUNC
	ident    *ast.Ident
	node     ast.Node // an *ast.ValueSpec, *ast.TypeSpec, or *ast.FuncDecl
	receiver string   // the name of a method's type, or ""
}

func parse(name, text string) (*file, error) {
	tree, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	f := &file{name: name, text: text, start: tree.FileStart}
	for _, d := range tree.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			receiver := ""
			if d.Recv != nil {
				receiver = strings.TrimPrefix(f.source(d.Recv.List[0].Type), "*")
			}
			f.declarations = append(f.declarations, declaration{f, token.FUNC, d.Name, d, receiver})
		case *ast.GenDecl:
			f.addSpecs(d)
		}
	}
	return f, nil
}

func (f *file) addSpecs(d *ast.GenDecl) {
	for _, spec := range d.Specs {
		var names []*ast.Ident
		switch spec := spec.(type) {
		case *ast.ValueSpec:
			names = spec.Names
		case *ast.TypeSpec:
			names = []*ast.Ident{spec.Name}
		}
		for _, name := range names {
			f.declarations = append(f.declarations, declaration{f, d.Tok, name, spec, ""})
		}
	}
}

func (f *file) offset(p token.Pos) int   { return int(p - f.start) }
func (f *file) source(n ast.Node) string { return f.text[f.offset(n.Pos()):f.offset(n.End())] }

// key returns the declared name, which is T.M for a method.
func (d declaration) key() string { return strings.TrimPrefix(d.receiver+"."+d.ident.Name, ".") }

// byName returns the declarations of a package by their keys.
func byName(files []*file) map[string]declaration {
	all := map[string]declaration{}
	for _, f := range files {
		for _, d := range f.declarations {
			all[d.key()] = d
		}
	}
	return all
}

// fieldTypes returns the type of each parameter or result in a list, which may be nil.
func (f *file) fieldTypes(list *ast.FieldList) (types []string) {
	if list == nil {
		return nil
	}
	for _, field := range list.List {
		for range max(1, len(field.Names)) {
			types = append(types, f.source(field.Type))
		}
	}
	return types
}

// stub returns a function with the signature of d that reports itself as not implemented, and then
// returns zero values and ENOSYS. The qualifier precedes the names of package syscall.
func (d declaration) stub(qualifier string) string {
	fn := d.node.(*ast.FuncDecl)
	receiver := ""
	body := qualifier + "SimNotImplemented()"
	if fn.Recv != nil {
		receiver = "(" + d.source(fn.Recv.List[0].Type) + ") "
	}
	results := d.fieldTypes(fn.Type.Results)
	for i, result := range results {
		results[i] = "_ " + result
		if i == len(results)-1 && (result == "error" || result == qualifier+"Errno") {
			results[i] = "err " + result
			body = "err = " + body
		}
	}
	return fmt.Sprintf("func %s%s(%s) (%s) { %s; return }\n", receiver, d.ident.Name,
		strings.Join(d.fieldTypes(fn.Type.Params), ", "), strings.Join(results, ", "), body)
}

// numberOffset is added to the errors and signals that only Linux has. WASI numbers the others
// differently, and has fewer than 100 of each.
const numberOffset = " + 100"

// isNumbered reports whether d declares an error or a signal by its number on Linux.
func (d declaration) isNumbered() bool {
	spec, ok := d.node.(*ast.ValueSpec)
	if !ok || d.kind != token.CONST || len(spec.Values) != 1 {
		return false
	}
	value := strings.TrimPrefix(d.source(spec.Values[0]), "syscall.")
	return strings.HasPrefix(value, "Errno(") || strings.HasPrefix(value, "Signal(")
}
