package scenario

import (
	"slices"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/text"
)

// checkAfter reports an error if the "after" key of fault n does not name another fault, or if it
// creates a cycle.
func checkAfter(r *toml.Reader, n, after *toml.Node) {
	name, _ := after.Value.(string)
	if before := stateOf(r).named[name]; before == nil || before == n {
		hint := ""
		// Errors beyond the first MaxMistakes are never printed, so they need no suggestion.
		stateOf(r).unknownAfter++
		if stateOf(r).unknownAfter <= MaxMistakes {
			hint = text.DidYouMean(name, otherNames(n))
		}
		r.Reject(after, `no other fault has this name in its "as" key%s`, hint)
		return
	}
	if stateOf(r).isCircular(n) {
		r.Reject(after, `the "after" keys form a cycle, so this fault would never start`)
	}
}

// otherNames returns the names of all faults except n.
func otherNames(n *toml.Node) (names []string) {
	for _, other := range n.Parent.Children {
		if name := other.StringAt("as"); name != "" && other != n {
			names = append(names, name)
		}
	}
	return names
}

// readNames indexes the faults by name. If several have the same name, the first wins.
func (in *parseState) readNames(root *toml.Node) {
	in.named = map[string]*toml.Node{}
	in.circular = map[*toml.Node]bool{}
	in.unknownAfter = 0
	if faults := root.Child("fault"); faults != nil {
		for _, f := range slices.Backward(faults.Children) {
			in.named[f.StringAt("as")] = f
		}
	}
	delete(in.named, "")
}

// isCircular reports whether fault n is on a cycle of "after" keys. It caches the result for every
// fault that it visits, because a scenario may have thousands.
func (in *parseState) isCircular(n *toml.Node) bool {
	var path []*toml.Node
	end := n
	for ; end != nil; end = in.named[end.StringAt("after")] {
		if _, known := in.circular[end]; known {
			break
		}
		in.circular[end] = false
		path = append(path, end)
	}
	if first := slices.Index(path, end); first >= 0 {
		for _, c := range path[first:] {
			in.circular[c] = true
		}
	}
	return in.circular[n]
}

// checkUniqueName reports an error if an earlier fault has the same name.
func checkUniqueName(r *toml.Reader, n *toml.Node) {
	if first := stateOf(r).named[n.StringAt("as")]; first != nil && first != n {
		r.Reject(n.Child("as"), "an earlier fault already has this name")
	}
}
