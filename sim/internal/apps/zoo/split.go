package zoo

import (
	"go/scanner"
	"go/token"
)

// A splitFile is a source file split into its function bodies, in order, and the remaining text.
type splitFile struct {
	bodies []funcBody
	rest   string
}

type funcBody struct {
	text    string // including the braces
	begin   int    // offset in the file
	results bool   // the function has results
}

// splitFunctions splits a Go source file. It leaves syntax errors to the compiler.
//
// Matching brackets suffices for this. Using go/parser would add two seconds to the first build of
// the program.
func splitFunctions(source string) (f splitFile) {
	items := topLevelItems(source)
	start := 0
	end := 0
	for i, item := range items {
		if item.token != token.SEMICOLON {
			continue
		}
		if body, ok := bodyOf(items[start:i], source); ok {
			f.rest += source[end:body.begin]
			f.bodies = append(f.bodies, body)
			end = body.begin + len(body.text)
		}
		start = i + 1
	}
	f.rest += source[end:]
	return f
}

// An item is a token, or everything from an opening bracket through the matching closing bracket.
type item struct {
	token      token.Token // the first token
	begin, end int         // offsets in the file; end is set only for brackets
}

// topLevelItems returns the items of a file that are not enclosed in brackets.
func topLevelItems(source string) (items []item) {
	var s scanner.Scanner
	file := token.NewFileSet().AddFile("", -1, len(source))
	s.Init(file, []byte(source), nil, 0)
	depth := 0
	for pos, t, _ := s.Scan(); t != token.EOF; pos, t, _ = s.Scan() {
		if depth == 0 {
			items = append(items, item{token: t, begin: file.Offset(pos)})
		}
		switch t {
		case token.LPAREN, token.LBRACK, token.LBRACE:
			depth++
		case token.RPAREN, token.RBRACK, token.RBRACE:
			depth = max(depth-1, 0)
			items[len(items)-1].end = file.Offset(pos) + 1
		}
	}
	return items
}

// bodyOf returns the body of a declaration, and reports whether it is a function that has one.
func bodyOf(declaration []item, source string) (body funcBody, ok bool) {
	last := len(declaration) - 1
	if last < 3 || declaration[0].token != token.FUNC || declaration[last].token != token.LBRACE {
		return body, false
	}
	if t := declaration[last-1].token; t == token.STRUCT || t == token.INTERFACE {
		return body, false // the braces belong to the result type
	}
	parameters := 2 // a receiver or the name comes first
	for parameters < last && declaration[parameters].token != token.LPAREN {
		parameters++
	}
	braces := declaration[last]
	return funcBody{source[braces.begin:braces.end], braces.begin, parameters < last-1}, true
}
