package rules

import (
	"cmp"
	"go/ast"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// TestAliasesLinkToTheirDefinitions checks the comment of each public alias. The go doc command shows neither the
// members of an alias nor the import path of its definition.
func TestAliasesLinkToTheirDefinitions(t *testing.T) {
	comments := typeComments(repository(t))
	for _, pkg := range publicPackages(t) {
		for _, name := range pkg.Scope().Names() {
			o, isType := pkg.Scope().Lookup(name).(*types.TypeName)
			if !isType || !o.IsAlias() || !o.Exported() {
				continue
			}
			comment := comments[pkg.Path()+"."+name]
			if words := strings.Fields(comment); !slices.Contains(words[:min(2, len(words))], name) {
				t.Errorf("%s.%s needs its own comment, which starts with its name", pkg.Path(), name)
			}
			if link := "[" + types.Unalias(o.Type()).String() + "]"; !strings.Contains(comment, link) {
				t.Errorf("the comment of %s.%s lacks the link %s", pkg.Path(), name, link)
			}
		}
	}
}

// typeComments maps each type, as in raftkv/raft.Term, to its doc comment.
func typeComments(tree *sourceTree) map[string]string {
	comments := map[string]string{}
	for _, r := range tree.sorted() {
		for _, f := range r.nonTestFiles() {
			for _, d := range f.syntax.Decls {
				group, ok := d.(*ast.GenDecl)
				if !ok {
					continue
				}
				for _, spec := range group.Specs {
					if s, ok := spec.(*ast.TypeSpec); ok {
						comments[module+r.path+"."+s.Name.Name] = cmp.Or(s.Doc, group.Doc).Text()
					}
				}
			}
		}
	}
	return comments
}
