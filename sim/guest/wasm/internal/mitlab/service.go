//go:build wasip1

package mitlab

import (
	"bytes"
	"io"
	"os"
	"reflect"
	"strconv"
	"strings"
	"time"

	"raftkv/sim/guest/wasm/blackbox"
	"raftkv/sim/guest/wasm/internal/mitlab/gob"
)

// applyMsg locates the fields of the solution's ApplyMsg type. A missing field has a nil index.
var applyMsg struct {
	typ                                                  reflect.Type
	commandValid, command, commandIndex                  []int
	snapshotValid, snapshot, snapshotTerm, snapshotIndex []int
}

func prepareService(t reflect.Type) {
	index := func(name string) []int {
		f, _ := indirect(t).FieldByName(name)
		return f.Index
	}
	m := &applyMsg
	m.typ = t
	m.commandValid = index("CommandValid")
	m.command = index("Command")
	m.commandIndex = index("CommandIndex")
	m.snapshotValid = index("SnapshotValid")
	m.snapshot = index("Snapshot")
	m.snapshotTerm = index("SnapshotTerm")
	m.snapshotIndex = index("SnapshotIndex")
}

// indirect returns the type that t points to, or t if it is not a pointer.
func indirect(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}

// A delivery identifies a message on applyCh.
type delivery struct {
	isSnapshot bool
	index      int
}

// identify reports false for a message that the tester ignores.
func identify(m reflect.Value) (d delivery, ok bool) {
	m = reflect.Indirect(m)
	if !m.IsValid() {
		return d, false
	}
	isSet := func(field []int) bool { return field != nil && m.FieldByIndex(field).Bool() }
	switch {
	case self.service.every > 0 && isSet(applyMsg.snapshotValid):
		return delivery{true, toInt(field(m, applyMsg.snapshotIndex, "SnapshotIndex"))}, true
	case isSet(applyMsg.commandValid):
		return delivery{false, toInt(field(m, applyMsg.commandIndex, "CommandIndex"))}, true
	}
	return d, false
}

// field returns a field of an ApplyMsg that the tester needs.
func field(m reflect.Value, index []int, name string) reflect.Value {
	if index == nil {
		fail("api", "ApplyMsg lacks the lab's %s field", name)
	}
	return m.FieldByIndex(index)
}

// Sent records that its caller is about to send a value on a channel.
func Sent[T any](value T) T {
	if self != nil && reflect.TypeFor[T]() == applyMsg.typ {
		if d, ok := identify(reflect.ValueOf(value)); ok {
			self.service.senders[d] = callers()
		}
	}
	return value
}

// service does what the lab's tester does with Start and applyCh.
type service struct {
	every int  // entries between snapshots; 0 for none
	slow  bool // the service sometimes pauses between messages

	applied   int      // index of the last applied entry
	before    int      // if the last message was a snapshot, the index before it; otherwise -1
	history   *history // nil if entries must arrive exactly once
	promised  map[string]int
	appliedAt map[string]int
	senders   map[delivery]string // source positions of messages that have not been received
}

func (v *service) restart(every int, snapshot []byte) {
	*v = service{
		slow: enabled("slow_service"), before: -1, promised: map[string]int{},
		appliedAt: map[string]int{}, senders: map[delivery]string{},
	}
	if lab.Snapshots {
		v.every = every
	}
	if v.every == 0 || !lab.Strict {
		// A service may also start from the persister's snapshot, although the tester does not.
		v.history = loadHistory()
		if index, state, _ := decodeSnapshot(snapshot); len(state) > 0 {
			v.history.addState(index, state)
		}
	} else if len(snapshot) > 0 {
		v.restore(snapshot, "the Persister")
		// Package course knows the prefix.
		os.Stdout.WriteString("Persister: the service restores the snapshot through " +
			strconv.Itoa(v.applied) + "\n")
	}
}

// Submit implements [blackbox.Server]. It never rejects a request, because the lab's tests do not
// require that a command is dropped if Start returns false.
func (s *server) Submit(_ uint64, data []byte) {
	command := string(data)
	if strings.HasSuffix(command, " probe") {
		s.healed = true
	}
	started := s.start.call(command)
	index := started.integer()
	isLeader := started.boolean()
	if isLeader != s.isLeader {
		s.pollRole()
	}
	if isLeader {
		s.service.promised[command] = index
		s.service.checkPromise(command)
	}
}

func (v *service) checkPromise(command string) {
	promised, started := v.promised[command]
	if at := v.appliedAt[command]; started && at != 0 && at != promised {
		fail("start-index", "Start returned index %d for %q, but applyCh delivers it as index %d",
			promised, command, at)
	}
}

