package main

import (
	"fmt"
	"go/ast"
	"slices"
	"strings"
)

// sendsRequests reports whether a function is ClientEnd.Call, or an added method of ClientEnd that
// bypasses Call. Such a method would wait forever for the lab's network.
func (f *file) sendsRequests(d *ast.FuncDecl) bool {
	return receiverOf(d) == "ClientEnd" &&
		(d.Name.Name == "Call" || strings.Contains(f.source(d), ".ch <-"))
}

// callMethod returns the replacement for a method that sends requests. It returns "" unless the
// method has the parameters of the lab's Call, perhaps among others, and reports its success. The
// replacement's file name keeps it out of lists of blocked goroutines.
func (f *file) callMethod(d *ast.FuncDecl) string {
	var parameters, method, values, extra, results []string
	for i, typ := range f.typesOf(d.Type.Params) {
		name := fmt.Sprint("p", i)
		parameters = append(parameters, name+" "+typ)
		switch {
		case typ == "string" && method == nil:
			method = []string{name}
		case (typ == "any" || typ == "interface{}") && len(values) < 2:
			values = append(values, name)
		default:
			extra = append(extra, name)
		}
	}

	types := f.typesOf(d.Type.Results)
	for _, typ := range types {
		switch typ {
		case "bool":
			results = append(results, "ok")
		case "error":
			results = append(results, "sim__.CallError(ok)")
		default:
			results = append(results, "*new("+typ+")")
		}
	}

	bools := len(types) - len(slices.DeleteFunc(slices.Clone(types), func(typ string) bool {
		return typ == "bool"
	}))
	hasParameters := method != nil && len(values) >= 2
	reportsSuccess := bools == 1 || (bools == 0 && slices.Contains(types, "error"))
	if !hasParameters || !reportsSuccess {
		return ""
	}

	return fmt.Sprintf("//line sim__labrpc.go:1\nfunc (e *ClientEnd) %s(%s) (%s) {\n"+
		"ok := sim__.Call(e, %s)\nreturn %s\n}\n", d.Name.Name, strings.Join(parameters, ", "),
		strings.Join(types, ", "), strings.Join(slices.Concat(method, values, extra), ", "),
		strings.Join(results, ", "))
}

// typesOf returns the type of each parameter or result in a list, which may be nil.
func (f *file) typesOf(list *ast.FieldList) (types []string) {
	if list != nil {
		for _, field := range list.List {
			for range max(1, len(field.Names)) {
				types = append(types, f.source(field.Type))
			}
		}
	}
	return types
}

// checkLabrpc returns an error if the solution sends requests with a method that cannot be
// replaced.
func (l *loader) checkLabrpc() error {
	for _, p := range l.packages {
		for _, f := range p.files {
			for _, d := range f.syntax.Decls {
				d, ok := d.(*ast.FuncDecl)
				if ok && f.sendsRequests(d) && f.callMethod(d) == "" &&
					l.packages[0].selects(d.Name.Name) {
					return fmt.Errorf("%v: the simulator cannot replace ClientEnd.%s; want the "+
						"parameters of the lab's Call, and one bool or an error among the results",
						f.positions.Position(d.Pos()), d.Name.Name)
				}
			}
		}
	}
	return nil
}

// selects reports whether the package uses a field or method with the given name. It ignores test
// files.
func (p *pkg) selects(name string) bool {
	return slices.ContainsFunc(p.files, func(f *file) (found bool) {
		ast.Inspect(f.syntax, func(n ast.Node) bool {
			s, ok := n.(*ast.SelectorExpr)
			found = found || (ok && s.Sel.Name == name && !f.isRemoved(s))
			return !f.isTest
		})
		return found
	})
}
