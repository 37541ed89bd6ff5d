//go:build wasip1

package mitlab

import (
	"encoding/binary"

	"raftkv/sim/guest/wasm/blackbox"
)

// A history holds what a server has delivered on applyCh, in this incarnation and in earlier ones.
// The tests without snapshots, and all tests before 2022, keep such a record. They accept an entry
// whenever its predecessor is in the record, so a solution may repeat entries, and may resume after
// a restart wherever it stopped.
type history struct {
	commands map[int]string
	states   map[int][]byte // snapshots of the state machine
}

// historyFile is a sequence of records. Each has a kind, an index, a length, and that many bytes.
const (
	historyFile  = "tester-applied"
	commandKind  = 0
	stateKind    = 1
	recordHeader = 9
)

func loadHistory() *history {
	m := &history{commands: map[int]string{}, states: map[int][]byte{}}
	for file := blackbox.Load(historyFile); len(file) > 0; {
		index := binary.LittleEndian.Uint32(file[1:])
		size := binary.LittleEndian.Uint32(file[5:])
		if data := file[recordHeader:][:size]; file[0] == stateKind {
			m.states[int(index)] = data
		} else {
			m.commands[int(index)] = string(data)
		}
		file = file[recordHeader+size:]
	}
	return m
}

func historyRecord(kind byte, index int, data []byte) []byte {
	record := binary.LittleEndian.AppendUint32([]byte{kind}, uint32(index))
	return append(binary.LittleEndian.AppendUint32(record, uint32(len(data))), data...)
}

// add records an entry, and checks that it matches any earlier delivery of its index.
func (m *history) add(index int, command string) {
	switch earlier, known := m.commands[index]; {
	case index < 1: // the tester ignores a placeholder at index 0
	case !known:
		m.commands[index] = command
		blackbox.Append(historyFile, historyRecord(commandKind, index, []byte(command)))
		blackbox.Barrier()
	case earlier != command:
		fail("apply-changed", "applyCh delivers %q as entry %d, but it delivered %q there before",
			command, index, earlier)
	}
}

// addState records a snapshot that the service has taken. It only shortens replays, so it need not
// be durable.
func (m *history) addState(index int, state []byte) {
	if m.states[index] == nil {
		m.states[index] = state
		blackbox.Append(historyFile, historyRecord(stateKind, index, state))
	}
}

// reset replaces the record with a snapshot that the service has installed.
func (m *history) reset(index int, state []byte) {
	clear(m.commands)
	m.states = map[int][]byte{index: state}
	blackbox.Replace(historyFile, historyRecord(stateKind, index, state))
	blackbox.Barrier()
}

// replay advances the state machine from one index to another. It reports false, and does nothing,
// if the record has a gap between them.
func (m *history) replay(from, to int) bool {
	base := to
	for ; base > from && m.states[base] == nil; base-- {
		if _, known := m.commands[base]; !known {
			return false
		}
	}
	if base > from {
		blackbox.Restore(m.states[base])
	}
	for index := base + 1; index <= to; index++ {
		blackbox.Applied(uint64(index), []byte(m.commands[index]))
	}
	return true
}
