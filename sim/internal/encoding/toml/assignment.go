package toml

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// Assignment gives a key of a scenario a value, from outside its file.
type Assignment struct {
	// Key is the path of the key: network.loss, fault[0].at or fault.0.at; elements of arrays count
	// from 0.
	Key string
	// Value is TOML. What is no TOML is a string: 80ms needs no quotes.
	Value string
	// Origin says whose assignment it is, for [Resolved.Explain]: "-set".
	Origin string
	// Said is how it was said, for mistakes: "-set network.loss=2".
	Said string
}

// ParseAssignment cuts a text such as network.loss=0.1, which a flag gave, into key and value. The
// error is a sentence.
func ParseAssignment(text, flag string) (Assignment, error) {
	key, value, ok := strings.Cut(text, "=")
	key = strings.TrimSpace(key)
	if !ok || key == "" {
		return Assignment{}, fmt.Errorf("invalid %s %s: want key=value, such as network.loss=0.1",
			flag, strconv.Quote(Brief(text)))
	}
	return Assignment{
		Key: key, Value: strings.TrimSpace(value), Origin: flag, Said: flag + " " + Brief(text),
	}, nil
}

// markReplaced marks the nodes that assignments take the place of, and reports whether there are
// any.
func (n *Node) markReplaced(set []Assignment) (any bool) {
	for _, a := range set {
		path, ok := splitPath(a.Key)
		if !ok {
			continue
		}
		if old := n.replacedAt(path); old != nil && !old.replaced {
			old.walk(func(c *Node) { c.replaced = true })
			any = true
		}
	}
	return any
}

// replacedAt returns the node that makes room for a value at that path, nil if none has to.
func (n *Node) replacedAt(path []step) *Node {
	for _, s := range path {
		c := n.Child(s.Key)
		if s.Key == "" {
			c = n.element(s.index)
		}
		switch {
		case c != nil:
			n = c
		case n.Shape == Table || s.Key == "":
			return nil
		default:
			return n // a table, which has the key
		}
	}
	return n
}

// element returns an element of an array, nil if there is none of that number.
func (n *Node) element(index int) *Node {
	if n.Shape != Array || index >= len(n.Children) {
		return nil
	}
	return n.Children[index]
}

// assign puts the assignment into the document, in place of what is there.
func (r *Reader) assign(root *Node, a Assignment, order int) {
	at := Place{source: &source{name: a.Said, origin: a.Origin, order: order}}
	path, ok := splitPath(a.Key)
	if !ok {
		r.Note(at, "invalid key %q: want a path such as network.loss or fault[0].at",
			Brief(a.Key))
		return
	}
	value := parseValue(at, a.Value)
	if value == nil {
		r.Note(at, "the value is not valid TOML; if it contains quotes, brackets, or spaces, "+
			`protect it from the shell with single quotes, as in 'workload.keys=["a", "b"]'`)
		return
	}
	of, fields := root, r.Top
	last := len(path) - 1
	for i, step := range path[:last] {
		if m := MemberNamed(fields, step.Key); m != nil && m.Form.many && path[i+1].Key != "" {
			r.Note(at, "%s is an array of tables; add an index, as in %s[0].%s",
				step.Key, step.Key, path[i+1].Key)
			return
		}
		if of, fields = of.into(at, step, path[i+1], fields); of == nil {
			r.Note(at, "%s does not exist (indexes start at 0)", textOf(path[:i+2]))
			return
		}
	}
	form := &Form{Members: fields} // of an element
	if m := MemberNamed(fields, path[last].Key); m != nil {
		form = &m.Form
	}
	value.spread(form)
	if !of.put(at, path[last], value) {
		r.Note(at, "%s does not exist (indexes start at 0)", textOf(path))
	}
}

// step is a part of a path: a key, or the number of an element.
type step struct {
	Key   string // "" for an element
	index int
}

func textOf(path []step) string {
	text := ""
	for _, s := range path {
		if s.Key != "" {
			text += "." + s.Key
		} else {
			text += "[" + strconv.Itoa(s.index) + "]"
		}
	}
	return strings.TrimPrefix(text, ".")
}

