package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftkv/raft"
	"raftkv/sim/internal/random"
	"raftkv/sim/internal/vtime"
	"raftkv/sim/internal/world/disk"
	"raftkv/sim/record"
)

// harness drives one server, n1 in a cluster of three, without a scheduler. It keeps a journal with
// one short line for each of the server's records and effects, in order.
type harness struct {
	t       *testing.T
	server  Server
	config  Config
	queue   vtime.Queue
	clock   record.Recorder
	journal []string
	read    int // number of journal lines that the test has consumed

	writes  []write // writes not lost in a crash, in order
	syncing int     // number of writes that are durable once the current sync completes
	durable int     // number of writes that are durable now
	sync    uint64  // number of the last sync that began
	sent    []raft.Message
	answers []Answer
	budget  int // actions left before a power failure; negative for no limit
}

// write is the content of one disk write.
type write struct {
	number uint64
	raft.Output
	snapshot raft.Snapshot // the server's own snapshot; if set, Output is zero
}

func testConfig() Config {
	return Config{
		Heartbeat:       50,
		ElectionTimeout: random.UniformBetween(150, 300),
		Disk:            disk.Config{Fsync: random.UniformBetween(5, 9), LoseUnsynced: true},
	}
}

func newHarness(t *testing.T) *harness { return newHarnessWith(t, testConfig()) }

func newHarnessWith(t *testing.T, config Config) *harness {
	r := &harness{t: t, config: config}
	r.start(1)
	return r
}

func (r *harness) start(seed uint64) {
	r.budget = -1
	r.queue.Reset()
	r.clock.Reset(r.observe)
	r.clock.Next()
	new(Encoder).Attach(&r.server)
	r.server.Start(1, raft.Membership{Voters: raft.Servers(3)}, &r.config, seed, &r.queue, &r.clock)
}

func (r *harness) logf(format string, args ...any) {
	r.journal = append(r.journal, fmt.Sprintf(format, args...))
}

func (r *harness) observe(rec *record.Record) {
	if rec.Server != 1 {
		r.t.Errorf("got a record of %v, want n1: %+v", rec.Server, *rec)
	}
	switch rec.Kind {
	case record.Written:
		r.save(rec.Number)
		r.logf("written %d", rec.Number)
	case record.SnapshotWritten, record.Compacted:
		r.save(rec.Number)
		r.logf("%v %d by %d", rec.Kind, rec.Index, rec.Number)
	case record.Persisted:
		r.logf("persisted %d", rec.Number)
	case record.Held:
		r.logf("held %v for %d", rec.Message, rec.Number)
	case record.Truncated, record.Appended, record.Committed, record.Applied, record.Recovered,
		record.SnapshotTaken, record.SnapshotInstalled, record.SnapshotRecovered:
		r.logf("%v %d", rec.Kind, rec.Index)
	case record.Proposed, record.Refused:
		r.logf("%v %d", rec.Kind, rec.Operation)
	case record.Answered:
		r.logf("answered %d", rec.Operation)
	default:
		r.logf("%v", rec.Kind)
	}
}

// save adds the write with the given number to r.writes. A write can produce several records, so
// repeated calls are ignored.
func (r *harness) save(number uint64) {
	if n := len(r.writes); n > 0 && r.writes[n-1].number == number {
		return
	}
	w := write{number: number}
	if current := r.server.snapshot; current.write == number {
		w.snapshot = current.Snapshot
	} else {
		w.Output = r.server.out
		w.Entries = slices.Clone(w.Entries)
	}
	r.writes = append(r.writes, w)
}

// act executes the server's next action and logs its effect. It reports whether there was an action
// to execute.
func (r *harness) act() bool {
	if r.budget == 0 {
		return false
	}
	kind := r.server.Act()
	effect := r.server.Effect()
	if kind == 0 {
		return false
	}
	r.budget--
	switch kind {
	case SyncBegun:
		r.sync, r.syncing = effect.Sync, len(r.writes)
		r.logf("sync %d", effect.Sync)
	case Sent, Released:
		m := *effect.Message
		m.Entries = slices.Clone(m.Entries)
		r.sent = append(r.sent, m)
		r.logf("send %v to %v", m.Type, m.To)
	case Answered:
		r.answers = append(r.answers, effect.Answer)
		r.logf("tell %d %v", effect.Answer.Request.Operation, effect.Answer.Outcome)
	}
	return true
}

func (r *harness) actAll() {
	for r.act() {
	}
}

