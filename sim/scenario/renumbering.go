package scenario

import (
	"fmt"
	"slices"
	"strings"

	"raftkv/sim/internal/encoding/toml"
)

// applyOverrides applies set to a document, and reports if that changes the meaning of a client's
// name.
func applyOverrides(r *toml.Reader, root *toml.Node, set []Assignment) {
	before := clientLoads(root)
	r.Assign(root, set)
	checkRenumbering(r, root, before)
}

// clientLoads describes the load of each client in a document, starting with c1. It returns nil if
// the document has no pools, or too many clients.
func clientLoads(root *toml.Node) []string {
	pools := poolNodes(root)
	if len(pools) == 0 {
		return nil
	}
	unpooled := defaultClients
	if root.Child("num_clients") != nil {
		unpooled = clientsOf(root)
	}
	loads := slices.Repeat([]string{"[workload]"}, unpooled)
	for _, p := range pools {
		pool := fmt.Sprintf("the pool %q", p.StringAt("name"))
		loads = append(loads, slices.Repeat([]string{pool}, clientsOf(p))...)
		if len(loads) > clientsMax {
			return nil
		}
	}
	return loads
}

// checkRenumbering reports an error if the file names a client that an override has moved to
// another load. before is the result of [clientLoads] without the overrides.
func checkRenumbering(r *toml.Reader, root *toml.Node, before []string) {
	after := clientLoads(root)
	if slices.Equal(before, after) {
		return
	}
	isMoved := func(number uint32) bool {
		return number <= uint32(min(len(before), len(after))) && before[number-1] != after[number-1]
	}
	for _, table := range root.ChildrenNamed("regions", "fault", "message") {
		n, number := findClient(table, isMoved)
		if n == nil {
			continue
		}
		remedy := "override this key too"
		if table.Key == "regions" {
			remedy = "remove the pool's clients from [regions], and set region in the pool"
		}
		ineffective(r, n)(n.At, "an override renumbers the clients, so c%d belongs to %s, not to "+
			"%s; %s", number, after[number-1], before[number-1], remedy)
	}
}

// findClient returns the first node within n at which the file names a matching client, and the
// number of that client. It returns nil if there is none.
func findClient(n *toml.Node, matches func(number uint32) bool) (*toml.Node, uint32) {
	value, _ := n.Value.(string) // a trigger has several words, as in "returned c1"
	for _, word := range append(strings.Fields(value), n.Key) {
		if number, ok := parseClient(word); ok && n.At.InFile() && matches(number) {
			return n, number
		}
	}
	for _, child := range n.Children {
		if found, number := findClient(child, matches); found != nil {
			return found, number
		}
	}
	return nil, 0
}
