package check

import (
	"strings"

	raft "raftkv/raft/api"
	"raftkv/sim/internal/analysis/keymodel"
)

// The checker keeps the value before each retained entry, and the value that each retained request
// has read. Under appends, a copy of each would take memory quadratic in the number of requests.
// All versions of a growing value are therefore prefixes of one buffer.

// minSharedBytes is the length from which a value is worth sharing.
const minSharedBytes = 128

// next returns the cell that follows c when the entry at index changes the key's state to after.
func (c versionedCell) next(after keymodel.State, index raft.Index) versionedCell {
	if len(c.Value) < minSharedBytes || !strings.HasPrefix(after.Value, c.Value) {
		return versionedCell{State: after, index: index}
	}
	buffer := c.buffer
	if buffer == nil || buffer.Len() != len(c.Value) {
		buffer = new(strings.Builder)
	}
	buffer.WriteString(after.Value[buffer.Len():])
	return versionedCell{State: keymodel.Holding(buffer.String()), index: index, buffer: buffer}
}

// shared returns a string equal to value, which a server has returned for key. If possible, the
// result uses the model's memory rather than the server's.
func (m *model) shared(key, value string) string {
	if len(value) < minSharedBytes {
		return value
	}
	if current := m.cells[key].Value; strings.HasPrefix(current, value) {
		return current[:len(value)]
	}
	return value
}
