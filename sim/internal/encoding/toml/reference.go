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
		if m.Form.Members == nil || m.Preset != "" {
			b.member(&m)
		}
	}
	for _, m := range members {
		if m.Form.Members == nil || m.Preset != "" {
			continue
		}
		inner := strings.TrimPrefix(path+"."+m.Name, ".")
		header := "[" + inner + "]"
		if m.Form.many {
			header = "[[" + inner + "]]"
		}
		b.Table(inner, header+"  "+m.About, m.Form.Members)
	}
}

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
