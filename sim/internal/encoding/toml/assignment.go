package toml

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// An Assignment overrides the value of a key from outside the file, as the -set flag does.
type Assignment struct {
	// Key is the key's path, such as network.loss, fault[0].at, or fault.0.at. Array indexes start
	// at 0.
	Key string
	// Value is the new value in TOML syntax. If it is not valid TOML, it is treated as a string, so
	// 80ms needs no quotes.
	Value string
	// Origin is a short name for where the assignment came from, such as "-set". [Explained] writes
	// it in comments.
	Origin string
	// Said identifies the assignment in error messages, such as "-set network.loss=2".
	Said string
}

// ParseAssignment parses text of the form key=value, given as the argument of the named flag.
func ParseAssignment(text, flag string) (Assignment, error) {
	key, value, ok := strings.Cut(text, "=")
	key = strings.TrimSpace(key)
	if !ok || key == "" {
		return Assignment{}, fmt.Errorf("invalid %s %s: want key=value, such as network.loss=0.1",
			flag, strconv.Quote(Truncate(text)))
	}
	return Assignment{
		Key: key, Value: strings.TrimSpace(value), Origin: flag, Said: flag + " " + Truncate(text),
	}, nil
}

// markReplaced marks the nodes that the assignments will replace and reports whether there are any.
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

// replacedAt returns the node that an assignment to path would replace, or nil.
func (n *Node) replacedAt(path []pathStep) *Node {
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
			return n // n will be replaced by a table with that key
		}
	}
	return n
}

// element returns the array element at index, or nil if there is none.
func (n *Node) element(index int) *Node {
	if n.Shape != Array || index >= len(n.Children) {
		return nil
	}
	return n.Children[index]
}

// assign applies a to the document, replacing any existing value.
func (r *Reader) assign(root *Node, a Assignment, order int) {
	at := Position{source: &source{name: a.Said, origin: a.Origin, order: order}}
	path, ok := splitPath(a.Key)
	if !ok {
		r.Errorf(at, "invalid key %q: want a path such as network.loss or fault[0].at",
			Truncate(a.Key))
		return
	}
	value := parseValue(at, a.Value)
	if value == nil {
		r.Errorf(at, "the value is not valid TOML; if it contains quotes, brackets, or spaces, "+
			`protect it from the shell with single quotes, as in 'workload.keys=["a", "b"]'`)
		return
	}

	of := root
	fields := r.Top
	last := len(path) - 1
	for i, step := range path[:last] {
		if m := MemberNamed(fields, step.Key); m != nil && m.Form.isArray && path[i+1].Key != "" {
			r.Errorf(at, "%s is an array of tables; add an index, as in %s[0].%s",
				step.Key, step.Key, path[i+1].Key)
			return
		}
		of, fields = of.descend(at, step, path[i+1], fields)
		if of == nil {
			r.Errorf(at, "%s does not exist (indexes start at 0)", pathString(path[:i+2]))
			return
		}
	}

	form := &Form{Members: fields} // if the path ends in an array index
	if m := MemberNamed(fields, path[last].Key); m != nil {
		form = &m.Form
	}
	value.expandRanges(form)
	if !of.put(at, path[last], value) {
		r.Errorf(at, "%s does not exist (indexes start at 0)", pathString(path))
	}
}

// A pathStep is one component of a path: a key or an array index.
type pathStep struct {
	Key   string // "" for an array index
	index int
}

func pathString(path []pathStep) string {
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

// splitPath parses a path such as fault[0].link.from or, equivalently, fault.0.link.from.
func splitPath(path string) (steps []pathStep, ok bool) {
	for part := range strings.SplitSeq(elementPart.ReplaceAllString(path, "[$1]"), ".") {
		m := pathPart.FindStringSubmatch(strings.TrimSpace(part))
		if m == nil {
			return nil, false
		}
		steps = append(steps, pathStep{Key: m[1]})
		for number := range strings.SplitSeq(strings.Trim(m[2], "[]"), "][") {
			if index, err := strconv.Atoi(number); err == nil {
				steps = append(steps, pathStep{index: index})
			}
		}
	}
	return steps, true
}

// parseValue parses value as TOML or, failing that, as a bare string. It returns nil if value
// starts with a bracket or quote but is not valid TOML.
func parseValue(at Position, value string) *Node {
	for _, text := range []string{value, Quote(value)} {
		root, err := parseDocument(at.source, []byte("v = "+text))
		if err == nil && len(root.Children) == 1 {
			n := root.Children[0]
			n.setPosition(at)
			return n
		}
		if value != "" && strings.ContainsAny(value[:1], "{[\"'") {
			return nil // unterminated, or the shell removed inner quotes
		}
	}
	return nil
}

// Assigned formats the value of n for use in an assignment. It omits the quotes of a string if that
// does not change the meaning.
func (n *Node) Assigned() string {
	text, ok := n.Value.(string)
	if !ok {
		return n.Text
	}
	if strings.TrimSpace(text) == text && !strings.Contains(text, "\n") {
		if bare := parseValue(Position{}, text); bare != nil && bare.Value == n.Value {
			return text
		}
	}
	return Quote(text)
}

// Literal converts the value of an assignment to TOML.
func Literal(value string) string {
	if n := parseValue(Position{}, value); n != nil {
		return n.Text
	}
	return Quote(value)
}

// setPosition sets the position of n and all its descendants.
func (n *Node) setPosition(at Position) {
	n.walk(func(c *Node) {
		c.At = at
		c.ValueAt = at
	})
}

// MemberNamed returns the member with the given name, or nil.
func MemberNamed(members []Member, key string) *Member {
	for i := range members {
		if members[i].Name == key {
			return &members[i]
		}
	}
	return nil
}

// descend follows the path step s from n, and returns the child and the keys allowed in it. A
// missing child is created from its default or as an empty table. The argument next is the step
// after s. The child is nil if either step is an array index that does not exist.
func (n *Node) descend(at Position, s, next pathStep, members []Member) (*Node, []Member) {
	c := n.Child(s.Key)
	if s.Key == "" {
		c = n.element(s.index)
		if c == nil {
			return nil, nil
		}
	}

	known := MemberNamed(members, s.Key)
	if known != nil {
		members = known.Form.Members
	}
	if c == nil && known != nil && known.Default != "" && parseDefault(known).Shape != Scalar {
		c = parseDefault(known)
		c.setPosition(at)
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
		c.setPosition(at)
		n.put(at, s, c)
	}
	return c, members
}

// put stores c as the child of n at step s. It reports false if s is an index that does not exist.
func (n *Node) put(at Position, s pathStep, c *Node) bool {
	c.Parent = n
	c.Key = s.Key
	c.startsLine = n.Parent == nil || n.Parent.Parent == nil
	if s.Key == "" {
		if n.element(s.index) == nil {
			return false
		}
		c.index = s.index
		n.Children[s.index] = c
		return true
	}

	if n.Shape != Table {
		n.Shape = Table
		n.Children = nil
		n.byKey = nil
		n.Text = ""
		n.At = at
		n.ValueAt = at
	}

	if old := n.Child(s.Key); old != nil {
		c.index = old.index
		n.Children[c.index] = c
		if n.byKey != nil {
			n.byKey[s.Key] = c
		}
		return true
	}
	n.addChild(c)
	return true
}
