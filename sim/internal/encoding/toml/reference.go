package toml

import (
	"strings"

	"raftkv/sim/internal/text"
)

// A Reference builds the plain-text documentation of a schema.
type Reference struct {
	strings.Builder
	Abbreviations *strings.Replacer // shortens the descriptions of allowed values
}

// Table documents the keys of a table, followed by its subtables.
func (b *Reference) Table(path, heading string, members []Member) {
	b.WriteString("\n" + heading + "\n")
	for _, m := range members {
		if !IsTable(&m) {
			b.member("", &m)
		}
	}
	for _, m := range members {
		if !IsTable(&m) {
			continue
		}
		inner := strings.TrimPrefix(path+"."+m.Name, ".")
		b.Table(inner, TableHeader(&m, inner)+"  "+m.About, m.Form.Members)
	}
}

// IsTable reports whether m is documented as a table with a header, rather than as a single key.
func IsTable(m *Member) bool { return m.Form.Members != nil && m.Default == "" }

// member documents a key, and the keys of its value that its form does not mention.
func (b *Reference) member(prefix string, m *Member) {
	key := prefix + m.Name
	if m.Default != "" {
		key += " = " + m.Default
	}
	b.Entry(key, m.About+" ("+b.Abbreviations.Replace(m.Form.Want)+")")
	for _, inner := range m.Form.Members {
		if !strings.Contains(m.Form.Want, inner.Name) {
			b.member(prefix+m.Name+".", &inner)
		}
	}
}

// The indent of descriptions and the line width of a reference.
const (
	referenceIndent = 26
	ReferenceWidth  = text.Width
)

// Entry writes a key followed by its wrapped description.
func (b *Reference) Entry(key, about string) {
	b.WriteString(text.Hanging("  "+key, referenceIndent, ReferenceWidth, about))
}
