package scenario

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftkv/raft"
	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
)

const serverPattern = `n([1-9]|[1-5][0-9]|6[0-3])`

// parseServer returns the server of a name such as "n1", whether or not the cluster has it.
func parseServer(name string) (raft.ServerID, bool) {
	number, err := strconv.ParseUint(strings.TrimPrefix(name, "n"), 10, 8)
	id := raft.ServerID(number)
	ok := err == nil && 1 <= number && number <= raft.MaxServers && id.String() == name
	return id, ok
}

// servers returns how many servers can be named, including servers that join. If their number is a
// mistake in the file, all names are allowed, so that it is the only mistake.
func servers(r *toml.Reader) int {
	if of(r).scenario.Cluster.Servers == 0 {
		return raft.MaxServers
	}
	return min(of(r).scenario.Cluster.Servers+of(r).joiners, raft.MaxServers)
}

// isServer reports whether there is a server of that number. How many there are may be set besides
// the file: a value by itself can name any.
func isServer(r *toml.Reader, id raft.ServerID) bool { return r.Apart || int(id) <= servers(r) }

// isClient reports likewise whether there is a client of that number.
func isClient(r *toml.Reader, number uint32) bool {
	return r.Apart || number <= of(r).scenario.Cluster.Clients
}

// fitDuration gives a scenario that does not say how long it takes the time that its faults need,
// and another minute, if one begins after the default.
func fitDuration(r *toml.Reader, root *toml.Node) {
	faults, latest := root.Child("fault"), vtime.Duration(0)
	if faults == nil || root.Child("duration") != nil {
		return
	}
	for _, f := range faults.Children {
		at, _ := parseSpan(f.Word("at"), 0)
		if lasts, _ := parseSpan(f.Word("for"), 0); at >= vtime.Minute {
			latest = max(latest, at+lasts)
		}
	}
	if latest > 0 {
		r.Assign(root, []toml.Assignment{{
			Key: "duration", Value: fmt.Sprintf(`"%ds"`, (latest+vtime.Minute)/vtime.Second+1),
			Origin: "one minute after the last fault",
		}})
	}
}

// countJoiners returns how many servers the faults of a file let join.
func countJoiners(root *toml.Node) (count int) {
	faults := root.Child("fault")
	if faults == nil {
		return 0
	}
	for _, f := range faults.Children {
		switch do := f.Word("do"); {
		case do == "add_node" && f.Child("count") != nil:
			times, _ := f.Child("count").Number()
			count += int(min(max(times, 1), raft.MaxServers))
		case do == "replace_node" && f.Child("nodes") != nil:
			count += len(f.Child("nodes").Children)
		case do == "add_node" || do == "replace_node":
			count++
		}
	}
	return count
}

// serverName is the name of a server of the cluster, or one of a few words that stand for none.
func serverName(words ...string) toml.Kind[raft.ServerID] {
	k := toml.Kind[raft.ServerID]{Form: toml.Form{
		Want:    text.Either(append([]string{`a server such as "n1"`}, toml.Quoted(words)...)),
		Example: `"n1"`, Schema: serverSchema(words),
	}}
	k.Read = func(r *toml.Reader, n *toml.Node) (raft.ServerID, bool) {
		name, _ := n.Value.(string)
		if slices.Contains(words, name) {
			return raft.None, true
		}
		id, ok := parseServer(name)
		if ok && isServer(r, id) {
			return id, true
		}
		return raft.None, r.Refuse(n, "%s%s", text.Either(serverWords(r, words)),
			text.DidYouMean(name, words))
	}
	k.Write = func(id raft.ServerID) string {
		if id == raft.None {
			return toml.Quote(words[0])
		}
		return toml.Quote(id.String())
	}
	return k
}

// serverWords lists the servers and words that a key can have.
func serverWords(r *toml.Reader, words []string) []string {
	all := append([]string{"n1"}, words...)
	if servers(r) > 1 {
		all[0] += " to n" + strconv.Itoa(servers(r))
	}
	return all
}

func serverSchema(words []string) toml.JSONSchema {
	server := toml.JSONSchema{"type": "string", "pattern": "^" + serverPattern + "$"}
	if len(words) == 0 {
		return server
	}
	return toml.JSONSchema{"anyOf": []toml.JSONSchema{{"enum": words}, server}}
}

// serverGroup is a set of servers, each named once.
var serverGroup = toml.Kind[raft.ServerSet]{
	Form: toml.Form{
		Want: `a group of servers, such as ["n1", "n2"]`, Example: `["n1", "n2"]`,
		Schema: toml.JSONSchema{
			"type": "array", "minItems": 1, "uniqueItems": true, "items": serverSchema(nil)},
	},
	Read:  readGroup,
	Write: groupText,
}

