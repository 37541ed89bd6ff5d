package toml

import "strings"

// The keys of a table that is a range, and what stands between its ends in the short way to write
// it: "120ms..240ms" is {min = "120ms", max = "240ms"}.
const (
	low, high = "min", "max"
	between   = ".."
)

// spread puts tables {min, max} in the place of strings "A..B", in a value of that form and in all
// that is in it.
func (n *Node) spread(f *Form) {
	if text, ok := n.Value.(string); ok && f.Range && strings.Contains(text, between) {
		n.spreadOut(text)
		return
	}
	for _, c := range n.Children {
		if n.Shape == Array && f.many {
			c.spread(&Form{Members: f.Members})
		} else if m := MemberNamed(f.Members, c.Key); m != nil && n.Shape == Table {
			c.spread(&m.Form)
		}
	}
}

func (n *Node) spreadOut(text string) {
	from, to, _ := strings.Cut(text, between)
	n.Shape, n.Value, n.made = Table, nil, byValue
	for _, end := range []struct{ key, value string }{{low, from}, {high, to}} {
		c := parseValue(n.ValueAt, strings.TrimSpace(end.value))
		if c == nil || c.Shape != Scalar {
			c = &Node{Shape: Scalar, Value: end.value, Text: Quote(end.value)}
		}
		c.At, c.ValueAt, c.Key, c.starts = n.At, n.ValueAt, end.key, false
		n.adopt(c)
	}
}
