package scenario

import (
	"slices"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
)

// waits parses fixed election timeouts for each server, such as {n1 = ["200ms", "160ms"]}.
var waits = toml.ValueKind[[]world.Waits]{
	Form: toml.Form{
		Want: `a table such as {n1 = ["200ms", "160ms"]}`, Example: `{n1 = ["200ms", "160ms"]}`,
		Schema: toml.JSONSchema{
			"type": "object", "minProperties": 1, "additionalProperties": false,
			"patternProperties": toml.JSONSchema{"^" + serverPattern + "$": toml.JSONSchema{
				"type": "array", "minItems": 1, "items": timer.Schema}},
		},
	},
	Read: func(r *toml.Reader, n *toml.Node) (all []world.Waits, ok bool) {
		if n.Shape != toml.Table || len(n.Children) == 0 {
			return nil, r.Refuse(n, `a table such as {n1 = ["200ms", "160ms"]}`)
		}
		ok = true
		for _, c := range n.Children {
			w, valid := waitsOf(r, c)
			all = append(all, w)
			ok = ok && valid
		}
		slices.SortFunc(all, func(a, b world.Waits) int { return int(a.Server) - int(b.Server) })
		return all, ok
	},
	Write: func(all []world.Waits) string {
		if len(all) == 0 {
			return ""
		}
		return "{" + joined(all, func(w world.Waits) string {
			return w.Server.String() + " = [" + joined(w.Spans, timer.Write) + "]"
		}) + "}"
	},
}

// waitsOf parses the fixed election timeouts of one server.
func waitsOf(r *toml.Reader, n *toml.Node) (w world.Waits, ok bool) {
	id, known := parseServer(n.Key)
	if !known || !isServer(r, id) {
		r.Errorf(n.At, "unknown server %q; want %s", toml.Truncate(n.Key),
			text.JoinOr(serverWords(r,
				nil)))
		return w, false
	}
	w.Server = id
	if n.Shape != toml.Array || len(n.Children) == 0 {
		return w, r.Refuse(n, `durations, such as ["200ms", "160ms"]`)
	}
	ok = true
	for _, c := range n.Children {
		wait, valid := timer.Read(r, c)
		w.Spans = append(w.Spans, wait)
		ok = ok && valid
	}
	return w, ok
}

// checkWaits rejects fixed election timeouts outside the range of election_timeout. Two mechanisms
// rely on that range: leases, and a follower's rejection of votes shortly after it hears from a
// leader.
func checkWaits(r *toml.Reader, n *toml.Node) {
	c := &stateOf(r).scenario.Cluster
	for _, w := range c.Waits {
		timeout := c.TimeoutOf(w.Server)
		low, high := timeout.Bounds()
		for i, wait := range w.Spans {
			if high != 0 && low <= int64(wait) && int64(wait) <= high {
				continue
			}
			at := n.Child(w.Server.String())
			if high == 0 {
				r.Reject(at, `waits cannot be set while election_timeout is "off"`)
				break
			}
			r.Refuse(at.Children[i],
				"a value within election_timeout (%v to %v)", vtime.Duration(low),
				vtime.Duration(high))
		}
	}
}