// group reads a set of servers.
func readGroup(r *toml.Reader, n *toml.Node) (group raft.ServerSet, ok bool) {
	if n.Shape != toml.Array || len(n.Children) == 0 {
		return 0, r.Refuse(n, "a group of servers, such as [\"n1\", \"n2\"]")
	}
	ok = true
	for _, c := range n.Children {
		id, named := serverName().Read(r, c)
		if named && group.Has(id) {
			named = r.Reject(c, "duplicate server")
		}
		ok = ok && named
		if named {
			group = group.With(id)
		}
	}
	return group, ok
}

func groupText(group raft.ServerSet) string {
	var names []string
	for id := group.Next(raft.None); id != raft.None; id = group.Next(id) {
		names = append(names, toml.Quote(id.String()))
	}
	return "[" + strings.Join(names, ", ") + "]"
}

// link is a way between two servers: one direction, or both.
type link struct {
	from, to raft.ServerID
	both     bool
}

// linkKind is {from, to} or {between = [a, b]}.
var linkKind = toml.Kind[link]{
	Form: toml.Form{
		Want: `{from, to} or {between = ["n1", "n2"]}`, Example: `{between = ["n1", "n2"]}`,
		Schema: toml.JSONSchema{"anyOf": []toml.JSONSchema{
			toml.ObjectSchema(
				toml.JSONSchema{"from": serverSchema(nil), "to": serverSchema(nil)}, "from", "to"),
			toml.ObjectSchema(toml.JSONSchema{"between": toml.JSONSchema{
				"type": "array", "minItems": 2, "maxItems": 2, "uniqueItems": true,
				"items": serverSchema(nil)}}, "between"),
		}},
	},
	Read: func(r *toml.Reader, n *toml.Node) (link, bool) {
		if n.Shape != toml.Table {
			return link{}, r.Refuse(n, `{from, to} or {between = ["n1", "n2"]}`)
		}
		r.Only(n, []toml.Member{{Name: "from"}, {Name: "to"}, {Name: "between"}})
		return readLink(r, n)
	},
	Write: linkText,
}

// link reads the keys of a table that name a link; it may have others.
func readLink(r *toml.Reader, n *toml.Node) (l link, ok bool) {
	ends, both, ok := linkEnds(r, n)
	if !ok {
		return l, false
	}
	from, fromOK := serverName().Read(r, ends[0])
	to, toOK := serverName().Read(r, ends[1])
	if !fromOK || !toOK {
		return l, false
	}
	if from == to && r.AsWhole(n) {
		return l, r.Refuse(ends[1], "a server other than %s", from)
	}
	return link{from, to, both}, true
}

// linkEnds returns the two nodes that name the servers of a link.
func linkEnds(r *toml.Reader, n *toml.Node) (ends []*toml.Node, both, ok bool) {
	from, to, between := n.Child("from"), n.Child("to"), n.Child("between")
	switch {
	case between == nil && (from == nil || to == nil) && (n.Strange || !r.AsWhole(n)):
		// a key is misspelt, perhaps, or set besides the file
	case between == nil && from == nil && to == nil:
		r.Note(n.ValueAt, `%s names no servers; add from and to, or between = ["n1", "n2"]`,
			n.Label())
	case between == nil && from == nil:
		r.Note(n.ValueAt, `%s has the key "to" but is missing "from"`, n.Label())
	case between == nil && to == nil:
		r.Note(n.ValueAt, `%s has the key "from" but is missing "to"`, n.Label())
	case between == nil:
		return []*toml.Node{from, to}, false, true
	case from != nil || to != nil:
		r.Reject(between, "cannot use between together with from or to")
	default:
		ends, ok = pair(r, between)
		return ends, true, ok
	}
	return nil, false, false
}

// pair returns the two nodes of an array that names both ends.
func pair(r *toml.Reader, n *toml.Node) (ends []*toml.Node, ok bool) {
	if n.Shape != toml.Array || len(n.Children) != 2 {
		return nil, r.Refuse(n, "two servers, such as [\"n1\", \"n2\"]")
	}
	return n.Children, true
}

func linkText(l link) string {
	switch {
	case l.from == raft.None:
		return ""
	case l.both:
		return `{between = ["` + l.from.String() + `", "` + l.to.String() + `"]}`
	}
	return `{from = "` + l.from.String() + `", to = "` + l.to.String() + `"}`
}
