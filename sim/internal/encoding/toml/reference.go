package toml

import (
	"strings"

	"raftkv/sim/internal/text"
)

// Reference is the text of a reference.
type Reference struct{ strings.Builder }

// Table describes the members of a table, and then the tables in it.
func (b *Reference) Table(path, heading string, members []Member) {
	b.WriteString("\n" + heading + "\n")
	for _, m := range members {
		if !m.IsTable() {
			b.member(&m)
		}
	}
	for _, m := range members {
		if !m.IsTable() {
			continue
		}
		inner := strings.TrimPrefix(path+"."+m.Name, ".")
		b.Table(inner, m.Header(inner)+"  "+m.About, m.Form.Members)
	}
}

// IsTable reports whether m is documented as a table with a header, rather than as a single key.
func (m *Member) IsTable() bool { return m.Form.Members != nil && m.Preset == "" }

func (b *Reference) member(m *Member) {
	key := m.Name
	if m.Preset != "" {
		key += " = " + m.Preset
	}
	b.Entry(key, m.About+" ("+m.Form.Want+")")
}

// The columns of a reference.
const (
	referenceIndent = 26
	ReferenceWidth  = text.Width
)

// Entry writes a key and, beside or below it, what there is to say, over as many lines as it takes.
func (b *Reference) Entry(key, about string) {
	b.WriteString(text.Hanging("  "+key, referenceIndent, ReferenceWidth, about))
}
