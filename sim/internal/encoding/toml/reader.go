package toml

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"raftkv/sim/internal/text"
)

// Reader reads a document by a schema. It continues after a mistake, to report all of them. A value
// that cannot be read stays zero, and no check depends on it: one slip gives one mistake.
type Reader struct {
	Top []Member // what a file can say above all headers

	// Hint returns the end of a mistake about an unknown key in a table with those members, such as
	// ` (did you mean "a"?)`, or "" if there is nothing to say. It may be nil.
	Hint func(key string, members []Member) string

	// Into is the value that the document is read into. The schema can look there: whether a value
	// is allowed can depend on values that were read before.
	Into any

	// Apart is true while each value is judged by itself, whatever others say: see [Reader.Hidden].
	Apart bool

	Mistakes []Mistake
	hidden   []Mistake // in what assignments replace, and beside it
	slips    []Mistake // where the file is no TOML
	whole    bool      // the file is TOML, but for the slips
}

// Open returns the document of a file, nil if there is nothing to read.
func (r *Reader) Open(name string, data []byte) *Node {
	root, slips, whole := parseFile(&source{name: name, folder: filepath.Dir(name)}, data)
	for _, s := range slips {
		m := mistake(s.at, s.text)
		m.replacement = s.replacement
		r.slips = append(r.slips, m)
	}
	r.whole = whole
	if root != nil {
		root.spread(&Form{Members: r.Top})
	}
	return root
}

// Hidden judges what assignments are about to replace in a document, which read reads. Whether
// values fit together depends on those that are set, and is left for later, except in a table that
// is replaced as a whole.
func (r *Reader) Hidden(root *Node, set []Assignment, read func()) {
	if !r.whole || !root.markReplaced(set) {
		return
	}
	r.Apart = true
	read()
	r.Apart = false
	r.hidden, r.Mistakes = r.Mistakes, nil
}

// AsWhole reports whether the values of a table are to be judged together; n is nil if the file
// lacks the table.
func (r *Reader) AsWhole(n *Node) bool {
	return !r.Apart || n != nil && (n.replaced || n.At.source == nil) // a default is right
}

// Assign puts the assignments into a document, in their order.
func (r *Reader) Assign(root *Node, set []Assignment) {
	if !r.whole {
		return
	}
	for i, a := range set {
		r.assign(root, a, i+1)
	}
}

// Err returns an [*Error] with all mistakes, or nil if there is none.
func (r *Reader) Err() error {
	if mistakes := r.weigh(); len(mistakes) > 0 {
		return newError(mistakes)
	}
	return nil
}

// Note adds a mistake.
func (r *Reader) Note(at Place, format string, args ...any) {
	r.Mistakes = append(r.Mistakes, mistake(at, fmt.Sprintf(format, args...)))
}

// NoteIn adds a mistake in another file, which the document names.
func (r *Reader) NoteIn(file string, line, column int, text string) {
	r.Note(Place{&source{name: file, order: otherFiles}, line, column}, "%s", text)
}

// Refuse notes that a value is not what is wanted. It always returns false, which a kind can pass
// on.
func (r *Reader) Refuse(n *Node, format string, args ...any) bool {
	r.Note(n.ValueAt, "%s, want %s", Said(n), fmt.Sprintf(format, args...))
	return false
}

// Reject reports an error in a value, with a reason that is a complete clause. Like
// [Reader.Refuse], it always returns false.
func (r *Reader) Reject(n *Node, format string, args ...any) bool {
	r.Note(n.ValueAt, "%s: %s", Said(n), fmt.Sprintf(format, args...))
	return false
}

// Missing reports that the table n lacks a required key, and suggests a value for it.
func (r *Reader) Missing(n *Node, key, example string) {
	r.Note(n.ValueAt, "%s is missing the key %q; add it, for example %s = %s",
		n.Label(), key, key, example)
}

// spot is the position of a mistake.
type spot struct {
	source       string
	line, column int
}

func spots(mistakes []Mistake) map[spot]bool {
	all := map[spot]bool{}
	for _, m := range mistakes {
		all[m.spot()] = true
	}
	return all
}

