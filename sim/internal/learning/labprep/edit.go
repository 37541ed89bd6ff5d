package main

import (
	"cmp"
	"go/ast"
	"go/token"
	"slices"
	"strings"
)

// A file is a source file and the edits to make in its copy.
type file struct {
	name      string
	text      string
	syntax    *ast.File
	positions *token.FileSet
	isTest    bool // the name ends in _test.go

	edits   []edit
	removed []ast.Node
	suffix  string // text to append
}

// An edit replaces text[start:end]. Edits do not overlap.
type edit struct {
	start, end int
	text       string
}

func (f *file) offset(p token.Pos) int { return f.positions.PositionFor(p, false).Offset }

func (f *file) source(n ast.Node) string { return f.text[f.offset(n.Pos()):f.offset(n.End())] }

func (f *file) insert(p token.Pos, text string) {
	f.edits = append(f.edits, edit{f.offset(p), f.offset(p), text})
}

// wrap makes a node the argument of a call. The prefix ends in an opening parenthesis.
func (f *file) wrap(n ast.Node, prefix string) {
	f.insert(n.Pos(), prefix)
	f.insert(n.End(), ")")
}

// replace replaces a node with one line of text, followed by as many line breaks as the node had.
func (f *file) replace(n ast.Node, text string) {
	text += strings.Repeat("\n", strings.Count(f.source(n), "\n"))
	f.edits = append(f.edits, edit{f.offset(n.Pos()), f.offset(n.End()), text})
}

func (f *file) remove(n ast.Node) {
	f.replace(n, "")
	f.removed = append(f.removed, n)
}

// isRemoved reports whether n is within a removed node.
func (f *file) isRemoved(n ast.Node) bool {
	return slices.ContainsFunc(f.removed, func(r ast.Node) bool {
		return r.Pos() <= n.Pos() && n.End() <= r.End()
	})
}

// edited returns the text of the copy.
func (f *file) edited() string {
	slices.SortStableFunc(f.edits, func(a, b edit) int {
		return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(a.end, b.end))
	})
	var out strings.Builder
	written := 0
	for _, e := range f.edits {
		out.WriteString(f.text[written:e.start] + e.text)
		written = e.end
	}
	return out.String() + f.text[written:] + "\n" + f.suffix
}
