package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strings"
)

// sharedTypes lists the types of package unix that become aliases of those of package syscall, so
// that the functions that take them can be shared too.
var sharedTypes = []string{
	"Errno", "Flock_t", "Rlimit", "Rusage", "Signal", "Stat_t", "Statfs_t", "Timespec", "Timeval",
}

// directive matches the lines that tie a file to Linux or to its runtime.
var directive = regexp.MustCompile(`(?m)^//(go:build|\s*\+build|go:linkname|go:noescape)\b.*`)

// deriveUnix returns the files of package unix. They are those for Linux, except that the package
// shares the constants and functions that native has. The remaining functions end in
// syscall.Syscall, which implements a call or reports it.
func deriveUnix(native map[string]declaration, linux []*file) map[string]string {
	files := map[string]string{}
	var added strings.Builder
	added.WriteString("package unix\n\nimport (\n\t\"syscall\"\n\t\"unsafe\"\n)\n\n" +
		"var _ unsafe.Pointer\n\n")
	for _, f := range linux {
		var text strings.Builder
		copied := 0
		for _, d := range f.declarations {
			replacement, ok := replacementOf(d, native)
			if !ok {
				continue
			}
			added.WriteString(replacement)
			old, retired := d.retire()
			text.WriteString(f.text[copied:f.offset(old.Pos())] + retired)
			copied = f.offset(old.End())
		}
		text.WriteString(f.text[copied:])
		// The suffix keeps the name from implying a platform.
		name := strings.TrimSuffix(f.name, ".go") + "_.go"
		files[name] = directive.ReplaceAllString(text.String(), "//")
	}
	files["sim__shared.go"] = added.String()
	return files
}

// replacementOf returns the source that replaces a declaration of package unix, if any does.
func replacementOf(d declaration, native map[string]declaration) (source string, ok bool) {
	name := d.ident.Name
	fn, isFunc := d.node.(*ast.FuncDecl)
	other := native[d.key()]
	isShared := other.kind == d.kind && d.ident.IsExported()
	switch {
	case d.receiver != "":
		return "", slices.Contains(sharedTypes, d.receiver)
	case d.kind == token.TYPE && slices.Contains(sharedTypes, name),
		d.kind == token.CONST && isShared:
		return fmt.Sprintf("%v %s = syscall.%[2]s\n", d.kind, name), true
	case d.isNumbered():
		return "const " + d.source(d.node) + numberOffset + "\n", true
	case isFunc && isShared && d.signature() == other.signature() && hasOnlySharedTypes(d):
		return fmt.Sprintf("var %s = syscall.%[1]s\n", name), true
	case isFunc && fn.Body == nil: // it is in assembly or in the runtime
		return d.stub("syscall."), true
	}
	return "", false
}

// signature returns the types of a function's parameters and results, without package names.
func (d declaration) signature() string {
	fn := d.node.(*ast.FuncDecl).Type
	text := fmt.Sprint(d.fieldTypes(fn.Params), d.fieldTypes(fn.Results))
	return strings.ReplaceAll(text, "syscall.", "")
}

var exportedName = regexp.MustCompile(`\b[A-Z]\w*`)

func hasOnlySharedTypes(fn declaration) bool {
	return !slices.ContainsFunc(exportedName.FindAllString(fn.signature(), -1),
		func(name string) bool { return !slices.Contains(sharedTypes, name) })
}

// retire returns a part of d and the text that must replace it, so that d declares nothing. The
// lines keep their numbers. A function keeps its body, which may be the only use of an import.
func (d declaration) retire() (old ast.Node, text string) {
	fn, isFunc := d.node.(*ast.FuncDecl)
	switch {
	case d.receiver != "":
		return fn, strings.Repeat("\n", strings.Count(d.source(fn), "\n"))
	case isFunc && fn.Body == nil:
		return fn, strings.Replace(d.source(fn), d.ident.Name+"(", "_(", 1) + " { for {} }"
	}
	return d.ident, "_"
}