var (
	pathPart    = regexp.MustCompile(`^([A-Za-z0-9_-]+)((?:\[[0-9]{1,6}\])*)$`)
	elementPart = regexp.MustCompile(`\.([0-9]{1,6})\b`)
)

// splitPath cuts fault[0].link.from into its steps. Others write fault.0.link.from.
func splitPath(path string) (steps []step, ok bool) {
	for part := range strings.SplitSeq(elementPart.ReplaceAllString(path, "[$1]"), ".") {
		m := pathPart.FindStringSubmatch(strings.TrimSpace(part))
		if m == nil {
			return nil, false
		}
		steps = append(steps, step{Key: m[1]})
		for number := range strings.SplitSeq(strings.Trim(m[2], "[]"), "][") {
			if index, err := strconv.Atoi(number); err == nil {
				steps = append(steps, step{index: index})
			}
		}
	}
	return steps, true
}

// parseValue returns the node of a value: of TOML, or else of a string; nil for what begins as TOML
// and is none.
func parseValue(at Place, value string) *Node {
	for _, text := range []string{value, Quote(value)} {
		root, err := parseDocument(at.source, []byte("v = "+text))
		if err == nil && len(root.Children) == 1 {
			n := root.Children[0]
			n.settle(at)
			return n
		}
		if value != "" && strings.ContainsAny(value[:1], "{[\"'") {
			return nil // a shell has taken its quotes, or it has no end
		}
	}
	return nil
}

// Assigned returns the value as an assignment has it: without quotes where it means the same.
func (n *Node) Assigned() string {
	text, ok := n.Value.(string)
	if !ok {
		return n.Text
	}
	if strings.TrimSpace(text) == text && !strings.Contains(text, "\n") {
		if bare := parseValue(Place{}, text); bare != nil && bare.Value == n.Value {
			return text
		}
	}
	return Quote(text)
}

// Literal returns the value of an assignment as TOML.
func Literal(value string) string {
	if n := parseValue(Place{}, value); n != nil {
		return n.Text
	}
	return Quote(value)
}

// settle gives a node and all in it the place of its assignment.
func (n *Node) settle(at Place) {
	n.walk(func(c *Node) { c.At, c.ValueAt = at, at })
}

// MemberNamed returns the member of that name, nil if there is none.
func MemberNamed(members []Member, key string) *Member {
	for i := range members {
		if members[i].Name == key {
			return &members[i]
		}
	}
	return nil
}

// into returns what a step of a path leads to, and the members that it may have; nil if the next
// one is an element that there is not. What the file does not have is its default, or made.
func (n *Node) into(at Place, s, next step, members []Member) (*Node, []Member) {
	c := n.Child(s.Key)
	if s.Key == "" {
		if c = n.element(s.index); c == nil {
			return nil, nil
		}
	}
	known := MemberNamed(members, s.Key)
	if known != nil {
		members = known.Form.Members
	}
	if c == nil && known != nil && known.Preset != "" && known.presetNode().Shape != Scalar {
		c = known.presetNode()
		c.settle(at)
		n.put(at, s, c)
	}
	if next.Key == "" {
		if c == nil || c.element(next.index) == nil {
			return nil, nil
		}
		return c, members
	}
	if c == nil || c.Shape == Scalar {
		c = &Node{Shape: Table}
		c.settle(at)
		n.put(at, s, c)
	}
	return c, members
}

// put makes a node the member or the element that a step names; false if there is no such element.
func (n *Node) put(at Place, s step, c *Node) bool {
	c.Parent, c.Key, c.starts = n, s.Key, n.Parent == nil || n.Parent.Parent == nil
	if s.Key == "" {
		if n.element(s.index) == nil {
			return false
		}
		c.index = s.index
		n.Children[s.index] = c
		return true
	}
	if n.Shape != Table {
		n.Shape, n.Children, n.byKey, n.Text = Table, nil, nil, ""
		n.At, n.ValueAt = at, at
	}
	if old := n.Child(s.Key); old != nil {
		c.index = old.index
		n.Children[c.index] = c
		if n.byKey != nil {
			n.byKey[s.Key] = c
		}
		return true
	}
	n.adopt(c)
	return true
}