func (m *Mistake) spot() spot { return spot{m.Source, m.Line, m.Column} }

// weigh returns all mistakes, one for each slip. If the schema refuses the value that a slip was
// taken for, its message replaces the slip's. In a file that was not read to its end, other
// messages of the schema could be wrong, and are left out.
func (r *Reader) weigh() []Mistake {
	mistakes := r.Mistakes
	if !r.whole {
		slips := spots(r.slips)
		mistakes = slices.DeleteFunc(mistakes, func(m Mistake) bool { return !slips[m.spot()] })
	}
	mistakes = addOthers(mistakes, r.hidden) // what is still there was judged again
	return addOthers(mistakes, r.slips)
}

// addOthers adds the mistakes that are elsewhere than those of the list.
func addOthers(list, more []Mistake) []Mistake {
	told := spots(list)
	for _, m := range more {
		if !told[m.spot()] {
			list = append(list, m)
		}
	}
	return list
}

// Only notes keys of a table that are not among its members. If two unknown keys mean the same
// member, as from and to mean link, it notes one mistake.
func (r *Reader) Only(n *Node, members []Member) {
	var hints []string
	told := 0
	for _, c := range n.Children {
		if slices.ContainsFunc(members, func(m Member) bool { return m.Name == c.Key }) {
			continue
		}
		n.Strange = true
		if told++; told > MaxMistakes {
			r.Note(c.At, "unknown key %q", Brief(c.Key)) // it is only counted
			continue
		}
		hint := r.meant(c.Key, members)
		also := slices.ContainsFunc(members, func(m Member) bool { return m.isCalled(c.Key) })
		if also && slices.Contains(hints, hint) {
			continue
		}
		hints = append(hints, hint)
		r.Note(c.At, "unknown key %q%s; valid keys: %s",
			Brief(c.Key), hint, strings.Join(namesOf(members), ", "))
	}
}

func namesOf(members []Member) []string {
	var names []string
	for _, m := range members {
		names = append(names, m.Name)
	}
	return names
}

// meant guesses which key an unknown one stands for: one of the same table, or else one of another
// table, in case a header is missing or wrong.
func (r *Reader) meant(key string, members []Member) string {
	for _, m := range members {
		if m.isCalled(key) {
			return fmt.Sprintf(" (did you mean %q?)", m.Name)
		}
	}
	if r.Hint != nil {
		if text := r.Hint(key, members); text != "" {
			return text
		}
	}
	if text := text.DidYouMean(key, namesOf(members)); text != "" {
		return text
	}
	for _, is := range []func(m *Member) bool{
		func(m *Member) bool { return m.Name == key },
		func(m *Member) bool { return m.isCalled(key) },
	} {
		if text := r.elsewhere(is); text != "" {
			return text
		}
	}
	return ""
}

// isCalled reports whether a key is a name that others give to the member.
func (m *Member) isCalled(key string) bool {
	return slices.Contains(m.also, strings.ToLower(key))
}

// elsewhere suggests the first key of any table for which is returns true.
func (r *Reader) elsewhere(is func(m *Member) bool) string {
	for i := range r.Top {
		m := &r.Top[i]
		if is(m) && m.Form.Members == nil {
			return fmt.Sprintf(" (did you mean %q at the top of the file, before any table?)",
				m.Name)
		}
		if is(m) {
			return fmt.Sprintf(" (did you mean the table %s?)", m.Header(m.Name))
		}
		for j := range m.Form.Members {
			switch inner := &m.Form.Members[j]; {
			case !is(inner):
			case m.Form.many:
				return fmt.Sprintf(" (did you mean %q in %s?)", inner.Name, m.Header(m.Name))
			default:
				return fmt.Sprintf(" (did you mean %q?)", m.Name+"."+inner.Name)
			}
		}
	}
	return ""
}

// Header returns the header of the table m, whose dotted name is path: [path] or [[path]].
func (m *Member) Header(path string) string {
	if m.Form.many {
		return "[[" + path + "]]"
	}
	return "[" + path + "]"
}
