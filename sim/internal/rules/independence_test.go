package rules

import (
	"go/ast"
	"go/types"
	"maps"
	"slices"
	"strings"
	"testing"
)

// subjects lists the packages that the checker checks, or that its subjects are built from.
var subjects = ours("raft", "raft/api", "kv", "kv/api", "sim/guest", "sim/guest/api", "world/builtin",
	"world/builtin/adapter")

const (
	isSetOperation = "it is an operation of a bit set, which TestServerSet compares with a sorted slice"
	isName         = "it returns a name for messages"
)

// sharedFunctions lists the functions of the subjects that the checker may use, each with the reason
// why it contains no rule of Raft or of the store.
var sharedFunctions = map[string]string{
	"raft/api.SetOf":             isSetOperation,
	"raft/api.ServerSet.All":     isSetOperation,
	"raft/api.ServerSet.Has":     isSetOperation,
	"raft/api.ServerSet.Len":     isSetOperation,
	"raft/api.ServerSet.Next":    isSetOperation,
	"raft/api.ServerSet.With":    isSetOperation,
	"raft/api.ServerSet.Without": isSetOperation,

	"raft/api.MessageType.String": isName,
	"raft/api.Role.String":        isName,
	"raft/api.ServerID.String":    isName,
	"raft/api.ServerSet.String":   isName,

	"sim/guest/api.Named": "it looks up what an implementation declares about itself",
}

// TestCheckerSharesNoRules checks that the checker, and every package that it imports directly or
// indirectly, uses only the listed functions of the code under test. A bug in a shared rule would
// change the servers and the checker alike, and so hide itself.
func TestCheckerSharesNoRules(t *testing.T) {
	used := map[string]bool{}
	for _, r := range checkerPackages(repository(t)) {
		r.inspect(func(n ast.Node) {
			name := r.subjectFunction(n)
			used[name] = true
			if name != "" && sharedFunctions[name] == "" {
				t.Error(r.format(n.Pos(), "the checker depends on %s: write a separate version, or "+
					"add it to sharedFunctions if it contains no rule", name))
			}
		})
	}
	for _, name := range slices.Sorted(maps.Keys(sharedFunctions)) {
		if !used[name] {
			t.Errorf("sharedFunctions lists %s, which the checker does not use", name)
		}
	}
}

// checkerPackages returns the checker and all packages of this module on which it depends, except
// the subjects.
func checkerPackages(h *sourceTree) []*sourcePackage {
	all := []*sourcePackage{h.packages[packagePath("analysis/check")]}
	for i := 0; i < len(all); i++ {
		for _, imported := range all[i].imports() {
			path, isOurs := strings.CutPrefix(imported.path, module)
			if isOurs && !slices.Contains(subjects, imported.path) && !slices.Contains(all, h.packages[path]) {
				all = append(all, h.packages[path])
			}
		}
	}
	return all
}

// subjectFunction returns the name of the function or method of a subject to which n refers, or ""
// if there is none.
func (r *sourcePackage) subjectFunction(n ast.Node) string {
	name, _ := n.(*ast.Ident)
	f, isFunction := r.info.Uses[name].(*types.Func)
	if !isFunction || f.Pkg() == nil || !slices.Contains(subjects, f.Pkg().Path()) {
		return ""
	}
	return strings.NewReplacer(module, "", "(", "", ")", "", "*", "").Replace(f.FullName())
}
