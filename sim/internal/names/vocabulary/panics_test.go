package vocabulary

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"raftkv/sim/record"
)

// literal returns the value of a string literal or of a sum of string literals.
func literal(n ast.Node) (string, bool) {
	switch n := n.(type) {
	case *ast.BasicLit:
		s, err := strconv.Unquote(n.Value)
		return s, err == nil
	case *ast.BinaryExpr:
		x, isX := literal(n.X)
		y, isY := literal(n.Y)
		return x + y, isX && isY
	}
	return "", false
}

// sentencesIn returns the multiword string literals in the files that match pattern. If onlyPanics
// is set, it returns only those in calls to panic and in assignments to a variable named message.
func sentencesIn(t *testing.T, pattern string, onlyPanics bool) (all []string) {
	paths, _ := filepath.Glob("../../../" + pattern)
	collect := func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok {
			if name, _ := call.Fun.(*ast.Ident); name != nil && name.Name == "breach" {
				return false // its message is displayed as it is
			}
		}
		s, ok := literal(n)
		if ok && strings.Contains(s, " ") {
			all = append(all, s)
		}
		return !ok
	}
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			var name *ast.Ident
			switch n := n.(type) {
			case *ast.CallExpr:
				name, _ = n.Fun.(*ast.Ident)
			case *ast.AssignStmt:
				name, _ = n.Lhs[0].(*ast.Ident)
			}
			if !onlyPanics || (name != nil && (name.Name == "panic" || name.Name == "message")) {
				ast.Inspect(n, collect)
				return false
			}
			return true
		})
	}
	if len(all) == 0 {
		t.Fatalf("found no messages in %s", pattern)
	}
	return all
}

func TestPanicTextTranslatesEveryMessage(t *testing.T) {
	formats := sentencesIn(t, "guest/wasm/*.go", true)
	formats = append(formats, sentencesIn(t, "guest/wasm/layout/*.go", true)...)
	for _, m := range slices.Concat(misuses, formerMisuses) {
		formats = append(formats, m.stored)
	}
	for _, format := range formats {
		text := strings.NewReplacer("%d", "17", "%v", "n17").Replace(format)
		got := RecordText(&record.Record{Kind: record.Panicked, Text: text})
		if got == text || strings.Contains(got, "%!") || strings.Count(got, "17") != strings.Count(text, "17") {
			t.Errorf("%q is displayed as %q, want a translation with the same arguments", text, got)
		}
		wrapped := "a; b; " + text + ", with 200 of at most 256 MB of memory in use, in f at x.c:3, called by g"
		want := "a; b; " + got + " (in f at x.c:3, called by g; using 200 of at most 256 MB of memory)"
		if got := PanicText(wrapped); got != want {
			t.Errorf("PanicText(%q) = %q, want %q", wrapped, got, want)
		}
	}
}

func TestPanicTextMatchesTheSources(t *testing.T) {
	var sources []string
	dirs := []string{"guest/api", "guest/wasm", "guest/wasm/layout", "internal/world/server", "internal/world/disk"}
	for _, dir := range dirs {
		sources = append(sources, sentencesIn(t, dir+"/*.go", false)...)
	}
	all := strings.Join(sources, "\n")
	for _, m := range misuses {
		if !strings.Contains(all, strings.TrimSuffix(m.stored, "%v")) {
			t.Errorf("no source file has the message %q; stored messages must not change", m.stored)
		}
	}
}

func TestPanicTextKeepsOtherMessages(t *testing.T) {
	for _, text := range []string{"", "index out of range", "a; b, in f", "it has no role model"} {
		if got := PanicText(text); got != text {
			t.Errorf("PanicText(%q) = %q, want it unchanged", text, got)
		}
	}
}