// The following methods pass an event to the server and execute all resulting actions.

func (r *harness) receive(m raft.Message) {
	m.To = 1
	r.server.Receive(&m)
	r.actAll()
}

func (r *harness) fire(timer raft.Timer) {
	r.server.Fire(timer)
	r.actAll()
}

func (r *harness) propose(operation uint32) {
	r.server.Propose(request(operation))
	r.actAll()
}

func (r *harness) syncDone() {
	r.server.SyncDone(r.sync)
	r.durable = r.syncing
	if r.server.HasDiskUpdate() {
		r.server.NotifyPersisted()
		r.actAll()
	}
}

func (r *harness) crash() {
	r.server.Crash()
	if r.config.Disk.LoseUnsynced {
		r.writes = r.writes[:r.durable]
	}
	r.durable, r.syncing = len(r.writes), len(r.writes)
}

// want checks that the new journal lines equal lines.
func (r *harness) want(lines ...string) {
	r.t.Helper()
	if got := r.newLines(); !slices.Equal(got, lines) {
		r.t.Fatalf("got journal\n\t%s\nwant\n\t%s", strings.Join(got, "\n\t"), strings.Join(lines, "\n\t"))
	}
}

// newLines returns the journal lines added since the last call.
func (r *harness) newLines() []string {
	news := r.journal[r.read:]
	r.read = len(r.journal)
	return news
}

// The following functions build the messages and requests that the tests use.

func request(operation uint32) Request {
	return Request{Client: 1, Operation: operation, Command: put(operation)}
}

// put returns an encoded put command with a key that is unique to the operation.
func put(operation uint32) string {
	key := fmt.Sprint("key", operation)
	return "\x01\x01" + string(rune(len(key))) + key + "\x01v"
}

func entry(term raft.Term, operation uint32) raft.Entry {
	return raft.Entry{Term: term, Kind: raft.Command, Command: put(operation)}
}

// appendEntries returns an AppendEntries message with the given previous entry, commit index, and
// entries.
func appendEntries(
	from raft.ServerID, term raft.Term, after raft.LogState, commit raft.Index, entries ...raft.Entry,
) raft.Message {
	return raft.Message{
		Type: raft.AppendEntries, From: from, Term: term, PrevLogIndex: after.Index,
		PrevLogTerm: after.Term, LeaderCommit: commit, Entries: entries,
	}
}

// accepted returns a follower's acknowledgment of the log through the given entry.
func accepted(from raft.ServerID, term raft.Term, index raft.Index, of raft.Term) raft.Message {
	return raft.Message{
		Type: raft.AppendEntriesResponse, From: from, Term: term, Success: true,
		MatchIndex: index, MatchTerm: of,
	}
}

func voteFor(term raft.Term) raft.Message {
	return raft.Message{Type: raft.RequestVoteResponse, From: 2, Term: term, VoteGranted: true}
}

func candidate(from raft.ServerID, term raft.Term) raft.Message {
	return raft.Message{Type: raft.RequestVote, From: from, Term: term, LastLogIndex: 9, LastLogTerm: 9}
}

func at(index raft.Index, term raft.Term) raft.LogState {
	return raft.LogState{Index: index, Term: term}
}

// lead makes the server the leader of term 1, with its first entry committed and replicated on all
// servers.
func (r *harness) lead() {
	r.t.Helper()
	r.fire(raft.ElectionTimer)
	r.syncDone()
	r.receive(voteFor(1))
	r.syncDone()
	r.receive(accepted(2, 1, 1, 1))
	r.receive(accepted(3, 1, 1, 1))
	if r.server.Node().Role() != raft.Leader || r.server.Applied() != 1 {
		r.t.Fatalf("setup: n1 is a %v with applied index %d, want a leader with 1",
			r.server.Node().Role(), r.server.Applied())
	}
	r.newLines()
}

// next advances the clock until a timer fires, and returns that timer. It returns 0 if the queue
// runs empty first.
func (r *harness) next() raft.Timer {
	for {
		event, ok := r.queue.Pop()
		if !ok {
			return 0
		}
		r.clock.Advance(event.At)
		_, timer := SourceTimer(event.Source())
		switch {
		case !r.server.TimerEvent(timer):
		case r.server.State() == Paused:
			r.server.Postpone(timer)
		default:
			return timer
		}
	}
}

func mustPanic(t *testing.T, what string, f func()) {
	t.Helper()
	defer func() {
		if recover() == nil {
			t.Errorf("%s did not panic", what)
		}
	}()
	f()
}
