package record

import (
	"strings"

	raft "raftkv/raft/api"
)

// The message of a black box is opaque: its Type is 0, and its Data holds a display name and the
// payload. The name must not contain a newline.

// JoinOpaque returns the Data of an opaque message.
func JoinOpaque(name, payload string) string { return name + "\n" + payload }

// SplitOpaque returns the display name and the payload of an opaque message.
func SplitOpaque(m *raft.Message) (name, payload string) {
	name, payload, _ = strings.Cut(m.Data, "\n")
	return name, payload
}

func (r *Record) setOpaque(m *raft.Message) {
	name, payload := SplitOpaque(m)
	r.Key = name
	r.Count = uint32(len(payload))
}