// read receives from applyCh forever.
func (v *service) read(applyCh reflect.Value) {
	if applyMsg.commandValid == nil || applyMsg.command == nil || applyMsg.commandIndex == nil {
		fail("api", "ApplyMsg lacks the lab's CommandValid, Command, or CommandIndex field")
	}
	if v.every > 0 {
		<-self.made // the methods for snapshots need the result of Make
	}
	for {
		if v.slow && !self.healed && self.random.IntN(10) == 0 {
			time.Sleep(self.between(time.Millisecond, 400*time.Millisecond))
		}
		m, open := applyCh.Recv()
		if !open {
			return
		}
		m = reflect.Indirect(m)
		if d, ok := identify(m); ok && d.isSnapshot {
			v.log(d, "")
			v.install(d.index, m)
		} else if ok {
			// A command that is not a string is the solution's own, such as a no-op.
			command, _ := m.FieldByIndex(applyMsg.command).Interface().(string)
			if !strings.HasPrefix(command, "#") {
				command = ""
			}
			v.log(d, command)
			v.apply(d.index, command)
		}
	}
}

// log prints a message that has arrived on applyCh. Package course knows the prefix.
func (v *service) log(d delivery, command string) {
	line := "applyCh: entry " + strconv.Itoa(d.index)
	switch {
	case d.isSnapshot:
		line = "applyCh: snapshot through " + strconv.Itoa(d.index)
	case command == "":
		line += " (not from Start)"
	default:
		line += " (" + command + ")"
	}
	if position := v.senders[d]; position != "" {
		line += ", sent at " + position
	}
	os.Stdout.WriteString(line + "\n")
}

func (v *service) apply(index int, command string) {
	if v.history != nil {
		v.history.add(index, command)
		if index <= v.applied {
			return
		}
		if v.history.replay(v.applied, index-1) {
			v.applied = index - 1
		}
	}
	if index != v.applied+1 {
		v.failOrder(index)
	}
	v.applied = index
	v.before = -1
	if command != "" {
		blackbox.Applied(uint64(index), []byte(command))
		if v.appliedAt[command] == 0 {
			v.appliedAt[command] = index
			v.checkPromise(command)
		}
	}
	if v.every > 0 && (index+1)%v.every == 0 {
		v.takeSnapshot()
	}
}

func (v *service) failOrder(index int) {
	switch {
	case v.before > v.applied && index > v.applied:
		fail("stale-snapshot", "applyCh delivers entry %d after a snapshot rolled back the "+
			"service from index %d to %d", index, v.before, v.applied)
	case v.before >= 0:
		fail("snapshot-order", "applyCh delivers entry %d after a snapshot through index %d", index,
			v.applied)
	case v.history != nil && v.applied == 0 && index > 1:
		fail("apply-order", "applyCh delivers entry %d, but the service lacks earlier entries",
			index)
	}
	fail("apply-order", "applyCh delivers entry %d, but the service expects entry %d", index,
		v.applied+1)
}

// takeSnapshot calls Snapshot from the goroutine that reads applyCh, as the tester does. Like the
// tester's since 2022, the snapshot consists of two gob values: its index and a list.
func (v *service) takeSnapshot() {
	var snapshot bytes.Buffer
	state := blackbox.Snapshot()
	e := gob.NewEncoder(&snapshot)
	e.Encode(v.applied)
	e.Encode([]any{string(state)})
	if v.history != nil {
		v.history.addState(v.applied, state)
	}
	methodOf(self.raft, "Snapshot").call(v.applied, snapshot.Bytes())
}

// install handles a snapshot on applyCh. The tester lets a snapshot roll back the service, provided
// that the later entries are delivered again.
func (v *service) install(index int, m reflect.Value) {
	snapshot := field(m, applyMsg.snapshot, "Snapshot").Bytes()
	if accept := methodOf(self.raft, "CondInstallSnapshot"); lab.CondInstall &&
		accept.value.IsValid() {
		term := toInt(field(m, applyMsg.snapshotTerm, "SnapshotTerm"))
		if !accept.callFor(m, term, index, snapshot).boolean() {
			return
		}
	}
	before := max(v.before, v.applied)
	state := v.restore(snapshot, "applyCh")
	if v.applied != index {
		fail("snapshot-data", "applyCh delivers a snapshot with SnapshotIndex %d, but its data is "+
			"the snapshot through index %d", index, v.applied)
	}
	v.before = before
	if v.history != nil {
		v.history.reset(index, state)
	}
}

// restore restores the state machine from a snapshot, and returns the simulator's part of it.
func (v *service) restore(snapshot []byte, source string) (state []byte) {
	var onlyIndex bool
	if v.applied, state, onlyIndex = decodeSnapshot(snapshot); onlyIndex {
		fail("snapshot-parsed", "%s has a snapshot with only the first gob value of the data that "+
			"the service passed to Snapshot", source)
	}
	if len(state) == 0 {
		fail("snapshot-changed", "%s has a snapshot of %d bytes that the service never passed "+
			"to Snapshot", source, len(snapshot))
	}
	blackbox.Restore(state)
	return state
}

// decodeSnapshot returns the parts of a snapshot that takeSnapshot made. The state is empty for
// other data. onlyIndex reports that the data ends after the index.
func decodeSnapshot(snapshot []byte) (index int, state []byte, onlyIndex bool) {
	var list []any
	d := gob.NewDecoder(bytes.NewReader(snapshot))
	onlyIndex = d.Decode(&index) == nil && d.Decode(&list) == io.EOF
	if len(list) == 1 {
		text, _ := list[0].(string)
		state = []byte(text)
	}
	return index, state, onlyIndex
}
