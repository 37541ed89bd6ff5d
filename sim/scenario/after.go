package scenario

import (
	"slices"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/text"
)

// checkAfter notes a name that no other fault has, and one that waits for this fault itself.
func checkAfter(r *toml.Reader, n, after *toml.Node) {
	name, _ := after.Value.(string)
	if before := of(r).named[name]; before == nil || before == n {
		hint := ""
		if of(r).strays++; of(r).strays <= MaxMistakes { // later ones are only counted
			hint = text.DidYouMean(name, otherNames(n))
		}
		r.Reject(after, `no other fault has this name in its "as" key%s`, hint)
		return
	}
	if of(r).isCircular(n) {
		r.Reject(after, `the "after" keys form a cycle, so this fault would never start`)
	}
}

// otherNames returns the names of all faults but one.
func otherNames(n *toml.Node) (names []string) {
	for _, other := range n.Parent.Children {
		if name := other.Word("as"); name != "" && other != n {
			names = append(names, name)
		}
	}
	return names
}

// readNames notes which fault has which name: the first one, should there be several.
func (in *reading) readNames(root *toml.Node) {
	in.named, in.circular, in.strays = map[string]*toml.Node{}, map[*toml.Node]bool{}, 0
	if faults := root.Child("fault"); faults != nil {
		for _, f := range slices.Backward(faults.Children) {
			in.named[f.Word("as")] = f
		}
	}
	delete(in.named, "")
}

// isCircular reports whether a fault comes after itself, by way of others. What is known of those
// is not sought again: there may be thousands.
func (in *reading) isCircular(n *toml.Node) bool {
	var path []*toml.Node
	end := n
	for ; end != nil; end = in.named[end.Word("after")] {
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

// checkName notes a name that a fault before has.
func checkName(r *toml.Reader, n *toml.Node) {
	if first := of(r).named[n.Word("as")]; first != nil && first != n {
		r.Reject(n.Child("as"), "an earlier fault already has this name")
	}
}
