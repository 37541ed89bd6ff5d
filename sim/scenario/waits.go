package scenario

import (
	"slices"

	"raftkv/sim/internal/encoding/toml"
	"raftkv/sim/internal/text"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world"
)

// waits is {n1 = ["200ms", "160ms"]}: how long servers wait, where no chance decides.
var waits = toml.Kind[[]world.Waits]{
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
			w, right := waitsOf(r, c)
			all, ok = append(all, w), ok && right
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

// waitsOf reads how long one server waits.
func waitsOf(r *toml.Reader, n *toml.Node) (w world.Waits, ok bool) {
	id, known := parseServer(n.Key)
	if !known || !isServer(r, id) {
		r.Note(n.At, "unknown server %q; want %s", toml.Brief(n.Key), text.Either(serverWords(r,
			nil)))
		return w, false
	}
	w.Server = id
	if n.Shape != toml.Array || len(n.Children) == 0 {
		return w, r.Refuse(n, `durations, such as ["200ms", "160ms"]`)
	}
	ok = true
	for _, c := range n.Children {
		span, right := timer.Read(r, c)
		w.Spans, ok = append(w.Spans, span), ok && right
	}
	return w, ok
}

// checkWaits notes election timeouts that chance would never give: leases and loyalty rely on their
// bounds.
func checkWaits(r *toml.Reader, n *toml.Node) {
	c := &of(r).scenario.Cluster
	for _, w := range c.Waits {
		timeout := c.TimeoutOf(w.Server)
		low, high := timeout.Bounds()
		for i, span := range w.Spans {
			if high != 0 && low <= int64(span) && int64(span) <= high {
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
