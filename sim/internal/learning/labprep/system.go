package main

import (
	"go/ast"
	"strconv"
	"strings"
)

// replacements maps functions of the standard library to their replacements in package mitlab. A
// name that ends in "(" is a function that takes the original and returns the replacement.
var replacements = map[string]string{
	"os.Create": "Create", "os.OpenFile": "OpenFile",
	"os.CreateTemp": "CreateTemp", "io/ioutil.TempFile": "CreateTemp",

	"os.Open": "Missing(", "os.Stat": "Missing(", "os.Lstat": "Missing(",
	"os.ReadFile": "Missing(", "io/ioutil.ReadFile": "Missing(",
	"os.ReadDir": "Empty(", "io/ioutil.ReadDir": "Empty(",

	"os.Mkdir": "Succeed", "os.MkdirAll": "Succeed", "os.Remove": "Succeed",
	"os.RemoveAll": "Succeed", "os.Rename": "Succeed", "os.Chmod": "Succeed", "os.Chdir": "Succeed",
	"os.Truncate": "Succeed", "os.Symlink": "Succeed", "os.WriteFile": "Succeed",
	"io/ioutil.WriteFile": "Succeed",

	"os.Getwd": "Directory", "os.UserHomeDir": "Directory", "os.Executable": "Directory",
	"os.Hostname": "Directory", "os.MkdirTemp": "Directory", "io/ioutil.TempDir": "Directory",

	"net.Listen": "Listener(", "net/http.ListenAndServe": "Serve",
	"os/signal.Notify": "Notify", "os/signal.NotifyContext": "NotifyContext",

	"runtime/pprof.StartCPUProfile": "StartProfile", "runtime/trace.Start": "StartProfile",
	"runtime/pprof.StopCPUProfile": "StopProfile", "runtime/trace.Stop": "StopProfile",

	"math/rand.NewSource": "NewSource", "math/rand/v2.New": "NewRand",
	"time.LoadLocation": "LoadLocation",
}

// replaceSystemCalls replaces the functions that do not work in a module. It also drops the imports
// that are then unused, because package net/http takes most of a minute to compile.
func (f *file) replaceSystemCalls() {
	isUsed := map[string]bool{} // by quoted path; false if all uses are replaced
	ast.Inspect(f.syntax, func(n ast.Node) bool {
		if n == nil || f.isRemoved(n) {
			return false
		}
		f.replaceOutputPaths(n)

		s, _ := n.(*ast.SelectorExpr)
		if s == nil {
			return true
		}
		if id, ok := s.X.(*ast.Ident); ok && id.Obj == nil {
			quoted := f.importNamed(id.Name)
			path, _ := strconv.Unquote(quoted)
			to := replacements[path+"."+s.Sel.Name]
			wraps := strings.HasSuffix(to, "(")
			isUsed[quoted] = isUsed[quoted] || to == "" || wraps
			if wraps {
				f.wrap(s, "sim__."+to)
			} else if to != "" {
				f.replace(s, "sim__."+to)
			}
		}
		return true
	})

	for _, spec := range f.syntax.Imports {
		used, seen := isUsed[spec.Path.Value]
		isProfiler := importName(spec) == "_" && spec.Path.Value == `"net/http/pprof"`
		isUnused := seen && !used
		if (isUnused || isProfiler) && !f.isRemoved(spec) {
			f.replace(spec, `_ "unsafe"`)
		}
	}
}

// replaceOutputPaths redirects the files that a zap logger opens, if n sets them.
func (f *file) replaceOutputPaths(n ast.Node) {
	var name, value ast.Expr
	switch n := n.(type) {
	case *ast.KeyValueExpr:
		name = n.Key
		value = n.Value
	case *ast.AssignStmt:
		name = n.Lhs[0]
		value = n.Rhs[0]
	}
	if name != nil && strings.HasSuffix(f.source(name), "OutputPaths") &&
		f.importNamed("zap") != "" {
		f.wrap(value, "sim__.Outputs(")
	}
}
