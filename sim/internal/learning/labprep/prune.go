package main

import (
	"go/ast"
	"go/token"
	"path"
	"slices"
	"strconv"
	"strings"
)

// Part of the lab's tester is in files that are not named _test.go. It needs packages that are slow
// to compile or missing, but students also add their own declarations to those files. So each
// declaration there is kept only if the solution refers to it.

// testerFiles are the names of the tester's files in package raft.
var testerFiles = []string{"config.go", "test.go", "server.go", "proxy.go"}

func (f *file) hasTesterName() bool { return f.isTest || slices.Contains(testerFiles, f.name) }

// api lists the declarations that the simulator uses.
var api = []string{"Raft", "ApplyMsg", "Persister", "MakePersister"}

// pruneTester removes the tester from package raft.
func (p *pkg) pruneTester() {
	used := map[string]bool{"init": true}
	var files []*file
	p.testerNames = map[string]bool{}
	p.arguments = map[string][]string{}
	for _, f := range p.files {
		isTester := slices.ContainsFunc(f.syntax.Imports, func(s *ast.ImportSpec) bool {
			return s.Path.Value == `"testing"`
		})
		isTester = isTester || f.hasTesterName()
		if !isTester || f.declares(p.constructor) {
			for name := range f.syntax.Scope.Objects {
				used[name] = true // keep the methods of these types
			}
			f.addReferences(f.syntax, used)
			continue
		}
		files = append(files, f)
		// Students' own tests do not show the year, but some rename config.go to config_test.go.
		if !f.isTest || strings.Contains(f.text, ") start1(") {
			p.readTester(f)
		}
	}
	for _, f := range files {
		if f.isTest {
			f.syntax.Decls = slices.DeleteFunc(f.syntax.Decls, func(d ast.Decl) bool {
				isOnlyForTests := p.isOnlyForTests(d)
				if isOnlyForTests {
					f.remove(d)
				}
				return isOnlyForTests
			})
		}
	}
	prune(files, used)
	p.files = slices.DeleteFunc(p.files, func(f *file) bool {
		return f.isTest && !slices.ContainsFunc(f.syntax.Decls, func(d ast.Decl) bool {
			return len(namesOf(d)) > 0 && !f.isRemoved(d)
		})
	})
}

// readTester records the identifiers and the calls in a file of the tester.
func (p *pkg) readTester(f *file) {
	ast.Inspect(f.syntax, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			p.testerNames[n.Name] = true
		case *ast.CallExpr:
			p.noteArguments(f, n)
		}
		return true
	})
}

// isOnlyForTests reports whether the solution cannot need a declaration in a test file, although
// [prune] would keep it.
func (p *pkg) isOnlyForTests(d ast.Decl) bool {
	if d, ok := d.(*ast.FuncDecl); ok && d.Recv != nil {
		return !p.selects(d.Name.Name)
	}
	return slices.ContainsFunc(namesOf(d), func(name string) bool {
		return name == "init" || slices.ContainsFunc(p.files, func(f *file) bool {
			return !f.isTest && f.declares(name)
		})
	})
}

// keepOnly removes everything from package tester that the given names do not need. Annotations go
// to the tester's process, so their functions lose their bodies.
func (p *pkg) keepOnly(used map[string]bool) {
	for _, f := range p.files {
		for _, d := range f.syntax.Decls {
			d, ok := d.(*ast.FuncDecl)
			if !ok || d.Body == nil || !strings.Contains(d.Name.Name, "Annotat") ||
				d.Recv != nil || !used[d.Name.Name] {
				continue
			}
			var zeros []string
			if d.Type.Results != nil {
				for _, result := range d.Type.Results.List {
					for range max(1, len(result.Names)) {
						zeros = append(zeros, "*new("+f.source(result.Type)+")")
					}
				}
			}
			f.replace(d.Body, "{ return "+strings.Join(zeros, ", ")+" }")
			d.Body.List = nil
		}
	}
	prune(p.files, used)
}

