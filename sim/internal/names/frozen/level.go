package frozen

// A Level specifies how much the records of a run show of its servers. Trace headers store it.
type Level string

// The levels. They are file format and must not change.
const (
	Typed             Level = ""                     // logs, votes, and the fields of messages
	BlackBox          Level = "black_box"            // opaque messages, files, and applied commands
	BlackBoxWithRoles Level = "black_box_with_roles" // also roles and terms
)

// IsBlackBox reports whether logs, votes, and the contents of messages are unknown.
func (l Level) IsBlackBox() bool { return l != Typed }

// HasRoles reports whether roles and terms are known.
func (l Level) HasRoles() bool { return l != BlackBox }
