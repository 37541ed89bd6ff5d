package toml

import "strings"

// The keys of a range table, and the separator of its short form. For example, "120ms..240ms" is
// equivalent to this table:
//
//	{min = "120ms", max = "240ms"}
const (
	low, high      = "min", "max"
	rangeSeparator = ".."
)

// expandRanges replaces "A..B" strings in n and its descendants with {min, max} tables, wherever
// the form f allows a range.
func (n *Node) expandRanges(f *Form) {
	if text, ok := n.Value.(string); ok && f.Range && strings.Contains(text, rangeSeparator) {
		n.expandRange(text)
		return
	}
	for _, c := range n.Children {
		if n.Shape == Array && f.isArray {
			c.expandRanges(&Form{Members: f.Members})
		} else if m := MemberNamed(f.Members, c.Key); m != nil && n.Shape == Table {
			c.expandRanges(&m.Form)
		}
	}
}

func (n *Node) expandRange(text string) {
	from, to, _ := strings.Cut(text, rangeSeparator)
	n.Shape = Table
	n.Value = nil
	n.definedBy = byValue
	for _, end := range []struct{ key, value string }{{low, from}, {high, to}} {
		c := parseValue(n.ValueAt, strings.TrimSpace(end.value))
		if c == nil || c.Shape != Scalar {
			c = &Node{Shape: Scalar, Value: end.value, Text: Quote(end.value)}
		}
		c.At = n.At
		c.ValueAt = n.ValueAt
		c.Key = end.key
		c.startsLine = false
		n.addChild(c)
	}
}