// selectedFrom returns the names that other packages select from a package with p's name.
func (l *loader) selectedFrom(p *pkg) map[string]bool {
	names := map[string]bool{}
	for _, other := range l.packages {
		for _, f := range other.files {
			ast.Inspect(f.syntax, func(n ast.Node) bool {
				if s, ok := n.(*ast.SelectorExpr); ok && other != p {
					if id, ok := s.X.(*ast.Ident); ok && id.Obj == nil &&
						strings.Contains(f.importNamed(id.Name), p.name) {
						names[s.Sel.Name] = true
					}
				}
				return n != nil && !f.isRemoved(n)
			})
		}
	}
	return names
}

// prune removes the declarations in files that the used names do not need, and then the unused
// imports.
func prune(files []*file, used map[string]bool) {
	for _, name := range api {
		used[name] = true
	}

	kept := map[ast.Decl]bool{}
	isUsed := func(name string) bool { return used[name] }
	for before := -1; before != len(kept); {
		before = len(kept)
		for _, f := range files {
			for _, d := range f.syntax.Decls {
				if !kept[d] && slices.ContainsFunc(namesOf(d), isUsed) {
					kept[d] = true
					f.addReferences(d, used)
				}
			}
		}
	}

	for _, f := range files {
		local := map[string]bool{}
		for _, d := range f.syntax.Decls {
			if kept[d] {
				f.addReferences(d, local)
			} else if g, ok := d.(*ast.GenDecl); !ok || g.Tok != token.IMPORT {
				f.remove(d)
			}
		}
		f.removeImports(local)
	}
}

func (f *file) removeImports(used map[string]bool) {
	for _, d := range f.syntax.Decls {
		g, ok := d.(*ast.GenDecl)
		if !ok || g.Tok != token.IMPORT {
			continue
		}
		for _, spec := range g.Specs {
			switch {
			case used[importName(spec.(*ast.ImportSpec))]:
			case g.Lparen.IsValid():
				f.remove(spec)
			default:
				f.remove(g)
			}
		}
	}
}

// importName returns the name by which a file refers to an imported package.
func importName(spec *ast.ImportSpec) string {
	if spec.Name != nil {
		return spec.Name.Name
	}
	name, _ := strconv.Unquote(spec.Path.Value)
	name = strings.TrimPrefix(path.Base(strings.TrimSuffix(name, "/v2")), "go-")
	return strings.TrimSuffix(name, "1") // the package in directory tester1 is tester
}

// importNamed returns the quoted path of the import with the given name, or "".
func (f *file) importNamed(name string) string {
	for _, spec := range f.syntax.Imports {
		if importName(spec) == name {
			return spec.Path.Value
		}
	}
	return ""
}

// namesOf returns the names whose use requires a declaration. A method belongs to its type.
func namesOf(d ast.Decl) (names []string) {
	switch d := d.(type) {
	case *ast.FuncDecl:
		if d.Recv != nil {
			return []string{receiverOf(d)}
		}
		return []string{d.Name.Name}
	case *ast.GenDecl:
		for _, spec := range d.Specs {
			switch spec := spec.(type) {
			case *ast.TypeSpec:
				names = append(names, spec.Name.Name)
			case *ast.ValueSpec:
				for _, id := range spec.Names {
					names = append(names, id.Name)
				}
			}
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "_" })
}

// addReferences adds the identifiers in a node that may refer to imports or top-level declarations.
func (f *file) addReferences(node ast.Node, names map[string]bool) {
	ast.Inspect(node, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.ImportSpec:
			return false
		case *ast.SelectorExpr:
			f.addReferences(n.X, names)
			return false
		case *ast.KeyValueExpr:
			if _, isField := n.Key.(*ast.Ident); isField {
				f.addReferences(n.Value, names)
				return false
			}
		case *ast.FuncDecl:
			if n.Recv != nil { // skip the method's name
				f.addReferences(n.Recv, names)
				f.addReferences(n.Type, names)
				if n.Body != nil {
					f.addReferences(n.Body, names)
				}
				return false
			}
		case *ast.Ident:
			if n.Obj == nil || n.Obj == f.syntax.Scope.Lookup(n.Name) {
				names[n.Name] = true
			}
		}
		return true
	})
}
