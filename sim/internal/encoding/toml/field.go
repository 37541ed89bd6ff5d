package toml

import "strings"

// Member describes a key: for mistakes, for editors and for people.
type Member struct {
	Name   string
	also   []string // other names that people use for it
	About  string   // what it says, in a few words
	Preset string   // its value in a file that has none, as TOML; "" for none

	fallback *Node // the preset, read once for all files; nil for none

	needed bool // its table is nothing without it
	Form   Form
}

// Form describes the values of a kind.
type Form struct {
	Want    string     // in words, as mistakes tell it
	Example string     // a value, as TOML
	Schema  JSONSchema // as editors know it; of tables, what their members do not tell
	Members []Member   // of a table
	many    bool       // an array of such tables

	// Range says that {min, max} is such a value: then a file can say "A..B" for it.
	Range bool
}

// Field is a key of a table of which a T is made.
type Field[T any] struct {
	Member
	// Read puts what the node says into a T. The node is the default's where the file has none, and
	// nil where there is no default either.
	Read func(r *Reader, n *Node, into *T)
	// Write says it again; n is where it came from, nil for a default.
	Write func(w *Writer, n *Node, from *T)
}

// Kind is how values of one kind are read and written.
type Kind[V any] struct {
	Form
	// Read returns the value, or notes what is wrong with it and returns false.
	Read func(r *Reader, n *Node) (V, bool)
	// Write returns the value as TOML, or "" for one that a file would not say.
	Write func(V) string
}

// Key is a field whose value goes to a place in a T.
func Key[T, V any](name, preset, about string, k Kind[V], place func(*T) *V) Field[T] {
	return Parts(name, preset, about, k,
		func(from *T) V { return *place(from) }, func(into *T, v V) { *place(into) = v })
}

// Parts is a field whose value has several places in a T.
func Parts[T, V any](
	name, preset, about string, k Kind[V], get func(from *T) V, set func(into *T, v V),
) Field[T] {
	f := Field[T]{Member: Member{Name: name, Preset: preset, About: about, Form: k.Form}}
	f.fallback = f.presetNode()
	f.Read = func(r *Reader, n *Node, into *T) {
		if n == nil {
			return
		}
		if v, ok := k.Read(r, n); ok {
			set(into, v)
		}
	}
	f.Write = func(w *Writer, n *Node, from *T) {
		if text := k.Write(get(from)); text != "" {
			w.Line(name, text, n)
		}
	}
	return f
}

// Needed marks a field that a table cannot do without.
func Needed[T any](f Field[T]) Field[T] {
	f.needed = true
	return f
}

// Called adds other names that people use for the key, for suggestions.
func (f Field[T]) Called(also ...string) Field[T] {
	f.also = also
	return f
}

// SaidIf is the field, but a file says it only for some T.
func (f Field[T]) SaidIf(is func(*T) bool) Field[T] {
	write := f.Write
	f.Write = func(w *Writer, n *Node, from *T) {
		if is(from) {
			write(w, n, from)
		}
	}
	return f
}

// Section is a table with a header whose fields go to the same T as those around it. If a file
// lacks the table, its fields have their defaults. The check, if any, notes values that contradict
// each other; its node is nil if the file lacks the table.
func Section[T any](
	name, about string, fields []Field[T], check func(r *Reader, n *Node, in *T),
) Field[T] {
	f := Field[T]{Member: Member{Name: name, About: about, Form: FormOf(fields)}}
	f.Read = func(r *Reader, n *Node, into *T) {
		if n != nil && n.Shape != Table {
			r.Refuse(n, "a table, [%s]", name)
			n = nil
		}
		ReadTable(r, fields, n, into)
		if check != nil && r.AsWhole(n) {
			check(r, n, into)
		}
	}
	f.Write = func(w *Writer, n *Node, from *T) {
		w.Header("[" + name + "]")
		WriteTable(w, fields, n, from)
	}
	return f
}

// FormOf returns the form of a table with those fields.
func FormOf[T any](fields []Field[T]) Form {
	f := Form{Want: "a table"}
	for _, g := range fields {
		f.Members = append(f.Members, g.Member)
	}
	return f
}

