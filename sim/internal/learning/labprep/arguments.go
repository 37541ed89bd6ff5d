package main

import (
	"fmt"
	"go/ast"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// labParameters holds the number of parameters of each function that the tester calls.
var labParameters = map[string]int{
	"Make": 4, "MakePersister": 0, "Start": 1, "GetState": 0, "Snapshot": 2,
	"CondInstallSnapshot": 3, "Save": 2, "SaveStateAndSnapshot": 2,
}

var (
	literal      = regexp.MustCompile(`^(true|false|-?\d+|"[^"\\]*")$`)
	messageField = regexp.MustCompile(`^(?:m|msg)\.([A-Z]\w*)$`)
)

var constructorParameters = regexp.MustCompile(`(?s)ClientEnd.*Persister.*chan.*ApplyMsg`)

// findConstructor returns the name of the lab's Make function, which some students rename. Of
// several candidates, it prefers one that the tester calls. The result is "" if there is none.
func (p *pkg) findConstructor() (name string) {
	if d := p.function("", "Make"); d != nil && d.Type.Params.NumFields() >= 4 {
		return "Make"
	}
	for _, f := range p.files {
		for _, d := range f.syntax.Decls {
			d, ok := d.(*ast.FuncDecl)
			if !ok || d.Recv != nil || f.isTest ||
				!constructorParameters.MatchString(f.source(d.Type.Params)) {
				continue
			}
			if name == "" || slices.ContainsFunc(p.files, func(f *file) bool {
				return f.hasTesterName() && strings.Contains(f.text, " "+d.Name.Name+"(")
			}) {
				name = d.Name.Name
			}
		}
	}
	return name
}

// noteArguments records the arguments of a call in the tester, if it has more than in the lab.
func (p *pkg) noteArguments(f *file, call *ast.CallExpr) {
	name := f.source(call.Fun)
	name = name[strings.LastIndexByte(name, '.')+1:]
	if name == p.constructor {
		name = "Make"
	}
	if count, ok := labParameters[name]; !ok || len(call.Args) <= count ||
		p.arguments[name] != nil {
		return
	}
	for _, arg := range call.Args {
		text := f.source(arg)
		if m := messageField.FindStringSubmatch(text); m != nil {
			text = fmt.Sprintf("mitlab.Field(%q)", m[1])
		} else if text == "nil" {
			text = "any(nil)" // the zero value is no guess
		} else if !literal.MatchString(text) {
			text = "nil"
		}
		p.arguments[name] = append(p.arguments[name], text)
	}
}

// argumentsText returns the elements of mitlab.Lab.Arguments as Go source.
func (p *pkg) argumentsText() (text string) {
	for _, name := range slices.Sorted(maps.Keys(p.arguments)) {
		text += fmt.Sprintf("%q: {%s}, ", name, strings.Join(p.arguments[name], ", "))
	}
	return text
}

// addedParameters returns the names of the functions that have more parameters than in the lab,
// unless the tester's arguments for them are known.
func (p *pkg) addedParameters() (names []string) {
	for _, name := range []string{"Make", "Start", "GetState", "Snapshot", "CondInstallSnapshot"} {
		d := p.function("*", name)
		if name == "Make" {
			d = p.function("", p.constructor)
		}
		if d == nil || (d.Recv != nil && receiverOf(d) != "Raft") {
			continue
		}
		unknown := d.Type.Params.NumFields()
		for _, field := range d.Type.Params.List {
			if _, isVariadic := field.Type.(*ast.Ellipsis); isVariadic {
				unknown--
			}
		}
		for _, text := range p.arguments[name] {
			if text != "nil" {
				unknown--
			}
		}
		if unknown > labParameters[name] {
			names = append(names, name)
		}
	}
	return names
}