// ReadTable reads the members of a table in the order of the fields; n is nil if the file lacks the
// table. It does not report a missing key beside an unknown one: that may be the same key,
// misspelt.
func ReadTable[T any](r *Reader, fields []Field[T], n *Node, into *T) {
	if n != nil {
		r.Only(n, FormOf(fields).Members)
	}
	for i := range fields {
		f := &fields[i]
		c := n.Child(f.Name)
		if c == nil {
			c = f.fallback
		}
		if c == nil && f.needed && n != nil && !n.Strange && r.AsWhole(n) {
			r.Missing(n, f.Name, f.Form.Example)
		}
		f.Read(r, c, into)
	}
}

// presetNode is the node of the member's default, nil if it has none.
func (m *Member) presetNode() *Node {
	if m.Preset == "" {
		return nil
	}
	root, err := parseDocument(nil, []byte(m.Name+" = "+m.Preset))
	if err != nil {
		panic("toml: default of " + m.Name + ": " + err.Error())
	}
	return root.Child(m.Name)
}

// TableOf is the kind of an inline table that makes an E. The check, if any, notes values that
// contradict each other, and reports whether there were none.
func TableOf[E any](fields []Field[E], check func(r *Reader, n *Node, e *E) bool) Kind[E] {
	k := Kind[E]{Form: FormOf(fields)}
	k.Want = Braces(k.Members)
	k.Example = k.Want
	k.Range = k.Want == Braces([]Member{{Name: low}, {Name: high}})
	k.Read = func(r *Reader, n *Node) (e E, ok bool) {
		if n.Shape != Table {
			return e, r.Refuse(n, "%s", k.Want)
		}
		before := len(r.Mistakes)
		ReadTable(r, fields, n, &e)
		ok = len(r.Mistakes) == before && r.AsWhole(n)
		return e, ok && (check == nil || check(r, n, &e))
	}
	k.Write = func(e E) string {
		var w Writer
		WriteTable(&w, fields, nil, &e)
		texts := make([]string, len(w.Settings))
		for i, s := range w.Settings {
			texts[i] = s.Key + " = " + s.Value
		}
		return "{" + strings.Join(texts, ", ") + "}"
	}
	return k
}

// TablesMax is the greatest length of an array of tables.
const TablesMax = 30_000

// arrayOf is the kind of an array of tables, [[name]].
func arrayOf[E any](
	name string, fields []Field[E], check func(r *Reader, n *Node, e *E),
) Kind[[]E] {
	k := Kind[[]E]{Form: FormOf(fields)}
	k.Want, k.many = "an array of tables, [["+name+"]]", true
	k.Read = func(r *Reader, n *Node) ([]E, bool) {
		if n.Shape != Array {
			return nil, r.Refuse(n, "%s", k.Want)
		}
		if len(n.Children) > TablesMax {
			return nil, r.Refuse(n, "at most %d [[%s]] tables", TablesMax, name)
		}
		var list []E
		for _, c := range n.Children {
			if c.Shape != Table {
				r.Refuse(c, "a table")
				continue
			}
			var e E
			ReadTable(r, fields, c, &e)
			if check != nil && r.AsWhole(c) {
				check(r, c, &e)
			}
			list = append(list, e)
		}
		return list, true
	}
	return k
}

// List is a field that is an array of tables, [[name]], in a T.
func List[T, E any](
	name, about string, fields []Field[E], check func(r *Reader, n *Node, e *E),
	place func(*T) *[]E,
) Field[T] {
	f := Key(name, "", about, arrayOf(name, fields, check), place)
	f.Write = func(w *Writer, n *Node, from *T) {
		elements := *place(from)
		for i := range elements {
			var c *Node
			if n != nil {
				c = n.Children[i]
			}
			w.Header("[[" + name + "]]")
			WriteTable(w, fields, c, &elements[i])
		}
	}
	return f
}

// WriteTable writes the members of a table in the order of the fields; n is where they came from,
// nil for defaults.
func WriteTable[T any](w *Writer, fields []Field[T], n *Node, from *T) {
	for i := range fields {
		fields[i].Write(w, n.Child(fields[i].Name), from)
	}
}

// Braces names the members of a table: {min, max}.
func Braces(members []Member) string { return "{" + strings.Join(namesOf(members), ", ") + "}" }
